/**
 * The plain pages of a resource (protocol/rest/resources/): its list with the form for a new one, and handlers that send a form to one of its
 * operations. The pages have the same paths below /admin as the resource has below /api/v1.
 */
import {
  type ListedResource,
  type OperationName,
  operationOf,
  type Resource,
} from '../../protocol/rest/resources/resource.js'
import type { FieldBuilder } from '../fields.js'
import { type Content, type Html, html } from '../html.js'
import { api } from '../rest.js'
import { numbers, pager, table } from '../table.js'
import type { AdminPage, FormResult, FormSubmission, PageContext } from './page.js'
import { controlsOf, valuesIn } from './resource-form.js'

export type FormHandler = (submission: FormSubmission) => Promise<FormResult>

/** Cells by the titles of their columns. They replace those of the description, or follow them. Null leaves a column out. */
export type OwnCells<Item> = Readonly<Record<string, ((item: Item, context: PageContext) => Content) | null>>

export interface ListPageParts<Item> {
  /** Says what the resource is for, while there is none. */
  purpose: string
  cells?: OwnCells<Item>
  /** The controls of the form for a new one. Default: the plain form. */
  controls?: (builder: FieldBuilder, context: PageContext, items: readonly Item[]) => Content
  /** Default: sends the plain form. */
  create?: FormHandler
  /** Handlers of the forms in the rows. */
  handlers?: Readonly<Record<string, FormHandler>>
  effects?: AdminPage['effects']
}

export interface HandlerParts {
  /** Braces name parameters of the path, or fields of the body. The operations `create`, `update` and `delete` have a default. */
  notice?: string
  /** Returns the body of the request, if it is not just the values of the plain form. */
  body?: (plain: object, form: URLSearchParams) => object
}

const PARAMETER = /\{(\w+)\}/g
const DONE: Readonly<Record<string, string>> = { create: 'Created', update: 'Saved', delete: 'Removed' }

export function listPage<Item>(resource: ListedResource<Item>, parts: NoInfer<ListPageParts<Item>>): AdminPage {
  const { noun, fields } = resource
  const title = `${capitalized(noun)}s`
  const { purpose, cells, controls = (builder) => Object.values(controlsOf(builder, fields)) } = parts
  return {
    path: `/admin${resource.path}`,
    link: { text: title, for: 'auditor' },
    show: async (context) => {
      const { rest, query, path, forms, administers } = context
      const after = operationOf<Resource>(resource, 'list').query ? query.get('after') : null
      const { items, next = null } = await rest.get(restPathOf(resource.path, {}), resource.list, {
        after: after ?? undefined,
      })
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
    effects: parts.effects ?? {},
    handlers: { create: parts.create ?? handlerOf<Resource>(resource, 'create'), ...parts.handlers },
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
  const titles = Object.keys({ ...resource.columns, ...own }).filter((title) => own[title] !== null)
  const cellOf = (item: Item, title: string): Content => {
    const column = resource.columns[title]
    if (own[title] || column === undefined) return own[title]?.(item, context)
    const value = typeof column === 'function' ? column(item) : item[column]
    if (column === resource.key && resource.operations.get)
      return html`<a href="${pagePathOf(resource, String(value))}">${String(value)}</a>`
    return typeof value === 'number' ? value : [value ?? []].flat().join(', ') || '—'
  }
  const rows = items.map((item) => ({ cells: titles.map((title) => cellOf(item, title)) }))
  const columns = titles.map((title, i) => {
    if (resource.columns[title] === resource.key) return capitalized(resource.noun)
    return typeof rows[0]?.cells[i] === 'number' ? numbers(title) : title
  })
  return table(columns, rows, empty)
}

/** The parameters of the operation's path are those of the page. One that the page lacks is the row that the form stands in. */
export function handlerOf<R extends Resource>(
  resource: R,
  name: OperationName<R>,
  parts: HandlerParts = {},
): FormHandler {
  const { method, path, fields } = operationOf(resource, name)
  if (method === 'GET') throw new Error(`No form can be sent to GET ${path}`)
  const { noun, key, operations } = resource
  const { notice = `${DONE[name] ?? 'Changed'} the ${noun} {${key}}.`, body = (plain) => plain } = parts
  return async ({ rest, form, params, of }) => {
    const named = Object.fromEntries(parametersOf(path).map((word) => [word, params[word] ?? of]))
    const sent = fields && body(valuesIn(form, fields), form)
    await rest.send(method, restPathOf(path, named), sent)
    const values: Record<string, unknown> = { ...sent, ...named }
    const shown = name === 'create' && operations.get ? values[key] : params[key]
    return {
      redirect: pagePathOf(resource, name !== 'delete' && typeof shown === 'string' ? shown : undefined),
      notice: notice.replace(PARAMETER, (_, word: string) => String(values[word])),
    }
  }
}

function pagePathOf({ path }: Resource, key?: string): string {
  return `/admin${path}${key === undefined ? '' : `/${encodeURIComponent(key)}`}`
}

function restPathOf(path: string, named: Readonly<Record<string, string>>): string {
  const texts = path.split(/\{\w+\}/)
  return api(Object.assign(texts, { raw: texts }), ...parametersOf(path).map((word) => named[word] ?? ''))
}

function parametersOf(path: string): string[] {
  return [...path.matchAll(PARAMETER)].map(([, word = '']) => word)
}

function capitalized(noun: string): string {
  return `${noun.charAt(0).toUpperCase()}${noun.slice(1)}`
}
