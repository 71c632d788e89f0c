/** Finds out what `cairn doctor` is to examine: a registry at a URL, or the primary or node that this machine's settings describe. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { IDENTITY_FILE, type NodeSettings, type PrimarySettings } from '../../protocol/process/settings.js'
import { ownerOf, type PartName } from '../claim.js'
import { nodeSettings, primarySettings } from '../config/parts.js'
import type { ResolvedSettings } from '../config/resolve.js'
import { settingsFor, type Terminal } from '../terminal.js'

export type LocalPart = { resolved: ResolvedSettings } & (
  | { part: 'primary'; settings: PrimarySettings }
  | { part: 'node'; settings: NodeSettings }
)

/** Whether neither the settings nor the working directory say what is to be examined. */
export async function isUndirected(
  named: PartName | undefined,
  typed: Record<string, string>,
  terminal: Terminal,
): Promise<boolean> {
  if (typed.url !== undefined) return false
  const { values, origins } = await settingsFor(named ?? 'primary', typed, terminal)
  const isRemote = named === undefined && origins.url.source !== 'default'
  return !isRemote && origins.data.source === 'default' && !existsSync(values.data)
}

/**
 * `typed`: settings on the command line. undefined: a URL is given, or nothing suggests that a primary or node runs on this machine. Throws
 * `invalid` for wrong settings.
 */
export async function localPart(
  named: PartName | undefined,
  typed: Record<string, string>,
  terminal: Terminal,
): Promise<LocalPart | undefined> {
  if (typed.url !== undefined) return undefined
  const { values, origins } = await settingsFor(named ?? 'primary', typed, terminal)
  const isDataGiven = origins.data.source !== 'default'
  const isAsked = named !== undefined || Object.keys(typed).length > 0
  if (!isAsked && (origins.url.source !== 'default' || !(isDataGiven || existsSync(values.data)))) return undefined
  // A node that could not join has claimed its folder, but has no identity.
  const joins = values.join !== undefined || (await ownerOf(values.data).catch(() => undefined)) === 'node'
  const part = named ?? (joins || existsSync(join(values.data, IDENTITY_FILE)) ? 'node' : 'primary')
  // `cairn up` keeps its primary in a folder below its own.
  const below = join(values.data, 'primary')
  const data = part === 'primary' && existsSync(join(below, 'version')) ? { data: below } : {}
  const resolved = await settingsFor(part, { ...typed, ...data }, terminal)
  return part === 'node'
    ? { part, resolved, settings: nodeSettings(resolved.values, resolved.origins) }
    : { part, resolved, settings: primarySettings(resolved.values) }
}
