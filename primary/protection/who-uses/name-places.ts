/** Finds out which of some names are in use as far as the caller may see, and gives a few examples of where. */
import type pg from 'pg'
import type { z } from 'zod'
import type { usedNameShape } from '../../../protocol/rest/shapes/who-uses.js'
import { type DependencyRelation, type Occurrence, occurrencesOf } from './dependency-table.js'
import type { SavedLockFiles } from './lock-files.js'
import type { ResemblingName } from './used-names.js'
import { readVisibleRows, type UseVisibility } from './visibility.js'

export interface NamePlaceParts {
  pool: Pick<pg.Pool, 'query'>
  lockFiles: Pick<SavedLockFiles, 'naming'>
}

export type UsedName = z.input<typeof usedNameShape>

const RELATIONS: readonly DependencyRelation[] = ['is', 'contains', 'needs']
const NAMES_AT_ONCE = 20
/** The names that are looked up for one answer, whether the caller may see them or not. */
const MOST_TRIED = 2000
/** The examples of each kind, and the rows that they are taken from. */
const [EXAMPLES, ROWS] = [3, 20]
/** A package may have thousands of versions. The further ones are read only if the caller may see none of so many. */
const FIRST_OCCURRENCES = 100

/** Returns the first `limit` names that are in use. `hasMore`: further ones are in use, or were not tried. */
export async function namesInUse(
  { pool, lockFiles }: NamePlaceParts,
  visibility: UseVisibility,
  names: readonly ResemblingName[],
  limit: number,
): Promise<{ used: UsedName[]; hasMore: boolean }> {
  const used: UsedName[] = []
  for (let at = 0; at < Math.min(names.length, MOST_TRIED); at += NAMES_AT_ONCE) {
    const some = names.slice(at, at + NAMES_AT_ONCE)
    const keys = some.map(({ key }) => key)
    const occurrences = (
      await Promise.all(RELATIONS.map((kind) => occurrencesOf(pool, keys, kind, FIRST_OCCURRENCES)))
    ).flat()
    const locked = (await lockFiles.naming(keys)).filter(visibility.seesLockFile)
    for (const { key, format, name, likeness } of some) {
      const placesOf = async (kind: DependencyRelation) => {
        const first = occurrences.filter((one) => one.key === key && one.kind === kind)
        const found = await examplesAmong(pool, visibility, first)
        if (found.length > 0 || first.length < FIRST_OCCURRENCES) return found
        return examplesAmong(pool, visibility, await occurrencesOf(pool, [key], kind))
      }
      const places = {
        stored_in: await placesOf('is'),
        inside: await placesOf('contains'),
        needed_by: await placesOf('needs'),
        locked_in: examples(locked.flatMap((file) => (file.key === key ? file.name : []))),
      }
      if (Object.values(places).every(({ length }) => length === 0)) continue
      if (used.length === limit) return { used, hasMore: true }
      used.push({ format, package: name, likeness, ...places })
    }
  }
  return { used, hasMore: names.length > MOST_TRIED }
}

/** The repositories that store a package, or the packages that contain or need it. */
async function examplesAmong(
  pool: NamePlaceParts['pool'],
  visibility: UseVisibility,
  occurrences: readonly Occurrence[],
): Promise<string[]> {
  const { found } = await readVisibleRows(pool, visibility, occurrences, ROWS, ({ kind, details }, repository) =>
    kind === 'is' ? repository.key : details.shown.package,
  )
  return examples(found)
}

function examples(all: readonly string[]): string[] {
  return [...new Set(all)].slice(0, EXAMPLES)
}
