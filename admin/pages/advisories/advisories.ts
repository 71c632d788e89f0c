/**
 * The list of advisories that affect stored versions, and the page of one advisory with those versions. Nodes know the advisories, but not
 * which repositories store affected versions.
 */
import type { z } from 'zod'
import {
  advisoryShape,
  affectedVersionList,
  heldAdvisoryList,
  type heldAdvisoryShape,
} from '../../../protocol/rest/shapes/advisories.js'
import { filledValue } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { ago, listing, moment, numbers, pager, properties, row, table } from '../../table.js'
import { count, grouped } from '../../units.js'
import { address } from '../address.js'
import { containersOfAdvisory } from '../packages/containers.js'
import type { AdminPage, PageContext } from '../page.js'
import { brief, inWords } from '../repositories/sections.js'
import {
  ADVISORIES,
  ADVISORY_SETTINGS,
  advisoryLink,
  advisoryPath,
  findingInWords,
  severityTag,
  UNDECIDED_HINT,
} from './words.js'

type ShownAdvisory = z.output<typeof advisoryShape>

const PER_PAGE = '50'
const MOST_LISTED = 30
const FILTERS = [
  ['', 'Any'],
  ['moderate', 'Moderate or higher'],
  ['high', 'High or higher'],
  ['critical', 'Critical or malware'],
  ['malware', 'Malware'],
  ['unrated', 'Not rated'],
] as const

const list: AdminPage = {
  path: ADVISORIES,
  isOpen: true,
  link: { text: 'Advisories', for: 'user' },
  show: async (context) => ({
    title: 'Advisories',
    content: context.hasAccounts
      ? await heldAdvisories(context)
      : html`<p class="empty">The primary lists the advisories that affect this registry. The page of each version shows its own here, too.</p>`,
  }),
}

const one: AdminPage = {
  path: `${ADVISORIES}/{id}`,
  isOpen: true,
  show: async (context) => {
    const { rest, params, administers, hasAccounts } = context
    const advisory = await rest.get(api`/advisories/${params.id ?? ''}`, advisoryShape)
    const { id, summary, withdrawn_at } = advisory
    // An exception is made for the id in the address, which must not be one that the advisory only refers to.
    const isNamed = [id, ...advisory.aliases].some((one) => one.toUpperCase() === params.id?.toUpperCase())
    const mayExcept = administers && withdrawn_at === null && isNamed
    return {
      title: id,
      ...(mayExcept && { create: { text: 'New exception', form: exceptionForm(context) } }),
      content: html`${withdrawn_at !== null && html`<p class="notice">It was withdrawn on ${moment(withdrawn_at)}, and affects nothing.</p>`}
${summary !== '' && html`<p class="lead">${summary}</p>`}${properties(...factsOf(advisory, context))}
${hasAccounts && [await storedVersions(context, params.id ?? id), await containersOfAdvisory(context, params.id ?? id)]}${affectedPackages(advisory, context)}`,
    }
  },
  handlers: {
    create: async ({ rest, params, form }) => {
      const advisory = params.id ?? ''
      const fields = ['package', 'repository', 'owner', 'reason', 'until'].map((name) => [
        name,
        filledValue(form, name),
      ])
      await rest.send('POST', api`/advisory-exceptions`, { advisory, ...Object.fromEntries(fields) })
      return {
        redirect: advisoryPath(advisory),
        notice: `Made an exception for ${advisory} until ${form.get('until')}.`,
      }
    },
  },
}

export const advisoryPages: readonly AdminPage[] = [list, one]

async function heldAdvisories({ rest, query, path, forms, audits, formats, visitor }: PageContext): Promise<Html> {
  const [after, wanted] = [query.get('after'), filledValue(query, 'id')]
  const filter = { severity: filledValue(query, 'severity'), repository: filledValue(query, 'repository') }
  const page = await rest.get(api`/advisories`, heldAdvisoryList, {
    ...(filter.severity === 'unrated' ? { repository: filter.repository, only: 'unrated' } : filter),
    limit: PER_PAGE,
    after: after ?? undefined,
  })
  const settings = audits && html` <a href="${ADVISORY_SETTINGS}">Sources and policy</a>`
  const rows = page.items.map((held) =>
    row(
      html`${advisoryLink(held.id)}${brief(held.summary)}`,
      severityTag(held.severity),
      examplesOf(held, visitor.principal.user !== undefined),
      html`${grouped(held.versions)}${held.undecided > 0 && html` <small>and maybe ${grouped(held.undecided)}</small>`}`,
      grouped(held.blocked),
    ),
  )
  const found = wanted && (await rest.find(api`/advisories/${wanted}`, advisoryShape))
  const titles = formats.flatMap(({ name, title }) => (page.formats.includes(name) ? title : []))
  return html`<p>${titles.length === 0 ? 'Nothing is checked completely: no source of advisories covers an ecosystem' : `Versions that were published or cached here are checked for ${inWords(titles)}`}.${settings}</p>
${forms.searchForm('Show', query, (fields) => [
  fields.select('severity', 'Severity', FILTERS),
  fields.choose('repository', 'Repository', 'repository'),
  fields.text('id', 'Look up an id or CVE'),
])}${listing(
  wanted &&
    (found
      ? html`<p class="said">${advisoryLink(found.id)} ${found.summary}</p>`
      : html`<p class="notice">No source has ${wanted}.</p>`),
  page.unrated > 0 &&
    html`<p class="notice">The filter hides ${count(page.unrated, 'more advisory', 'more advisories')} that nobody has rated. <a href="${path}?${queryOf({ ...filter, severity: 'unrated' })}">Show what is not rated</a></p>`,
  table(
    ['Advisory', 'Severity', 'Affected', numbers('Versions here'), numbers('Blocked')],
    rows,
    page.examined === null
      ? 'No such advisory was found, but not everything could be checked.'
      : `No such advisory affects a version that you may see. ${page.examined}.`,
  ),
  page.gaps.length > 0 &&
    html`<h2>Not covered</h2><ul>${page.gaps.map(({ reason }) => html`<li>${reason}.</li>`)}</ul>`,
  pager(path, filter, page, after),
)}`
}

/** `mayAskUsers`: who-uses answers only people who have logged in. */
function examplesOf(
  { id, examples, versions, undecided }: z.output<typeof heldAdvisoryShape>,
  mayAskUsers: boolean,
): Html {
  const links = examples.map(({ repository, package: name, version, is_blocked }, at) => {
    const link = (is_blocked ? address.why : address.package)(repository, name, version)
    return html`${at > 0 && ', '}<a href="${link}" title="In ${repository}">${name} ${version}</a>`
  })
  const more = versions + undecided - examples.length
  return html`${links}${more > 0 && ` and ${grouped(more)} more`}${mayAskUsers && html` <small><a href="/admin/who-uses?${queryOf({ q: id })}" aria-label="Who uses them? ${id}">Who uses them?</a></small>`}`
}

function factsOf(
  { severity, cvss, aliases, same_as, related, referred_to_by, url, published_at, modified_at }: ShownAdvisory,
  { nowMs }: PageContext,
) {
  const facts: [string, Content][] = [['Severity', severityTag(severity)]]
  if (cvss) facts.push(['CVSS score', html`<span title="${cvss.vector}">${cvss.score}</span>`])
  if (aliases.length > 0) facts.push(['Also known as', aliases.join(', ')])
  if (same_as.length > 0) facts.push(['Described again in', same_as.map((id) => html`${advisoryLink(id)} `)])
  if (related.length > 0) facts.push(['Refers to', related.join(', ')])
  if (referred_to_by.length > 0) facts.push(['See also', referred_to_by.map((id) => html`${advisoryLink(id)} `)])
  facts.push(['Published', ago(published_at, nowMs)], ['Changed', ago(modified_at, nowMs)])
  if (url !== null)
    facts.push(['Details', html`<a href="${url}" rel="noopener noreferrer nofollow">${new URL(url).host}</a>`])
  return facts
}

async function storedVersions({ rest, query, path, visitor }: PageContext, id: string): Promise<Html> {
  const after = query.get('after')
  const page = await rest.get(api`/advisories/${id}/versions`, affectedVersionList, {
    limit: PER_PAGE,
    after: after ?? undefined,
  })
  const rows = page.items.map((held) => {
    const link = (held.state === 'blocked' ? address.why : address.package)(held.repository, held.package, held.version)
    return row(
      html`<a href="${link}">${held.package} ${held.version}</a>`,
      html`<a href="${address.repository(held.repository)}">${held.repository}</a>`,
      findingInWords(held),
      held.fixed_in.join(', ') || '—',
    )
  })
  const hint = page.items.some(({ state }) => state === 'undecided') && html`<p class="note">${UNDECIDED_HINT}</p>`
  const users =
    visitor.principal.user && html`<p><a href="/admin/who-uses?${queryOf({ q: id })}">Who uses them?</a></p>`
  return html`<section><h2>Versions here</h2>${users}${table(['Version', 'Repository', 'State', 'Fixed in'], rows, 'It affects no version that you may see here. This list leaves out the packages inside images and other packages.')}${hint}${pager(path, {}, page, after)}</section>`
}

function affectedPackages({ affected }: ShownAdvisory, { formatOf }: PageContext): Html {
  const rows = affected
    .slice(0, MOST_LISTED)
    .map(({ format, package: name, release, ranges, versions, is_partial }) => {
      const named = [...ranges.map((range) => (range === '*' ? 'all' : range)), ...versions]
      const rest = named.length > MOST_LISTED && ` and ${grouped(named.length - MOST_LISTED)} more`
      const partial = is_partial && html` <small>A part of the advisory cannot be evaluated.</small>`
      return row(name, release ?? formatOf(format), html`${named.slice(0, MOST_LISTED).join(', ')}${rest}${partial}`)
    })
  const more =
    affected.length > MOST_LISTED && html`<p class="note">And ${count(affected.length - MOST_LISTED, 'other')}.</p>`
  return html`<section><h2>What it says is affected</h2>${table(['Package', 'Ecosystem', 'Versions'], rows, 'It names no package.')}${more}</section>`
}

function exceptionForm({ forms, visitor }: PageContext): Html {
  return forms.form('create', { button: 'Allow the versions' }, (fields) => [
    fields.text('reason', 'Reason', {
      required: true,
      hint: 'Why the versions may be used. Audits still report the advisory',
    }),
    fields.text('until', 'Until', { type: 'date', required: true, hint: 'It blocks again when this day begins (UTC)' }),
    fields.choose('owner', 'Owner', 'user', { value: visitor.principal.name, hint: 'Who answers for it' }),
    fields.choose('repository', 'Only in the repository', 'repository', { hint: 'A local or remote one. Empty: all' }),
    fields.text('package', 'Only for the package', { hint: 'Or a pattern, such as @acme/*. Empty: all' }),
  ])
}
