/** The part of `cairn connect` that points the build tools at a cache. The cache and its tools are remembered until `--no-cache`. */
import { resolve } from 'node:path'
import { BUILD_TOOL_PROGRAMS } from '../../formats/build-tools/clients.js'
import type { SettingsFile } from '../../protocol/format/client-setup.js'
import type { ConfiguredClient } from '../../protocol/format/package-client.js'
import { cacheAccess } from '../build-cache/access.js'
import { type CacheTarget, toolsFor } from '../build-cache/tools.js'
import { Client } from '../client.js'
import type { Terminal } from '../terminal.js'
import { refusalOf } from './assignments.js'
import { type ChosenDestination, chooseDestination, type NeededRepositories } from './destination.js'
import type { ConnectFlags } from './flags.js'
import { userMachine } from './installed.js'
import type { ConnectedCache } from './journal.js'
import type { FilePlan } from './plan.js'
import type { FleetSession } from './session.js'
import { filesOf } from './setups.js'

type WantedCache = Pick<ConnectedCache, 'key' | 'tools'>

export interface PlannedTools {
  connected: string[]
  paths: string[]
  notes: string[]
  hasMalformedFile: boolean
}

/** Most of these tools lie in projects and not on the PATH, so all of them are set up unless some have been named. */
export function wantedCache(flags: ConnectFlags, last: ConnectedCache | undefined): WantedCache | undefined {
  const key = flags.cache ?? last?.key
  if (!key) return undefined
  const named = [...(last?.tools ?? []), ...((!flags.refresh && flags.client) || [])]
  const tools = BUILD_TOOL_PROGRAMS.filter((name) => named.includes(name))
  return { key, tools: tools.length > 0 ? tools : BUILD_TOOL_PROGRAMS }
}

/** Chooses a machine that also serves the cache. One that was named earlier must not keep the package clients from moving. */
export async function chooseWithCache(
  session: FleetSession,
  repositories: NeededRepositories,
  key: string | undefined,
  flags: ConnectFlags,
): Promise<ChosenDestination & { mayWrite?: boolean }> {
  if (key === undefined) return chooseDestination(session, repositories, flags)
  let mayWrite = false
  const tryCache = async (url: string): Promise<void> => {
    mayWrite = (await cacheAccess(new Client({ url, token: session.token }), key)).writes !== null
  }
  try {
    return { ...(await chooseDestination(session, repositories, flags, tryCache)), mayWrite }
  } catch (error) {
    if (flags.cache) throw error
    const place = await chooseDestination(session, repositories, flags)
    place.notes.push(`No machine serves the cache ${key} at present, so the build tools do without it.`)
    return place
  }
}

/** Adds the files of the tools to the plan. */
export function planTools(
  plan: FilePlan,
  target: CacheTarget,
  tools: readonly string[],
  terminal: Terminal,
): PlannedTools {
  const planned: PlannedTools = { connected: [], paths: [], notes: [], hasMalformedFile: false }
  for (const tool of toolsFor(target, terminal.home, terminal).filter(({ name }) => tools.includes(name))) {
    const refusal = refusalOf(() => {
      const files = toolFiles(tool, target, terminal)
      plan.add(files)
      planned.paths.push(...files.map(({ path }) => path))
      planned.connected.push(tool.name)
    })
    if (refusal) planned.notes.push(`${tool.name} gets no cache. ${refusal.message}`)
    planned.hasMalformedFile ||= refusal?.kind === 'invalid'
  }
  return planned
}

/** Throws a `RegistryError` that says why the tool cannot be set up. */
export function toolFiles(tool: ConfiguredClient, { token }: CacheTarget, terminal: Terminal): SettingsFile[] {
  const files = filesOf(tool, token !== undefined, userMachine(terminal))
  return files.map((file) => ({ ...file, path: resolve(terminal.folder, file.path) }))
}
