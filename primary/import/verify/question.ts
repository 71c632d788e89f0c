/** Puts one question to both registries as every caller, and tells what is missing on one side from what a user may not read there. */
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { FindingPlace } from './findings.js'
import type { RepositoryPair } from './pair.js'
import type { VerifyCaller, VerifyRun } from './run.js'
import type { Side, SideAnswer } from './sides.js'

export interface VerifyQuestion<T> {
  pair: RepositoryPair
  place: FindingPlace
  /** What is asked for, such as "the file". */
  noun: string
  /** A user's other right to read is reported once for each package. Default: the path. */
  package?: string | undefined
  /** The answer tells nothing about packages, and some registries give it to everybody. */
  ignoresRights?: boolean
  /** `isCompared`: an earlier caller has got an answer from both sides. */
  ask(side: Side, which: 'source' | 'cairn', isCompared: boolean): Promise<SideAnswer<T>>
  compare?(source: T, cairn: T, caller: VerifyCaller, isCompared: boolean): Promise<void>
  /** Whether it does no harm that only one side answers. */
  isHarmless?(only: 'source' | 'cairn', value: T | undefined): Promise<boolean>
}

/** Returns which sides have answered any caller. Throws if that cannot be told. */
export async function askEveryone<T>(
  { callers, findings, administrator }: VerifyRun,
  question: VerifyQuestion<T>,
): Promise<'both' | 'source' | 'cairn' | 'neither'> {
  const { pair, place, noun } = question
  const asked: { caller: VerifyCaller; source: number; cairn: number }[] = []
  let [isCompared, value] = [false, undefined as T | undefined]
  for (const caller of callers) {
    const source = await question.ask(caller.source, 'source', isCompared)
    const cairn = await question.ask(caller.cairn, 'cairn', isCompared)
    if (cairn.status === 429 || (cairn.status >= 500 && source.value === undefined))
      throw new RegistryError('upstream', `Cairn answers ${cairn.status} for ${noun}`)
    asked.push({ caller, source: source.status, cairn: cairn.status })
    value ??= source.value ?? cairn.value
    if (source.value === undefined || cairn.value === undefined) continue
    await question.compare?.(source.value, cairn.value, caller, isCompared)
    isCompared = true
  }
  const isAtSource = asked.some(({ source }) => source < 300)
  const absence = isAtSource ? undefined : asked.find(({ source }) => !REFUSALS.includes(source))
  // The administrator sees whether Cairn has what it refuses all users.
  const telling =
    asked.find(({ cairn }) => cairn < 300) ?? asked.find(({ caller, cairn }) => !caller.principal || cairn >= 500)
  const status = telling?.cairn ?? (await question.ask(administrator.cairn, 'cairn', true)).status
  if (absence && status >= 300) return 'neither'
  if (absence || (isAtSource && status >= 300)) {
    const only = absence ? 'cairn' : 'source'
    if (await question.isHarmless?.(only, value)) return only
    if (absence)
      await findings.difference('only_cairn', place, `Cairn serves ${noun}, and the source answers ${absence.source}`)
    else await findings.difference('only_source', place, `The source serves ${noun}, and Cairn answers ${status}`)
    return only
  }
  for (const { caller, source, cairn } of asked) {
    if (!caller.principal || question.ignoresRights) continue
    findings.counts.read_rights++
    const path = question.package ?? place.path ?? ''
    if (source < 300 === cairn < 300 || !pair.once.add(`read ${caller.name} ${path}`)) continue
    // This is the name by which a round reports a repository that is public only at the source.
    const otherPaths = source < 300 && !caller.principal.user ? [':public'] : []
    const what = path === place.path ? noun : place.path
    const where = source < 300 ? `the source, but not at Cairn (${cairn})` : `Cairn, but not at the source (${source})`
    await findings.difference(
      'read',
      { ...place, path, otherPaths, user: caller.name },
      `${caller.name} may read ${what} at ${where}`,
    )
  }
  if (isCompared) return 'both'
  throw new RegistryError('forbidden', `None of the users may read ${noun} at both registries; name one with --user`)
}

/** These statuses leave open whether something exists. */
const REFUSALS = [401, 403, 407, 412]
