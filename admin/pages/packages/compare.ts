/** What differs between two versions of a package: facts, dependencies, the layers of an image, and files. */
import type { z } from 'zod'
import { comparisonShape } from '../../../protocol/rest/shapes/comparison.js'
import { versionList, versionShape } from '../../../protocol/rest/shapes/packages.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { numbers, pager, row, table } from '../../table.js'
import { bytes, count } from '../../units.js'
import { address } from '../address.js'
import type { AdminPage, PageContext } from '../page.js'
import { changedDependencies, changedFacts, changedLayers } from './changed-facts.js'
import { withinPackage } from './head.js'
import { configurationOf } from './image-configuration.js'
import { nameOf } from './version.js'

type Version = z.output<typeof versionShape>
type Row = z.output<typeof versionList>['items'][number]
type Comparison = z.output<typeof comparisonShape>
export type ChangedFile = Comparison['items'][number]

const PER_PAGE = '100'

export const comparePages: readonly AdminPage[] = [
  {
    path: '/browse/{repository}/compare/{name*}',
    isOpen: true,
    show: async (context) => {
      const { rest, params, query } = context
      const [key, name] = [params.repository ?? '', params.name ?? '']
      const known = { package: name, limit: '1000' }
      const { items } = await rest.get(api`/repositories/${key}/package/versions`, versionList, known)
      const versions = items.filter(({ refusal }) => refusal === null)
      // Boxes that were ticked in the list of versions arrive in its order, the newest first.
      const [newer, ...older] = query.getAll('pick').map((id) => items.find((one) => one.id === id)?.version ?? id)
      const to = query.get('to') || newer || versions[0]?.version
      const from = query.get('from') || older.at(-1) || before(versions, to)?.version
      const trail = [
        { text: key, path: address.repository(key) },
        { text: name, path: address.package(key, name) },
      ]
      const content =
        from === undefined || to === undefined
          ? html`<p class="empty">There is no earlier version to compare it with.</p>`
          : html`${older.length > 1 && html`<p class="notice">More than two versions were ticked, so the first and the last are compared.</p>`}${chooser(versions, from, to)}${await differences(context, from, to).catch((error: unknown) => refusedVersion(context, error))}`
      return withinPackage(
        context,
        { name, version: to, tab: 'compare' },
        { title: 'Compare versions', trail, content },
      )
    },
  },
]

function refusedVersion({ params, configures }: PageContext, error: unknown): Html {
  if (!(error instanceof RegistryError) || error.kind !== 'forbidden') throw error
  const key = params.repository ?? ''
  const review =
    ['held', 'rejected'].includes(error.code) && configures(key) && error.about && address.review(key, error.about)
  return html`<p class="problem" role="alert">These versions cannot be compared: ${error.message}.</p>${review && html`<p><a class="way" href="${review}">See its files and changes as a reviewer</a></p>`}`
}

/** The versions are sorted from new to old. */
function before(versions: readonly Row[], version: string | undefined): Row | undefined {
  return versions[versions.findIndex((one) => one.version === version || one.tags.includes(version ?? '')) + 1]
}

function chooser(versions: readonly Row[], from: string, to: string): Html {
  const choice = (name: string, label: string, chosen: string) => {
    const isListed = versions.some(({ version }) => version === chosen)
    return html`<p class="field"><label for="${name}">${label}</label><select id="${name}" name="${name}">${!isListed && html`<option selected>${chosen}</option>`}${versions.map((one) => html`<option value="${one.version}"${one.version === chosen && html` selected`}>${nameOf(one)}</option>`)}</select></p>`
  }
  return html`<form method="get" class="fields">${choice('from', 'From', from)}${choice('to', 'To', to)}<button class="main">Compare</button></form>`
}

async function differences(context: PageContext, from: string, to: string): Promise<Html> {
  const { rest, params } = context
  const [key, name] = [params.repository ?? '', params.name ?? '']
  const versionOf = (version: string) =>
    rest.get(api`/repositories/${key}/version`, versionShape, { package: name, version })
  const wholes = await Promise.all([versionOf(from), versionOf(to)])
  // Images for several platforms are compared by the first one that both have.
  const platform = wholes[1].platforms.find((one) => wholes[0].platforms.includes(one))
  const imageOf = (whole: Version) => {
    const part = whole.parts.find(({ platforms }) => platform !== undefined && platforms.includes(platform))
    return part ? versionOf(part.id) : whole
  }
  const [old, recent] = await Promise.all([imageOf(wholes[0]), imageOf(wholes[1])])
  const isPart = old !== wholes[0] || recent !== wholes[1]
  const isImage = old.facts.layers.length > 0 || recent.facts.layers.length > 0
  return html`${isPart && html`<p class="note">These are the images for ${platform}.</p>`}${changedFacts(old, recent)}${changedDependencies(old, recent)}
${isImage ? html`${changedLayers(old, recent)}${await changedConfiguration(context, old, recent)}` : html`<section><h2>Files</h2>${await changedFiles(context, from, to)}</section>`}`
}

/** A node that is cut off may lack the files, and shows the rest of the page. */
async function changedFiles({ rest, params, query, path }: PageContext, from: string, to: string): Promise<Html> {
  const [key, name, after] = [params.repository ?? '', params.name ?? '', query.get('after')]
  const wanted = { package: name, from, to, after: after ?? undefined, limit: PER_PAGE }
  try {
    const found = await rest.get(api`/repositories/${key}/compare`, comparisonShape, wanted)
    return html`${changedFileTable(found, (change) => linkOf(key, change))}${pager(path, { from, to }, found, after)}`
  } catch (error) {
    if (!(error instanceof RegistryError) || error.kind !== 'unavailable') throw error
    return html`<p class="empty">${error.message}.</p>`
  }
}

async function changedConfiguration({ rest }: PageContext, old: Version, recent: Version): Promise<Html> {
  const [before, after] = [await configurationOf(rest, old), await configurationOf(rest, recent)]
  const changed = before && after && before !== after
  return html`<section><h2>Configuration</h2><p>${changed ? html`<a class="way" href="${address.changes(recent.repository, { path: after }, { path: before })}">Show what changed</a>` : before === after ? 'It is the same.' : 'One of the images has none.'}</p></section>`
}

const CHANGES = { added: 'good', removed: 'bad', changed: 'wait', unknown: '' } as const

export function changedFileTable(
  { items, unchanged, is_complete }: Pick<Comparison, 'items' | 'unchanged' | 'is_complete'>,
  linkTo: (change: ChangedFile) => string | null,
): Content {
  const named = (one: ChangedFile) => {
    const link = linkTo(one)
    return link ? html`<a href="${link}">${one.name}</a>` : one.name
  }
  const archives = new Set(items.flatMap(({ to }) => (to && to.entry !== '' ? [to.path] : [])))
  const rows = items.map((one) =>
    row(
      html`${named(one)}${archives.size > 1 && one.to?.entry && html` <small>in ${one.to.path}</small>`}`,
      html`<span class="tag ${CHANGES[one.change]}">${one.change === 'unknown' ? 'too large to compare' : one.change}</span>`,
      one.from?.size == null ? '—' : bytes(one.from.size),
      one.to?.size == null ? '—' : bytes(one.to.size),
    ),
  )
  return html`${!is_complete && html`<p class="notice">An archive is too large to be read to its end, so only a part of it was compared.</p>`}
${table(['File', 'Change', numbers('Size before'), numbers('Size after')], rows, 'The files are the same.')}
<p class="note">${count(unchanged, 'file')} did not change.</p>`
}

function linkOf(key: string, { change, from, to }: ChangedFile): string | null {
  const only = to ?? from
  return change === 'changed' && from && to
    ? address.changes(key, to, from)
    : only && address.contents(key, only.path, only.entry)
}
