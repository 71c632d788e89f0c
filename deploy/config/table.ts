/**
 * The table of all settings. The key gives the name in the configuration file (`cacheBytes`), on the command line (`--cache-bytes`) and in
 * the environment (`CAIRN_CACHE_BYTES`). No other code reads settings from the environment.
 */
import type { Kind } from './kinds.js'
import * as kinds from './kinds.js'

export type ProgramPart = 'up' | 'primary' | 'worker' | 'node' | 'client'

export interface SettingDefinition<T> {
  kind: Kind<T>
  /** The parts of the program that have the setting. */
  parts: readonly ProgramPart[]
  help: string
  secret: boolean
  /** Variables of other programs with the same meaning. The first usable one applies if the setting is given nowhere else. */
  also: readonly string[]
  /** Default by part, as it would be typed. undefined: the setting is unset. */
  fallback: Partial<Record<ProgramPart, string>>
  /** Describes what happens if the setting is unset. */
  unset: string
}

interface Details {
  help: string
  secret?: true
  also?: readonly string[]
}

const SERVERS: readonly ProgramPart[] = ['up', 'primary', 'node']
const PRIMARY: readonly ProgramPart[] = ['up', 'primary']
const WITH_WORKER: readonly ProgramPart[] = [...PRIMARY, 'worker']

export const SETTINGS = {
  data: setting(
    kinds.folder,
    [...SERVERS, 'worker'],
    { up: './data', primary: './data/primary', worker: './data/worker', node: './data/node-1' },
    { help: 'Directory for all data' },
  ),
  host: setting(kinds.host, SERVERS, '127.0.0.1', {
    help: 'Address that HTTP listens on; :: for all, of IPv4 and IPv6',
  }),
  port: setting(
    kinds.port,
    SERVERS,
    { up: '8080', primary: '8080', node: '8081' },
    { help: 'Port that HTTP listens on; with `up` the primary’s, and node i takes port + i' },
  ),
  publicUrls: setting(kinds.registries, SERVERS, '', {
    help: 'URLs that clients use, for absolute URLs in replies: the one that matches the Host of a request, else the first',
  }),
  trustedProxies: setting(kinds.networks, SERVERS, '', { help: 'Proxies whose X-Forwarded-* headers are trusted' }),
  tlsCert: optional(kinds.file, ['primary', 'node'], 'http', {
    help: 'PEM file with the certificate for https; reloaded when it changes',
  }),
  tlsKey: optional(kinds.file, ['primary', 'node'], 'http', { help: 'PEM file with the key of the certificate' }),
  httpEngine: setting(kinds.engine, SERVERS, 'auto', {
    help: 'HTTP server: uws (uWebSockets.js, fastest), node (runs everywhere, strictest), or auto: node for a primary and behind trusted proxies, else uws if it is available',
  }),
  cacheMemory: setting(kinds.bytes, SERVERS, '96MiB', {
    help: 'Memory that the caches of indexes, listings and replies share; at least 16MiB is used',
  }),
  logLevel: setting(kinds.level, [...SERVERS, 'worker'], 'info', {
    help: 'Lowest level that is logged (JSON lines); debug logs every request',
  }),
  anonymous: setting(kinds.flag, SERVERS, 'yes', {
    help: 'Whether requests without credentials may read public repositories',
  }),
  formats: setting(kinds.files, [...SERVERS, 'worker', 'client'], '', {
    help: 'Trusted modules that add package formats',
  }),
  secondFactor: setting(kinds.demand, PRIMARY, 'optional', {
    help: 'Who must have a second factor besides the password',
  }),
  tokenDays: setting(kinds.days, PRIMARY, '90', { help: 'Default lifetime of an API token, in days' }),
  tokenMaxDays: setting(kinds.days, PRIMARY, '365', {
    help: 'Longest lifetime of an API token, in days; 0: no limit, and tokens may never expire',
  }),
  passwordList: optional(kinds.file, PRIMARY, 'none', {
    help: 'File with forbidden passwords, one per line, besides the 4,000 most common ones',
  }),
  apply: optional(kinds.file, PRIMARY, 'none', {
    help: 'Configuration file, or folder of them, that the primary applies at its start',
  }),
  syslog: optional(kinds.syslog, PRIMARY, 'nowhere', {
    help: 'Syslog server that gets a copy of the audit trail (RFC 5424)',
  }),
  smtpUrl: optional(kinds.smtp, PRIMARY, 'no e-mail', {
    secret: true,
    help: 'Mail server: smtp://user:password@host:587 (STARTTLS), or smtps:// (TLS)',
  }),
  mailFrom: optional(kinds.mailAddress, PRIMARY, 'cairn@ and the public host', { help: 'Sender of e-mail' }),
  breakGlass: optional(kinds.text, PRIMARY, 'none', {
    help: 'Local administrator account for emergencies; each use raises an alarm in the log',
  }),
  loginsPerMinute: setting(kinds.rate, SERVERS, '300', { help: 'Most log-ins per minute from one address' }),
  apiPerMinute: setting(kinds.rate, SERVERS, '6000', {
    help: 'Most requests per minute to REST and pages from one user or address',
  }),
  downloadsPerMinute: setting(kinds.rate, SERVERS, '0', {
    help: 'Most requests per minute to repositories from one user or address',
  }),
  maxUploadBytes: setting(kinds.bytes, SERVERS, '64GiB', { help: 'Largest file that can be uploaded' }),
  reverifySeconds: setting(kinds.seconds, SERVERS, '3600', {
    help: 'How long verified bytes on disk are trusted before they are hashed again',
  }),
  scrubRate: setting(kinds.bytes, SERVERS, '16MB', {
    help: 'Bytes per second for the daily check of stored blobs for damage; 0: no check',
  }),
  lookAhead: setting(kinds.flag, SERVERS, 'yes', {
    help: 'Prepare the lists and files that a running build will probably ask for next',
  }),
  drainSeconds: setting(kinds.seconds, ['primary', 'node'], '0', {
    help: 'How long a stopping process still answers, while /ready sends balancers elsewhere',
  }),
  joinSecret: optional(kinds.sharedSecret, ['primary', 'node'], 'none', {
    secret: true,
    help: 'Secret with which nodes join by themselves',
  }),
  fleetPort: optional(kinds.port, PRIMARY, 'port + 1000', { help: 'TLS port for nodes' }),
  fleetHost: optional(kinds.host, PRIMARY, 'as host', { help: 'Address that the TLS port listens on' }),
  fleetUrl: optional(kinds.fleetHost, SERVERS, 'fleet host, or the name of this machine', {
    help: 'Address of the primary’s TLS port, as nodes reach it. The primary tells it to its nodes; at a node, it takes precedence',
  }),
  tunnels: setting(kinds.flag, PRIMARY, 'yes', {
    help: 'Whether nodes may also connect through the https address for clients',
  }),
  databaseUrl: optional(kinds.databaseUrl, WITH_WORKER, 'an embedded Postgres below data', {
    secret: true,
    help: 'URL of your own Postgres',
  }),
  primariesSecret: optional(kinds.sharedSecret, ['primary'], 'this is the only primary', {
    secret: true,
    help: 'Secret of all primaries on one database and one bucket, of which one is active',
  }),
  primaryAddress: optional(kinds.fleetHost, ['primary'], 'fleet host, or the name of this machine', {
    help: 'Address of the TLS port, as the other primaries reach it',
  }),
  adminPassword: optional(kinds.password, PRIMARY, 'generated and shown once', {
    secret: true,
    help: 'First password of the user admin',
  }),
  restoreDays: setting(kinds.days, PRIMARY, '30', { help: 'Days for which removed files can be restored' }),
  garbageRate: setting(kinds.positive, PRIMARY, '500', {
    help: 'Most files per second that garbage collection deletes',
  }),
  workerMemory: setting(kinds.heapBytes, WITH_WORKER, '1GiB', {
    help: 'Most memory for the objects of a worker; one that needs more is replaced, and its work is repeated',
  }),
  workerPatienceSeconds: setting(kinds.positive, PRIMARY, '60', {
    help: 'How long a worker may be silent before it is replaced',
  }),
  storage: optional(kinds.storage, PRIMARY, 'disk, below data', {
    help: 'Where a new primary keeps files: disk, or a bucket s3://bucket/prefix',
  }),
  storageAllow: setting(kinds.upstreams, WITH_WORKER, '', {
    help: 'Address ranges and hosts that are allowed for the S3 service besides public addresses',
  }),
  storageCacheBytes: setting(kinds.bytes, WITH_WORKER, '10GiB', { help: 'Disk space for cached files of a bucket' }),
  readImages: setting(kinds.flag, PRIMARY, 'yes', {
    help: 'Read each image and package once, for the packages inside it',
  }),
  storageRedirects: setting(kinds.flag, PRIMARY, 'no', {
    help: 'Send clients to the bucket for large files that are not cached',
  }),
  importFolder: optional(kinds.folder, PRIMARY, 'import in the data directory', {
    help: 'The only directory that imports read from',
  }),
  backup: optional(kinds.backupPlace, PRIMARY, 'no backups', {
    help: 'Where daily backups go: a directory, or a bucket s3://bucket/prefix',
  }),
  backupKeep: setting(kinds.keptBackups, PRIMARY, '7d,4w,12m', {
    help: 'Days, weeks and months of which the newest backup is kept',
  }),
  backupAlarmHours: setting(kinds.positive, PRIMARY, '36', {
    help: 'Age of the newest backup, in hours, at which an alarm is raised',
  }),
  upstreamAllow: setting(kinds.upstreams, PRIMARY, '', {
    help: 'Address ranges and hosts that are allowed for upstreams besides public addresses',
  }),
  remoteCacheBytes: optional(kinds.bytes, PRIMARY, 'no limit', {
    help: 'Disk space at the primary for bytes of remote repositories',
  }),
  upstreamProxy: optional(kinds.proxy, PRIMARY, 'HTTPS_PROXY or HTTP_PROXY, else none', {
    secret: true,
    also: ['HTTPS_PROXY', 'https_proxy', 'HTTP_PROXY', 'http_proxy'],
    help: 'Proxy for requests to upstreams',
  }),
  upstreamNoProxy: setting(kinds.noProxy, PRIMARY, '', {
    also: ['NO_PROXY', 'no_proxy'],
    help: 'Hosts (with all hosts below them) and address ranges that are reached without the proxy',
  }),
  upstreamCa: optional(kinds.folder, PRIMARY, 'the built-in authorities alone', {
    help: 'PEM file with further certificate authorities for upstreams',
  }),
  strictMirror: setting(kinds.flag, PRIMARY, 'no', {
    help: 'Declares that container runtimes which use Cairn as a mirror never fall back to the original registry',
  }),
  upstreamConnectSeconds: setting(kinds.positive, PRIMARY, '10', {
    help: 'Timeout for connecting to an upstream, in seconds',
  }),
  upstreamFirstByteSeconds: setting(kinds.positive, PRIMARY, '20', {
    help: 'Timeout for the first byte of an upstream’s reply, in seconds',
  }),
  upstreamIdleSeconds: setting(kinds.positive, PRIMARY, '30', {
    help: 'Timeout for a pause within an upstream’s reply, in seconds',
  }),
  upstreamRequestsPerSecond: optional(kinds.positive, PRIMARY, 'no limit but 32 at a time', {
    help: 'Most requests per second to one upstream host',
  }),
  join: optional(kinds.text, ['node'], 'the identity in data', {
    secret: true,
    help: 'Join token; needed for the first start only. Later, a new one tells the node the primary’s address',
  }),
  name: optional(kinds.text, ['node'], 'as its join token says', { help: 'Name of the node' }),
  connection: setting(kinds.connection, ['node'], 'auto', {
    help: 'How the node reaches the primary: direct (its TLS port), proxy (only through the proxy), tunnel (inside https), or auto',
  }),
  tunnelUrl: optional(kinds.registryUrl, ['node'], 'the primary’s public https URLs', {
    help: 'Address of the primary for clients, at which the node opens tunnels',
  }),
  proxy: optional(kinds.connectProxy, ['node'], 'HTTPS_PROXY or ALL_PROXY, else none', {
    secret: true,
    also: ['https_proxy', 'HTTPS_PROXY', 'all_proxy', 'ALL_PROXY'],
    help: 'Proxy for connections to the primary',
  }),
  noProxy: setting(kinds.noProxy, ['node'], '', {
    also: ['no_proxy', 'NO_PROXY'],
    help: 'Hosts (with all hosts below them) and address ranges that the node reaches without the proxy',
  }),
  cacheBytes: setting(kinds.bytes, ['up', 'node'], '10GiB', { help: 'Disk space for cached blobs' }),
  buildCacheBytes: setting(kinds.bytes, ['up', 'primary', 'node'], '10GiB', {
    help: 'Disk space for the entries of all build caches; 0 keeps none',
  }),
  meshHost: optional(kinds.ipAddress, ['up', 'node'], 'as host', { help: 'Address that the mesh listens on' }),
  meshPort: setting(kinds.port, ['node'], '0', { help: 'Port that the mesh listens on' }),
  meshAnnounce: optional(kinds.meshAddresses, ['node'], 'its own addresses, and the hosts of its public URLs', {
    help: 'Host and port at which other nodes reach the mesh port from outside a container or a NAT',
  }),
  bulkPort: setting(kinds.port, ['node'], '0', {
    help: 'TLS port that other nodes fetch blobs from, besides the mesh port',
  }),
  site: optional(kinds.text, ['node'], 'nodes within 5 ms are near', {
    help: 'Name of the node’s site; nodes of one site fetch from each other first',
  }),
  region: optional(kinds.text, ['node'], 'the node is connected to the primary itself', {
    help: 'Region of the node; it gets the log and blobs from hubs of its region instead of the primary',
  }),
  hub: setting(kinds.flag, ['node'], 'no', { help: 'Whether the node is a hub of its region' }),
  uploadRate: optional(kinds.bandwidth, ['node'], 'no limit', {
    help: 'Bandwidth limit for sending to peers, and for the entries of build caches that go to the primary',
  }),
  downloadRate: optional(kinds.bandwidth, ['node'], 'no limit', {
    help: 'Bandwidth limit for fetching from peers and the primary',
  }),
  linkRate: optional(kinds.bandwidth, ['node'], 'no limit', {
    help: 'Bandwidth limit for each peer, in each direction',
  }),
  patches: setting(kinds.flag, ['node'], 'yes', {
    help: 'Fetch only the differences from similar files where the line is thin',
  }),
  mdns: optional(kinds.flag, ['up', 'node'], 'yes, unless the mesh listens on this machine only', {
    help: 'Find peers on the local network by multicast DNS',
  }),
  url: setting(kinds.registries, ['client'], 'http://127.0.0.1:8080', { help: 'Registry for the client commands' }),
  token: optional(kinds.text, ['client'], 'as stored by `cairn login`', {
    secret: true,
    help: 'API token for the client commands',
  }),
} as const

export type SettingKey = keyof typeof SETTINGS
export type ValueOf<S> = S extends SettingDefinition<infer T> ? T : never
export type SettingValues = { [K in SettingKey]: ValueOf<(typeof SETTINGS)[K]> }

export const KEYS = Object.keys(SETTINGS) as SettingKey[]

/** `cacheBytes` is CAIRN_CACHE_BYTES. */
export function variableOf(key: string): string {
  return `CAIRN_${key.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}`
}

/** `cacheBytes` is --cache-bytes. */
export function optionOf(key: string): string {
  return `--${key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`
}

function setting<T>(
  kind: Kind<T>,
  parts: readonly ProgramPart[],
  fallback: string | Partial<Record<ProgramPart, string>>,
  details: Details,
): SettingDefinition<T> {
  const byPart = typeof fallback === 'string' ? Object.fromEntries(parts.map((part) => [part, fallback])) : fallback
  return { secret: false, also: [], ...details, kind, parts, fallback: byPart, unset: '' }
}

function optional<T>(
  kind: Kind<T>,
  parts: readonly ProgramPart[],
  unset: string,
  details: Details,
): SettingDefinition<T | undefined> {
  return { secret: false, also: [], ...details, kind, parts, fallback: {}, unset }
}
