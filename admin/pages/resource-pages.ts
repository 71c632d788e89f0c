/**
 * The plain pages of a resource (protocol/resources/): its list with the form for a new one, and the handlers that save and remove one.
 * The pages have the same paths below /admin as the resource has below /api/v1.
 */
import { changeableFields, type ListedResource, type Resource } from '../../protocol/resources/resource.js'
import type { FieldBuilder } from '../fields.js'
import { type Content, type Html, html } from '../html.js'
import { api } from '../rest.js'
import { numbers, pager, table } from '../table.js'
import type { AdminPage, FormResult, FormSubmission, PageContext } from './page.js'
import { controlsOf, valuesIn } from './resource-form.js'

export type FormHandler = (submission: FormSubmission) => Promise<FormResult>

/** Cells by the titles of their columns. They replace those of the description, or follow them. */
export type OwnCells<Item> = Readonly<Record<string, (item: Item, context: PageContext) => Content>>

export interface ListPageParts<Item> {
  /** Says what the resource is for, while there is none. */
  purpose: string
  cells?: OwnCells<Item>
  /** The controls of the form for a new one. Default: the plain form. */
  controls?: (builder: FieldBuilder, context: PageContext, items: readonly Item[]) => Content
  /** Default: sends the plain form. */
  create?: FormHandler
}

export function listPage<Item>(resource: ListedResource<Item>, parts: NoInfer<ListPageParts<Item>>): AdminPage {
  const { noun, fields } = resource
  const title = `${noun.charAt(0).toUpperCase()}${noun.slice(1)}s`
  const { purpose, cells, controls = (builder) => Object.values(controlsOf(builder, fields)) } = parts
  return {
    path: `/admin${resource.path}`,
    link: { text: title, for: 'auditor' },
    show: async (context) => {
      const { rest, query, path, forms, administers } = context
      const after = resource.operations.list?.query ? query.get('after') : null
      const { items, next = null } = await rest.get(restPathOf(resource), resource.list, { after: after ?? undefined })
      const form = forms.form('create', { button: `Create ${noun}` }, (builder) => controls(builder, context, items))
      return {
        title,
        ...(administers && { create: { text: `New ${noun}`, form } }),
        content: [
          resourceTable(resource, items, context, cells, `There are no ${noun}s. ${purpose}`),
          pager(path, {}, { next }, after),
        ],
      }
    },
    handlers: { create: parts.create ?? ((submission) => create(resource, submission)) },
  }
}

/** The first cell of a row leads to the page of the item, if the resource can be read one at a time. */
export function resourceTable<Item>(
  resource: ListedResource<Item>,
  items: readonly Item[],
  context: PageContext,
  own: OwnCells<Item> = {},
  empty = '',
): Html {
  const titles = Object.keys({ ...resource.columns, ...own })
  const cellOf = (item: Item, title: string): Content => {
    const column = resource.columns[title]
    if (own[title] || column === undefined) return own[title]?.(item, context)
    const value = typeof column === 'function' ? column(item) : item[column]
    if (column === resource.key && resource.operations.get)
      return html`<a href="${pagePathOf(resource, String(value))}">${String(value)}</a>`
    return typeof value === 'number' ? value : [value ?? []].flat().join(', ') || '—'
  }
  const rows = items.map((item) => ({ cells: titles.map((title) => cellOf(item, title)) }))
  const columns = titles.map((title, i) => (typeof rows[0]?.cells[i] === 'number' ? numbers(title) : title))
  return table(columns, rows, empty)
}

/** Sends the plain form, and `more`: the values of controls that the page has added. */
export async function create(
  resource: Resource,
  { rest, form }: FormSubmission,
  more: object = {},
): Promise<FormResult> {
  const values = valuesIn(form, resource.fields)
  await rest.send('POST', restPathOf(resource), { ...values, ...more })
  return done(resource, 'Created', String(values[resource.key]))
}

/** Sends the plain form, and `more`. */
export function save(resource: Resource, submission: FormSubmission, more: object = {}): Promise<FormResult> {
  return change(resource, submission, { ...valuesIn(submission.form, changeableFields(resource)), ...more }, 'Saved')
}

/** `verb`: begins the notice, such as 'Enabled'. */
export async function change(
  resource: Resource,
  submission: FormSubmission,
  changes: object,
  verb: string,
): Promise<FormResult> {
  const key = keyIn(submission, resource)
  await submission.rest.send('PATCH', restPathOf(resource, key), changes)
  return done(resource, verb, key)
}

export async function remove(resource: Resource, submission: FormSubmission): Promise<FormResult> {
  const key = keyIn(submission, resource)
  await submission.rest.send('DELETE', restPathOf(resource, key))
  return { ...done(resource, 'Removed', key), redirect: pagePathOf(resource) }
}

/** A form is about the resource whose page it is on, or about one row of the list. */
function keyIn({ params, of }: FormSubmission, { key }: Resource): string {
  return params[key] ?? of
}

function done(resource: Resource, verb: string, key: string): { redirect: string; notice: string } {
  const redirect = pagePathOf(resource, resource.operations.get && key)
  return { redirect, notice: `${verb} the ${resource.noun} ${key}.` }
}

function pagePathOf({ path }: Resource, key?: string): string {
  return `/admin${path}${key === undefined ? '' : `/${encodeURIComponent(key)}`}`
}

function restPathOf({ path }: Resource, key?: string): string {
  const collection = path.slice(1)
  return key === undefined ? api`/${collection}` : api`/${collection}/${key}`
}
