/** Creates the data directory of the embedded Postgres. It is either complete or not there at all. */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { chmod, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { syncFolder } from '../../../protocol/stores/blobs/descriptor.js'
import { startFailure } from './failure.js'
import type { Launcher } from './launcher.js'
import { run } from './run.js'
import { USER } from './url.js'

const INITDB_MS = 120_000

/** Each attempt has a folder of its own: the initdb of a process that was killed may still write into the previous one. */
const UNFINISHED = 'data.new'

/** Error code for data that upgrade.ts can convert. */
export const OLDER_MAJOR = 'older_postgres'

/** Creates the data at the first start. Returns its password. */
export async function ensureData(home: string, launcher: Launcher, initdb: string): Promise<string> {
  const data = join(home, 'data')
  await finishExchange(home)
  const passwordFile = join(home, 'password')
  const version = await readFile(join(data, 'PG_VERSION'), 'utf8').catch(() => undefined)
  if (version === undefined) return await initialise(home, launcher, initdb)
  if (Number(version) !== launcher.major)
    throw new RegistryError(
      'invalid',
      `The database in ${data} was made by Postgres ${version.trim()}, and this is Postgres ${launcher.major}; start the version of Cairn that made it`,
      Number(version) < launcher.major ? { code: OLDER_MAJOR } : {},
    )
  return (await readFile(passwordFile, 'utf8')).trim()
}

/** Replaces the data with `complete`, whose server must be stopped. If this is interrupted, the next start finishes it. */
export async function exchangeData(home: string, complete: string): Promise<void> {
  await rename(complete, join(home, 'data.next'))
  await syncFolder(home)
  await finishExchange(home)
}

async function finishExchange(home: string): Promise<void> {
  const data = join(home, 'data')
  const next = join(home, 'data.next')
  const before = join(home, 'data.before')
  if (existsSync(next)) {
    if (existsSync(data)) {
      await rm(before, { recursive: true, force: true })
      await rename(data, before)
    }
    await rename(next, data)
    await syncFolder(home)
  }
  await rm(before, { recursive: true, force: true })
}

async function initialise(home: string, launcher: Launcher, initdb: string): Promise<string> {
  await removeUnfinished(home)
  const fresh = join(home, `${UNFINISHED}${randomBytes(4).toString('hex')}`)
  const passwordFile = join(home, 'password')
  // During an upgrade there is a password already, and the new data keeps it.
  const given = await readFile(passwordFile, 'utf8').catch(() => '')
  const password = given.trim() || randomBytes(24).toString('base64url')
  await writeFile(passwordFile, `${password}\n`, { mode: 0o600, flush: true })
  await chmod(passwordFile, 0o600)
  await launcher.own(passwordFile)
  const options = [
    '-D',
    fresh,
    '-U',
    USER,
    '--encoding=UTF8',
    '--locale=C',
    '--auth=scram-sha-256',
    '--data-checksums',
    `--pwfile=${passwordFile}`,
  ]
  const made = await run(launcher.command(initdb, options), INITDB_MS)
  if (made.code !== 0) {
    await rm(fresh, { recursive: true, force: true })
    throw startFailure(made.output, home, undefined)
  }
  await rename(fresh, join(home, 'data'))
  await syncFolder(home)
  return password
}

async function removeUnfinished(home: string): Promise<void> {
  const names = (await readdir(home)).filter((name) => name.startsWith(UNFINISHED))
  // An initdb that still runs ends when its files are gone.
  for (const name of names)
    await rm(join(home, name), { recursive: true, force: true, maxRetries: 3 }).catch(() => undefined)
}
