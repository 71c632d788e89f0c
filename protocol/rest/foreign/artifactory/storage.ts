/** GET /api/storage/KEY/PATH: describes a file or a folder, or with a parameter its properties, its files or its newest file. */

import type { Reply } from '../../../http/reply.js'
import { requireLook } from '../../../registry/access/refusal.js'
import { RegistryError } from '../../../runtime/errors.js'
import { type ForeignCall, refuseOtherParameters } from '../call.js'
import { laidOutReply } from '../layout.js'
import { withOlderHashes } from './checksums.js'
import { fileInfo, itemInfo, itemsIn, type StoredItem, storageUrl } from './items.js'
import { propertyListsIn } from './property-lists.js'

const PARAMETERS = [
  'properties',
  'lastModified',
  'list',
  'deep',
  'depth',
  'listFolders',
  'includeRootPath',
  'mdTimestamps',
]

export async function readStorage(call: ForeignCall): Promise<Reply> {
  const { query, base, scan } = call
  refuseOtherParameters(
    query,
    PARAMETERS,
    'Downloads are counted at /api/v1/repositories/KEY/statistics, and "cairn grant list" shows rights',
  )
  const item = await requireItem(call)
  const { repository, path, file, date } = item
  const uri = storageUrl(base, repository.name, path)
  if (query.has('properties'))
    return laidOutReply({ properties: await propertiesOf(item, query.get('properties')), uri })
  if (query.has('lastModified')) {
    const newest = file ? item : await newestIn(item)
    return laidOutReply({ uri: storageUrl(base, repository.name, newest.path), lastModified: newest.date })
  }
  if (query.has('list')) return scan.budget.listReply('files', fileList(item, query), () => ({ uri, created: date }))
  if (file) return laidOutReply(fileInfo(base, repository.name, await withOlderHashes(call, repository, file)))
  return scan.budget.listReply('children', childrenOf(item), () => itemInfo(base, repository.name, path, date))
}

/** The file or folder that the request's path names. Throws `missing`, in the words that clients look for. */
export async function requireItem({ scan, rest, parts, principal }: ForeignCall): Promise<StoredItem> {
  const [name = '', ...segments] = rest.split('/')
  const [repository, path] = [scan.named(name), segments.join('/')]
  if (path === '') return { repository, path, file: undefined, date: repository.record.createdAt }
  const file = await repository.file(path)
  if (file) return { repository, path, file, date: file.publishedAt }
  for await (const { publishedAt: date } of repository.files([`${path}/`])) return { repository, path, file, date }
  requireLook(parts.gate, principal, repository.record, path)
  throw new RegistryError('missing', 'Unable to find item')
}

async function propertiesOf({ repository, file }: StoredItem, names: string | null): Promise<object> {
  const all = file ? propertyListsIn(await repository.entryOf(file)) : []
  const wanted = all.filter(([name]) => !names || names.split(',').includes(name))
  if (wanted.length === 0) throw new RegistryError('missing', 'No properties could be found.')
  return Object.fromEntries(wanted)
}

async function newestIn(folder: StoredItem): Promise<StoredItem> {
  let newest = folder
  for await (const item of itemsIn(folder.repository, [prefixOf(folder)], false))
    if (!newest.file || item.date >= newest.date) newest = item
  return newest
}

async function* childrenOf(folder: StoredItem): AsyncGenerator<object> {
  for await (const { name, file } of folder.repository.children(prefixOf(folder)))
    yield { uri: `/${file ? name : name.slice(0, -1)}`, folder: !file }
}

async function* fileList(folder: StoredItem, query: URLSearchParams): AsyncGenerator<object> {
  if (folder.file) throw new RegistryError('invalid', `Only a folder can be listed, and ${folder.path} is a file`)
  const numberIn = (name: string) => {
    const given = query.get(name) ?? '0'
    if (!/^\d{1,4}$/.test(given)) throw new RegistryError('invalid', `"${name}" must be a whole number`)
    return Number(given)
  }
  const depth = numberIn('deep') ? numberIn('depth') || Number.POSITIVE_INFINITY : 1
  const prefix = prefixOf(folder)
  const entryOf = ({ path, file, date }: StoredItem) => ({
    uri: `/${path.slice(prefix.length)}`,
    size: file?.size ?? -1,
    lastModified: date,
    folder: !file,
    sha1: file?.hashes.sha1,
    sha2: file?.digest,
  })
  if (numberIn('includeRootPath')) yield entryOf(folder)
  for await (const item of itemsIn(folder.repository, [prefix], numberIn('listFolders') > 0))
    if (item.path.startsWith(prefix) && item.path.slice(prefix.length).split('/').length <= depth) yield entryOf(item)
}

function prefixOf({ path }: StoredItem): string {
  return path === '' ? '' : `${path}/`
}
