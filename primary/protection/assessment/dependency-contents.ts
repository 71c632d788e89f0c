/**
 * Adds to the components of a version those of the hosted packages that it pins or needs with a range, and of the hosted packages that those
 * need in turn. Each level of the chains is read at once for all versions. A hosted package that the reader may not see counts as one that is
 * not stored.
 */

import type { Gap } from '../../../protocol/format/outcome.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { admits } from '../../../protocol/registry/rules/requirement.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { AdvisedComponent, AssessedVersion, AssessOptions } from './assessment.js'
import { accessOf, type ComponentParts, componentsOf, type VersionComponents } from './components.js'
import { CopyChoice, type CopyChoiceParts, type PromotedVersions } from './copy-choice.js'
import { dependencyKey, type HostedCopyParts, hostedCopies, keyOf } from './hosted-copies.js'

export type DependencyContentParts = ComponentParts & HostedCopyParts & CopyChoiceParts

/** The progress along the chains of one version. */
interface DependencyWalk {
  whole: VersionComponents
  choice: CopyChoice
  /** The dependencies that the next level follows. */
  open: AdvisedComponent[]
  /** The dependencies so far, by `identityOf`. */
  seen: Set<string>
  /** The copies whose components were added. Several ranges may lead to the same one. */
  visited: Set<string>
  /** The versions that clients install in any case, by `keyOf`: the assessed one and its pins. */
  installed: Map<string, string>
  /** The packages, by `keyOf`, whose version the assessed version chooses for its dependencies, too. */
  overridden: Set<string>
}

const MOST_LEVELS = 20
/** These two limits are for all versions of one call together. */
const MOST_READ = 5000
const MOST_ADDED = 150_000

export async function withDependencyContents(
  parts: DependencyContentParts,
  versions: readonly AssessedVersion[],
  { reader, readWithinMs }: AssessOptions,
): Promise<VersionComponents[]> {
  const startMs = performance.now()
  const read = (some: readonly AssessedVersion[]) => {
    const leftMs = readWithinMs && Math.max(1, Math.ceil(readWithinMs - (performance.now() - startMs)))
    return componentsOf(parts, some, { reader, readWithinMs: leftMs })
  }
  const assessed = await read(versions)
  const choiceFor = choicesAmong(parts, assessed)
  const walks = assessed.map((whole) => walkFrom(whole, choiceFor(whole.recorded.version)))
  const snapshots = [...new Set(walks.flatMap(({ choice }) => choice.snapshots))]
  const known = new Map<string, VersionComponents>()
  let added = 0
  for (let level = 0; level < MOST_LEVELS; level++) {
    const needed = new Map(walks.flatMap(({ open }) => open.map((one) => [dependencyKey(one), one])))
    const copies =
      needed.size > 0 && (await hostedCopies(parts, [...needed.values()], snapshots, accessOf(parts, reader)))
    if (!copies) break
    const copiesOf = ({ choice }: DependencyWalk, one: AdvisedComponent) =>
      choice.among(copies.get(dependencyKey(one)) ?? [], one)
    const chosen = walks.flatMap((walk) => walk.open.flatMap((one) => copiesOf(walk, one)))
    const unread = new Map([...new Set(chosen)].map((copy) => [placeOf(copy), copy]))
    for (const place of known.keys()) unread.delete(place)
    if (known.size + unread.size > MOST_READ) break
    if (unread.size > 0)
      for (const one of await read([...unread.values()])) known.set(placeOf(one.recorded.version), one)
    for (const walk of walks) {
      if (pace.isDue) await pace.rest()
      if (added > MOST_ADDED) break
      for (const dependency of walk.open.splice(0)) {
        const found = copiesOf(walk, dependency).flatMap((copy) => known.get(placeOf(copy)) ?? [])
        added += follow(walk, dependency, found)
      }
    }
  }
  for (const { whole, open } of walks) if (open.length > 0) whole.gaps.push(tooMany(whole))
  return walks.map(({ whole }) => whole)
}

/** A choice looks through all repositories, so versions with the same repository and target share one. */
function choicesAmong(
  parts: CopyChoiceParts,
  assessed: readonly VersionComponents[],
): (version: AssessedVersion) => CopyChoice {
  const promoted = promotedIn(assessed)
  const choices = new Map<string, CopyChoice>()
  return (version) => {
    const key = `${version.repository.scope} ${version.target?.scope}`
    const choice = choices.get(key) ?? new CopyChoice(parts, version, promoted)
    choices.set(key, choice)
    return choice
  }
}

function promotedIn(assessed: readonly VersionComponents[]): PromotedVersions {
  const promoted = new Map<string, string[]>()
  for (const { components } of assessed.filter(({ recorded }) => recorded.version.target))
    for (const own of components.filter(({ relation }) => relation === 'itself'))
      promoted.set(keyOf(own), [...(promoted.get(keyOf(own)) ?? []), own.version])
  return promoted
}

function walkFrom(whole: VersionComponents, choice: CopyChoice): DependencyWalk {
  const exact = whole.components.filter(({ relation }) => relation !== 'contains')
  const pins = exact.filter(({ relation }) => relation === 'pins')
  const installed = new Map(exact.filter((one) => !one.isOptional).map((one) => [keyOf(one), one.version]))
  return {
    whole,
    choice,
    open: [...pins, ...whole.ranges.filter((range) => !isSatisfied(range, installed))],
    seen: new Set([...exact, ...whole.ranges].map(identityOf)),
    visited: new Set(),
    installed,
    overridden: new Set(pins.filter((pin) => hasSoftPins(pin) && !pin.isOptional).map(keyOf)),
  }
}

/** Adds the components and gaps of a dependency's copies, and returns their number. The copies in several stages usually have the same ones. */
function follow(
  { whole, open, seen, visited, installed, overridden }: DependencyWalk,
  dependency: AdvisedComponent,
  copies: readonly VersionComponents[],
): number {
  const isPin = dependency.relation === 'pins'
  const inside = new Set<string>()
  let count = 0
  for (const { recorded, components, ranges, gaps } of copies) {
    const visit = `${placeOf(recorded.version)} ${dependency.isOptional === true} ${dependency.isReplaceable === true}`
    if (visited.has(visit)) continue
    visited.add(visit)
    const through = labelOf(isPin ? dependency : recorded.version.shown)
    for (const gap of gaps) whole.gaps.push(gap)
    count += gaps.length
    for (const one of [...components, ...ranges].filter(({ relation }) => relation !== 'itself')) {
      const isInside = one.relation === 'contains'
      const isOptional = dependency.isOptional === true || one.isOptional === true
      const isReplaceable = dependency.isReplaceable === true || (!isInside && hasSoftPins(one))
      const component = { ...one, through, isOptional, isReplaceable }
      const [others, identity] = isInside
        ? [inside, `${dependencyKey(one)} ${one.path}`]
        : [seen, identityOf(component)]
      if (others.has(identity) || (!isInside && overridden.has(keyOf(one)))) continue
      others.add(identity)
      count++
      if (one.relation === 'needs') whole.ranges.push(component)
      else whole.components.push(component)
      if (!isInside && !isSatisfied(one, installed)) open.push(component)
    }
  }
  if (copies.length > 0) whole.followed[isPin ? 'pins' : 'ranges']++
  return count
}

/** Clients do not install a second version for a range that admits one which they install anyway. */
function isSatisfied(dependency: AdvisedComponent, installed: DependencyWalk['installed']): boolean {
  const version = dependency.relation === 'needs' ? installed.get(keyOf(dependency)) : undefined
  return version !== undefined && admits(dependency.version, version, dependency.ecosystem.grammar) === true
}

/** An optional dependency does not hide a required one. */
function identityOf(dependency: AdvisedComponent): string {
  return `${dependencyKey(dependency)} ${dependency.isOptional === true}`
}

function hasSoftPins({ ecosystem }: AdvisedComponent): boolean {
  return ecosystem.grammar?.hasSoftPins === true
}

function placeOf({ repository, record }: AssessedVersion): string {
  return `${repository.scope}\0${record.package}\0${record.version}`
}

function tooMany({ recorded }: VersionComponents): Gap {
  const reason = `${labelOf(recorded.version.shown)}: There are too many dependencies to look into them all`
  return { kind: 'chain_ends', reason }
}
