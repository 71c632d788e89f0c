/** The form that plans an import: first the kind of source, then its address. It also edits an import whose plan could not be made. */
import type { z } from 'zod'
import { type ImportStatus, type importList, importShape } from '../../../protocol/rest/shapes/imports.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { filledValue, linesOf } from '../../form.js'
import { type Html, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { secretField, sendWithSecret } from '../kept-secrets.js'
import type { FormSubmission, PageContext } from '../page.js'

type SourceKinds = z.output<typeof importList>['kinds']

interface SourceRecipe {
  id: string
  title: string
  about: string
  /** What to type as the source. */
  hint: string
  /** The kind of source in the plan. Default: the source is asked. */
  kind?: string
  isFolder?: true
}

const SECRET = { form: 'import', field: 'secret' }
const FOLDER = "A path below the primary's import folder (CAIRN_IMPORT_FOLDER)"
const EVERYTHING = 'Repositories, people and rights'

const OTHER: SourceRecipe = {
  id: 'other',
  title: 'Another registry',
  about: 'One that can list its packages',
  hint: "The URL of the repository, or a path in the primary's import folder",
}
const RECIPES: readonly SourceRecipe[] = [
  { id: 'nexus', kind: 'nexus', title: 'Nexus 3', about: EVERYTHING, hint: 'Such as https://nexus.example' },
  {
    id: 'artifactory',
    kind: 'artifactory',
    title: 'Artifactory',
    about: EVERYTHING,
    hint: 'Such as https://old.example/artifactory',
  },
  {
    id: 'harbor',
    kind: 'harbor',
    title: 'Harbor',
    about: 'Projects, people and rights',
    hint: 'Such as https://harbor.example',
  },
  {
    id: 'gitea',
    kind: 'gitea',
    title: 'Gitea or Forgejo',
    about: 'Packages, people and rights',
    hint: 'Such as https://git.example',
  },
  {
    id: 'verdaccio',
    kind: 'verdaccio',
    title: 'Verdaccio',
    about: 'From its folder or its URL',
    hint: "Its URL, or its folder below the primary's import folder",
  },
  OTHER,
  {
    id: 'folder',
    kind: 'folder',
    title: 'Folder',
    about: 'Packages, images or Maven trees',
    hint: FOLDER,
    isFolder: true,
  },
  {
    id: 'export',
    kind: 'export',
    title: 'Export of Cairn',
    about: 'Needs the option trust',
    hint: FOLDER,
    isFolder: true,
  },
]

export async function newImport(context: PageContext, kinds: SourceKinds): Promise<Html> {
  const { rest, query, forms, path } = context
  const name = query.get('edit')
  const edited = name ? await rest.get(api`/imports/${name}`, importShape) : undefined
  const recipe = RECIPES.find(({ id }) => id === query.get('source'))
  if (recipe || edited || forms.wasRefused('plan')) return sourceForm(context, recipe ?? OTHER, kinds, edited)
  const tile = ({ id, title, about }: SourceRecipe) =>
    html`<li><a href="${path}?${queryOf({ new: 'yes', source: id })}"><strong>${title}</strong><span>${about}</span></a></li>`
  return html`<p>Where are your packages today?</p><ul class="choices">${RECIPES.map(tile)}</ul>`
}

function sourceForm(
  context: PageContext,
  recipe: SourceRecipe,
  kinds: SourceKinds,
  edited: ImportStatus | undefined,
): Html {
  const { source, limits } = edited?.asked ?? {}
  const options = Object.entries(source?.options ?? {}).map(([name, value]) => `${name}=${value}`)
  const choices = [['', 'Ask the source'] as const, ...kinds.map(({ name, title }) => [name, title] as const)]
  const userHint = edited
    ? 'Empty, with no password: the credentials of the last attempt'
    : 'An administrator sees everything. Empty for a token'
  return context.forms.form('plan', { button: 'Make the plan', query: { new: 'yes', source: recipe.id } }, (fields) => [
    fields.text('name', 'Name', {
      value: edited?.name,
      required: true,
      hint: 'For this import, in lower case and without spaces, such as old-registry',
    }),
    fields.text('address', 'Source', { value: source?.address, required: true, hint: recipe.hint }),
    fields.select('kind', 'Kind of source', choices, source?.kind ?? recipe.kind ?? ''),
    !recipe.isFolder && [
      fields.text('username', 'User at the source', { hint: userHint }),
      secretField(fields, context, { ...SECRET, name: 'plan', label: 'Password or token' }, {}),
    ],
    fields.more(
      'More',
      [
        fields.text('requests', 'Requests at once', { type: 'number', value: String(limits?.requests ?? 8) }),
        fields.area('options', 'Options', {
          value: options.join('\n'),
          rows: 2,
          hint: 'What the source cannot tell, as name=value on each line',
        }),
      ],
      options.length > 0 || recipe.id === 'export',
    ),
  ])
}

export function requestPlan(submission: FormSubmission): Promise<unknown> {
  const { rest, form } = submission
  const [name = '', address = '', kind, username, requests] = ['name', 'address', 'kind', 'username', 'requests'].map(
    (field) => filledValue(form, field),
  )
  // The address is refused if it has credentials, and the form that comes back must not show them.
  form.set('address', address.replace(/^(\w+:\/\/)[^/]*@/, '$1'))
  const limits = requests === undefined ? {} : { requests: Number(requests) }
  return sendWithSecret(submission, SECRET, async (secret) => {
    const auth = username === undefined ? secret && { token: secret } : { username, password: secret ?? '' }
    const options = Object.fromEntries(linesOf(form, 'options').map(optionIn))
    return rest.send('POST', api`/imports`, { name, source: { address, kind, options }, limits, auth })
  })
}

function optionIn(line: string): [name: string, value: string] {
  const at = line.indexOf('=')
  if (at < 1) throw new RegistryError('invalid', 'Each line of the options must have the form name=value')
  return [line.slice(0, at), line.slice(at + 1)]
}
