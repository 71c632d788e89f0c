/**
 * Links with which users choose their own password. Nothing is stored: a link is signed together with the account's present password, so it
 * works once, and ends when the password changes in any other way. It logs nobody in, so a second factor is still asked for.
 */

import { createHmac } from 'node:crypto'
import type { UserRecord } from '../../../protocol/contract/records/people.js'
import { isService } from '../../../protocol/registry/access/rule.js'
import { DAY_MS } from '../../../protocol/registry/rules/minimum-age.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isSameSecret } from '../../../protocol/runtime/same-secret.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { Directory } from './directory.js'
import type { Users } from './users.js'

export interface PasswordLink {
  user: UserRecord
  ticket: string
  /** ISO 8601. */
  expiresAt: string
}

export const LONGEST_LINK_DAYS = 30

export class PasswordLinks {
  readonly #directory: Directory
  readonly #users: Users
  readonly #key: Uint8Array
  readonly #nowMs: () => number
  readonly #turn = new SerialQueue()

  constructor(directory: Directory, users: Users, key: Uint8Array, nowMs: () => number) {
    this.#directory = directory
    this.#users = users
    this.#key = key
    this.#nowMs = nowMs
  }

  async create(name: string, days: number): Promise<PasswordLink> {
    const user = this.#directory.user(name)
    if (!user) throw new RegistryError('missing', `There is no user ${name}`)
    if (isService(user) || user.disabled)
      throw new RegistryError('invalid', `${name} is a service account or disabled, and cannot log in with a password`)
    const untilMs = this.#nowMs() + days * DAY_MS
    return { user, ticket: await this.#ticket(user, untilMs), expiresAt: new Date(untilMs).toISOString() }
  }

  /** Creates links for the imported people whose password could not be imported. */
  async createForImported(days: number): Promise<PasswordLink[]> {
    const links: PasswordLink[] = []
    for (const { name, disabled, imported } of this.#directory.all('user')) {
      const needsPassword = imported !== undefined && !imported.robot && imported.provider === undefined
      if (needsPassword && !disabled && !(await this.#users.storedHash(name))) links.push(await this.create(name, days))
    }
    return links
  }

  /** The name of the user that a ticket is for. Throws `forbidden`. */
  async userOf(ticket: string): Promise<string> {
    const [name = '', until] = ticket.split('~')
    const user = this.#directory.user(name)
    const leftMs = Number(until) - this.#nowMs()
    // A link with more time left than any can have was made while the clock was ahead.
    if (user && !user.disabled && leftMs > 0 && leftMs < (LONGEST_LINK_DAYS + 1) * DAY_MS) {
      const [expected, given] = [Buffer.from(await this.#ticket(user, Number(until))), Buffer.from(ticket)]
      if (isSameSecret(expected, given)) return name
    }
    throw new RegistryError('forbidden', 'This link was used or has expired; ask an administrator for a new one', {
      code: 'link_invalid',
    })
  }

  /** Returns the user's name. Throws `forbidden`, and `invalid` for a weak password. */
  use(ticket: string, password: string): Promise<string> {
    return this.#turn.run(async () => {
      const name = await this.userOf(ticket)
      await this.#users.setPassword(name, password, name)
      return name
    })
  }

  async #ticket({ name, createdAt }: UserRecord, untilMs: number): Promise<string> {
    const signed = ['password link', name, createdAt, untilMs, await this.#users.storedHash(name)].join('\0')
    return `${name}~${untilMs}~${createHmac('sha256', this.#key).update(signed).digest('base64url')}`
  }
}
