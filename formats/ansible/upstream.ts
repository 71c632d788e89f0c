/**
 * Reads Galaxy, Automation Hub, Pulp and other Cairn repositories as upstreams. Their lists of versions have pages, and only a further
 * document for each version tells its dependencies and its checksum.
 */

import type {
  DocumentSource,
  FileLocator,
  FindRecordedEntry,
  LocatedFile,
  UpstreamListing,
  UpstreamProtocol,
} from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { linkFrom } from '../text/link.js'
import { factsIn } from './facts.js'
import { collectionPath, isName, parseArchivePath, parseDescriptionPath } from './names.js'
import { offersOf } from './upstream-offers.js'
import { readList } from './upstream-pages.js'
import { locateApi } from './upstream-root.js'
import { entryOf, readVersionDocument, VERSION_DOCUMENT_BYTES } from './version-document.reader.js'

const BEGINNING = '1970-01-01T00:00:00.000Z'

export const upstream: UpstreamProtocol = {
  whereToFind: 'It is the url in a section [galaxy_server.NAME] of ansible.cfg',
  probe: { entry: { paths: ['api/', ''], pattern: /"available_versions"/, isRequired: () => true } },
  listing: {
    locate: locateApi,
    ask: (name, api) => (isName(name) ? { path: `${listAddress(api, name)}?limit=100` } : undefined),
    parse,
    packageOf: (path) => (parseArchivePath(path) ?? parseDescriptionPath(path))?.package,
    unlisted: (path) => parseDescriptionPath(path)?.version,
  },
  locateFile,
  factsIn,
  mutable: isDescription,
  describesVersion: isDescription,
}

function isDescription(path: string): boolean {
  return parseDescriptionPath(path) !== undefined
}

async function parse(
  name: string,
  document: Uint8Array,
  source: DocumentSource,
  recorded?: FindRecordedEntry,
): Promise<UpstreamListing> {
  const { listed, hasPages } = await readList(document, source)
  // Galaxy redirects every request for a short path, so the address at which the list has arrived saves a request for each version.
  const arrivedAt = new URL('.', source.url).href
  const folder = arrivedAt.endsWith('/versions/') ? arrivedAt : listAddress(await locateApi(source), name)
  const { read, needsEntry } = source
  const { versions, isComplete } = await offersOf(listed, { name, folder, read, needsEntry, recorded })
  const created = versions.find(({ publishedAt }) => publishedAt !== '')?.publishedAt ?? BEGINNING
  return { created, modified: '', meta: '', tags: {}, versions, isUnconditional: hasPages || !isComplete }
}

/** The address of an archive may be signed and expire, so it is read when the archive is needed. */
async function locateFile(path: string, source: FileLocator): Promise<LocatedFile | undefined> {
  const wanted = parseArchivePath(path) ?? parseDescriptionPath(path)
  if (!wanted) return undefined
  const address = `${listAddress(await locateApi(source), wanted.package)}${wanted.version}/`
  const reply = await source.get(address, undefined, VERSION_DOCUMENT_BYTES)
  if (!reply) return undefined
  const document = await readVersionDocument(reply.body, wanted, { client: 'upstreams' })
  const { download_url, artifact } = document
  if (isDescription(path)) return { url: reply.url, content: JSON.stringify(entryOf(document)) }
  const url = linkFrom(new URL(reply.url), download_url)
  if (url) return { url: url.href, promised: { sha256: artifact.sha256 } }
  throw new RegistryError('upstream', `The upstream names no usable address for ${wanted.package} ${wanted.version}`)
}

function listAddress(api: URL, name: string): string {
  return `${api.href}${collectionPath(name)}versions/`
}
