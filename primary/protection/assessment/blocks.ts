/**
 * Applies blocks to a version and its components, because a bad package is often blocked by hand before any advisory names it. For a
 * component, the blocks of the registry count, those of the version's project and repository, and those that every repository of the
 * component's format has. Blocks by licence or checksum count only for the version itself, since inventories do not record either.
 */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { BlockRule, RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { type JudgedVersion, UNDECIDED } from '../../../protocol/format/reason.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { blockJudge } from '../../../protocol/registry/rules/block.js'
import { namesPackage } from '../../../protocol/registry/rules/minimum-age.js'
import { parseBlockedRange } from '../../../protocol/registry/rules/range.js'
import { enforcedBlocks, ownBlocks } from '../../../protocol/registry/rules/review.js'
import { fingerprintOf } from '../../../protocol/stores/metadata/inherited-rules.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { AdvisedComponent, AssessedVersion } from './assessment.js'

export interface BlockJudgeParts {
  metadata: Pick<Metadata, 'accessAll' | 'repositories'>
  gate: Pick<Gate, 'mayAudit' | 'maySeeMetadataBelow'>
}

interface MatchingBlock {
  /** undefined: the reader sees no repository that would tell this reason to a client. */
  reason: string | undefined
  /** False: the component's whole name or its version is not known. */
  isCertain: boolean
}

/** The blocks for one format at one place. Most blocks name one package, so they are found by that name. */
interface BlockIndex {
  byName: Map<string, BlockRule[]>
  patterns: BlockRule[]
}

/** One instance serves one call of `assess`, so it may remember the rules. */
export class ComponentBlocks {
  readonly #parts: BlockJudgeParts
  readonly #reader: Principal | undefined
  readonly #indexes = new Map<string, BlockIndex>()
  readonly #matches = new Map<string, MatchingBlock | undefined>()

  constructor(parts: BlockJudgeParts, reader: Principal | undefined) {
    this.#parts = parts
    this.#reader = reader
  }

  /** The block with which the version's repository refuses the version, or one image of its index. */
  ofRecord(
    { repository, asked = repository }: AssessedVersion,
    format: Format,
    judged: JudgedVersion,
  ): MatchingBlock | undefined {
    const grammar = format.grammar ?? {}
    const index = this.#index(`own ${repository.scope} ${asked.scope}`, format, () =>
      [...new Set([repository, asked])].flatMap(({ rules }) => enforcedBlocks(rules)),
    )
    const block = candidatesIn(index, format, judged.package).find((one) => {
      const refusal = blockJudge(repository.key, one, grammar)(judged, 0)
      return refusal !== undefined && refusal !== UNDECIDED
    })
    return block && { reason: block.reason, isCertain: true }
  }

  ofComponent(
    { repository, target = repository, asked = repository }: AssessedVersion,
    component: AdvisedComponent,
  ): MatchingBlock | undefined {
    const { ecosystem: format, package: name, version, relation, isUncertain } = component
    const place = `${repository.scope} ${target.scope} ${asked.scope} ${format.name}`
    const index = this.#index(place, format, () => this.#blocksFor([...new Set([repository, target, asked])], format))
    if (index.byName.size + index.patterns.length === 0) return undefined
    const key = JSON.stringify([place, name, version, relation === 'needs', isUncertain])
    if (!this.#matches.has(key)) this.#matches.set(key, this.#match(index, component))
    return this.#matches.get(key)
  }

  #match(index: BlockIndex, component: AdvisedComponent): MatchingBlock | undefined {
    const { ecosystem: format, package: name, version, relation, isUncertain = false } = component
    const includes = ({ versions = '*' }: BlockRule) =>
      versions === '*' ||
      (relation !== 'needs' && (version === '' || parseBlockedRange(versions, format.grammar ?? {})(version)))
    const lastPart = `:${spellingOf(format, name).split(':').at(-1)}`
    const namesakes = isUncertain ? [...index.byName].flatMap(([one, all]) => (one.endsWith(lastPart) ? all : [])) : []
    const block = [...candidatesIn(index, format, name), ...namesakes].find(includes)
    if (!block) return undefined
    return { reason: this.#maySeeReason(block, component) ? block.reason : undefined, isCertain: !isUncertain }
  }

  #blocksFor(holders: readonly RepositoryRecord[], format: Format): BlockRule[] {
    const shared = this.#parts.metadata
      .accessAll('rule')
      .filter((rule) => !rule.onlyReports && rule.scope === undefined && (rule.format ?? format.name) === format.name)
      .filter(({ project }) => project === undefined || holders.some((holder) => holder.project === project))
      .flatMap(({ terms }) => (terms.kind === 'block' ? terms.block : []))
    const own = holders.flatMap((holder) => (holder.format === format.name ? ownBlocks(holder.rules) : []))
    return [...shared, ...own, ...this.#inEveryRepository(format)].filter(
      ({ digest, licence }) => digest === undefined && licence === undefined,
    )
  }

  /** Earlier versions of Cairn blocked a package everywhere by giving each repository a block of its own. */
  #inEveryRepository(format: Format): BlockRule[] {
    const [first = [], ...others] = this.#repositoriesOf(format).map(({ rules }) => ownBlocks(rules))
    return others.reduce((common, blocks) => {
      const here = new Set(common.length > 0 ? blocks.map(fingerprintOf) : [])
      return common.filter((block) => here.has(fingerprintOf(block)))
    }, first)
  }

  #maySeeReason(block: BlockRule, { ecosystem: format, package: name }: AdvisedComponent): boolean {
    const [{ gate }, reader] = [this.#parts, this.#reader]
    if (!reader) return false
    if (gate.mayAudit(reader)) return true
    const path = format.grammar?.path?.(name) ?? ''
    return this.#repositoriesOf(format).some(
      (record) =>
        gate.maySeeMetadataBelow(reader, record, path) === true &&
        enforcedBlocks(record.rules).some((one) => one.name === block.name && one.reason === block.reason),
    )
  }

  #repositoriesOf({ name }: Format): RepositoryRecord[] {
    return this.#parts.metadata
      .repositories()
      .filter(({ format, type, snapshot }) => format === name && type !== 'virtual' && !snapshot)
  }

  #index(key: string, format: Format, blocksOf: () => BlockRule[]): BlockIndex {
    const known = this.#indexes.get(key)
    if (known) return known
    const index: BlockIndex = { byName: new Map(), patterns: [] }
    for (const block of blocksOf()) {
      const name = spellingOf(format, nameOf(block))
      const others = name.includes('*') ? index.patterns : index.byName.get(name)
      if (others) others.push(block)
      else index.byName.set(name, [block])
    }
    this.#indexes.set(key, index)
    return index
  }
}

function candidatesIn({ byName, patterns }: BlockIndex, format: Format, name: string): BlockRule[] {
  const matching = patterns.filter((block) => namesPackage(nameOf(block), name, format.grammar ?? {}))
  return [...(byName.get(spellingOf(format, name)) ?? []), ...matching]
}

function nameOf({ name = '*', isUnderAnyName }: BlockRule): string {
  return isUnderAnyName ? '*' : name
}

function spellingOf({ grammar }: Format, name: string): string {
  return (grammar?.name?.(name) ?? name).toLowerCase()
}
