/** Leaves the releases that rules withhold out of an index whose preset knows it, so that clients choose the newest allowed one. */
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { questionAt, recordedPath } from '../../../protocol/format/site-question.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import type { ProvidedState } from './provider.js'

/** Node's index has a tenth of this. The files of a larger one are still judged when a client asks for them. */
const MOST_BYTES = 4 * 1024 * 1024

/** undefined: the index stays as it is. */
export async function filteredIndex(
  repository: Repository,
  file: FileRecord,
  { member: { screen }, site, isGzip }: ProvidedState,
): Promise<string | undefined> {
  const { path } = questionAt(file.path)
  const filter = site.preset.filter?.(site.atHost(path))
  if (!screen || !filter || isGzip || file.size > MOST_BYTES) return undefined
  const folder = path.slice(0, path.lastIndexOf('/') + 1)
  // No release is younger than the index that names it.
  const indexMs = Date.parse(file.upstreamAt || file.publishedAt)
  const isAllowed = (named: string, date: string | undefined) => {
    const target = URL.canParse(named) ? site.pathOf(new URL(named)) : folder + named
    const name = target && recordedPath({ path: target, query: '' })
    const ms = Math.min(Date.parse(date ?? ''), indexMs)
    const publishedAt = Number.isNaN(ms) ? '' : new Date(ms).toISOString()
    return !name || !screen.judge({ package: name, version: '', publishedAt, files: [], meta: '' })
  }
  const text = Buffer.from(await collect((await repository.open(file)).read(), MOST_BYTES)).toString()
  const filtered = filter(text, (paths, date) => paths.every((named) => isAllowed(named, date)))
  return filtered === text ? undefined : filtered
}
