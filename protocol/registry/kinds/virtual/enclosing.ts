/** Names within other names (`Grammar.enclosing`), as virtual repositories and their explanations treat them. */
import type { Grammar } from '../../../format/grammar.js'
import type { Repository } from '../../../format/repository.js'

/** The files of packages within a package's path may come before its own. */
const FILES_LOOKED_AT = 50

/** The names that keep `name` from the upstreams if a local member has one of them. A merged name is public, and so are those within it. */
export function guardingNames(
  name: string,
  grammar: Pick<Grammar, 'enclosing'> | undefined,
  merges: (name: string) => boolean,
): readonly string[] {
  const enclosing = grammar?.enclosing?.(name) ?? []
  return enclosing.length === 0 || merges(name) ? [] : enclosing.filter((outer) => !merges(outer))
}

/**
 * Whether a remote member has recorded a file of this name, or the file with this path. An upstream has it then, so it is no secret, and
 * builds that use it go on working. No upstream is asked.
 */
export async function isKnownUpstream(
  remote: readonly Pick<Repository, 'files'>[],
  grammar: Pick<Grammar, 'path'> | undefined,
  name: string,
  path?: string,
): Promise<boolean> {
  for (const member of remote) {
    const files = await member.files({ prefix: grammar?.path?.(name) ?? name, limit: FILES_LOOKED_AT })
    if (files.some((file) => file.package === name)) return true
    if (path !== undefined && (await member.files({ prefix: path, limit: 1 }))[0]?.path === path) return true
  }
  return false
}
