/** The files of a commit with their contents, from any server that speaks Git over HTTP. No rule of a .gitattributes is applied. */

import type { FileLocator } from '../../protocol/format/upstream.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { malformedGitData } from './git-pack.js'
import { commitNamed, readCommit } from './git-tree.js'

export interface CheckedOutFile {
  path: string
  kind: 'file' | 'program' | 'link' | 'submodule'
  /** A link has its target, and a submodule nothing. */
  content: Buffer
}

type FetchedCommit = NonNullable<Awaited<ReturnType<typeof readCommit>>>

const MOST_BYTES = 64 * 1024 * 1024
/** Git refuses to check such paths out. */
const UNSAFE = /(?:^|[/\\])(?:\.{0,2}|\.git)(?:[/\\]|$)/i

/** `reference`: a whole commit, a tag, a branch or HEAD. undefined: the server does not send it. Throws `upstream`, `invalid` and `too_large`. */
export async function checkOut(
  get: FileLocator['get'],
  project: string,
  reference: string,
): Promise<AsyncIterable<CheckedOutFile> | undefined> {
  const isCommit = /^(?:[0-9a-f]{40}|[0-9a-f]{64})$/i.test(reference)
  const commit = isCommit ? reference.toLowerCase() : await commitNamed(get, project, reference)
  const fetched = commit === undefined ? undefined : await readCommit(get, project, commit, true)
  return fetched && filesOf(fetched)
}

async function* filesOf({ files, read }: FetchedCommit): AsyncGenerator<CheckedOutFile, void, undefined> {
  const budget = new Budget('The commit', { bytes: MOST_BYTES })
  for (const [path, { id, mode, isSubmodule }] of files) {
    const content = isSubmodule ? Buffer.alloc(0) : await read(id)
    if (!content || UNSAFE.test(path) || path.length > 4096) throw malformedGitData()
    budget.spend('bytes', content.length)
    const kind = isSubmodule ? 'submodule' : mode === 0o120000 ? 'link' : mode & 0o100 ? 'program' : 'file'
    yield { path, kind, content }
  }
}
