/**
 * Answers a client's search: packages that are published here come first, in the order of the console's search, and the results of the
 * upstreams follow. When the search contains names that an upstream may not learn, the upstream is not asked. When no upstream can answer,
 * the reply contains only the local matches. If there are none, the error is passed on, because an empty list would mean that no such
 * package exists.
 */

import { isOfTrial } from '../../protocol/format/absent-name.js'
import type { ClientMatch, ClientSearch } from '../../protocol/format/client-search.js'
import type { AskUpstream } from '../../protocol/format/consult.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { ignoreRefusal } from '../../protocol/registry/catalogue/view.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { JsonObject } from '../text/json.js'
import { namesIn } from './names.js'

export interface UpstreamMatches {
  objects: JsonObject[]
  total: number
}

export interface MergedSearch<T> extends ClientSearch {
  /** The words of the search, as names. Names within them count too (names.ts). */
  names: readonly string[]
  skip: number
  take: number
  /** undefined: the client can use none of the versions. */
  describe: (match: ClientMatch) => Promise<T | undefined>
  /** `skip`: number of results that were on earlier pages. Returns undefined when the upstream offers no search. */
  askUpstream: (ask: AskUpstream, skip: number) => Promise<UpstreamMatches | undefined>
  /** The name of the package in an upstream's result. */
  nameOf: (object: JsonObject) => unknown
}

const NOTHING: UpstreamMatches = { objects: [], total: 0 }

/** Returns one page. `elsewhere`: results of the upstreams that follow the local ones. */
export async function searchFor<T>(
  call: RouteCall<unknown>,
  { names: words, skip, take, describe, askUpstream, nameOf, ...search }: MergedSearch<T>,
): Promise<{ here: T[]; elsewhere: JsonObject[]; total: number }> {
  if (words.some(isOfTrial)) return { here: [], elsewhere: [], total: 0 }
  const { found, total } = await call.search(search)
  const spelled = new Set([...words, ...words.flatMap(namesIn)])
  // A name may have been published with capital letters.
  for (const { name } of found) if (spelled.has(name.toLowerCase())) spelled.add(name)
  const names = [...spelled]
  const upstream = await call
    .consult(names, async (ask, told, mayRead) => {
      const answer = told.length < names.length ? NOTHING : await askUpstream(ask, Math.max(0, skip - total))
      if (!answer) return undefined
      const objects = answer.objects.filter((object) => mayRead(String(nameOf(object))))
      return { objects, total: Math.max(0, answer.total - answer.objects.length + objects.length) }
    })
    .then((answers) => joined(call, answers))
    .catch((error: unknown) => {
      if (total > 0 && error instanceof RegistryError) return NOTHING
      throw error
    })
  // A package that is published here hides packages of the same name.
  const seen = new Set<unknown>([undefined, ...found.map(({ name }) => name)])
  const elsewhere = upstream.objects.filter((object) => seen.size < seen.add(nameOf(object)).size)
  const here: T[] = []
  for (const match of found.slice(skip, skip + take)) {
    // The package may have been removed since the catalogue was written.
    const described = await describe(match).catch(ignoreRefusal)
    if (described !== undefined) here.push(described)
  }
  return { here, elsewhere: elsewhere.slice(0, take - here.length), total: total + upstream.total }
}

function joined({ repository }: RouteCall<unknown>, answers: (UpstreamMatches | undefined)[]): UpstreamMatches {
  const found = answers.filter((answer) => answer !== undefined)
  if (answers.length > 0 && found.length === 0)
    throw new RegistryError('missing', `The upstream of ${repository.key} offers no search`)
  return { objects: found.flatMap(({ objects }) => objects), total: found.reduce((sum, { total }) => sum + total, 0) }
}

/** Parses a number in a query. Returns `otherwise` for a text that is not a number or is below `least`, and at most `most`. */
export function countOf(asked: string | null, otherwise: number, least: 0 | 1, most: number): number {
  const count = asked !== null && /^\d{1,9}$/.test(asked) ? Number(asked) : -1
  return count < least ? otherwise : Math.min(count, most)
}
