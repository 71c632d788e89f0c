/**
 * PUT /{pkg}: `npm publish`, and all other changes that clients make by sending a packument back. The tarball streams into the store while
 * the document around it is still arriving. The version is committed only after all checks have passed.
 */

import type { Position, Step } from '../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { Package } from '../../protocol/contract/records/packages.js'
import { waivable } from '../../protocol/format/imported-file.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { decodeBase64 } from '../text/base64-stream.js'
import { type JsonObject, own } from '../text/json.js'
import { scanJson } from '../text/json-stream.js'
import { refusePrivacy } from './access.js'
import { edit } from './edit.js'
import { DOCUMENT_LIMIT } from './edit.reader.js'
import { writeEntry } from './entry.js'
import { readPublishDocument } from './manifest.reader.js'
import {
  bundlePath,
  checkFileName,
  checkName,
  checkNewName,
  checkVersion,
  revisionOf,
  tarballPath,
  versionOfFile,
} from './name.js'
import { notesOf, readNotes, writeNotes } from './notes.js'
import { attestationsPath, type Provenance, parseBundle } from './provenance.js'
import { checkPublish, type PublishedVersion, type ReceivedTarball } from './publish-body.js'
import { entryFor, hasInstallScript } from './published-entry.js'
import { isPublished, PUBLISHED_TAGS } from './republish.js'
import { type Inspected, Inspection } from './tarball.js'

type PackageCall = RouteCall<{ package: string }>

const TARBALL_LIMIT = 4 * 1024 ** 3
const HASHES = ['sha1', 'sha512'] as const

export async function putPackage(call: PackageCall): Promise<Reply> {
  const { package: name } = call.params
  const target = call.target()
  checkName(name)
  const tarballs: Tarball[] = []
  const text = await scanJson(call.request.body, {
    under: '_attachments',
    field: 'data',
    limit: DOCUMENT_LIMIT,
    wanted: (file) => file.endsWith('.tgz'),
    take: async (file, data) => {
      if (tarballs.length > 0) throw new RegistryError('invalid', 'A publish carries exactly one tarball')
      tarballs.push(await receive(call, target, file, data))
    },
  })
  const [tarball] = tarballs
  if (!tarball) return edit(call, text)
  const document = await readPublishDocument(text, undefined, clientOf(call.request, call.principal))
  return publish(call, target, document, tarball)
}

interface Tarball extends ReceivedTarball {
  inspected: Inspected
  /** The package as it was when the tarball began to arrive. */
  known: Package | undefined
}

async function receive(
  call: PackageCall,
  target: PublishTarget,
  file: string,
  data: AsyncIterable<Uint8Array>,
): Promise<Tarball> {
  const { package: name } = call.params
  const version = versionOfFile(name, file, 'tgz')
  if (version === undefined)
    throw new RegistryError(
      'invalid',
      `The attachment ${JSON.stringify(file.slice(0, 100))} is not named like a tarball of ${name}`,
    )
  checkVersion(version)
  checkFileName(name, version)
  await target.lookUp(name, version, tarballPath(name, version))
  const known = await call.repository.package(name)
  if (!known) await checkNew(call)
  const inspection = new Inspection(call.request.imported?.waive)
  const stored = await target.receive(inspection.watch(decodeBase64(data), clientOf(call.request, call.principal)), {
    hashes: HASHES,
    limit: TARBALL_LIMIT,
    signal: call.request.signal,
  })
  return { file, version, stored, inspected: inspection.result, known }
}

async function checkNew({ repository, request, params: { package: name } }: PackageCall): Promise<void> {
  waivable(request, () => checkNewName(name))
  // People take two such names for one, and so do disks that ignore case.
  const spelled = await repository.packages({ anyCase: name, limit: 2 })
  waivable(request, () => {
    if (spelled.some((other) => other.name !== name))
      throw new RegistryError(
        'conflict',
        `${name} differs from the name of another package here in capital letters only`,
      )
  })
}

async function publish(
  call: PackageCall,
  target: PublishTarget,
  document: JsonObject,
  tarball: Tarball,
): Promise<Reply> {
  const { package: name } = call.params
  if (await isPublished(call, target, document, tarball)) return acceptedReply(name, tarball.known?.last ?? 0)
  if (pace.isDue) await pace.rest()
  const published = checkPublish(document, name, tarball, call.request.imported ? [] : ['latest'])
  refusePrivacy(call, document, published.entry)
  const entry = waivable(call.request, () => entryFor(published.entry, tarball.inspected)) ?? published.entry
  const provenance =
    published.bundle === undefined
      ? undefined
      : waivable(call.request, () => parseBundle(published.bundle, name, tarball.version, tarball.stored))
  const files: RecordedFile[] = [{ path: tarballPath(name, tarball.version), ...tarball.stored }]
  if (provenance) files.push(await keepBundle(call, target, provenance, bundlePath(name, tarball.version)))
  const meta = writeEntry(entryOf(call, entry, published.tags, tarball.inspected), {
    tarball: tarballPath(name, tarball.version),
    shasum: tarball.stored.hashes.sha1 ?? '',
    integrity: `sha512-${Buffer.from(tarball.stored.hashes.sha512 ?? '', 'hex').toString('base64')}`,
    fileCount: tarball.inspected.fileCount,
    unpackedSize: tarball.inspected.unpackedSize,
    ...(provenance && {
      attestations: { path: attestationsPath(name, tarball.version), predicateType: provenance.predicateType },
    }),
  })
  const manifest = { package: name, version: tarball.version, files, meta, publishedAt: target.now() }
  try {
    const position = await commit(call, published, { kind: 'publish', manifest }, tarball.inspected)
    return acceptedReply(name, position?.number ?? 0)
  } catch (error) {
    // A client that lost its connection repeats the request while the first one is still running.
    const isConflict = error instanceof RegistryError && error.kind === 'conflict'
    if (!isConflict || !(await isPublished(call, target, document, tarball))) throw error
    return acceptedReply(name, tarball.known?.last ?? 0)
  }
}

function acceptedReply(name: string, last: number): Reply {
  return json({ ok: true, success: true, id: name, rev: revisionOf(last) }, 201)
}

/** Adds the publisher, and facts that installers would otherwise have to unpack the tarball for. */
function entryOf(
  { principal, request }: PackageCall,
  entry: JsonObject,
  tags: string[],
  inspected: Inspected,
): JsonObject {
  const { hasInstallScript: _, _hasShrinkwrap: __, ...sent } = entry
  return {
    ...sent,
    _hasShrinkwrap: inspected.hasShrinkwrap,
    ...(hasInstallScript(entry) ? { hasInstallScript: true } : {}),
    _npmUser: request.imported ? sent._npmUser : personOf(principal),
    [PUBLISHED_TAGS]: tags,
  }
}

async function keepBundle(
  call: PackageCall,
  target: PublishTarget,
  { bundle }: Provenance,
  path: string,
): Promise<RecordedFile> {
  const bytes = Buffer.from(bundle)
  return {
    path,
    ...(await target.receive(singleChunk(bytes), {
      limit: DOCUMENT_LIMIT,
      length: bytes.length,
      signal: call.request.signal,
    })),
  }
}

function commit(
  call: PackageCall,
  published: PublishedVersion,
  step: Step & { kind: 'publish' },
  inspected: Inspected,
): Promise<Position | undefined> {
  const name = step.manifest.package
  return changePackage(call, name, async ({ package: known }) => {
    const tags = await tagsFor(call, published.tags, known)
    const notes = changedNotes(call, published, inspected, tags, known)
    const steps: Step[] = [{ ...step, tags }]
    if (notes !== undefined) steps.push({ kind: 'amend', package: name, version: null, meta: notes })
    return { steps, isLocked: notes !== undefined }
  })
}

/** The first version is always tagged `latest`, because a package without this tag cannot be installed by name. */
async function tagsFor(
  { repository, params }: PackageCall,
  tags: string[],
  known: Package | undefined,
): Promise<string[]> {
  if (tags.includes('latest')) return tags
  const present = known && known.versions > 0 ? await repository.tags(params.package) : {}
  return own(present, 'latest') === undefined ? [...tags, 'latest'] : tags
}

/** Returns undefined when the package's notes need no change. */
function changedNotes(
  call: PackageCall,
  published: PublishedVersion,
  inspected: Inspected,
  tags: string[],
  known: Package | undefined,
): string | undefined {
  const before = readNotes(known)
  const readme = published.readme ?? inspected.readme ?? { filename: '', text: '' }
  const maintainers = before.maintainers.length > 0 ? before.maintainers : [personOf(call.principal)]
  const after = { ...before, maintainers, ...(tags.includes('latest') ? notesOf(published.entry, readme) : {}) }
  const text = writeNotes(after)
  return known && text === writeNotes(before) ? undefined : text
}

/** The email is always set, because `npm view` prints "undefined" for a missing one. */
function personOf({ name, user }: PackageCall['principal']): { name: string; email: string } {
  return { name, email: user?.email ?? '' }
}
