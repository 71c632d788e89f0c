/**
 * Clients end a deploy by sending maven-metadata.xml. The document is not stored, but the versions that it names are complete. If one of
 * them lacks its POM or its main file by then (because another machine adds only a classifier, or because of `-DgeneratePom=false`), it will
 * not get any, so indexes offer it from then on. sbt and scripts send no metadata, so the wait for a main file also ends after an hour.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { awaitsMainFile, SIGNATURE } from './announced.js'
import { completeLonePom } from './assigned-build.js'
import { readEntry, withSendTimes, writeEntry } from './entry.js'
import { isSnapshot, packageAt, snapshotAt } from './layout.js'
import { readNamedVersions } from './pom.reader.js'

const PATIENCE_MS = 3_600_000
/** A main file that comes after this time only begins another build, so the wait can be short. */
const LONE_POM_MS = 300_000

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
    if (known) for await (const version of repository.versions(name)) if (isUnfinished(version)) hidden.push(version)
    if (hidden.length === 0) return undefined
    const named = new Set(await readNamedVersions(document, undefined, clientOf(call.request, call.principal)))
    // The document also names the versions of others, which this client may not be allowed to change.
    const own = hidden.filter(({ files }) => files.some(({ path }) => call.may('write', path)))
    const steps = own.filter(({ version }) => named.has(version)).flatMap(showSteps)
    return steps.length === 0 ? undefined : { steps }
  })
}

/** A snapshot build that is only a POM was interrupted, and must not displace the build before it, unless Cairn has assigned the build. */
export async function showOverdueSteps(repository: Repository, name: string, nowMs: number): Promise<Step[]> {
  const steps: Step[] = []
  for await (const version of repository.versions(name)) {
    const entry = readEntry(version.meta)
    if (!entry || !awaitsMainFile({ version, entry })) continue
    const waitedMs = nowMs - Date.parse(version.publishedAt)
    const completed = waitedMs >= LONE_POM_MS ? await completeLonePom(repository, version, entry.base) : undefined
    const isOnlyPom = version.files.every(({ path }) => path.replace(SIGNATURE, '').endsWith('.pom'))
    if (completed)
      steps.push(
        { kind: 'add', package: name, version: version.version, files: completed.files },
        ...showSteps({ ...version, meta: withSendTimes(version.meta, completed.sentAt) }),
      )
    else if (waitedMs >= PATIENCE_MS && !(isOnlyPom && isSnapshot(entry.base))) steps.push(...showSteps(version))
  }
  return steps
}

function isUnfinished(version: VersionRecord): boolean {
  const entry = readEntry(version.meta)
  return entry?.packaging === undefined || awaitsMainFile({ version, entry })
}

function showSteps({ package: name, version, meta }: VersionRecord): Step[] {
  const entry = readEntry(meta)
  if (!entry) return []
  const shown = { ...entry, packaging: entry.packaging ?? '', isEarly: false }
  return [{ kind: 'amend', package: name, version, meta: writeEntry(shown, meta) }]
}
