/**
 * Tells whether a package name or a path has changed, in any repository, since an earlier moment of this process. It takes the same memory
 * however many there are: names share slots by their hash, so a name may seem changed although another one was. No change is ever missed.
 */
import { randomUUID } from 'node:crypto'
import type { Change } from '../../contract/records/changes.js'

const SLOTS = 1 << 16

export class ChangeClock {
  /** Counters begin anew in each process. A stamp that contains one needs this word too, since rendered indexes outlive the process. */
  readonly origin: string = randomUUID()
  /** The present moment. It grows with every change. */
  now = 0
  /** The moment of the last change in each slot. Made at the first change, since most states that are opened never see one. */
  #slots: Float64Array | undefined
  /** The moment of the last change that may have concerned anything. */
  #anything = 0

  hasChanged(nameOrPath: string, since: number): boolean {
    if (since === this.now) return false
    return this.#anything > since || (this.#slots?.[slotOf(nameOrPath)] ?? 0) > since
  }

  note(nameOrPath: string): void {
    this.#slots ??= new Float64Array(SLOTS)
    this.#slots[slotOf(nameOrPath)] = ++this.now
  }

  noteAnything(): void {
    this.#anything = ++this.now
  }

  /** Notes the paths at which a change makes a file appear. */
  noteFilesOf(change: Change): void {
    if (change.kind === 'publish') for (const { path } of change.manifest.files) this.note(path)
    else if (change.kind === 'add') for (const { path } of change.files) this.note(path)
    else if (change.kind === 'hold') this.note(change.file.path)
    // The step does not name the files that come back.
    else if (change.kind === 'restore') this.noteAnything()
  }
}

/** FNV-1a. */
function slotOf(text: string): number {
  let hash = 0x811c9dc5 | 0
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193)
  return (hash ^ (hash >>> 16)) & (SLOTS - 1)
}
