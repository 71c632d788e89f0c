/** Finds an archive that is not at its first address: at another mirror, in Git, or as an earlier commit of a branch. */

import type { FileLocator, LocatedFile } from '../../protocol/format/upstream.js'
import { clonedArchive } from './clone.js'
import { isWholeCommit, parseArchivePath } from './path.js'
import { GIT } from './upstream-addresses.js'
import { isBranch } from './version.js'

/** Lock files and requirements such as `dev-main#3f2a…` name commits that a branch has moved away from. */
export function superseded(path: string): string | undefined {
  const { version = '', stem = '' } = parseArchivePath(path) ?? {}
  return isBranch(version) && isWholeCommit(stem) ? `${version}#${stem}` : undefined
}

export async function* locateElsewhere(
  path: string,
  source: FileLocator,
): AsyncGenerator<LocatedFile, void, undefined> {
  const listed = Object.entries((await source.listedUrls?.()) ?? {})
  const further = listed.filter(([key]) => key.startsWith(`${path} `)).map(([, url]) => url)
  for (const url of further.length > 0 ? further : addressesOfCommit(path, listed)) {
    const [project = '', reference = ''] = url.slice(GIT.length).split('#')
    yield url.startsWith(GIT) ? await clonedArchive(source.get, project, decodeURIComponent(reference)) : { url }
  }
}

/** Like Composer, Cairn puts the commit into the addresses of the branch's head. */
function addressesOfCommit(path: string, listed: readonly [string, string][]): string[] {
  const wanted = superseded(path) === undefined ? undefined : parseArchivePath(path)
  // A commit that is listed under another version is served only there, so that the rules about that version hold.
  if (!wanted || listed.some(([key, url]) => key.includes(wanted.stem) || url.includes(wanted.stem))) return []
  return listed.flatMap(([key, url]) => {
    const [listedPath = ''] = key.split(' ')
    const head = parseArchivePath(listedPath)?.stem ?? ''
    return isWholeCommit(head) && url.includes(head) && listedPath.replace(`/${head}.`, `/${wanted.stem}.`) === path
      ? url.replaceAll(head, wanted.stem)
      : []
  })
}
