/** The options of `cairn cache go`. Its work is done in deploy/build-cache/go/. */
import { Command } from 'commander'
import type { Terminal } from '../terminal.js'

export function cacheGoCommand(terminal: Terminal): Command {
  return new Command('go')
    .description('connect the go command to a cache, as in GOCACHEPROG="cairn cache go KEY"')
    .argument('<key>')
    .option('--url <url>', 'machine that serves the cache; default: the node of `cairn connect`, else CAIRN_URL')
    .action(async (key: string, { url }: { url?: string }) =>
      (await import('../build-cache/go/command.js')).runGoCache(key, url, terminal),
    )
}
