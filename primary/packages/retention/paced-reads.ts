/**
 * Reads for a job that gives way (protocol/runtime/giving-way.ts). Judging a package reads all its versions several times, and looks up
 * thousands of rows at once, which would hold the main thread, and stand before the lookups of requests.
 */
import type { PackageRecords } from '../../../protocol/format/repository.js'
import type { GivingWay } from '../../../protocol/runtime/giving-way.js'

const LOOKUPS_AT_ONCE = 64

export function pacedRecords(records: PackageRecords, pace: GivingWay): PackageRecords {
  return {
    package: (...asked) => records.package(...asked),
    tags: (...asked) => records.tags(...asked),
    version: pacedLookup(records.version.bind(records), pace),
    async *versions(...asked) {
      for await (const version of records.versions(...asked)) {
        if (pace.isDue) await pace.pause()
        yield version
      }
    },
  }
}

/** Calls run in groups, one after the other, with a pause between two groups. */
export function pacedLookup<A extends unknown[], R>(
  lookUp: (...asked: A) => Promise<R>,
  pace: GivingWay,
): (...asked: A) => Promise<R> {
  let turn = Promise.resolve()
  const group: Promise<R>[] = []
  return (...asked) => {
    if (group.length === LOOKUPS_AT_ONCE) turn = Promise.allSettled(group.splice(0)).then(() => pace.pause())
    const result = turn.then(() => lookUp(...asked))
    group.push(result)
    return result
  }
}
