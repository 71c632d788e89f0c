/** Completes the files that a product has listed with facts that only the format's own index has: tags, deprecations, yanks and entries. */

import { LRUCache } from 'lru-cache'
import { z } from 'zod'
import { indexPath } from '../../../../formats/cargo/name.js'
import { formats } from '../../../../formats/index.js'
import { normalName } from '../../../../formats/pypi/name.js'
import { parsePage } from '../../../../formats/pypi/upstream-page.js'
import { eachOf, unreadFile } from '../../../../formats/text/inventory.js'
import { jsonIn, longJsonIn } from '../../../../protocol/runtime/reading/json-in.js'
import { pace } from '../../../../protocol/runtime/reading/pace.js'
import type { SourceAddress, SourceItem } from '../../source.js'
import { refusalOf } from '../../source-http.js'
import { otherRegistry } from '../own-protocol.js'
import { maybe } from './api.js'
import { withChannelRecords } from '../../../../formats/conda/imported-indexes.js'

type VersionFacts = Partial<SourceItem>
/** The keys are the names of the versions' files. */
type PackageFacts = Map<string, VersionFacts>

const KEPT_BYTES = 32 * 1024 * 1024
const loose = z.string().optional().catch(undefined)
const record = z.record(z.string(), z.unknown()).catch({})

export const packument = z.object({ versions: record, time: record, 'dist-tags': record })
const npmVersion = z.object({
  deprecated: loose,
  dist: maybe(z.object({ shasum: loose, integrity: loose, tarball: loose })).catch(undefined),
})
const providerVersions = z.object({
  versions: z.array(
    z.object({
      version: z.string(),
      protocols: z.array(z.string()).catch([]),
      platforms: z.array(z.object({ os: z.string(), arch: z.string() })).catch([]),
    }),
  ),
})
const crateLine = z.object({ name: z.string(), vers: z.string(), yanked: z.boolean().catch(false) })

const INDEXES: Record<
  string,
  { nameIn: RegExp; at(name: string): string; read(body: Buffer, name: string, url: URL): Promise<PackageFacts> }
> = {
  npm: {
    nameIn: /^((?:@[^/]+\/)?[^/]+)\/-\//,
    at: (name) => encodeURIComponent(name).replace('%40', '@'),
    read: npmFacts,
  },
  cargo: { nameIn: /(?<![\w-])([\w-]+?)-\d+\.\d+\.\d[^/]{0,255}\.crate$/, at: indexPath, read: cargoFacts },
  // This is the layout of Nexus. Artifactory marks yanked files with a property.
  pypi: { nameIn: /^packages\/([\w.-]+)\//, at: (name) => `simple/${normalName(name)}/`, read: pypiFacts },
  terraform: {
    nameIn: /^(?:v1\/providers\/)?([\w-]+\/[\w-]+)\/[^/]+\/(?:download\/\w+\/\w+\/)?terraform-provider-[^/]+$/,
    at: (name) => `v1/providers/${name}/versions`,
    read: providerFacts,
  },
}

/** `root`: the address of the repository's index. The files of a package without an index are passed on unchanged. */
export function withIndexFacts(
  { http }: SourceAddress,
  format: string,
  root: string,
  items: AsyncIterable<SourceItem>,
): AsyncIterable<SourceItem> {
  if (format === 'conda') return withChannelRecords(http, items)
  const index = INDEXES[format]
  if (!index) return items
  const known = new LRUCache<string, { facts?: PackageFacts; refusal?: string | undefined; bytes: number }>({
    maxSize: KEPT_BYTES,
    sizeCalculation: ({ bytes }) => Math.min(bytes + 1024, KEPT_BYTES),
    ignoreFetchAbort: true,
    fetchMethod: async (name) => {
      try {
        const reply = await http.get(root + index.at(name))
        if (reply.status !== 200 && reply.status !== 404) throw refusalOf(reply)
        return {
          facts: reply.status === 200 ? await index.read(reply.body, name, reply.url) : new Map(),
          bytes: reply.body.length,
        }
      } catch (error) {
        return { refusal: unreadFile(error, name).refusal, bytes: 0 }
      }
    },
  })
  return eachOf(http, items, async (item): Promise<SourceItem[]> => {
    const name = item.refusal === undefined ? index.nameIn.exec(item.path)?.[1] : undefined
    const file = item.path.slice(item.path.lastIndexOf('/') + 1).toLowerCase()
    const read = name === undefined ? undefined : await known.fetch(name)
    // Without its index, a version would come without its tags, or although it is yanked.
    if (read?.refusal !== undefined) return [{ ...item, refusal: read.refusal, hides: item.path }]
    const facts = read?.facts?.get(file)
    // The product's own digests describe the bytes that it has; a packument repeats what the publisher claimed.
    return [
      {
        ...item,
        ...facts,
        digests: item.digests ?? facts?.digests,
        publishedAt: facts?.publishedAt ?? item.publishedAt,
      },
    ]
  })
}

/** The files of a repository as its format's protocol lists them. */
export async function* protocolItems(place: SourceAddress, format: string, root: string): AsyncIterable<SourceItem> {
  const inventory = await formats.find(({ name }) => name === format)?.inventory?.()
  if (inventory) yield* inventory.files(otherRegistry(place, new URL(root, place.url)))
}

/** One item for each version of a packument, with the name of its tarball at the source. */
export function npmItems(name: string, document: z.output<typeof packument>): { item: SourceItem; tarball: string }[] {
  const tags = Object.entries(document['dist-tags'])
  return Object.entries(document.versions).map(([version, entry]) => {
    const { deprecated, dist } = npmVersion.safeParse(entry).data ?? {}
    const file = `${name.slice(name.indexOf('/') + 1)}-${version}.tgz`
    const sha512 = /sha512-(\S+)/.exec(dist?.integrity ?? '')?.[1] ?? ''
    const item: SourceItem = {
      path: `${name}/-/${file}`,
      digests: { sha1: dist?.shasum ?? '', sha512: Buffer.from(sha512, 'base64').toString('hex') },
      publishedAt: loose.parse(document.time[version]),
      entry: JSON.stringify(entry),
      tags: tags.filter(([, tagged]) => tagged === version).map(([tag]) => tag),
      deprecated: deprecated || undefined,
    }
    return { item, tarball: dist?.tarball?.split('/').at(-1) || file }
  })
}

async function npmFacts(body: Buffer, name: string): Promise<PackageFacts> {
  const document = packument.safeParse(await longJsonIn(body)).data
  const items = document ? npmItems(name, document) : []
  return new Map(
    items.map(({ item: { path, ...facts } }) => [path.slice(path.lastIndexOf('/') + 1).toLowerCase(), facts]),
  )
}

async function cargoFacts(body: Buffer): Promise<PackageFacts> {
  const facts: PackageFacts = new Map()
  for (const entry of body.toString('utf8').split('\n')) {
    if (pace.isDue) await pace.rest()
    const line = crateLine.safeParse(jsonIn(entry)).data
    if (line)
      facts.set(`${line.name}-${line.vers}.crate`.toLowerCase(), { entry, yanked: line.yanked ? '' : undefined })
  }
  return facts
}

async function providerFacts(body: Buffer, name: string): Promise<PackageFacts> {
  const facts: PackageFacts = new Map()
  const start = `terraform-provider-${name.slice(name.indexOf('/') + 1)}`
  for (const { version, protocols, platforms } of providerVersions.safeParse(await longJsonIn(body)).data?.versions ??
    []) {
    if (pace.isDue) await pace.rest()
    const entry = JSON.stringify({ protocols })
    for (const { os, arch } of platforms) facts.set(`${start}_${version}_${os}_${arch}.zip`.toLowerCase(), { entry })
  }
  return facts
}

async function pypiFacts(body: Buffer, name: string, url: URL): Promise<PackageFacts> {
  const { links } = parsePage(normalName(name), body, url)
  return new Map(links.map(({ file, yanked }) => [file.toLowerCase(), { yanked }]))
}
