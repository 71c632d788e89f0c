/** GET /-/v1/search?text&size&from: searches names, descriptions and keywords. */

import { type ClientMatch, type ClientSearch, MAX_MATCHES } from '../../protocol/format/client-search.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { fold } from '../../protocol/registry/catalogue/match.js'
import { countOf, searchFor, type UpstreamMatches } from '../search/client-search.js'
import { isObject, own } from '../text/json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { readEntry } from './entry.js'
import { readNotes, text } from './notes.js'
import { tagsOf } from './tags.js'

const MAX_SIZE = 250
const DEFAULT_SIZE = 20
const MAX_TEXT = 512

export async function search(call: RouteCall<unknown>): Promise<Reply> {
  const asked = new URLSearchParams(call.request.query)
  const size = countOf(asked.get('size'), DEFAULT_SIZE, 0, MAX_SIZE)
  const text = (asked.get('text') ?? '').slice(0, MAX_TEXT)
  const { here, elsewhere, total } = await searchFor(call, {
    ...parseQuery(text),
    // Searches ignore case, so a private name is revealed in any spelling.
    names: [...new Set(`${text} ${text.toLowerCase()}`.split(/\s+/).map(nameIn))],
    withRemote: true,
    skip: countOf(asked.get('from'), 0, 0, MAX_MATCHES),
    take: size,
    describe: (match) => describe(call, match),
    askUpstream: async (ask, from) => {
      const page = new URLSearchParams({ text, size: String(size), from: String(from) })
      return parseMatches(await parseAnswer(await ask({ path: `-/v1/search?${page}` })))
    },
    nameOf: ({ package: found }) => (isObject(found) ? found.name : undefined),
  })
  return json({ objects: [...here, ...elsewhere], total }, 200, { 'cache-control': 'no-store' })
}

/** A scope stands for any name in it. */
function nameIn(word: string): string {
  const [, scope] = /^scope:@?(.+)$/.exec(word) ?? []
  return scope === undefined ? word : `@${scope}/-`
}

function parseMatches(answer: unknown): UpstreamMatches | undefined {
  if (!isObject(answer) || !Array.isArray(answer.objects)) return undefined
  const objects = answer.objects.filter(isObject)
  return { objects, total: typeof answer.total === 'number' ? answer.total : objects.length }
}

/** A package matches when it contains all words. The qualifiers are npm's: `keywords:a,b`, `scope:s`, `author:` and `maintainer:`. */
function parseQuery(asked: string): ClientSearch {
  const words: string[] = []
  const keywords: string[] = []
  const scopes: string[] = []
  const people: string[] = []
  for (const term of fold(asked).split(/\s+/).filter(Boolean)) {
    const [, qualifier, value = ''] = /^(keywords|scope|author|maintainer):(.+)$/.exec(term) ?? []
    if (qualifier === 'keywords') keywords.push(...value.split(',').filter(Boolean))
    else if (qualifier === 'scope') scopes.push(`@${value.replace(/^@/, '')}/`)
    else if (qualifier !== undefined) people.push(`maintainer=${value}`)
    // Qualifiers that npm supports and this search does not (`not:`, `boost-exact:`) are ignored, because as plain words they would match
    // nothing.
    else if (!/^(?:not|is|boost-exact|quality-weight|popularity-weight|maintenance-weight):/.test(term))
      words.push(term)
  }
  return {
    words,
    texts: [...keywords, ...people],
    accepts: (entry) =>
      (scopes.length === 0 || scopes.some((scope) => entry.name.startsWith(scope))) &&
      keywords.every((keyword) => entry.keywords.includes(keyword)) &&
      people.every((person) => entry.labels.includes(person)),
  }
}

async function describe({ repository }: RouteCall<unknown>, { name, rank }: ClientMatch) {
  const notes = readNotes(await repository.package(name))
  const latest = own(await tagsOf(repository, name), 'latest')
  const version = latest === undefined ? undefined : await repository.version(name, latest)
  if (!version) return undefined
  const shown = readEntry(version.meta)
  const maintainers = notes.maintainers.map((one) => ({ username: one.name, email: one.email ?? '' }))
  const publisher = isObject(shown._npmUser)
    ? { username: text(shown._npmUser.name), email: text(shown._npmUser.email) }
    : maintainers[0]
  const score = 1 / (1 + rank)
  return {
    package: {
      name,
      scope: name.startsWith('@') ? name.slice(1, name.indexOf('/')) : 'unscoped',
      version: version.version,
      description: notes.description,
      keywords: notes.keywords,
      date: version.publishedAt,
      author: shown.author,
      license: shown.license,
      links: linksOf(shown),
      publisher,
      maintainers,
    },
    score: { final: score, detail: { quality: score, popularity: score, maintenance: score } },
    searchScore: score,
  }
}

function linksOf({ homepage, repository, bugs }: Record<string, unknown>): Record<string, string> {
  const links = {
    homepage: text(homepage),
    repository: text(isObject(repository) ? repository.url : repository),
    bugs: text(isObject(bugs) ? bugs.url : bugs),
  }
  return Object.fromEntries(Object.entries(links).filter(([, url]) => url !== ''))
}
