/**
 * Ivy, sbt and old versions of Maven send the files of a snapshot without a build, in any order, and say nowhere when a publish begins or
 * ends. A file joins the newest build, unless that has other bytes under its name. It then begins the next build, which takes over the files
 * that were sent before it in the same publish, the POM and the main file. Readers therefore get what was sent last, all from one build.
 *
 * The entry notes when each file was last sent, and the first long pause tells where the publish began. Without a clear pause, all files are
 * taken over. That costs further builds if they turn out to have changed too, but never hides a file.
 */

import type { RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import { isAttachment } from '../../protocol/format/attachment.js'
import type { Repository } from '../../protocol/format/repository.js'
import { isMainFile, SIGNATURE } from './announced.js'
import { readSendTimes, type SendTimes } from './entry.js'
import { type ArtifactPath, artifactAt, buildVersion, isSnapshot, pathInBuild } from './layout.js'
import { buildsOf } from './snapshot.js'

export interface AssignedBuild {
  at: ArtifactPath
  sentAt: SendTimes
  /** The build has taken the file over from the one before, and gets it from a client for the first time. */
  isFirstSending?: boolean
  /** Set if the file begins a build: the build before it, and its files under their new paths. */
  inherited?: { from: VersionRecord; files: RecordedFile[] }
}

interface BuildFile {
  at: ArtifactPath
  file: RecordedFile
}

const LEAST_PAUSE_MS = 1000
/** On a slow line, an upload may take longer than the pause before its publish. A pause is therefore long from this share of the longest. */
const LONG_SHARE = 0.1

export function needsBuild({ base, version }: ArtifactPath): boolean {
  return isSnapshot(base) && version === base
}

/** `isImported`: an import sends only the files that have changed at its source. */
export async function assignBuild(
  repository: Repository,
  sent: ArtifactPath,
  stored: StoredBlob,
  { now, isImported }: { now: string; isImported: boolean },
): Promise<AssignedBuild> {
  const builds = await buildsOf(repository, sent.package, sent.base)
  const inBuild = (version: string): ArtifactPath => ({ ...sent, version, path: pathInBuild(sent, version) })
  const number = 1 + builds.reduce((most, { build }) => Math.max(most, build.number), 0)
  const present = `${now.slice(0, 10).replaceAll('-', '')}.${now.slice(11, 19).replaceAll(':', '')}`
  // Maven dates a build by the client's clock. The next build must come after it even if that clock was ahead.
  const timestamp = [present, ...builds.map(({ build }) => build.timestamp)].sort().at(-1) ?? present
  const next = inBuild(buildVersion(sent.base, { timestamp, number }))
  const nowMs = Date.parse(now)
  const newest = builds[0]?.version
  // The files of a rejected build must not come back in another one without being sent again.
  if (!newest || newest.review?.state === 'rejected') return { at: next, sentAt: { [sent.slot]: nowMs } }
  const files = filesOf(newest)
  const before = {
    ...Object.fromEntries(files.map(({ at }) => [at.slot, Date.parse(newest.publishedAt)])),
    ...readSendTimes(newest.meta),
  }
  const sentAt = { ...before, [sent.slot]: nowMs }
  const joined = inBuild(newest.version)
  const there = files.find(({ file }) => file.path === joined.path)
  if (!there || there.file.digest === stored.digest)
    return { at: joined, sentAt, isFirstSending: (before[sent.slot] ?? 0) < Date.parse(newest.publishedAt) }
  const beganMs = isImported ? Number.NEGATIVE_INFINITY : beginningOfPublish(before, sent.slot, nowMs)
  const isTakenOver = ({ slot, rest }: ArtifactPath): boolean =>
    (before[slot] ?? 0) >= beganMs || isNeededBeside(sent.rest, rest)
  const kept = files.filter((one) => one !== there && isTakenOver(one.at))
  // A time before the beginning of the build marks a file as taken over, also if the clock has not moved since it was sent.
  const earlier = kept.map(({ at: { slot } }) => [slot, Math.min(before[slot] ?? 0, nowMs - 1)])
  return {
    at: next,
    sentAt: { ...Object.fromEntries(earlier), [sent.slot]: nowMs },
    inherited: { from: newest, files: copiesIn(next.version, kept) },
  }
}

/**
 * A changed POM may be all that a script sends. Returns the files that its build then takes over from the last one with a main file.
 * undefined: a client has named the build, a later one exists, or there are no files that may be taken over.
 */
export async function completeLonePom(
  repository: Repository,
  build: VersionRecord,
  base: string,
): Promise<{ files: RecordedFile[]; sentAt: SendTimes } | undefined> {
  const sentAt = readSendTimes(build.meta)
  // A file that was sent and is missing has been deleted, and must not come back.
  const sent = Object.keys(sentAt)
  if (!sent.includes('.pom') || sent.some(isMainFile) || build.review?.state === 'rejected') return undefined
  const [newest, ...earlier] = (await buildsOf(repository, build.package, base)).map(({ version }) => version)
  const source = earlier.find((one) => filesOf(one).some(({ at }) => isMainFile(at.rest)))
  if (newest?.version !== build.version || !source || source.review?.state === 'rejected') return undefined
  const present = new Set([...sent, ...filesOf(build).map(({ at }) => at.slot)])
  const kept = filesOf(source).filter(({ at }) => !present.has(at.slot) && !present.has(at.slot.replace(SIGNATURE, '')))
  const takenOver = kept.map(({ at }) => [at.slot, Date.parse(build.publishedAt) - 1])
  return { files: copiesIn(build.version, kept), sentAt: { ...sentAt, ...Object.fromEntries(takenOver) } }
}

function copiesIn(version: string, files: readonly BuildFile[]): RecordedFile[] {
  return files.map(({ at, file: { digest, size, root, hashes } }) => ({
    path: pathInBuild(at, version),
    digest,
    size,
    root,
    hashes,
  }))
}

function filesOf({ files }: VersionRecord): BuildFile[] {
  return files.flatMap((file) => {
    const at = isAttachment(file) ? undefined : artifactAt(file.path)
    return at && !('offered' in file) ? [{ at, file }] : []
  })
}

/** A publish sends each file once, so it began after the file in this slot was last sent. */
function beginningOfPublish(before: SendTimes, slot: string, nowMs: number): number {
  const lastMs = before[slot] ?? 0
  const times = [...Object.values(before).filter((ms) => ms > lastMs), nowMs].sort((a, b) => a - b)
  const pauses = times.map((ms, at) => ms - (times[at - 1] ?? lastMs))
  const longMs = pauses.reduce((most, ms) => Math.max(most, ms * LONG_SHARE), LEAST_PAUSE_MS)
  return times[pauses.findIndex((ms) => ms > longMs)] ?? Number.NEGATIVE_INFINITY
}

/** A script may send a single file, and its build must be usable all the same. Only a new POM waits for its main file (announced.ts). */
function isNeededBeside(changed: string, other: string): boolean {
  const unsigned = other.replace(SIGNATURE, '')
  return changed !== '.pom' && unsigned !== changed && (unsigned === '.pom' || isMainFile(unsigned))
}
