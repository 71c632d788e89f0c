/** Parsers for the values of settings. Each kind describes the values that it accepts, for error messages and `cairn config`. */

import { isIP } from 'node:net'
import { resolve } from 'node:path'
import { isPlace } from '../../primary/storage/content/place.js'
import { bracketed, isLinkLocal, isWildcard, normalizeAddress, unbracketed } from '../../protocol/http/address.js'
import type { EngineSetting } from '../../protocol/http/engine/choice.js'
import { prefixOf } from '../../protocol/http/forwarded.js'
import type {
  Bandwidth,
  ConnectionSettings,
  LogLevel,
  MeshAddress,
  SecondFactorDemand,
} from '../../protocol/process/settings.js'
import { keepIn } from '../../protocol/rest/resources/backup-settings.js'
import { bytesIn } from '../../protocol/runtime/amount.js'
import { parseProxy } from '../../protocol/runtime/outbound/proxy.js'

export interface Kind<T> {
  /** The accepted values, as in "must be …". */
  takes: string
  /** undefined: the text is not acceptable. */
  parse(text: string, context: { folder: string }): T | undefined
}

const HOST = /^(?:\*\.)?[A-Za-z0-9](?:[A-Za-z0-9._-]{0,251}[A-Za-z0-9])?$/
const TRUE = ['1', 'true', 'yes', 'on']
const FALSE = ['0', 'false', 'no', 'off']

export const text: Kind<string> = { takes: 'some text', parse: (given) => given || undefined }

/** Relative paths begin at the working directory or, in a configuration file, at the folder of the file. */
export const folder: Kind<string> = {
  takes: 'a directory',
  parse: (given, context) => (given === '' || given.includes('\0') ? undefined : resolve(context.folder, given)),
}

export const file: Kind<string> = { ...folder, takes: 'a file' }

export const files: Kind<string[]> = {
  takes: 'files, separated by commas',
  parse: (given, context) => list(given, (entry) => file.parse(entry, context)),
}

export const ipAddress: Kind<string> = {
  takes: 'an IP address, such as 10.0.0.7, or :: for all',
  parse: (given) => (isIP(unbracketed(given)) === 0 ? undefined : normalizeAddress(given)),
}

export const host: Kind<string> = {
  takes: 'an address to listen on, such as 127.0.0.1, or :: for all',
  parse: (given, context) =>
    given.includes('%') && isIP(given) > 0
      ? given
      : (ipAddress.parse(given, context) ??
        (/^[A-Za-z0-9]([A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/.test(given) ? given : undefined)),
}

export const meshAddresses: Kind<MeshAddress[]> = {
  takes: 'hosts with or without a port, such as 10.0.0.7, [fd00::7]:17000 or :17000, separated by commas',
  parse: (given) => list(given, meshAddress),
}

export const port: Kind<number> = {
  takes: 'a port from 0 (any free one) to 65535',
  parse: (given) => whole(given, 65_535),
}

export const seconds: Kind<number> = { takes: 'a number of seconds', parse: (given) => whole(given, 10 ** 9) }

export const positive: Kind<number> = {
  takes: 'a whole number of at least 1',
  parse: (given) => whole(given, 10 ** 9) || undefined,
}

export const rate: Kind<number> = {
  takes: 'a number of requests, or 0 for no limit',
  parse: (given) => whole(given, 10 ** 9),
}

export const days: Kind<number> = { takes: 'a number of days', parse: (given) => whole(given, 36_500) }

export const bytes: Kind<number> = {
  takes: 'a size such as 500MB or 10GiB',
  parse: bytesIn,
}

/** With less, Node ends before it can say why. */
export const heapBytes: Kind<number> = {
  takes: 'a size of at least 16MiB, such as 500MB or 2GiB',
  parse: (given) => {
    const size = bytesIn(given) ?? 0
    return size >= 16 * 1024 ** 2 ? size : undefined
  },
}

export const bandwidth: Kind<Bandwidth> = {
  takes: 'bytes per second, and others by time of day (UTC): 12MB or 12MB,08:00-18:00=2MB',
  parse: (given) => {
    const [first = '', ...rest] = given.split(',').map((part) => part.trim())
    const general = bytesIn(first)
    const windows = rest.map((part) => {
      const [, from = '', to = '', size = ''] = /^(\d\d:\d\d)-(\d\d:\d\d)=(.+)$/.exec(part) ?? []
      const bytesPerSecond = bytesIn(size)
      return isTime(from) && isTime(to) && bytesPerSecond ? { from, to, bytesPerSecond } : undefined
    })
    const known = windows.flatMap((window) => window ?? [])
    return general && known.length === windows.length ? { general, windows: known } : undefined
  },
}

function isTime(text: string): boolean {
  return /^([01]\d|2[0-3]):[0-5]\d$/.test(text)
}

export const flag: Kind<boolean> = {
  takes: 'yes or no',
  parse: (given) =>
    TRUE.includes(given.toLowerCase()) ? true : FALSE.includes(given.toLowerCase()) ? false : undefined,
}

export const engine = oneOf<EngineSetting>('auto', 'uws', 'node')
export const connection = oneOf<ConnectionSettings['kind']>('auto', 'direct', 'proxy', 'tunnel')
export const level = oneOf<LogLevel>('debug', 'info', 'warn', 'error', 'silent')
export const demand = oneOf<SecondFactorDemand>('optional', 'administrators', 'everyone')

export const syslog: Kind<string> = {
  takes: 'a URL such as udp://host:514, tcp://host:601 or tls://host:6514',
  parse: (given) => {
    const url = URL.canParse(given) ? new URL(given) : undefined
    const bare = url && url.hostname !== '' && url.username === '' && /^\/?$/.test(url.pathname) && url.search === ''
    return bare && /^(udp|tcp|tls):$/.test(url.protocol) ? given : undefined
  },
}

export const smtp: Kind<string> = {
  takes: 'a URL such as smtp://user:password@host:587 or smtps://host, which may end in ?starttls=always or never',
  parse: (given) => {
    const url = URL.canParse(given) ? new URL(given) : undefined
    if (!url || !/^smtps?:$/.test(url.protocol) || url.hostname === '') return undefined
    const isEscaped = !/%(?![0-9a-f]{2})/i.test(url.username + url.password)
    return isEscaped && /^\/?(\?starttls=(always|never))?$/.test(url.pathname + url.search + url.hash)
      ? given
      : undefined
  },
}

export const mailAddress: Kind<string> = {
  takes: 'an e-mail address such as cairn@example.com',
  parse: (given) => (/^[\w.+-]+@[\w.-]+$/.test(given) ? given : undefined),
}

export const databaseUrl: Kind<string> = {
  takes: 'a URL such as postgres://user:password@host:5432/database',
  parse: (given) => (/^(postgres(ql)?|socket):\/?\/?\S+$/.test(given) ? given : undefined),
}

/** URLs of registries, with a path where a proxy serves them below one; a slash at the end is removed. */
export const registries: Kind<string[]> = {
  takes: 'http or https URLs such as https://registry.example or https://tools.example/cairn, separated by commas',
  parse: (given) => list(given, registry),
}

export const registryUrl: Kind<string> = { takes: 'a URL such as https://registry.example', parse: registry }

export const networks: Kind<string[]> = {
  takes: 'addresses or ranges such as 10.0.0.0/8, separated by commas',
  parse: (given) => list(given, network),
}

export const upstreams: Kind<string[]> = {
  takes: 'ranges such as 10.0.0.0/8 and hosts such as registry.example or *.example, separated by commas',
  parse: (given) => list(given, (entry) => network(entry) ?? (HOST.test(entry) ? entry.toLowerCase() : undefined)),
}

/** Where bytes are kept. The URL of a bucket has no credentials. */
export const storage: Kind<string> = {
  takes: 'disk, or a bucket such as s3://bucket/prefix?endpoint=https://s3.example&region=eu-1',
  parse: (given) => (isPlace(given) ? given : undefined),
}

/** Where backups are kept. */
export const backupPlace: Kind<string> = {
  takes: 'a directory, or a bucket such as s3://bucket/prefix?endpoint=https://s3.example&region=eu-1',
  parse: (given, context) => {
    if (!given.startsWith('s3:')) return folder.parse(given, context)
    return isPlace(given) ? given : undefined
  },
}

export const keptBackups: Kind<{ days: number; weeks: number; months: number }> = {
  takes: 'three numbers, of days, weeks and months, such as 7d,4w,12m',
  parse: keepIn,
}

/** The URL may contain a user name and a password, so it is never shown. */
export const proxy: Kind<string> = {
  takes: 'a URL such as http://user:password@proxy.example:3128',
  parse: (given) => {
    const url = URL.canParse(given) ? new URL(given) : undefined
    return url && /^https?:$/.test(url.protocol) && url.hostname !== '' ? url.href : undefined
  },
}

/** The same as curl reads it: the scheme may be missing, and the password need not be encoded. */
export const connectProxy: Kind<string> = {
  ...proxy,
  parse: (given) => {
    try {
      return parseProxy(given.trim()) && given.trim()
    } catch {
      return undefined
    }
  },
}

/** Entries that only other programs understand are accepted, and never match. */
export const noProxy: Kind<string[]> = {
  takes: 'hosts and ranges, separated by commas',
  parse: (given) => given.split(/[\s,]+/).filter((entry) => entry !== ''),
}

export const fleetHost: Kind<string> = {
  takes: 'a host name or address, with a port if it differs',
  parse: (given) => {
    const address = /^(?:https:\/\/)?([A-Za-z0-9.:[\]-]{1,255})\/?$/.exec(given)?.[1]
    return address !== undefined && URL.canParse(`https://${bracketed(address)}`) ? given : undefined
  },
}

export const password: Kind<string> = {
  takes: 'a password of 8 characters or more',
  parse: (given) => (given.length >= 8 && given.trim() !== '' && !given.includes('\0') ? given : undefined),
}

export const sharedSecret: Kind<string> = {
  takes: 'a random text of 32 characters or more',
  parse: (given) => (given.trim().length >= 32 && !given.includes('\0') ? given.trim() : undefined),
}

function oneOf<T extends string>(...names: readonly T[]): Kind<T> {
  return { takes: `one of ${names.join(', ')}`, parse: (given) => names.find((name) => name === given.toLowerCase()) }
}

function whole(given: string, most: number): number | undefined {
  return /^\d{1,10}$/.test(given) && Number(given) <= most ? Number(given) : undefined
}

function list<T>(given: string, parse: (entry: string) => T | undefined): T[] | undefined {
  const entries = given.split(',').map((entry) => entry.trim())
  const parsed = entries.filter((entry) => entry !== '').map(parse)
  const valid = parsed.filter((entry) => entry !== undefined)
  return valid.length === parsed.length ? valid : undefined
}

function meshAddress(entry: string): MeshAddress | undefined {
  const [, named, digits] = /^(\[.*\]|[^:]*)(?::(\d+))?$/.exec(bracketed(entry)) ?? []
  const port = digits === undefined ? undefined : whole(digits, 65_535) || undefined
  if (named === undefined || (digits !== undefined && port === undefined)) return undefined
  if (named === '') return { host: undefined, port }
  const isName = HOST.test(named) && !/^\*|^[\d.]+$/.test(named)
  const host = normalizeAddress(named) ?? (isName ? named.toLowerCase() : undefined)
  return host === undefined || isWildcard(host) || isLinkLocal(host) ? undefined : { host, port }
}

function registry(entry: string): string | undefined {
  if (!URL.canParse(entry)) return undefined
  const url = new URL(entry)
  const prefix = prefixOf(url.pathname)
  const isBare = url.search === '' && url.hash === '' && url.username === ''
  return isBare && prefix !== undefined && /^https?:$/.test(url.protocol) ? url.origin + prefix : undefined
}

function network(entry: string): string | undefined {
  const [address = '', prefix, rest] = entry.split('/')
  const family = isIP(address)
  if (family === 0 || rest !== undefined) return undefined
  return prefix === undefined || whole(prefix, family === 4 ? 32 : 128) !== undefined ? entry : undefined
}
