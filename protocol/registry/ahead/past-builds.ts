/**
 * The primary's memory of what builds asked for: for each repository, the paths of successful requests in their order. It knows no formats
 * and no callers. It is only a source of guesses, so it is small, forgets the builds that were of use least recently, and may be lost.
 */
import { LRUCache } from 'lru-cache'
import { isLearnable, MOST_PATHS } from '../../contract/wire/builds.js'

/** Where a running build gets its guesses from, and leaves what it has learned: `PastBuilds`, or the primary as a node sees it. */
export interface BuildMemory {
  /** The paths of the past build that asked for the last of `recent`, and for most of the others. Empty: there is none. */
  recall(scope: string, recent: readonly string[]): Promise<readonly string[]>
  learn(scope: string, paths: readonly string[]): Promise<void>
}

/** A build with fewer requests gains nothing from guesses. */
export const FEWEST_PATHS = 4
export const MOST_RECENT = 16
/** Characters of all paths, and of those of one repository, which are searched for each question. */
const [ALL_CHARACTERS, SCOPE_CHARACTERS] = [8_000_000, 2_000_000]
/** A new build takes the place of an earlier one if it has this share of its paths. */
const SAME_SHARE = 0.9

export class PastBuilds implements BuildMemory {
  /** The builds of each scope, the newest first. A build is one text with a line break before and after each path, which needs far less memory than a set. */
  readonly #builds = new LRUCache<string, string[]>({ maxSize: ALL_CHARACTERS, sizeCalculation: charactersOf })
  /** Rises whenever a build is learned. */
  revision = 0

  /** `saved`: what `toJSON` returned. */
  constructor(saved: readonly (readonly [scope: string, builds: string[]])[] = []) {
    for (const [scope, builds] of saved) this.#builds.set(scope, builds)
  }

  async recall(scope: string, recent: readonly string[]): Promise<readonly string[]> {
    const builds = this.#builds.get(scope) ?? []
    const lines = recent.slice(-MOST_RECENT).map((path) => `\n${path}\n`)
    const last = lines.pop()
    let [best, mostShared] = ['', -1]
    for (const build of builds) {
      if (last === undefined || !build.includes(last)) continue
      const shared = lines.filter((line) => build.includes(line)).length
      if (shared > mostShared) [best, mostShared] = [build, shared]
      if (shared === lines.length) break
    }
    if (best === '') return []
    this.#builds.set(scope, [best, ...builds.filter((build) => build !== best)])
    return pathsOf(best)
  }

  async learn(scope: string, all: readonly string[]): Promise<void> {
    const paths = new Set(all.filter(isLearnable).slice(0, MOST_PATHS))
    if (paths.size < FEWEST_PATHS) return
    const builds = [`\n${[...paths].join('\n')}\n`]
    let characters = charactersOf(builds)
    for (const earlier of this.#builds.get(scope) ?? []) {
      if (isMostlyIn(earlier, paths)) continue
      characters += earlier.length
      if (characters > SCOPE_CHARACTERS) break
      builds.push(earlier)
    }
    this.#builds.set(scope, builds)
    this.revision++
  }

  /** The repository that was used last comes last. */
  toJSON(): [scope: string, builds: string[]][] {
    return [...this.#builds.entries()].reverse()
  }
}

function pathsOf(build: string): string[] {
  return build.slice(1, -1).split('\n')
}

function isMostlyIn(build: string, paths: ReadonlySet<string>): boolean {
  const allowedStrangers = (paths.size * (1 - SAME_SHARE)) / SAME_SHARE
  let [shared, strangers] = [0, 0]
  for (let at = 1; at < build.length && strangers <= allowedStrangers;) {
    const end = build.indexOf('\n', at)
    if (paths.has(build.slice(at, end))) shared++
    else strangers++
    at = end + 1
  }
  return strangers <= allowedStrangers && shared >= SAME_SHARE * (shared + strangers)
}

function charactersOf(builds: readonly string[]): number {
  return builds.reduce((sum, build) => sum + build.length, 1)
}
