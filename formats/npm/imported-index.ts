/** What the packument of another registry says about its tarballs: entries, tags, dates and deprecations. */
import { z } from 'zod'
import type { IndexedFiles, PackageIndex } from '../../protocol/format/imported-products.js'
import type { InventoryFile } from '../../protocol/format/inventory.js'
import { longJsonIn } from '../../protocol/runtime/reading/json-in.js'

const loose = z.string().optional().catch(undefined)
const record = z.record(z.string(), z.unknown()).catch({})

export const packument = z.object({ versions: record, time: record, 'dist-tags': record })
const npmVersion = z.object({
  deprecated: loose,
  dist: z.object({ shasum: loose, integrity: loose, tarball: loose }).optional().catch(undefined),
})

export const index: PackageIndex = {
  nameIn: /^((?:@[^/]+\/)?[^/]+)\/-\//,
  at: (name) => encodeURIComponent(name).replace('%40', '@'),
  read: npmFacts,
}

/** One item for each version of a packument, with the name of its tarball at the source. */
export function npmItems(
  name: string,
  document: z.output<typeof packument>,
): { item: InventoryFile; tarball: string }[] {
  const tags = Object.entries(document['dist-tags'])
  return Object.entries(document.versions).map(([version, entry]) => {
    const { deprecated, dist } = npmVersion.safeParse(entry).data ?? {}
    const file = `${name.slice(name.indexOf('/') + 1)}-${version}.tgz`
    const sha512 = /sha512-(\S+)/.exec(dist?.integrity ?? '')?.[1] ?? ''
    const item: InventoryFile = {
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

async function npmFacts(body: Buffer, name: string): Promise<IndexedFiles> {
  const document = packument.safeParse(await longJsonIn(body)).data
  const items = document ? npmItems(name, document) : []
  return new Map(
    items.map(({ item: { path, ...facts } }) => [path.slice(path.lastIndexOf('/') + 1).toLowerCase(), facts]),
  )
}
