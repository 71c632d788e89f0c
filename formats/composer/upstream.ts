/** Reads other Composer repositories as upstreams. upstream-index.ts finds the documents of a package, and upstream-addresses.ts its archives. */

import type { AskUpstream } from '../../protocol/format/consult.js'
import type {
  DocumentRequest,
  DocumentSource,
  UpstreamListing,
  UpstreamProtocol,
} from '../../protocol/format/upstream.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { fieldsIn, objectsIn } from '../text/facts.js'
import { isObject, type JsonObject, stringIn } from '../text/json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { type AuditOffer, LIMITS, NOTES_REVISION, readOffers } from './composer-metadata.reader.js'
import { factsIn } from './facts.js'
import { IndexSummary } from './index-summary.js'
import { isCommit, isName, parseArchivePath } from './path.js'
import type { ArchiveMirror } from './upstream-addresses.js'
import { locateElsewhere, superseded } from './upstream-archives.js'
import {
  excerpt,
  includesWith,
  lacks,
  locate,
  providerHash,
  ROOT,
  readRoot,
  requireHash,
  summaryOf,
  templateIn,
} from './upstream-index.js'

const BEGINNING = '1970-01-01T00:00:00.000Z'
const MOST_MIRRORS = 5

export const upstream: UpstreamProtocol = {
  whereToFind: '“composer config --global repositories” prints it',
  probe: { entry: { paths: [ROOT], pattern: /^\s*\{/, isRequired: () => true } },
  entry: ROOT,
  listing: {
    locate,
    ask: (name, template) => (isName(name) ? requestFor(template, name) : undefined),
    askMore: (name, template) => (template.href.includes('%package%') ? [requestFor(template, `${name}~dev`)] : []),
    excerpt,
    lacks: async (source, name, maxAgeSeconds) => !isName(name) || lacks(source, name, maxAgeSeconds),
    isOutdated: (meta) => fieldsIn(meta).revision !== NOTES_REVISION,
    parse,
    packageOf: (path) => parseArchivePath(path)?.name,
    superseded,
    hasMovableTags: true,
  },
  locateElsewhere,
  factsIn,
  // This includes branches with a checksum, whose archives cannot be found again once the branch has moved.
  mayBeGenerated: (path) => isCommit(parseArchivePath(path)?.stem ?? ''),
}

export function requestFor(template: URL, document: string): DocumentRequest {
  return { path: template.href.replaceAll('%package%', document) }
}

/** For searches and audits, whose addresses it tells. */
export async function askRoot(ask: AskUpstream): Promise<IndexSummary | undefined> {
  const answer = await ask({ path: ROOT })
  return answer.status === 200 ? new IndexSummary(await summaryOf(answer.body)) : void (await parseAnswer(answer))
}

/** undefined: the value is neither a web address nor a path. */
export function serviceAddress(value: unknown): string | undefined {
  const text = stringIn(value)
  return /^\/\w/.test(text) || (/^https?:/.test(text) && URL.canParse(text)) ? text : undefined
}

/** `root`: the fields of packages.json. */
export function mirrorsIn(root: JsonObject, base: string): ArchiveMirror[] {
  return objectsIn(root.mirrors)
    .map((one) => ({ url: stringIn(one['dist-url']), isPreferred: Boolean(one.preferred) }))
    .filter(({ url }) => url !== '')
    .map((one) => (one.url.startsWith('/') ? { ...one, url: new URL(base).origin + one.url } : one))
    .slice(0, MOST_MIRRORS)
}

function auditOfferIn({ 'security-advisories': given }: JsonObject): AuditOffer {
  const offer = isObject(given) ? given : {}
  return { isInDocuments: Boolean(offer.metadata), hasService: serviceAddress(offer['api-url']) !== undefined }
}

async function parse(name: string, document: Uint8Array, source: DocumentSource): Promise<UpstreamListing> {
  const { url, base } = source
  const root = await readRoot(source)
  const hash = await providerHash(source, root, name)
  const isRoot = root.find('packages', name) !== undefined || (hash === undefined && !templateIn(root.fields, base))
  const context = { name, url, isRoot, audits: auditOfferIn(root.fields), mirrors: mirrorsIn(root.fields, base) }
  const read = (bytes: Uint8Array) => readOffers(bytes, context, { client: 'upstreams' })
  if (hash && url.includes(hash)) requireHash(document, hash)
  const { versions, urls, meta, hasIncludes } = await read(document)
  const includes = hasIncludes ? await includesWith(source, root, name) : []
  const budget = new Budget("The upstream's list of versions", LIMITS)
  for (const include of includes) {
    const more = await read(await include.excerpt(name))
    const taken = new Set(versions.map(({ version }) => version))
    const added = more.versions.filter(({ version }) => !taken.has(version))
    budget.spend('versions', added.length)
    budget.spend(
      'characters in entries',
      added.reduce((sum, one) => sum + one.meta.length, 0),
    )
    versions.unshift(...added)
    for (const [path, address] of more.urls) if (!urls.has(path)) urls.set(path, address)
  }
  const [created = BEGINNING] = versions.flatMap(({ publishedAt }) => publishedAt || []).sort()
  // The validators of a document say nothing about one with another hash in its address.
  return { created, modified: '', meta, tags: {}, versions, urls, isUnconditional: Boolean(hash) }
}
