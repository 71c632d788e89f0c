/** `cairn backup …`: backs up a primary and restores it. The commands run on its machine, with its settings. */
import { Command, Option } from 'commander'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { claimUnlessRunning } from '../claim.js'
import { EXIT } from '../exit-code.js'
import { counted, print, size, type Terminal, table } from '../terminal.js'
import { programVersion } from '../version.js'
import { keysFor, progress, settingsOf, withBackups } from './backup-place.js'
import { addSettings, wholeNumber } from './options.js'
import { type RestoreFlags, restore, restoreRepository } from './restore.js'

interface Flags {
  json?: boolean
}

interface CreateFlags extends Flags {
  keys: boolean
  blobs: boolean
  full?: boolean
}

type VerifyFlags = Flags & Pick<RestoreFlags, 'backupId' | 'recoveryKeyFile'>

const UNNAMED_GAPS =
  'An earlier version has left blobs out without recording which. The next backup looks at all of them again.'
const REWRITING = '`cairn backup create --full` writes again what the primary still has.'
const PLACE = 'folder with backups; default: CAIRN_BACKUP, or the place that was saved in the console'

/** `ended`: called with an exit code if some blobs could not be backed up or restored. */
export function backupCommand(terminal: Terminal, ended: (code: number) => void): Command {
  const command = new Command('backup').description('back up the primary and restore it')
  const add = (name: string, summary: string) => {
    const added = new Command(name).description(summary).argument('[folder]', PLACE).option('--json', 'print JSON')
    command.addCommand(added)
    return added
  }
  add('create', 'back up a running or stopped primary: database, keys and blobs, as of one moment')
    .option('--full', 'read everything again, not only what has changed since the last backup')
    .option('--no-keys', 'leave out the keys, which allow anyone who has them to sign for this fleet')
    .option('--no-blobs', 'leave out the blobs')
    .action((folder: string | undefined, flags: CreateFlags) => create(folder, flags, terminal, ended))
  add('list', 'list the backups').action((folder: string | undefined, flags: Flags) =>
    list(folder, flags, terminal, ended),
  )
  add('verify', 'read a whole backup and verify it')
    .option('--backup-id <id>', 'which backup; default: the newest')
    .option('--recovery-key-file <file>', 'also open the backup with this recovery key, and compare its contents')
    .action((folder: string | undefined, flags: VerifyFlags) => verify(folder, flags, terminal, ended))
  add('prune', 'remove the backups that CAIRN_BACKUP_KEEP does not keep, and free their space').action(
    (folder: string | undefined, flags: Flags) => prune(folder, flags, terminal),
  )
  add('restore', 'restore a primary from a backup, into an empty folder (--data) and database, or in place')
    .option('--recovery-key-file <file>', 'recovery key that opens the backups at CAIRN_BACKUP')
    .option('--backup-id <id>', 'which backup; default: the newest, or the first with the wanted moment')
    .addOption(
      new Option(
        '--to-time <time>',
        'leave out what changed after this moment, such as 2026-12-22T14:30:00Z (UTC if it names no zone)',
      ).conflicts('toNumber'),
    )
    .option('--to-number <number>', 'leave out the changes after this one', wholeNumber(0, Number.MAX_SAFE_INTEGER))
    .option('--in-place', 'replace the stopped primary in the folder and its database, after backing it up')
    .addOption(
      new Option('--trial', 'make a copy that sends no webhooks and no messages, to run beside the original').conflicts(
        ['inPlace', 'repository'],
      ),
    )
    .option('--discard', 'with --in-place: give up what the primary has now, without a backup of it')
    .option('--repository <key>', 'bring back only this repository, in the running primary (CAIRN_URL)')
    .option('--as <key>', 'with --repository: create a repository of this name instead')
    .option('--keys <folder>', 'folder with the primary’s keys, for a backup without keys')
    .action(async (folder: string | undefined, flags: RestoreFlags) => {
      const { repository, recoveryKeyFile, inPlace, as } = flags
      if (repository !== undefined && (folder !== undefined || inPlace))
        throw new RegistryError(
          'invalid',
          '--repository uses the running primary’s backups: leave out the folder and --in-place',
          { code: 'usage' },
        )
      if (repository === undefined ? as !== undefined : !recoveryKeyFile)
        throw new RegistryError('invalid', '--repository needs --recovery-key-file, --as needs --repository', {
          code: 'usage',
        })
      if (repository === undefined || recoveryKeyFile === undefined) await restore(folder, flags, terminal, ended)
      else await restoreRepository(repository, { ...flags, recoveryKeyFile }, terminal, ended)
    })
  for (const one of command.commands) addSettings(one, 'primary', ['data'])
  return command
}

async function create(
  folder: string | undefined,
  flags: CreateFlags,
  terminal: Terminal,
  ended: (code: number) => void,
): Promise<void> {
  const { addBackup, demandPrimary } = await import('../../primary/backups/create.js')
  const { withDatabase } = await import('../../primary/backups/database.js')
  const { discardDamaged } = await import('../../primary/backups/discard.js')
  const { verifyBackup } = await import('../../primary/backups/verify.js')
  const { ownKey } = await import('../../primary/backups/contents/folder-key.js')
  const { DECLARED } = await import('../../primary/features.js')
  const { pruneVault } = await import('../../primary/backups/prune.js')
  const { publicHalves } = await import('../../protocol/contract/recovery/key.js')
  const { settings, isOwn } = await settingsOf(folder, flags, terminal)
  await demandPrimary(settings.data)
  const stopped = await claimUnlessRunning(settings)
  try {
    await withBackups(settings, async (vault, { keep }) => {
      const own = isOwn ? await ownKey(vault) : undefined
      const { keys, blobs: hasBlobs } = flags
      if (flags.full) await discardDamaged(vault, (one) => verifyBackup(vault, one, { onProgress: () => undefined }))
      const made = await withDatabase(settings, (database) =>
        addBackup(vault, {
          declared: DECLARED,
          settings,
          database,
          version: programVersion(),
          isFull: flags.full === true,
          reason: 'request',
          without: [...(keys ? [] : ['keys' as const]), ...(hasBlobs ? [] : ['blobs' as const])],
          ...(own && { sealing: publicHalves(own).sealing }),
          now: () => new Date(),
          onProgress: (done, unit) => done % 1000 === 0 && progress(terminal, `${done} ${unit}`),
        }),
      )
      const { id, isFull, changes, added, addedBytes, absent, damaged, lost } = made
      const harmless = absent - new Set(lost.map(({ digest }) => digest).filter((one) => !damaged.includes(one))).size
      const { count, bytes } = (await vault.backup(id)).manifest.blobs
      print(terminal, flags, { ...made, keys, blobs: hasBlobs ? { count, bytes, added } : null }, () =>
        [
          `${isFull ? 'Full' : 'Incremental'} backup ${id}: ${counted(changes, 'change')}; ${counted(added, 'new blob')}, ${size(addedBytes)} read.`,
          ...(own ? [`The key is in ${vault.place}, too: keep that folder as safe as the primary.`] : []),
          ...(harmless > 0 ? [leftOutSentence(harmless)] : []),
          ...(lost.length > 0
            ? [
                'The primary has lost these files, so the backup lacks them. Repair them with `cairn storage check`, send them again with `cairn upload`, or remove them:',
              ]
            : []),
          ...lost.map(({ repository, path }) => `  ${repository}/${path}`),
          ...(damaged.length > 0 ? [`Damaged at the primary, and left out: ${damaged.join(', ')}.`] : []),
        ].join('\n'),
      )
      if (damaged.length > 0) ended(EXIT.mismatch)
      else if (lost.length > 0) ended(EXIT.missing)
      // At CAIRN_BACKUP, the primary does this every night. While somebody reads a backup, it waits for the next one.
      if (isOwn)
        await pruneVault(vault, keep).catch((error) => {
          if (!(error instanceof RegistryError && error.code === 'backups_in_use')) throw error
        })
    })
  } finally {
    await stopped?.release()
  }
}

function leftOutSentence(count: number): string {
  return `${count} recorded blobs were not at the primary and were left out. That is usual for replaced and removed files, old indexes and files of upstreams; the job scrub checks all files.`
}

async function list(
  folder: string | undefined,
  flags: Flags,
  terminal: Terminal,
  ended: (code: number) => void,
): Promise<void> {
  const { backupJson } = await import('../../primary/backups/contents/manifest.js')
  const { settings } = await settingsOf(folder, flags, terminal)
  const { backups, damaged } = await withBackups(settings, (vault) => vault.listing())
  const found = backups.map(backupJson)
  const row = (one: (typeof found)[number]) => [one.id, one.at, one.full_at, one.number, one.blobs, size(one.bytes)]
  const [newest, first] = [found[0], found.find(({ begun_at }) => begun_at !== null)]
  print(terminal, flags, found, () =>
    [
      table(['BACKUP', 'AT', 'FULL', 'CHANGES', 'BLOBS', 'SIZE'], found.map(row)),
      ...(newest && first && damaged.length === 0
        ? ['', `Any moment from ${first.begun_at} to ${newest.at} can be restored with the recovery key.`]
        : []),
      ...(newest?.left_out
        ? [`A restore lacks the files that were gone before a backup could copy them: ${newest.left_out} at most.`]
        : []),
    ].join('\n'),
  )
  for (const path of damaged)
    terminal.err.write(
      `${path} is damaged, so its backup cannot be restored. Move that file elsewhere, and make a new backup.\n`,
    )
  if (damaged.length > 0) ended(EXIT.mismatch)
}

async function verify(
  folder: string | undefined,
  flags: VerifyFlags,
  terminal: Terminal,
  ended: (code: number) => void,
): Promise<void> {
  const { hasUnnamedGaps, lostIn } = await import('../../primary/backups/contents/manifest.js')
  const { verifyBackup } = await import('../../primary/backups/verify.js')
  const { settings } = await settingsOf(folder, flags, terminal)
  await withBackups(settings, async (vault) => {
    const backup = await vault.choose(flags.backupId)
    const { at, number: changes, fleet, without, blobs } = backup.manifest
    const { opener } = await keysFor(vault, backup, flags, terminal)
    const report = await verifyBackup(vault, backup, {
      recovery: opener,
      onProgress: (files) => files % 1000 === 0 && progress(terminal, `${files} files`),
    })
    const count = without.includes('blobs') ? null : blobs.count
    const { leftOut = 0, lost = [] } = blobs
    const lostCount = lostIn(backup.manifest)
    const isUnclear = hasUnnamedGaps(backup.manifest)
    const state = lostCount > 0 ? 'undamaged, but incomplete' : isUnclear ? 'undamaged, but may be incomplete' : 'whole'
    const found = {
      ...report,
      fleet,
      at,
      changes,
      keys: !without.includes('keys'),
      blobs: count,
      leftOut,
      lost,
      lostCount,
    }
    print(terminal, flags, found, () =>
      [
        report.damaged.length === 0
          ? `The backup ${report.backup} is ${state}: ${report.files} files, ${changes} changes, ${count ?? 'no'} blobs`
          : `Missing or damaged in the backup ${report.backup}:\n${report.damaged.join('\n')}`,
        ...(report.damaged.length > 0 ? [REWRITING] : []),
        ...(isUnclear ? [UNNAMED_GAPS] : leftOut > lostCount ? [leftOutSentence(leftOut - lostCount)] : []),
        ...(lost.length > 0
          ? ['It lacks files that the primary had lost; `cairn backup create` names them. Their digests:']
          : []),
        ...lost.map(({ digest }) => `  ${digest}`),
        ...(lostCount > lost.length ? [`  and ${lostCount - lost.length} more`] : []),
      ].join('\n'),
    )
    if (report.damaged.length > 0) ended(EXIT.mismatch)
    else if (lostCount > 0) ended(EXIT.missing)
  })
}

async function prune(folder: string | undefined, flags: Flags, terminal: Terminal): Promise<void> {
  const { pruneVault } = await import('../../primary/backups/prune.js')
  const { settings } = await settingsOf(folder, flags, terminal)
  const report = await withBackups(settings, (vault, { keep }) => pruneVault(vault, keep))
  const { removed, kept, files } = report
  print(
    terminal,
    flags,
    report,
    () =>
      `${counted(removed.length, 'backup')} and ${counted(files, 'file')} removed, ${counted(kept.length, 'backup')} kept`,
  )
}
