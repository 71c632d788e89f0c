/**
 * Reads other Composer repositories as upstreams. Their packages.json tells where the documents of a package are, or has all packages
 * itself. The hashed provider files of Composer 1 are not read.
 */

import type { AskUpstream } from '../../protocol/format/consult.js'
import type {
  DocumentRequest,
  DocumentSource,
  UpstreamListing,
  UpstreamProtocol,
} from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { fieldsIn } from '../text/facts.js'
import { isObject, type JsonObject, stringIn, stringsIn } from '../text/json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { type AuditOffer, readOffers, summarizeRoot } from './composer-metadata.reader.js'
import { factsIn } from './facts.js'
import { isCommit, isName, parseArchivePath } from './path.js'

export const ROOT = 'packages.json'
const ROOT_SECONDS = 600
const ABSENT_SECONDS = 60
const BEGINNING = '1970-01-01T00:00:00.000Z'

export const upstream: UpstreamProtocol = {
  whereToFind: '“composer config --global repositories” prints it',
  probe: { entry: { paths: [ROOT], pattern: /^\s*\{/, isRequired: () => true } },
  entry: ROOT,
  listing: {
    locate,
    ask: (name, template) => (isName(name) ? requestFor(template, name) : undefined),
    askMore: (name, template) => (template.href.includes('%package%') ? [requestFor(template, `${name}~dev`)] : []),
    lacks,
    isOutdated: (meta) => fieldsIn(meta).hasAuditService === undefined,
    parse,
    packageOf: (path) => parseArchivePath(path)?.name,
    hasMovableTags: true,
  },
  factsIn,
  // This includes branches with a checksum, whose archives cannot be found again once the branch has moved.
  mayBeGenerated: (path) => isCommit(parseArchivePath(path)?.stem ?? ''),
}

/** Like Composer, Cairn takes a package from packages.json itself if it is there. */
async function locate({ base, read }: Pick<DocumentSource, 'base' | 'read'>, name = ''): Promise<URL> {
  const summary = await read(ROOT, ROOT_SECONDS, summaryOf)
  if (!summary) throw new RegistryError('upstream', `The upstream has no ${ROOT}, or wants credentials for it`)
  const root = jsonIn(summary)
  const isInRoot = isObject(root) && stringsIn(root.packages).includes(name)
  return (!isInRoot && templateIn(root, base)) || new URL(ROOT, base)
}

/** Spares the download of a packages.json that has all packages itself. Only such a file is read more often for this. */
async function lacks(
  { base, read }: Pick<DocumentSource, 'base' | 'read'>,
  name: string,
  maxAgeSeconds = ABSENT_SECONDS,
): Promise<boolean> {
  const isAbsent = async (seconds: number) => {
    const summary = await read(ROOT, seconds, summaryOf)
    const root = summary && jsonIn(summary)
    return isObject(root) && !root.includes && !stringsIn(root.packages).includes(name) && !templateIn(root, base)
  }
  return (await isAbsent(ROOT_SECONDS)) && isAbsent(Math.min(maxAgeSeconds, ABSENT_SECONDS))
}

function summaryOf(root: Uint8Array): Promise<Uint8Array> {
  return summarizeRoot(root, undefined, { client: 'upstreams' }).catch((cause: unknown) => {
    const isUnreadable = cause instanceof RegistryError && ['invalid', 'too_large'].includes(cause.kind)
    throw isUnreadable ? new RegistryError('upstream', cause.message, { cause }) : cause
  })
}

/** The address of the documents of packages, with `%package%` in it. undefined: packages.json has them itself. Throws `upstream`. */
export function templateIn(root: unknown, base: string): URL | undefined {
  const fields = isObject(root) ? root : {}
  const template = stringIn(fields['metadata-url'] ?? fields['providers-lazy-url'])
  const url = template.includes('%package%') && URL.canParse(template, base) ? new URL(template, base) : undefined
  if (url && /^https?:$/.test(url.protocol)) return url
  if (template === '' && !fields['providers-url'] && (fields.packages || fields.includes)) return undefined
  throw new RegistryError('upstream', `The upstream's ${ROOT} has neither a metadata-url nor packages`)
}

export function requestFor(template: URL, document: string): DocumentRequest {
  return { path: template.href.replaceAll('%package%', document) }
}

/** For searches and audits, whose addresses it tells. */
export async function askRoot(ask: AskUpstream): Promise<JsonObject> {
  const answer = await ask({ path: ROOT })
  const body = answer.status === 200 ? await summaryOf(answer.body) : answer.body
  const root = await parseAnswer({ ...answer, body })
  return isObject(root) ? root : {}
}

/** undefined: the value is neither a web address nor a path. */
export function serviceAddress(value: unknown): string | undefined {
  const text = stringIn(value)
  return /^\/\w/.test(text) || (/^https?:/.test(text) && URL.canParse(text)) ? text : undefined
}

async function auditOfferOf({ read }: DocumentSource): Promise<AuditOffer> {
  const summary = await read(ROOT, ROOT_SECONDS, summaryOf)
  const root = summary && jsonIn(summary)
  const offer = isObject(root) && isObject(root['security-advisories']) ? root['security-advisories'] : {}
  return { isInDocuments: Boolean(offer.metadata), hasService: serviceAddress(offer['api-url']) !== undefined }
}

async function parse(name: string, document: Uint8Array, source: DocumentSource): Promise<UpstreamListing> {
  const { url, part } = source
  const audits = await auditOfferOf(source)
  const read = (bytes: Uint8Array) => readOffers(bytes, { name, url, audits }, { client: 'upstreams' })
  const first = await read(document)
  let offers = first
  // The first document that has the package provides it, so that the limits of one document hold for all of them.
  for (const include of first.includes) if (offers.versions.length === 0) offers = await read(await part(include))
  const { versions, urls, meta } = offers
  const [created = BEGINNING] = versions.flatMap(({ publishedAt }) => publishedAt || []).sort()
  return { created, modified: '', meta, tags: {}, versions, urls }
}
