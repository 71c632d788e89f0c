/** The versions that the rules of a repository withhold at the moment. */
import type { z } from 'zod'
import { REFUSAL_WORDS } from '../../../protocol/rest/shapes/refusal-words.js'
import { withheldList } from '../../../protocol/rest/shapes/withheld.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Content, html } from '../../html.js'
import { api, type RestReader } from '../../rest.js'
import { moment, pager, row, table } from '../../table.js'
import { address } from '../address.js'
import { nameOf } from '../packages/version.js'
import type { AdminPage, FormResult, FormSubmission, PageContext } from '../page.js'
import { repositoryOf } from './kinds.js'

/** The page of the rules shows this many. */
const FIRST = '10'

export const withheldPage: AdminPage = {
  path: '/browse/{repository}/withheld',
  tab: 'rules',
  show: async (context) => {
    const { rest, params, query, path } = context
    const [key, after] = [params.repository ?? '', query.get('after')]
    const found = await rest.get(api`/repositories/${key}/withheld`, withheldList, { after: after ?? undefined })
    return {
      title: `Versions that ${key} withholds`,
      trail: [{ text: 'Rules', path: `${address.repository(key)}/rules` }],
      content: html`<h2>Withheld at the moment</h2>
<p class="note">Nobody gets these versions. Of another registry, only packages that somebody has asked for are known.</p>
${withheldTable(key, found, context)}${pager(path, {}, found, after)}`,
    }
  },
  handlers: { allow: (submission) => allowNow(submission, 'withheld') },
}

export function firstWithheld(rest: RestReader, key: string): Promise<z.output<typeof withheldList>> {
  return rest.get(api`/repositories/${key}/withheld`, withheldList, { limit: FIRST })
}

export function withheldSection(key: string, found: z.output<typeof withheldList>, context: PageContext): Content {
  return html`<section><h2>Withheld at the moment</h2>${withheldTable(key, found, context)}
${found.next !== null && html`<p><a href="${address.repository(key)}/withheld">All withheld versions</a></p>`}</section>`
}

/** Excepts one version from the minimum age. `page`: the one that has the button. */
export async function allowNow(
  { rest, params, form, of }: FormSubmission,
  page: 'rules' | 'withheld',
): Promise<FormResult> {
  const { key, minimum_age_exceptions = [] } = await repositoryOf(rest, params)
  // Another rule, such as the emergency stop, may have come since the page was shown.
  const at = of.indexOf('@', 1)
  const query = { package: form.get('package') ?? of.slice(0, at) }
  const { items } = await rest.get(api`/repositories/${key}/withheld`, withheldList, query)
  const withheld = items.find((one) => `${one.package}@${one.version}` === of)
  if (withheld && withheld.exception === null)
    throw new RegistryError('conflict', `An exception from the minimum age would not allow ${of}`)
  const exceptions = [...new Set([...minimum_age_exceptions, withheld?.exception ?? of])]
  await rest.send('PATCH', api`/repositories/${key}`, { minimum_age_exceptions: exceptions })
  return { redirect: `${address.repository(key)}/${page}`, notice: `${of} need not wait any longer.` }
}

function withheldTable(
  key: string,
  { items, next, gap }: z.output<typeof withheldList>,
  { forms, administers }: PageContext,
): Content {
  const rows = items.map(({ package: name, version, rule, reason, until, exception }) =>
    row(
      html`<a href="${address.why(key, name, version)}">${name} ${nameOf({ version, tags: [] })}</a>`,
      html`<span class="tag ${rule === 'cooldown' ? 'wait' : 'bad'}">${REFUSAL_WORDS[rule]}</span>`,
      reason,
      moment(until),
      administers &&
        exception !== null &&
        forms.form('allow', {
          button: 'Allow now',
          of: `${name}@${version}`,
          hidden: { package: name },
          label: `Allow now: ${name} ${version}`,
        }),
    ),
  )
  if (gap !== undefined && rows.length === 0) return html`<p class="note">${gap}.</p>`
  const empty = next === null ? 'No version is withheld.' : 'No version is withheld in this part of the repository.'
  return table(['Version', 'State', 'Reason', 'Until', ''], rows, empty)
}
