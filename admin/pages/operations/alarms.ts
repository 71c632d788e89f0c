/** What needs the attention of operators: the doctor's failures and warnings. */
import type { z } from 'zod'
import type { findingShape } from '../../../protocol/process/doctor/finding.js'
import { doctorShape } from '../../../protocol/rest/shapes/doctor.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Content, html } from '../../html.js'
import { api, type RestQuery, type RestReader } from '../../rest.js'
import { count } from '../../units.js'

type Alarm = z.output<typeof findingShape>

const MOST_SHOWN = 12

export async function alarmList(rest: RestReader): Promise<Content> {
  const alarms = await findAlarms(rest)
  const more = alarms.length > MOST_SHOWN && html`<li>and ${alarms.length - MOST_SHOWN} more</li>`
  return (
    alarms.length > 0 &&
    html`<section class="alarms" aria-labelledby="alarms"><h2 id="alarms">Needs attention</h2><ul>${alarms
      .slice(0, MOST_SHOWN)
      .map(linkTo)
      .map((link) => html`<li>${link}</li>`)}${more}</ul></section>`
  )
}

/** One line for a page that is about something else. */
export async function attentionLine(rest: RestReader): Promise<Content> {
  const [first, ...others] = await findAlarms(rest)
  const more = others.length > 0 && html` · <a href="/admin/operations">${count(others.length, 'more thing')}</a>`
  return first && html`<p class="alarms"><strong>Needs attention:</strong> ${linkTo(first)}${more}</p>`
}

/** Returns undefined if REST refuses or cannot answer, so that the rest of the page can be shown. */
export async function ifAnswered<T>(
  rest: RestReader,
  path: string,
  schema: z.ZodType<T>,
  query?: RestQuery,
): Promise<T | undefined> {
  try {
    return await rest.get(path, schema, query)
  } catch (error) {
    if (error instanceof RegistryError) return undefined
    throw error
  }
}

async function findAlarms(rest: RestReader): Promise<Alarm[]> {
  const { findings = [] } = (await ifAnswered(rest, api`/doctor`, doctorShape)) ?? {}
  // A registry may go without backups for months, and that warning must not hide a new problem.
  const isStanding = ({ check, state }: Alarm) => check === 'backups' && state === 'warning'
  return findings
    .filter(({ state }) => state === 'failure' || state === 'warning')
    .sort((a, b) => Number(isStanding(a)) - Number(isStanding(b)))
}

function linkTo({ text, page }: Alarm): Content {
  return html`<a href="${page ?? '/admin/doctor'}">${text}</a>`
}
