/** For versions whose parts are recorded under hashes, although people know them by names (`Composition.treeOf`). */

import type { Manifest } from '../contract/records/packages.js'
import { pace } from '../runtime/reading/pace.js'
import type { NamedPart } from './composition.js'
import type { Format } from './format.js'

const PAGE_PARTS = 1000

/** undefined: the format's files are known by their paths. */
export function fileTreeOf(format: Format | undefined, version: Manifest): NamedPart[] | undefined {
  return format?.parts?.composition?.treeOf?.(version)
}

/** The same tree in pages, with pauses between them. A format without trees has no page. */
export async function* treePages(
  format: Pick<Format, 'parts'> | undefined,
  version: Manifest,
): AsyncGenerator<NamedPart[], void, undefined> {
  const { composition } = format?.parts ?? {}
  let page: NamedPart[] = []
  for (const part of composition?.lazyTreeOf?.(version) ?? composition?.treeOf?.(version) ?? []) {
    if (page.push(part) < PAGE_PARTS) continue
    yield page
    page = []
    if (pace.isDue) await pace.rest()
  }
  if (page.length > 0) yield page
}

/** The parts of the tree that are among these files. undefined: the format's files are known by their paths. */
export async function treeAmong(
  format: Format | undefined,
  version: Manifest,
  files: readonly { path: string }[],
): Promise<NamedPart[] | undefined> {
  if (!format?.parts?.composition?.treeOf) return undefined
  const paths = new Set(files.map(({ path }) => path))
  const parts: NamedPart[] = []
  for await (const page of treePages(format, version)) parts.push(...page.filter(({ path }) => paths.has(path)))
  return parts
}

/** The size of a whole download, also while the files are quarantined or have not been fetched. */
export async function treeBytes(format: Format | undefined, version: Manifest): Promise<number | undefined> {
  if (!format?.parts?.composition?.treeOf) return undefined
  let bytes = 0
  for await (const page of treePages(format, version)) for (const { size } of page) bytes += size
  return bytes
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
