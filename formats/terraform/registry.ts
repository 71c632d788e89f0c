/** The module registry protocol and the provider registry protocol. */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply, text } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { fieldsIn } from '../text/facts.js'
import type { JsonObject } from '../text/json.js'
import { archivesOf, readEntry } from './entry.js'
import { uploadedPath } from './name.js'
import { knownVersion, type ProviderRelease, providerRelease } from './release.js'

/** For replies with signed addresses, and for checksums, which change when a platform is added. */
export const UNCACHED = { 'cache-control': 'no-store' }

type PlatformParams = Record<'name' | 'version' | 'os' | 'arch', string>

export function readModuleVersions(call: RouteCall<{ module: string }>): Promise<Reply> {
  return listVersions(
    call,
    call.params.module,
    'registry',
    ({ version, meta }) => ({ version, deprecation: fieldsIn(meta).deprecation }),
    (versions) => ({ modules: [{ versions }] }),
  )
}

export function readProviderVersions(call: RouteCall<{ name: string }>): Promise<Reply> {
  const itemOf = (record: VersionRecord): object => ({
    version: record.version,
    protocols: readEntry(record.meta).protocols,
    platforms: archivesOf(record)
      .map(({ platform }) => platform.split('_'))
      .map(([os, arch]) => ({ os, arch })),
  })
  return listVersions(call, call.params.name, 'registry', itemOf, (versions, { warnings }) => ({ versions, warnings }))
}

export function listVersions<Item>(
  call: RouteCall<unknown>,
  asked: string,
  variant: string,
  itemOf: (version: VersionRecord) => Item,
  documentOf: (items: Item[], notes: JsonObject) => object,
): Promise<Reply> {
  const name = asked.toLowerCase()
  return call.index(name, variant, async () => {
    const items: Item[] = []
    for await (const version of call.repository.versions(name)) {
      items.push(itemOf(version))
      if (pace.isDue) await pace.rest()
    }
    const known = items.length > 0 ? await call.repository.package(name) : undefined
    return (
      known && {
        contentType: 'application/json',
        body: JSON.stringify(documentOf(items, fieldsIn(known.meta))),
        modified: known.modified,
      }
    )
  })
}

export async function readProvider(call: RouteCall<PlatformParams>): Promise<Reply> {
  const { os, arch } = call.params
  const { version, path, filename, shasum, keys, packages } = await releaseFor(call)
  const sums = `v1/providers/${version.package}/${version.version}/download/${os}/${arch}/SHA256SUMS`
  const document = {
    protocols: readEntry(version.meta).protocols,
    os,
    arch,
    filename,
    shasum,
    download_url: call.signedUrl(path),
    shasums_url: call.signedUrl(sums),
    shasums_signature_url: call.signedUrl(`${sums}.sig`),
    signing_keys: { gpg_public_keys: keys },
    packages,
  }
  return json(document, 200, UNCACHED)
}

export async function readSums(call: RouteCall<PlatformParams & { sums: string }>): Promise<Reply> {
  const { sums, signature } = await releaseFor(call)
  if (!call.params.sums.endsWith('.sig')) return text(sums, 200, UNCACHED)
  const headers = { ...UNCACHED, 'content-type': 'application/octet-stream' }
  return { status: 200, headers, body: Buffer.from(signature, 'base64') }
}

export async function sendArchive(call: RouteCall<unknown>, path: string): Promise<Reply> {
  // A deny for an upload also covers what was made from it.
  if (uploadedPath(path) !== path) call.requireAccess('read', uploadedPath(path))
  const reply = await call.send(path)
  if (!reply) throw new RegistryError('missing', `There is no ${path || 'such path'} in ${call.repository.key}`)
  return reply
}

async function releaseFor({
  repository,
  params,
}: RouteCall<PlatformParams>): Promise<ProviderRelease & { version: VersionRecord; path: string }> {
  const version = await knownVersion(repository, params)
  const archive = archivesOf(version).find(({ platform }) => platform === `${params.os}_${params.arch}`)
  const release = archive && (await providerRelease(repository, version, archive))
  if (archive && release) return { ...release, version, path: archive.path }
  throw new RegistryError('missing', `${version.package} ${version.version} has no archive for this platform`)
}
