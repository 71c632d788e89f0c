/** Reads the documents of a download site that say which files a toolchain has. */
import type { NeededFile } from '../../../protocol/format/lock-file.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { filteredIndex } from '../site/filtered-index.js'
import { stateOf } from '../site/provider.js'

/** Rust's list of components has about a megabyte. */
const MOST_BYTES = 8 * 1024 * 1024

/** The text that a client would get. undefined: the repository has no such file. */
export async function textAt(repository: Repository, path: string): Promise<string | undefined> {
  const file = await repository.file(path)
  if (!file) return undefined
  const state = await stateOf(repository, file)
  const filtered = state && (await filteredIndex(repository, file, state))
  return filtered ?? Buffer.from(await collect((await repository.open(file)).read(), MOST_BYTES)).toString()
}

export function needed(path: string, ...sums: string[]): NeededFile {
  return { name: path, path, sums }
}

/** The paths that the site has, of those that only some sites do. Throws `unavailable` where that is not known. */
export async function ifOffered(repository: Repository, paths: readonly string[]): Promise<NeededFile[]> {
  const found = await Promise.all(paths.map((path) => repository.fileOrArrival(path)))
  return paths.flatMap((path, at) => (found[at] ? needed(path) : []))
}
