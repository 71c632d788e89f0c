/**
 * A fleet in which only the parts that a test kills, pauses or measures are processes of their own. The others run in the test's process,
 * where a start takes a fraction of the processor time.
 */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import { stopEmbedded } from '../../primary/database/postgres/stop.js'
import type { Failpoint } from '../../protocol/runtime/failpoint.js'
import type { NodeSettings, PrimarySettings, RunningPart } from '../../protocol/settings.js'
import { type FleetDraft, nodeAt, primaryAt, until } from '../support/fleet.js'
import { heard, keepSecrets } from '../support/heard.js'
import { startNode, startPrimary } from '../support/parts.js'
import { Part, type ProcessFleet } from '../support/processes.js'

const PROGRAM = { root: packageRoot(), version: '0.0.0-test', ...(heard && { logTo: heard }) }

/** A part that gets a process only when it is started with a failpoint. Otherwise `kill` stops it cleanly, whatever the signal. */
class InProcessPart extends Part {
  #running: RunningPart | undefined

  override async start(crashAt?: Failpoint): Promise<void> {
    if (crashAt !== undefined) return super.start(crashAt)
    const { settings } = this
    this.#running = await ('fleetPort' in settings ? startPrimary(settings, PROGRAM) : startNode(settings, PROGRAM))
  }

  override get pid(): number {
    return assert.fail('Only a part that is listed in `spawned` has a process id')
  }

  override async kill(signal?: NodeJS.Signals): Promise<void> {
    await this.#running?.close()
    this.#running = undefined
    await super.kill(signal)
  }
}

export interface MixedFleetDraft extends Omit<FleetDraft, 'clocks'> {
  /** The parts that always run as processes. Nodes are counted from 1. */
  spawned?: ('primary' | `node-${number}`)[]
}

/** Starts everything, with a database on the run's shared server. `databaseUrl: undefined` asks for the embedded one. */
export async function mixedFleet(draft: MixedFleetDraft = {}): Promise<ProcessFleet> {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-mixed-'))
  const partOf = async (name: string, settings: PrimarySettings | NodeSettings): Promise<Part> => {
    await mkdir(settings.data, { recursive: true })
    const kind = name === 'primary' ? name : 'node'
    if (!draft.spawned?.some((one) => one === name)) return new InProcessPart(kind, settings)
    return new Part(kind, { ...settings, logLevel: heard?.level ?? 'error' })
  }
  const primary = await partOf('primary', await primaryAt(dir, draft.primary))
  const nodes: Part[] = []
  const close = async (): Promise<void> => {
    for (const part of [...nodes, primary]) await part.kill('SIGTERM')
    await stopEmbedded(join(primary.settings.data, 'postgres'), { immediate: true })
    await rm(dir, { recursive: true, force: true })
  }
  try {
    await primary.start()
    const admin = `Bearer ${(await readFile(join(primary.settings.data, 'local-admin-token'), 'utf8')).trim()}`
    const api = apiOf(primary.url, admin)
    for (let index = 0; index < (draft.nodes ?? 0); index++) {
      const name = `node-${index + 1}`
      const { join_token } = (await api('POST', '/api/v1/edge-nodes', { name })) as { join_token: string }
      const node = await partOf(name, { ...(await nodeAt(dir, index, join_token)), ...draft.node })
      nodes.push(node)
      await node.start()
      await until(async () => (await fetch(`${node.url}/ready`)).ok)
    }
    return { dir, primary, nodes, admin, api, close }
  } catch (error) {
    await close()
    throw error
  }
}

function apiOf(url: string, authorization: string): ProcessFleet['api'] {
  return async (method, path, body) => {
    const headers = { authorization, 'content-type': 'application/json' }
    const reply = await fetch(url + path, { method, headers, body: JSON.stringify(body) })
    const text = await reply.text()
    assert.ok(reply.ok, `${method} ${path}: ${reply.status} ${text}`)
    const json: unknown = text === '' ? undefined : JSON.parse(text)
    keepSecrets([body, json])
    return json
  }
}
