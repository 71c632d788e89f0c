/** Chooses the repository for each client, and tries repositories at a node. */

import { setTimeout as delay } from 'node:timers/promises'
import { z } from 'zod'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Client } from '../client.js'
import { usageError } from '../exit-code.js'
import type { ItemOf } from '../routes.js'
import { withMembers } from '../sites.js'

const AT_ONCE = 16
/** Keys and host names are written into settings files. */
const plainName = z.string().regex(/^[\w.:-]+$/)
const offeredSchema = z.object({
  key: plainName,
  format: z.string(),
  repo_type: z.enum(['virtual', 'remote', 'local']),
  is_public: z.boolean(),
  snapshot_of: z.string().optional(),
  members: z.array(plainName),
  mirror_of: z.array(plainName).catch([]),
  mirrored_site: z
    .object({ preset: plainName, addresses: z.array(z.string().regex(/^https?:\/\/[\w.:/~%@+[\]-]+$/)) })
    .optional()
    .catch(undefined),
} satisfies { [Name in keyof ItemOf<'GET /repositories'>]?: z.ZodType })
export type OfferedRepository = z.output<typeof offeredSchema>

/** A token that was made a moment ago may not have reached the node yet. */
const TOKEN_PAUSES_MS = [200, 800, 2000]

/** Throws unless the named repositories exist and have different formats. Mirrors of download sites may share theirs. */
export async function offeredRepositories(client: Client, named: readonly string[]): Promise<OfferedRepository[]> {
  const all = z.array(offeredSchema).parse(await client.all('GET /repositories', { query: { limit: 1000 } }))
  const formats = [...new Set(named)].flatMap((key) => {
    const found = all.find((one) => one.key === key)
    if (!found) throw new RegistryError('missing', `There is no repository ${key} that you may see`)
    return withMembers([found], all).some(({ mirrored_site }) => mirrored_site) ? [] : found.format
  })
  if (new Set(formats).size < formats.length) throw usageError('Name only one repository of each format')
  return all
}

/** Among the repositories of one format: the first that was named, else the one that offers most, which is one that reaches an upstream. */
export function preferredRepository(
  all: readonly OfferedRepository[],
  named: readonly string[],
): OfferedRepository | undefined {
  const [wanted] = named.flatMap((key) => all.filter((one) => one.key === key))
  const ranked = all
    .filter(({ snapshot_of }) => snapshot_of === undefined)
    .map((repository) => {
      const behind = withMembers([repository], all)
      return {
        repository,
        reach: behind.length + (behind.some(({ repo_type }) => repo_type === 'remote') ? all.length : 0),
      }
    })
  return wanted ?? ranked.sort((a, b) => b.reach - a.reach)[0]?.repository
}

/** Returns the reason why the machine does not serve the repositories to this user, if there is one. */
export async function tryRepositories(
  client: Client,
  keys: readonly string[],
  pausesMs: readonly number[] = TOKEN_PAUSES_MS,
  tryMore?: () => Promise<void> | undefined,
): Promise<string | undefined> {
  try {
    for (let at = 0; at < keys.length; at += AT_ONCE) {
      const problem = (await Promise.all(keys.slice(at, at + AT_ONCE).map((key) => problemWith(client, key)))).find(
        Boolean,
      )
      if (problem) return problem
    }
    await tryMore?.()
    return undefined
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    if (error.kind !== 'unauthenticated' || pausesMs.length === 0) return error.message
    await delay(pausesMs[0])
    return tryRepositories(client, keys, pausesMs.slice(1), tryMore)
  }
}

async function problemWith(client: Client, key: string): Promise<string | undefined> {
  const { url, is_held } = await client.call('GET /repositories/{key}', { key })
  if (is_held === false) return `It does not hold ${key}`
  if (!String(url).startsWith(`${client.url}/`))
    return `Its links lead to ${url}; add this address to its CAIRN_PUBLIC_URLS`
  // A node refuses this list if its knowledge is older than the repository allows.
  await client.call('GET /repositories/{key}/artifacts', { key, query: { limit: 1, prefix: 'cairn-connect' } })
  return undefined
}
