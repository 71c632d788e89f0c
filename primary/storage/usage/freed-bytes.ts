/** How many bytes the content store gets back when versions are removed for good. */
import type pg from 'pg'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { Digest, RecordedFile } from '../../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { recordedFiles } from '../../../protocol/registry/retention/retention.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { isAmong } from '../../database/postgres/among.js'

export interface FreedBytesParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'repositories' | 'version'>
  /** Repositories that the reader may see. Only they count as other users of the same bytes. undefined: all. */
  seen?: readonly RepositoryRecord[] | undefined
}

/** The bytes that each step frees. What several steps free together counts for the first of them, what others need for none. */
export async function freedBytes(
  parts: FreedBytesParts,
  scope: string,
  steps: readonly Step[],
): Promise<Map<Step, number>> {
  const [freed = new Map<Step, number>()] = await freedByEach(parts, scope, [steps])
  return freed
}

/** Like `freedBytes` for several removals, each as if it were the only one. */
export async function freedByEach(
  parts: FreedBytesParts,
  scope: string,
  removals: readonly (readonly Step[])[],
): Promise<Map<Step, number>[]> {
  const each = await Promise.all(removals.map((steps) => removedFiles(parts, scope, steps)))
  const digests = new Set(each.flatMap((files) => [...files.values()].flat().map(({ digest }) => digest)))
  const all = await references(parts, [...digests])
  return each.map((files) => freedAmong(files, all))
}

async function removedFiles(
  { metadata }: FreedBytesParts,
  scope: string,
  steps: readonly Step[],
): Promise<Map<Step, RecordedFile[]>> {
  const files = new Map<Step, RecordedFile[]>()
  await Promise.all(
    steps.map(async (step) => {
      if (step.kind !== 'remove') return
      const version = await metadata.version(scope, step.package, step.version)
      files.set(step, version ? recordedFiles(version) : [])
    }),
  )
  return files
}

/** `all`: the number of files that have each digest. */
function freedAmong(files: ReadonlyMap<Step, RecordedFile[]>, all: ReadonlyMap<Digest, number>): Map<Step, number> {
  const going = new Map<Digest, number>()
  for (const { digest } of [...files.values()].flat()) going.set(digest, (going.get(digest) ?? 0) + 1)
  const freed = new Map<Step, number>()
  for (const [step, some] of files) {
    let bytes = 0
    for (const { digest, size } of some) {
      if (all.get(digest) === going.get(digest)) bytes += size
      going.delete(digest)
    }
    freed.set(step, bytes)
  }
  return freed
}

/** Number of files with each digest that were not removed. */
async function references({ pool, metadata, seen }: FreedBytesParts, digests: Digest[]): Promise<Map<Digest, number>> {
  const { rows } = await pool.query<{ digest: Digest; count: string }>({
    name: 'references',
    text: `select digest, count(*) as count from record
           where kind = 'file' and until is null and digest = any($1) and ${isAmong('scope', '$2')} and value::json ->> 'removedAt' is null
           group by digest`,
    values: [digests, (seen ?? metadata.repositories()).map(({ scope }) => scope)],
  })
  return new Map(rows.map(({ digest, count }) => [digest, Number(count)]))
}
