/** `cairn trust-root …`: the authorities and logs of Sigstore that keyless signatures are verified with. */
import type { Command } from 'commander'
import { type ClientFlags, connect, fieldTable, print, type Terminal } from '../terminal.js'
import { readJsonObject } from './input-file.js'
import { clientCommand } from './options.js'
import { commandGroup, rest } from './rest.js'

export function trustRootCommand(terminal: Terminal): Command {
  return commandGroup('trust-root', 'pin the trust root of Sigstore, for keyless signatures', terminal, [
    rest('show', 'GET /trust-root', { summary: 'show the pinned trust root', says: fieldTable }),
    clientCommand('set', 'pin a trust root; Cairn never updates it by itself')
      .argument('<file>', 'trusted_root.json, from `cosign trusted-root create` or from TUF on a connected machine')
      .action(async (file: string, flags: ClientFlags) => {
        const document = await readJsonObject(file, terminal)
        const request = { headers: { 'content-type': 'application/json' }, content: JSON.stringify(document) }
        const reply = await (await connect(flags, terminal)).call('PUT /trust-root', request)
        print(terminal, flags, reply, () => fieldTable(reply))
      }),
    rest('remove', 'DELETE /trust-root', { summary: 'remove the trust root', says: () => 'Removed the trust root' }),
  ])
}
