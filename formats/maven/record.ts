/**
 * Records a received file. The first file of a version publishes the version, and the others, which clients send in parallel, are added to
 * it. Indexes list the version once its POM has arrived (but see announced.ts). A snapshot file that was sent without a build gets one
 * (assigned-build.ts).
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { PackageFile, RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { changePackage, type PackageChange } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { refuseOtherBytes } from '../generic/record.js'
import { lacksMainFile, SIGNATURE } from './announced.js'
import { type AssignedBuild, assignBuild, needsBuild } from './assigned-build.js'
import { describedIn, readEntry, withSendTimes, writeEntry } from './entry.js'
import { type ArtifactPath, artifactAt, isForIvy, isInIvyLayout } from './layout.js'
import { PLUGIN, pluginSteps, readDescriptor } from './plugin.js'
import type { Pom } from './pom.js'

/** Where a file is recorded. Only a file that was sent without a build has more than its path. */
type FilePlace = Pick<AssignedBuild, 'at'> & Partial<AssignedBuild>

export async function recordFile(
  call: RouteCall<{ path: string }>,
  target: PublishTarget,
  sent: ArtifactPath,
  stored: StoredBlob,
  pom: Pom | undefined,
): Promise<Reply> {
  const { repository } = call
  const isImported = call.request.imported !== undefined
  let isRepeated = false
  await changePackage(call, sent.package, async () => {
    const now = target.now()
    const place: FilePlace = needsBuild(sent)
      ? await assignBuild(repository, sent, stored, { now, isImported })
      : { at: sent }
    const present = await repository.file(place.at.path)
    const isSame = present?.digest === stored.digest
    isRepeated = isSame && !place.isFirstSending
    if (isSame) return isImported ? undefined : noteRepeat(repository, place)
    if (present && !target.record.redeploy) throw refuseOtherBytes(present)
    return changeFor(call, target, place, { path: place.at.path, ...stored }, pom, now)
  })
  return empty(isRepeated ? 200 : 201)
}

/** An unchanged file of a snapshot belongs to the build that a changed one may begin a moment later. */
async function noteRepeat(repository: Repository, { at, sentAt }: FilePlace): Promise<PackageChange | undefined> {
  const build = sentAt && (await repository.version(at.package, at.version))
  if (!build) return undefined
  return {
    steps: [{ kind: 'amend', package: at.package, version: at.version, meta: withSendTimes(build.meta, sentAt) }],
  }
}

async function changeFor(
  { repository, request }: RouteCall<unknown>,
  target: PublishTarget,
  { at, sentAt, inherited }: FilePlace,
  file: RecordedFile,
  sentPom: Pom | undefined,
  now: string,
): Promise<PackageChange> {
  const before = await repository.version(at.package, at.version)
  const others = before?.files ?? inherited?.files ?? []
  const isPom = ({ path }: Pick<PackageFile, 'path'>) => artifactAt(path)?.rest === '.pom'
  const isDescribed = inherited?.files.some((one) => isPom(one) || isForIvy(one.path))
  // A POM says more than Ivy's descriptor.
  const own = isPom(at) || !others.some(isPom) ? sentPom : undefined
  const known = readEntry(before?.meta ?? '')
  // Ivy needs no descriptor, so nothing tells when a version in its layouts is complete.
  const ivy = isInIvyLayout(at) && known?.packaging === undefined ? { packaging: '' } : undefined
  const pom = own ?? (inherited && isDescribed ? describedIn(inherited.from.meta) : ivy)
  const packaging = pom?.packaging ?? known?.packaging
  const plugin = await pluginOf(repository, at, packaging, others, file).catch((error: unknown) => {
    // Builds that name a plugin in full need no prefix, so an import takes a plugin whose descriptor cannot be read.
    if (!request.imported || !(error instanceof RegistryError && error.kind === 'invalid')) throw error
    request.imported.waive(error.message)
    return undefined
  })
  // A version that was announced stays so, and an import announces what its source has.
  const isFirstPom = pom && !request.imported && known?.packaging === undefined
  const early = isFirstPom && { isEarly: lacksMainFile(packaging ?? '', [...others, file]) }
  const described =
    before && !pom ? before.meta : writeEntry({ base: at.base, packaging, ...pom, ...early }, before?.meta)
  const meta = withSendTimes(described, sentAt)
  const manifest = { package: at.package, version: at.version, files: [file, ...others], meta }
  const steps: Step[] = before
    ? addSteps(before, file, meta)
    : [{ kind: 'publish', manifest: { ...manifest, publishedAt: now } }]
  if (plugin) steps.push(...(await pluginSteps(repository, at, plugin, now)))
  // The lock covers three races. A plugin's jar and POM must not each be recorded without seeing the other. Where a version may be
  // published again, two first files sent in parallel would each replace the version of the other. And a file must not join a build while
  // the next one takes over its files.
  const mayMiss = at.rest === '.pom' ? packaging === PLUGIN : at.rest === '.jar' && packaging === undefined
  const isLocked = sentAt !== undefined || (before ? mayMiss : target.record.redeploy)
  return { steps, isLocked }
}

function addSteps(before: VersionRecord, file: RecordedFile, meta: string): Step[] {
  const { package: name, version, files } = before
  const grown: Step = { kind: 'add', package: name, version, files: [...signedFile(file, files), file] }
  return meta === before.meta ? [grown] : [grown, { kind: 'amend', package: name, version, meta }]
}

/**
 * Returns the file that a signature belongs to. When a build is deployed again after its removal, its files are the same but its signatures
 * differ, because they contain the time. A signature may return with other bytes only if it is recorded together with its file.
 */
function signedFile({ path }: RecordedFile, files: readonly PackageFile[]): PackageFile[] {
  const signed = path.replace(SIGNATURE, '')
  return signed === path ? [] : files.filter((one) => one.path === signed)
}

/** A plugin can be described once both its jar and its POM have arrived, in either order. */
async function pluginOf(
  repository: Repository,
  at: ArtifactPath,
  packaging: string | undefined,
  others: readonly PackageFile[],
  file: RecordedFile,
) {
  if (packaging !== PLUGIN || (at.rest !== '.jar' && at.rest !== '.pom')) return undefined
  const path = `${at.path.slice(0, -at.rest.length)}.jar`
  const jar =
    at.rest === '.jar' ? file : others.find((one): one is RecordedFile => one.path === path && !('offered' in one))
  return jar && readDescriptor(repository, jar, at)
}
