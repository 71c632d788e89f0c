/** Names within other names (`Grammar.enclosing`), as virtual repositories and their explanations treat them. */
import type { Grammar } from '../format/grammar.js'

/** The names that keep `name` from the upstreams if a local member has one of them. A merged name is public, and so are those within it. */
export function guardingNames(
  name: string,
  grammar: Pick<Grammar, 'enclosing'> | undefined,
  merges: (name: string) => boolean,
): readonly string[] {
  const enclosing = grammar?.enclosing?.(name) ?? []
  return enclosing.length === 0 || merges(name) ? [] : enclosing.filter((outer) => !merges(outer))
}
