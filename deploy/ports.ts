/** Checks that ports are free before anything starts, so that the error can name the setting that changes the port. */

import { createServer } from 'node:net'
import { isWildcard } from '../protocol/http/address.js'
import { inheritedSockets } from '../protocol/http/engine/inherited.js'
import type { NodeSettings, PrimarySettings } from '../protocol/process/settings.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import { optionOf, type SettingKey, variableOf } from './config/table.js'

export interface WantedPort {
  host: string
  /** 0: any free one. */
  port: number
  setting: SettingKey
}

export function portsOf(settings: PrimarySettings | NodeSettings): WantedPort[] {
  const clients: WantedPort = { host: settings.host, port: settings.port, setting: 'port' }
  if ('fleetPort' in settings)
    return [clients, { host: settings.fleetHost, port: settings.fleetPort, setting: 'fleetPort' }]
  const { meshHost: host, meshPort, bulkPort } = settings
  return [clients, { host, port: meshPort, setting: 'meshPort' }, { host, port: bulkPort, setting: 'bulkPort' }]
}

/** Throws `unavailable` for a port in use, `invalid` for one that this user may not listen on, or that systemd opened in vain. */
export async function requireFreePorts(ports: readonly WantedPort[]): Promise<void> {
  const inherited = inheritedSockets()
  for (const { host, port } of inherited)
    if (!ports.some((wanted) => isSameHost(wanted.host, host) && wanted.port === port))
      throw new RegistryError(
        'invalid',
        `systemd listens on port ${port} of ${host}, but the settings name another address; make ListenStream of the socket unit agree with CAIRN_HOST and CAIRN_PORT`,
      )
  for (const wanted of ports) if (!inherited.some(({ port }) => port === wanted.port)) await tryPort(wanted)
}

function isSameHost(one: string, other: string): boolean {
  return one === other || (isWildcard(one) && isWildcard(other))
}

function tryPort(wanted: WantedPort): Promise<void> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', (error: NodeJS.ErrnoException) => reject(refusal(error, wanted)))
    server.listen({ host: wanted.host, port: wanted.port, exclusive: true }, () => server.close(() => resolve()))
  })
}

function refusal(error: NodeJS.ErrnoException, { host, port, setting }: WantedPort): RegistryError {
  const details = { cause: error }
  const remedy = `choose another with ${optionOf(setting)} or ${variableOf(setting)}`
  if (error.code === 'EADDRINUSE')
    return new RegistryError('unavailable', `Port ${port} is already in use; ${remedy}`, details)
  if (error.code === 'EACCES')
    return new RegistryError('invalid', `This user may not listen on port ${port}; ${remedy}`, details)
  return new RegistryError(
    'invalid',
    `This machine cannot listen on ${host} (${error.code ?? error.message}); choose another address with --host`,
    details,
  )
}
