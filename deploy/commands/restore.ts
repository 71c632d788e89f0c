/** `cairn backup restore`: a whole primary on its machine, or a single repository as a job of the running primary. */
import { join, resolve } from 'node:path'
import type { RepositoryRestoreReport } from '../../primary/backups/repository/restore.js'
import type { RestoredMoment, VaultRestoreReport } from '../../primary/backups/restore.js'
import type { RestoreTarget } from '../../primary/backups/restored/log-point.js'
import type { Vault } from '../../primary/backups/vault.js'
import { publicHalves, type RecoveryKey } from '../../protocol/contract/recovery/key.js'
import { logger } from '../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readMoment } from '../../protocol/runtime/moment.js'
import { claim, claimForRestore } from '../claim.js'
import { EXIT } from '../exit-code.js'
import { packageRoot } from '../root.js'
import { connect, print, type Terminal } from '../terminal.js'
import { programVersion } from '../version.js'
import { awaitJob, resultOf } from './await-job.js'
import { keysFor, progress, settingsOf, withBackups } from './backup-place.js'
import { readTextFile } from './input-file.js'

export interface RestoreFlags {
  json?: boolean
  recoveryKeyFile?: string
  backupId?: string
  toTime?: string
  toNumber?: number
  inPlace?: boolean
  discard?: boolean
  trial?: boolean
  /** Folder with the primary's keys. */
  keys?: string
  repository?: string
  as?: string
}

type Ended = (code: number) => void

export async function restore(
  folder: string | undefined,
  flags: RestoreFlags,
  terminal: Terminal,
  ended: Ended,
): Promise<void> {
  const { settings } = await settingsOf(folder, flags, terminal)
  const target =
    flags.toNumber !== undefined
      ? { number: flags.toNumber }
      : flags.toTime === undefined
        ? undefined
        : { time: readMoment(flags.toTime, '--to-time') }
  const { DECLARED } = await import('../../primary/features.js')
  const { restoreFromVault } = await import('../../primary/backups/restore.js')
  await withBackups(settings, async (vault) => {
    const backup = await vault.choose(flags.backupId, target)
    const { opener, recovery } = await keysFor(vault, backup, flags, terminal)
    const empty = flags.inPlace ? undefined : await claimForRestore(settings.data)
    const claimed = empty ?? (await claim(settings.data, 'primary'))
    try {
      const report = await restoreFromVault(settings, {
        declared: DECLARED,
        vault,
        backup,
        target,
        recovery,
        opener,
        isInPlace: flags.inPlace === true,
        isTrial: flags.trial,
        keys: flags.keys === undefined ? undefined : resolve(terminal.folder, flags.keys),
        migrations: join(packageRoot(), 'migrations'),
        begin: async () => empty?.begin(),
        ...(opener && !flags.discard && { backUp: (database) => backUpFirst(vault, settings, database, opener) }),
        onChosen: (moment) => terminal.err.write(`${chosenText(moment)}\n`),
        log: logger('primary', settings.logLevel, terminal.err as NodeJS.WritableStream),
        now: () => new Date().toISOString(),
        onProgress: (sentence) => progress(terminal, sentence),
      })
      await empty?.complete()
      print(terminal, flags, report, () => restoredText(report, settings.data, target, { ...flags, folder }))
      if (lost(report) > 0) ended(EXIT.missing)
    } finally {
      await claimed.release()
    }
  })
}

/** Makes a backup first, so that a restore to the wrong moment can be undone. Returns its id. */
async function backUpFirst(
  vault: Vault,
  settings: PrimarySettings,
  database: string,
  opener: RecoveryKey,
): Promise<string> {
  const { DECLARED } = await import('../../primary/features.js')
  const { addBackup } = await import('../../primary/backups/create.js')
  try {
    const { id } = await addBackup(vault, {
      declared: DECLARED,
      settings,
      database,
      version: programVersion(),
      isFull: false,
      reason: 'restore',
      sealing: publicHalves(opener).sealing,
      now: () => new Date(),
      onProgress: () => undefined,
    })
    return id
  } catch (cause) {
    throw new RegistryError(
      'conflict',
      `The present state could not be backed up first (${cause instanceof Error ? cause.message : cause}). --discard gives it up`,
      { cause },
    )
  }
}

/** Lets somebody stop a restore to the wrong moment before it counts. */
function chosenText({ at, changes, lost: taken }: RestoredMoment): string {
  return `Restoring up to change ${changes} of ${at}${taken ? `, which takes back ${taken.changes} later changes` : ''} …`
}

function momentText({ at, changes, lost: taken }: RestoredMoment, target: RestoreTarget | undefined): string {
  const asked = target && 'time' in target ? `State at ${target.time} (UTC)` : 'State'
  const back = taken
    ? `${taken.changes} later changes are taken back, made from ${taken.from} to ${taken.until}`
    : 'nothing is taken back'
  return `${asked}: ${changes} changes, the last one made at ${at}; ${back}.`
}

function restoredText(
  report: VaultRestoreReport,
  data: string,
  target: RestoreTarget | undefined,
  { recoveryKeyFile, folder, inPlace, trial }: RestoreFlags & { folder: string | undefined },
): string {
  const { backup, epoch, copied, blobs, replaced } = report
  const again = blobs.missing.length - lost(report)
  return [
    `${data} has the primary of the backup ${backup}; ${copied} blobs were copied.${epoch === null ? '' : ` Epoch ${epoch} begins.`}`,
    momentText(report, target),
    ...(report.lost
      ? [
          'Rights, users and tokens are as they were then: revoke again what was revoked since.',
          'So are rules and advisories: block and import again what was blocked and imported since.',
        ]
      : []),
    ...(again > 0 ? [`${again} blobs are fetched from upstreams when they are asked for.`] : []),
    ...(lost(report) > 0 ? [`${lost(report)} blobs are missing; nodes are asked for them once the primary runs.`] : []),
    ...(epoch === null
      ? [
          'Nodes may know newer changes: before the first start, run `cairn rescue --restored` if there is a recovery key.',
        ]
      : []),
    ...(inPlace
      ? []
      : [
          'If backups were set up in the console, they are suspended until you save their settings there again.',
          trial
            ? 'As a trial copy, it sends no webhooks and no messages.'
            : 'It will send the webhooks and messages of the original. For a copy that sends none, restore with --trial.',
        ]),
    ...(replaced === null
      ? []
      : [
          `To go back to the state before: cairn backup restore ${folder === undefined ? '' : `${folder} `}--in-place --backup-id ${replaced} --recovery-key-file ${recoveryKeyFile}`,
        ]),
  ].join('\n')
}

function lost({ blobs }: VaultRestoreReport): number {
  return blobs.missing.filter(({ upstream }) => !upstream).length
}

/** The primary needs the recovery key to read its backups. */
export async function restoreRepository(
  repository: string,
  flags: RestoreFlags & { recoveryKeyFile: string },
  terminal: Terminal,
  ended: Ended,
): Promise<void> {
  const client = await connect({}, terminal)
  const begun = await client.call('POST /backups/restore-repository', {
    body: {
      repository,
      as: flags.as,
      backup: flags.backupId,
      to_time: flags.toTime === undefined ? undefined : readMoment(flags.toTime, '--to-time'),
      to_number: flags.toNumber,
      recovery_key: (await readTextFile(flags.recoveryKeyFile, terminal)).trim(),
    },
  })
  const job = await awaitJob(client, begun.id, terminal)
  const {
    repository: key,
    number,
    at,
    created,
    isPublic,
    isRemote,
    versions,
    restored,
    refused,
  } = resultOf<RepositoryRestoreReport>(job)
  print(terminal, flags, job.result, () =>
    [
      isRemote
        ? `${key} is a remote repository, so no files were brought back: it fetches them from its upstream again. Only a restore of the whole registry brings back those that the upstream has lost.`
        : `${key} is as it was at change ${number} of the log, made at ${at}: ${restored} of ${versions} versions were brought back.`,
      ...(created
        ? [isPublic ? 'Everybody can read it, as before.' : 'It is private: only grants and its project open it.']
        : []),
      ...(refused === 0 ? [] : [`${refused} are not as they were; \`cairn job show ${begun.id}\` says why.`]),
    ].join('\n'),
  )
  if (refused !== 0) ended(EXIT.conflict)
}
