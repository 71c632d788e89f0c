/**
 * A connection to a directory server. It runs one search at a time, since servers may remember the paging state of only the
 * last one. A broken connection is never reopened, because the library would continue without having logged in. Referrals are
 * not followed, aliases are not resolved, and no bind is sent without a password.
 */
import type { Socket } from 'node:net'
import { Client, type Entry, type Filter, PresenceFilter, ResultCodeError } from 'ldapts'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { isPlausible } from '../../accounts/password.js'
import { type DialOptions, dial } from './dial.js'
import { LdapMessages } from './messages.js'
import type { LdapSettings } from './settings.js'

export interface DirectorySearch {
  base: string
  /** Searches only the base entry instead of everything below it. */
  isBaseOnly?: boolean
  filter: Filter
  attributes: string[]
  /** Maximum number of entries. More matches are not an error. */
  limit?: number
}

type ConnectionSettings = Pick<LdapSettings, 'ca' | 'allow_plain' | 'timeout_seconds' | 'page_size'>

/** Result codes of a bind that refuse the user and do not point to a server problem (RFC 4511, section 4.1.9). */
const REFUSED = new Set([19, 32, 34, 48, 49, 50, 53])
const NO_SUCH_OBJECT = 32
const REFERRAL = 10
/** Result codes for time, size and administrative limits. */
const PARTIAL = new Set([3, 4, 11])
const MAX_ENTRIES = 5000
/** A server may send an empty page before further ones, but a faulty one would do so forever. */
const MAX_EMPTY_PAGES = 100

export class DirectoryConnection {
  readonly #client: Client
  readonly #messages: LdapMessages
  readonly #host: string
  readonly #pageSize: number
  readonly #signal: AbortSignal
  readonly #end = () => void this.#messages.destroy()

  private constructor(socket: Socket, host: string, settings: ConnectionSettings, signal: AbortSignal) {
    this.#messages = new LdapMessages(socket, host)
    this.#host = host
    this.#pageSize = settings.page_size
    this.#signal = signal
    let isTaken = false
    const createConnection = () => {
      if (isTaken) throw new Error('the connection has ended')
      isTaken = true
      return this.#messages as unknown as Socket
    }
    this.#client = new Client({ url: 'ldap://given', timeout: settings.timeout_seconds * 1000, createConnection })
    signal.addEventListener('abort', this.#end)
  }

  /** Throws `unavailable` with the reason. */
  static async open(
    url: string,
    settings: ConnectionSettings & DialOptions,
    signal: AbortSignal,
  ): Promise<DirectoryConnection> {
    return new DirectoryConnection(await dial(url, settings, signal), new URL(url).host, settings, signal)
  }

  /** Returns false if the password is wrong. */
  async bind(name: string, password: string): Promise<boolean> {
    if (!isPlausible(password)) return false
    try {
      await this.#client.bind(name, password)
      return true
    } catch (error) {
      if (error instanceof ResultCodeError && REFUSED.has(error.code)) return false
      throw this.#explained(error)
    }
  }

  /** Returns all matches, over as many pages as needed. An incomplete result is an error. */
  async search({ base, isBaseOnly = false, filter, attributes, limit }: DirectorySearch): Promise<Entry[]> {
    const options = {
      scope: isBaseOnly ? ('base' as const) : ('sub' as const),
      filter,
      attributes,
      explicitBufferAttributes: ['objectGUID', 'tokenGroups'],
      ...(limit === undefined ? { paged: { pageSize: this.#pageSize } } : { sizeLimit: limit }),
    }
    const found: Entry[] = []
    let emptyPages = 0
    try {
      if (limit !== undefined) return (await this.#client.search(base, options)).searchEntries
      for await (const { searchEntries } of this.#client.searchPaginated(base, options)) {
        found.push(...searchEntries)
        if (searchEntries.length === 0) emptyPages++
        if (found.length > MAX_ENTRIES || emptyPages > MAX_EMPTY_PAGES) throw this.#partial()
      }
    } catch (error) {
      throw this.#explained(error, base)
    }
    return found
  }

  /** Throws `unavailable` if the server reports that the entry does not exist. */
  async exists(base: string): Promise<boolean> {
    const filter = new PresenceFilter({ attribute: 'objectClass' })
    return (await this.search({ base, isBaseOnly: true, filter, attributes: ['1.1'], limit: 1 })).length > 0
  }

  async close(): Promise<void> {
    this.#signal.removeEventListener('abort', this.#end)
    await this.#client.unbind().catch(() => undefined)
    this.#messages.destroy()
  }

  #partial(cause?: unknown): RegistryError {
    return new RegistryError('unavailable', `${this.#host} returned an incomplete answer`, {
      code: 'directory_partial',
      cause,
    })
  }

  #explained(error: unknown, base?: string): RegistryError {
    if (error instanceof RegistryError) return error
    const broken = this.#messages.errored
    if (broken instanceof RegistryError) return broken
    const fail = (sentence: string, code: string) => new RegistryError('unavailable', sentence, { code, cause: error })
    if (!(error instanceof ResultCodeError)) return fail(`${this.#host} does not answer`, 'no_answer')
    if (error.code === NO_SUCH_OBJECT) return fail(`There is no ${base} at ${this.#host}`, 'base_missing')
    if (error.code === REFERRAL)
      return fail(`${this.#host} refers to another server, which is not followed`, 'referral_refused')
    if (PARTIAL.has(error.code)) return this.#partial(error)
    return fail(`${this.#host} answers with an error: ${error.name} (${error.code})`, 'directory_error')
  }
}
