/** How much of a lock file the primary and the nodes could serve without the network, and a button that makes them fetch the rest. */
import type { z } from 'zod'
import { type placeShape, surveyList, surveyShape } from '../../../protocol/rest/shapes/lock-surveys.js'
import { mapShape } from '../../../protocol/rest/shapes/mesh.js'
import { buttonOf, filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, type LivePart, live, moment, numbers, row, table } from '../../table.js'
import { bytes, count } from '../../units.js'
import { address } from '../address.js'
import { type AdminPage, adminPath, type LiveContext } from '../page.js'

type Place = z.output<typeof placeShape>
type Survey = z.output<typeof surveyShape>
const SHOWN = 50

const asking: AdminPage = {
  path: '/admin/nodes/lock-files',
  link: { text: 'Lock files', for: 'auditor' },
  show: async ({ rest, query, forms, nowMs }) => {
    const { items } = await rest.get(api`/lock-surveys`, surveyList)
    const { places } = await rest.get(api`/mesh/map`, mapShape)
    const where: [string, string][] = [['', 'everywhere'], ['primary', 'primary'], ...places.map(nameOf)]
    const form = forms.form('create', { button: 'Check' }, (fields) => [
      fields.choose('repository', 'Repository', 'repository', {
        value: query.get('repository') ?? '',
        required: true,
        hint: 'The one from which the packages are installed',
      }),
      fields.area('lock', 'Lock file', { rows: 10, required: true, hint: 'Paste its content' }),
      fields.select('place', 'Where', where, query.get('place') ?? ''),
      fields.text('name', 'Save as', {
        hint: 'Such as shop/web. “Who uses it?” finds saved lock files. Empty: not saved',
      }),
      fields.more('More: platform, kind of file', [
        fields.text('platform', 'Platform', { hint: 'Such as linux/amd64. Empty: all' }),
        fields.text('file', 'File name', { hint: 'Only if the kind of file is not recognised' }),
      ]),
    ])
    const rows = items.map((one) =>
      row(
        html`<a href="${adminPath`/nodes/lock-files/${one.id}`}">${count(one.versions, 'version')} of ${one.repository}</a>`,
        `${one.places.filter((place) => isReady(place, one.versions)).length} of ${count(one.places.length, 'machine')}`,
        ago(one.started_at, nowMs),
      ),
    )
    return {
      title: 'Lock files',
      create: { text: 'Check a lock file', form },
      content: html`<p class="note">See which nodes could install everything in a lock file without the primary or the internet.</p>
${table(['Lock file', 'Ready', 'Checked'], rows, 'No lock file has been checked lately.')}`,
    }
  },
  handlers: {
    create: async ({ rest, form }) => {
      const key = filledValue(form, 'repository') ?? ''
      const names = ['place', 'platform', 'file']
      const query = Object.fromEntries(names.map((name) => [name, filledValue(form, name)] as const))
      const [lock, name] = [form.get('lock') ?? '', filledValue(form, 'name')]
      const { id } = surveyShape.parse(await rest.send('POST', api`/repositories/${key}/lock-surveys`, lock, query))
      if (name !== undefined)
        await rest.send('POST', api`/repositories/${key}/lock-files`, lock, { name, file: query.file })
      return { redirect: adminPath`/nodes/lock-files/${id}`, notice: 'Asked what is stored of this lock file.' }
    },
  },
  maxFormBytes: 12 * 1024 * 1024,
}

const result: AdminPage = {
  path: '/admin/nodes/lock-files/{name}',
  show: async (context) => {
    const known = await surveyOf(context)
    return {
      title: known.is_fetching ? 'Fetching a lock file' : 'Readiness for a lock file',
      content: html`${live(context.path, surveyPart(known, context))}${context.administers && context.forms.buttonTarget('fetch')}`,
    }
  },
  live: async (context) => surveyPart(await surveyOf(context), context),
  handlers: {
    fetch: async ({ rest, params, of }) => {
      const body = of === '' ? {} : { place: of }
      const { id } = surveyShape.parse(await rest.send('POST', api`/lock-surveys/${params.name ?? ''}/fetch`, body))
      return { redirect: adminPath`/nodes/lock-files/${id}`, notice: 'Began to fetch what is missing.' }
    },
  },
}

function surveyOf({ rest, params }: LiveContext): Promise<Survey> {
  return rest.get(api`/lock-surveys/${params.name ?? ''}`, surveyShape)
}

function surveyPart(known: Survey, context: LiveContext): LivePart {
  const lacking = known.places.filter((one) => one.state === 'complete' && one.held < known.versions)
  return {
    isChanging: known.places.some(({ state }) => state === 'asked' || state === 'working'),
    content: [
      html`<p>${count(known.versions, 'version')} of <a href="${address.repository(known.repository)}">${known.repository}</a>, asked at ${moment(known.started_at)}.</p>`,
      known.elsewhere.length > 0 &&
        html`<p class="notice">Not from a registry, so that no node can hold them: ${known.elsewhere.slice(0, SHOWN).join(', ')}</p>`,
      context.administers &&
        lacking.length > 1 &&
        html`<div class="actions">${buttonOf('fetch', { button: 'Fetch what is missing everywhere', isMain: true })}</div>`,
      placeTable(known, context),
      lacking.map((one) => missingAt(one)),
    ],
  }
}

function isReady({ state, held }: Place, versions: number): boolean {
  return state === 'complete' && held === versions
}

function nameOf({ place: name }: { place: string }): [string, string] {
  return [name, name]
}

export const lockFilePages: readonly AdminPage[] = [asking, result]

const STATES: Record<string, [look: string, words: string]> = {
  asked: ['pending', 'asked'],
  working: ['pending', 'looking'],
  silent: ['', 'does not answer'],
  failed: ['offline', 'could not look'],
}

function placeTable({ versions, places, is_fetching }: Survey, { administers }: LiveContext): Content {
  const rows = places.map((one) => {
    const [look, words] =
      one.state === 'complete'
        ? isReady(one, versions)
          ? ['online', 'ready']
          : ['offline', 'incomplete']
        : (STATES[one.state] ?? ['', one.state])
    const share = Math.floor((one.held / versions) * 1000) / 10
    return row(
      html`${one.id === 'primary' ? 'Primary' : html`<a href="${adminPath`/nodes/${one.id}`}">${one.name}</a>`}${one.site !== null && html` <small>${one.site}</small>`}`,
      html`<span class="state ${look}">${is_fetching && one.state === 'working' ? 'fetching' : words}</span>${one.problem !== null && html` <small>${one.problem}</small>`}`,
      html`<meter min="0" max="${versions}" value="${one.held}" aria-label="Stored"></meter> ${one.held} of ${versions} (${share}\u00a0%)`,
      one.fetched_bytes === 0 ? '—' : bytes(one.fetched_bytes),
      administers &&
        one.state === 'complete' &&
        !isReady(one, versions) &&
        buttonOf('fetch', { button: 'Fetch now', of: one.id, label: `Fetch now: ${one.name}` }),
    )
  })
  return table(['Machine', 'Status', 'Holds', numbers('Fetched'), ''], rows, 'No machine was asked.')
}

function missingAt({ name, missing }: Place): Content {
  const rows = missing.slice(0, SHOWN).map((one) => row(`${one.package} ${one.version}`.trim(), one.reason))
  return html`<details><summary>Missing at ${name}: ${missing.length >= 200 ? 'more than 200 versions' : count(missing.length, 'version')}</summary><div>${table(['Version', 'Reason'], rows, '')}</div></details>`
}
