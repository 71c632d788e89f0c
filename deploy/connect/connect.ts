/** `cairn connect` and its undo: choose, plan, show, ask, write. */

import { BUILD_TOOL_PROGRAMS } from '../../formats/build-tools/clients.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type Credential, updateMachine } from '../credentials.js'
import { EXIT } from '../exit-code.js'
import { setClientTokens, tokenWith } from '../login/machine.js'
import { withMembers } from '../sites.js'
import { ask, counted, print, type Terminal } from '../terminal.js'
import { assign, type ClientAssignment, type ClientDestination, planClients, refusalOf } from './assignments.js'
import { authoritiesFile } from './authorities.js'
import { chooseWithCache, planTools, wantedCache } from './cache.js'
import type { ConnectFlags } from './flags.js'
import { type MachineClient, machineClients } from './installed.js'
import { type ConnectJournal, type LastConnection, readJournal } from './journal.js'
import { type ConnectSession, loggedIn } from './logging-in.js'
import { addressTable } from './nearest.js'
import { FilePlan } from './plan.js'
import { previewOf, previewText } from './preview.js'
import { choosePublishing, type PublishingChoice } from './publishing.js'
import { networkMark, refreshFlags } from './refresh.js'
import { offeredRepositories } from './repositories.js'
import { isScheduled, refreshJob, schedule, unschedule } from './schedule.js'
import { openSession } from './session.js'
import { tokenNotes } from './token-notes.js'

interface ConnectProposal {
  journal: ConnectJournal
  plan: FilePlan
  /** Gets the tokens that `plan` has only placeholders for, and plans again. It is called once the user has agreed. */
  completed?: () => Promise<FilePlan>
  /** undefined: the last connection is undone. */
  connection: LastConnection
  node?: string
  clients?: string[]
  publishes?: string[]
  notes: string[]
  /** Something that was asked for cannot be done. */
  isPartial: boolean
}

const FUTURE_TOKEN = 'cairn_new'

export async function connectMachine(given: ConnectFlags, terminal: Terminal): Promise<number> {
  const flags = given.refresh ? await refreshFlags(given, terminal) : given
  if (!flags) return EXIT.ok
  const proposal = await propose(flags, terminal)
  const code = await carryOut(proposal, flags, terminal)
  if (flags.dryRun || flags.refresh) return code
  if (flags.auto ?? isScheduled(terminal)) schedule(refreshJob(terminal), terminal)
  else unschedule(terminal)
  return code
}

/** Needs neither the network nor the clients. A file that cannot be restored stays in the journal for another attempt. */
export async function undo(flags: ConnectFlags, terminal: Terminal): Promise<number> {
  const journal = readJournal(terminal)
  const plan = new FilePlan(journal)
  const notes = Object.keys(journal.files).flatMap((path) => refusalOf(() => plan.restore(path))?.message ?? [])
  const proposal = { journal, plan, connection: undefined, notes, isPartial: notes.length > 0 }
  const code = await carryOut(proposal, flags, terminal)
  if (!flags.dryRun) unschedule(terminal)
  return code
}

async function propose(flags: ConnectFlags, terminal: Terminal): Promise<ConnectProposal> {
  const journal = readJournal(terminal)
  const before = journal.connection
  const hasNamedClients = before?.hasNamedClients ?? flags.client !== undefined
  // Clients share files, so those that are connected move together.
  const clients = await machineClients(
    flags.client ?? (hasNamedClients ? [] : undefined),
    before?.clients ?? [],
    terminal,
    flags.cache || before?.cache ? BUILD_TOOL_PROGRAMS : [],
  )
  const opened = await openSession(flags, before, terminal)
  if (flags.refresh && opened.health.fleet !== before?.fleet)
    throw new RegistryError('unavailable', `Another registry answers at ${opened.named}`)
  const first = await loggedIn(opened, flags, terminal)
  const { assigned, used, needed, notes } = await assignRepositories(clients, first, before, flags)
  const cache = wantedCache(flags, before?.fleet === first.health.fleet ? before.cache : undefined)
  const place = await chooseWithCache(first, { used, needed }, cache?.key, flags)
  const { url } = place.chosen
  if (!flags.json) terminal.out.write(`${addressTable(place.measured)}\n`)

  const authorities = await authoritiesFile(url, terminal)
  const { otherSites, mayWrite } = place
  const planFor = (destination: Pick<ClientDestination, 'token' | 'publishing'>) => {
    const planned = planClients(assigned, { site: url, otherSites, authorities, ...destination }, journal, terminal)
    const target = cache && mayWrite !== undefined && { site: url, key: cache.key, token: destination.token, mayWrite }
    return { ...planned, tools: target ? planTools(planned.plan, target, cache.tools, terminal) : undefined }
  }
  const question = { assigned, address: url, plan: planFor({ token: first.token }).plan }
  const publishing = await choosePublishing(first, question, flags, terminal)
  const { session, rights } = publishing
  const planWith = (login: Credential | undefined) =>
    planFor({
      token: (login && session.source === 'machine' ? tokenWith(login, undefined)?.value : undefined) ?? session.token,
      publishing: (format) => {
        const right = rights.find((one) => one.format === format)
        return right && { keys: right.keys, token: (login && tokenWith(login, right)?.value) ?? FUTURE_TOKEN }
      },
    })
  const planned = planWith(session.login)
  const told = await tokenNotes(session, needed)
  notes.push(...place.notes, ...told.notes, ...publishing.notes, ...planned.notes, ...(planned.tools?.notes ?? []))
  const { connected: tools = [], paths = [] } = planned.tools ?? {}
  const connected = [...planned.connected, ...tools]
  // Settings that an earlier cache has left must still be taken out.
  if (connected.length === 0 && !before?.cache)
    throw new RegistryError('invalid', ['No client can be connected', ...notes].join('\n'))
  const isLeftAlone = (name: string) => flags.client?.includes(name) && !connected.includes(name)
  return {
    journal,
    plan: planned.plan,
    completed: async () => planWith(await withTokens(publishing, terminal)).plan,
    connection: {
      ...place.remembered,
      ...{ fleet: session.health.fleet, registry: session.registry, url, hasNamedClients, network: networkMark() },
      repositories: [...new Set([...(flags.repository ?? []), ...assigned.map(({ repository }) => repository.key)])],
      // A client that was left alone is remembered too, so that the check does not overlook it, unless nothing could mend that.
      clients: [...new Set([...(before?.clients ?? []), ...assigned.map(({ client }) => client.name)])].filter(
        (name) => !planned.unfit.includes(name),
      ),
      cache: cache && { ...cache, connected: tools, paths, mayWrite: mayWrite ?? false },
      token: session.login ? undefined : session.token,
      isAnonymous: flags.anonymous === true,
      allowsHttp: flags.allowHttp === true,
    },
    node: place.chosen.machine.name,
    clients: planned.connected,
    publishes: rights.flatMap(({ keys }) => keys),
    notes,
    isPartial:
      used.some(({ key }) => told.unreadable.includes(key)) ||
      planned.hasMalformedFile ||
      planned.tools?.hasMalformedFile === true ||
      (!flags.refresh && [...clients.map(({ name }) => name), ...(cache?.tools ?? [])].some(isLeftAlone)),
  }
}

/** `used`: the repositories that the clients name. `needed`: those with their members. */
async function assignRepositories(
  clients: readonly MachineClient[],
  session: ConnectSession,
  before: LastConnection,
  flags: ConnectFlags,
) {
  const last = session.last ?? (before?.fleet === session.health.fleet ? before : undefined)
  const offered = await offeredRepositories(session.client, flags.repository ?? [])
  const named = [...new Set([...(flags.repository ?? []), ...(last?.repositories ?? [])])]
  const { assigned, notes } = assign(clients, offered, named, flags.client)
  if (assigned.length === 0 && !flags.cache && !before?.cache) {
    const hint = session.token === undefined ? ' without a log-in; use --browser or --username, or set CAIRN_TOKEN' : ''
    throw new RegistryError('missing', [`No installed client can be connected${hint}`, ...notes].join('\n'))
  }
  // In another repository, private names might resolve at an upstream.
  const isMoved = ({ client, repository }: ClientAssignment) =>
    last?.clients.includes(client.name) && !named.includes(repository.key)
  const moved = assigned.find(isMoved)
  if (moved)
    throw new RegistryError(
      'missing',
      `You can no longer see the repository of ${moved.client.name}; log in, or name another one with --repository`,
    )
  const used = [...new Set(assigned.flatMap(({ repository, mirrors }) => [repository, ...mirrors]))]
  return { assigned, used, needed: withMembers(used, offered), notes }
}

/** Returns the login, with the tokens for the chosen rights. */
async function withTokens({ session, rights, keys }: PublishingChoice, terminal: Terminal) {
  const { asLogin, login } = session
  if (!asLogin || !login) return login
  return updateMachine(await setClientTokens(asLogin, login, rights, terminal), { publishes: keys }, terminal)
}

async function carryOut(
  { journal, plan, completed, connection, node, clients, publishes = [], notes, isPartial }: ConnectProposal,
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
  if (!flags.dryRun) ((await completed?.()) ?? plan).apply(terminal, connection)
  const url = connection?.url
  const cache = connection?.cache && { key: connection.cache.key, tools: connection.cache.connected }
  print(terminal, flags, { node, url, clients, files, notes, is_applied: !flags.dryRun, publishes, cache }, () => {
    if (flags.dryRun) return 'Nothing was changed, because of --dry-run'
    if (!clients) return `Restored ${counted(changed, 'file')}`
    return [
      `${changed > 0 ? 'Connected' : 'Already connected:'} ${clients.join(', ') || 'this machine'} to ${node} at ${url}`,
      ...(cache?.tools.length ? [`The cache ${cache.key} is set up for ${cache.tools.join(', ')}.`] : []),
      ...(publishes.length > 0 ? [`They can publish to ${publishes.join(', ')}.`] : []),
      'Variables and project files can override this; `cairn connect --check` asks the clients.',
    ].join('\n')
  })
  return isPartial ? EXIT.failed : EXIT.ok
}
