/** Runs `cairn cache go` as a process. The entry point comes here directly, because loading all commands would delay every go command. */
import { EXIT, exitCodeOf } from '../../exit-code.js'
import { failureText } from '../../failure.js'
import type { Terminal } from '../../terminal.js'
import { cacheKey } from '../key.js'
import { serveGoCache } from './program.js'

export async function runGoCache(key: string, url: string | undefined, terminal: Terminal): Promise<void> {
  // Ctrl-C reaches this process, too. If it ended first, the go command would not wait for the program of `go run` or `go test`.
  const stay = (): void => undefined
  process.on('SIGINT', stay)
  terminal.out.on('error', stay)
  try {
    await serveGoCache(cacheKey(key), url, terminal)
  } finally {
    process.off('SIGINT', stay)
  }
}

/** Takes the place of the whole program for the line `cache go KEY [--url URL]`. */
export async function runProgram([, , key = '', , url]: readonly string[], terminal: Terminal): Promise<number> {
  try {
    await runGoCache(key, url, terminal)
    return EXIT.ok
  } catch (error) {
    terminal.err.write(`${failureText(error, terminal)}\n`)
    return exitCodeOf(error)
  }
}
