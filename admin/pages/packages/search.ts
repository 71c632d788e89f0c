/** The search over all packages that the visitor may see. Repositories and pages of the console are found by their names. */
import type { z } from 'zod'
import { advisoryShape } from '../../../protocol/rest/shapes/advisories.js'
import { repositoryList } from '../../../protocol/rest/shapes/records.js'
import {
  foundPackageList,
  type foundPackageShape,
  type searchCountsShape,
} from '../../../protocol/rest/shapes/search.js'
import { filledValue } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api, queryOf, type RestQuery } from '../../rest.js'
import { ago, pager } from '../../table.js'
import { count, grouped } from '../../units.js'
import { address } from '../address.js'
import { advisoryPath } from '../advisories/words.js'
import type { AdminPage, PageContext } from '../page.js'
import { assessmentBadge } from './assessment.js'
import { marked } from './marked.js'
import { usedNameLinks } from './similar-names.js'
import { clipped, shortened, unlessRefused } from './version.js'

type FoundPackage = z.output<typeof foundPackageShape>
type PackageGroup = [FoundPackage, ...FoundPackage[]]
type Counts = z.output<typeof searchCountsShape>

const PER_PAGE = 25
const MOST_PLACES = 5
const MOST_VALUES = 10
const FACETS = [
  ['format', 'Format'],
  ['repository', 'Repository'],
  ['licence', 'Licence'],
] as const

const EXAMPLES: readonly [query: string, finds: string][] = [
  ['button', 'packages with “button” in their name, keywords or description'],
  ['left-pad 1.3.0', 'one version'],
  ['licence:MIT', 'packages under a licence; licence:GPL* finds several'],
  ['depends:react', 'packages that depend on another'],
  ['keyword:cli', 'packages with a keyword'],
  ['file:setup.exe', 'the package that a file belongs to'],
  ['CVE-2021-44228', 'an advisory, by its id or its CVE'],
  ['property:stage=qa', 'packages with a property'],
]

export const searchPages: readonly AdminPage[] = [
  {
    path: '/search',
    isOpen: true,
    show: async (context) => {
      const given = (name: string) => filledValue(context.query, name)
      const q = given('q')
      const wanted = { q, format: given('format'), repository: given('repository'), licence: given('licence') }
      const isAsked = Object.values(wanted).some((value) => value !== undefined)
      const sort = given('sort') === 'newest' ? 'newest' : undefined
      return {
        title: q === undefined ? 'Search' : `Search: ${q}`,
        heading: 'Search',
        content: html`${searchBox(q ?? '', { isHome: false })}
<div id="results">${isAsked ? await results({ ...wanted, sort }, context) : syntax()}</div>`,
      }
    },
  },
]

/** With scripts, results follow while the visitor types. The filters of the results belong to this form. */
export function searchBox(q: string, { isHome }: { isHome: boolean }): Html {
  const following = isHome
    ? html` hx-trigger="input delay:200ms"`
    : html` hx-trigger="submit, input delay:200ms" hx-replace-url="true"`
  return html`<form id="search" class="search" role="search" action="/search" hx-get="/search"${following} hx-target="#results" hx-select="#results" hx-swap="outerHTML" hx-sync="this:replace">
<input type="search" name="q" value="${q}" aria-label="Search packages" placeholder="Name, file, checksum, licence:MIT …" autocomplete="off" autocapitalize="none" spellcheck="false" maxlength="400"${!isHome && q === '' && html` autofocus`}><button class="main">Search</button>
</form>`
}

async function results(wanted: RestQuery, context: PageContext): Promise<Html> {
  const { rest, query, path } = context
  const { q, ...filters } = wanted
  const after = query.get('after')
  const found = await rest.get(api`/search/packages`, foundPackageList, {
    ...wanted,
    counts: 'true',
    assess: 'true',
    after: after ?? undefined,
    limit: String(PER_PAGE),
  })
  const kept = Object.entries(filters).map(
    ([name, value]) => value && html`<input type="hidden" form="search" name="${name}" value="${value}">`,
  )
  const others = after === null &&
    q !== undefined && [await places(q, context), await usedNameLinks(q, found.items.length > 0, context)]
  const none = found.is_complete ? nothing(wanted, context) : nothingSoFar()
  const empty = found.notice === undefined ? none : noAdvisorySearch(q ?? '', context)
  if (!found.counts || found.items.length === 0) return html`${kept}${others}${empty}${syntax()}`
  const groups = withStages(found.items)
  const { is_exact } = found.counts
  const total = found.counts.total - (found.items.length - groups.length)
  const order = (text: string, sort?: string) =>
    html`<a href="/search?${queryOf({ ...wanted, sort })}"${sort === wanted.sort && html` aria-current="true"`}>${text}</a>`
  return html`${kept}<div class="searched"><div>${others}
<div class="heading"><p role="status">${!is_exact && 'At least '}${count(total, 'package')}</p>${total > 1 && html`<nav class="orders" aria-label="Order">${order('Best first')}${order('Newest first', 'newest')}</nav>`}</div>
<ol class="found">${groups.map((group) => item(group, q ?? '', context))}</ol>${pager(path, wanted, found, after)}</div>
${facets(found.counts, wanted, context)}</div>`
}

function nothing({ q, sort: _, ...filters }: RestQuery, { visitor, query, hasAccounts }: PageContext): Html {
  const isNarrowed = q !== undefined && Object.values(filters).some((value) => value !== undefined)
  const wider = isNarrowed && html` <a href="/search?${queryOf({ q })}">Search without filters</a>`
  const login =
    hasAccounts &&
    !visitor.session &&
    html` <a href="/admin/login?${queryOf({ next: `/search?${query}` })}">Log in</a> to search private repositories, too.`
  return html`<p class="empty" role="status">No package that you may see matches${q !== undefined && html` <strong>${q}</strong>`}.${wider}${login}</p>`
}

function nothingSoFar(): Html {
  return html`<p class="empty" role="status">Nothing matches so far, but the search is still being brought up to date. Try again in a moment.</p>`
}

function noAdvisorySearch(q: string, { visitor, hasAccounts }: PageContext): Html {
  const link =
    hasAccounts && visitor.session && html` <a href="/admin/who-uses?${queryOf({ q })}">Find the affected packages</a>`
  return html`<p class="empty" role="status">The search goes by names and descriptions, so it does not list the packages that an advisory affects.${link}</p>`
}

/** The link of a selected value clears that filter. */
function facets(counts: Counts, wanted: RestQuery, { formatOf }: PageContext): Html {
  const lists = FACETS.map(([facet, title]) => {
    const links = counts[facet].slice(0, MOST_VALUES).map(({ value, count: found }) => {
      const isChosen = wanted[facet] === value
      const link = `/search?${queryOf({ ...wanted, [facet]: isChosen ? undefined : value })}`
      return html`<li><a href="${link}"${isChosen && html` aria-current="true" title="Remove this filter"`}><span>${facet === 'format' ? formatOf(value) : value}</span> <small>${grouped(found)}</small></a></li>`
    })
    return links.length > 0 && html`<div><h2>${title}</h2><ul>${links}</ul></div>`
  })
  return html`<nav class="facets" aria-label="Filters">${lists}</nav>`
}

/** A package that was promoted is in the repository of each stage, and is listed once. */
function withStages(items: readonly FoundPackage[]): PackageGroup[] {
  const groups = new Map<string, PackageGroup>()
  for (const [i, one] of items.entries()) {
    const key = one.is_staged ? `${one.format} ${one.package}` : String(i)
    const group = groups.get(key)
    if (group) group.push(one)
    else groups.set(key, [one])
  }
  return [...groups.values()]
}

function item([one, ...promoted]: PackageGroup, q: string, { nowMs, formatOf }: PageContext): Html {
  const { repository, format, version, description, licence, published_at, matched, path, held, refusal, assessed } =
    one
  const facts = [
    formatOf(format),
    html`in ${repository}`,
    ...promoted.map((other) => inStage(other, one)),
    !held && 'not cached yet',
    licence,
    published_at !== null && ago(published_at, nowMs),
    ['keyword', 'dependency', 'property'].includes(matched) && `matches by ${matched}`,
  ].filter(Boolean)
  const inUse = assessed && assessed.version !== version ? assessed.version : undefined
  const link = refusal
    ? address.why(repository, one.package, version)
    : address.package(repository, one.package, inUse ?? version)
  const badge =
    assessed &&
    html` ${inUse !== undefined && html`<small>${inUse} is in use:</small> `}${assessmentBadge(assessed.assessment)}`
  return html`<li><a href="${link}">${marked(one.title, q, { isName: true })}</a> ${version !== '' && unlessRefused(refusal, shortened(version))}${badge}
${description !== null && html`<p>${marked(description, q, { isName: false })}</p>`}${path !== null && html`<p><code>${path}</code></p>`}<p class="about">${facts.map((fact) => html`<span>${fact ?? undefined}</span> `)}</p></li>
`
}

function inStage({ repository, package: name, version, assessed }: FoundPackage, first: FoundPackage): Html {
  const other =
    version !== first.version && html` (${version}${assessed && html` ${assessmentBadge(assessed.assessment)}`})`
  return html`<a href="${address.package(repository, name, version)}">${repository}</a>${other}`
}

/** An advisory with this id or CVE, and repositories and pages with a matching name. */
async function places(q: string, { rest, navigation }: PageContext): Promise<Content> {
  const words = q.toLowerCase()
  const known = await rest.get(api`/repositories`, repositoryList, { name: q, limit: String(MOST_PLACES) })
  const advisory =
    /^[a-z]{2,20}-[\w:.-]{1,100}$/i.test(q) && /\d|^ghsa-/i.test(q)
      ? await rest.find(api`/advisories/${q}`, advisoryShape)
      : undefined
  const matching = [
    ...(advisory
      ? [
          {
            kind: 'Advisory',
            text: `${advisory.id} ${clipped(advisory.summary, 100)}`,
            path: advisoryPath(advisory.id),
          },
        ]
      : []),
    ...known.items.map(({ key }) => ({ kind: 'Repository', text: key, path: `/browse/${encodeURIComponent(key)}` })),
    ...navigation
      .filter(({ text }) => text.toLowerCase().includes(words))
      .map(({ text, path }) => ({ kind: 'Page', text, path })),
  ].slice(0, MOST_PLACES)
  return (
    matching.length > 0 &&
    html`<ul class="elsewhere" aria-label="Repositories and pages">${matching.map(({ kind, text, path }) => html`<li><a href="${path}"><small>${kind}</small> ${text}</a></li>`)}</ul>`
  )
}

function syntax(): Html {
  return html`<section class="syntax"><h2>What you can search for</h2><dl>${EXAMPLES.map(
    ([query, finds]) =>
      html`<div><dt><a href="/search?${queryOf({ q: query })}"><code>${query}</code></a></dt><dd>${finds}</dd></div>`,
  )}</dl>
<p class="note">Any checksum finds its file. <kbd>/</kbd> leads to the search box on every page, <kbd>↓</kbd> and <kbd>↑</kbd> move through the results, and <kbd>Enter</kbd> opens one.</p></section>`
}
