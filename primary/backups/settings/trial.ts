/**
 * Tries a place before it is saved. An administrator of the registry need not be one of the machine, so a place is accepted only if it is
 * empty or holds this registry's backups, and lies outside the primary's data. Backups then replace and remove nobody else's files.
 */

import { randomUUID } from 'node:crypto'
import { readdir, realpath } from 'node:fs/promises'
import { basename, dirname, isAbsolute, join, resolve, sep } from 'node:path'
import type pg from 'pg'
import { reasonOf } from '../../../protocol/process/doctor/examine.js'
import type { BackupSettings, PrimarySettings } from '../../../protocol/process/settings.js'
import { abortable } from '../../../protocol/runtime/abortable.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { fleetIn } from '../../database/log/keys.js'
import { guard, isInHouse } from '../../network/guard.js'
import { DISK, readPlace } from '../../storage/content/place.js'
import { bucketLocation } from '../../storage/s3/location.js'
import { textOf } from '../place/files.js'
import { isBucket, Vault } from '../vault.js'

export interface PlaceTrialParts {
  settings: PrimarySettings
  pool: pg.Pool
}

const TRIAL_MS = 30_000
/** The folders of a place (../vault.ts), and those of an empty volume. */
const OWN_FOLDER = /^(backups|lists|epochs|locks|[0-9a-f]{16}|lost\+found|\.snapshot)$/
const OBJECTS_LOOKED_AT = 1000
const NOT_EMPTY = 'it holds other files than backups of this registry; name an empty one'
const SANDBOX =
  '. Under systemd, name the folder with ReadWritePaths= in `systemctl edit cairn-primary`; in a container, mount a volume there'

/** Throws `invalid`. */
export async function tryPlace(wanted: BackupSettings, parts: PlaceTrialParts): Promise<void> {
  const checked = isBucket(wanted.place) ? checkBucket(wanted, parts) : checkFolder(wanted.place, parts.settings)
  await abortable(
    checked.then(() => tryVault(wanted, parts)),
    deadline(TRIAL_MS),
  ).catch((cause: unknown) => {
    const advice = cause instanceof RegistryError && cause.code === 'disk_read_only' ? SANDBOX : ''
    const sentence = `The place cannot be used: ${reasonOf(cause).replace(/^The /, 'the ')}${advice}`
    throw new RegistryError('invalid', sentence, { cause, code: 'backup_place_refused' })
  })
}

async function checkFolder(place: string, { data, several }: PrimarySettings): Promise<void> {
  if (!isAbsolute(place)) refuse('a folder begins with /, and a bucket with s3://')
  if (several) refuse('several primaries need a bucket. If all of them mount this folder, name it in CAIRN_BACKUP')
  const path = resolve(place)
  // Only the last folder is created, so that a misspelt mount point does not fill the system's disk.
  const parent = await realpath(dirname(path)).catch(() => refuse(`the primary finds no folder ${dirname(path)}`))
  const folder = await realpath(path).catch(() => join(parent, basename(path)))
  // Parts of the data may be links to other disks.
  for (const name of ['', ...(await readdir(data))]) {
    const own = await realpath(join(data, name)).catch(() => data)
    if (`${folder}${sep}`.startsWith(own + sep)) refuse('it lies in the primary’s data, and would be lost with it')
  }
  const entries = await readdir(folder, { withFileTypes: true }).catch(({ code }: NodeJS.ErrnoException) =>
    code === 'ENOENT' ? [] : refuse(`it is no folder that the primary may read (${code})`),
  )
  if (entries.some((entry) => !entry.isDirectory() || !OWN_FOLDER.test(entry.name))) refuse(NOT_EMPTY)
}

async function checkBucket({ place, credentials }: BackupSettings, { settings, pool }: PlaceTrialParts): Promise<void> {
  const { name, endpoint } = bucketLocation(place)
  const url = (await readPlace(pool))?.url ?? DISK
  const content = url === DISK ? undefined : bucketLocation(url)
  const isSameService = content !== undefined && content.endpoint?.origin === endpoint?.origin
  if (isSameService && `${name}/`.startsWith(`${content.name}/`)) refuse('the registry keeps its files there')
  if (!credentials && endpoint && !isSameService && !isInHouse(guard(settings.storage.allow), endpoint.hostname))
    refuse(
      `${endpoint.hostname} needs an access key, since the primary’s own goes only to hosts in CAIRN_STORAGE_ALLOW`,
    )
}

async function tryVault({ place, credentials }: BackupSettings, { settings }: PlaceTrialParts): Promise<void> {
  const vault = await Vault.open(place, settings.storage.allow, credentials)
  try {
    await refuseForeign(vault, await fleetIn(join(settings.data, 'keys')))
    const path = `locks/trial-${randomUUID()}`
    await vault.files.write(path, singleChunk(Buffer.from(path)))
    await vault.files.settle()
    const read = await textOf(vault.files, path).finally(() => vault.files.delete(path))
    if (read !== path) refuse('it returns other bytes than were written')
  } finally {
    await vault.close()
  }
}

async function refuseForeign(vault: Vault, fleet: string | undefined): Promise<void> {
  let seen = 0
  for await (const { path } of vault.isFolder ? [] : vault.files.list('')) {
    // The consoles of S3 services mark a folder with an object of the folder's own name.
    if (path !== '' && !OWN_FOLDER.test(path.split('/')[0] ?? '')) refuse(NOT_EMPTY)
    if (++seen === OBJECTS_LOOKED_AT) break
  }
  const ids = await vault.ids()
  for (const id of ids) {
    const owner = (await vault.readable(id))?.manifest.fleet
    if (owner === undefined) continue
    if (owner === fleet) return
    refuse('it holds the backups of another registry')
  }
  if (ids.length > 0) refuse(NOT_EMPTY)
}

function refuse(reason: string): never {
  throw new RegistryError('invalid', reason)
}
