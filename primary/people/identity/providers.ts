/**
 * The configured identity providers. They are stored in Postgres, with their secrets encrypted under a key that is kept with
 * the primary's other keys, and opened at the start and after each change. A failing provider affects neither the others nor
 * local accounts.
 */

import type { UserRecord } from '../../../protocol/contract/records/people.js'
import { validate } from '../../../protocol/http/body.js'
import type { Reply } from '../../../protocol/http/reply.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import { seal, unseal } from '../../database/sealing.js'
import type { SessionOrigin } from '../accounts/console-sessions.js'
import { type Admission, admissionOf } from './admission.js'
import type { Expiry } from './expiry.js'
import type { ExternalIdentity } from './identity.js'
import type { IdentityProvider, ProviderKind, ProviderParts, ProviderRoute, SyncResult } from './provider.js'
import { logoutQuery } from './provider-logout.js'

export interface ProviderRecord {
  key: string
  kind: string
  title: string
  enabled: boolean
  /** Without secrets. */
  settings: Record<string, unknown>
}

export interface ProviderChanges {
  title?: string | undefined
  enabled?: boolean | undefined
  /** All settings; omitted secrets keep their value, and are refused for a server that has not had them. */
  settings?: Record<string, unknown> | undefined
}

interface Row {
  key: string
  kind: string
  title: string
  enabled: boolean
  settings: string
  sealed: Buffer
}

interface Open {
  record: ProviderRecord
  kind: ProviderKind
  /** Including secrets. */
  settings: object
  /** Undefined if the provider is switched off. */
  provider: IdentityProvider | undefined
}

const PASSWORD_DEADLINE_MS = 10_000
const LOGIN_PATH = '/admin/login/'

export class IdentityProviders {
  readonly #kinds: readonly ProviderKind[]
  readonly #parts: ProviderParts
  readonly #onFault: (error: unknown, provider: string) => void
  readonly #turn = new SerialQueue()
  #open = new Map<string, Open>()

  constructor(
    kinds: readonly ProviderKind[],
    parts: ProviderParts,
    onFault: (error: unknown, provider: string) => void,
  ) {
    this.#kinds = kinds
    this.#parts = parts
    this.#onFault = onFault
  }

  /** The providers of a rehearsal. Nobody can log in with them. `isTested`: new settings are tried at the provider, as usual. */
  over(copy: Pick<ProviderParts, 'pool' | 'federation'>, isTested: boolean): IdentityProviders {
    const kinds = this.#kinds.map((kind) => ({
      ...kind,
      open: () => ({}),
      ...(!isTested && { check: async () => undefined }),
    }))
    return new IdentityProviders(kinds, { ...this.#parts, ...copy }, this.#onFault)
  }

  /** Opens all configured providers. A provider that fails is skipped and reported. */
  async start(): Promise<void> {
    const { rows } = await this.#parts.pool.query<Row>('select * from identity_provider order by key')
    for (const row of rows)
      try {
        this.#put(this.#read(row))
      } catch (error) {
        this.#onFault(error, row.key)
      }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#open.values()].map(({ provider }) => provider?.close?.()))
    this.#open.clear()
  }

  /** Sorted by key, which is also the order in which passwords are checked. */
  list(): ProviderRecord[] {
    return [...this.#open.values()].map(({ record }) => record).sort((a, b) => (a.key < b.key ? -1 : 1))
  }

  get(key: string): ProviderRecord {
    return this.#existing(key).record
  }

  settingsWithSecrets(key: string): object {
    return this.#existing(key).settings
  }

  admission(key: string): Admission {
    return admissionOf(this.#existing(key).settings)
  }

  /** Providers that the log-in page links to. */
  loginLinks(): { key: string; name: string }[] {
    return this.list().flatMap(({ key, title }) => (this.#route(key, 'GET start') ? [{ key, name: title }] : []))
  }

  /** Where to send a user who logged in through a provider and now logs out; undefined if the provider has no logout route. */
  logoutPath({ method, providerSession }: SessionOrigin): string | undefined {
    if (!this.#route(method, 'GET logout')) return undefined
    return `${LOGIN_PATH}${method}/logout${logoutQuery(this.#parts, method, providerSession)}`
  }

  create(draft: ProviderRecord): Promise<ProviderRecord> {
    return this.#turn.run(async () => {
      if (this.#open.has(draft.key))
        throw new RegistryError('conflict', `There is an identity provider ${draft.key} already`)
      const kind = this.#kind(draft.kind)
      return this.#save({ record: draft, kind, settings: await this.#checked(kind, draft.settings) })
    })
  }

  update(key: string, changes: ProviderChanges): Promise<ProviderRecord> {
    return this.#turn.run(async () => {
      const before = this.#existing(key)
      const record = {
        ...before.record,
        title: changes.title ?? before.record.title,
        enabled: changes.enabled ?? before.record.enabled,
      }
      if (before.record.enabled && !record.enabled) await this.#refuseLockout(key)
      if (!changes.settings) return this.#save({ ...before, record })
      const { kind } = before
      const kept = Object.fromEntries(Object.entries(before.settings).filter(([name]) => kind.secrets.includes(name)))
      const stored = Object.keys(kept).filter((name) => changes.settings?.[name] === undefined)
      refuseNewRecipients(before, { ...kept, ...changes.settings }, stored)
      const settings = await this.#checked(kind, { ...kept, ...changes.settings }, kind.realm(before.settings))
      return this.#save({ record, kind, settings })
    })
  }

  remove(key: string, by: string): Promise<void> {
    return this.#turn.run(async () => {
      const open = this.#existing(key)
      await this.#refuseLockout(key)
      // Waiting requests then no longer find the provider, and create no accounts for it.
      this.#open.delete(key)
      try {
        await this.#parts.federation.forget(key, by)
        await this.#parts.pool.query('delete from identity_provider where key = $1', [key])
      } catch (error) {
        this.#open.set(key, open)
        throw error
      }
      await open.provider?.close?.()
    })
  }

  /** Tests a provider. With a name, looks the user up; with a password too, checks it. Throws the reason for a failure. */
  async test(key: string, user?: string, password?: string): Promise<ExternalIdentity | undefined> {
    const { kind, settings, provider } = this.#existing(key)
    await kind.check(settings, this.#parts)
    if (user === undefined) return undefined
    const tested = provider ?? kind.open(key, settings, this.#parts)
    if (!tested.password) throw new RegistryError('invalid', 'This provider does not check passwords')
    const signal = deadline(PASSWORD_DEADLINE_MS)
    if (password === undefined) return tested.find?.(user, signal)
    const identity = await tested.password(user, password, signal)
    if (!identity) throw new RegistryError('invalid', 'The provider refused this user name and password')
    return identity
  }

  /** Updates the provider's accounts. Throws `conflict` if the change looks like a mistake, unless forced. */
  async sync(key: string, isForced: boolean): Promise<SyncResult> {
    const { provider } = this.#existing(key)
    if (!provider) throw new RegistryError('conflict', `${key} is switched off`)
    if (!provider.sync) throw new RegistryError('invalid', 'This provider reports users only when they log in')
    return provider.sync(isForced)
  }

  /**
   * Checks a password with all providers in order. Returns the account, or undefined if no provider accepts the password.
   * Throws `unavailable` if none accepted it and at least one could not be reached.
   */
  async password(user: string, password: string): Promise<UserRecord | undefined> {
    let fault: unknown
    for (const { key } of this.list()) {
      const provider = this.#open.get(key)?.provider
      if (!provider?.password) continue
      const found = await provider.password(user, password, deadline(PASSWORD_DEADLINE_MS)).catch((error) => {
        this.#onFault(error, key)
        fault = error
      })
      if (found) return this.#parts.federation.admit(found)
    }
    if (fault === undefined) return undefined
    throw new RegistryError('unavailable', 'The directory is unavailable at the moment', {
      cause: fault,
      retryAfter: 10,
      code: 'provider_unavailable',
    })
  }

  /** Handles requests for LOGIN_PATH + key and below. Returns undefined if there is no such route. */
  handle(request: HttpRequest): Promise<Reply> | undefined {
    if (!request.path.startsWith(LOGIN_PATH)) return undefined
    const [key = '', name = 'start', ...rest] = request.path.slice(LOGIN_PATH.length).split('/')
    return rest.length > 0 ? undefined : this.#route(key, `${request.method} ${name}`)?.(request)
  }

  /** `ending` is aborted when the primary stops. With `kind`, only the providers of that kind do their work. */
  async tick(ending?: AbortSignal, kind?: string): Promise<void> {
    for (const { record, provider } of this.#open.values())
      if (kind === undefined || record.kind === kind)
        await provider?.tick?.(ending).catch((error) => ending?.aborted || this.#onFault(error, record.key))
  }

  /**
   * Expiry dates of all providers' credentials, except those that cannot be determined at the moment. `of`: the provider's
   * key.
   */
  async expiries(): Promise<(Expiry & { of: string })[]> {
    const all = [...this.#open].map(async ([key, { provider }]) => {
      const expiries = await provider?.expiries?.().catch(() => [])
      return (expiries ?? []).map((expiry) => ({ ...expiry, of: key }))
    })
    return (await Promise.all(all)).flat()
  }

  #refuseLockout(key: string): Promise<void> {
    const others = this.list().filter((one) => one.key !== key && one.enabled && one.kind !== 'scim')
    return this.#parts.federation.refuseLockout(
      key,
      others.map((one) => one.key),
    )
  }

  #route(key: string, name: string): ProviderRoute | undefined {
    const routes = this.#open.get(key)?.provider?.routes
    return routes && Object.hasOwn(routes, name) ? routes[name] : undefined
  }

  async #checked(kind: ProviderKind, settings: unknown, realm?: string): Promise<object> {
    const checked = validate(settings, kind.settings, 'settings')
    if (realm !== undefined && kind.realm(checked) !== realm)
      throw new RegistryError('conflict', 'Its users would no longer be recognized; create another provider instead', {
        code: 'realm_changed',
      })
    await kind.check(checked, this.#parts)
    return checked
  }

  async #save({ record, kind, settings }: Omit<Open, 'provider'>): Promise<ProviderRecord> {
    const [open, secret] = splitSecrets(settings, kind.secrets)
    const sealed = seal(this.#parts.key, scopeOf(record.key), JSON.stringify(secret))
    await this.#parts.pool.query(
      `insert into identity_provider (key, kind, title, enabled, settings, sealed) values ($1, $2, $3, $4, $5, $6)
       on conflict (key) do update set title = $3, enabled = $4, settings = $5, sealed = $6`,
      [record.key, kind.kind, record.title, record.enabled, JSON.stringify(open), sealed],
    )
    const saved = { ...record, settings: open }
    const before = this.#open.get(record.key)?.provider
    this.#put({ record: saved, kind, settings })
    await before?.close?.()
    return saved
  }

  #read(row: Row): Omit<Open, 'provider'> {
    const kind = this.#kind(row.kind)
    const open = JSON.parse(row.settings) as Record<string, unknown>
    const secret = JSON.parse(unseal(this.#parts.key, scopeOf(row.key), row.sealed)) as Record<string, unknown>
    const { key, title, enabled } = row
    return {
      record: { key, kind: row.kind, title, enabled, settings: open },
      kind,
      settings: kind.settings.parse({ ...open, ...secret }),
    }
  }

  #put({ record, kind, settings }: Omit<Open, 'provider'>): void {
    const provider = record.enabled ? kind.open(record.key, settings, this.#parts) : undefined
    this.#open.set(record.key, { record, kind, settings, provider })
  }

  #kind(name: string): ProviderKind {
    const kind = this.#kinds.find((one) => one.kind === name)
    if (kind) return kind
    const known = this.#kinds.map((one) => one.kind).join(', ')
    throw new RegistryError('invalid', `There is no such kind of identity provider; there are ${known}`)
  }

  #existing(key: string): Open {
    const open = this.#open.get(key)
    if (!open) throw new RegistryError('missing', `There is no identity provider ${key}`)
    return open
  }
}

/** Throws `invalid` if the new settings would send the `stored` secrets to a server that they were not entered for. */
function refuseNewRecipients({ kind, settings }: Open, wanted: object, stored: readonly string[]): void {
  if (!kind.recipients || stored.length === 0) return
  const known = kind.recipients(settings)
  const added = kind.recipients(validate(wanted, kind.settings, 'settings')).find((one) => !known.includes(one))
  if (added !== undefined)
    throw new RegistryError('invalid', `Enter ${stored.join(' and ')} again: none is saved for ${added}`, {
      code: 'secret_needed',
    })
}

function splitSecrets(
  settings: object,
  secrets: readonly string[],
): [Record<string, unknown>, Record<string, unknown>] {
  const entries = Object.entries(settings)
  return [
    Object.fromEntries(entries.filter(([name]) => !secrets.includes(name))),
    Object.fromEntries(entries.filter(([name]) => secrets.includes(name))),
  ]
}

/** Binds the encrypted settings to their provider. */
function scopeOf(key: string): string {
  return `identity-provider/${key}`
}
