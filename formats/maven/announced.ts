/**
 * Which build the metadata announces as the newest one, and which versions as `release` and `latest`. Maven and sbt send the POM before the
 * main file, and a client that chose the version in between would fail. So such a version waits for its main file, or for the end of the
 * deploy (finished.ts). Records without the mark `isEarly`, such as imported ones, do not wait. The list of an artifact's versions does not
 * wait either, because it shows every POM that was acknowledged.
 */

import type { PackageFile } from '../../protocol/contract/records/files.js'
import type { Manifest } from '../../protocol/contract/records/packages.js'
import { isAttachment } from '../../protocol/format/attachment.js'
import type { MavenEntry } from './entry.js'
import { artifactAt, isSnapshot, splitRest } from './layout.js'

export const SIGNATURE = /\.(?:asc|sig|sigstore(?:\.json)?)$/

export interface DescribedVersion {
  version: Pick<Manifest, 'files'>
  entry: MavenEntry
}

/** Plugins define packagings of their own, so any file without a classifier counts that neither describes nor signs the others. */
export function isMainFile(rest: string): boolean {
  return rest !== '.pom' && rest !== '.module' && splitRest(rest).classifier === '' && !SIGNATURE.test(rest)
}

export function lacksMainFile(packaging: string, files: readonly PackageFile[]): boolean {
  if (packaging === 'pom' || packaging === '') return false
  return !files.some(({ path }) => {
    const rest = artifactAt(path)?.rest
    return rest !== undefined && isMainFile(rest) && !isAttachment({ path })
  })
}

export function awaitsMainFile({ version, entry: { packaging = '', isEarly } }: DescribedVersion): boolean {
  return isEarly === true && lacksMainFile(packaging, version.files)
}

/** `rivals`: versions among which a client chooses. One that awaits its main file is withheld only if another one can be offered instead. */
export function announced<Version extends DescribedVersion>(rivals: readonly Version[]): Version[] {
  const described = rivals.filter(({ entry }) => entry.packaging !== undefined)
  const ready = described.filter((one) => !awaitsMainFile(one))
  return ready.length > 0 ? ready : described
}

/** The versions that can be an artifact's `release` or `latest`. A snapshot is no substitute for a release. */
export function announcedBases(all: readonly DescribedVersion[]): Set<string> {
  const ofKind = (isWanted: boolean) => announced(all.filter(({ entry }) => isSnapshot(entry.base) === isWanted))
  return new Set([...ofKind(false), ...ofKind(true)].map(({ entry }) => entry.base))
}
