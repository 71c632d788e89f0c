/**
 * Users. Their records are replicated; their passwords stay in Postgres. Removing a user also removes their tokens, grants and
 * sessions in one commit. The last administrator cannot be removed.
 */

import type pg from 'pg'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { UserRecord } from '../../../protocol/contract/records/people.js'
import { isService } from '../../../protocol/registry/access/rule.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { DeclaredState } from '../../database/declared-state.js'
import type { BreachedPasswords } from './breached.js'
import type { Directory } from './directory.js'
import { checkNewPassword, IMPORTED_HASH, isPlausible, type PasswordHashes } from './password.js'
import { dropUsers } from './removal-steps.js'
import type { SecondFactor } from './second-factor.js'
import type { Sessions } from './sessions.js'

export interface UserDraft {
  name: string
  password?: string | undefined
  email?: string | undefined
  admin?: boolean | undefined
  groups?: string[] | undefined
  /** The project that owns the user, which is then a service account. */
  project?: string | undefined
  disabled?: boolean | undefined
  imported?: UserRecord['imported']
}

export interface UserChanges {
  email?: string | undefined
  admin?: boolean | undefined
  disabled?: boolean | undefined
  groups?: string[] | undefined
}

export interface UsersParts {
  pool: pg.Pool
  directory: Directory
  sessions: Sessions
  hashes: PasswordHashes
  breached: BreachedPasswords
  factor: SecondFactor
  declared: Pick<DeclaredState, 'forgetUser'>
  nowMs: () => number
}

const USER_NAME = /^[a-z0-9][a-z0-9._@-]{0,62}$/
/** Names with a special meaning for access checks or in logs. */
const RESERVED = new Set(['anonymous', 'cairn'])

export function isUserName(name: string): boolean {
  return USER_NAME.test(name) && !RESERVED.has(name)
}

export class Users {
  readonly #pool: pg.Pool
  readonly #directory: Directory
  readonly #sessions: Sessions
  readonly #hashes: PasswordHashes
  readonly #breached: BreachedPasswords
  readonly #factor: SecondFactor
  readonly #declared: UsersParts['declared']
  readonly #nowMs: () => number

  constructor({ pool, directory, sessions, hashes, breached, factor, declared, nowMs }: UsersParts) {
    this.#pool = pool
    this.#directory = directory
    this.#sessions = sessions
    this.#hashes = hashes
    this.#breached = breached
    this.#factor = factor
    this.#declared = declared
    this.#nowMs = nowMs
  }

  async create(draft: UserDraft, by: string): Promise<UserRecord> {
    const { name, password } = draft
    if (!isUserName(name))
      throw new RegistryError(
        'invalid',
        `A user name is 1 to 63 of a-z, 0-9, ".", "_", "@" and "-", begins with a letter or digit, and is not reserved`,
      )
    if (password !== undefined) checkNewPassword(name, password, this.#breached)
    const hash = password === undefined ? undefined : await this.#hashes.hash(password)
    return this.#directory.turn.run(() => this.#add(draft, hash, by))
  }

  /** For users who have lost their authenticator. */
  removeSecondFactor(name: string): Promise<void> {
    return this.#directory.turn.run(async () => {
      const record = this.#existing(name)
      if (!(await this.#factor.remove(name))) throw new RegistryError('missing', `${name} has no second factor`)
      await this.#directory.touch(record)
    })
  }

  /** Creates the administrator on the first start. The operator's password is not checked for strength. */
  async createFirst(name: string, password: string): Promise<void> {
    if (!isPlausible(password))
      throw new RegistryError(
        'invalid',
        "The administrator's password is blank, too long or contains control characters",
      )
    const hash = await this.#hashes.hash(password)
    await this.#directory.turn.run(() => this.#add({ name, admin: true }, hash, 'cairn'))
  }

  update(name: string, changes: UserChanges, by: string): Promise<UserRecord> {
    return this.#directory.turn.run(async () => {
      const before = this.#existing(name)
      if (isService(before) && changes.admin) throw serviceAccount(name)
      const record: UserRecord = {
        ...before,
        email: changes.email ?? before.email,
        admin: changes.admin ?? before.admin,
        disabled: changes.disabled ?? before.disabled,
        groups: changes.groups ?? before.groups,
      }
      if (!record.admin || record.disabled) this.#keepAnAdministrator(name)
      // A provider enables only an account that it has disabled itself. An administrator's decision ends that, but a whole record that
      // is sent back with the state unchanged is no decision.
      if (record.disabled !== before.disabled || (changes.disabled && changes.email === undefined))
        await this.#pool.query('update identity set deactivated = false where user_name = $1', [name])
      const ended = record.disabled && !before.disabled ? await this.#sessions.closeAll(name) : []
      await this.#directory.commit([{ kind: 'access', subject: 'user', id: name, record }, ...ended], by)
      return record
    })
  }

  remove(name: string, by: string): Promise<void> {
    return this.#directory.turn.run(async () => {
      this.#existing(name)
      this.#keepAnAdministrator(name)
      await this.#sessions.closeAll(name)
      await this.drop([name], by)
    })
  }

  /** Removes users without any check, and commits `further` steps with that. The caller has the directory's turn. */
  async drop(names: readonly string[], by: string, further: readonly Step[] = []): Promise<void> {
    await this.#directory.commit([...dropUsers(this.#directory, names), ...further], by)
    for (const name of names) await this.#declared.forgetUser(this.#pool, name)
  }

  /** Ends the user's sessions. API tokens stay valid and are revoked one by one. */
  async setPassword(name: string, password: string, by: string): Promise<void> {
    checkNewPassword(name, password, this.#breached)
    const hash = await this.#hashes.hash(password)
    await this.#directory.turn.run(async () => {
      const record = this.#existing(name)
      if (isService(record)) throw serviceAccount(name)
      await this.#store(name, hash)
      await this.#endOldPassword(record, by)
    })
  }

  /** Ends the sessions and the signed URLs. The new record also makes every cache of verified passwords drop the user. */
  async #endOldPassword(before: UserRecord, by: string): Promise<void> {
    const record = { ...before, passwordChanges: (before.passwordChanges ?? 0) + 1 }
    const ended = await this.#sessions.closeAll(record.name)
    await this.#directory.commit([{ kind: 'access', subject: 'user', id: record.name, record }, ...ended], by)
  }

  /** Ends the user's sessions without changing the password. */
  endSessions(name: string, by: string): Promise<void> {
    return this.#directory.turn.run(async () => {
      const record = this.#existing(name)
      const ended = await this.#sessions.closeAll(name)
      await this.#directory.commit([{ kind: 'access', subject: 'user', id: name, record: { ...record } }, ...ended], by)
    })
  }

  /** Whether this is the user's password; undefined if the user has none. Takes equally long for unknown users. */
  async hasPassword(name: string, password: string): Promise<boolean | undefined> {
    const stored = await this.storedHash(name)
    const matches = await this.#hashes.matches(stored, password)
    if (matches && stored?.startsWith(IMPORTED_HASH)) {
      const update = 'update password set hash = $3, imported_from = $4 where user_name = $1 and hash = $2'
      const origin = await this.#hashes.hash(sha256(stored))
      await this.#pool.query(update, [name, stored, await this.#hashes.hash(password), origin])
    }
    return stored === undefined ? undefined : matches
  }

  async storedHash(name: string): Promise<string | undefined> {
    const { rows } = await this.#pool.query<{ hash: string }>('select hash from password where user_name = $1', [name])
    return rows[0]?.hash
  }

  /**
   * Stores the hash of another registry, unless the user's password was set here. Replacing a password ends the user's sessions. Returns
   * whether anything has changed.
   */
  async importHash(name: string, foreign: string, by: string): Promise<boolean> {
    const hash = IMPORTED_HASH + foreign
    const { rows } = await this.#pool.query<{ imported_from: string | null }>(
      'select imported_from from password where user_name = $1',
      [name],
    )
    const origin = rows[0]?.imported_from ?? null
    if (origin !== null && (await this.#hashes.matches(origin, sha256(hash)))) return false
    const { rowCount } = await this.#pool.query(
      `insert into password (user_name, hash) values ($1, $2) on conflict (user_name)
       do update set hash = $2, imported_from = null, changed_at = now()
       where starts_with(password.hash, $3) and password.hash <> $2 or password.imported_from = $4`,
      [name, hash, IMPORTED_HASH, origin],
    )
    if (rowCount === 1 && origin !== null)
      await this.#directory.turn.run(() => this.#endOldPassword(this.#existing(name), by))
    return rowCount === 1
  }

  async #add(
    { name, email, admin, groups, project, disabled, imported }: UserDraft,
    hash: string | undefined,
    by: string,
  ): Promise<UserRecord> {
    if (this.#directory.user(name)) throw new RegistryError('conflict', `There is a user ${name} already`)
    const record: UserRecord = {
      id: name,
      name,
      email: email ?? '',
      admin: admin ?? false,
      disabled: disabled ?? false,
      groups: groups ?? [],
      ...(project === undefined ? {} : { project }),
      ...(imported && { imported }),
      createdAt: new Date(this.#nowMs()).toISOString(),
    }
    if (project !== undefined && !this.#directory.project(project))
      throw new RegistryError('missing', `There is no project ${project}`)
    // An earlier user of the same name may have left a password, a second factor or an external identity behind.
    await this.#declared.forgetUser(this.#pool, name)
    if (hash !== undefined) await this.#store(name, hash)
    await this.#directory.commit([{ kind: 'access', subject: 'user', id: name, record }], by)
    return record
  }

  async #store(name: string, hash: string): Promise<void> {
    await this.#pool.query(
      `insert into password (user_name, hash, changed_at) values ($1, $2, $3)
       on conflict (user_name) do update set hash = excluded.hash, imported_from = null, changed_at = excluded.changed_at`,
      [name, hash, new Date(this.#nowMs()).toISOString()],
    )
  }

  #existing(name: string): UserRecord {
    const record = this.#directory.user(name)
    if (!record) throw new RegistryError('missing', `There is no user ${name}`)
    return record
  }

  #keepAnAdministrator(name: string): void {
    const administrators = this.#directory.all('user').filter((user) => user.admin && !user.disabled)
    if (administrators.length === 1 && administrators[0]?.name === name)
      throw new RegistryError('conflict', `${name} is the last administrator`, { code: 'last_administrator' })
  }
}

function serviceAccount(name: string): RegistryError {
  return new RegistryError(
    'invalid',
    `${name} is a service account: it logs in only with tokens, and cannot be an administrator`,
    {
      code: 'service_account',
    },
  )
}
