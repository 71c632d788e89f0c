/**
 * What a deny on some files of a package means for the format's routes, which mostly ask the gate about the package as a whole. Such a file
 * is not sent, stored or removed by any route, or by REST together with another file. A local version whose files are all denied is left
 * out of the package's lists, and cannot be amended or retagged. The exception of an allow counts as a deny here, unless another allow
 * covers it. `denied` is always the result of `Gate.deniedPaths`.
 */

import type { Step } from '../../contract/records/changes.js'
import type { FileRecord, VersionRecord } from '../../contract/records/packages.js'
import type { Action } from '../../contract/records/people.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Grammar } from '../../format/grammar.js'
import { labelOf, type ReasonSource, type VersionJudge } from '../../format/reason.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { PublishTarget } from '../../stores/publish-target.js'
import type { Gate } from './gate.js'
import { anyHasPath, coverage, digestOfSets, type PathSet } from './path-set.js'
import { requireAccess } from './refusal.js'

/** The folder with all files of a package, with a slash at its end; '' if they can be anywhere. */
export function folderOfPackage(grammar: Grammar | undefined, name: string): string {
  const path = (grammar?.path ? grammar.path(name) : name) ?? ''
  return isFolder(path) ? path : `${path}/`
}

/** Whether a deny covers the path or, for a folder, possibly something in it. */
export function touches(denied: readonly PathSet[], path: string): boolean {
  return isFolder(path) ? coverage(denied, path) !== false : anyHasPath(denied, path)
}

/** Refuses the versions whose files are all denied. The gate itself refuses a package that is denied as a whole. */
export function deniedVersions(denied: readonly PathSet[], grammar: Grammar | undefined): ReasonSource {
  const judge: VersionJudge = (version) =>
    version.files.length > 0 && version.files.every(({ path }) => touches(denied, path))
      ? { rule: 'access', reason: `A grant denies read on the files of ${labelOf(version)}` }
      : undefined
  return {
    digest: digestOfSets(denied),
    about: (name) => {
      const folder = folderOfPackage(grammar, name)
      return denied.some((paths) => coverage([paths], folder) === undefined) ? judge : undefined
    },
  }
}

export interface GuardParts {
  gate: Gate
  metadata: Pick<Metadata, 'version' | 'removedVersion' | 'tag'>
}

/**
 * The same target, which refuses commits that touch the principal's denied files. The request's own subject must have been allowed, so only
 * denies are looked at. `asked`: the right that the request needs, which counts for commits that neither store nor remove a file.
 * `ruled`: the repository whose denies count.
 */
export function guardedTarget(
  { gate, metadata }: GuardParts,
  principal: Principal,
  target: PublishTarget,
  asked: Action,
  ruled: RepositoryRecord = target.record,
): PublishTarget {
  const { record } = target
  const deniedFor = (action: Action) =>
    ruled === record ? gate.deniedPaths(principal, action, ruled) : gate.forbiddenPaths(principal, action, ruled)
  if (deniedFor('write').length === 0 && deniedFor('delete').length === 0) return target
  return target.checking(async (steps) => {
    const action = actionOf(steps) ?? asked
    const denied = deniedFor(action)
    const isDenied = ({ path }: NamedFile) => touches(denied, path)
    const versions = await describedVersions(steps, record.scope, metadata)
    const files = [
      ...(await changedFiles(steps, record.scope, metadata)),
      ...versions.flatMap((version) => (version.files.every(isDenied) ? version.files : [])),
    ]
    for (const { path } of files.filter(isDenied)) requireAccess(gate, principal, action, ruled, path)
  })
}

/**
 * The same target for a request that was allowed for one file, but removes or restores a whole version. The principal needs the right for
 * each file of it.
 */
export function wholeVersionTarget(
  { gate, metadata }: GuardParts,
  principal: Principal,
  target: PublishTarget,
  action: Action,
): PublishTarget {
  return target.checking(async (steps) => {
    for (const { path } of await changedFiles(steps, target.record.scope, metadata))
      requireAccess(gate, principal, action, target.record, path)
  })
}

type NamedFile = Pick<FileRecord, 'path'>

/** The right that steps take; undefined: they change no file. Replacing a file is a write. */
function actionOf(steps: readonly Step[]): Action | undefined {
  if (steps.some(({ kind }) => kind === 'publish' || kind === 'add' || kind === 'restore')) return 'write'
  return steps.some(({ kind }) => kind === 'remove' || kind === 'withdraw') ? 'delete' : undefined
}

/** The files that steps store, remove or restore. */
export async function changedFiles(
  steps: readonly Step[],
  scope: string,
  metadata: GuardParts['metadata'],
): Promise<NamedFile[]> {
  const files: NamedFile[] = []
  for (const step of steps) {
    if (step.kind === 'publish') files.push(...step.manifest.files)
    else if (step.kind === 'add') files.push(...step.files)
    else if (step.kind === 'withdraw') files.push(step)
    else if (step.kind === 'remove')
      files.push(...((await metadata.version(scope, step.package, step.version))?.files ?? []))
    else if (step.kind === 'restore')
      files.push(...((await metadata.removedVersion(scope, step.package, step.version))?.files ?? []))
  }
  return files
}

/**
 * The versions that steps amend, or that gain or lose a tag. Amending a version while adding a file to it does not count, and neither does
 * moving a tag on from a version that is being removed.
 */
async function describedVersions(
  steps: readonly Step[],
  scope: string,
  metadata: GuardParts['metadata'],
): Promise<VersionRecord[]> {
  const growing = steps.filter((step) => step.kind === 'add')
  const isRemoval = actionOf(steps) === 'delete'
  const found: (VersionRecord | undefined)[] = []
  for (const step of steps) {
    if (step.kind !== 'amend' && (step.kind !== 'tag' || isRemoval)) continue
    const { package: name, version } = step
    if (step.kind === 'amend' && growing.some((one) => one.package === name && one.version === version)) continue
    const before = step.kind === 'tag' ? await metadata.tag(scope, name, step.tag) : undefined
    // The version of a plain file is ''.
    for (const one of [version, before])
      if (typeof one === 'string') found.push(await metadata.version(scope, name, one))
  }
  return found.filter((version) => version !== undefined)
}

function isFolder(path: string): boolean {
  return path === '' || path.endsWith('/')
}
