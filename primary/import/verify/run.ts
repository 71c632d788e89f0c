/** What the steps of one verification share. */
import { eachOf } from '../../../formats/text/inventory.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RequestTarget } from '../../../protocol/registry/serving/resolver.js'
import type { ImportParts } from '../parts.js'
import type { ImportPlan } from '../plan.js'
import type { ClientView } from '../sources/client-views.js'
import type { VerifyFindings } from './findings.js'
import type { Side } from './sides.js'

export interface VerifyRun {
  parts: ImportParts
  plan: ImportPlan
  findings: VerifyFindings
  signal: AbortSignal
  /** The running old registry. undefined: the source is a folder, and no address was given. */
  old: { url: URL; view: ClientView } | undefined
  /** The administrator who has started the run. */
  administrator: { principal: Principal; cairn: Side }
  /** The reference comes first, if there is one. */
  callers: readonly VerifyCaller[]
  /** The most files and packages to examine in each repository. */
  sample: number
  /** Files whose checksums the source lists are not downloaded from it. */
  trustsChecksums: boolean
  asksToPublish: boolean
  /** What a GET for the URL means to Cairn; undefined: no repository. */
  resolve(url: URL): RequestTarget | undefined
}

/** Somebody in whose name both registries are asked. */
export interface VerifyCaller {
  name: string
  source: Side
  cairn: Side
  /**
   * undefined for the reference, which compares contents instead of rights: it asks the source with the import's account, and Cairn as the
   * administrator.
   */
  principal: Principal | undefined
}

const PAGE = 500

/** Works on as many values at once as the plan allows requests. Returns false if there are more than `most` values. */
export async function forEach<T>(
  { plan }: VerifyRun,
  values: Iterable<T> | AsyncIterable<T>,
  most: number,
  work: (value: T) => Promise<unknown>,
): Promise<boolean> {
  let count = 0
  let failure: { error: unknown } | undefined
  async function* limited(): AsyncGenerator<T, void, undefined> {
    try {
      for await (const value of values) {
        if (++count > most) return
        yield value
      }
    } catch (error) {
      // The work that has begun ends first.
      failure = { error }
    }
  }
  await eachOf(plan.limits, limited(), (value) => work(value).then(() => [])).next()
  if (failure) throw failure.error
  return count <= most
}

export async function* allPages<T>(
  page: (request: { after?: string; limit: number }) => Promise<T[]>,
  keyOf: (row: T) => string,
): AsyncGenerator<T, void, undefined> {
  let rows = await page({ limit: PAGE })
  for (let last = rows.at(-1); last !== undefined; last = rows.at(-1)) {
    yield* rows
    rows = await page({ after: keyOf(last), limit: PAGE })
  }
}
