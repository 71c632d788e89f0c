/** Leads through the creation of a repository: the ecosystem, then what it is for, then its name. */
import type { z } from 'zod'
import { formatList, type formatShape, repositoryList, repositoryShape } from '../../../protocol/api/shapes.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api, type RestClient, type RestReader } from '../../rest.js'
import { address } from '../address.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { upstreamProblem } from './upstreams.js'

type Format = z.output<typeof formatShape>
type Repository = z.output<typeof repositoryShape>

export const NEW_REPOSITORY = '/admin/new/repository'
const MAX_MEMBERS = 10

const PURPOSES = [
  {
    type: 'set',
    title: 'Everything together',
    text: 'A place for your packages, one for those of another registry, and one address for both. Recommended',
  },
  { type: 'local', title: 'Your own packages', text: 'Takes what you publish' },
  { type: 'remote', title: 'Packages of another registry', text: 'Fetched when somebody asks for them, and kept' },
  { type: 'virtual', title: 'One address for several', text: 'Shows the packages of other repositories here' },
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
    if (!format) return { title: 'New repository', trail, content: chooseFormat(formats) }
    const { items } = await rest.get(api`/repositories`, repositoryList, { format: format.name, limit: '1000' })
    return { title: `New repository for ${format.name}`, trail, content: chooseRest(format, items, context) }
  },
  handlers: {
    create: async ({ rest, form }) => {
      const format = form.get('format') ?? ''
      const common = {
        format,
        is_public: form.has('public'),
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
      return { redirect: `${NEW_REPOSITORY}?${made}`, notice: 'made' }
    },
  },
}

export const newRepositoryPages: readonly AdminPage[] = [wizard]

/** How the names of three repositories that belong together end: local, remote, virtual. */
const SET = ['-local', '-remote', '-all'] as const

interface Draft {
  key: string
  repo_type: string
  upstream_url?: string | undefined
  members?: string[]
}

/** The remote repository is created first, because its address is the field that is refused most often. */
function draftsFor(form: URLSearchParams): Draft[] {
  const [key, type] = [form.get('key')?.trim() ?? '', form.get('type') ?? 'local']
  const upstream_url = filledValue(form, 'upstream')
  const members = [...new Set(form.getAll('member').filter((member) => member !== ''))]
  if (type === 'remote') return [{ key, repo_type: 'remote', upstream_url }]
  if (type === 'virtual') return [{ key, repo_type: 'virtual', members }]
  if (type !== 'set') return [{ key, repo_type: 'local' }]
  const [own, far, all] = SET.map((ending) => key + ending) as [string, string, string]
  return [
    { key: far, repo_type: 'remote', upstream_url },
    { key: own, repo_type: 'local' },
    { key: all, repo_type: 'virtual', members: [own, far] },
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

function chooseFormat(formats: readonly Format[]): Html {
  const card = ({ name, clients }: Format) =>
    html`<li><a href="${NEW_REPOSITORY}?${new URLSearchParams({ format: name }).toString()}"><strong>${name}</strong><span>${clients.join(', ')}</span></a></li>`
  return html`<p>Which packages will it hold?</p><ul class="choices">${formats.map(card)}</ul>`
}

function chooseRest(format: Format, known: readonly Repository[], { query, forms }: PageContext): Html {
  const possible = PURPOSES.filter(({ type }) => format.has_remote || type === 'local' || type === 'virtual')
  const purpose = possible.find(({ type }) => type === query.get('type')) ?? possible[0] ?? PURPOSES[1]
  const asked = { format: format.name, type: purpose.type }
  const link = (one: Purpose) =>
    html`<li><a href="${NEW_REPOSITORY}?${new URLSearchParams({ format: format.name, type: one.type }).toString()}"${one === purpose && html` aria-current="true"`}><strong>${one.title}</strong><span>${one.text}</span></a></li>`
  return html`<ul class="choices">${possible.map(link)}</ul>
${forms.form('create', { button: 'Create', query: asked, hidden: asked }, (fields) => [
  fields.text('key', 'Name', { value: freeName(format.name, purpose, known), required: true, hint: nameHint(purpose) }),
  (purpose.type === 'remote' || purpose.type === 'set') &&
    fields.text('upstream', 'Address of the other registry', { required: true, hint: format.upstream_hint ?? '' }),
  purpose.type === 'virtual' && memberFields(fields, known),
  fields.text('project', 'Project', { hint: 'Optional' }),
  fields.check('public', 'Anybody can read it, also without an account'),
])}`
}

function nameHint({ type }: Purpose): string {
  return type === 'set' ? 'The repositories are called NAME-local, NAME-remote and NAME-all' : 'Part of the address'
}

/** The first name of this form that no repository has. */
function freeName(format: string, { type }: Purpose, known: readonly Repository[]): string {
  const stem = type === 'set' ? format : `${format}-${type === 'virtual' ? 'all' : type}`
  const taken = new Set(known.map(({ key }) => key))
  const isFree = (name: string) =>
    (type === 'set' ? SET.map((ending) => name + ending) : [name]).every((key) => !taken.has(key))
  for (let i = 1; i <= known.length + 1; i++) {
    const name = i === 1 ? stem : `${stem}-${i}`
    if (isFree(name)) return name
  }
  return stem
}

/** One list for each position, so that members and their order can be chosen without scripts. */
function memberFields(fields: FieldBuilder, known: readonly Repository[]): Content {
  // Virtual repositories are left out, since their members would be listed twice. Local ones come first.
  const order = ['local', 'remote']
  const single = known.filter(({ repo_type }) => order.includes(repo_type))
  const sorted = single.toSorted((a, b) => order.indexOf(a.repo_type) - order.indexOf(b.repo_type))
  const options = sorted.map(({ key, repo_type }): [string, string] => [key, `${key} (${repo_type})`])
  if (options.length === 0)
    return html`<p class="note">There is no repository of this format yet that could be a member.</p>`
  const places = options.slice(0, MAX_MEMBERS).map((_, i) => i + 1)
  return html`<div class="places">${places.map((place) => fields.select('member', `Member ${place}`, [['', '—'], ...options], options[place - 1]?.[0]))}
<small>If several have a package, the first of them provides it.</small></div>`
}

/** The address may be right, and the other registry away for a moment. */
async function createdWithProblem(made: readonly string[], problem: string, rest: RestReader): Promise<Html> {
  const [far = ''] = made
  return html`<h1>Created</h1><p class="notice" role="alert">${problem}. <a href="${adminPath`/repositories/${far}/upstream`}">Check its address</a></p>
${await nextSteps(made, rest)}`
}

async function nextSteps(made: readonly string[], rest: RestReader): Promise<Html> {
  const found = await Promise.all(made.slice(0, 3).map((key) => rest.get(api`/repositories/${key}`, repositoryShape)))
  const own = found.find(({ repo_type }) => repo_type === 'local')
  const front = found.find(({ repo_type }) => repo_type === 'virtual') ?? found[0]
  return html`<ul class="choices">
${front && html`<li><a href="${address.repository(front.key)}/connect"><strong>Connect clients to ${front.key}</strong><span>Lines to copy, with a token</span></a></li>`}
${own && html`<li><a href="${address.repository(own.key)}/upload"><strong>Upload packages to ${own.key}</strong><span>By drag and drop, without any client</span></a></li>`}
${own && own !== front && html`<li><a href="${address.repository(own.key)}/connect"><strong>Publish to ${own.key}</strong><span>With the usual client</span></a></li>`}
</ul>
<ul>${found.map(({ key, repo_type }) => html`<li><a href="/admin/repositories/${key}">Settings of ${key}</a> <small>${repo_type}</small></li>`)}</ul>`
}
