/** Gives each client its repository, and plans the files that lead it there. */
import { resolve } from 'node:path'
import type { ClientPublishing, SettingsFile, SetupTarget } from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { chosenSites } from '../sites.js'
import type { Terminal } from '../terminal.js'
import { type MachineClient, userMachine } from './installed.js'
import type { ConnectJournal } from './journal.js'
import { FilePlan } from './plan.js'
import { type OfferedRepository, preferredRepository } from './repositories.js'
import { UNFIT } from './setups.js'

export interface ClientAssignment {
  client: MachineClient
  repository: OfferedRepository
  /** The repositories of its format that stand in for other registries. */
  mirrors: OfferedRepository[]
  site?: SetupTarget['mirroredSite']
}

export interface ClientDestination extends Pick<SetupTarget, 'site' | 'otherSites' | 'token'> {
  publishing?: (format: string) => ClientPublishing | undefined
  authorities?: SettingsFile | undefined
}

export interface PlannedClients {
  plan: FilePlan
  connected: string[]
  /** The clients that can never use their repository. */
  unfit: string[]
  /** Why the others are left alone. */
  notes: string[]
  hasMalformedFile: boolean
}

export function assign(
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
    if (!repository)
      notes.push(`${client.name} gets no packages from Cairn, since you can read no ${client.format} repository.`)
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

export function planClients(
  assigned: readonly ClientAssignment[],
  destination: ClientDestination,
  journal: ConnectJournal,
  terminal: Terminal,
): PlannedClients {
  const planned: PlannedClients = {
    plan: new FilePlan(journal),
    connected: [],
    unfit: [],
    notes: [],
    hasMalformedFile: false,
  }
  // The settings of build tools go, unless they are planned again.
  for (const path of journal.connection?.cache?.paths ?? []) refusalOf(() => planned.plan.restore(path))
  if (destination.authorities) planned.plan.add([destination.authorities])
  for (const one of assigned) {
    const { name, setup } = one.client
    const refusal = refusalOf(() => {
      const files = setup.files(targetOf(one, destination), userMachine(terminal))
      planned.plan.add(files.map((file) => ({ ...file, path: resolve(terminal.folder, file.path) })))
      planned.connected.push(name)
    })
    if (refusal) planned.notes.push(`${name} is left alone. ${refusal.message}`)
    if (refusal?.code === UNFIT) planned.unfit.push(name)
    planned.hasMalformedFile ||= refusal?.kind === 'invalid'
  }
  return planned
}

function targetOf(
  { client, repository, mirrors, site }: ClientAssignment,
  { publishing, authorities, ...place }: ClientDestination,
): SetupTarget {
  return {
    ...place,
    authorities: authorities?.path,
    publishing: client.setup.publishes && publishing?.(client.format),
    base: `${place.site}/repository/${repository.key}`,
    key: repository.key,
    isLocal: repository.repo_type === 'local',
    isPublic: repository.is_public,
    mirroredSite: site,
    mirrors: mirrors.flatMap(({ key, mirror_of }) => mirror_of.map((registry) => ({ registry, key }))),
  }
}

export function refusalOf(work: () => void): RegistryError | undefined {
  try {
    work()
    return undefined
  } catch (error) {
    if (error instanceof RegistryError) return error
    throw error
  }
}
