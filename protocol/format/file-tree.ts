/** For versions whose parts are recorded under hashes, although people know them by names (`Composition.treeOf`). */

import type { Manifest } from '../contract/records/packages.js'
import type { NamedPart } from './composition.js'
import type { Format } from './format.js'

/** undefined: the format's files are known by their paths. */
export function fileTreeOf(format: Format | undefined, version: Manifest): NamedPart[] | undefined {
  return format?.parts?.composition?.treeOf?.(version)
}

/** The size of a whole download, also while the files are quarantined or have not been fetched. */
export function treeBytes(format: Format | undefined, version: Manifest): number | undefined {
  return fileTreeOf(format, version)?.reduce((sum, { size }) => sum + size, 0)
}

/** Adds their names to recorded files. Files with equal bytes share one record. */
export function withNames<T extends { path: string }>(
  files: readonly T[],
  tree: readonly NamedPart[] = [],
): (T & { names?: string[] })[] {
  const known = new Map(files.map(({ path }): [string, string[]] => [path, []]))
  for (const { path, name } of tree) known.get(path)?.push(name)
  return files.map((file) => {
    const names = known.get(file.path)
    return names?.length ? { ...file, names } : file
  })
}
