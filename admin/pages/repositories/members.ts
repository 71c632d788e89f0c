/** The members of a virtual repository: choosing them for a new one, and changing them later. */

import { memberList, repositoryList } from '../../../protocol/rest/shapes/records.js'
import { upstreamList } from '../../../protocol/rest/shapes/upstreams.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api, type RestReader } from '../../rest.js'
import { address } from '../address.js'
import type { FormResult, FormSubmission, PageContext } from '../page.js'
import { KINDS, type RepositoryJson } from './kinds.js'
import { closed, sentences } from './sections.js'

const FIRST_WINS = 'If several have a package, the first of them provides it.'

/** A repository that could become a member. */
export interface MemberChoice {
  key: string
  hint: string
  isLocal: boolean
  /** Everybody may read it, and its upstream, if it has one, answered when it was last asked. */
  isSafe: boolean
}

/** Local repositories come first. Virtual ones are left out, since their members would be asked twice, and so are snapshots. */
export async function memberChoices(rest: RestReader, known: readonly RepositoryJson[]): Promise<MemberChoice[]> {
  const upstreams = await rest.get(api`/upstreams`, upstreamList, { limit: '1000' })
  const states = new Map(upstreams.items.map(({ repository, hosts }) => [repository, hosts[0]?.state]))
  const ofType = (type: string) => known.filter(({ repo_type, snapshot_of }) => repo_type === type && !snapshot_of)
  return [...ofType('local'), ...ofType('remote')].map(({ key, repo_type, is_public }) => {
    const state = repo_type === 'remote' ? (states.get(key) ?? 'not_asked') : 'answers'
    const doubt = state === 'not_asked' ? 'not asked lately' : 'its upstream has problems'
    const warnings = [...(is_public ? [] : ['private']), ...(state === 'answers' ? [] : [doubt])]
    return {
      key,
      hint: [KINDS[repo_type], ...warnings].join(', '),
      isLocal: repo_type === 'local',
      isSafe: warnings.length === 0,
    }
  })
}

/**
 * Browsers submit checkboxes in their order on the page, and a script reorders them (member-order.ts). `typed`: the values of a refused
 * form.
 */
export function memberFields(fields: FieldBuilder, all: readonly MemberChoice[], typed: readonly string[]): Content {
  if (all.length === 0) return html`<p class="note">No repository of this format could be a member yet.</p>`
  const placeOf = ({ key }: MemberChoice) => (typed.includes(key) ? typed.indexOf(key) : typed.length)
  const rows = all
    .toSorted((a, b) => placeOf(a) - placeOf(b))
    .map(
      ({ key, hint, isSafe }) =>
        html`<li>${fields.check('member', key, { value: key, on: isSafe, hint })}<button type="button" data-move-up aria-label="Move up: ${key}">Move up</button></li>`,
    )
  return html`<fieldset class="list members"><legend>Members</legend><ul class="sentences">${rows}</ul><small>${FIRST_WINS} You can change the order later, too.</small></fieldset>
${publishField(
  fields,
  all.filter(({ isLocal }) => isLocal),
  '',
)}`
}

function publishField(fields: FieldBuilder, members: readonly { key: string }[], chosen: string): Content {
  const choices = members.map(({ key }): [string, string] => [key, key])
  return fields.select('publish_to', 'Publishes go to', [['', 'No member: refuse publishes'], ...choices], chosen)
}

export async function memberSection(known: RepositoryJson, { rest, forms, configures }: PageContext): Promise<Content> {
  const { key, members, format } = known
  const may = configures(key)
  const rows = members.map((member, i) => ({
    text: html`${i + 1}. <a href="${address.repository(member)}">${member}</a>`,
    actions: may && [
      i > 0 && forms.form('raise', { button: 'Move up', of: member, label: `Move up: ${member}` }),
      forms.form('leave', { button: 'Remove', of: member, label: `Remove ${member} from ${key}` }),
    ],
  }))
  const all = may ? (await rest.get(api`/repositories`, repositoryList, { format, limit: '1000' })).items : []
  const others = all
    .filter((one) => one.key !== key && !members.includes(one.key))
    .map((one): [string, string] => [one.key, `${one.key}${one.is_public ? '' : ' (private)'}`])
  const add = () =>
    forms.form('member', { button: 'Add as the last member' }, (fields) =>
      fields.select('member', 'Repository', others),
    )
  const receivers = all.filter(
    (one) =>
      members.includes(one.key) &&
      !one.snapshot_of &&
      (one.repo_type === 'local' || one.publish_to || one.key === known.publish_to),
  )
  const publishing =
    receivers.length > 0 &&
    html`<section><h2>Publishing</h2><p class="note">Clients can publish at the address of ${key} if a member takes their packages. The rights and rules of that member decide.</p>
${forms.form('publishing', { button: 'Save the member' }, (fields) => publishField(fields, receivers, known.publish_to ?? ''))}</section>`
  return html`<section><h2>Members</h2><p class="note">${FIRST_WINS}</p>${sentences(rows, 'No members are visible to you.')}
${others.length > 0 && closed('Add a member', add(), forms.wasRefused('member'))}</section>${publishing}`
}

export const memberHandlers = {
  member: async ({ rest, params: { repository = '' }, form }: FormSubmission) => {
    const member_key = filledValue(form, 'member') ?? ''
    await rest.send('POST', api`/repositories/${repository}/members`, { member_key })
    return told(repository, `Added ${member_key} to ${repository}.`)
  },
  publishing: async ({ rest, params: { repository = '' }, form }: FormSubmission) => {
    const publish_to = filledValue(form, 'publish_to') ?? null
    await rest.send('PATCH', api`/repositories/${repository}`, { publish_to })
    return told(
      repository,
      publish_to ? `Publishes to ${repository} now go to ${publish_to}.` : `${repository} now refuses publishes.`,
    )
  },
  raise: async ({ rest, params: { repository = '' }, of }: FormSubmission) => {
    const path = api`/repositories/${repository}/members`
    const { items } = await rest.get(path, memberList)
    const at = items.findIndex(({ member_key }) => member_key === of)
    const above = items[at - 1]
    if (!above) throw new RegistryError('conflict', `${of} is the first member of ${repository} already, or none`)
    // A member whose priority is set goes behind the others that have this priority.
    const priority = items[at]?.priority ?? above.priority
    const behind = items.slice(at + 1).filter((one) => one.priority === priority)
    await rest.send('POST', path, { member_key: of, priority: above.priority })
    for (const { member_key } of [above, ...behind]) await rest.send('POST', path, { member_key, priority })
    return told(repository, `${of} now comes before ${above.member_key}.`)
  },
  leave: async ({ rest, params: { repository = '' }, of }: FormSubmission) => {
    await rest.send('DELETE', api`/repositories/${repository}/members/${of}`)
    return told(repository, `Removed ${of} from ${repository}.`)
  },
}

function told(key: string, notice: string): FormResult {
  return { redirect: `${address.repository(key)}/settings`, notice }
}
