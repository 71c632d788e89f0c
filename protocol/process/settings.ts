/**
 * The settings that each part is started with: complete and already validated. deploy/config.ts reads them from the command line, the
 * environment, files and defaults; the parts never read the environment themselves.
 */
import type { EngineSetting } from '../http/engine/choice.js'
import type { RateLimits } from '../http/rate-limit.js'
import type { TlsFiles } from '../http/tls-files.js'

/** Files in a part's data folder that `cairn up` reads as well. */
export const LOCAL_TOKEN_FILE = 'local-admin-token'
export const IDENTITY_FILE = 'identity.json'

/** Which users need a second factor in addition to the password. */
export type SecondFactorDemand = 'optional' | 'administrators' | 'everyone'

/** Lifetime of API tokens. */
export interface TokenLifetime {
  /** Default lifetime; null: tokens do not expire. */
  days: number | null
  /** Longest lifetime that can be requested; undefined: no limit. */
  mostDays: number | undefined
}

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'silent'

export interface PartSettings {
  /** Absolute path of this part's own data folder. It exists and matches this version when the part starts. */
  data: string
  /** Address that the HTTP server listens on. */
  host: string
  /** 0: any free port. */
  port: number
  /** Scheme and authority, without a trailing slash. The first one is the default. Empty: the listening address is used. */
  publicUrls: string[]
  /** Addresses and CIDR ranges whose forwarded headers are trusted. */
  trustedProxies: string[]
  /** undefined: plain HTTP. */
  tls: TlsFiles | undefined
  httpEngine: EngineSetting
  logLevel: LogLevel
  rates: RateLimits
  /** Bytes of memory that the caches share; undefined: the default. */
  cacheMemory?: number
  /** Disk space for the entries of all build caches; undefined: the default. */
  buildCacheBytes?: number
}

export interface PrimarySettings extends PartSettings {
  /** TLS port that nodes connect to. */
  fleetPort: number
  fleetHost: string
  /** Host (or host:port) in join tokens; undefined: fleetHost if it is a specific address, otherwise this machine's name. */
  fleetUrl: string | undefined
  /** Whether nodes may come through the port for clients, in tunnels. Default: yes. */
  tunnels?: boolean
  /** undefined: the embedded Postgres below `data`. */
  databaseUrl: string | undefined
  /** undefined: this is the only primary. */
  several?: SeveralPrimaries | undefined
  /** Nodes with the same secret join by themselves; undefined: every node needs a join token. */
  joinSecret?: string | undefined
  /** Initial password of `admin`; undefined: one is generated and shown once. */
  adminPassword: string | undefined
  /** Whether requests without credentials may read public repositories. */
  anonymous: boolean
  secondFactor: SecondFactorDemand
  tokens: TokenLifetime
  /** File with forbidden passwords, in addition to the built-in list. */
  passwordList: string | undefined
  /** A configuration file, or a folder of them, that is applied at the start. */
  apply?: string | undefined
  /** Syslog server that also receives the audit trail: `udp://`, `tcp://` or `tls://` with host and port; undefined: none. */
  syslog: string | undefined
  /** Mail server for messages: `smtp://` or `smtps://`, with its credentials; undefined: the saved one, if any. */
  smtpUrl?: string | undefined
  /** Address that mails come from. */
  mailFrom?: string | undefined
  /** Name of a local account for emergencies, when no other way to log in works. Every use is reported. */
  breakGlass: string | undefined
  /** Number of days in which a removed version can be restored. */
  restoreDays: number
  /** Whether the layers of images are read for the packages in them. Default: yes. */
  readImages?: boolean
  /** The operator says that container runtimes pull only through Cairn. Otherwise nobody knows whether they get refused images elsewhere. */
  strictMirror?: boolean
  /** Guess what builds will ask for next, here and at all nodes. */
  lookAhead?: boolean
  /** How long verified bytes are assumed to be unchanged, in seconds; 0: they are hashed on every read. */
  reverifySeconds: number
  /** Rate at which the disk is read again to find damaged blobs, in bytes per second; 0: never. */
  scrubRate: number
  /** How long a worker may be silent before its work goes to another one. Default: 60. */
  workerPatienceSeconds?: number
  /** Number of unreferenced blobs that are deleted per second at most. */
  garbageRate: number
  /** Bytes. */
  maxUploadBytes: number
  storage: StorageSettings
  /** The only folder that imports read from. undefined: `import` in the data folder. */
  importFolder?: string | undefined
  /** undefined: backups are made only if an administrator has saved a place. */
  backups?: BackupSettings | undefined
  /** Settings that differ from their defaults, and take precedence over saved ones. */
  backupOverrides?: Partial<Pick<BackupSettings, 'keep' | 'alarmHours'>>
  /** Address ranges and hosts that upstreams may have, in addition to public addresses. */
  upstreamAllow: string[]
  upstreams: UpstreamSettings
  /** Maximum number of bytes of remote repositories in the content store; undefined: no limit. */
  remoteCacheBytes: number | undefined
}

/** For one of several primaries on one database and one bucket. */
export interface SeveralPrimaries {
  /** All primaries of a registry are given the same one. */
  secret: string
  /** Host and port at which the others reach the TLS port of this primary; undefined: as that port listens. */
  address: string | undefined
}

/** Where the content store keeps its bytes. */
export interface StorageSettings {
  /** `disk`, or the URL of a bucket; undefined: where they are, at first on disk. */
  place: string | undefined
  /** Address ranges and hosts that the service of a bucket may have, in addition to public addresses. */
  allow: string[]
  /** Disk space for bytes from a bucket. */
  cacheBytes: number
  /** Clients get large files that are not in the cache from the bucket, by signed URLs. */
  redirects: boolean
}

/** Where the primary puts its backups, and which of them it keeps. */
export interface BackupSettings {
  /** A folder, or the URL of a bucket. */
  place: string
  keep: { days: number; weeks: number; months: number }
  /** Age of the newest backup at which an alarm is raised. */
  alarmHours: number
  /** Default: those of the process. */
  credentials?: BucketCredentials
  /** The place was tried and saved while the primary ran. */
  isSaved?: boolean
}

export interface BucketCredentials {
  accessKeyId: string
  secretAccessKey: string
}

/** How to connect to upstreams. */
export interface UpstreamSettings {
  /** URL, with credentials if the proxy needs them; undefined: none. */
  proxy: string | undefined
  noProxy: string[]
  /** PEM file with certificate authorities, in addition to the built-in ones. */
  ca: string | undefined
  connectSeconds: number
  firstByteSeconds: number
  idleSeconds: number
  /** Limit for each host; undefined: no limit. */
  requestsPerSecond: number | undefined
}

/** Bytes per second, with different rates within time windows (UTC, HH:MM, `to` exclusive; a window may span midnight). */
export interface Bandwidth {
  general: number
  windows: { from: string; to: string; bytesPerSecond: number }[]
}

/** For a node that joins by itself. */
export interface SharedJoin {
  /** The TLS port of the primary, such as https://primary.example:9080 */
  url: string
  /** The primary is given the same one. */
  secret: string
}

/** Where other nodes reach a node's mesh from outside its container or NAT. */
export interface MeshAddress {
  /** undefined: the hosts that the node would name by itself. */
  host: string | undefined
  /** undefined: the port that the mesh listens on. */
  port: number | undefined
}

/** How a node connects to its primary. */
export interface ConnectionSettings {
  /** `direct`: only to the port for nodes, and without a proxy. `proxy`: only through the proxy. `tunnel`: only in tunnels. */
  kind: 'auto' | 'direct' | 'proxy' | 'tunnel'
  /** As in HTTPS_PROXY, with its credentials. */
  proxy?: string | undefined
  /** The name of a variable whose proxy Cairn cannot use, such as one for SOCKS. */
  ignoredProxy?: string | undefined
  noProxy?: readonly string[]
  /** Where tunnels are opened, in place of the addresses that the primary names. */
  tunnelUrl?: string | undefined
}

export interface NodeSettings extends PartSettings {
  /** The node's name in the fleet; undefined: the name that its join token was made for. */
  name: string | undefined
  /** Join token. Required until the node has an identity in `data`; afterwards only its addresses count. */
  join: string | undefined
  /** Host, or host and port, at which this node should reach the primary's TLS port. */
  fleetUrl?: string | undefined
  /** Used instead of a join token if there is none. */
  sharedJoin?: SharedJoin | undefined
  /** Default: `auto`, without a proxy. */
  connection?: ConnectionSettings | undefined
  /** Disk space for cached blobs. */
  cacheBytes: number
  meshHost: string
  /** 0: any free port. */
  meshPort: number
  meshAnnounce?: MeshAddress[] | undefined
  /** 0: any free port. */
  bulkPort: number
  /** Name of the site where the node is; undefined: peers with a short round-trip time count as nearby. */
  site: string | undefined
  /** The region whose hubs relay the primary's feed to this node; undefined: the node listens to the primary itself. */
  region: string | undefined
  /** The node relays the primary's feed to its region. */
  hub: boolean
  /** Limit for sending blobs to peers; undefined: no limit. */
  uploadRate: Bandwidth | undefined
  /** Limit for receiving blobs from peers and the primary. */
  downloadRate: Bandwidth | undefined
  /** Limit for each peer separately, in each direction. */
  linkRate: Bandwidth | undefined
  /** Rebuild files from patches where that is faster than the line. */
  patches: boolean
  /** Guess what builds will ask for next, if the primary does. */
  lookAhead?: boolean
  /** Discover peers on the local network by multicast DNS. */
  mdns: boolean
  anonymous: boolean
  reverifySeconds: number
  /** Rate at which the disk is read again to find damaged blobs, in bytes per second; 0: never. */
  scrubRate: number
  maxUploadBytes: number
}

/** A running primary or node. `close` stops everything that it started and waits for the end. */
export interface RunningPart {
  /** URL of its HTTP server, without a trailing slash. */
  url: string
  /** Asks balancers and clients to go elsewhere. Requests are still answered until `close`. */
  drain(): void
  /** Resolves when indexes, catalogue and followers of the log have taken in the changes that this part has so far. */
  idle(): Promise<void>
  close(): Promise<void>
}
