/**
 * Clients end a deploy by sending maven-metadata.xml. The document is not stored, but the versions that it names are complete. If one of
 * them has no POM by then (because another machine adds only a classifier, or because of `-DgeneratePom=false`), it will not get any, so
 * indexes list it from then on.
 */

import type { RouteCall } from '../../protocol/format/route.js'
import { changePackage } from '../../protocol/kinds/change-package.js'
import { clientOf } from '../../protocol/reading/reader.js'
import type { Step, VersionRecord } from '../../protocol/records.js'
import { readEntry, writeEntry } from './entry.js'
import { packageAt, snapshotAt } from './layout.js'
import { readNamedVersions } from './pom.reader.js'

/** `folder`: see `metadataFolder`. A document that cannot be parsed names no versions. */
export async function showFinishedVersions(
  call: RouteCall<unknown>,
  folder: string,
  document: Uint8Array,
): Promise<void> {
  const { repository } = call
  call.target()
  const name = packageAt(snapshotAt(folder)?.folder ?? folder)
  await changePackage(call, name, async ({ package: known }) => {
    const hidden: VersionRecord[] = []
    if (known)
      for await (const version of repository.versions(name))
        if (readEntry(version.meta)?.packaging === undefined) hidden.push(version)
    if (hidden.length === 0) return undefined
    const named = new Set(await readNamedVersions(document, undefined, clientOf(call.request, call.principal)))
    const steps = hidden.filter(({ version }) => named.has(version)).flatMap(showSteps)
    return steps.length === 0 ? undefined : { steps }
  })
}

function showSteps({ package: name, version, meta }: VersionRecord): Step[] {
  const entry = readEntry(meta)
  return entry ? [{ kind: 'amend', package: name, version, meta: writeEntry({ ...entry, packaging: '' }, meta) }] : []
}
