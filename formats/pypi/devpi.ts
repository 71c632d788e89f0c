/**
 * Lists the indexes of devpi by its JSON views. Its simple pages mix in what an index inherits, which may be the whole public index, and
 * they have no dates.
 */
import type { InventoryFile, OtherRegistry, OtherRepository } from '../../protocol/format/inventory.js'
import { fieldsOf } from '../text/inventory.js'
import { isObject, type JsonObject, stringIn, stringsIn } from '../text/json.js'
import { linkFrom } from '../text/link.js'
import { normalName } from './name.js'

const JSON_VIEW = { headers: { accept: 'application/json' } }

/** The address is that of the server, of a user, or of one index. undefined: it is no devpi. */
export async function devpiIndexes(registry: OtherRegistry): Promise<OtherRepository[] | undefined> {
  const url = new URL(registry.url.href.replace(/\+simple\/$/, ''))
  const { type, result } = await view(registry, url)
  if (type === 'indexconfig') return [repositoryOf(url, result)]
  if (type === 'userconfig') return indexesOf(url, result)
  if (type !== 'list:userconfig') return undefined
  return Object.entries(result).flatMap(([name, user]) => indexesOf(new URL(`./${name}/`, url), user))
}

/** The projects of the index itself. undefined: it is no index of devpi. */
export async function devpiProjects(registry: OtherRegistry): Promise<string[] | undefined> {
  if (registry.url.pathname.endsWith('/simple/')) return undefined
  const { type, result } = await view(registry, registry.url)
  return type === 'indexconfig' ? stringsIn(result.projects) : undefined
}

export async function devpiFiles(registry: OtherRegistry, name: string): Promise<InventoryFile[]> {
  const { result } = await view(registry, new URL(`${encodeURIComponent(name)}?ignore_bases=1`, registry.url))
  return Object.values(result).flatMap((version) =>
    objectsIn(isObject(version) ? version['+links'] : undefined).flatMap((link): InventoryFile[] => {
      const url = linkFrom(registry.url, link.href)
      if (!url || link.rel === 'toxresult') return []
      const path = `${normalName(name)}/${decodeURIComponent(url.pathname.replace(/^.*\//, ''))}`
      if (link.rel !== 'releasefile') return [{ path, refusal: 'Cairn does not host documentation beside a project' }]
      const [hash = '', sum] = stringIn(link.hash_spec).split('=')
      const digests = isObject(link.hashes) ? { sha256: stringIn(link.hashes.sha256) } : { [hash]: sum }
      return [{ path, location: url.href, digests, publishedAt: uploadTime(link) }]
    }),
  )
}

/** A time is a list from the year to the second, in UTC. */
function uploadTime({ log }: JsonObject): string | undefined {
  const when = objectsIn(log).findLast(({ what }) => what === 'upload')?.when
  const [year, month = 1, ...rest] = Array.isArray(when) ? when.map(Number) : []
  const ms = Date.UTC(year ?? Number.NaN, month - 1, ...rest)
  return Number.isNaN(ms) ? undefined : new Date(ms).toISOString()
}

function indexesOf(user: URL, config: unknown): OtherRepository[] {
  const indexes = isObject(config) && isObject(config.indexes) ? Object.entries(config.indexes) : []
  return indexes.flatMap(([name, index]) => (isObject(index) ? [repositoryOf(new URL(`./${name}/`, user), index)] : []))
}

function repositoryOf(url: URL, { type, bases, mirror_url, remote_url }: JsonObject): OtherRepository {
  const name = url.pathname.split('/').slice(-3, -1).join('/')
  if (type === 'mirror' || type === 'remote') return { url, name, upstream: stringIn(mirror_url ?? remote_url) }
  const inherited = stringsIn(bases).join(', ')
  const loss = `It inherits from ${inherited}; a virtual repository over them does the same here`
  return { url, name, losses: inherited === '' ? [] : [loss] }
}

/** With a slash at the end, devpi answers with a page for installers. */
async function view(registry: OtherRegistry, url: URL): Promise<{ type: unknown; result: JsonObject }> {
  const { type, result } = await fieldsOf(await registry.document(url.href.replace(/\/$/, ''), JSON_VIEW))
  return { type, result: isObject(result) ? result : {} }
}

function objectsIn(value: unknown): JsonObject[] {
  return Array.isArray(value) ? value.filter(isObject) : []
}
