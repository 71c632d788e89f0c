/** `cairn bench --url` measures a running registry. `cairn bench [names]` runs the benchmarks of a clone. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import type { Command } from 'commander'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { usageError } from '../exit-code.js'
import type { LoadTestFlags } from '../load/load-test.js'
import { built } from '../root.js'
import type { Terminal } from '../terminal.js'
import { clientCommand, repeatable, wholeNumber } from './options.js'

export function benchCommand(terminal: Terminal): Command {
  return clientCommand('bench', 'put a load of reads on the registry at --url; in a clone, run benchmarks by name')
    .argument('[names...]')
    .option('--repository <key>', 'read only this local repository; can be repeated', repeatable)
    .option('--connections <number>', 'most connections of the load', wholeNumber(1, 1024), 64)
    .option('--seconds <number>', 'duration of each step of the load', wholeNumber(1, 60), 5)
    .allowUnknownOption()
    .passThroughOptions()
    .helpOption(false)
    .action(async (names: string[], flags: LoadTestFlags, command: Command) => {
      const script = built('bench/main.js')
      const isInClone = flags.url === undefined && existsSync(script)
      if (names.includes('--help') || names.includes('-h')) {
        command.outputHelp()
        if (!isInClone) return
      }
      // The benchmarks have options of their own, so they get the words as they were typed.
      if (isInClone) return runBenchmarks(script, command.parent?.args.slice(1) ?? names)
      // Nobody should put a load on a registry by accident, so CAIRN_URL and the last login do not count.
      if (flags.url === undefined)
        throw usageError(
          'The benchmarks are only in the source repository: clone it, and run `npm run bench`. `cairn bench --url URL` measures a running registry',
        )
      if (names.length > 0) throw usageError(`A load test with --url does not take ${names[0]}`)
      const { loadTest } = await import('../load/load-test.js')
      await loadTest(terminal, flags)
    })
}

/** The benchmarks run in a process of their own, so that this program does not influence the results. */
async function runBenchmarks(script: string, args: readonly string[]): Promise<void> {
  const child = spawn(process.execPath, [script, ...args], { stdio: 'inherit' })
  const [code] = await once(child, 'exit')
  if (code !== 0) throw new RegistryError('invalid', 'The benchmarks failed', { code: code === 2 ? 'usage' : 'bench' })
}
