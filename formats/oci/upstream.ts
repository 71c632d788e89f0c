/**
 * Reads other OCI registries as upstreams: manifests by tag or digest, referrers by their subject (the list is recorded as a version that
 * may change), tags as a listing, and blobs as files whose path contains their digest.
 */

import type { DocumentRequest, DocumentSource, LookupResult, UpstreamProtocol } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, parseJson } from '../text/json.js'
import { digestOf, isDigest } from './digest.js'
import { entryOf } from './entry.js'
import { INDEX, MANIFEST_LIMIT, MANIFESTS, parseAcceptedManifest } from './manifest.js'
import { blobPath, blobsOf, isName, isTag, manifestPath } from './name.js'
import { parseReferrerList, parseReferrers, referrerIndex } from './referrer.js'

const BEGINNING = '1970-01-01T00:00:00.000Z'
const TAGS_AT_ONCE = 1000
const MAX_TAGS = 100_000
const REFERRERS = 'referrers/'
const SCHEMA_1 = 'application/vnd.docker.distribution.manifest.v1+'

/** The reference for the list of a manifest's referrers. */
export function referrersReference(subject: string): string {
  return REFERRERS + subject
}

/** The manifest whose referrers a reference lists; undefined for other references. */
export function listedSubject(reference: string): string | undefined {
  return reference.startsWith(REFERRERS) ? reference.slice(REFERRERS.length) : undefined
}

export const upstream: UpstreamProtocol = {
  whereToFind: 'https:// and the host of the registry, such as https://registry.example',
  // Registries in a bucket or behind a proxy may serve images and nothing at /v2/.
  probe: { entry: { paths: [''], pattern: /^\s*(?:\{(?!\s*"errors?")|true|$)/ } },
  isUndated: true,
  listing: {
    ask: (name) => (isName(name) ? { path: `${name}/tags/list?n=${TAGS_AT_ONCE}` } : undefined),
    parse: async (_, document, asking) => {
      const tags = await allTags(document, asking)
      const named = Object.fromEntries([...tags].map((tag) => [tag, '']))
      const isUnconditional = tags.size >= TAGS_AT_ONCE
      return { created: BEGINNING, modified: BEGINNING, meta: '', tags: named, versions: [], isUnconditional }
    },
    packageOf: (path) => /^(.+)\/(?:blobs|manifests|referrers)\/[^/]+$/.exec(path)?.[1],
  },
  lookup: {
    ask: (name, reference) => (isName(name) ? questions(name, reference) : []),
    parse: ({ name, reference }, document, asking) =>
      reference.startsWith(REFERRERS)
        ? referrers(name, reference, document, asking)
        : manifest(name, reference, document, asking.headers),
    versionIn: (headers) => headers.get('docker-content-digest'),
    referenceOf: (path) => {
      const [, name = '', digest = ''] = /^(.+)\/manifests\/([^/]+)$/.exec(path) ?? []
      return isName(name) && isDigest(digest) ? { name, reference: digest } : undefined
    },
    fileOf: (path) => {
      const [, name = '', digest = ''] = /^(.+)\/blobs\/([^/]+)$/.exec(path) ?? []
      if (!isName(name) || !isDigest(digest) || path !== blobPath(name, digest)) return undefined
      const [algorithm, hex = ''] = digest.split(':')
      const promised = algorithm === 'sha512' ? { sha512: hex } : { sha256: hex }
      return { package: blobsOf(name), version: digest, promised }
    },
  },
  tokens: true,
  mutable: (path) => path.includes(`/${REFERRERS}`),
}

/**
 * Registries from before version 1.1 of the specification do not support referrers. There, clients keep the list under a tag (section
 * "Referrers Tag Schema").
 */
export function questions(name: string, reference: string): DocumentRequest[] {
  const subject = listedSubject(reference)
  if (subject === undefined)
    return isDigest(reference) || isTag(reference)
      ? [{ path: `${name}/manifests/${reference}`, headers: { accept: MANIFESTS.join(', ') } }]
      : []
  if (!isDigest(subject)) return []
  const headers = { accept: INDEX }
  const [algorithm = '', hex = ''] = subject.split(':')
  const tag = `${algorithm}-${hex.slice(0, 64)}`
  const paths = [`${name}/referrers/${subject}`, `${name}/manifests/${tag}`]
  return paths.map((path) => ({ path, headers, optional: true }))
}

function manifest(
  name: string,
  reference: string,
  bytes: Uint8Array,
  headers: ReadonlyMap<string, string>,
): LookupResult {
  if (bytes.length > MANIFEST_LIMIT) throw new RegistryError('upstream', 'The upstream’s manifest is too large')
  const type = headers.get('content-type')?.split(';', 1)[0]?.trim().toLowerCase()
  if (type?.startsWith(SCHEMA_1))
    throw new RegistryError('upstream', `The upstream has ${name}:${reference} only in Docker’s obsolete schema 1`)
  const said = headers.get('docker-content-digest') ?? ''
  const version = digestOf(bytes, isDigest(reference) ? reference : said)
  if ((isDigest(reference) && version !== reference) || (isDigest(said) && digestOf(bytes, said) !== said))
    throw new RegistryError(
      'upstream',
      `What the upstream sent as ${name}@${reference} has not the digest that it should`,
    )
  const parsed = parseAcceptedManifest(bytes, type !== undefined && MANIFESTS.includes(type) ? type : undefined)
  const found = { version, path: manifestPath(name, version), bytes, meta: entryOf(parsed, bytes.length) }
  return isDigest(reference) ? found : { ...found, tag: reference }
}

/** Merges all pages into one index, and drops all other fields. */
async function referrers(
  name: string,
  reference: string,
  document: Uint8Array,
  { rest }: DocumentSource,
): Promise<LookupResult | undefined> {
  const manifests = parseReferrerList(document, reference.slice(REFERRERS.length))
  if (!manifests) return undefined
  for await (const page of rest()) manifests.push(...parseReferrers(page))
  const bytes = Buffer.from(referrerIndex(manifests))
  const meta = JSON.stringify({ mediaType: INDEX, size: bytes.length, references: [] })
  return { version: reference, path: `${name}/${reference}`, bytes, meta }
}

/** Some registries cut the list off at the size of a page, and send no link to the next one. They are asked for what follows the last tag. */
async function allTags(first: Uint8Array, source: DocumentSource): Promise<Set<string>> {
  const tags = new Set<string>()
  const add = (document: Uint8Array) => {
    const [page, before] = [tagsIn(document), tags.size]
    for (const tag of page) tags.add(tag)
    if (tags.size > MAX_TAGS) throw new RegistryError('upstream', `The upstream has more than ${MAX_TAGS} tags`)
    return page.length === TAGS_AT_ONCE && tags.size > before ? page.at(-1) : undefined
  }
  let last = add(first)
  for await (const page of source.rest()) {
    add(page)
    last = undefined
  }
  while (last !== undefined) {
    // Where `last` is an opaque mark, a tag is refused, but such registries send links.
    const page = await source.part(new URL(`?n=${TAGS_AT_ONCE}&last=${last}`, source.url).href).catch(ignoreRefusal)
    last = page && add(page)
  }
  return tags
}

function ignoreRefusal(error: unknown): undefined {
  if (!(error instanceof RegistryError && error.kind === 'upstream')) throw error
}

function tagsIn(document: Uint8Array): string[] {
  const listed = parseJson(document, 'The list of tags')
  const tags = isObject(listed) ? (listed.tags ?? []) : undefined
  if (!Array.isArray(tags)) throw new RegistryError('upstream', 'The upstream sent something else than a list of tags')
  return tags.filter((tag): tag is string => typeof tag === 'string' && isTag(tag))
}
