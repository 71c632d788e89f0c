/** Counts what a verification examines, and passes on what it finds. A step that fails becomes a gap, so that no failure goes unmentioned. */
import {
  type DifferenceKind,
  NOTE_EXAMPLES,
  noCounts,
  type VerifyLine,
  type VerifyNote,
} from '../../../protocol/rest/shapes/import-verification.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { type ImportPlan, isAccepted } from '../plan.js'

export interface FindingPlace {
  /** The name at the source; '' for the source as a whole. */
  repository: string
  path?: string
  user?: string
  /** The members of a virtual repository. What the plan accepts for a member, it accepts for the virtual repository too. */
  members?: readonly string[]
  /** Further paths by which the plan may accept the finding, such as the files of a version. */
  otherPaths?: readonly string[]
}

/** After this many failures to reach the source in a row, the run ends. */
const MAX_OUTAGES = 10
const SOURCE_DOWN = 'source_down'

export class VerifyFindings {
  readonly counts = noCounts()
  readonly notes = new Map<string, VerifyNote>()
  readonly #plan: Pick<ImportPlan, 'accept'>
  readonly #send: (line: VerifyLine) => Promise<void>
  readonly #signal: AbortSignal
  #outages = 0

  constructor(plan: Pick<ImportPlan, 'accept'>, send: (line: VerifyLine) => Promise<void>, signal: AbortSignal) {
    this.#plan = plan
    this.#send = send
    this.#signal = signal
  }

  difference(kind: DifferenceKind, place: FindingPlace, message: string): Promise<void> {
    // Rights and addresses have names of their own, so that accepting them does not accept other contents.
    const isRight = kind === 'read' || kind === 'publish'
    const own = isRight ? `:${kind}/${place.user ?? ''}/${place.path ?? ''}`.replace(/\/$/, '') : undefined
    const line = this.#described(place, message, kind === 'address' && !place.path ? ':address' : own)
    this.counts[line.accepted ? 'accepted' : 'differences']++
    return this.#send({ type: 'difference', kind, ...line })
  }

  gap(place: FindingPlace, message: string): Promise<void> {
    const line = this.#described(place, message)
    this.counts[line.accepted ? 'accepted' : 'gaps']++
    return this.#send({ type: 'gap', ...line })
  }

  note(message: string, example?: string): void {
    const note = this.notes.get(message) ?? { type: 'note', message, count: 0, examples: [] }
    this.notes.set(message, note)
    note.count++
    if (example !== undefined && note.examples.length < NOTE_EXAMPLES) note.examples.push(example)
  }

  /** Returns whether the step has succeeded. Throws if the source is down. */
  async attempt(place: FindingPlace, step: () => Promise<void>): Promise<boolean> {
    this.#signal.throwIfAborted()
    if (pace.isDue) await pace.rest()
    try {
      await step()
      this.#outages = 0
      return true
    } catch (error) {
      this.#signal.throwIfAborted()
      if (!(error instanceof Error) || (error instanceof RegistryError && error.code === SOURCE_DOWN)) throw error
      // The status 500 is about one file, such as a lost one.
      const isOutage = error instanceof RegistryError && error.kind === 'unavailable' && !error.message.endsWith(' 500')
      if (isOutage && ++this.#outages >= MAX_OUTAGES)
        throw new RegistryError('unavailable', error.message, { code: SOURCE_DOWN })
      await this.gap(place, error.message)
      return false
    }
  }

  #described(place: FindingPlace, message: string, ownName?: string) {
    const { repository, path = '', user = null, members = [], otherPaths = [] } = place
    const name = ownName ?? path
    const accepted = [repository, ...members].some((one) =>
      [name, path, ...otherPaths].some((inside) => one !== '' && isAccepted(this.#plan, one, inside)),
    )
    const accept = repository === '' ? null : name === '' ? repository : `${repository}/${name}`
    return { repository, path, user, message, accept, accepted }
  }
}
