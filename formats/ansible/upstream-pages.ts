/** Reads all pages of an upstream's list of versions. Galaxy has them under `data` and `links.next`, older Pulp under `results` and `next`. */
import type { DocumentSource } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { isObject, parseLongJson, stringIn } from '../text/json.js'
import { isoTime, plausibleTime } from '../text/time.js'
import { wordOr } from './entry.js'
import { isVersion } from './names.js'

export interface ListedCollectionVersion {
  version: string
  /** ISO 8601; '' if the upstream does not tell. */
  publishedAt: string
  /** A text that changes when the upstream changes the version. */
  listedAs: string
  requiresAnsible: string | null
}

const WHAT = "The upstream's list of versions"
const LIMITS = { versions: 10_000, bytes: 16 * 1024 * 1024 }

/** Skips entries without a valid version. Throws `invalid`, `too_large` and `upstream`. */
export async function readList(
  first: Uint8Array,
  source: Pick<DocumentSource, 'url' | 'part'>,
): Promise<{ listed: ListedCollectionVersion[]; hasPages: boolean }> {
  const budget = new Budget(WHAT, LIMITS)
  const listed = new Map<string, ListedCollectionVersion>()
  const followed = new Set<string>()
  for (let bytes = first; ;) {
    budget.spend('bytes', bytes.length)
    const { entries, next } = await parsePage(bytes)
    budget.spend('versions', entries.length)
    for (const entry of entries) {
      if (pace.isDue) await pace.rest()
      const one = listedIn(entry)
      if (one && !listed.has(one.version)) listed.set(one.version, one)
    }
    if (next === '') return { listed: withoutSharedDate([...listed.values()]), hasPages: followed.size > 0 }
    if (followed.has(next)) throw new RegistryError('upstream', `${WHAT} has pages that lead back to each other`)
    followed.add(next)
    bytes = await source.part(atSameHost(next, source.url))
  }
}

async function parsePage(bytes: Uint8Array): Promise<{ entries: unknown[]; next: string }> {
  const page = await parseLongJson(bytes, WHAT)
  const { data, results, links, next } = isObject(page) ? page : {}
  const entries: unknown = data ?? results
  if (!Array.isArray(entries)) throw new RegistryError('invalid', `${WHAT} has neither data nor results`)
  return { entries, next: stringIn(isObject(links) ? links.next : next) }
}

function listedIn(entry: unknown): ListedCollectionVersion | undefined {
  if (!isObject(entry) || typeof entry.version !== 'string' || !isVersion(entry.version)) return undefined
  const dates = [entry.created_at, entry.updated_at].filter((date) => isoTime(date) !== undefined)
  return {
    version: entry.version,
    publishedAt: plausibleTime(entry.created_at) ?? '',
    listedAs: dates.join(' ').trim(),
    requiresAnsible: wordOr(entry.requires_ansible),
  }
}

/** Some releases of Pulp give every version the date of its collection, which would let a new version pass for an old one. */
function withoutSharedDate(listed: ListedCollectionVersion[]): ListedCollectionVersion[] {
  const isShared = listed.length > 1 && listed.every(({ publishedAt }) => publishedAt === listed[0]?.publishedAt)
  return isShared ? listed.map((one) => ({ ...one, publishedAt: '' })) : listed
}

/** A server behind a proxy may name its inner host in links. Only the query of such a link is used. */
function atSameHost(link: string, list: string): string {
  const next = URL.canParse(link, list) ? new URL(link, list) : undefined
  if (next?.origin === new URL(list).origin) return next.href
  if (next?.search) return next.search
  throw new RegistryError('upstream', `${WHAT} goes on at an address that cannot be followed`)
}
