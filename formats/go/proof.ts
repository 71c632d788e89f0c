/**
 * The files of a checksum database that the go command reads to verify a module (golang.org/x/mod/sumdb): the module's record with a signed
 * tree head, and the tiles of hashes between the two. This holds for a machine that has seen no other tree head. The go command checks them.
 */
import type { Repository } from '../../protocol/format/repository.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { escapeCase } from './escape.js'

/** The number of hashes in a full tile. */
const FULL = 256
const RECORD_BYTES = 64 * 1024

/** The paths of the files. The tiles follow from the record, so they are left out while the repository lacks that. Throws `upstream`. */
export async function proofOf(
  repository: Repository,
  database: string,
  module: string,
  version: string,
): Promise<string[]> {
  const folder = `sumdb/${database}/`
  const lookup = `${folder}lookup/${escapeCase(module)}@${escapeCase(version)}`
  const paths = [`${folder}supported`, lookup]
  const file = await repository.file(lookup).catch(ignoreUnavailable)
  const bytes = file && (await repository.open(file).catch(ignoreUnavailable))
  if (!bytes) return paths
  const record = (await collect(bytes.read(), RECORD_BYTES)).toString()
  const [id, size] = [/^(\d{1,15})\n/, /\n\ngo\.sum database tree\n(\d{1,15})\n/].map((part) => part.exec(record)?.[1])
  if (id === undefined || size === undefined)
    throw new RegistryError('upstream', `${lookup} is no record of a checksum database`)
  const has = async (path: string) => (await repository.file(path).catch(ignoreUnavailable)) !== undefined
  for (const tile of tilesBetween(Number(id), Number(size))) {
    const [path, full] = [folder + tile, folder + tile.replace(/\.p\/\d+$/, '')]
    // A database may drop a partial tile once it is full. The go command then reads the full one.
    paths.push(path === full || (await has(path)) || !(await has(full)) ? path : full)
  }
  return paths
}

/** On each level of a tree of `size` records: the tile above the record, and the last one if it is partial. */
export function tilesBetween(id: number, size: number): string[] {
  const tiles = new Set<string>()
  for (let level = 0, span = 1; span <= size; level++, span *= FULL) {
    const hashes = Math.floor(size / span)
    for (const index of [Math.floor(id / span / FULL), Math.floor(hashes / FULL)]) {
      const width = hashes - index * FULL
      if (width > 0) tiles.add(`tile/8/${level}/${inFolders(index)}${width < FULL ? `.p/${width}` : ''}`)
    }
  }
  return [...tiles]
}

/** 1234067 becomes 'x001/x234/067'. */
function inFolders(index: number, mark = ''): string {
  const last = mark + String(index % 1000).padStart(3, '0')
  return index < 1000 ? last : `${inFolders(Math.floor(index / 1000), 'x')}/${last}`
}

/** A file that cannot be had is reported when it is looked at itself. */
export function ignoreUnavailable(error: unknown): undefined {
  if (!(error instanceof RegistryError) || error.kind !== 'unavailable') throw error
}
