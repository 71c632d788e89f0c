/**
 * Adds to the components of a version those of the hosted packages that it pins, and of the hosted packages that those pin in turn. Each
 * level of the chains is read at once for all versions. A hosted package that the reader may not see counts as one that is not stored.
 */
import type { Gap } from '../../../protocol/advisories/outcome.js'
import { pace } from '../../../protocol/reading/pace.js'
import { labelOf } from '../../../protocol/rules/reason.js'
import type { AdvisedComponent, AssessedVersion, AssessOptions } from './assessment.js'
import { accessOf, type ComponentParts, componentsOf, type VersionComponents } from './components.js'
import { copyChooser, type HostedPinParts, keyOf, pinKey, pinnedCopies } from './hosted-pins.js'

export type PinnedContentParts = ComponentParts & HostedPinParts

/** The progress along the chains of one version. */
interface PinWalk {
  whole: VersionComponents
  choose: ReturnType<typeof copyChooser>
  /** The pins that the next level follows. */
  open: AdvisedComponent[]
  /** The dependencies so far, by `identityOf`. */
  seen: Set<string>
  /** The packages, by `keyOf`, whose version the assessed version chooses for its dependencies, too. */
  overridden: Set<string>
}

const MOST_LEVELS = 20
/** These two limits are for all versions of one call together. */
const MOST_READ = 5000
const MOST_ADDED = 150_000

export async function withPinnedContents(
  parts: PinnedContentParts,
  versions: readonly AssessedVersion[],
  { reader, readWithinMs }: AssessOptions,
): Promise<VersionComponents[]> {
  const startMs = performance.now()
  const read = (some: readonly AssessedVersion[]) => {
    const leftMs = readWithinMs && Math.max(1, Math.ceil(readWithinMs - (performance.now() - startMs)))
    return componentsOf(parts, some, { reader, readWithinMs: leftMs })
  }
  const walks = (await read(versions)).map((whole) => walkFrom(parts, whole))
  const known = new Map<string, VersionComponents>()
  let added = 0
  for (let level = 0; level < MOST_LEVELS; level++) {
    const pins = new Map(walks.flatMap(({ open }) => open.map((pin) => [pinKey(pin), pin])))
    const copies = pins.size > 0 && (await pinnedCopies(parts, [...pins.values()], accessOf(parts, reader)))
    if (!copies) break
    const copiesOf = ({ choose }: PinWalk, pin: AdvisedComponent) => choose(copies.get(pinKey(pin)) ?? [])
    const chosen = new Set(walks.flatMap((walk) => walk.open.flatMap((pin) => copiesOf(walk, pin))))
    const unread = [...chosen].filter((copy) => !known.has(placeOf(copy)))
    if (known.size + unread.length > MOST_READ) break
    if (unread.length > 0) for (const one of await read(unread)) known.set(placeOf(one.recorded.version), one)
    for (const walk of walks) {
      if (pace.isDue) await pace.rest()
      if (added > MOST_ADDED) break
      for (const pin of walk.open.splice(0)) {
        const found = copiesOf(walk, pin).flatMap((copy) => known.get(placeOf(copy)) ?? [])
        added += follow(walk, pin, found)
      }
    }
  }
  for (const { whole, open } of walks) if (open.length > 0) whole.gaps.push(tooMany(whole))
  return walks.map(({ whole }) => whole)
}

function walkFrom(parts: HostedPinParts, whole: VersionComponents): PinWalk {
  const open = whole.components.filter(({ relation }) => relation === 'pins')
  const direct = [...whole.components.filter(({ relation }) => relation !== 'contains'), ...whole.ranges]
  const overridden = new Set(open.filter((pin) => hasSoftPins(pin) && !pin.isOptional).map(keyOf))
  const choose = copyChooser(parts, whole.recorded.version)
  return { whole, choose, open, seen: new Set(direct.map(identityOf)), overridden }
}

/** Adds the components and gaps of a pin's copies, and returns their number. The copies in several stages usually have the same ones. */
function follow(
  { whole, open, seen, overridden }: PinWalk,
  pin: AdvisedComponent,
  copies: readonly VersionComponents[],
): number {
  const through = labelOf(pin)
  const inside = new Set<string>()
  let count = 0
  for (const { components, ranges, gaps } of copies) {
    for (const gap of gaps) whole.gaps.push(gap)
    count += gaps.length
    for (const one of [...components, ...ranges].filter(({ relation }) => relation !== 'itself')) {
      const isInside = one.relation === 'contains'
      const isOptional = pin.isOptional === true || one.isOptional === true
      const isReplaceable = pin.isReplaceable === true || (!isInside && hasSoftPins(one))
      const component = { ...one, through, isOptional, isReplaceable }
      const [others, identity] = isInside ? [inside, `${pinKey(one)} ${one.path}`] : [seen, identityOf(component)]
      if (others.has(identity) || (!isInside && overridden.has(keyOf(one)))) continue
      others.add(identity)
      count++
      if (one.relation === 'needs') whole.ranges.push(component)
      else whole.components.push(component)
      if (one.relation === 'pins') open.push(component)
    }
  }
  if (copies.length > 0) whole.followed++
  return count
}

/** An optional dependency does not hide a required one. */
function identityOf(dependency: AdvisedComponent): string {
  return `${pinKey(dependency)} ${dependency.isOptional === true}`
}

function hasSoftPins({ ecosystem }: AdvisedComponent): boolean {
  return ecosystem.grammar?.hasSoftPins === true
}

function placeOf({ repository, record }: AssessedVersion): string {
  return `${repository.scope}\0${record.package}\0${record.version}`
}

function tooMany({ recorded }: VersionComponents): Gap {
  const reason = `${labelOf(recorded.version.shown)}: There are too many pinned dependencies to look into them all`
  return { kind: 'chain_ends', reason }
}
