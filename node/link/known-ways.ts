/** What a node knows of the ways to its primary, kept in `<data>/way.json`, so that a start needs no search. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import type { NodeSettings } from '../../protocol/process/settings.js'
import { parseJoinToken } from '../../protocol/registry/access/join-token.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { ifRefused } from '../disk/disk-refusal.js'
import { machineDisk } from '../disk/machine-disk.js'
import type { KnownWays } from './way-finder.js'
import { DIRECT, waySchema } from './ways.js'

const FILE = 'way.json'
const schema = z.object({ tunnels: z.array(z.url()), way: waySchema.optional() })

/**
 * A node that has joined under an earlier version has no file, and has always connected directly. A join token among its settings may be
 * newer than what it remembers, so its addresses count too.
 */
export async function readKnownWays({ data, join: token }: Pick<NodeSettings, 'data' | 'join'>): Promise<KnownWays> {
  const text = await readFile(join(data, FILE), 'utf8').catch(() => '')
  const { tunnels, way } = schema.safeParse(jsonIn(text)).data ?? { tunnels: [], way: DIRECT }
  return { tunnels: [...new Set([...tunnels, ...tunnelsIn(token)])], way }
}

/** A node that has joined ignores a token that cannot be read. */
function tunnelsIn(token: string | undefined): readonly string[] {
  try {
    return (token && parseJoinToken(token).tunnels) || []
  } catch {
    return []
  }
}

/** A disk that takes no writes costs a search at the next start. */
export async function saveKnownWays(dir: string, known: KnownWays): Promise<void> {
  await machineDisk.replace(join(dir, FILE), JSON.stringify(known)).catch(ifRefused)
}
