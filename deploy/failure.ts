/**
 * How the program reports the error that ends it: as a sentence, or under `--json` as one line of JSON with the same sentence. Both go to
 * standard error, because standard output may hold a result already, such as the findings of a check that failed.
 */
import { CommanderError } from 'commander'
import { RegistryError } from '../protocol/runtime/errors.js'
import { exitCodeOf } from './exit-code.js'
import type { Terminal } from './terminal.js'

export function failureText(error: unknown, terminal: Terminal): string {
  if (error instanceof CommanderError) return error.message
  const sentence = `cairn: ${sentenceOf(error, terminal)}`
  const link = error instanceof RegistryError ? error.manualUrl : undefined
  return link && !sentence.includes(link) ? `${sentence}\nSee ${link}` : sentence
}

/** `code` and `documentation_url` are those of the REST interface. */
export function failureJson(error: unknown, terminal: Terminal): string {
  const known = error instanceof RegistryError ? error : undefined
  const isUsage = error instanceof CommanderError
  return JSON.stringify({
    error: isUsage ? error.message.replace(/^error: /, '').replaceAll('\n', ' ') : sentenceOf(error, terminal),
    code: known?.code ?? (isUsage ? 'usage' : 'failed'),
    exit_code: exitCodeOf(error),
    documentation_url: known?.manualUrl,
  })
}

/** In CI and development, an unexpected error is shown with its stack, since it is a bug. */
function sentenceOf(error: unknown, { environment }: Terminal): string {
  if (error instanceof RegistryError) return error.message
  if (!(error instanceof Error)) return String(error)
  if ((error as NodeJS.ErrnoException).code === 'ENOSPC') return 'The disk is full; free some space and try again'
  return environment.CI || environment.NODE_ENV === 'development' ? (error.stack ?? error.message) : error.message
}
