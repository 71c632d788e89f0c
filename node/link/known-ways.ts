/** The way to the primary that worked last, kept in `<data>/way.json`, so that a start needs no search. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { ifRefused } from '../disk/disk-refusal.js'
import { machineDisk } from '../disk/machine-disk.js'
import type { PrimaryAddresses } from './primary-addresses.js'
import type { KnownWays } from './way-finder.js'
import { DIRECT, waySchema } from './ways.js'

const FILE = 'way.json'
const schema = z.object({ way: waySchema.optional() })

/** A node that has joined under an earlier version has no file, and has always connected directly. */
export async function readKnownWays(dir: string, addresses: PrimaryAddresses): Promise<KnownWays> {
  const text = await readFile(join(dir, FILE), 'utf8').catch(() => '')
  const { way } = schema.safeParse(jsonIn(text)).data ?? { way: DIRECT }
  return { ...addresses.all(way), way }
}

/** A disk that takes no writes costs a search at the next start. */
export async function saveKnownWays(dir: string, { way }: KnownWays): Promise<void> {
  await machineDisk.replace(join(dir, FILE), JSON.stringify({ way })).catch(ifRefused)
}
