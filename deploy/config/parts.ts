/** Builds the settings of a primary and of a node from the resolved values, with the defaults that depend on other settings. */

import { isIP } from 'node:net'
import { fleetAddress } from '../../primary/fleet/address.js'
import { isLoopback } from '../../protocol/http/address.js'
import { listeningHost } from '../../protocol/http/own-addresses.js'
import type { RateLimits } from '../../protocol/http/rate-limit.js'
import type { TlsFiles } from '../../protocol/http/tls-files.js'
import type { ConnectionSettings, NodeSettings, PrimarySettings, SharedJoin } from '../../protocol/process/settings.js'
import { DEFAULT_ALARM_HOURS, DEFAULT_KEEP, keepText } from '../../protocol/rest/resources/backup-settings.js'
import { usageError } from '../exit-code.js'
import type { ResolvedSettings } from './resolve.js'
import type { SettingValues } from './table.js'

const FLEET_PORT_OFFSET = 1000
const DEFAULT_FLEET_PORT = 9080
const MAX_PORT = 65_535

/** Settings that need no change have the same name there. */
export function primarySettings(values: SettingValues): PrimarySettings {
  const { port, tokenDays, backup, backupKeep, backupAlarmHours, primariesSecret } = values
  const mostDays = values.tokenMaxDays || undefined
  return {
    ...values,
    ...servedBy(values),
    fleetPort: values.fleetPort ?? fleetPortOf(port),
    fleetHost: listeningHost(values.fleetHost ?? values.host),
    tokens: { days: Math.max(1, Math.min(tokenDays, mostDays ?? tokenDays)), mostDays },
    backups: backup === undefined ? undefined : { place: backup, keep: backupKeep, alarmHours: backupAlarmHours },
    backupOverrides: {
      ...(keepText(backupKeep) !== keepText(DEFAULT_KEEP) && { keep: backupKeep }),
      ...(backupAlarmHours !== DEFAULT_ALARM_HOURS && { alarmHours: backupAlarmHours }),
    },
    storage: {
      place: values.storage,
      allow: values.storageAllow,
      cacheBytes: values.storageCacheBytes,
      redirects: values.storageRedirects,
    },
    ...(primariesSecret === undefined ? {} : { several: { secret: primariesSecret, address: values.primaryAddress } }),
    upstreams: {
      proxy: values.upstreamProxy,
      noProxy: values.upstreamNoProxy,
      ca: values.upstreamCa,
      connectSeconds: values.upstreamConnectSeconds,
      firstByteSeconds: values.upstreamFirstByteSeconds,
      idleSeconds: values.upstreamIdleSeconds,
      requestsPerSecond: values.upstreamRequestsPerSecond,
    },
  }
}

export function nodeSettings(values: SettingValues, origins?: ResolvedSettings['origins']): NodeSettings {
  const meshHost = listeningHost(values.meshHost ?? meshHostOf(values.host))
  if (values.meshAnnounce?.length && values.meshPort === 0)
    throw usageError('CAIRN_MESH_ANNOUNCE needs a fixed port in CAIRN_MESH_PORT')
  if (values.meshAnnounce?.length && isLoopback(meshHost))
    throw usageError(
      'CAIRN_MESH_ANNOUNCE needs a mesh that other machines can reach: set CAIRN_HOST or CAIRN_MESH_HOST',
    )
  const mdns = values.mdns ?? !isLoopback(meshHost)
  return {
    ...values,
    ...servedBy(values),
    meshHost,
    mdns,
    sharedJoin: sharedJoinOf(values),
    connection: { ...connectionOf(values), ignoredProxy: origins?.proxy.ignored },
  }
}

/** Throws `invalid` for settings that contradict each other. */
function connectionOf({ connection: kind, proxy, noProxy, tunnelUrl }: SettingValues): ConnectionSettings {
  if (kind === 'proxy' && proxy === undefined)
    throw usageError('CAIRN_CONNECTION=proxy needs the address of an HTTP proxy in CAIRN_PROXY or HTTPS_PROXY')
  if (kind === 'direct' && tunnelUrl !== undefined)
    throw usageError('CAIRN_TUNNEL_URL has no effect with CAIRN_CONNECTION=direct')
  return { kind, proxy, noProxy, tunnelUrl }
}

/** Throws `invalid` for a secret without the address of the primary. */
function sharedJoinOf({ joinSecret: secret, fleetUrl, join }: SettingValues): SharedJoin | undefined {
  if (secret === undefined || join !== undefined) return undefined
  if (fleetUrl === undefined) throw usageError('CAIRN_JOIN_SECRET needs the address of the primary in CAIRN_FLEET_URL')
  return { secret, url: `https://${fleetAddress({ fleetHost: fleetUrl, fleetPort: DEFAULT_FLEET_PORT }, fleetUrl)}` }
}

function servedBy(values: SettingValues): { host: string; tls: TlsFiles | undefined; rates: RateLimits } {
  const { loginsPerMinute: logins, apiPerMinute: api, downloadsPerMinute: downloads } = values
  return { host: listeningHost(values.host), tls: tlsOf(values), rates: { logins, api, downloads } }
}

/** Throws `invalid` for a certificate without its key, or the reverse. */
function tlsOf({ tlsCert: certFile, tlsKey: keyFile }: SettingValues): TlsFiles | undefined {
  if (certFile === undefined && keyFile === undefined) return undefined
  if (certFile !== undefined && keyFile !== undefined) return { certFile, keyFile }
  throw usageError('CAIRN_TLS_CERT and CAIRN_TLS_KEY belong together')
}

/** Default port for nodes: 1000 above `port`, or below it near the end of the range. 0 (any free port) stays 0. */
export function fleetPortOf(port: number): number {
  if (port === 0) return 0
  return port + FLEET_PORT_OFFSET <= MAX_PORT ? port + FLEET_PORT_OFFSET : port - FLEET_PORT_OFFSET
}

/** The mesh cannot listen on a name. */
function meshHostOf(host: string): string {
  if (isIP(host) !== 0) return host
  return host === 'localhost' ? '127.0.0.1' : '0.0.0.0'
}
