/** Follows a run of `cairn apply` at the primary: shows how far it is, and knows what was done if it breaks off. */
import { constants } from 'node:os'
import {
  type ConfigurationChange,
  type ConfigurationResult,
  configurationProgress,
  MOST_CONFIGURATION_BYTES,
} from '../../protocol/rest/shapes/configuration.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { splitAt } from '../../protocol/runtime/split.js'
import { bodyBytes, Client, type ClientOptions, printable } from '../client.js'
import { counted, isRunner, type Terminal } from '../terminal.js'

export type FollowedRun =
  /** `planned` is undefined if the check found problems. */
  | { result: ConfigurationResult; planned: number | undefined }
  /** `exitCode`: that of a program which a signal has ended; undefined: the primary or the connection failed. */
  | { confirmed: ConfigurationChange[]; sentence: string; exitCode: number | undefined }

const SIGNALS = ['SIGINT', 'SIGTERM'] as const
/** The primary sends a sign of life every few seconds. */
const SILENCE_MS = 120_000
const SHOWN_EVERY_MS = { terminal: 100, log: 5000 }
/** The result repeats all changes, which can be four times as large as the files. */
const LONGEST_LINE = 4 * MOST_CONFIGURATION_BYTES

/** Throws if the primary does not take the request, in which case nothing has changed. */
export async function followRun(registry: ClientOptions, content: string, terminal: Terminal): Promise<FollowedRun> {
  const stop = new AbortController()
  const confirmed: ConfigurationChange[] = []
  let planned: number | undefined
  let signal: (typeof SIGNALS)[number] | undefined
  let hasBegun = false
  const unlistens = SIGNALS.map((name) => {
    const interrupt = () => {
      signal = name
      stop.abort()
    }
    process.once(name, interrupt)
    return () => process.off(name, interrupt)
  })
  const silence = setTimeout(() => stop.abort(new RegistryError('unavailable', 'The primary fell silent')), SILENCE_MS)
  const endDisplay = showProgress(terminal, () =>
    planned === undefined ? 'Checking the files' : `Made ${confirmed.length} of ${counted(planned, 'change')}`,
  )
  try {
    const client = new Client({ ...registry, signal: stop.signal })
    const headers = { 'content-type': 'application/json' }
    const reply = await client.open('POST /configuration/runs', { headers, content })
    hasBegun = true
    for await (const bytes of splitAt(bodyBytes(reply), '\n', LONGEST_LINE)) {
      silence.refresh()
      // Empty lines are signs of life, and a newer primary may know further kinds.
      const { data: line } = configurationProgress.safeParse(jsonIn(bytes.toString()))
      if (line?.kind === 'planned') planned = line.changes
      if (line?.kind === 'changed') confirmed.push(line.change)
      if (line?.kind === 'ended') return { result: line.result, planned }
      if (line?.kind === 'failed') return brokenOff(printable(line.message), confirmed, planned)
    }
  } catch (error) {
    if (!signal && !(hasBegun && error instanceof RegistryError)) throw error
  } finally {
    clearTimeout(silence)
    endDisplay()
    for (const unlisten of unlistens) unlisten()
  }
  if (!signal) return brokenOff('The connection to the primary was lost', confirmed, planned)
  const sentence =
    planned === undefined
      ? 'Interrupted during the check. Nothing was changed, unless the check had just ended'
      : `Interrupted after ${confirmed.length} of ${counted(planned, 'change')}. The primary makes the others anyway`
  return { confirmed, sentence: `${sentence}; a dry run shows what is left`, exitCode: 128 + constants.signals[signal] }
}

function brokenOff(reason: string, confirmed: ConfigurationChange[], planned: number | undefined): FollowedRun {
  const done =
    planned === undefined
      ? 'No change was confirmed'
      : `${confirmed.length} of ${counted(planned, 'change')} were confirmed, and more may have been made`
  const sentence = `${reason.replace(/\.$/, '')}. ${done}. Apply the files again to do the rest; a dry run shows what is left`
  return { confirmed, sentence, exitCode: undefined }
}

/** A terminal gets one line that is rewritten, and the log of a pipeline a new one now and then. Returns the function that ends the display. */
export function showProgress(terminal: Terminal, words: () => string): () => void {
  const { watched, err } = terminal
  if (!watched && !isRunner(terminal)) return () => undefined
  const timer = setInterval(
    () => err.write(watched ? `\r\x1b[K${words()}` : `${words()}\n`),
    SHOWN_EVERY_MS[watched ? 'terminal' : 'log'],
  )
  return () => {
    clearInterval(timer)
    if (watched) err.write('\r\x1b[K')
  }
}
