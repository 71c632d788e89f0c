/** What needs the attention of operators. REST decides what the visitor may see. */
import type { z } from 'zod'
import { diskShape } from '../../../protocol/api/shapes/disk.js'
import { expiringList } from '../../../protocol/api/shapes/expiring.js'
import { jobList } from '../../../protocol/api/shapes/jobs.js'
import { nodeList } from '../../../protocol/api/shapes/nodes.js'
import { pluginList } from '../../../protocol/api/shapes/plugins.js'
import { subscriptionList } from '../../../protocol/api/shapes/subscriptions.js'
import { upstreamList } from '../../../protocol/api/shapes/upstreams.js'
import { webhookList } from '../../../protocol/api/shapes/webhooks.js'
import { RegistryError } from '../../../protocol/errors.js'
import { type Content, html } from '../../html.js'
import { api, type RestQuery, type RestReader } from '../../rest.js'
import { bytes, count, duration } from '../../units.js'
import { address } from '../address.js'
import { adminPath } from '../page.js'
import { failedLast, titleOf } from './job-words.js'

export interface Alarm {
  text: string
  /** The page with the details. */
  path: string
}

type AlarmSource = (rest: RestReader, nowMs: number) => Promise<Alarm[]>

const MOST_SHOWN = 12
const SOON_MS = 30 * 86_400_000
const LEAST_FREE = 0.05

const SOURCES: readonly AlarmSource[] = [
  source(api`/disk`, diskShape, {}, ({ free_bytes: free, total_bytes: total, full_at }, nowMs) => {
    const leftMs = full_at === null ? Infinity : Date.parse(full_at) - nowMs
    if (leftMs < SOON_MS) return [{ text: `The disk will be full in ${duration(leftMs)}`, path: '/admin/usage' }]
    return free < LEAST_FREE * total ? [{ text: `The disk has only ${bytes(free)} left`, path: '/admin/usage' }] : []
  }),
  source(api`/jobs`, jobList, { limit: '100' }, ({ items }) =>
    failedLast(items).map(({ id, kind, error }) => ({
      text: `${titleOf(kind)} failed: ${error ?? 'no reason given'}`,
      path: adminPath`/jobs/${id}`,
    })),
  ),
  source(api`/edge-nodes`, nodeList, {}, ({ items }, nowMs) =>
    items.flatMap(({ id, name, status, last_heartbeat, alarm }) => {
      const path = adminPath`/nodes/${id}`
      if (alarm !== null) return [{ text: `Node ${name || id}: ${alarm}`, path }]
      if (status !== 'offline' || last_heartbeat === null) return []
      return [{ text: `Node ${name || id} has been offline for ${duration(nowMs - Date.parse(last_heartbeat))}`, path }]
    }),
  ),
  source(api`/upstreams`, upstreamList, {}, ({ items }) =>
    items
      .filter(({ hosts }) => hosts.length > 0 && hosts.every(({ state }) => state === 'fails' || state === 'paused'))
      .map(({ repository }) => ({
        text: `The upstream of ${repository} fails`,
        path: `${address.repository(repository)}/upstream`,
      })),
  ),
  source(api`/webhooks`, webhookList, {}, ({ items }) =>
    items
      .filter(({ failing_since, pause_reason }) => failing_since !== null || pause_reason !== null)
      .map(({ name, pause_reason }) => ({
        text: `Webhook ${name} ${pause_reason === null ? 'fails' : `is paused: ${pause_reason}`}`,
        path: adminPath`/webhooks/${name}`,
      })),
  ),
  source(api`/subscriptions`, subscriptionList, { show: 'failing', limit: '1' }, ({ items }) =>
    items.map(({ problem }) => ({ text: `Notifications fail: ${problem}`, path: '/admin/notifications?show=failing' })),
  ),
  source(api`/plugins`, pluginList, {}, ({ items }) =>
    items
      .filter(({ failure }) => failure !== null)
      .map(({ name }) => ({ text: `Plugin ${name} fails`, path: adminPath`/plugins/${name}` })),
  ),
  source(api`/expiring-credentials`, expiringList, {}, ({ items }) =>
    items
      .filter(({ state }) => state !== 'valid')
      .map(({ credential, of, state }) => ({
        text: `${credential} of ${of} ${state === 'expired' ? 'has expired' : 'expires soon'}`,
        path: '/admin/expiring',
      })),
  ),
]

export async function alarmList(rest: RestReader, nowMs: number): Promise<Content> {
  const alarms = await findAlarms(rest, nowMs)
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
export async function attentionLine(rest: RestReader, nowMs: number): Promise<Content> {
  const [first, ...others] = await findAlarms(rest, nowMs)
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

async function findAlarms(rest: RestReader, nowMs: number): Promise<Alarm[]> {
  return (await Promise.all(SOURCES.map((find) => find(rest, nowMs)))).flat()
}

function source<T>(
  path: string,
  schema: z.ZodType<T>,
  query: RestQuery,
  alarmsIn: (reply: T, nowMs: number) => Alarm[],
): AlarmSource {
  return async (rest, nowMs) => {
    const reply = await ifAnswered(rest, path, schema, query)
    return reply === undefined ? [] : alarmsIn(reply, nowMs)
  }
}

function linkTo({ text, path }: Alarm): Content {
  return html`<a href="${path}">${text}</a>`
}
