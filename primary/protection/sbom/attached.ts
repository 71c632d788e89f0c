/** Keeps uploaded SBOMs with their versions: as referrers of an image, and as files of any other version (protocol/format/attachment.ts). */

import type { RecordedFile, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { attachedKind, attachmentPath, isAttachment, type SbomKind } from '../../../protocol/format/attachment.js'
import { asRequest } from '../../../protocol/format/bare-file.js'
import { encodePath, parsePath } from '../../../protocol/http/path.js'
import { clientOf } from '../../../protocol/http/reading-client.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { requireAccess } from '../../../protocol/registry/access/refusal.js'
import type { ShownVersion } from '../../../protocol/registry/catalogue/reader.js'
import { type CatalogueView, ignoreRefusal } from '../../../protocol/registry/catalogue/view.js'
import { changePackage } from '../../../protocol/registry/kinds/change-package.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../../protocol/stores/publish-target.js'
import { type BareFilesOptions, refuseFailure } from '../../packages/repositories/bare-files.js'
import { readSbom, SBOM_BYTES } from './uploaded.reader.js'

export interface AttachedSbom {
  kind: SbomKind
  file: RecordedFile
  /** The version that the SBOM describes. */
  subject: string
  /** The referrer manifest that contains the SBOM; undefined: the SBOM is a file of the version. */
  referrer?: string
  isAttestation: boolean
}

/** A change to the SBOMs of a version. `view` has the versions that are quarantined, too. */
export interface SbomChange extends Pick<BareFilesOptions, 'handleFor'> {
  gate: Gate
  view: CatalogueView
  version: ShownVersion
  principal: Principal
  request: HttpRequest
}

const MOST_PER_VERSION = 20

export function idOfSbom({ digest }: { digest: string }): string {
  return digest.slice(0, 32)
}

/** The SBOMs that the reader may see, the oldest first. */
export async function attachedSboms(view: CatalogueView, version: ShownVersion): Promise<AttachedSbom[]> {
  const images = await view.format?.images?.()
  const found = images
    ? ((await images.billsOf(view.repository.held(), version.record).catch(ignoreRefusal)) ?? [])
    : (await holdersOf(view, version)).flatMap(({ files }) =>
        files.flatMap((file) => {
          const kind = attachedKind(file)
          return kind && !('offered' in file)
            ? { kind, file, subject: version.record.version, isAttestation: false }
            : []
        }),
      )
  return found.filter(({ file }) => view.maySeeMetadata(file.path))
}

/** The records that have the files of a version: itself, or its revisions with the newest last. */
async function holdersOf(
  { format, repository }: CatalogueView,
  { record, label }: ShownVersion,
): Promise<VersionRecord[]> {
  const revisions = format?.grammar?.revisions?.({ package: record.package, version: label })
  if (revisions === undefined) return [record]
  return (
    (await format?.retainable?.(repository.held(), revisions).catch(ignoreRefusal))?.versions.map(
      (one) => one.record,
    ) ?? []
  )
}

/** Stores the request body as an SBOM. Attaching the same document again changes nothing. */
export async function attachSbom(change: SbomChange): Promise<{ id: string; kind: SbomKind }> {
  const { gate, view, version, principal, request } = change
  const { record: repository } = view.repository
  const target = targetOf(view)
  const holder = (await holdersOf(view, version)).at(-1)
  const artifact = holder?.files.find((file) => !isAttachment(file))
  if (!holder || !artifact)
    throw new RegistryError('conflict', 'The version has no file that an SBOM could be kept with')
  requireAccess(gate, principal, 'write', repository, artifact.path)
  const { signal } = request
  // A document that turns out not to be an SBOM is never recorded, so the garbage collector removes it.
  const stored = await target.receive(request.body, { limit: SBOM_BYTES, signal })
  const bytes = await view.repository.open({ ...stored, path: artifact.path })
  const kind = await readSbom(bytes.read(undefined, signal), undefined, clientOf(request, principal))
  const { digest } = stored
  const images = await view.format?.images?.()
  if (images)
    for (const sent of images.attach(holder, await collect(bytes.read(undefined, signal)), kind))
      refuseFailure(
        await change.handleFor(principal, asRequest(request, `/repository/${repository.key}`, sent, undefined)),
      )
  else await addFile(change, target, holder, attachmentPath(artifact.path, digest, kind), stored)
  return { id: idOfSbom({ digest }), kind }
}

async function addFile(
  { gate, view: { repository }, principal }: SbomChange,
  target: PublishTarget,
  { package: name, version }: VersionRecord,
  path: string,
  { digest, size, root, hashes }: StoredBlob,
): Promise<void> {
  // Throws if no request could name the file.
  parsePath(`/${encodePath(path)}`)
  requireAccess(gate, principal, 'write', repository.record, path)
  await changePackage({ repository, principal, target: () => target }, name, async () => {
    const attached = (await repository.version(name, version))?.files.filter(isAttachment) ?? []
    if (attached.some((file) => file.path === path)) return undefined
    if (attached.length >= MOST_PER_VERSION)
      throw new RegistryError('conflict', `A version has at most ${MOST_PER_VERSION} SBOMs; detach one first`)
    return { steps: [{ kind: 'add', package: name, version, files: [{ path, digest, size, root, hashes }] }] }
  })
}

export async function detachSbom({ gate, view, version, principal }: SbomChange, sbom: AttachedSbom): Promise<void> {
  const target = targetOf(view)
  const { path } = sbom.file
  requireAccess(gate, principal, 'delete', view.repository.record, path)
  const holder = (await holdersOf(view, version)).find(({ files }) => files.some((file) => file.path === path))
  if (!holder)
    throw new RegistryError(
      'conflict',
      `This SBOM is in the manifest ${sbom.referrer}; delete that with a client for images`,
    )
  await target.commit([{ kind: 'withdraw', package: holder.package, version: holder.version, path }], principal)
}

/** Throws `unsupported`. */
export function targetOf({ repository: { target, key, record } }: CatalogueView): PublishTarget {
  if (target) return target
  throw new RegistryError('unsupported', `${key} is a ${record.type} repository that cannot be written to`, {
    code: 'not_writable',
  })
}
