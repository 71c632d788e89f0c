/**
 * Answers the searches of package clients from the catalogue. A client finds the packages whose names it may read, each once, and none whose
 * versions are all refused by rules. While the catalogue is being made, a search fails: clients cannot be told that a list is incomplete.
 */

import { type ClientMatch, type ClientMatches, type ClientSearch, MAX_MATCHES } from '../../format/client-search.js'
import { membersOf, type Repository } from '../../format/repository.js'
import { RegistryError } from '../../runtime/errors.js'
import { Best } from './best.js'
import type { Catalogue } from './catalogue.js'
import { fold } from './match.js'
import { composed } from './query.js'
import { findEntries } from './scan.js'
import { copied } from './trigram-index.js'
import { ignoreRefusal } from './view.js'

/** A user who has just published a package expects to find it. */
const PATIENCE_MS = 3000
const RETRY_SECONDS = 5
const JUDGED_AT_ONCE = 100

export async function searchForClient(
  catalogue: Pick<Catalogue, 'texts' | 'needs' | 'settled' | 'isComplete'>,
  repository: Repository,
  { words, texts = [], withRemote = false, ...conditions }: ClientSearch,
  { mayRead, signal }: { mayRead: (name: string) => boolean; signal: AbortSignal },
): Promise<ClientMatches> {
  await catalogue.settled(PATIENCE_MS)
  const nothing = { version: undefined, licences: [], keywords: [], depends: [], properties: [], file: undefined }
  const query = { ...nothing, ...conditions, checksum: undefined, words: distinct(words), texts: distinct(texts) }
  const members = membersOf(repository).filter(({ record }) => withRemote || record.type === 'local')
  if (members.length > 0 && !catalogue.isComplete)
    throw new RegistryError('unavailable', 'The catalogue for searches is being made. Try again in a moment', {
      code: 'catalogue_incomplete',
      retryAfter: RETRY_SECONDS,
    })
  const best = new Best<ClientMatch>(MAX_MATCHES, inOrder)
  for (const { record, restriction } of members) {
    signal.throwIfAborted()
    await findEntries(catalogue, record.scope, query, (name, _, { rank }) => {
      if (mayRead(name) && restriction?.showsPackage(name) !== false) best.add({ name: copied(name), rank })
    })
  }
  // Several members may have a package.
  const names = new Set<string>()
  const unique = best.values().filter(({ name }) => names.size < names.add(name).size)
  const found = members.some(({ screen }) => screen) ? await usable(repository.held(), unique, signal) : unique
  return { found, total: best.count - best.values().length + found.length }
}

/** Each word is compared with every package until one does not match, so a word that is repeated a thousand times must count once. */
function distinct(words: readonly string[]): string[] {
  return [...new Set(words.map((word) => fold(composed(word))))]
}

async function usable(
  repository: Repository,
  matches: readonly ClientMatch[],
  signal: AbortSignal,
): Promise<ClientMatch[]> {
  const found: ClientMatch[] = []
  for (let at = 0; at < matches.length; at += JUDGED_AT_ONCE) {
    signal.throwIfAborted()
    const some = matches.slice(at, at + JUDGED_AT_ONCE)
    const entries = await Promise.all(some.map(({ name }) => repository.package(name).catch(ignoreRefusal)))
    found.push(...some.filter((_, i) => (entries[i]?.versions ?? 0) > 0))
  }
  return found
}

function inOrder(a: ClientMatch, b: ClientMatch): number {
  return a.rank - b.rank || a.name.length - b.name.length || (a.name < b.name ? -1 : a.name > b.name ? 1 : 0)
}
