/** `cairn storage …`: checks the stored files of a registry, and moves them to another place. */
import { Command } from 'commander'
import type { StorageMoveReport } from '../../primary/storage/content/move-job.js'
import type { StoreCheckReport } from '../../primary/storage/content/store-check.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { listOf } from '../client.js'
import { type ClientFlags, connect, counted, print, size, type Terminal } from '../terminal.js'
import { awaitJob, endOfJob, resultOf } from './await-job.js'
import { readTextFile } from './input-file.js'
import { clientCommand } from './options.js'

export function storageCommand(terminal: Terminal): Command {
  return new Command('storage')
    .description('manage where the primary keeps files')
    .addCommand(move(terminal))
    .addCommand(check(terminal))
}

function check(terminal: Terminal): Command {
  return clientCommand('check', 'compare all stored files with the records, and repair them from nodes and backups')
    .option('--recovery-key-file <file>', 'recovery key that opens the backups; without it, only nodes are asked')
    .action(async (flags: ClientFlags & { recoveryKeyFile?: string }) => {
      const client = await connect(flags, terminal)
      const key = flags.recoveryKeyFile && (await readTextFile(flags.recoveryKeyFile, terminal)).trim()
      const { id } = await client.call('POST /storage/check', { body: { recovery_key: key } })
      terminal.err.write(`Job ${id} checks the files; it goes on without this command (cairn job show ${id})\n`)
      const job = await endOfJob(client, id, terminal)
      const { blobs, bytes, repaired } = resultOf<StoreCheckReport>(job)
      const summary = `${counted(blobs, 'file')} checked, ${size(bytes)} read, ${repaired} repaired. No published file is lost.`
      print(terminal, flags, job, () =>
        [...listOf(job.log).map(({ line }) => line), ...(job.state === 'done' ? [summary] : [])].join('\n'),
      )
      if (job.state === 'cancelled') throw new RegistryError('unavailable', `Somebody cancelled job ${id}`)
      const advice = key ? '' : '. The backups were not searched: that needs --recovery-key-file'
      if (job.state === 'failed') throw new RegistryError('corrupt', `${job.error}${advice}`)
    })
}

function move(terminal: Terminal): Command {
  return clientCommand('move', 'move all files to another place while the registry is used')
    .requiredOption('--to <place>', 'disk, or a bucket such as s3://bucket/prefix')
    .option('--allow-missing', 'move even if published files are missing or damaged')
    .option('--no-wait', 'do not wait for the end')
    .action(async (flags: ClientFlags & { to: string; wait: boolean; allowMissing?: boolean }) => {
      const client = await connect(flags, terminal)
      const input = { to: flags.to, allow_missing: flags.allowMissing }
      const begun = await client.call('POST /jobs', { body: { kind: 'storage-move', input } })
      terminal.err.write(
        `Job ${begun.id} moves the files; it goes on without this command (cairn job show ${begun.id})\n`,
      )
      const job = flags.wait ? await awaitJob(client, begun.id, terminal) : begun
      const { copied, copiedBytes } = resultOf<StorageMoveReport>(job)
      print(terminal, flags, job, () =>
        flags.wait ? `The files are at ${flags.to} (${copied} copied, ${size(copiedBytes)})` : '',
      )
    })
}
