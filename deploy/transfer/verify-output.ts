/** Prints the findings of `cairn import verify` as they arrive, and at the end what was examined and what was not. */
import { once } from 'node:events'
import {
  NOTE_EXAMPLES,
  noCounts,
  type VerifyCounts,
  type VerifyLine,
  type VerifyNote,
} from '../../protocol/rest/shapes/import-verification.js'
import { Fingerprints } from '../../protocol/runtime/fingerprints.js'
import { printable } from '../client.js'
import type { OUTCOME_EXIT } from '../exit-code.js'
import { type ClientFlags, counted, size, type Terminal } from '../terminal.js'
import type { LogCounts } from './access-log.js'

export type VerifyOutcome = keyof typeof OUTCOME_EXIT

export class VerifyOutput {
  /** The sums over all requests. */
  readonly counts = noCounts()
  readonly #terminal: Terminal
  readonly #flags: ClientFlags
  readonly #notes = new Map<string, VerifyNote>()
  /** The log leads to many findings a second time. */
  readonly #printed = new Fingerprints()

  constructor(terminal: Terminal, flags: ClientFlags) {
    this.#terminal = terminal
    this.#flags = flags
  }

  async add(line: VerifyLine): Promise<void> {
    const { counts } = this
    if (line.type === 'progress') {
      const sum = (name: keyof VerifyCounts) => counts[name] + line.counts[name]
      this.#status(
        `${sum('files')} files, ${size(sum('bytes'))}, ${sum('indexes')} indexes, ${sum('logged_reads')} reads of the log`,
      )
    } else if (line.type === 'summary') {
      const { differences: _, gaps: __, accepted: ___, ...examined } = line.counts
      for (const [name, count] of Object.entries(examined)) counts[name as keyof VerifyCounts] += count
    } else if (line.type === 'note') {
      const { count = 0, examples = [] } = this.#notes.get(line.message) ?? {}
      const all = [...new Set([...examples, ...line.examples])].slice(0, NOTE_EXAMPLES)
      this.#notes.set(line.message, { ...line, count: count + line.count, examples: all })
    } else if (this.#printed.add(JSON.stringify(line))) {
      counts[line.accepted ? 'accepted' : line.type === 'gap' ? 'gaps' : 'differences']++
      const word = line.accepted ? 'accepted' : line.type === 'gap' ? 'not examined' : 'differs'
      await this.#print(line, [`${word}  ${line.accept ?? line.user ?? ''}`.trimEnd(), `    ${line.message}`])
    }
  }

  gap(message: string): Promise<void> {
    return this.add({ type: 'gap', repository: '', path: '', user: null, message, accept: null, accepted: false })
  }

  async end(users: readonly string[], log?: LogCounts): Promise<VerifyOutcome> {
    const { counts } = this
    // An account that may see nothing gets empty lists, and so did the import.
    if (counts.files + counts.indexes + counts.logged_reads + counts.differences + counts.gaps === 0)
      await this.gap('The source shows no file, so nothing was compared')
    for (const note of this.#notes.values()) {
      const { message, count, examples } = note
      const more = count > examples.length ? ` and ${count - examples.length} more` : ''
      await this.#print(note, [
        `note  ${message}`,
        ...(examples.length > 0 ? [`    ${examples.join(', ')}${more}`] : []),
      ])
    }
    const outcome = counts.differences > 0 ? 'found' : counts.gaps > 0 ? 'unknown' : 'clean'
    const verdict = {
      found: counted(counts.differences, 'difference'),
      unknown: 'No difference was found, but the comparison is incomplete',
      clean: 'No difference in what was compared',
    }[outcome]
    const besides = [
      counts.gaps > 0 && `${counts.gaps} not examined`,
      counts.accepted > 0 && `${counts.accepted} accepted`,
    ]
    await this.#print({ type: 'summary', outcome, counts, users, log: log ?? null }, [
      `Compared: repositories ${counts.repositories}, files ${counts.files} (${size(counts.bytes)}), indexes ${counts.indexes}, rights to read ${counts.read_rights}, rights to publish ${counts.publish_rights}`,
      ...(users.length > 0 ? [`Asked as: ${users.join(', ')}`] : []),
      ...(log ? [logText(log, counts.logged_reads)] : []),
      [verdict, ...besides].filter(Boolean).join('; '),
    ])
    return outcome
  }

  async #print(value: object, lines: readonly string[]): Promise<void> {
    const { out } = this.#terminal
    this.#status('')
    const text = this.#flags.json ? JSON.stringify(value) : lines.map(printable).join('\n')
    if (!out.write(`${text}\n`)) await once(out, 'drain')
  }

  #status(text: string): void {
    if (this.#terminal.watched) this.#terminal.err.write(`\r\x1b[K${text}`)
  }
}

function logText(log: LogCounts, replayed: number): string {
  const at = log.not_understood > 0 ? ` (first at ${log.not_understood_at.join(', ')})` : ''
  return `Log: ${counted(log.lines, 'line')}, of which ${replayed} replayed, ${log.reads - replayed} not replayed, ${log.repeated} repeated, ${log.others} without a read, ${log.not_understood} not understood${at}`
}
