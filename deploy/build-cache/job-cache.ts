/**
 * The cache of `cairn run --cache`. The temporary node ends with the job and may not fill the protected space, so it only names the permanent
 * machines. The tools reach the nearest of those through a relay.
 */
import { randomUUID } from 'node:crypto'
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { byFile, settingsOf } from '../../protocol/format/client-settings.js'
import type { ConfiguredClient } from '../../protocol/format/package-client.js'
import { pathOf } from '../../protocol/format/settings-place.js'
import { fileText } from '../../protocol/format/settings-text.js'
import { type FleetMachine, machineList } from '../../protocol/rest/shapes/addresses.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client, reasonOf } from '../client.js'
import { environmentOfClients, writeClientFiles } from '../client-variables.js'
import { userMachine } from '../connect/installed.js'
import { nearest } from '../connect/nearest.js'
import { fastestOf, probe } from '../connect/probe.js'
import { tryRepositories } from '../connect/repositories.js'
import { usageError } from '../exit-code.js'
import type { Variables } from '../platform/home.js'
import type { Terminal } from '../terminal.js'
import { cacheAccess, type GrantedCacheAccess } from './access.js'
import { openRelay, type RelayedCache } from './relay.js'
import { toolsFor } from './tools.js'

export interface CachedJob {
  key: string
  /** The address of the temporary node. */
  url: string
  /** The address in CAIRN_URL, if that is set. */
  registry: string | undefined
  /** The job's own site, whose nodes are preferred. */
  site?: string | undefined
  token: string | undefined
  folder: string
  /** What the command gets besides, since some variables are lists. */
  inherited: Variables
}

export interface JobCache {
  variables: Record<string, string>
  close(): Promise<void>
}

const ADDRESSES_MS = 15_000

/** Returns undefined if no machine serves the cache at present. Throws if the primary does not know it, or refuses the token. */
export async function openJobCache(job: CachedJob, terminal: Terminal): Promise<JobCache | undefined> {
  const { key, token } = job
  if (token === undefined) throw usageError('--cache needs a token; set CAIRN_TOKEN, or run `cairn login`')
  const say = (sentence: string): void => void terminal.err.write(`cairn: ${sentence}\n`)
  const cache = await nearestCache({ ...job, token }, say)
  if (!cache) return undefined
  say(`Uses the cache ${key} at ${cache.url}. ${cache.access.reason}`)
  const relay = await openRelay(cache, say)
  const folder = join(job.folder, 'tools')
  const tools = toolsFor({ site: relay.url, key, token, mayWrite: cache.access.writes !== null }, folder, terminal)
  const { variables = {}, files } = environmentOfClients(tools, { folder, hasToken: true }, job.inherited) ?? {}
  await writeClientFiles(folder, files)
  for (const tool of tools)
    await writeLastingFiles(tool, terminal).catch((error) => say(`${tool.name} gets no cache (${reasonOf(error)})`))
  return { variables, close: relay.close }
}

async function nearestCache(
  { url, registry, site, key, token }: CachedJob & { token: string },
  say: (sentence: string) => void,
): Promise<RelayedCache | undefined> {
  const { fleet = '' } = await new Client({ url, token }).health()
  const machinesAt = async (address: string): Promise<FleetMachine[]> => {
    const reply = await new Client({ url: address, token }).call('GET /addresses', { deadlineMs: ADDRESSES_MS })
    return machineList.decode(reply).items.filter(({ urls }) => urls.length > 0)
  }
  let machines = await machinesAt(url)
  // A temporary node that has not reached the primary has no list, but permanent nodes keep a copy.
  if (machines.length === 0 && registry !== undefined) machines = await machinesAt(registry).catch(() => [])
  const primaries = machines.find(({ is_primary }) => is_primary)?.urls ?? []
  let access: GrantedCacheAccess | undefined
  let refusal: RegistryError | undefined
  const ask = async (address: string): Promise<void> => {
    access = await cacheAccess(new Client({ url: address, token }), key).catch((error: RegistryError) => {
      if (primaries.includes(address) && ['missing', 'forbidden'].includes(error.kind)) refusal = error
      throw error
    })
  }
  // These addresses get the token anyway. Their reply says which other ones may.
  for (const address of [url, registry ?? [], primaries].flat()) if (!access) await ask(address).catch(() => undefined)
  if (refusal) throw refusal
  const candidates = access ? trustedAmong(machines, access.fillers) : []
  const choose = (among: FleetMachine[]) =>
    nearest({
      ...{ registry: primaries[0] ?? url, fleet, machines: among, repositories: [], isAway: true },
      tryOut: (address) => tryRepositories(new Client({ url: address, token }), [], undefined, () => ask(address)),
      probe: (address, timeoutMs) => probe(address, timeoutMs, fastestOf),
    })
  try {
    const ofSite = candidates.filter((machine) => machine.site === site)
    const { chosen } = await choose(ofSite).catch(() => choose(candidates))
    return access && { url: chosen.url, key, token, access }
  } catch (error) {
    if (refusal || !(error instanceof RegistryError)) throw refusal ?? error
    say(`The build goes on without the cache ${key}. ${error.message}`)
    return undefined
  }
}

/** Another node could invent entries for the protected branch. It could also answer at an address that it shares with a filler. */
function trustedAmong(machines: FleetMachine[], fillers: readonly string[] | undefined): FleetMachine[] {
  const others = machines.filter(({ id }) => id !== null && fillers?.includes(id) === false)
  const isOwn = (url: string) => others.every(({ urls }) => !urls.includes(url))
  return machines.map((one) => ({ ...one, urls: one.urls.filter(isOwn) })).filter(({ urls }) => urls.length > 0)
}

/** Writes the files that a tool reads only from the user's home. They are the same for all jobs, which may be reading them. */
async function writeLastingFiles(tool: ConfiguredClient, terminal: Terminal): Promise<void> {
  const onlyForRun = settingsOf(tool, 'run', true).filter(({ only }) => only?.length === 1)
  for (const [file, settings] of byFile(onlyForRun)) {
    const [path, text] = [pathOf(file, userMachine(terminal)), `${fileText(file, settings)}\n`]
    if ((await readFile(path, 'utf8').catch(() => '')) === text) continue
    const temporary = `${path}.${randomUUID()}`
    await mkdir(dirname(path), { recursive: true })
    await writeFile(temporary, text)
    await rename(temporary, path)
  }
}
