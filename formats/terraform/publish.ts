/**
 * PUT and DELETE of an archive. A version of a provider grows by one platform at a time. Each change signs the checksums of all its
 * archives, and records the signature in the same commit.
 */

import type { PackageFile, RecordedFile } from '../../protocol/contract/records/files.js'
import type { VersionKey, VersionRecord } from '../../protocol/contract/records/packages.js'
import type { MergeSupport } from '../../protocol/format/growth.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { receiveBody } from '../generic/receive.js'
import { addToVersion, removeFromVersion } from '../generic/version-files.js'
import { providerHash } from './archive.js'
import { archivesOf, readEntry, type TerraformEntry } from './entry.js'
import { type ArchiveEnding, fileAt, lastSegment, MOST_PLATFORMS, pathOf, type TerraformFile } from './name.js'
import { MOST_BYTES, publishModule, removeModule } from './publish-module.js'

/** Every version of both clients verifies RSA. */
export const KEY_TYPE = 'rsa'

type ArchiveCall = RouteCall<{ path: string }>

export async function putArchive(call: ArchiveCall): Promise<Reply> {
  call.target()
  const wanted = archiveAt(call.params.path)
  const { package: name, version, platform } = wanted
  const { signal, query } = call.request
  const protocols = protocolsIn(query)
  const stored = await receiveBody(call, { limit: MOST_BYTES })
  const file = { path: pathOf(wanted), ...stored }
  const isNew = platform
    ? await addPlatform(call, wanted, file, {
        ...(protocols && { protocols }),
        contents: { [platform]: await providerHash(await call.repository.open(file), name, signal) },
      })
    : await publishModule(call, wanted, file)
  return json({ package: name, version, path: file.path, sha256: file.digest }, isNew ? 201 : 200)
}

/** Removes the version together with its last archive. */
export async function removeArchive(call: ArchiveCall): Promise<Reply> {
  call.target()
  const wanted = archiveAt(call.params.path)
  const path = pathOf(wanted)
  if (!wanted.platform) return removeModule(call, wanted.package, path)
  await removeFromVersion(call, wanted.package, path, async (known) => {
    const others = known.files.filter((file) => file.path !== path)
    return JSON.stringify(await providerEntry(signerOf(call), known, others))
  })
  return empty(204)
}

/** A module has one archive, so only providers grow. */
export const merging: MergeSupport = {
  async entry({ present, earlierEntry, returning, files, sign }) {
    if (archivesOf(present).length === 0) return undefined
    const { contents } = readEntry(earlierEntry)
    const hashes = archivesOf({ files: [...returning] }).map(({ platform }) => [platform, contents[platform] ?? ''])
    const entry = await providerEntry({ sign }, present, [...files], { contents: Object.fromEntries(hashes) })
    return JSON.stringify(entry)
  },
}

/** The target of an import only dates the changes, and has no keys. */
function signerOf(call: ArchiveCall): PublishTarget {
  return call.repository.target ?? call.target()
}

function addPlatform(call: ArchiveCall, key: VersionKey, file: RecordedFile, entry: TerraformEntry): Promise<boolean> {
  return addToVersion(call, key, file, async (known) => {
    const others = (known?.files ?? []).filter(({ path }) => path !== file.path)
    return JSON.stringify(await providerEntry(signerOf(call), known, [...others, file], entry))
  })
}

async function providerEntry(
  signer: Pick<PublishTarget, 'sign'>,
  known: VersionRecord | undefined,
  files: PackageFile[],
  added: TerraformEntry = {},
): Promise<TerraformEntry> {
  if (files.length > MOST_PLATFORMS)
    throw new RegistryError('invalid', `A version of a provider has at most ${MOST_PLATFORMS} platforms`)
  const before = readEntry(known?.meta ?? '')
  const hashes = { ...before.contents, ...added.contents }
  const archives = archivesOf({ files }).sort((a, b) => (a.path < b.path ? -1 : 1))
  const sums = archives.map(({ sha256, path }) => `${sha256}  ${lastSegment(path)}\n`).join('')
  const { signature, keyId, publicKey } = await signer.sign(sums, KEY_TYPE)
  return {
    protocols: added.protocols ?? before.protocols,
    contents: Object.fromEntries(archives.map(({ platform }) => [platform, hashes[platform] ?? ''])),
    signed: {
      sums,
      signature: Buffer.from(signature).toString('base64'),
      keys: [{ key_id: keyId, ascii_armor: publicKey }],
    },
  }
}

function archiveAt(path: string): TerraformFile & { ending: ArchiveEnding } {
  const file = fileAt(path)
  if (file && file.ending !== 'json') return { ...file, ending: file.ending }
  throw new RegistryError(
    'invalid',
    /SHA256SUMS(?:\.sig)?$/.test(path)
      ? 'Cairn makes and signs the checksums of a provider itself; send only its .zip files'
      : 'The path of a module is NAMESPACE/NAME/SYSTEM/VERSION.tar.gz or .zip, and that of a provider is ' +
          'NAMESPACE/TYPE/VERSION/terraform-provider-TYPE_VERSION_OS_ARCH.zip, with a version such as 1.2.3',
  )
}

function protocolsIn(query: string): string[] | undefined {
  const protocols = new URLSearchParams(query).get('protocols')?.split(',')
  if (!protocols || (protocols.length <= 8 && protocols.every((one) => /^\d{1,2}\.\d{1,2}$/.test(one))))
    return protocols
  throw new RegistryError('invalid', 'protocols must be a list of versions of the plugin protocol, such as 5.0,6.0')
}
