/** The rules in a repository's record: which versions may not be used yet or at all, and how names are looked up. */
import { createHash } from 'node:crypto'
import type { RepositoryRules } from '../../contract/records/repositories.js'
import type { Grammar } from '../../format/grammar.js'
import { firstOf, type ReasonSource, type VersionJudge } from '../../format/reason.js'
import { Memo } from '../../runtime/memo.js'
import { blockJudge } from './block.js'
import { DAY_MS, exceptionsIn, minimumAgeJudge, namesPackage } from './minimum-age.js'
import type { VersionRange } from './range.js'
import { enforcedBlocks } from './review.js'

/** What the rules say about a package name. */
interface NameRules {
  reserved: boolean
  merged: boolean
  blocks: VersionJudge | undefined
  /** Blocks and the minimum age. */
  all: VersionJudge | undefined
}

/** In bytes, with the judges. */
const NAME_RULES_BYTES = 250

export class RuleSet implements ReasonSource {
  /** Identifies the rules and their repository. */
  readonly digest: string
  readonly #key: string
  readonly #rules: RepositoryRules
  readonly #grammar: Grammar
  readonly #blocks: { name: string | undefined; judge: VersionJudge }[]
  readonly #exceptions: (name: string) => VersionRange[]
  readonly #about = new Memo<NameRules>(NAME_RULES_BYTES)

  /** Throws `invalid` for a malformed rule. */
  constructor(key: string, rules: RepositoryRules, grammar: Grammar = {}) {
    this.#key = key
    this.#rules = rules
    this.#grammar = grammar
    this.digest = createHash('sha256')
      .update(JSON.stringify([key, rules]))
      .digest('base64url')
      .slice(0, 8)
    this.#blocks = enforcedBlocks(rules).map((block) => ({
      name: block.isUnderAnyName ? undefined : block.name,
      judge: blockJudge(key, block, grammar),
    }))
    this.#exceptions = exceptionsIn(rules.cooldownExceptions, grammar)
  }

  reserves(name: string): boolean {
    return this.#of(name).reserved
  }

  blockedDigests(name: string): string[] {
    return this.#rules.blocked.flatMap(({ name: glob, versions = '', digest }) => {
      if (glob === undefined || !namesPackage(glob, name, this.#grammar)) return []
      return digest === undefined ? (versions.match(/sha\d{3}:[0-9a-f]{64,128}/g) ?? []) : [`sha256:${digest}`]
    })
  }

  /** Whether all members of a virtual repository show their versions of this name. */
  merges(name: string): boolean {
    return this.#of(name).merged
  }

  about(name: string, ageMs = 0): VersionJudge | undefined {
    const { blocks, all } = this.#of(name)
    return ageMs < this.#rules.cooldownDays * DAY_MS ? all : blocks
  }

  #of(name: string): NameRules {
    const known = this.#about.get(name)
    if (known) return known
    const { cooldownDays, reservedNames, mergedNames } = this.#rules
    const is = (glob: string | undefined) => glob === undefined || namesPackage(glob, name, this.#grammar)
    const blocks = this.#blocks.flatMap((block) => (is(block.name) ? [block.judge] : []))
    const exceptions = this.#exceptions(name)
    const bare = this.#grammar.withoutKind?.(name) ?? name
    const about = {
      reserved: reservedNames.some((glob) => is(glob) || (bare !== name && namesPackage(glob, bare, this.#grammar))),
      merged: mergedNames.some(is),
      blocks: firstOf(blocks),
      all: firstOf([...blocks, minimumAgeJudge(this.#key, cooldownDays, exceptions)]),
    }
    this.#about.set(name, about)
    return about
  }
}
