/**
 * Finds the documents about a package from an upstream's packages.json, in all the ways that Composer 2 knows:
 *
 *     packages, includes                   the entries are in packages.json itself, or in files that it names
 *     metadata-url, providers-lazy-url     each package has a document at an address that follows from its name
 *     providers, provider-includes         lists of hashes, which `providers-url` makes into addresses
 *
 * Everything here throws `upstream` for an index that cannot be used.
 */

import type { DocumentSource } from '../../protocol/format/upstream.js'
import { isOutage } from '../../protocol/registry/kinds/checks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { matches } from '../../protocol/runtime/glob.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { isObject, type JsonObject, stringIn, stringsIn } from '../text/json.js'
import { summarizeIndex } from './composer-metadata.reader.js'
import { hashIn, INDEX, IndexSummary } from './index-summary.js'

type IndexSource = Pick<DocumentSource, 'base' | 'read'>

export const ROOT = 'packages.json'
const ROOT_SECONDS = 600
/** The longest time for which a new name, or a new hash of a package, may go unnoticed. */
const NEWS_SECONDS = 60
/** The packages of one update are read from one state of a file that has them all. */
const UPDATE_SECONDS = 10
/** A file that is named with its hash does not change. */
const FOR_EVER = Number.POSITIVE_INFINITY
const MOST_INCLUDES = 200

/** The address of the package's document, which may still have `%package%` in it. */
export async function locate(source: IndexSource, name = '', maxAgeSeconds = NEWS_SECONDS): Promise<URL> {
  const { base } = source
  const known = await readRoot(source)
  const root = hasHashes(known) ? await readRoot(source, maxAgeSeconds) : known
  if (root.find('packages', name) !== undefined) return new URL(ROOT, base)
  const hash = await providerHash(source, root, name)
  if (hash === undefined) return templateIn(root.fields, base) ?? new URL(ROOT, base)
  const template = stringIn(root.fields['providers-url'])
  return addressIn(template.replaceAll('%package%', name).replaceAll('%hash%', hash), base)
}

/** Spares an upstream that lists its names the question about any other. While it is away, its last list counts. */
export async function lacks(source: IndexSource, name: string, maxAgeSeconds = NEWS_SECONDS): Promise<boolean> {
  const last = await readIndex(source, ROOT, FOR_EVER)
  if (!last || isOffered(last, name, source.base)) return false
  const root = await readRoot(source, Math.min(maxAgeSeconds, NEWS_SECONDS)).catch((error: unknown) => {
    if (isOutage(error)) return last
    throw error
  })
  if (isOffered(root, name, source.base)) return false
  if (hasHashes(root)) return (await providerHash(source, root, name)) === undefined
  return (await includesWith(source, root, name, Math.min(maxAgeSeconds, NEWS_SECONDS))).length === 0
}

/** What packages.json says about one package. undefined: the document is another one. */
export async function excerpt(
  name: string,
  document: URL,
  source: IndexSource,
  maxAgeSeconds = UPDATE_SECONDS,
): Promise<Uint8Array | undefined> {
  if (document.href !== new URL(ROOT, source.base).href) return undefined
  const recentSeconds = Math.min(maxAgeSeconds, UPDATE_SECONDS)
  const root = await readRoot(source, recentSeconds)
  // The parser then finds the included files as recent as packages.json.
  await includesWith(source, root, name, recentSeconds)
  return root.excerpt(name)
}

/** The included files that have the package. Composer joins all of them. `maxAgeSeconds` concerns those that are named without a hash. */
export async function includesWith(
  source: IndexSource,
  root: IndexSummary,
  name: string,
  maxAgeSeconds = NEWS_SECONDS,
): Promise<IndexSummary[]> {
  if (hasHashes(root) || templateIn(root.fields, source.base)) return []
  const found = []
  for await (const index of included(source, root, 'includes', maxAgeSeconds))
    if (index.find('packages', name) !== undefined) found.push(index)
  return found
}

/** The hash of the package's document, which may be ''. undefined: no list of hashes has the name. A later list wins. */
export async function providerHash(source: IndexSource, root: IndexSummary, name: string): Promise<string | undefined> {
  if (!hasHashes(root)) return undefined
  let hash = root.find('providers', name)
  for await (const index of included(source, root, 'provider-includes', NEWS_SECONDS))
    hash = index.find('providers', name) ?? hash
  return hash
}

export async function readRoot(source: IndexSource, maxAgeSeconds = ROOT_SECONDS): Promise<IndexSummary> {
  const root = await readIndex(source, ROOT, maxAgeSeconds)
  if (root) return root
  throw new RegistryError('upstream', `The upstream has no ${ROOT}, or wants credentials for it`)
}

/** The address of the documents of packages, with `%package%` in it. undefined: the upstream has its packages in another way. */
export function templateIn(fields: JsonObject, base: string): URL | undefined {
  const template = stringIn(fields['metadata-url'] || fields['providers-lazy-url'])
  if (template.includes('%package%')) return addressIn(template, base)
  if (template === '' && (fields['providers-url'] || fields.packages || fields.includes)) return undefined
  throw new RegistryError('upstream', `The upstream's ${ROOT} has neither a metadata-url nor packages`)
}

export function summaryOf(index: Uint8Array, { withEntries = false } = {}): Promise<Uint8Array> {
  return summarizeIndex(index, withEntries, { client: 'upstreams' }).catch((cause: unknown) => {
    const isUnreadable = cause instanceof RegistryError && ['invalid', 'too_large'].includes(cause.kind)
    throw isUnreadable ? new RegistryError('upstream', cause.message, { cause }) : cause
  })
}

/** `hash`: the SHA-256 that the upstream names for the document. Nexus names none. */
export function requireHash(document: Uint8Array, hash: string): void {
  if (hash !== '' && sha256(document) !== hash)
    throw new RegistryError('upstream', `A document of the upstream does not match its hash in ${ROOT}`)
}

/** Whether the package is in packages.json itself, or Composer would ask the template for it. */
function isOffered(root: IndexSummary, name: string, base: string): boolean {
  const { fields } = root
  if (root.find('packages', name) !== undefined) return true
  return templateIn(fields, base) !== undefined && (isAvailable(root, name) ?? true)
}

/** undefined: packages.json does not say which names the upstream has. */
export function isAvailable(root: IndexSummary, name: string): boolean | undefined {
  const { fields } = root
  const patterns = stringsIn(fields['available-package-patterns'])
  if (!fields['metadata-url'] || (!fields['available-packages'] && patterns.length === 0)) return undefined
  return root.find('available-packages', name) !== undefined || patterns.some((one) => matches(one.toLowerCase(), name))
}

function hasHashes({ fields }: IndexSummary): boolean {
  return Boolean(fields['providers-url']) && !fields['metadata-url']
}

/** The files that an index names in a field, each followed by those that it names itself. */
async function* included(
  source: IndexSource,
  parent: IndexSummary,
  field: 'includes' | 'provider-includes',
  maxAgeSeconds: number,
  budget = new Budget(INDEX, { 'included files': MOST_INCLUDES }),
): AsyncGenerator<IndexSummary, void, undefined> {
  const named = parent.fields[field]
  for (const [path, about] of Object.entries(isObject(named) ? named : {})) {
    budget.spend('included files')
    const hash = hashIn(about, field === 'includes' ? 'sha1' : 'sha256')
    const url = addressIn(`./${path.replaceAll('%hash%', hash)}`, source.base).href
    // Composer compares only the hashes of providers. The fragment makes a file with a new hash a new document.
    const expected = field === 'includes' ? '' : hash
    const index = await readIndex(source, `${url}#${hash}`, hash === '' ? maxAgeSeconds : FOR_EVER, expected)
    if (!index) throw new RegistryError('upstream', `The upstream lacks a file that its ${ROOT} includes`)
    yield index
    yield* included(source, index, field, maxAgeSeconds, budget)
  }
}

async function readIndex(
  { read }: IndexSource,
  path: string,
  maxAgeSeconds: number,
  hash = '',
): Promise<IndexSummary | undefined> {
  const summary = await read(path, maxAgeSeconds, async (document) => {
    requireHash(document, hash)
    return summaryOf(document, { withEntries: true })
  })
  return summary && new IndexSummary(summary)
}

/** Composer encodes the dollar sign, because some proxies stumble over it. */
function addressIn(written: string, base: string): URL {
  const url = URL.canParse(written, base) ? new URL(written.replace('$', '%24'), base) : undefined
  if (url && /^https?:$/.test(url.protocol)) return url
  throw new RegistryError('upstream', `The upstream's ${ROOT} has an address that Cairn cannot follow`)
}
