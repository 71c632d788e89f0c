/** Ways to read another registry that the inventories of several formats share (protocol/format/inventory.ts). */

import type { InventoryFile, InventoryRequest, OtherDocument, OtherRegistry } from '../../protocol/format/inventory.js'
import type { DocumentSource } from '../../protocol/format/upstream.js'
import { unpackList } from '../../protocol/registry/kinds/unpack-list.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { longJsonIn } from '../../protocol/runtime/reading/json-in.js'
import { isObject, type JsonObject } from './json.js'
import { isoTime } from './time.js'

const MAX_PAGES = 100_000
const PLAIN = { 'accept-encoding': 'identity' }

/** Throws `upstream` if the document does not exist. */
export async function requireDocument(
  registry: OtherRegistry,
  address: string | URL,
  request?: InventoryRequest,
): Promise<OtherDocument> {
  const document = await registry.document(address, request)
  if (document) return document
  throw new RegistryError('upstream', `The source has no ${new URL(address, registry.url).pathname}`)
}

/** Empty for anything but a JSON object. */
export async function fieldsOf(document: OtherDocument | undefined): Promise<JsonObject> {
  const value = document && (await longJsonIn(document.body))
  return isObject(value) ? value : {}
}

/** A document and those that follow it (Link with rel="next", RFC 8288). Nothing if the first one does not exist. */
export async function* pagesFrom(
  registry: OtherRegistry,
  address: string | URL,
  request?: InventoryRequest,
): AsyncGenerator<OtherDocument, void, undefined> {
  let page = await registry.document(address, request)
  for (let count = 1; page; count++) {
    yield page
    const [, link] = /<([^<>]+)>[^,<]*;\s*rel="?next\b/.exec(page.headers.get('link') ?? '') ?? []
    if (link === undefined) return
    const next = URL.canParse(link, page.url.href) ? new URL(link, page.url) : page.url
    if (next.href === page.url.href || count >= MAX_PAGES)
      throw new RegistryError('upstream', `The pages of ${page.url.pathname} at the source do not end`)
    // Behind a proxy, registries name their inner address.
    page = await requireDocument(registry, new URL(next.pathname + next.search, page.url), request)
  }
}

/** Works on as many values at once as the registry allows, and yields the results in order. */
export async function* eachOf<T, R>(
  { requests }: Pick<OtherRegistry, 'requests'>,
  values: Iterable<T> | AsyncIterable<T>,
  work: (value: T) => Promise<R[]>,
): AsyncGenerator<R, void, undefined> {
  const running: Promise<R[]>[] = []
  for await (const value of values) {
    const task = work(value)
    // The failure is thrown when the task's turn comes.
    task.catch(() => undefined)
    if (running.push(task) >= requests) yield* (await running.shift()) ?? []
  }
  for (const task of running) yield* await task
}

/** Whether the registry answered 500, as it does for a file that it has lost. A proxy whose registry is down answers otherwise. */
export function isInternalError({ code, message }: RegistryError): boolean {
  return code === 'upstream_passing' && message.endsWith(' 500')
}

/**
 * The entry for an index or manifest that the registry refuses or has lost, so that the listing can go on. `hides`: how the paths of its
 * files begin. Throws the error again if the whole registry is unavailable.
 */
export function unreadFile(error: unknown, path: string, hides = ''): InventoryFile {
  if (!(error instanceof RegistryError) || (error.kind === 'unavailable' && !isInternalError(error))) throw error
  return { path, hides, refusal: `Its index or manifest could not be read. ${error.message}` }
}

/** The entry for something that the registry lists, although it has no index of it. `hides`: as in `unreadFile`. */
export function withoutIndex(path: string, hides = ''): InventoryFile {
  return { path, hides, refusal: 'The source lists it, but does not say which files it has' }
}

/** `eachOf` for packages. One whose index cannot be read is refused alone. */
export function eachPackage(
  registry: OtherRegistry,
  names: Iterable<string>,
  filesOf: (name: string) => Promise<InventoryFile[]>,
): AsyncIterable<InventoryFile> {
  return eachOf(registry, names, (name) => filesOf(name).catch((error: unknown) => [unreadFile(error, name)]))
}

/** Lets the parsers of remote repositories read a document of the registry. They ask for the same side documents again and again. */
export function documentSources(registry: OtherRegistry): (document: OtherDocument) => DocumentSource {
  const beside = new Map<string, Promise<Uint8Array | undefined>>()
  return ({ url, headers }) => ({
    base: registry.url.href,
    url: url.href,
    headers,
    read: async (path, _, summarize = async (body) => body) => {
      if (!beside.has(path))
        beside.set(
          path,
          registry.document(path).then((found) => found && summarize(found.body)),
        )
      return beside.get(path)
    },
    async *rest() {},
    part: async (address) => (await requireDocument(registry, new URL(address, url))).body,
  })
}

/** Adds what the server tells about each file whose index lacks its date or its size. */
export function withFileTimes(
  registry: OtherRegistry,
  files: Iterable<InventoryFile> | AsyncIterable<InventoryFile>,
): AsyncIterable<InventoryFile> {
  return eachOf(registry, files, async (file) => {
    if ((file.publishedAt && file.size !== undefined) || file.location === undefined) return [file]
    // The download will tell what is wrong with the file.
    const head = await registry.document(file.location, { method: 'HEAD', headers: PLAIN }).catch(() => undefined)
    const modified = head?.headers.get('last-modified')
    const size = Number(head?.headers.get('content-length')) || undefined
    return [
      { ...file, size: file.size ?? size, publishedAt: file.publishedAt ?? isoTime(modified), revision: modified },
    ]
  })
}

/** The text of a list that may be compressed, as its name says. */
export function listText(registry: OtherRegistry, path: string): AsyncIterable<Uint8Array> {
  return unpackList(path, { size: 0, source: 'upstream', read: () => registry.stream(path) })
}

/** The values of an option such as `suites=stable,testing`. */
export function optionList({ options }: Pick<OtherRegistry, 'options'>, name: string): string[] {
  return (options[name] ?? '').split(/[\s,]+/).filter((value) => value !== '')
}

/** All names from a search that answers in pages. It ends with the first page that has no new name. */
export async function searchAll(page: (found: number, pages: number) => Promise<string[]>): Promise<Set<string>> {
  const names = new Set<string>()
  for (let pages = 0; pages < MAX_PAGES; pages++) {
    const before = names.size
    for (const name of await page(before, pages)) names.add(name)
    if (names.size === before) return names
  }
  throw new RegistryError('upstream', "The pages of the source's search do not end")
}

/** A path as clients write it in a URL. Gitea's routes, for one, do not match an encoded `@`. */
export function urlPath(path: string): string {
  return path.split('/').map(encodeURIComponent).join('/').replaceAll('%40', '@')
}
