/** One subdir as a client may see it. Its packages are rendered in groups, so a change makes only one piece of each index out of date. */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import { ageHeaders } from '../../protocol/format/age-headers.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Outline, OutlinedPackage } from '../../protocol/format/sections.js'
import { SHELVES, shelfOf } from '../../protocol/registry/kinds/remote/stored-section.js'
import { FEW_ROWS, pace } from '../../protocol/runtime/reading/pace.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { fieldsIn } from '../text/facts.js'
import type { JsonObject } from '../text/json.js'

export type SubdirCall<P = unknown> = RouteCall<{ subdir: string } & P>

export interface PackageGroup {
  /** Identifies the subdir, the packages and their state. */
  key: string
  /** In order of their names. */
  packages(): Promise<NamedPackage[]>
}

export type NamedPackage = readonly [name: string, found: OutlinedPackage]

const AT_ONCE = 8

export function outlineOf({ repository, params }: SubdirCall): Promise<Outline> {
  return repository.outline(`${params.subdir}/`)
}

/** The member `info` of an index. */
export function infoOf({ params: { subdir } }: SubdirCall, { about = '' }: Outline): JsonObject {
  return { subdir, ...fieldsIn(about) }
}

/** The groups are those in which an upstream's packages are stored, so each needs one blob. */
export async function groupsOf(call: SubdirCall, outline: Outline): Promise<PackageGroup[]> {
  let shelves: Promise<string[][]> | undefined
  const packagesOn = async (shelf: number): Promise<NamedPackage[]> => {
    shelves ??= readableNames(call, outline)
    const packages: NamedPackage[] = []
    for (const name of (await shelves)[shelf]?.sort() ?? []) {
      const found = outline.package(name)
      if (found) packages.push([name, found])
    }
    return packages
  }
  const joinedKeys = await pieceOfOutline(call, outline, 'groups', async () => {
    const keys: string[] = []
    for (let shelf = 0; shelf < SHELVES; shelf++) {
      if (pace.isDue) await pace.rest()
      const stamps = (await packagesOn(shelf)).map(([name, { stamp }]) => `${name} ${stamp}`).join('\n')
      keys.push(stamps && sha256(`${call.params.subdir}\n${stamps}`))
    }
    return Buffer.from(keys.join())
  })
  const keys = Buffer.from(joinedKeys).toString().split(',')
  return keys.flatMap((key, shelf) => (key === '' ? [] : { key, packages: () => packagesOn(shelf) }))
}

/** A piece that depends on all packages. It is cached only for clients that may read all of them. */
export function pieceOfOutline(
  call: SubdirCall,
  { stamp }: Outline,
  kind: string,
  render: () => Promise<Uint8Array>,
): Promise<Uint8Array> {
  return call.may('read') ? call.piece(`${kind} ${call.params.subdir} ${stamp}`, render) : render()
}

/** Reads a few packages at a time. */
export async function* versionsOfEach(
  packages: readonly NamedPackage[],
): AsyncGenerator<[name: string, versions: VersionRecord[]], void, undefined> {
  for (let at = 0; at < packages.length; at += AT_ONCE)
    yield* await Promise.all(
      packages
        .slice(at, at + AT_ONCE)
        .map(async ([name, found]): Promise<[string, VersionRecord[]]> => [name, await found.versions()]),
    )
}

/** conda and mamba ask again only after `max-age`, and know no `no-cache`. The registry makes the reply private where it must be. */
export function indexHeaders({ repository, params }: SubdirCall, etag: string): Record<string, string> {
  const freshness = repository.upstream?.freshness(`${params.subdir}/`)
  return {
    etag,
    'content-type': 'application/zstd',
    'cache-control': 'public, max-age=0, must-revalidate',
    ...(freshness?.stale && ageHeaders(freshness)),
  }
}

/** The names on each shelf. */
async function readableNames(call: SubdirCall, outline: Outline): Promise<string[][]> {
  const readsAll = call.may('read')
  const shelves = Array.from({ length: SHELVES }, (): string[] => [])
  let count = 0
  for (const name of outline.names()) {
    if (++count % FEW_ROWS === 0 && pace.isDue) await pace.rest()
    if (readsAll || call.may('read', name)) shelves[shelfOf(name)]?.push(name)
  }
  return shelves
}
