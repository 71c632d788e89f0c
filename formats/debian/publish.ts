/**
 * Records a binary or source package. Packages of several architectures, and the sources, can belong to one version. Each is visible at
 * once: the first one publishes the version, and the others are added to it.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { type DebianEntry, readEntry, writeEntry } from './entry.js'
import { canonicalName } from './name.js'
import type { Place } from './place.js'

export interface Publication {
  package: string
  version: string
  /** The .deb or .dsc file first, then the files that belong to it. */
  files: RecordedFile[]
  /** Fields for the index. */
  text: string
  places: readonly Place[]
}

/** Returns false when all of it was already published. Throws `conflict` when other bytes were. */
export async function publish(call: RouteCall<unknown>, publication: Publication): Promise<boolean> {
  const target = call.target()
  const name = canonicalName(publication.package)
  const position = await changePackage(call, name, async () => {
    const known = await call.repository.version(name, publication.version)
    const steps = stepsFor({ ...publication, package: name }, known, target)
    return steps.length === 0 ? undefined : { steps }
  })
  return position !== undefined
}

function stepsFor(publication: Publication, known: VersionRecord | undefined, target: PublishTarget): Step[] {
  const { package: name, version, files } = publication
  const held = new Map(known?.files.map((file) => [file.path, 'digest' in file ? file.digest : undefined]))
  const added = files.filter(({ path, digest }) => held.get(path) !== digest)
  const taken = added.find(({ path }) => held.has(path))
  if (taken && !target.record.redeploy) throw otherBytes(taken.path)
  const before = readEntry(known?.meta ?? '')
  const after = withArtifact(before, publication)
  const meta = writeEntry(after, known?.meta)
  if (!known) return [{ kind: 'publish', manifest: { package: name, version, files, meta, publishedAt: target.now() } }]
  return [
    ...(added.length > 0 ? [{ kind: 'add' as const, package: name, version, files: added }] : []),
    ...(meta === writeEntry(before, known.meta) ? [] : [{ kind: 'amend' as const, package: name, version, meta }]),
  ]
}

/** A package that is published again is listed in its old places, too. */
function withArtifact(entry: DebianEntry, { files, text, places }: Publication): DebianEntry {
  const path = files[0]?.path ?? ''
  const file = path.slice(path.lastIndexOf('/') + 1)
  const all = new Set([...(entry[file]?.places ?? []), ...places])
  return { ...entry, [file]: { text, places: [...all].sort() } }
}

function otherBytes(path: string): RegistryError {
  return new RegistryError(
    'conflict',
    `${path.slice(path.lastIndexOf('/') + 1)} is already published with other bytes; publish them under another version`,
    { code: 'path_taken' },
  )
}
