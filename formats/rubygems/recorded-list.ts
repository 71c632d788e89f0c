/** Makes a list of all gems from the records of a repository, without the primary. */
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { Repository } from '../../protocol/format/repository.js'
import { usableVersions } from '../../protocol/registry/kinds/usable.js'
import { entriesOf, headOf } from './lists.js'

const PAGE = 1000
const packed = promisify<Uint8Array, Buffer>(gzip)

/** undefined: there are no gems. */
export async function recordedList(repository: Repository, path: string): Promise<Buffer | undefined> {
  const entries: (string | Uint8Array)[] = []
  for await (const name of namesIn(repository)) {
    // The versions of an upstream's gem may not be known here.
    const versions = await usableVersions(repository, name, ['forbidden', 'unavailable'])
    for (const { list, content } of versions.length > 0 ? entriesOf(versions) : [])
      if (list === path) entries.push(content)
  }
  if (entries.length === 0) return undefined
  const list = Buffer.concat([headOf(path, entries.length), ...entries].map((part) => Buffer.from(part as string)))
  return path.endsWith('.gz') ? packed(list) : list
}

export async function* namesIn(repository: Repository): AsyncGenerator<string, void, undefined> {
  for (let after = ''; ;) {
    const page = await repository.packages({ limit: PAGE, after })
    for (const { name } of page) yield name
    const last = page.at(-1)
    if (!last || page.length < PAGE) return
    after = last.name
  }
}
