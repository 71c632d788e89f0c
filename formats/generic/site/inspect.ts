/**
 * Looks at a file that has arrived from a download site, before it is recorded. Its checksums are verified. The companions of a moving file
 * are read now and recorded with it, so that a client never gets the checksum or the signature of other bytes.
 */
import {
  type ArrivedSiteFile,
  type DownloadSite,
  isIndexKind,
  type SiteReader,
} from '../../../protocol/format/download-site.js'
import { queryOf, questionAt } from '../../../protocol/format/site-question.js'
import { urlBelow } from '../../../protocol/format/upstream-url.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { filesBeside } from '../../text/beside.js'
import { requireSum, sumInList, sumInOwnDocument, sumOf } from './checksums.js'
import { type ChecksumSource, fileNameOf, type PublishedSum, type SitePreset } from './preset.js'
import { parseState, type SiteState } from './state.js'

/** What site.ts knows about the paths of its site. */
interface InspectedSite extends Pick<DownloadSite, 'kindOf'> {
  readonly preset: SitePreset
  urlOf(path: string): URL | undefined
  pathOf(url: URL): string | undefined
  atHost(path: string): string
  checksumsOf(path: string): readonly ChecksumSource[]
  companionsOf(path: string): readonly string[]
}

type ReadDocument = (url: URL) => Promise<Buffer | undefined>

/** For a document about one file. */
const MOST_DOCUMENT_BYTES = 4 * 1024 * 1024
const MOST_COMPANION_BYTES = 32 * 1024
const REMEMBERED_SECONDS = 3600
const TYPES: readonly [NonNullable<SiteState['type']>, RegExp][] = [
  ['html', /^text\/html\b/i],
  ['json', /^application\/(?:[\w.-]{1,60}\+)?json\b/i],
  ['text', /^text\/plain\b/i],
]
const SIGNATURE = /^\.(?:asc|sig)$/

export async function inspect(site: InspectedSite, file: ArrivedSiteFile, upstream: SiteReader): Promise<string> {
  const { path, query } = questionAt(file.path)
  const kind = site.kindOf(file.path)
  const sent = site.preset.checksumIn?.(file.headers)
  if (sent) await requireSum(file, sent, 'its own headers')
  const isDocument = kind === 'page' || query !== '' || filesBeside(path).length > 0
  const url = isDocument ? undefined : site.urlOf(path)
  const read = readingOnce(upstream)
  const verify = async (source: ChecksumSource) => {
    const sum = url && (await publishedSum(source, url, upstream, read))
    if (sum) await requireSum(file, sum, fileNameOf(source.document))
  }
  const isNumbered = site.preset.accept?.(site.atHost(path)) !== undefined
  const sources = isNumbered ? [] : site.checksumsOf(path).filter(({ document }) => document !== fileNameOf(path))
  const [description, companions] = await Promise.all([
    isNumbered && url ? read(url) : undefined,
    url && companionsOf(file, url, site.companionsOf(path), read),
    ...sources.map(verify),
  ])
  const state: SiteState = {
    ...(isIndexKind(kind) ? ofReply(site, file, kind === 'page') : originalOf(site, file, description)),
    ...companions,
  }
  return Object.keys(state).length === 0 ? '' : JSON.stringify(state)
}

async function publishedSum(
  { document, name, parse }: ChecksumSource,
  file: URL,
  upstream: SiteReader,
  read: ReadDocument,
): Promise<PublishedSum | undefined> {
  const url = urlBelow(new URL('.', file), document)
  if (!parse && !document.startsWith(`${name}.`))
    return sumInList(upstream.stream(url.href), name, document).catch(ignoreUnreadable)
  if (!parse) return sumInOwnDocument((await read(url)) ?? Buffer.alloc(0), name)
  const summarize = async (whole: Uint8Array) => Buffer.from(JSON.stringify(parse(Buffer.from(whole).toString())))
  const summary = await upstream.read(url.href, REMEMBERED_SECONDS, summarize).catch(ignoreUnreadable)
  const sums: Record<string, string> = JSON.parse(Buffer.from(summary ?? '{}').toString())
  return Object.hasOwn(sums, name) ? sumOf(sums[name]) : undefined
}

/** A signature that the replaced bytes had is outdated, since the upstream is in the middle of a release. Clients then get it by itself. */
async function companionsOf(
  file: ArrivedSiteFile,
  url: URL,
  endings: readonly string[],
  read: ReadDocument,
): Promise<Pick<SiteState, 'companions'>> {
  const before = parseState(file.replacedMeta).companions ?? {}
  const found = await Promise.all(
    endings.map(async (ending): Promise<[string, string][]> => {
      const content = await read(new URL(url.href + ending))
      if (!content || content.length > MOST_COMPANION_BYTES) return []
      const encoded = content.toString('base64')
      if (SIGNATURE.test(ending)) return encoded === before[ending] ? [] : [[ending, encoded]]
      const name = fileNameOf(file.path)
      const sum = sumInOwnDocument(content, name)
      if (sum) await requireSum(file, sum, name + ending)
      return [[ending, encoded]]
    }),
  )
  return found.flat().length === 0 ? {} : { companions: Object.fromEntries(found.flat()) }
}

/** The first fixed path of the mirror that the site names for a file, in the file's description or by a redirect. */
function originalOf(site: InspectedSite, file: ArrivedSiteFile, description: Buffer | undefined): SiteState {
  const described = (description && site.preset.originalIn?.(String(description))) ?? ''
  const original = [...(URL.canParse(described) ? [new URL(described)] : []), ...file.redirects]
    .map((url) => site.pathOf(new URL(url.origin + url.pathname)))
    .find((path) => path && path !== file.path && /^(?:fixed|generated)$/.test(site.kindOf(path)))
  return original === undefined ? {} : { original }
}

/** A redirect is recorded only if it stays within the mirror and has no query, which might be a signature. */
function ofReply(site: InspectedSite, { path: recorded, url, headers }: ArrivedSiteFile, isPage: boolean): SiteState {
  const type = TYPES.find(([, pattern]) => pattern.test(headers.get('content-type') ?? ''))?.[0]
  const location = isPage && url.search === '' ? site.pathOf(url) : undefined
  const links = [
    ...(headers.get('link') ?? '').matchAll(/<[^<>?]*\?([^<>]*)>\s*;\s*rel="?(next|prev|first|last)\b/g),
  ].map(([, query = '', relation = '']) => [relation, queryOf(query)])
  return {
    ...(type && { type }),
    ...(/gzip/i.test(headers.get('content-encoding') ?? '') && { isGzip: true }),
    ...(location !== undefined && location !== questionAt(recorded).path && { location }),
    ...(links.length > 0 && { links: Object.fromEntries(links) }),
  }
}

/** Some sites answer every unknown path with a page. */
function readingOnce(upstream: SiteReader): ReadDocument {
  const documents = new Map<string, ReturnType<ReadDocument>>()
  const read = async (href: string) => {
    const reply = await upstream.get(href, undefined, MOST_DOCUMENT_BYTES).catch(ignoreUnreadable)
    return reply && !/^\s*</.test(reply.body.toString('latin1', 0, 256)) ? reply.body : undefined
  }
  return ({ href }) => {
    const document = documents.get(href) ?? read(href)
    documents.set(href, document)
    return document
  }
}

/** An upstream that sends something else has no such document. One that breaks off or is unavailable fails the download. */
function ignoreUnreadable(error: unknown): undefined {
  if (!(error instanceof RegistryError && error.code === 'upstream')) throw error
  // Only zlib notices that a compressed document ends too early.
  if (error.cause instanceof Error && 'code' in error.cause && error.cause.code === 'Z_BUF_ERROR') throw error
}
