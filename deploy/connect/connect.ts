/** `cairn connect` and its undo: choose, plan, show, ask, write. */

import { resolve } from 'node:path'
import type { SetupTarget } from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Client } from '../client.js'
import { EXIT } from '../exit-code.js'
import { chosenSites, withMembers } from '../sites.js'
import { ask, counted, print, type Terminal } from '../terminal.js'
import { type MachineClient, machineClients, userMachine } from './installed.js'
import { type ConnectJournal, type LastConnection, readJournal } from './journal.js'
import { addressTable, nearest } from './nearest.js'
import { FilePlan } from './plan.js'
import { previewOf, previewText } from './preview.js'
import { probe } from './probe.js'
import {
  beyondScopes,
  type OfferedRepository,
  offeredRepositories,
  preferredRepository,
  tryRepositories,
} from './repositories.js'
import { machinesOf, openSession, type SessionFlags } from './session.js'

export interface ConnectFlags extends SessionFlags {
  repository?: string[]
  client?: string[]
  node?: string
  dryRun?: boolean
  yes?: boolean
}

interface ClientAssignment {
  client: MachineClient
  repository: OfferedRepository
  /** The repositories of its format that stand in for other registries. */
  mirrors: OfferedRepository[]
  site?: SetupTarget['mirroredSite']
}

interface ConnectProposal {
  journal: ConnectJournal
  plan: FilePlan
  /** undefined: the last connection is undone. */
  connection: LastConnection
  node?: string
  clients?: string[]
  notes: string[]
  /** Something that was asked for cannot be done. */
  isPartial: boolean
}

export async function connectMachine(flags: ConnectFlags, terminal: Terminal): Promise<number> {
  const journal = readJournal(terminal)
  const hasNamedClients = journal.connection?.hasNamedClients ?? flags.client !== undefined
  // Clients share files, so those that are connected move together.
  const clients = await machineClients(
    flags.client ?? (hasNamedClients ? [] : undefined),
    journal.connection?.clients ?? [],
    terminal,
  )
  const session = await openSession(flags, journal.connection, terminal)
  const { token, registry } = session
  const last = session.last ?? (journal.connection?.fleet === session.health.fleet ? journal.connection : undefined)
  const offered = await offeredRepositories(session.client, flags.repository ?? [])
  const named = [...new Set([...(flags.repository ?? []), ...(last?.repositories ?? [])])]
  const { assigned, notes } = assign(clients, offered, named, flags.client)
  if (assigned.length === 0) {
    const hint = token === undefined ? ' without a log-in; set CAIRN_TOKEN, or use --username' : ''
    throw new RegistryError('missing', [`No installed client can be connected${hint}`, ...notes].join('\n'))
  }
  // In another repository, private names might resolve at an upstream.
  const moved = assigned.find(
    ({ client, repository }) => last?.clients.includes(client.name) && !named.includes(repository.key),
  )
  if (moved)
    throw new RegistryError(
      'missing',
      `You can no longer see the repository of ${moved.client.name}; log in, or name another one with --repository`,
    )

  const used = [...new Set(assigned.flatMap(({ repository, mirrors }) => [repository, ...mirrors]))]
  const needed = withMembers(used, offered)
  const repositories = needed.map(({ key }) => key)
  const { machines, note } = await machinesOf(
    session,
    used.map(({ key }) => key),
  )
  if (note && flags.node !== undefined && flags.node !== machines[0]?.name)
    throw new RegistryError('missing', `${note} Put the address of ${flags.node} into --url`)
  const { chosen, isShared, measured } = await nearest({
    registry: session.named,
    fleet: session.health.fleet,
    machines,
    repositories,
    current: session.last?.url,
    node: flags.node,
    allowHttp: flags.allowHttp,
    probe,
    tryOut: (url) => tryRepositories(new Client({ url, token }), repositories),
  })
  const { url } = chosen
  if (!flags.json) terminal.out.write(`${addressTable(measured)}\n`)
  if (note) notes.push(note)
  const unreadable = token === undefined ? [] : await beyondScopes(session.client, needed)
  if (unreadable.length > 0)
    notes.push(
      `The token lacks the scope read for ${unreadable.join(', ')}, so the clients get no packages from there.`,
    )
  if (isShared) notes.push(`Several nodes share the name ${url}. The clients get that name, so that lock files travel.`)

  const otherSites = [
    ...new Set([registry, machines.find(({ is_primary }) => is_primary)?.urls[0] ?? registry]),
  ].filter((one) => one !== url)
  const plan = new FilePlan(journal)
  const connected: string[] = []
  let isPartial = used.some(({ key }) => unreadable.includes(key))
  for (const one of assigned) {
    const { name, setup } = one.client
    const refusal = refusalOf(() => {
      const files = setup.files(targetOf(one, { site: url, otherSites, token }), userMachine(terminal))
      plan.add(files.map((file) => ({ ...file, path: resolve(terminal.folder, file.path) })))
      connected.push(name)
    })
    if (refusal) notes.push(`${name} is left alone. ${refusal.message}`)
    isPartial ||= refusal?.kind === 'invalid'
  }
  if (connected.length === 0) throw new RegistryError('invalid', ['No client can be connected', ...notes].join('\n'))
  isPartial ||= clients.some(({ name }) => flags.client?.includes(name) && !connected.includes(name))
  const connection = {
    fleet: session.health.fleet,
    registry,
    url,
    addresses: measured.map((one) => one.url),
    repositories: [...new Set([...(flags.repository ?? []), ...assigned.map(({ repository }) => repository.key)])],
    hasNamedClients,
    // A client that was left alone is remembered too, so that the check does not overlook it.
    clients: [...new Set([...(journal.connection?.clients ?? []), ...assigned.map(({ client }) => client.name)])],
  }
  return carryOut(
    { journal, plan, connection, node: chosen.machine.name, clients: connected, notes, isPartial },
    flags,
    terminal,
  )
}

/** Needs neither the network nor the clients. A file that cannot be restored stays in the journal for another attempt. */
export function undo(flags: ConnectFlags, terminal: Terminal): Promise<number> {
  const journal = readJournal(terminal)
  const plan = new FilePlan(journal)
  const notes = Object.keys(journal.files).flatMap((path) => refusalOf(() => plan.restore(path))?.message ?? [])
  return carryOut({ journal, plan, connection: undefined, notes, isPartial: notes.length > 0 }, flags, terminal)
}

async function carryOut(
  { journal, plan, connection, node, clients, notes, isPartial }: ConnectProposal,
  flags: ConnectFlags,
  terminal: Terminal,
): Promise<number> {
  const files = plan.files.map((planned) => previewOf(planned, journal))
  const changed = files.filter(({ action }) => action !== 'keep').length
  const asks = changed > 0 && terminal.interactive && !flags.yes && !flags.dryRun
  const preview = [...files.flatMap(previewText), '', ...notes, ''].join('\n')
  if (!flags.json) terminal.out.write(preview)
  else if (asks) terminal.err.write(preview)
  if (asks && !/^y(?:es)?$/i.test((await ask('Change these files? [y/N] ', terminal)).trim()))
    throw new RegistryError('invalid', 'Nothing was changed')
  if (!flags.dryRun) plan.apply(terminal, connection)
  const url = connection?.url
  print(terminal, flags, { node, url, clients, files, notes, is_applied: !flags.dryRun }, () => {
    if (flags.dryRun) return 'Nothing was changed, because of --dry-run'
    if (!clients) return `Restored ${counted(changed, 'file')}`
    return `${changed > 0 ? 'Connected' : 'Already connected:'} ${clients.join(', ')} to ${node} at ${url}\nVariables and project files can override this; \`cairn connect --check\` asks the clients.`
  })
  return isPartial ? EXIT.failed : EXIT.ok
}

function assign(
  clients: readonly MachineClient[],
  offered: readonly OfferedRepository[],
  named: readonly string[],
  namedClients: readonly string[] = [],
): { assigned: ClientAssignment[]; notes: string[] } {
  const assigned: ClientAssignment[] = []
  const notes: string[] = []
  const sites = chosenSites(offered, named)
  for (const client of clients) {
    const { preset, programs } = client.setup
    const chosen = sites.get(preset ?? '')
    if (chosen) assigned.push({ client, mirrors: [], ...chosen })
    else if (preset !== undefined && programs.some((name) => namedClients.includes(name)))
      notes.push(`${client.name} is left alone. You may see no repository with the preset ${preset}.`)
    if (preset !== undefined) continue
    const own = offered.filter(({ format }) => format === client.format)
    const repository = preferredRepository(own, named)
    if (!repository) notes.push(`${client.name} is left alone. You may see no ${client.format} repository.`)
    else if (repository.repo_type === 'local' && !named.includes(repository.key) && !client.setup.keepsOtherSources)
      notes.push(
        `${client.name} is left alone. It would find no public packages in ${repository.key}; --repository ${repository.key} accepts that.`,
      )
    else assigned.push({ client, repository, mirrors: own.filter(({ mirror_of }) => mirror_of.length > 0) })
  }
  const others = new Set(offered.map(({ format }) => format))
  for (const { format, setup } of clients)
    if (setup.preset === undefined || sites.has(setup.preset)) others.delete(format)
  if (others.size > 0)
    notes.push(`No client is set up for ${[...others].join(', ')}; see the tab Connect of those repositories.`)
  return { assigned, notes }
}

function targetOf(
  { repository, mirrors, site }: ClientAssignment,
  place: Pick<SetupTarget, 'site' | 'otherSites' | 'token'>,
): SetupTarget {
  return {
    ...place,
    base: `${place.site}/repository/${repository.key}`,
    key: repository.key,
    isLocal: repository.repo_type === 'local',
    isPublic: repository.is_public,
    mirroredSite: site,
    mirrors: mirrors.flatMap(({ key, mirror_of }) => mirror_of.map((registry) => ({ registry, key }))),
  }
}

function refusalOf(work: () => void): RegistryError | undefined {
  try {
    work()
    return undefined
  } catch (error) {
    if (error instanceof RegistryError) return error
    throw error
  }
}
