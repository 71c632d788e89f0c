/**
 * `cairn connect --check`: asks each client for its sources and credentials, reads the project's lock files, and tries each source in the
 * fleet as that client would use it. The user's login plays no part. Addresses outside the fleet are never contacted.
 */

import type { ClientSource } from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import { EXIT } from '../exit-code.js'
import { print, type Terminal, tableOf } from '../terminal.js'
import { assign } from './assignments.js'
import { checkCache } from './check/cache.js'
import { type KnownFleet, SourceJudge } from './check/judge.js'
import { checkedProject, readSettings } from './check/project.js'
import { checkPublishing } from './check/publishing.js'
import type { SourceVerdict } from './check/verdict.js'
import { asking, type MachineClient, machineClients, userMachine } from './installed.js'
import { type ConnectJournal, type LastConnection, readJournal } from './journal.js'
import { tokensIn, withoutSecrets } from './secrets.js'
import { machinesOf, openSession, type SessionFlags } from './session.js'

type CheckedSource = { client: string } & SourceVerdict & Partial<Pick<ClientSource, 'address' | 'scope' | 'file'>>

const AT_ONCE = 3

export async function check(flags: SessionFlags & { client?: string[] }, terminal: Terminal): Promise<number> {
  const journal = readJournal(terminal)
  const named = flags.client ?? journal.connection?.clients
  const clients = await (named
    ? machineClients(named, [], terminal, journal.connection?.cache?.tools)
    : installedClients(terminal))
  const judge = new SourceJudge(await knownFleet(flags, journal, terminal), terminal)
  if (!flags.client) clients.push(...(await installedSince(journal.connection, judge, terminal)))
  const queue = new ParallelQueue(AT_ONCE)
  const rowsOf = async (client: MachineClient): Promise<CheckedSource[]> => {
    const reading = await checkSources(client, judge, terminal)
    const isRefused = reading.some(({ state }) => state === 'unusable')
    const publishing = isRefused ? [] : await checkPublishing(client, journal, judge, terminal)
    return [...reading, ...publishing.map((row) => ({ client: client.name, ...row }))]
  }
  const rows = (await Promise.all(clients.map((client) => queue.run(() => rowsOf(client))))).flat()
  rows.push(...(await checkCache(journal.connection, flags.client, judge, terminal)))
  print(terminal, flags, rows, () =>
    rows.length === 0
      ? 'No client that this command knows is installed'
      : tableOf(
          {
            CLIENT: ({ client, scope, file }) => ((scope ?? file) ? `${client} (${scope ?? file})` : client),
            NODE: 'node',
            SOURCE: 'address',
            STATE: ({ state, detail }) => (detail ? `${state}: ${detail}` : state),
          },
          rows,
        ),
  )
  if (rows.some(({ state }) => state === 'elsewhere' || state === 'unusable')) return EXIT.found
  return rows.length > 0 && rows.every(({ state }) => state === 'ok') ? EXIT.ok : EXIT.unknown
}

/** The tools of download sites are not looked for on the PATH, so only those that were connected are checked. */
async function installedClients(terminal: Terminal): Promise<MachineClient[]> {
  return (await machineClients(undefined, [], terminal)).filter(({ setup }) => setup.preset === undefined)
}

/** The clients that connecting again would add. Until then they use their default sources. */
async function installedSince(last: LastConnection, judge: SourceJudge, terminal: Terminal): Promise<MachineClient[]> {
  if (!last || last.hasNamedClients) return []
  const others = (await installedClients(terminal)).filter(({ name }) => !last.clients.includes(name))
  if (others.length === 0) return []
  return assign(others, await judge.offered(), last.repositories).assigned.map(({ client }) => client)
}

/** Only a machine that is not connected to the registry has to ask it for its addresses. */
async function knownFleet(
  flags: SessionFlags,
  { connection, files }: ConnectJournal,
  terminal: Terminal,
): Promise<KnownFleet> {
  const url = flags.url?.replace(/\/$/, '')
  if (connection && (url === undefined || [connection.registry, ...connection.addresses].includes(url))) {
    const [token] = Object.values(files).flatMap(({ entries }) => entries.flatMap(({ after }) => tokensIn(after)))
    const sites = [connection.url, ...connection.addresses]
    return { id: connection.fleet, sites, connected: connection.url, token, chosen: connection }
  }
  try {
    const session = await openSession(flags, connection, { ...terminal, interactive: false })
    const { machines, note } = await machinesOf(session, [])
    const sites = machines.flatMap(({ urls }) => urls)
    return { id: session.health.fleet, sites, ...(note && { whyIncomplete: note }) }
  } catch (error) {
    if (!(error instanceof RegistryError) || error.code === 'usage') throw error
    return { sites: [], whyIncomplete: error.message }
  }
}

async function checkSources(client: MachineClient, judge: SourceJudge, terminal: Terminal): Promise<CheckedSource[]> {
  let detail = 'Its answer was not understood'
  const ask = asking(client, terminal)
  const machine = { ...userMachine(terminal), read: readSettings }
  const sources = await client.setup
    .sources(ask, machine, checkedProject(terminal.folder, judge.fleet, terminal.home))
    .catch((error: unknown) => {
      if (error instanceof RegistryError) detail = error.message
      return []
    })
  if (sources.length === 0) return [{ client: client.name, state: 'unknown', detail }]
  const identity = ({ address, file, authorization, problem }: ClientSource) =>
    JSON.stringify([address, file, authorization, problem])
  const rows: CheckedSource[] = []
  for (const source of sources.filter(
    (one, i) => sources.findIndex((first) => identity(first) === identity(one)) === i,
  )) {
    const { address, scope, file } = source
    const verdict = await judge.verdictOn(source, client, ask)
    rows.push({
      client: client.name,
      address: withoutSecrets(address),
      ...(scope && { scope }),
      ...(file && { file }),
      ...verdict,
    })
  }
  return rows
}
