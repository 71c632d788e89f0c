/** The words in which the console speaks of rights, so that a form, a list and a summary say the same. */
import type { z } from 'zod'
import { namesOne } from '../../../protocol/registry/access/path.js'
import type { sourceShape } from '../../../protocol/rest/shapes/access.js'
import type { FieldChoice } from '../../fields.js'
import { type Content, html } from '../../html.js'

const VERBS: ReadonlyMap<string, string> = new Map([
  ['read', 'read'],
  ['write', 'publish'],
  ['delete', 'delete'],
  ['admin', 'administer'],
  ['audit', 'audit'],
])

export const ACTION_CHOICES: readonly FieldChoice[] = [...VERBS]

/** For example 'read, publish and delete'. */
export function verbsOf(actions: readonly string[], conjunction = 'and'): string {
  const verbs = [...VERBS].flatMap(([action, verb]) => (actions.includes(action) ? [verb] : []))
  return [verbs.slice(0, -1).join(', '), verbs.at(-1)].filter(Boolean).join(` ${conjunction} `)
}

/** For example 'may read and publish'. Whoever may administer may do everything else, too. */
export function permissionOf(effect: 'allow' | 'deny', actions: readonly string[]): Content {
  if (effect === 'deny') return html`<strong class="denied">may not</strong> ${verbsOf(actions, 'or')}`
  return `may ${verbsOf(actions.includes('admin') ? ['read', 'write', 'delete', 'admin'] : actions)}`
}

/** The paths of a grant, as REST has them. */
export interface CoveredPaths {
  path: string
  /** The path is not the beginning of other names. */
  is_exact: boolean
  except: readonly string[]
}

/** For example 'in firmware/ of downloads, except firmware/keys'. */
export function placeOf(repositories: Content, { path, is_exact, except }: CoveredPaths): Content {
  const exceptions = except.map((one, i) => html`${i === 0 ? ', except' : ','} <code>${one}</code>`)
  if (path === '') return html`in ${repositories}${exceptions}`
  if (path.endsWith('/') || (is_exact && namesOne(path)))
    return html`in <code>${path}</code> of ${repositories}${exceptions}`
  return html`in paths like <code>${path.replace(/\*?$/, '*')}</code> of ${repositories}${exceptions}`
}

/** A key, or a pattern of keys. */
export function repositoriesOf(pattern: string): Content {
  if (pattern === '*') return html`<strong>all repositories</strong>`
  return html`${pattern.includes('*') && 'repositories like '}<strong>${pattern}</strong>`
}

/** Where a right or a denial comes from, such as 'through the group web'. */
export function originOf({ holder, group, project, grant }: z.output<typeof sourceShape>): string {
  if (project !== null) return `as a member of the project ${project}`
  if (group !== null) return `through the group ${group}`
  if (holder === 'everybody') return grant === null ? 'open to the public' : 'given to everybody'
  return holder === 'administrator' ? 'as an administrator' : 'given in person'
}
