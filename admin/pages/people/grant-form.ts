/** The form that gives rights: who, where, and what. Every page that lists grants has it, with its own answers filled in. */
import { namesOne } from '../../../protocol/registry/access/path.js'
import { folderShape } from '../../../protocol/rest/shapes/contents.js'
import { ANONYMOUS_DENY, grantShape } from '../../../protocol/rest/shapes/grants.js'
import { artifactShape } from '../../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { FieldChoice } from '../../fields.js'
import { type FormEffects, filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api, apiBelow, queryOf } from '../../rest.js'
import { demandExisting, nameExists } from '../existing-names.js'
import type { AdminPage, FormSubmission, PageContext, PageView } from '../page.js'
import { grantNotice } from './grant-list.js'
import { ACTION_CHOICES, permissionOf, placeOf, repositoriesOf } from './right-words.js'

/** Values that the page fills in beforehand. */
export interface GrantStart {
  who?: string | undefined
  repository?: string | undefined
  path?: string | undefined
}

type GrantHolder = Partial<Record<'user' | 'group' | 'token', string>>

const EVERYBODY = 'everybody'
const ANONYMOUS = 'anonymous'
const LEVELS: readonly FieldChoice[] = [
  ['reader', 'Read'],
  ['developer', 'Read and publish'],
  ['maintainer', 'Read, publish and delete'],
  ['admin', 'All that, and administer'],
]
const LEVEL_ACTIONS: ReadonlyMap<string, readonly string[]> = new Map([
  ['reader', ['read']],
  ['developer', ['read', 'write']],
  ['maintainer', ['read', 'write', 'delete']],
  ['admin', ['read', 'write', 'delete', 'admin', 'audit']],
])

/** The button "Give access" of a page, and its form. The page's query goes along, since it may hold answers. */
export function grantCreation(context: PageContext, start: GrantStart): Pick<PageView, 'create'> {
  const { forms, query, path, administers } = context
  if (!administers) return {}
  const text = 'Give access'
  if (!query.has('new') && !forms.wasRefused('create')) {
    const [user, group, repository, below] = ['user', 'group', 'repository', 'path'].map((one) =>
      filledValue(query, one),
    )
    return { create: { text, path: `${path}?${queryOf({ new: 'yes', user, group, repository, path: below })}` } }
  }
  const form = forms.form('create', { button: 'Save' }, (fields) => [
    fields.choose('who', 'Who', 'user or group', { value: start.who, hint: 'A person, a group, or “everybody”' }),
    fields.choose('repository', 'Repository', 'repository', {
      value: start.repository,
      required: true,
      hint: 'Or a pattern such as team-*',
    }),
    fields.choose('path', 'Folder', 'folder', {
      value: start.path,
      within: 'repository',
      hint: 'Or a package or file. Empty: the whole repository',
    }),
    fields.area('except', 'Except', {
      rows: 2,
      hint: 'Folders, packages or files that this grant leaves out, one on each line',
    }),
    fields.radios('level', 'May', LEVELS, 'developer'),
    fields.more('More: denials, single actions, roles, tokens', [
      fields.check('effect', 'Deny it instead', {
        value: 'deny',
        hint: 'A denial overrides all other rights. For “everybody” it stops only visitors without a log-in',
      }),
      fields.checks('action', 'Only these actions', ACTION_CHOICES),
      fields.choose('role', 'Or this role', 'role'),
      fields.text('token', 'Token', { hint: 'The ID of a token to deny it to, in place of “Who”' }),
    ]),
    forms.wasRefused('create') && fields.check('anyway', 'Save anyway'),
  ])
  return { create: { text, form } }
}

export const grantEffects: FormEffects = { create: effectOf }

/** `back`: the page that is shown afterwards. */
export function grantHandlers(back: (params: Record<string, string>) => string): NonNullable<AdminPage['handlers']> {
  return {
    create: async (submission) => {
      const { rest, form, params } = submission
      const draft = { ...(await holderOf(submission)), ...rightsIn(form), is_exact: true }
      if (!form.has('anyway')) await refuseMistakes(submission, draft)
      const made = await rest.send('POST', api`/grants`, draft, { unknown: form.has('anyway') ? 'accept' : 'refuse' })
      const caveat = draft.user === ANONYMOUS && draft.effect === 'deny' ? ` ${ANONYMOUS_DENY}` : ''
      return { redirect: back(params), notice: grantNotice(grantShape.parse(made)) + caveat }
    },
    withdraw: async ({ rest, params, of }) => {
      const grant = await rest.find(api`/grants/${of}`, grantShape)
      await rest.send('DELETE', api`/grants/${of}`)
      return { redirect: back(params), notice: `Removed: ${grant ? grantNotice(grant) : `the grant ${of}.`}` }
    },
  }
}

/** Single actions or another role replace the choice among the usual roles. */
function rightsIn(form: URLSearchParams) {
  const actions = form.getAll('action')
  return {
    repository: filledValue(form, 'repository') ?? '',
    path: filledValue(form, 'path') ?? '',
    except: (form.get('except') ?? '')
      .split('\n')
      .map((line) => line.trim())
      .filter(Boolean),
    effect: form.get('effect') === 'deny' ? ('deny' as const) : ('allow' as const),
    role: filledValue(form, 'role') ?? (actions.length === 0 ? filledValue(form, 'level') : undefined),
    actions: actions.length === 0 ? undefined : actions,
  }
}

function effectOf(typed: URLSearchParams): Content {
  const { repository, path, except, effect, role = '', actions = LEVEL_ACTIONS.get(role) } = rightsIn(typed)
  const [who, token] = [filledValue(typed, 'who'), filledValue(typed, 'token')]
  if (repository === '' || (who ?? token) === undefined) return undefined
  const everybody = effect === 'deny' ? 'Visitors without a log-in' : 'Everybody, even without a log-in,'
  const isEverybody = who === EVERYBODY || who === ANONYMOUS
  const holder = isEverybody ? everybody : (who?.replace(/^(?=(?:user|group) )/, 'The ') ?? `The token ${token}`)
  const permission = actions ? permissionOf(effect, actions) : `may ${effect === 'deny' ? 'not ' : ''}act as ${role}`
  return html`<strong>${holder}</strong> ${permission} ${placeOf(repositoriesOf(repository), { path, is_exact: true, except })}.${isEverybody && effect === 'deny' && ` ${ANONYMOUS_DENY}`}`
}

/** One field takes users and groups. "user NAME" and "group NAME" tell them apart where both exist. */
async function holderOf({ rest, form }: FormSubmission): Promise<GrantHolder> {
  const [who, token] = [filledValue(form, 'who'), filledValue(form, 'token')]
  if (token !== undefined && who === undefined) return { token }
  if (who === undefined || token !== undefined)
    throw new RegistryError('invalid', 'Say who it is for: a person, a group or everybody, or else a token')
  if (who === ANONYMOUS) return { user: who }
  const [, kind, name] = /^(user|group) (.+)$/.exec(who) ?? []
  if (kind !== undefined) return { [kind]: name }
  const meanings: [written: string, GrantHolder][] = who === EVERYBODY ? [[ANONYMOUS, { user: ANONYMOUS }]] : []
  for (const one of ['user', 'group'] as const)
    if (await nameExists(rest, one, who)) meanings.push([`${one} ${who}`, { [one]: who }])
  const [first, second] = meanings
  if (first && second)
    throw new RegistryError('invalid', `${who} has two meanings: write “${first[0]}” or “${second[0]}”`)
  if (first) return first[1]
  if (form.has('anyway')) return { group: who }
  throw new RegistryError('invalid', `There is no user or group ${who}. If you save anyway, it names a future group`)
}

/** Refuses what is allowed but probably not meant: a mistyped place, or more than reading for the whole world. */
async function refuseMistakes(
  submission: FormSubmission,
  { user, repository, path, except, effect, role, actions }: GrantHolder & ReturnType<typeof rightsIn>,
): Promise<void> {
  const onlyReads = role === 'reader' || actions?.join() === 'read'
  if (user === ANONYMOUS && effect === 'allow' && !onlyReads)
    throw new RegistryError(
      'invalid',
      'This lets anybody change packages without a log-in. Choose Read, or save anyway',
    )
  for (const one of [path, ...except]) await demandPlace(submission, repository, one)
}

async function demandPlace(submission: FormSubmission, repository: string, path: string): Promise<void> {
  const name = path.replace(/^\/|\/$/g, '')
  if (repository.includes('*') || name.includes('*') || !namesOne(name)) return
  await demandExisting(submission, 'repository', [repository])
  const { rest } = submission
  const folder = await rest.find(api`/repositories/${repository}/folders`, folderShape, {
    path: `${name}/`,
    limit: '1',
  })
  if (folder?.items.length) return
  if (await rest.find(apiBelow`/repositories/${repository}/artifacts/${name}`, artifactShape)) return
  throw new RegistryError('invalid', `There is nothing at ${path} in ${repository} yet`)
}
