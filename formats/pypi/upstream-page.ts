/**
 * Parses a project's page from another index, JSON (PEP 691, 700) or HTML (PEP 503), into a list of links with their attributes: yanks (PEP
 * 592), core metadata (PEP 658, 714) and provenance (PEP 740), and the status of the project (PEP 792).
 */

import type { PromisedHashes } from '../../protocol/contract/records/files.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type HtmlTag, htmlTags } from '../text/html-tags.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { linkFrom } from '../text/link.js'
import { plausibleTime } from '../text/time.js'
import { isSpecifier } from './metadata.js'
import { normalName } from './name.js'
import { writeStatus } from './status.js'

export interface PageLink {
  file: string
  /** Without the fragment. */
  url: URL
  promised: PromisedHashes
  /** Hashes of algorithms that only clients check, if the page has no others. */
  unchecked: Record<string, string> | undefined
  /** In bytes. */
  size: number | undefined
  /** ISO 8601. */
  uploaded: string | undefined
  requiresPython: string | undefined
  /** The reason; may be ''. */
  yanked: string | undefined
  /** SHA-256 of the core metadata, or true when the metadata exists but its hash is not stated. */
  metadata: string | true | undefined
  provenance: URL | undefined
}

interface Page {
  links: PageLink[]
  /** The text that `writeStatus` returns. */
  status: string
}

/** Several times the largest number of any project. */
const MAX_LINKS = 100_000

/** `address`: the URL of the page. Links without a valid URL are skipped. Throws `invalid` and `upstream`. */
export function parsePage(name: string, document: Uint8Array, address: URL): Page {
  const text = new TextDecoder().decode(document)
  return /^\s*\{/.test(text) ? readJson(name, text, address) : readHtml(name, text, address)
}

function readJson(name: string, text: string, address: URL): Page {
  const page = parseJson(text, "The upstream's page")
  // Installers read only the files, whose own names tell their project.
  if (
    !isObject(page) ||
    !Array.isArray(page.files) ||
    normalName(String(page.name ?? (page.files[0] && name))) !== name
  )
    throw new RegistryError('upstream', `The upstream's page is not about ${name}`)
  if (isObject(page.meta)) checkApi(page.meta['api-version'])
  checkCount(page.files)
  const status = isObject(page['project-status']) ? page['project-status'] : {}
  return {
    links: page.files.flatMap((entry) => (isObject(entry) ? (jsonLink(entry, address) ?? []) : [])),
    status: writeStatus(status.status, status.reason),
  }
}

function jsonLink(entry: JsonObject, address: URL): PageLink | undefined {
  const url = linkFrom(address, entry.url)
  if (!url || typeof entry.filename !== 'string') return undefined
  return {
    file: entry.filename,
    url,
    ...hashesOf(entry.hashes),
    size: Number.isSafeInteger(entry.size) && Number(entry.size) >= 0 ? Number(entry.size) : undefined,
    uploaded: plausibleTime(entry['upload-time']),
    requiresPython: specifier(entry['requires-python']),
    yanked: entry.yanked === true ? '' : typeof entry.yanked === 'string' ? reason(entry.yanked) : undefined,
    metadata: coreMetadata(entry['core-metadata'] ?? entry['dist-info-metadata'] ?? entry['data-dist-info-metadata']),
    provenance: linkFrom(address, entry.provenance),
  }
}

const TAGS = new Set(['a', 'base', 'meta'])
const DISTRIBUTION = /\.(?:whl|zip|egg|exe|msi|rpm|tar|tgz|tbz|gz|bz2|xz)$/i
/** Indexes and web servers put these words on a page without files. */
const HEADING = /\b(?:links for|simple index|index of|directory listing|not found)\b/i
/** The characters of a page in which the heading is looked for. */
const TOP = 64 * 1024

function readHtml(name: string, text: string, address: URL): Page {
  const links: PageLink[] = []
  const said = new Map<string, string>()
  const [word = name] = name.split('-')
  let base: URL | undefined
  let hasFiles = false
  for (const tag of htmlTags(text, TAGS)) {
    checkCount(links)
    if (tag.name === 'a') {
      // A flat page is read once for each project, and most of its links are those of others.
      if (
        hasFiles &&
        decoded(tag.attributes.get('href') ?? '')
          ?.toLowerCase()
          .includes(word) === false
      )
        continue
      const [link] = htmlLink(tag, base ?? address) ?? []
      if (link) links.push(link)
      hasFiles ||= DISTRIBUTION.test(link?.file ?? '')
    } else if (tag.name === 'base') base ??= linkFrom(address, tag.attributes.get('href'))
    else said.set(tag.attributes.get('name') ?? '', tag.attributes.get('content') ?? '')
  }
  const api = said.get('pypi:repository-version')
  checkApi(api)
  if (api === undefined && !hasFiles && !isEmptyList(name, text.slice(0, TOP)))
    throw new RegistryError('upstream', `The upstream sent a web page that does not list the files of ${name}`)
  return { links, status: writeStatus(said.get('pypi:project-status'), said.get('pypi:project-status-reason')) }
}

/**
 * Tells a project without files from a page about maintenance or a sign-in. A virtual repository that took such a page for an empty list
 * would serve another member's project of the same name.
 */
function isEmptyList(name: string, page: string): boolean {
  const text = page.replace(/<[^<>]*>/g, ' ')
  if (HEADING.test(text)) return true
  return !/<script/i.test(page) && text.split(/\s+/).every((word) => word === '' || normalName(word) === name)
}

/** The names of the distributions that a page of any projects links to. */
export function distributionsOn(document: Uint8Array, address: URL): string[] {
  const files: string[] = []
  for (const tag of htmlTags(new TextDecoder().decode(document), TAGS)) {
    checkCount(files)
    const [link] = (tag.name === 'a' && htmlLink(tag, address)) || []
    if (link && DISTRIBUTION.test(link.file)) files.push(link.file)
  }
  return files
}

function htmlLink({ attributes }: HtmlTag, base: URL): [PageLink] | undefined {
  const href = attributes.get('href')
  const url = linkFrom(base, href)
  const file = url && decoded(url.pathname.slice(url.pathname.lastIndexOf('/') + 1))
  if (!url || file === undefined) return undefined
  const yanked = attributes.get('data-yanked')
  const core = attributes.get('data-core-metadata') ?? attributes.get('data-dist-info-metadata')
  return [
    {
      file,
      url,
      ...hashesOf(hashesIn(href?.slice(href.indexOf('#') + 1))),
      size: undefined,
      uploaded: plausibleTime(attributes.get('data-upload-time')),
      requiresPython: specifier(attributes.get('data-requires-python')),
      yanked: yanked === undefined ? undefined : reason(yanked),
      metadata: core === 'true' ? true : core === undefined ? undefined : coreMetadata(hashesIn(core)),
      provenance: linkFrom(base, attributes.get('data-provenance')),
    },
  ]
}

function checkCount({ length }: readonly unknown[]): void {
  if (length > MAX_LINKS) throw new RegistryError('upstream', `The upstream's page has more than ${MAX_LINKS} links`)
}

/** Another major version of the API may mean anything (PEP 629). */
function checkApi(version: unknown): void {
  if (version !== undefined && !/^1(?:\.|$)/.test(String(version)))
    throw new RegistryError('upstream', 'The upstream speaks another version of the simple index')
}

const HEX_LENGTH = { sha256: 64, sha512: 128, sha1: 40, md5: 32 }

const OTHER_ALGORITHM = /^(?:sha224|sha384|sha3_\d{3}|blake2[bs])$/

function hashesOf(hashes: unknown): Pick<PageLink, 'promised' | 'unchecked'> {
  const promised = promisedBy(hashes)
  const others = Object.entries(isObject(hashes) && Object.keys(promised).length === 0 ? hashes : {})
    .map(([name, hex]) => [name, String(hex)] as const)
    .filter(([name, hex]) => OTHER_ALGORITHM.test(name) && /^[0-9a-f]{32,128}$/.test(hex))
  return { promised, unchecked: others.length === 0 ? undefined : Object.fromEntries(others) }
}

function promisedBy(hashes: unknown): PromisedHashes {
  const promised: PromisedHashes = {}
  if (!isObject(hashes)) return promised
  for (const name of ['sha256', 'sha512', 'sha1', 'md5'] as const) {
    const hex = hashes[name]
    if (typeof hex === 'string' && hex.length === HEX_LENGTH[name] && /^[0-9a-f]+$/i.test(hex))
      promised[name] = hex.toLowerCase()
  }
  return promised
}

/** Parses 'sha256=…', the notation in URL fragments and HTML attributes. */
function hashesIn(text = ''): JsonObject {
  return Object.fromEntries(
    text.split('&').map((part) => [part.slice(0, part.indexOf('=')), part.slice(part.indexOf('=') + 1)]),
  )
}

function coreMetadata(said: unknown): string | true | undefined {
  if (said === true) return true
  return isObject(said) && Object.keys(said).length > 0 ? (promisedBy(said).sha256 ?? true) : undefined
}

function specifier(value: unknown): string | undefined {
  return typeof value === 'string' && isSpecifier(value) ? value : undefined
}

const MAX_REASON = 2000

function reason(text: string): string {
  return text.slice(0, MAX_REASON)
}

function decoded(segment: string): string | undefined {
  try {
    return decodeURIComponent(segment)
  } catch {
    return undefined
  }
}
