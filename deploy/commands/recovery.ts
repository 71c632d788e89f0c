/**
 * `cairn recovery …`: manages the recovery key, which restores the fleet after the loss of the primary. It is created here, and never sent.
 */
import { rm, writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { Command } from 'commander'
import { parseVerifierKey } from '../../protocol/contract/log/checkpoint.js'
import { endorse, newRecoveryKey, parseRecoveryKey, publicHalves } from '../../protocol/contract/recovery/key.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { makePrivate } from '../platform/private-file.js'
import { type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { readTextFile } from './input-file.js'
import { clientCommand } from './options.js'

export function recoveryCommand(terminal: Terminal): Command {
  return new Command('recovery')
    .description('manage the key that restores the fleet after the loss of the primary (see: cairn rescue)')
    .addCommand(
      clientCommand('create', 'create the recovery key; it is shown or written only once')
        .option('--out <file>', 'write the key to a new file instead of showing it')
        .option('--old-key-file <file>', 'file with the recovery key that is replaced')
        .action((flags: ClientFlags & CreateFlags) => create(flags, terminal)),
    )
    .addCommand(
      clientCommand('status', 'show whether there is a recovery key, and what is sealed to it').action(
        async (flags: ClientFlags) => {
          const found = await (await connect(flags, terminal)).call('GET /recovery-key')
          print(
            terminal,
            flags,
            found,
            () =>
              `Created ${found.created_at}; ${found.sealed} parcels are sealed to it, the newest ${found.sealed_at}`,
          )
        },
      ),
    )
}

interface CreateFlags {
  out?: string
  oldKeyFile?: string
}

async function create(flags: ClientFlags & CreateFlags, terminal: Terminal): Promise<void> {
  const client = await connect(flags, terminal)
  const before =
    flags.oldKeyFile === undefined ? undefined : parseRecoveryKey(await readTextFile(flags.oldKeyFile, terminal))
  const { publicKey } = parseVerifierKey((await client.call('GET /log')).key)
  const text = newRecoveryKey(publicKey)
  const halves = publicHalves(parseRecoveryKey(text))
  const path = flags.out === undefined ? undefined : resolve(terminal.folder, flags.out)
  // Written before the registry uses the key, so that a failure cannot leave a key in use that nobody has.
  if (path !== undefined) await writeNew(path, `${text}\n`, terminal)
  try {
    await client.call('PUT /recovery-key', { body: { ...halves, endorsement: before && endorse(halves, before) } })
  } catch (error) {
    if (path !== undefined && error instanceof RegistryError && error.kind !== 'unavailable') await rm(path)
    throw error
  }
  const where = flags.out ?? null
  print(terminal, flags, { ...halves, file: where, key: where === null ? text : null }, () =>
    where === null
      ? `${text}\nKeep it in another place than the registry; it is not shown again.`
      : `The recovery key is in ${where}: keep it in another place than the registry.`,
  )
}

async function writeNew(path: string, text: string, terminal: Terminal): Promise<void> {
  try {
    await writeFile(path, '', { flag: 'wx', mode: 0o600 })
    makePrivate(path, terminal)
    await writeFile(path, text, { flush: true })
  } catch (cause) {
    throw new RegistryError('invalid', `${path} exists or cannot be written; name a new file`, { cause, code: 'usage' })
  }
}
