/**
 * Searches for packages. A package matches when it contains all words; `packageid:`, `id:`, `title:`, `tags:`, `author:` and `description:`
 * search in one field, as in the public gallery. The search services of version 3 and 2 show the results, each in its form.
 */

import { MAX_MATCHES, type SearchedTexts } from '../../protocol/format/client-search.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { fold, hasLabel } from '../../protocol/registry/catalogue/match.js'
import { countOf, searchFor, type UpstreamMatches } from '../search/client-search.js'
import { isObject, type JsonObject, stringIn } from '../text/json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { type ClientView, isKind, isVisible, type PackageEntry, readFields, sees } from './entry.js'
import { type KnownVersion, knownVersions } from './known.js'
import { idOf } from './name.js'
import { askServiceIndex, resourceAt } from './resources.js'
import { shownFields } from './shown.js'
import { searchFeedAt } from './v2/upstream-feed.js'

export interface SearchRequest extends ClientView {
  query: string
  packageType: string
  skip: number
  take: number
}

/** A package with the newest version that the client can use. */
export interface FoundPackage {
  entry: PackageEntry
  /** The spellings of all versions that the client can use, in their order. */
  versions: string[]
  /** The same versions. Empty for packages that only the upstream knows. */
  known: KnownVersion[]
}

const DEFAULT_SHOWN = 20
export const MAX_SHOWN = 1000
const MAX_QUERY = 512
const KIND = 'kind='

export function parseSearch(asked: URLSearchParams): SearchRequest {
  return {
    query: (asked.get('q') ?? '').slice(0, MAX_QUERY),
    packageType: (asked.get('packageType') ?? '').toLowerCase(),
    prerelease: asked.get('prerelease')?.toLowerCase() === 'true',
    semver2: asked.get('semVerLevel')?.startsWith('2.') === true,
    skip: countOf(asked.get('skip'), 0, 0, MAX_MATCHES),
    take: countOf(asked.get('take'), DEFAULT_SHOWN, 0, MAX_SHOWN),
  }
}

export async function searchPackages(
  call: RouteCall<unknown>,
  asked: SearchRequest,
): Promise<{ total: number; found: FoundPackage[] }> {
  const { skip, take } = asked
  const terms = termsOf(fold(asked.query))
  const { here, elsewhere, total } = await searchFor(call, {
    words: terms.filter(({ field }) => field === '' || field.endsWith('id')).map(({ word }) => word),
    labelled: ['title', 'author', 'description'],
    texts: terms.map(({ word }) => word),
    accepts: (entry) => isUsable(entry, asked) && terms.every((term) => isIn(entry, term)),
    names: termsOf(asked.query.toLowerCase()).map(({ word }) => word),
    skip,
    take,
    describe: ({ name }) => describe(call, name, asked),
    askUpstream: (ask, from) => searchAt(ask, asked, from),
    nameOf: ({ id }) => (typeof id === 'string' ? idOf(id) : undefined),
  })
  return { total, found: [...here, ...elsewhere.map(foundElsewhere)] }
}

async function searchAt(
  ask: Parameters<typeof askServiceIndex>[0],
  request: SearchRequest,
  skip: number,
): Promise<UpstreamMatches | undefined> {
  const { query, packageType, prerelease, semver2, take } = request
  const resources = await askServiceIndex(ask)
  // Version 2 knows no types of packages.
  if (!resources) return packageType ? { objects: [], total: 0 } : searchFeedAt(ask, request, skip)
  const url = resourceAt(resources, 'SearchQueryService')
  if (!url) return undefined
  const asked = { q: query, skip, take, prerelease, ...(packageType ? { packageType } : {}) }
  for (const [name, value] of Object.entries({ ...asked, ...(semver2 ? { semVerLevel: '2.0.0' } : {}) }))
    url.searchParams.set(name, String(value))
  const answer = await parseAnswer(await ask({ path: url.href }))
  if (!isObject(answer) || !Array.isArray(answer.data)) return undefined
  const objects = answer.data.filter(isObject)
  return { objects, total: typeof answer.totalHits === 'number' ? answer.totalHits : objects.length }
}

function foundElsewhere({ versions, ...object }: JsonObject): FoundPackage {
  const { registration: _, ...fields } = readFields(object)
  const authors = Array.isArray(fields.authors) ? fields.authors.join(', ') : stringIn(fields.authors)
  const entry = {
    ...fields,
    authors,
    id: stringIn(fields.id),
    version: stringIn(fields.version),
    listed: true,
  } as PackageEntry
  const all = Array.isArray(versions) ? versions.filter(isObject).map(({ version }) => stringIn(version)) : []
  return { entry, versions: all.length > 0 ? all : [entry.version], known: [] }
}

/** undefined: the client can use none of the versions. */
async function describe(call: RouteCall<unknown>, id: string, view: ClientView): Promise<FoundPackage | undefined> {
  const known = (await knownVersions(call, id)).filter(({ entry }) => isVisible(entry, view))
  const newest = known.at(-1)
  if (!newest) return undefined
  const versions = known.map(({ entry: { version } }) => version)
  return { entry: shownFields(call, newest.record, newest.entry), versions, known }
}

interface Term {
  /** '': anywhere. */
  field: string
  word: string
}

function termsOf(query: string): Term[] {
  const terms: Term[] = []
  for (const [, field = '', quoted, plain = ''] of query.matchAll(TERM))
    if ((quoted ?? plain) !== '') terms.push({ field, word: quoted ?? plain })
  return terms
}

const TERM = /(?:(packageid|id|title|tags?|authors?|description):)?(?:"([^"]*)"|([^\s"]+))/g

/** The labels come from the notes on the package (notes.ts). */
function isUsable({ labels }: SearchedTexts, asked: SearchRequest): boolean {
  const kinds = labels.filter((label) => label.startsWith(KIND)).map((label) => label.slice(KIND.length))
  const isType = asked.packageType === '' || labels.includes(`type=${fold(asked.packageType)}`)
  return isType && kinds.some((kind) => isKind(kind) && sees(asked, kind))
}

function isIn(entry: SearchedTexts, { field, word }: Term): boolean {
  if (field === '') return true
  if (field === 'packageid') return entry.name === word
  if (field === 'id') return entry.name.includes(word)
  if (field.startsWith('tag')) return entry.keywords.join(' ').includes(word)
  if (field === 'description' && entry.description.includes(word)) return true
  return hasLabel(entry, field.replace(/s$/, ''), word)
}
