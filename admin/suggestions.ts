/**
 * Names that exist, offered while somebody types one. The field works without them: they come when it is used, and with them a note if there
 * is no such name yet.
 */

import type { HttpRequest } from '../protocol/http/request.js'
import { folderShape } from '../protocol/rest/shapes/contents.js'
import { nameList } from '../protocol/rest/shapes/names.js'
import { nodeList } from '../protocol/rest/shapes/nodes.js'
import { packageList } from '../protocol/rest/shapes/packages.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import { type Html, html } from './html.js'
import { api, queryOf, type RestReader } from './rest.js'

export const SUGGESTIONS = '/admin/suggestions'

/** The kinds of things whose names people type into forms. */
export type NameKind =
  'user' | 'group' | 'user or group' | 'role' | 'repository' | 'project' | 'node' | 'package' | 'folder'

export interface SuggestionOptions {
  /** The repository that a package or folder is in. */
  of?: string | undefined
  /** In place of `of`: the name of an earlier field that has the repository. */
  within?: string | undefined
  /** The field takes several names, separated by spaces or commas. */
  several?: boolean | undefined
}

interface Suggestion {
  name: string
  title: string
}

const SHOWN = 20

/** The request has the field's own name and value, too. Underscores keep the other parameters apart from it. */
export function suggestions(
  { id, name, kind }: { id: string; name: string; kind: NameKind },
  { of, within, several }: SuggestionOptions,
): { attributes: Html; list: Html } {
  const query = { _kind: kind, _id: id, _field: name, _of: of, _within: within, _several: several ? 'yes' : undefined }
  return {
    attributes: html` list="${id}-names" hx-get="${SUGGESTIONS}?${queryOf(query)}" hx-trigger="focus, input delay:150ms" hx-target="#${id}-known" hx-sync="this:replace"${within && html` hx-include="previous [name=${within}]"`}`,
    list: html`<div id="${id}-known" class="known" role="status"></div>`,
  }
}

export async function suggested(rest: RestReader, request: Pick<HttpRequest, 'query'>): Promise<Html> {
  const query = new URLSearchParams(request.query)
  const given = (name: string) => query.get(name) ?? ''
  const [kind, whole] = [given('_kind'), given(given('_field'))]
  const before = query.has('_several')
    ? whole.slice(0, Math.max(whole.lastIndexOf(' '), whole.lastIndexOf(',')) + 1)
    : ''
  const typed = whole.slice(before.length).trim()
  const repository = given('_of') || given(given('_within')).trim()
  const names = await namesOf(rest, kind, typed, repository).catch(ignoreRefusal)
  // A pattern is no name.
  const isNew = names && /^[^*\s]+$/.test(typed) && !names.some(({ name }) => name === typed || name === `${typed}/`)
  return html`<datalist id="${given('_id')}-names">${names?.map(({ name, title }) => html`<option value="${before}${name}">${title}</option>`)}</datalist>${isNew && html`<small>There is no ${kind} “${typed}” yet.</small>`}`
}

async function namesOf(rest: RestReader, kind: string, part: string, repository: string): Promise<Suggestion[]> {
  const matching = (all: Suggestion[]) =>
    all.filter(({ name }) => name.toLowerCase().includes(part.toLowerCase())).slice(0, SHOWN)
  switch (kind) {
    case 'node': {
      const { items } = await rest.get(api`/edge-nodes`, nodeList, { limit: '1000' })
      return matching(items.map(({ id, name, status }) => ({ name: name || id, title: status })))
    }
    case 'user or group': {
      const [users, groups] = [await namesOf(rest, 'user', part, ''), await namesOf(rest, 'group', part, '')]
      return [
        ...groups.map(({ name }) => ({ name, title: 'group' })),
        ...users.map(({ name, title }) => ({ name, title: title || 'user' })),
        ...matching([{ name: 'everybody', title: 'even without a log-in' }]),
      ]
    }
    case 'package': {
      const query = { name: part, limit: String(SHOWN) }
      const { items } = await rest.get(api`/repositories/${repository}/packages`, packageList, query)
      return items.map(({ package: name, version }) => ({ name, title: version }))
    }
    case 'folder': {
      const query = { path: part.slice(0, part.lastIndexOf('/') + 1), limit: '1000' }
      const { items } = await rest.get(api`/repositories/${repository}/folders`, folderShape, query)
      return matching(items.map(({ path }) => ({ name: path, title: '' })))
    }
    default:
      return (await rest.get(api`/names`, nameList, { kind, part })).items
  }
}

/** Nothing is said about names that the visitor may not know, or whose repository is unknown. */
function ignoreRefusal(error: unknown): undefined {
  if (!(error instanceof RegistryError)) throw error
}
