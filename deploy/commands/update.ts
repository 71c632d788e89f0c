/** `cairn update`: replaces the small client with the one that the registry offers. */
import type { Command } from 'commander'
import { usageError } from '../exit-code.js'
import { IS_SMALL_CLIENT } from '../small-client/edition.js'
import type { ClientFlags, Terminal } from '../terminal.js'
import { clientCommand } from './options.js'

export function updateCommand(terminal: Terminal): Command {
  return clientCommand(
    'update',
    "replace the small client with the primary's version, after checking its signature",
  ).action(async (flags: ClientFlags) => {
    if (!IS_SMALL_CLIENT)
      throw usageError(
        'Only the small client updates itself. Upgrade the full program in the way that it was installed',
      )
    await (await import('../small-client/update.js')).update(flags, terminal)
  })
}
