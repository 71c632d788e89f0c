/** Ways to read another registry that the inventories of several formats share (protocol/format/inventory.ts). */
import { RegistryError } from '../../protocol/errors.js'
import type { InventoryRequest, OtherDocument, OtherRegistry } from '../../protocol/format/inventory.js'
import type { DocumentSource } from '../../protocol/format/upstream.js'
import { jsonIn } from '../../protocol/runtime/json-in.js'
import { isObject, type JsonObject } from './json.js'

const MAX_PAGES = 100_000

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
export function fieldsOf(document: OtherDocument | undefined): JsonObject {
  const value = document && jsonIn(document.body.toString('utf8'))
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
    const [, link] = /<([^>]+)>[^,]*;\s*rel="?next\b/.exec(page.headers.get('link') ?? '') ?? []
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

/** Lets the parsers of remote repositories read a document of the registry. They ask for the same side documents again and again. */
export function documentSources(registry: OtherRegistry): (document: OtherDocument) => DocumentSource {
  const beside = new Map<string, Promise<OtherDocument | undefined>>()
  return ({ url, headers }) => ({
    base: registry.url.href,
    url: url.href,
    headers,
    read: async (path) => {
      if (!beside.has(path)) beside.set(path, registry.document(path))
      return (await beside.get(path))?.body
    },
    async *rest() {},
    part: async (address) => (await requireDocument(registry, new URL(address, url))).body,
  })
}
