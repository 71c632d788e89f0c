/**
 * Finds addresses for a load test in a registry: small files, and the documents of their packages. Only local repositories are used, so
 * that the test never reaches an upstream.
 */
import { formats } from '../../formats/index.js'
import { isIndexSet } from '../../protocol/contract/records/packages.js'
import type { Format } from '../../protocol/format/format.js'
import type { Client } from '../client.js'
import { usageError } from '../exit-code.js'

export interface LoadAddress {
  /** With the registry's own path, if it has one. */
  path: string
  headers: Record<string, string>
  kind: 'file' | 'document'
}

export interface FoundAddresses {
  repositories: number
  addresses: LoadAddress[]
}

const MOST_REPOSITORIES = 200
const MOST_FILES = 10_000
/** Larger files measure the network. */
const LARGEST_BYTES = 1024 * 1024

/** `keys`: the repositories to use. Default: a choice of all that the client may read. */
export async function findAddresses(client: Client, keys: readonly string[] | undefined): Promise<FoundAddresses> {
  const all = await client.all('GET /repositories', { query: { limit: 1000 } })
  const local = all.filter(({ repo_type: type }) => type === 'local')
  const wrong = keys?.find((key) => !local.some((repository) => repository.key === key))
  if (wrong !== undefined) throw usageError(`${wrong} is no local repository that you can see`)
  const step = Math.ceil(local.length / MOST_REPOSITORIES)
  const chosen = local.filter(({ key }, place) => (keys ? keys.includes(key) : place % step === 0))
  const found: LoadAddress[][] = []
  for (const { key, format } of chosen) {
    const known = formats.find(({ name }) => name === format)
    found.push(await addressesIn(client, key, known, Math.ceil(MOST_FILES / chosen.length)))
  }
  return { repositories: found.filter(({ length }) => length > 0).length, addresses: found.flat() }
}

async function addressesIn(
  client: Client,
  key: string,
  format: Format | undefined,
  limit: number,
): Promise<LoadAddress[]> {
  const base = new URL(`${client.url}/repository/${encodeURIComponent(key)}/`)
  const query = { limit: Math.min(limit, 1000) }
  const files = await client.all('GET /repositories/{key}/artifacts', { key, query }, limit)
  const hasOnlyIndexes = files.length < limit && files.every((file) => isIndexSet(file.package))
  if (hasOnlyIndexes) return []
  const addresses = files.flatMap(({ path, size }): LoadAddress[] => {
    const encoded = path.split('/').map(encodeURIComponent).join('/')
    return size <= LARGEST_BYTES ? [{ path: base.pathname + encoded, headers: {}, kind: 'file' }] : []
  })
  for (const name of new Set(files.map((file) => file.package))) {
    const document = format && documentOf(format, name, base)
    if (document) addresses.push(document)
  }
  return addresses
}

/** Cairn speaks each ecosystem's protocol, so a document is where Cairn itself would ask an upstream for it. */
function documentOf({ upstream, root }: Format, name: string, repository: URL): LoadAddress | undefined {
  const folder = upstream?.root ?? root
  const base = folder === undefined ? repository : new URL(`${folder}/`, repository)
  // Some formats add the usual folder of their indexes only to an address without a path.
  const asked = upstream?.listing?.locate ? undefined : upstream?.listing?.ask(name, new URL('/', base))
  const url = asked && URL.canParse(asked.path, base.href) ? new URL(asked.path, base) : undefined
  if (!url?.href.startsWith(repository.href)) return undefined
  return { path: url.pathname + url.search, headers: asked?.headers ?? {}, kind: 'document' }
}
