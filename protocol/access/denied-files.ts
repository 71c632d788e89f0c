/**
 * What a deny on some files of a package means for the format's routes, which mostly ask the gate about the package as a whole. Such a file
 * is not sent, stored or removed by any route, and a local version whose files are all denied is left out of the package's lists.
 * `denied` is always the result of `Gate.deniedPaths`.
 */
import type { Grammar } from '../format/grammar.js'
import type { Metadata } from '../ports.js'
import type { Action, Step } from '../records.js'
import { labelOf, type ReasonSource, type VersionJudge } from '../rules/reason.js'
import { sha256 } from '../runtime/sha256.js'
import { beginsWith, splitsPrefix } from './path.js'

/** The folder with all files of a package, with a slash at its end; '' if they can be anywhere. */
export function folderOfPackage(grammar: Grammar | undefined, name: string): string {
  const path = (grammar?.path ? grammar.path(name) : name) ?? ''
  return isFolder(path) ? path : `${path}/`
}

/** Whether a deny covers the path or, for a folder, possibly something in it. */
export function touches(denied: readonly string[], path: string): boolean {
  return denied.some((pattern) => beginsWith(path, pattern) || (isFolder(path) && splitsPrefix(pattern, path)))
}

/** Refuses the versions whose files are all denied. The gate itself refuses a package that is denied as a whole. */
export function deniedVersions(denied: readonly string[], grammar: Grammar | undefined): ReasonSource {
  const judge: VersionJudge = (version) =>
    version.files.length > 0 && version.files.every(({ path }) => touches(denied, path))
      ? { rule: 'access', reason: `A grant denies read on the files of ${labelOf(version)}` }
      : undefined
  return {
    digest: sha256(JSON.stringify(denied)),
    about: (name) => {
      const folder = folderOfPackage(grammar, name)
      return denied.some((pattern) => splitsPrefix(pattern, folder)) ? judge : undefined
    },
  }
}

/** The files that steps store or remove, and the right that this takes. Replacing a file is a write. */
export async function changedFiles(
  steps: readonly Step[],
  scope: string,
  metadata: Pick<Metadata, 'version'>,
): Promise<{ action: Action; paths: string[] }> {
  const files: { path: string }[] = []
  for (const step of steps) {
    if (step.kind === 'publish') files.push(...step.manifest.files)
    else if (step.kind === 'add') files.push(...step.files)
    else if (step.kind === 'withdraw') files.push(step)
    else if (step.kind === 'remove')
      files.push(...((await metadata.version(scope, step.package, step.version))?.files ?? []))
  }
  const stores = steps.some(({ kind }) => kind === 'publish' || kind === 'add' || kind === 'restore')
  return { action: stores ? 'write' : 'delete', paths: files.map(({ path }) => path) }
}

function isFolder(path: string): boolean {
  return path === '' || path.endsWith('/')
}
