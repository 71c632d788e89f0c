/** Grants as sentences. */
import type { z } from 'zod'
import { writtenPath } from '../../../protocol/registry/access/path.js'
import type { grantShape } from '../../../protocol/rest/shapes/grants.js'
import { type Content, html } from '../../html.js'
import { adminPath, type PageContext } from '../page.js'
import { type Sentence, sentences } from '../repositories/sections.js'
import { permissionOf, placeOf, repositoriesOf, verbsOf } from './right-words.js'

type Grant = z.output<typeof grantShape>

/** Administrators can remove each grant, with the form `withdraw` of `grantHandlers`. */
export function grantSentences(grants: readonly Grant[], context: PageContext, empty: string): Content {
  const order = (grant: Grant) => `${holderOf(grant)}\0${grant.repository}\0${grant.path}`
  const sorted = grants.toSorted((a, b) => (order(a) < order(b) ? -1 : 1))
  return sentences(
    sorted.map((grant) => sentenceOf(grant, context)),
    empty,
  )
}

/** The sentence as plain text. */
export function grantNotice(grant: Grant): string {
  const { effect, actions, repository, path, is_exact, except } = grant
  const permission = effect === 'deny' ? `may not ${verbsOf(actions, 'or')}` : `may ${verbsOf(actions)}`
  const where = `${path && `${writtenPath(path, is_exact)} of `}${repository === '*' ? 'all repositories' : repository}`
  return `${holderOf(grant)} ${permission} in ${where}${except.length > 0 ? `, except ${except.join(', ')}` : ''}.`
}

function sentenceOf(grant: Grant, { forms, administers, audits }: PageContext): Sentence {
  const { id, effect, actions, repository, warnings } = grant
  const page = audits ? pageOf(grant) : undefined
  const holder = page === undefined ? holderOf(grant) : html`<a href="${page}">${holderOf(grant)}</a>`
  return {
    text: html`<strong>${holder}</strong> ${permissionOf(effect, actions)} ${placeOf(repositoriesOf(repository), grant)}.${warnings.map((text) => html` <span class="tag wait">${text}</span>`)}`,
    actions:
      administers && forms.form('withdraw', { button: 'Remove', of: id, label: `Remove: ${grantNotice(grant)}` }),
  }
}

function holderOf({ user, group, token, effect }: Grant): string {
  if (user === 'anonymous') return effect === 'deny' ? 'Visitors without a log-in' : 'Everybody'
  return user ?? (group === null ? `The token ${token}` : `The group ${group}`)
}

function pageOf({ user, group, warnings }: Grant): string | undefined {
  // The group may not exist.
  if (warnings.length > 0) return undefined
  if (group !== null) return adminPath`/groups/${group}`
  return user === null || user === 'anonymous' ? undefined : adminPath`/users/${user}`
}
