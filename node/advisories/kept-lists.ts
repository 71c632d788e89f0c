/**
 * The advisories of a node. It fetches each list like any other blob, and keeps a copy outside its cache, where nothing evicts it. After a
 * restart it uses the copies before it serves anything, also if the log names newer lists that it cannot get. The lists are pinned in the
 * cache as well, since peers and a primary that has lost them are served from there.
 *
 *     <data>/advisories/<source>      the list's record in JSON, a line break, and its bytes
 */
import { mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { formats } from '../../formats/index.js'
import type { ImportedList } from '../../protocol/contract/records/advisories.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import { errorFields, type Logger } from '../../protocol/process/observe/log.js'
import { KnownAdvisories } from '../../protocol/registry/advisories/known.js'
import { AdvisoryLists } from '../../protocol/registry/advisories/lists.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import type { Cache } from '../../protocol/stores/cache/cache.js'
import type { MetadataState } from '../../protocol/stores/metadata/state.js'
import type { NodeBlobs } from '../cache/blobs.js'
import { machineDisk } from '../disk/machine-disk.js'

export interface NodeAdvisoriesParts {
  state: MetadataState
  blobs: Pick<NodeBlobs, 'open' | 'take'>
  cache: Pick<Cache, 'has' | 'pin' | 'unpin'>
  nowMs: () => number
  log: Logger
  life: Lifetime
}

/** `lists.start` of the result begins to fetch what the copies lack. */
export async function openAdvisories(data: string, parts: NodeAdvisoriesParts): Promise<KnownAdvisories> {
  const { state, blobs, cache, nowMs, log, life } = parts
  const folder = join(data, 'advisories')
  const warn = (sentence: string, source: string) => (error: unknown) =>
    log.warn({ source, ...errorFields(error) }, sentence)
  const keep = async (source: string, list: ImportedList, bytes: Buffer) => {
    await mkdir(folder, { recursive: true })
    await machineDisk.replace(join(folder, source), [Buffer.from(`${JSON.stringify(list)}\n`), bytes])
  }
  const pinned = new Map<string, Digest>()
  const pin = (source: string, digest: Digest | undefined) => {
    const before = pinned.get(source)
    if (before) cache.unpin(before)
    if (digest) cache.pin(digest)
    if (digest) pinned.set(source, digest)
    else pinned.delete(source)
  }
  state.onChange((change) => {
    if (change.kind === 'access' && change.subject === 'advisorySource' && !change.record) pin(change.id, undefined)
  })
  const lists = new AdvisoryLists({
    metadata: state,
    read: async (source, list) => {
      const bytes = await collect((await blobs.open(list.blob, FLEET)).read(undefined, life.ending), list.blob.size)
      pin(source, list.blob.digest)
      await keep(source, list, bytes).catch(warn('a list of advisories is used, but was not kept on disk', source))
      return bytes
    },
    onError: (error, source) => warn('the newest list of advisories could not be fetched', source)(error),
    ending: life.ending,
  })
  const useCopy = async (source: string) => {
    const path = join(folder, source)
    if (!state.access('advisorySource', source)) return rm(path)
    const { list, bytes } = parseCopy(await readFile(path))
    lists.hold(source, list, bytes)
    pin(source, list.blob.digest)
    if (!cache.has(list.blob.digest)) await blobs.take(singleChunk(bytes), bytes.length)
  }
  for (const source of await readdir(folder).catch(() => []))
    await useCopy(source).catch(warn('the copy of a list of advisories cannot be used', source))
  return new KnownAdvisories({ lists, metadata: state, nowMs }, formats)
}

function parseCopy(copy: Buffer): { list: ImportedList; bytes: Buffer } {
  const end = copy.indexOf('\n')
  const list = JSON.parse(copy.toString('utf8', 0, end)) as ImportedList
  const bytes = copy.subarray(end + 1)
  if (sha256(bytes) !== list.blob.digest) throw new RegistryError('corrupt', 'Its bytes are damaged')
  return { list, bytes }
}
