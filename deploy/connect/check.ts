/**
 * `cairn connect --check`: asks each client for its sources, and each source in the fleet for its name and health. Addresses outside the
 * fleet are never contacted.
 */

import type { ClientSource } from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import { Client } from '../client.js'
import { EXIT } from '../exit-code.js'
import { print, type Terminal, tableOf } from '../terminal.js'
import { asking, type MachineClient, machineClients, userMachine } from './installed.js'
import { readJournal } from './journal.js'
import { withoutSecrets } from './preview.js'
import { type ProbeResult, probe } from './probe.js'
import { tryRepositories } from './repositories.js'
import { machinesOf, openSession, type SessionFlags } from './session.js'

interface SourceVerdict {
  state: 'ok' | 'elsewhere' | 'unusable' | 'unknown'
  node?: string
  detail?: string
}

type CheckedSource = { client: string } & SourceVerdict & Partial<ClientSource>
type JudgeSource = (address: string) => Promise<SourceVerdict>

const AT_ONCE = 3

export async function check(flags: SessionFlags & { client?: string[] }, terminal: Terminal): Promise<number> {
  const { connection } = readJournal(terminal)
  const named = flags.client ?? connection?.clients
  // The tools of download sites are not looked for on the PATH, so only those that were connected count.
  const clients = (await machineClients(named, [], terminal)).filter(({ setup }) => named || setup.preset === undefined)
  const listed = await openSession(flags, connection, { ...terminal, interactive: false })
    .then(async (session) => ({ ...(await machinesOf(session, [])), token: session.token }))
    .catch((error: unknown) => {
      // The clients can be asked without the registry.
      if (!(error instanceof RegistryError) || error.code === 'usage') throw error
      terminal.err.write(`cairn: ${error.message}\n`)
    })
  const members = listed?.machines.flatMap(({ urls }) => urls) ?? []
  const judge = judging(
    [...members, ...(connection?.addresses ?? [])],
    connection?.url,
    listed && !listed.note ? members : undefined,
    listed?.token,
  )
  const queue = new ParallelQueue(AT_ONCE)
  const rows = (await Promise.all(clients.map((client) => queue.run(() => sourcesOf(client, judge, terminal))))).flat()
  print(terminal, flags, rows, () =>
    rows.length === 0
      ? 'No client that this command knows is installed'
      : tableOf(
          {
            CLIENT: ({ client, scope }) => (scope ? `${client} (${scope})` : client),
            NODE: 'node',
            SOURCE: 'address',
            STATE: ({ state, detail }) => (detail ? `${state}: ${detail}` : state),
          },
          rows,
        ),
  )
  if (rows.some(({ state }) => state === 'elsewhere' || state === 'unusable')) return EXIT.found
  return listed && rows.length > 0 && rows.every(({ state }) => state === 'ok') ? EXIT.ok : EXIT.unknown
}

async function sourcesOf(client: MachineClient, judge: JudgeSource, terminal: Terminal): Promise<CheckedSource[]> {
  let detail = 'Its answer was not understood'
  const sources = await client.setup
    .sources(asking(client, terminal), userMachine(terminal))
    .catch((error: unknown) => {
      if (error instanceof RegistryError) detail = error.message
      return []
    })
  if (sources.length === 0) return [{ client: client.name, state: 'unknown', detail }]
  const distinct = sources.filter(({ address }, i) => sources.findIndex((one) => one.address === address) === i)
  return Promise.all(
    distinct.map(async (source) => ({
      client: client.name,
      ...source,
      address: withoutSecrets(source.address),
      ...(await judge(source.address)),
    })),
  )
}

/** `known`: present and former addresses of the fleet. `members`: all present ones, if the fleet could be asked. */
function judging(
  known: readonly string[],
  connected: string | undefined,
  members: readonly string[] | undefined,
  token: string | undefined,
): JudgeSource {
  const probes = new Map<string, Promise<ProbeResult>>()
  return async (address) => {
    if (!URL.canParse(address)) return { state: 'elsewhere' }
    const { origin, pathname } = new URL(address)
    const site = known.find((url) => `${origin}${pathname}/`.startsWith(`${url}/`))
    if (site === undefined)
      return connected || members
        ? { state: 'elsewhere' }
        : { state: 'unknown', detail: 'The addresses of the fleet are not known' }
    if (members && !members.includes(site))
      return { state: 'unusable', detail: 'The fleet no longer lists this address' }
    const probing = probes.get(site) ?? probe(site)
    probes.set(site, probing)
    const { health, problem } = await probing
    const node = health && { node: health.node ?? 'primary' }
    if (problem !== undefined) return { ...node, state: 'unusable', detail: problem }
    if (site !== (connected ?? site)) return { ...node, state: 'elsewhere' }
    const key = /\/repository\/([\w.-]+)/.exec(pathname)?.[1]
    const refusal =
      key && members && site === connected && (await tryRepositories(new Client({ url: site, token }), [key]))
    if (refusal) return { ...node, state: 'unusable', detail: refusal }
    return {
      ...node,
      state: 'ok',
      ...(health?.primary === 'unreachable' && { detail: 'It is cut off from the primary' }),
    }
  }
}
