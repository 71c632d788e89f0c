/**
 * Changes a package on the basis of what it holds: reads it, lets the caller decide on the steps, and commits them. When another writer
 * was faster, it waits for its turn (writers-line.ts), then reads and decides again. Every other refusal goes to the caller at once.
 * Callers receive their files beforehand, so a slow upload keeps nobody waiting.
 */

import type { Position, Step } from '../../contract/records/changes.js'
import type { Package, VersionKey } from '../../contract/records/packages.js'
import type { RouteCall } from '../../format/route.js'
import { RegistryError } from '../../runtime/errors.js'
import { WritersLines } from './writers-line.js'

/** Each attempt that fails means that another writer succeeded. A server handles fewer uploads than this at the same time. */
const ATTEMPTS = 1000
const OVERTAKEN = Symbol('overtaken')
const lines = new WritersLines()

/** Codes of refusals that another writer may have caused since the package was read. */
const CAUSED_BY_WRITERS: ReadonlySet<string> = new Set(['conflict', 'path_taken', 'missing'])

export interface PackageChange {
  steps: Step[]
  /** The steps are refused when the package has changed in any way since it was read. Default: true. */
  isLocked?: boolean
  /** Versions that the steps rely on: without them the steps are refused. */
  present?: readonly VersionKey[]
}

export interface PackageReading {
  package: Package | undefined
  /** If these steps are refused too, the caller gets an error. */
  isLastAttempt: boolean
}

/**
 * `decide` returns undefined when there is nothing to change; the result is then undefined as well. `alsoRead`: other packages whose
 * changes can make the steps outdated.
 */
export async function changePackage(
  call: Pick<RouteCall<unknown>, 'repository' | 'principal' | 'target'>,
  name: string,
  decide: (reading: PackageReading) => Promise<PackageChange | undefined>,
  alsoRead: readonly string[] = [],
): Promise<Position | undefined> {
  const read = () => Promise.all([name, ...alsoRead].map((each) => call.repository.package(each)))
  let attempts = 0
  const attempt = async (): Promise<Position | undefined | typeof OVERTAKEN> => {
    const before = await read()
    const change = await decide({ package: before[0], isLastAttempt: ++attempts === ATTEMPTS })
    if (!change) return undefined
    const { steps, isLocked = true, present } = change
    const lock = isLocked ? { package: name, last: before[0]?.last ?? 0 } : undefined
    try {
      return await call.target().commit(steps, call.principal, lock, present)
    } catch (error) {
      if (!(error instanceof RegistryError && CAUSED_BY_WRITERS.has(error.code))) throw error
      const after = await read()
      if (after.every((one, i) => one?.last === before[i]?.last)) throw error
      return OVERTAKEN
    }
  }
  const key = lineOf({ scope: call.repository.record.scope, package: name })
  let result = await lines.first(key, attempt)
  while (result === OVERTAKEN) {
    if (attempts === ATTEMPTS)
      throw new RegistryError('unavailable', `Others keep changing ${name}; try again`, { retryAfter: 1, code: 'busy' })
    result = await lines.again(key, attempt)
  }
  return result
}

export interface ScopedPackage {
  scope: string
  package: string
}

/** For writers that change several packages at once: runs a further attempt while the other writers of these packages wait. */
export function inTurn<T>([first, ...others]: readonly ScopedPackage[], attempt: () => Promise<T>): Promise<T> {
  return first ? lines.again(lineOf(first), () => inTurn(others, attempt)) : attempt()
}

function lineOf({ scope, package: name }: ScopedPackage): string {
  return `${scope}\0${name}`
}
