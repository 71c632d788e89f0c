/** Build caches: how well each one works, its settings, and the form that purges entries. */

import { cacheResource, type ShownCache } from '../../../protocol/rest/resources/cache.js'
import { changeableFields } from '../../../protocol/rest/resources/resource.js'
import {
  type CacheUse,
  cacheUseShape,
  hitRateInWords,
  type ShownCacheCounts,
  timeSavedInWords,
} from '../../../protocol/rest/shapes/cache-use.js'
import { grantList } from '../../../protocol/rest/shapes/grants.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { statPanel, statPanels } from '../../charts/stat-panel.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, numbers, pager, properties, row, table } from '../../table.js'
import { bytes, count, grouped } from '../../units.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { grantCreation, grantEffects, grantHandlers } from '../people/grant-form.js'
import { grantSentences } from '../people/grant-list.js'
import { controlsOf } from '../resource-form.js'
import { handlerOf, resourceTable } from '../resource-pages.js'

const NO_CACHES =
  'There are no build caches. With one, tools such as Gradle, Bazel and ccache download what CI has built already.'
const COUNTS = ['Hit rate', 'Hits', 'Misses', 'Writes', 'Time saved'].map(numbers)
const WRITERS: readonly [field: string, label: string][] = [
  ['job', 'A CI job'],
  ['token', 'A token'],
  ['account', 'An account'],
  ['node', 'A node'],
]

const list: AdminPage = {
  path: '/admin/caches',
  link: { text: 'Build caches', for: 'auditor' },
  show: async (context) => {
    const { rest, query, path, forms, administers } = context
    const after = query.get('after')
    const { items, next } = await rest.get(api`/caches`, cacheResource.list, { after: after ?? undefined })
    const uses = new Map(await Promise.all(items.map(async (one) => [one, await useOf(one, context)] as const)))
    const figure = (words: (use: CacheUse) => string) => (cache: ShownCache) => {
      const use = uses.get(cache)
      return use ? words(use) : '—'
    }
    const cells = {
      'Hit rate': figure(hitRateInWords),
      Size: figure((use) => bytes(use.size_bytes)),
      'Time saved': figure(timeSavedInWords),
    }
    const form = forms.form('create', { button: 'Create build cache' }, (builder) =>
      Object.values({ ...controlsOf(builder, cacheResource.fields), fillers: fillersControl(builder) }),
    )
    return {
      title: 'Build caches',
      ...(administers && { create: { text: 'New build cache', form } }),
      content: [resourceTable(cacheResource, items, context, cells, NO_CACHES), pager(path, {}, { next }, after)],
    }
  },
  handlers: { create: handlerOf(cacheResource, 'create', { body: withFillers }) },
}

const one: AdminPage = {
  path: '/admin/caches/{key}',
  show: async (context) => {
    const { rest, params, site, configures } = context
    const cache = await rest.get(api`/caches/${params.key ?? ''}`, cacheResource.shape)
    const { key, description } = cache
    const use = await useOf(cache, context)
    const grants = use && (await rest.get(api`/repositories/${key}/grants`, grantList, { limit: '1000' }))
    return {
      title: `Build cache ${key}`,
      ...grantCreation(context, { repository: key }),
      content: html`${description && html`<p>${description}</p>`}
<p class="note"><code>cairn connect --url ${site} --cache ${key}</code> points a machine's build tools at the nearest node. Each tool has an address below <code>/cache/${key}/</code> there, and at the primary.</p>
${use && useSections(use, context)}
${grants && html`<section><h2>Access</h2>${grantSentences(grants.items, context, 'No grant names this cache.')}</section>`}
${use && purgeSection(cache, context)}
${use && html`<section><h2>Settings</h2>${configures(key) ? settingForms(cache, context) : settingFacts(cache)}</section>`}`,
    }
  },
  effects: grantEffects,
  handlers: {
    ...grantHandlers(({ key = '' }) => adminPath`/caches/${key}`),
    save: handlerOf(cacheResource, 'update', { body: withFillers }),
    purge: async ({ rest, params: { key = '' }, form }) => {
      const [writer] = WRITERS.find(([value]) => value === form.get('writer')) ?? []
      if (writer === undefined) throw new RegistryError('invalid', 'Choose what has written the entries')
      const reply = await rest.send('POST', api`/caches/${key}/purge`, { [writer]: filledValue(form, 'name') })
      return { redirect: adminPath`/caches/${key}`, notice: cacheResource.operations.purge.reply.parse(reply).summary }
    },
    empty: handlerOf(cacheResource, 'purge', { body: () => ({ all: true }), notice: 'Purged all entries from {key}.' }),
    remove: handlerOf(cacheResource, 'delete'),
  },
}

export const cachePages: readonly AdminPage[] = [list, one]

/** undefined: the visitor may only use the cache. REST shows its settings and its use to the same people. */
async function useOf({ key, warnings }: ShownCache, { rest }: PageContext): Promise<CacheUse | undefined> {
  return warnings && rest.get(api`/caches/${key}/use`, cacheUseShape)
}

function useSections(use: CacheUse, { nowMs }: PageContext): Content {
  const { days, hits, misses, entries, size_bytes, saved_ms } = use
  const panels = statPanels(
    'Use',
    statPanel({
      title: 'Hit rate',
      value: hitRateInWords(use),
      note: `${count(hits, 'hit')} and ${count(misses, 'miss', 'misses')} in ${days} days`,
    }),
    statPanel({
      title: 'Size',
      value: bytes(size_bytes),
      note: `${count(entries, 'entry', 'entries')} on all machines`,
    }),
    statPanel({
      title: 'Time saved',
      value: timeSavedInWords(use),
      note: saved_ms === null ? 'No tool has told its build times' : 'By the tools that tell their build times',
    }),
  )
  const problems = use.machines.flatMap(({ name, problem }) => (problem === null ? [] : [`${name}: ${problem}`]))
  const tools = use.tools.map((one) => row(one.tool, ...countCells(one)))
  const machines = use.machines.map((one) =>
    row(one.name, ...countCells(one), grouped(one.entries), bytes(one.size_bytes), ago(one.reported_at, nowMs)),
  )
  const machineColumns = ['Machine', ...COUNTS, numbers('Entries'), numbers('Size'), 'Reported']
  return html`${[...use.warnings, ...problems].map((warning) => html`<p class="notice">${warning}</p>`)}${panels}
<section><h2>Tools</h2>${table(['Tool', ...COUNTS], tools, `No tool has used this cache in the last ${days} days.`)}</section>
${machines.length > 0 && html`<section><h2>Machines</h2>${table(machineColumns, machines, '')}</section>`}`
}

function countCells(counts: ShownCacheCounts): Content[] {
  const { hits, misses, writes } = counts
  return [hitRateInWords(counts), grouped(hits), grouped(misses), grouped(writes), timeSavedInWords(counts)]
}

function purgeSection({ key, removals = [] }: ShownCache, { forms, configures, nowMs }: PageContext): Content {
  const rows = removals.toReversed().map(({ of, name, at, by }) => row(name, of, ago(at, nowMs), by))
  const changes = configures(key) && [
    forms.form('purge', { button: 'Purge', closed: 'Purge what one writer has stored' }, (fields) => [
      fields.radios('writer', 'Written by', WRITERS, 'job'),
      fields.text('name', 'Which one', {
        required: true,
        hint: "The address of the job's run, the ID of the token, or the name of the account or node",
      }),
    ]),
    forms.form('empty', { button: `Empty ${key}`, danger: 'Purge all entries' }),
  ]
  return html`<section><h2>Purges</h2>${table(['Writer', 'Kind', 'Purged', 'By'], rows, 'No writer has been purged.')}${changes}</section>`
}

function settingForms(cache: ShownCache, { forms, administers }: PageContext): Content {
  return [
    forms.form('save', { button: 'Save' }, (builder) => {
      const { project, fillers: _, ...others } = controlsOf(builder, changeableFields(cacheResource), cache)
      return [Object.values(others), administers && [fillersControl(builder, cache.fillers), project]]
    }),
    administers &&
      forms.form('remove', { button: `Remove ${cache.key}`, danger: 'Remove this cache, its entries and its grants' }),
  ]
}

function settingFacts(cache: ShownCache): Content {
  const names = ['project', 'sources', 'branches', 'accounts', 'fillers'] as const
  const facts = names.map((name): [string, Content] => [
    cacheResource.fields[name].label,
    [cache[name] ?? []].flat().join(', ') || '—',
  ])
  return properties(['Public', cache.public ? 'yes' : 'no'], ...facts)
}

/** The names of nodes may have spaces, at which the plain form would split them. */
function fillersControl(builder: FieldBuilder, saved: readonly string[] = []): Content {
  const { label, hint } = cacheResource.fields.fillers
  const options = { value: saved.join(', '), several: true, hint: `${hint}. Separated by commas` }
  return builder.choose('fillers', label, 'node', options)
}

/** The form of somebody who may not choose the fillers lacks that field, which must not empty the list. */
function withFillers(plain: object, form: URLSearchParams): object {
  const names = form.get('fillers')?.split(',')
  return { ...plain, fillers: names?.map((name) => name.trim()).filter(Boolean) }
}
