/**
 * Records a received file. The first file of a version publishes the version, and the others, which clients send in parallel, are added to
 * it. Indexes list the version once its POM has arrived (but see announced.ts). A snapshot file that was sent without a build gets one.
 */
import { RegistryError } from '../../protocol/errors.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { changePackage, type PackageChange } from '../../protocol/kinds/change-package.js'
import type { Step } from '../../protocol/records/changes.js'
import type { PackageFile, RecordedFile, StoredBlob } from '../../protocol/records/files.js'
import type { VersionRecord } from '../../protocol/records/packages.js'
import type { PublishTarget, Repository } from '../../protocol/repository.js'
import { refuseOtherBytes } from '../generic/record.js'
import { lacksMainFile, SIGNATURE } from './announced.js'
import { readEntry, writeEntry } from './entry.js'
import { type ArtifactPath, buildVersion, isSnapshot, pathInBuild } from './layout.js'
import { PLUGIN, pluginSteps, readDescriptor } from './plugin.js'
import type { Pom } from './pom.js'
import { buildsOf } from './snapshot.js'

export async function recordFile(
  call: RouteCall<{ path: string }>,
  target: PublishTarget,
  sent: ArtifactPath,
  stored: StoredBlob,
  pom: Pom | undefined,
): Promise<Reply> {
  const { repository } = call
  const position = await changePackage(call, sent.package, async () => {
    const at = needsBuild(sent) ? await assignBuild(repository, sent, stored, target.now()) : sent
    const present = await repository.file(at.path)
    if (present?.digest === stored.digest) return undefined
    if (present && !target.record.redeploy) throw refuseOtherBytes(present)
    return changeFor(call, target, at, { path: at.path, ...stored }, pom)
  })
  return empty(position ? 201 : 200)
}

async function changeFor(
  { repository, request }: RouteCall<unknown>,
  target: PublishTarget,
  at: ArtifactPath,
  file: RecordedFile,
  pom: Pom | undefined,
): Promise<PackageChange> {
  const before = await repository.version(at.package, at.version)
  const packaging = pom?.packaging ?? readEntry(before?.meta ?? '')?.packaging
  const plugin = await pluginOf(repository, at, packaging, before, file).catch((error: unknown) => {
    // Builds that name a plugin in full need no prefix, so an import takes a plugin whose descriptor cannot be read.
    if (!request.imported || !(error instanceof RegistryError && error.kind === 'invalid')) throw error
    request.imported.waive(error.message)
    return undefined
  })
  // A version that was announced stays so, and an import announces what its source has.
  const isFirstPom = pom && !request.imported && readEntry(before?.meta ?? '')?.packaging === undefined
  const said = isFirstPom ? { ...pom, isEarly: lacksMainFile(pom.packaging, before?.files ?? []) } : pom
  const steps = before ? addSteps(before, at, file, said) : [publishStep(at, file, said, target.now())]
  if (plugin) steps.push(...(await pluginSteps(repository, at, plugin, target.now())))
  // The lock covers two races. A plugin's jar and POM must not each be recorded without seeing the other. And where a version may be
  // published again, two first files sent in parallel would each replace the version of the other.
  const mayMiss = at.rest === '.pom' ? packaging === PLUGIN : at.rest === '.jar' && packaging === undefined
  const isLocked = before ? mayMiss : target.record.redeploy
  return { steps, isLocked }
}

function publishStep(at: ArtifactPath, file: RecordedFile, pom: Pom | undefined, publishedAt: string): Step {
  const meta = writeEntry({ base: at.base, packaging: undefined, ...pom })
  return { kind: 'publish', manifest: { package: at.package, version: at.version, files: [file], meta, publishedAt } }
}

function addSteps({ meta, files }: VersionRecord, at: ArtifactPath, file: RecordedFile, pom: Pom | undefined): Step[] {
  const { package: name, version, base } = at
  const grown: Step = { kind: 'add', package: name, version, files: [...signedFile(file, files), file] }
  if (!pom) return [grown]
  const entry = writeEntry({ base, ...pom }, meta)
  return entry === meta ? [grown] : [grown, { kind: 'amend', package: name, version, meta: entry }]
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
  before: VersionRecord | undefined,
  file: RecordedFile,
) {
  if (packaging !== PLUGIN || (at.rest !== '.jar' && at.rest !== '.pom')) return undefined
  const path = `${at.path.slice(0, -at.rest.length)}.jar`
  const jar =
    at.rest === '.jar'
      ? file
      : before?.files.find((one): one is RecordedFile => one.path === path && !('offered' in one))
  return jar && readDescriptor(repository, jar, at)
}

/** Ivy, sbt and old versions of Maven leave out the build, and expect to be able to send the same path again. */
function needsBuild({ base, version }: ArtifactPath): boolean {
  return isSnapshot(base) && version === base
}

/** Adds the file to the newest build, unless that already has another file of this name. Then the file begins the next build. */
async function assignBuild(
  repository: Repository,
  sent: ArtifactPath,
  stored: StoredBlob,
  now: string,
): Promise<ArtifactPath> {
  const builds = await buildsOf(repository, sent.package, sent.base)
  const [newest] = builds
  const number = 1 + builds.reduce((most, { build }) => Math.max(most, build.number), 0)
  const timestamp = `${now.slice(0, 10).replaceAll('-', '')}.${now.slice(11, 19).replaceAll(':', '')}`
  const next = newest?.version.version
  const there = next === undefined ? undefined : await repository.file(pathInBuild(sent, next))
  const joins = next !== undefined && (!there || there.digest === stored.digest)
  const version = joins ? next : buildVersion(sent.base, { timestamp, number })
  return { ...sent, version, path: pathInBuild(sent, version) }
}
