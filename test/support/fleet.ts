/** A primary and nodes in this process, on free ports and in a folder that goes with them: what most tests talk to. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import type { SystemClock } from '../../node/replica/knowledge.js'
import type { NodeSettings, PrimarySettings, RunningPart } from '../../protocol/process/settings.js'
import { heard, keepSecrets } from './heard.js'
import { startNode, startPrimary } from './parts.js'
import { freePort } from './ports.js'
import { newDatabase } from './shared-postgres.js'

export const ADMIN_PASSWORD = 'a password of the tests, 2026'
const VERSION = '0.0.0-test'
const DEADLINE_MS = 180_000
const FIRST_PAUSE_MS = 10
const LONGEST_PAUSE_MS = 200
const LOGS = heard === undefined ? {} : { logTo: heard }
/** A password is hashed in 3 ms instead of 80. Primaries in processes of their own (processes.ts) pay the real price. */
const PROGRAM = { root: packageRoot(), version: VERSION, passwordCost: 1024, ...LOGS }

export interface TestFleet {
  dir: string
  primaryUrl: string
  nodeUrls: string[]
  /** Authorization header of the administrator. */
  admin: string
  /** Ends the primary, and an embedded database; `startPrimary` brings it back on the same ports. */
  stopPrimary(): Promise<void>
  startPrimary(changed?: Partial<PrimarySettings>, program?: { root: string }): Promise<void>
  stopNode(index: number): Promise<void>
  startNode(index: number): Promise<void>
  /** JSON REST call at the primary as administrator; throws for a status of 400 and above. */
  api(method: string, path: string, body?: unknown): Promise<unknown>
  /**
   * Resolves when the changes so far have arrived everywhere: in the primary's indexes, catalogue and followers of the log, and in the
   * records and catalogues of all running nodes. The primary must be running.
   */
  settled(): Promise<void>
  close(): Promise<void>
}

export interface FleetDraft {
  nodes?: number
  primary?: Partial<PrimarySettings>
  node?: Partial<NodeSettings>
  /** Further settings of the nodes, in order. */
  eachNode?: Partial<NodeSettings>[]
  /** Of nodes, in order; default the machine's. */
  clocks?: SystemClock[]
}

export async function testFleet(draft: FleetDraft = {}): Promise<TestFleet> {
  const dir = await mkdtemp(join(tmpdir(), 'cairn-fleet-'))
  const primarySettings = await primaryAt(dir, draft.primary)
  let primary: RunningPart | undefined = await startPrimary(primarySettings, PROGRAM)
  const primaryUrl = primary.url
  const admin = await signIn(primaryUrl)
  const api = (method: string, path: string, body?: unknown) => call(primaryUrl, admin, method, path, body)
  const nodes: (RunningPart | undefined)[] = []
  const settings: NodeSettings[] = []
  const program = (i: number) => {
    const clock = draft.clocks?.[i]
    return { version: VERSION, ...LOGS, ...(clock ? { clock } : {}) }
  }
  for (let i = 0; i < (draft.nodes ?? 0); i++) {
    const { join_token } = (await api('POST', '/api/v1/edge-nodes', { name: `node-${i + 1}` })) as {
      join_token: string
    }
    const own = { ...(await nodeAt(dir, i, join_token)), ...draft.node, ...draft.eachNode?.[i] }
    settings.push(own)
    nodes.push(await startNode(own, program(i)))
  }
  const nodeUrls = nodes.map((node) => node?.url ?? '')
  const fleet: TestFleet = {
    dir,
    primaryUrl,
    nodeUrls,
    admin,
    api,
    stopPrimary: async () => {
      await primary?.close()
      primary = undefined
    },
    startPrimary: async (changed, program) => {
      primary ??= await startPrimary({ ...primarySettings, ...changed }, { ...PROGRAM, ...program })
    },
    stopNode: async (index) => {
      await nodes[index]?.close()
      nodes[index] = undefined
    },
    startNode: async (index) => {
      const own = settings[index]
      if (own) nodes[index] ??= await startNode(own, program(index))
    },
    settled: async () => {
      await primary?.idle()
      const running = nodes.filter((node) => node !== undefined)
      const urls = running.map(({ url }) => url)
      await caughtUp(primaryUrl, urls)
      for (const node of running) await node.idle()
    },
    close: async () => {
      for (const node of nodes) await node?.close()
      await primary?.close()
      await rm(dir, { recursive: true, force: true })
    },
  }
  await Promise.all(nodeUrls.map((url) => until(async () => (await fetch(`${url}/ready`)).status === 200)))
  return fleet
}

/** Resolves when the nodes have applied all changes that the primary has now. A `TestFleet` has `settled`, which waits for more. */
export async function caughtUp(primaryUrl: string, nodeUrls: readonly string[]): Promise<void> {
  const numberAt = async (url: string) => ((await (await fetch(`${url}/health`)).json()) as { number: number }).number
  const number = await numberAt(primaryUrl)
  for (const url of nodeUrls) await until(async () => (await numberAt(url)) >= number)
}

/**
 * Asks until it is so, less and less often, since asking takes processor time from what it waits for. An error of the condition ends the
 * wait at once. The deadline only tells a hang, on the slowest machine too.
 */
export async function until(condition: () => Promise<boolean>, deadlineMs = DEADLINE_MS): Promise<void> {
  const end = Date.now() + deadlineMs
  for (let pauseMs = FIRST_PAUSE_MS; !(await condition()); pauseMs = await pause(pauseMs))
    if (Date.now() > end) throw new Error(`not so after ${deadlineMs} ms: ${condition}`)
}

/** Like `until`, for a condition that is expected to throw at first, as when its server is still starting. Reports the last error. */
export async function untilDespiteErrors(condition: () => Promise<boolean>, deadlineMs = DEADLINE_MS): Promise<void> {
  await eventually(async () => {
    if (!(await condition())) throw new Error(`not so after ${deadlineMs} ms: ${condition}`)
  }, deadlineMs)
}

/** Repeats an attempt that is expected to fail at first, and returns its result. After the deadline, it throws the attempt's last error. */
export async function eventually<Result>(attempt: () => Promise<Result>, deadlineMs = DEADLINE_MS): Promise<Result> {
  const end = Date.now() + deadlineMs
  for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = await pause(pauseMs))
    try {
      return await attempt()
    } catch (error) {
      if (Date.now() > end) throw error
    }
}

/** Returns the length of the next pause. */
async function pause(ms: number): Promise<number> {
  await new Promise((resolve) => setTimeout(resolve, ms))
  return Math.min(1.3 * ms, LONGEST_PAUSE_MS)
}

/** With a database on the run's shared server; `databaseUrl: undefined` asks for the embedded one. */
export async function primaryAt(dir: string, settings: Partial<PrimarySettings> = {}): Promise<PrimarySettings> {
  return {
    data: join(dir, 'primary'),
    host: '127.0.0.1',
    port: await freePort(),
    publicUrls: [],
    trustedProxies: [],
    tls: undefined,
    httpEngine: 'auto',
    logLevel: heard?.level ?? 'silent',
    rates: { logins: 0, api: 0, downloads: 0 },
    fleetPort: await freePort(),
    fleetHost: '127.0.0.1',
    fleetUrl: undefined,
    databaseUrl: 'databaseUrl' in settings ? undefined : await newDatabase(),
    adminPassword: ADMIN_PASSWORD,
    anonymous: true,
    secondFactor: 'optional',
    tokens: { days: 90, mostDays: 365 },
    passwordList: undefined,
    syslog: undefined,
    breakGlass: undefined,
    restoreDays: 30,
    reverifySeconds: 3600,
    scrubRate: 0,
    // Many tests count the reads of blobs.
    readImages: false,
    garbageRate: 1000,
    maxUploadBytes: 5 * 1024 ** 3,
    upstreamAllow: [],
    remoteCacheBytes: undefined,
    storage: { place: undefined, allow: [], cacheBytes: 1024 ** 3, redirects: false },
    upstreams: {
      proxy: undefined,
      noProxy: [],
      ca: undefined,
      connectSeconds: 10,
      firstByteSeconds: 20,
      idleSeconds: 30,
      requestsPerSecond: undefined,
    },
    ...settings,
  }
}

export async function nodeAt(dir: string, index: number, joinToken: string): Promise<NodeSettings> {
  return {
    data: join(dir, `node-${index + 1}`),
    host: '127.0.0.1',
    port: await freePort(),
    publicUrls: [],
    trustedProxies: [],
    tls: undefined,
    httpEngine: 'auto',
    logLevel: heard?.level ?? 'silent',
    rates: { logins: 0, api: 0, downloads: 0 },
    name: undefined,
    join: joinToken,
    cacheBytes: 1024 ** 3,
    meshHost: '127.0.0.1',
    meshPort: await freePort(),
    bulkPort: 0,
    site: undefined,
    region: undefined,
    hub: false,
    uploadRate: undefined,
    downloadRate: undefined,
    linkRate: undefined,
    // A busy machine looks like a thin line, and many tests count bytes.
    patches: false,
    mdns: false,
    anonymous: true,
    reverifySeconds: 3600,
    scrubRate: 0,
    maxUploadBytes: 5 * 1024 ** 3,
  }
}

export async function signIn(url: string): Promise<string> {
  const reply = await fetch(`${url}/api/v1/auth/login`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ username: 'admin', password: ADMIN_PASSWORD }),
  })
  keepSecrets({ password: ADMIN_PASSWORD })
  if (!reply.ok) throw new Error(`log-in failed: ${reply.status} ${await reply.text()}`)
  return `Bearer ${((await reply.json()) as { access_token: string }).access_token}`
}

async function call(url: string, authorization: string, method: string, path: string, body: unknown): Promise<unknown> {
  keepSecrets(body)
  const reply = await fetch(url + path, {
    method,
    headers: { authorization, 'content-type': 'application/json' },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  const text = await reply.text()
  if (!reply.ok) throw new Error(`${method} ${path}: ${reply.status} ${text}`)
  const json: unknown = text === '' ? undefined : JSON.parse(text)
  keepSecrets(json)
  return json
}
