/** Leads through the creation of a repository: the format, then the type, then the key. */

import { formatList, repositoryList, repositoryShape } from '../../../protocol/rest/shapes/records.js'
import { filledValue } from '../../form.js'
import { type Html, html } from '../../html.js'
import { api, queryOf, type RestClient, type RestReader } from '../../rest.js'
import { address } from '../address.js'
import type { AdminPage, PageContext } from '../page.js'
import { byTitle, type FormatJson, KINDS, type RepositoryJson } from './kinds.js'
import { memberChoices, memberFields } from './members.js'
import { card, inWords } from './sections.js'
import { settingFields, settingsIn } from './site-settings.js'
import { upstreamProblem } from './upstreams.js'

export const NEW_REPOSITORY = '/admin/new/repository'

const PURPOSES = [
  {
    type: 'set',
    title: 'Local, remote and virtual',
    text: 'Recommended: your own packages and those of another registry, at one address',
  },
  { type: 'local', title: KINDS.local, text: 'Takes what you publish' },
  { type: 'remote', title: KINDS.remote, text: 'Fetches from another registry, its upstream, and keeps a copy' },
  { type: 'virtual', title: KINDS.virtual, text: 'One address for several repositories that you have' },
] as const
type Purpose = (typeof PURPOSES)[number]

const wizard: AdminPage = {
  path: NEW_REPOSITORY,
  show: async (context) => {
    const { rest, query, administers } = context
    const trail = [{ text: 'Repositories', path: '/browse' }]
    const { items: formats } = await rest.get(api`/formats`, formatList)
    const made = query.getAll('made')
    if (made.length > 0) return { title: 'What is next', trail, content: await nextSteps(made, rest) }
    const format = formats.find(({ name }) => name === query.get('format'))
    if (!administers)
      return {
        title: 'New repository',
        trail,
        content: html`<p class="empty">Ask an administrator to create a repository for you.</p>`,
      }
    if (!format) return { title: 'New repository', trail, content: chooseFormat(formats, context) }
    const { items } = await rest.get(api`/repositories`, repositoryList, { format: format.name, limit: '1000' })
    return {
      title: `New ${format.title} repository`,
      trail: [...trail, { text: 'Formats', path: NEW_REPOSITORY }],
      content: await chooseRest(format, items, context),
    }
  },
  effects: { create: effectOf },
  handlers: {
    create: async ({ rest, form }) => {
      const format = form.get('format') ?? ''
      const common = {
        format,
        is_public: form.has('public'),
        description: filledValue(form, 'description'),
        project: filledValue(form, 'project'),
      }
      const drafts = draftsFor(form)
      await createAll(
        rest,
        drafts.map((draft) => ({ ...common, ...draft })),
      )
      const keys = drafts.map(({ key }) => key)
      const far = drafts.find(({ repo_type }) => repo_type === 'remote')
      const problem = far && (await upstreamProblem(rest, far.key))
      if (problem !== undefined) return { title: 'Created', show: await createdWithProblem(keys, problem, rest) }
      const made = new URLSearchParams(keys.map((key): [string, string] => ['made', key]))
      return { redirect: `${NEW_REPOSITORY}?${made}`, notice: `Created ${inWords(keys)}.` }
    },
  },
}

export const newRepositoryPages: readonly AdminPage[] = [wizard]

/** The suffixes for a set of three repositories: local, remote and virtual. */
const SET = ['-local', '-remote', '-all'] as const

interface Draft {
  key: string
  repo_type: string
  upstream_url?: string | undefined
  settings?: Record<string, string | null>
  members?: string[]
  publish_to?: string | undefined
}

/** The remote repository is created first, because its address is the field that is refused most often. */
function draftsFor(form: URLSearchParams): Draft[] {
  const [key, type] = [form.get('key')?.trim() ?? '', form.get('type') ?? 'local']
  const settings = settingsIn(form)
  const remote = {
    repo_type: 'remote',
    upstream_url: filledValue(form, 'upstream'),
    ...(Object.values(settings).some(Boolean) && { settings }),
  }
  const members = [...new Set(form.getAll('member').filter((member) => member !== ''))]
  if (type === 'remote') return [{ key, ...remote }]
  if (type === 'virtual') return [{ key, repo_type: 'virtual', members, publish_to: filledValue(form, 'publish_to') }]
  if (type !== 'set') return [{ key, repo_type: 'local' }]
  const [own, far, all] = SET.map((ending) => key + ending) as [string, string, string]
  return [
    { key: far, ...remote },
    { key: own, repo_type: 'local' },
    { key: all, repo_type: 'virtual', members: [own, far], publish_to: own },
  ]
}

/** Creates all or none. What was created a moment ago is empty, so that removing it again loses nothing. */
async function createAll(rest: RestClient, drafts: readonly Draft[]): Promise<void> {
  const made: string[] = []
  try {
    for (const draft of drafts) {
      await rest.send('POST', api`/repositories`, draft)
      made.push(draft.key)
    }
  } catch (error) {
    for (const key of made.reverse()) await rest.send('DELETE', api`/repositories/${key}`)
    throw error
  }
}

function effectOf(form: URLSearchParams): string {
  if (filledValue(form, 'key') === undefined) return ''
  const drafts = draftsFor(form)
  const each = drafts.map(({ key, repo_type, upstream_url = 'its upstream', members = [] }) => {
    if (repo_type === 'local') return `${key} takes what you publish.`
    if (repo_type === 'remote') return `${key} keeps copies from ${upstream_url}.`
    return members.length === 0 ? `${key} has no members yet.` : `${key} looks in ${members.join(', then in ')}.`
  })
  const readers = form.has('public') ? 'Anybody can' : 'Only those who are given access can'
  return `${each.join(' ')} ${readers} read ${drafts.length > 1 ? 'them' : 'it'}.`
}

/** Plain files come last: they are the choice when no ecosystem fits. */
function chooseFormat(formats: readonly FormatJson[], { formatOf }: PageContext): Html {
  const isPlain = ({ versioning }: FormatJson) => Number(versioning === 'none')
  const cards = byTitle(formats)
    .sort((a, b) => isPlain(a) - isPlain(b))
    .map(({ name, clients }) =>
      card(`${NEW_REPOSITORY}?${queryOf({ format: name })}`, formatOf(name), clients.join(', ')),
    )
  return html`<p>What will it hold?</p><ul class="choices">${cards}</ul>`
}

async function chooseRest(
  format: FormatJson,
  known: readonly RepositoryJson[],
  { rest, query, forms }: PageContext,
): Promise<Html> {
  const possible = PURPOSES.filter(({ type }) => format.has_remote || type === 'local' || type === 'virtual')
  const purpose = possible.find(({ type }) => type === query.get('type')) ?? possible[0] ?? PURPOSES[1]
  const asked = { format: format.name, type: purpose.type }
  const cards = possible.map(({ type, title, text }) =>
    card(`${NEW_REPOSITORY}?${queryOf({ ...asked, type })}`, title, text, type === purpose.type),
  )
  const members = purpose.type === 'virtual' && (await memberChoices(rest, known))
  return html`<ul class="choices">${cards}</ul>
${forms.form('create', { button: 'Create', query: asked, hidden: asked }, (fields) => [
  fields.text('key', 'Key', {
    value: freeName(format, purpose, known),
    required: true,
    hint: 'Its name in addresses and commands',
  }),
  (purpose.type === 'remote' || purpose.type === 'set') && [
    fields.text('upstream', 'Address of the upstream', { required: true, hint: format.upstream_hint ?? '' }),
    settingFields(fields, format.remote_settings?.filter(({ choices }) => choices) ?? []),
  ],
  members && memberFields(fields, members, forms.typed('create')?.getAll('member') ?? []),
  fields.check('public', 'Anybody can read it, also without an account'),
  fields.more('Description and project', [
    fields.text('description', 'Description'),
    fields.choose('project', 'Project', 'project', { hint: 'Its members get their roles here, too' }),
  ]),
])}`
}

/** The first name of this form that no repository has. */
function freeName({ name }: FormatJson, { type }: Purpose, known: readonly RepositoryJson[]): string {
  const stem = type === 'set' ? name : `${name}-${type === 'virtual' ? 'all' : type}`
  const taken = new Set(known.map(({ key }) => key))
  const isFree = (one: string) =>
    (type === 'set' ? SET.map((ending) => one + ending) : [one]).every((key) => !taken.has(key))
  let free = stem
  for (let i = 2; !isFree(free); i++) free = `${stem}-${i}`
  return free
}

/** The address may be right even so, since the upstream may be down for a moment. */
async function createdWithProblem(made: readonly string[], problem: string, rest: RestReader): Promise<Html> {
  const [far = ''] = made
  return html`<h1>Created</h1><p class="notice" role="alert">${problem}. <a href="${address.repository(far)}/upstream">Check its address</a></p>
${await nextSteps(made, rest)}`
}

async function nextSteps(made: readonly string[], rest: RestReader): Promise<Html> {
  const found = await Promise.all(made.slice(0, 3).map((key) => rest.get(api`/repositories/${key}`, repositoryShape)))
  const own = found.find(({ repo_type }) => repo_type === 'local')
  const front = found.find(({ repo_type }) => repo_type === 'virtual') ?? found[0]
  const tab = (key: string, name: string) => `${address.repository(key)}/${name}`
  const cards = [
    front && card(tab(front.key, 'connect'), `Connect clients to ${front.key}`, 'Lines to copy, with a token'),
    own && card(tab(own.key, 'upload'), `Upload packages to ${own.key}`, 'By drag and drop, without any client'),
    own && own !== front && card(tab(own.key, 'connect'), `Publish to ${own.key}`, 'With the usual client'),
    front && card(tab(front.key, 'access'), `Give access to ${front.key}`, 'For people and teams'),
  ]
  return html`<ul class="choices">${cards}</ul>
<ul>${found.map(({ key, repo_type }) => html`<li><a href="${address.repository(key)}">${key}</a> <small>${KINDS[repo_type]}</small></li>`)}</ul>`
}
