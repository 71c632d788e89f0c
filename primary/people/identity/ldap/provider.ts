/**
 * Log-in with the password of an LDAP directory. A search finds the user's entry, then a bind checks the password; the data is
 * read with the search account. A refusal reveals neither by its text nor by its timing whether the user exists.
 */

import { setTimeout as delay } from 'node:timers/promises'
import type { Entry } from 'ldapts'
import { deadline } from '../../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { SerialQueue } from '../../../../protocol/runtime/turn.js'
import { isPlausible } from '../../accounts/password.js'
import { certificateExpiry, type Expiry } from '../expiry.js'
import type { ExternalIdentity } from '../identity.js'
import type { IdentityProvider, ProviderKind, ProviderParts, SyncResult } from '../provider.js'
import type { DirectoryConnection } from './connection.js'
import { normalDn } from './names.js'
import { findByName, identityOf, isName, templateDn } from './people.js'
import { DirectoryServers } from './servers.js'
import { type LdapSettings, ldapSettings } from './settings.js'
import { applySync, findPresent } from './sync.js'

export const ldap: ProviderKind<LdapSettings> = {
  kind: 'ldap',
  settings: ldapSettings,
  secrets: ['bind_password'],
  realm: ({ id_attribute, user_base }) => `${id_attribute.toLowerCase()} ${domainOf(user_base)}`,
  recipients: ({ urls, allow_plain }) =>
    urls.map((url) => {
      const { protocol, hostname, port } = new URL(url)
      const isTls = protocol === 'ldaps:'
      const server = `${protocol}//${hostname.toLowerCase()}:${port || (isTls ? 636 : 389)}`
      return allow_plain && !isTls ? `${server} without TLS` : server
    }),
  check: async (settings, { guard }) => {
    const servers = new DirectoryServers(settings, guard)
    const signal = deadline(CHECK_DEADLINE_MS)
    for (const url of settings.urls) await servers.at(url, (connection) => check(connection, settings), signal)
  },
  open: (key, settings, parts) => new LdapProvider(key, settings, parts),
}

const CHECK_DEADLINE_MS = 30_000
/** The groups of each account take searches of their own, so a sync gets more time with more accounts. */
const SYNC_DEADLINE_MS = 300_000
const SYNC_MS_PER_ACCOUNT = 60
const MINUTE_MS = 60_000
const CONNECTIONS = 4

class LdapProvider implements IdentityProvider {
  readonly #key: string
  readonly #settings: LdapSettings
  readonly #parts: ProviderParts
  readonly #servers: DirectoryServers
  readonly #turn = new SerialQueue()
  readonly #closed = new AbortController()
  /** Duration of the last successful search and bind. Refusals for unknown users wait equally long. */
  #bindMs: number | undefined
  #syncedMs = 0

  constructor(key: string, settings: LdapSettings, parts: ProviderParts) {
    this.#key = key
    this.#settings = settings
    this.#parts = parts
    this.#servers = new DirectoryServers(settings, parts.guard)
  }

  async password(user: string, password: string, signal: AbortSignal): Promise<ExternalIdentity | undefined> {
    if (!isPlausible(password) || !isName(user)) return undefined
    const { user_dn } = this.#settings
    return this.#servers.ask(async (connection) => {
      if (user_dn !== undefined) {
        if (!(await connection.bind(templateDn(user, user_dn), password))) return undefined
        return this.#one(user, connection)
      }
      const [, serviceMs] = await timed(() => bindSearchAccount(connection, this.#settings))
      const [entry, ...others] = await findByName(connection, user, this.#settings, this.#parts.nowMs())
      if (!entry || others.length > 0) {
        await delay(this.#bindMs ?? serviceMs, undefined, { signal })
        return undefined
      }
      const [isRight, bindMs] = await timed(() => connection.bind(entry.dn, password))
      this.#bindMs = bindMs
      return isRight ? this.#read(entry, connection) : undefined
    }, signal)
  }

  find(user: string, signal: AbortSignal): Promise<ExternalIdentity> {
    return this.#servers.ask(async (connection) => {
      await bindSearchAccount(connection, this.#settings)
      const entries = isName(user) ? await findByName(connection, user, this.#settings, this.#parts.nowMs()) : []
      const [entry] = entries
      if (!entry) throw new RegistryError('invalid', `No user named ${user} was found`, { code: 'user_missing' })
      if (entries.length > 1)
        throw new RegistryError('invalid', `Several users named ${user} were found`, {
          code: 'user_ambiguous',
        })
      const identity = await identityOf(this.#key, entry, connection, this.#settings)
      if (!identity.hasUnlistedGroups) return identity
      throw new RegistryError('forbidden', `${entry.dn} is in too many groups`, { code: 'too_many_groups' })
    }, signal)
  }

  async expiries(): Promise<Expiry[]> {
    const certificates = this.#settings.ca?.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
    return certificateExpiry("Certificate of the directory's authority", certificates ?? [])
  }

  async tick(ending?: AbortSignal): Promise<void> {
    const { sync_minutes } = this.#settings
    if (sync_minutes === 0 || this.#parts.nowMs() - this.#syncedMs < sync_minutes * MINUTE_MS) return
    await this.sync(false, ending)
  }

  sync(isForced: boolean, ending?: AbortSignal): Promise<SyncResult> {
    return this.#turn.run(async () => {
      const { federation, nowMs } = this.#parts
      const startedMs = nowMs()
      const linked = await federation.linked(this.#key)
      const subjects = linked.map(({ subject }) => subject)
      const stops = [this.#closed.signal, ...(ending ? [ending] : [])]
      const signal = deadline(SYNC_DEADLINE_MS + subjects.length * SYNC_MS_PER_ACCOUNT, ...stops)
      const found = await this.#present(subjects, signal)
      // Counts as done even if the sync is refused for deactivating too many accounts, so that the warning is not repeated
      // every minute.
      this.#syncedMs = startedMs
      return applySync(linked, found, federation, this.#settings, isForced)
    })
  }

  /** Ends a sync that is still reading, since its settings no longer apply. */
  async close(): Promise<void> {
    this.#closed.abort()
  }

  /** Uses several connections, because each runs one search at a time. */
  async #present(subjects: string[], signal: AbortSignal): Promise<Map<string, ExternalIdentity>> {
    const stop = new AbortController()
    const either = AbortSignal.any([signal, stop.signal])
    const share = Math.ceil(subjects.length / CONNECTIONS)
    const shares = Array.from({ length: CONNECTIONS }, (_, i) => subjects.slice(i * share, (i + 1) * share))
    const work = (some: string[]) =>
      this.#servers.ask(async (connection) => {
        await bindSearchAccount(connection, this.#settings)
        return findPresent(this.#key, some, connection, this.#settings, this.#parts.nowMs())
      }, either)
    try {
      const found = await Promise.all(shares.filter((some) => some.length > 0).map(work))
      return new Map(found.flatMap((some) => [...some]))
    } finally {
      stop.abort()
    }
  }

  /** Reads the entry of a user who has logged in with a name built from the template. */
  async #one(user: string, connection: DirectoryConnection): Promise<ExternalIdentity | undefined> {
    await bindSearchAccount(connection, this.#settings)
    const [entry] = await findByName(connection, user, this.#settings, this.#parts.nowMs())
    return entry && identityOf(this.#key, entry, connection, this.#settings)
  }

  async #read(entry: Entry, connection: DirectoryConnection): Promise<ExternalIdentity> {
    await bindSearchAccount(connection, this.#settings)
    return identityOf(this.#key, entry, connection, this.#settings)
  }
}

async function timed<T>(bind: () => Promise<T>): Promise<[result: T, ms: number]> {
  const startMs = performance.now()
  const result = await bind()
  return [result, performance.now() - startMs]
}

/** Logs in the search account. Throws `unavailable` if the server refuses it. */
async function bindSearchAccount(
  connection: DirectoryConnection,
  { bind_dn, bind_password }: LdapSettings,
): Promise<void> {
  if (bind_dn === undefined || bind_password === undefined) return
  if (await connection.bind(bind_dn, bind_password)) return
  throw new RegistryError('unavailable', `The directory refuses ${bind_dn} with this password`, {
    code: 'bind_refused',
  })
}

async function check(connection: DirectoryConnection, settings: LdapSettings): Promise<void> {
  await bindSearchAccount(connection, settings)
  const { user_base, group_base, user_dn, bind_dn } = settings
  // Without a search account nothing can be checked until a user has logged in.
  if (user_dn !== undefined && bind_dn === undefined) return
  for (const base of group_base === undefined ? [user_base] : [user_base, group_base])
    if (!(await connection.exists(base)))
      throw new RegistryError('unavailable', `The directory has no entry ${base} that may be read`, {
        code: 'base_missing',
      })
}

/** The domain components of a name, or its last part if it has none. */
function domainOf(dn: string): string {
  const parts = (normalDn(dn) ?? '').split(',')
  const first = parts.findLastIndex((part) => !part.startsWith('dc=')) + 1
  return parts.slice(Math.min(first, parts.length - 1)).join(',')
}
