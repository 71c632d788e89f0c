/** The description of a crate in search results and at GET /api/v1/crates/{crate}. The latter also lists its versions. */

import type { Package, VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { knownCrate } from './known.js'
import { type IndexLine, readLine } from './line.js'
import { type CrateNotes, readNotes } from './notes.js'
import { isNewer, isStable } from './version.js'

const NO_VERSION = '0.0.0'
const MAX_SHOWN = 5000

export async function readCrate(call: RouteCall<{ crate: string }>): Promise<Reply> {
  const entry = await knownCrate(call.repository, call.params.crate)
  const versions = []
  for await (const version of call.repository.versions(entry.name)) {
    versions.push(describeVersion(version, readLine(version.meta)))
    if (versions.length === MAX_SHOWN) break
  }
  const crate = await summaryOf(call, entry, readNotes(entry))
  return json({ crate, versions: versions.reverse() }, 200, { 'cache-control': 'no-store' })
}

export async function summaryOf(
  { repository }: Pick<RouteCall<unknown>, 'repository'>,
  entry: Package,
  notes: CrateNotes | undefined,
) {
  const name = notes?.name ?? entry.name
  const { description = '', homepage, documentation, repository: source, keywords, categories } = notes?.about ?? {}
  return {
    id: name,
    name,
    ...(await highestVersions(repository, entry.name)),
    description,
    homepage: homepage || null,
    documentation: documentation || null,
    repository: source || null,
    keywords: keywords ?? [],
    categories: categories ?? [],
    created_at: entry.created,
    updated_at: entry.modified,
  }
}

/** Ignores yanked versions. A prerelease is the highest only when there is no stable version. */
async function highestVersions(repository: Repository, id: string) {
  let best: string | undefined
  for await (const { meta } of repository.versions(id)) {
    const { vers, yanked } = readLine(meta)
    if (!yanked && (best === undefined || isNewer(vers, best))) best = vers
  }
  return { max_version: best ?? NO_VERSION, max_stable_version: best !== undefined && isStable(best) ? best : null }
}

function describeVersion(
  { publishedAt, files: [file] }: VersionRecord,
  { name, vers, cksum, yanked, fields }: IndexLine,
) {
  return {
    crate: name,
    num: vers,
    yanked,
    checksum: cksum,
    crate_size: file && 'size' in file ? file.size : null,
    rust_version: fields.rust_version ?? null,
    features: { ...asObject(fields.features), ...asObject(fields.features2) },
    links: fields.links ?? null,
    created_at: publishedAt,
    dl_path: `/api/v1/crates/${name}/${encodeURIComponent(vers)}/download`,
  }
}

function asObject(value: unknown): object {
  return typeof value === 'object' && value !== null ? value : {}
}
