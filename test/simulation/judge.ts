/**
 * A model of what Cairn promises, kept beside the product: who may read what and since when, the bytes of every path, and the changes in
 * the log. Each epoch has its own history, since a restored primary continues from its backup.
 */
import assert from 'node:assert/strict'
import type { Change, Position } from '../../protocol/contract/records/changes.js'
import { History, type Outcome } from '../support/history.js'
import type { Committed } from './primary.js'
import { keep, type Promised } from './promises.js'

/** Entries have the form `user repository`. */
export type Rights = ReadonlySet<string>

interface Since extends Position {
  ms: number
  rights: Rights
}

/** Signed messages are in transit for at most this long, and a feed that is silent for this long has ended. */
const UNDERWAY_MS = 20_000

export class Judge {
  readonly #lines = new Map<number, History>([[1, new History()]])
  readonly #logs = new Map<number, Committed>()
  readonly #rights: Since[] = []
  readonly #applied = new Map<string, number>()
  #epoch = 1

  /** The history of the newest epoch. */
  get line(): History {
    return this.#line(this.#epoch)
  }

  logIs(epoch: number, log: Committed): void {
    this.#logs.set(epoch, log)
  }

  rightsAre(position: Position, ms: number, rights: Rights): void {
    this.#rights.push({ ...position, ms, rights })
  }

  /** Starts an epoch from a backup. Changes that were sent since may arrive again, with the same bytes. */
  restored(epoch: number, copy: History): void {
    const line = copyOf(copy)
    for (const [path, { sent }] of this.line.paths) for (const digest of sent) line.path(path).sent.add(digest)
    this.#epoch = epoch
    this.#lines.set(epoch, line)
  }

  copy(): History {
    return copyOf(this.line)
  }

  wrote(line: History, path: string, digest: string, outcome: Outcome): void {
    promised(4, () => line.wrote(path, digest, outcome))
  }

  /** A client got these bytes from a node or the primary whose log was at `head`. */
  saw(path: string, digest: string, head: Position, where: string): void {
    const line = this.#line(head.epoch)
    keep(2, line.path(path).sent.has(digest), () => `${where} sent bytes of ${path} that nobody has sent there`)
    promised(4, () => line.saw(path, digest, where))
  }

  /** `boundMs`: the staleness limit of the repository. */
  gave(
    who: string,
    repository: string,
    at: Position & { ms: number },
    boundMs: number | undefined,
    where: string,
  ): void {
    const right = `${who} ${repository}`
    const known = this.#rights.findLast(({ epoch, number }) => epoch === at.epoch && number <= at.number)
    keep(
      7,
      known?.rights.has(right) === true,
      () => `${where} knew that ${who} may not read ${repository}, and gave it`,
    )
    if (boundMs === undefined) return
    const sinceMs = at.ms - boundMs - UNDERWAY_MS
    const had = this.#rights.some(({ rights }, i) => rights.has(right) && (this.#rights[i + 1]?.ms ?? at.ms) >= sinceMs)
    keep(7, had, () => `${where} gave ${repository} to ${who}, whose right had ended ${boundMs / 1000} s before`)
  }

  applied(node: string, change: Change, number: number, epoch: number): void {
    const last = this.#applied.get(node)
    keep(8, last === undefined || number === last + 1, () => `${node} applied ${number} after ${last}`)
    this.#applied.set(node, number)
    const entry = this.#logs.get(epoch)?.[number - 1]
    const isRight = JSON.stringify(entry?.change) === JSON.stringify(change)
    keep(8, isRight, () => `${node} applied as ${number} of epoch ${epoch} what the primary has not there`)
  }

  /** The node reads its log again from an earlier position, after a start, a repair or a new epoch. */
  beginsAnew(node: string): void {
    this.#applied.delete(node)
  }

  #line(epoch: number): History {
    return this.#lines.get(epoch) ?? assert.fail(`there was no epoch ${epoch}`)
  }
}

/** Turns violations found by the shared history check into broken promises. */
function promised(promise: Promised, check: () => void): void {
  try {
    check()
  } catch (error) {
    keep(promise, false, () => (error as Error).message)
  }
}

function copyOf(line: History): History {
  const copy = new History()
  for (const [path, model] of line.paths)
    copy.paths.set(path, { ...model, sent: new Set(model.sent), seen: new Map(model.seen) })
  return copy
}
