/** The audit trail, newest entries first, its export, and the check of its hash chain. */
import type { z } from 'zod'
import { auditCheckShape, auditList, type auditShape } from '../../../protocol/rest/shapes/audit.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api, queryOf, type RestQuery } from '../../rest.js'
import { listing, moment, pager, row, table } from '../../table.js'
import { count } from '../../units.js'
import { address } from '../address.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'

type AuditEntry = z.output<typeof auditShape>

/** The filter offers only the frequent actions, since the details of an entry link to all entries with the same action. */
const ACTIONS = [
  ['', 'anything'],
  ['version.published', 'a version was published'],
  ['version.removed', 'a version was removed'],
  ['version.restored', 'a version was restored'],
  ['tag.moved', 'a tag was moved'],
  ['repositories.update', 'a repository was changed'],
  ['grants.create', 'rights were given'],
  ['tokens.create', 'a token was created'],
  ['users.create', 'a user was created'],
] as const

const trail: AdminPage = {
  path: '/admin/audit',
  link: { text: 'Audit', for: 'auditor' },
  show: async (context) => {
    const { rest, query, path, forms } = context
    const after = query.get('after')
    const entries = await rest.get(api`/admin/audit`, auditList, {
      ...periodOf(query),
      after: after ?? undefined,
      limit: '50',
      partial: 'true',
    })
    const rows = folded(entries.items).map(({ entry, parts }) =>
      row(
        html`<span class="sentence">${sentence(path, entry)}${parts > 0 && ` and ${count(parts, 'more manifest')}`}${outcome(entry)}</span>`,
        moment(entry.at, true),
        details(path, entry),
      ),
    )
    const wanted = wantedIn(query)
    const exported = (format: string) => `${adminPath`/audit/export`}?${queryOf({ ...wanted, format })}`
    const isNarrowed = [wanted.action, wanted.outcome, wanted.since, wanted.until].some((one) => one !== undefined)
    return {
      title: wanted.package === undefined ? 'Audit trail' : `Audit trail of ${wanted.package}`,
      content: html`${await chain(context)}${forms.filterForm('Filter', query, (fields) => [
        CHOSEN.map((name) => wanted[name] && html`<input type="hidden" name="${name}" value="${wanted[name]}">`),
        fields.choose('username', 'Who', 'user'),
        fields.text('subject', 'Package or other name'),
        html`<details class="more"${isNarrowed && html` open`}><summary>More filters</summary><div class="fields">${[
          fields.select('action', 'What', ACTIONS),
          fields.text('outcome', 'Outcome: ok, or an error code'),
          fields.text('since', 'From', { type: 'date' }),
          fields.text('until', 'To', { type: 'date' }),
        ]}</div></details>`,
      ])}
${listing(
  (rows.length > 0 || entries.next === null) &&
    table(
      ['What happened', 'When', ''],
      rows,
      after === null ? 'No matching entries.' : 'No further matching entries.',
    ),
  progress(path, wanted, entries),
  pager(path, wanted, entries, after),
  html`<p class="note">Export these entries as <a href="${exported('csv')}" download>CSV</a> or <a href="${exported('jsonl')}" download>JSON lines</a>. <a href="${path}?verify=yes">Verify the hash chain</a> to see that nobody has changed the trail.</p>`,
)}`,
    }
  },
}

const exporting: AdminPage = {
  path: '/admin/audit/export',
  show: async ({ rest, query }) => ({
    download: await rest.raw(api`/admin/audit/export`, {
      ...periodOf(query),
      format: query.get('format') === 'csv' ? 'csv' : 'jsonl',
    }),
  }),
}

export const auditPages: readonly AdminPage[] = [trail, exporting]

/** Filters that links to this page set. */
const CHOSEN = ['repository', 'package'] as const

/** The filter as it is in the address. */
function wantedIn(query: URLSearchParams): RestQuery {
  const names = ['username', 'action', 'subject', 'outcome', 'since', 'until', ...CHOSEN]
  return Object.fromEntries(names.map((name) => [name, filledValue(query, name)] as const))
}

/** The filter as REST expects it: days become times, and the last day is included. */
function periodOf(query: URLSearchParams): RestQuery {
  const { since, until, ...wanted } = wantedIn(query)
  return {
    ...wanted,
    since: since === undefined ? undefined : `${since}T00:00:00Z`,
    until: until === undefined ? undefined : `${until}T23:59:59.999Z`,
  }
}

/** A long search comes in parts. While it has found nothing, the page asks for the next part by itself. */
function progress(path: string, wanted: RestQuery, entries: z.output<typeof auditList>): Content {
  const { items, next, searched_back_to: backTo } = entries
  if (backTo === undefined || next === null) return undefined
  const searched = html`Searched back to ${moment(backTo, true)}.`
  if (items.length > 0) return html`<p class="note" role="status">${searched} Older entries may match too.</p>`
  const link = `${path}?${queryOf({ ...wanted, after: next })}`
  return html`<p class="note" role="status" hx-get="${link}" hx-trigger="load" hx-target="#list" hx-select="#list" hx-swap="outerHTML">${searched} The search goes on…</p>`
}

async function chain({ rest, query }: PageContext): Promise<Content> {
  if (query.get('verify') === null) return undefined
  const { rows, hash, broken } = await rest.get(api`/admin/audit/verify`, auditCheckShape)
  return broken === null
    ? html`<p class="said" role="status">The hash chain is intact: ${count(rows, 'row')}. Last hash: <code>${hash}</code></p>`
    : html`<p class="problem" role="alert">${broken}.</p>`
}

/** The sentence about an entry, whose first word leads to everything that the same user did. */
function sentence(path: string, { username, sentence: text }: AuditEntry): Content {
  if (!text.startsWith(username)) return text
  return html`<a href="${path}?${queryOf({ username })}">${username}</a>${text.slice(username.length)}`
}

function outcome({ outcome: code }: AuditEntry): Content {
  return (
    code !== 'ok' &&
    html` <span class="tag ${code === 'begun' ? 'wait' : 'bad'}">${code === 'begun' ? 'outcome unknown' : `failed: ${code.replaceAll('_', ' ')}`}</span>`
  )
}

/** The record behind the sentence. */
function details(path: string, { action, subject, remote, detail }: AuditEntry): Content {
  const { change, repository, package: name, version, format, ...others } = detail
  const isPackage = typeof repository === 'string' && typeof name === 'string' && change !== undefined
  const object = isPackage ? html`<a href="${address.package(repository, name)}">${subject}</a>` : subject
  const known = Object.entries({ ...(isPackage ? others : detail), ...(remote && { address: remote }) })
  return html`<details><summary>Details</summary><small><a href="${path}?${queryOf({ action })}">${action}</a> <code>${object}</code>${known.map(([key, value]) => html`<br>${key}: ${String(value)}`)}</small></details>`
}

/**
 * Folds the entries into one for each action that a person would recognise. An image for several platforms is pushed and removed as several
 * manifests, of which only one has a tag. The announcement of an action is left out if its outcome is listed.
 */
function folded(entries: readonly AuditEntry[]): { entry: AuditEntry; parts: number }[] {
  const shown: { entry: AuditEntry; parts: number }[] = []
  const ended = new Set(entries.flatMap(({ outcome, request_id }) => (outcome === 'begun' ? [] : [request_id])))
  for (const entry of entries) {
    if (entry.outcome === 'begun' && ended.has(entry.request_id)) continue
    const last = shown.at(-1)
    const belongs = last !== undefined && imageOf(last.entry) !== undefined && imageOf(last.entry) === imageOf(entry)
    if (belongs && entry.detail.tags === undefined) last.parts++
    else if (belongs && last.entry.detail.tags === undefined && last.entry.at === entry.at)
      Object.assign(last, { entry, parts: last.parts + 1 })
    else shown.push({ entry, parts: 0 })
  }
  return shown
}

/** A key made of the user, the action and the image. undefined: the entry is not about an image. */
function imageOf({ username, action, detail }: AuditEntry): string | undefined {
  const { repository, package: name, version } = detail
  return /^sha\d+:/.test(String(version)) ? JSON.stringify([username, action, repository, name]) : undefined
}
