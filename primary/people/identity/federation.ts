/**
 * Accounts of users who log in through identity providers. An identity is a subject of one provider, never a name or an e-mail
 * address. The same subject at another provider is another account, and a name that is already taken is refused, not linked.
 * New data from a provider replaces its earlier data and leaves local data alone. A disabled account stays disabled.
 */
import type pg from 'pg'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { UserRecord } from '../../../protocol/contract/records/people.js'
import { isService, PROVIDER_PRINCIPAL } from '../../../protocol/registry/access/rule.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type Directory, dropToken } from '../accounts/directory.js'
import { dropUsers } from '../accounts/removal-steps.js'
import type { Sessions } from '../accounts/sessions.js'
import { isSameUser, narrowedAccount, refuseLastAdministrator, updatedAccount, updatedActivity } from './account.js'
import { accountName } from './account-name.js'
import { type Admission, isAdmitted, whyGroupsUnknown } from './admission.js'
import { Identities, type IdentityRow, type IdentityUpdate } from './identities.js'
import type { ExternalIdentity } from './identity.js'

export interface FederationOptions {
  pool: Pick<pg.Pool, 'query'>
  directory: Directory
  sessions: Sessions
  /** Returns the admission settings of a configured provider. */
  admission: (provider: string) => Admission
  /** Finds the account that a SCIM provider has created for a user who logs in through another provider. */
  provisioned?: (identity: ExternalIdentity) => Promise<string | undefined>
  /** Called for an account that has lost rights or sessions because its groups cannot be known. `code` is the refusal's. */
  onUnknownGroups?: (provider: string, user: UserRecord, code: string) => Promise<void>
  nowMs?: () => number
}

/** A person whose account is managed by the provider itself. */
export interface ManagedIdentity extends ExternalIdentity {
  active: boolean
}

/** A subject that is linked to an account here. */
export interface LinkedIdentity {
  provider: string
  subject: string
  user: string
  /** When the provider last reported this subject, ISO 8601. */
  lastAt: string
  /** Whether the account is disabled, by anyone, or missing. */
  isDisabled: boolean
  /** Whether this provider disabled the account. */
  isDeactivated: boolean
}

interface ManagedUpdate extends IdentityUpdate {
  /** Groups that the provider had assigned before. */
  before: string[]
}

const MAX_SUBJECT_CHARACTERS = 512

export class Federation {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #identities: Identities
  readonly #directory: Directory
  readonly #sessions: Sessions
  readonly #admission: (provider: string) => Admission
  readonly #provisioned: NonNullable<FederationOptions['provisioned']>
  readonly #onUnknownGroups: FederationOptions['onUnknownGroups']
  readonly #nowMs: () => number

  constructor(options: FederationOptions) {
    const { pool, directory, sessions, admission, provisioned = nobody, nowMs = Date.now } = options
    this.#pool = pool
    this.#identities = new Identities(pool, nowMs)
    this.#directory = directory
    this.#sessions = sessions
    this.#admission = admission
    this.#provisioned = provisioned
    this.#onUnknownGroups = options.onUnknownGroups
    this.#nowMs = nowMs
  }

  /** Returns the account of a user whom the provider has just authenticated, with updated data. Throws `forbidden`. */
  admit(identity: ExternalIdentity): Promise<UserRecord> {
    checkSubject(identity.subject)
    return this.#directory.turn.run(async () => {
      const admission = this.#admission(identity.provider)
      const row = await this.#identities.get(identity.provider, identity.subject)
      const refusal = await this.#refuseByGroups(identity, admission, row)
      if (refusal) throw refusal
      const known = row && this.#directory.user(row.user_name)
      const made =
        known ??
        (await this.#provisionedAccount(identity)) ??
        (await this.#importedAccount(identity)) ??
        (await this.#accountByEmail(identity, admission))
      const before = made ?? this.#newRecord(identity, row, admission)
      if (before.disabled) throw refused('The account is disabled')
      return this.#update(identity, admission, before, row?.groups ?? [])
    })
  }

  /** Updates an account without a log-in and never creates one. Returns undefined if there is no account that may log in. */
  updateExisting(identity: ExternalIdentity): Promise<UserRecord | undefined> {
    return this.#directory.turn.run(async () => {
      const row = await this.#identities.get(identity.provider, identity.subject)
      const before = row && this.#directory.user(row.user_name)
      const admission = this.#admission(identity.provider)
      if ((await this.#refuseByGroups(identity, admission, row)) || !before || before.disabled) return undefined
      return this.#update(identity, admission, before, row.groups)
    })
  }

  /**
   * Applies a provider's data about some of its people in one commit, including whether they are active. People who are no
   * longer active lose all sessions and tokens. With `makes`, active people without an account get one. Throws `forbidden` for
   * names that are taken, and `conflict` for the last administrator. Call it inside `directory.turn`.
   */
  async updateManaged(people: readonly ManagedIdentity[], makes: boolean): Promise<void> {
    const [first] = people
    if (!first) return
    const { provider } = first
    const admission = this.#admission(provider)
    const rows = await this.#identities.getAll(
      provider,
      people.map(({ subject }) => subject),
    )
    const administrators = this.#administrators()
    const steps: Step[] = []
    const kept: ManagedUpdate[] = []
    for (const identity of people) {
      const row = rows.get(identity.subject)
      const known = row ? this.#directory.user(row.user_name) : await this.#importedAccount(identity)
      if (!known && !(makes && identity.active)) continue
      const before = known ?? this.#newRecord(identity, row, admission)
      const given = row?.groups ?? []
      const { record, groups } = updatedAccount(identity, admission, before, given, administrators)
      const { disabled, deactivated } = updatedActivity(before, identity.active, row?.deactivated ?? false)
      if (disabled && !before.disabled) {
        refuseLastAdministrator(before, administrators)
        await this.#sessions.closeAll(before.name)
        steps.push(...this.#directory.tokensOf(before.name).map(({ id }) => dropToken(id)))
      }
      const next = { ...record, disabled }
      if (!known) await this.#pool.query('delete from password where user_name = $1', [next.name])
      if (!known || !isSameUser(known, next)) steps.push(userStep(next))
      kept.push({ subject: identity.subject, user: next.name, before: given, groups, deactivated })
    }
    // Until the commit succeeds, both old and new groups are recorded. After a crash in between, the provider can still remove
    // them.
    await this.#identities.putAll(
      provider,
      kept.map((one) => ({ ...one, groups: [...new Set([...one.before, ...one.groups])] })),
    )
    if (steps.length > 0) await this.#directory.commit(steps, actor(provider))
    await this.#identities.putAll(provider, kept)
  }

  /**
   * Changes the id of a subject. Returns false if the subject is unknown or the new id is taken. Call it inside
   * `directory.turn`.
   */
  rename(provider: string, subject: string, to: string): Promise<boolean> {
    return this.#identities.rename(provider, subject, to)
  }

  /** The provider's own account, which logs in only with tokens. */
  providerAccount(provider: string, by: string): Promise<UserRecord> {
    return this.#directory.turn.run(async () => {
      const name = actor(provider)
      const known = this.#directory.user(name)
      if (known) return known
      const record = this.#blank(name)
      await this.#directory.commit([userStep(record)], by)
      return record
    })
  }

  /**
   * Disables the account of someone who has left the provider, and ends their sessions and tokens. Throws `conflict` for the
   * last administrator.
   */
  deactivate(provider: string, subject: string): Promise<void> {
    return this.#directory.turn.run(async () => {
      const row = await this.#identities.get(provider, subject)
      const before = row && this.#directory.user(row.user_name)
      if (!before || before.disabled) return
      refuseLastAdministrator(before, this.#administrators())
      const ended = await this.#sessions.closeAll(before.name)
      await this.#directory.commit([userStep({ ...before, disabled: true }), ...ended], actor(provider))
      await this.#identities.setDeactivated(provider, subject, true)
    })
  }

  /** Enables the account again, if this provider disabled it. */
  reactivate(provider: string, subject: string): Promise<void> {
    return this.#directory.turn.run(async () => {
      const row = await this.#identities.get(provider, subject)
      const before = row?.deactivated ? this.#directory.user(row.user_name) : undefined
      if (!before) return
      if (before.disabled) await this.#directory.commit([userStep({ ...before, disabled: false })], actor(provider))
      await this.#identities.setDeactivated(provider, subject, false)
    })
  }

  /** The name of the account that belongs to a subject. */
  async accountOf(provider: string, subject: string): Promise<string | undefined> {
    return (await this.#identities.get(provider, subject))?.user_name
  }

  /** Links a subject to an account. For administrators. */
  link(provider: string, subject: string, user: string): Promise<void> {
    return this.#directory.turn.run(() => this.attach(provider, subject, user))
  }

  /**
   * Unlinks a subject. The account stays, but loses the groups that the provider assigned. Returns false for an unknown
   * subject.
   */
  unlink(provider: string, subject: string, by: string): Promise<boolean> {
    return this.#directory.turn.run(() => this.detach(provider, subject, by))
  }

  /** Like `link`. Call it inside `directory.turn`. */
  async attach(provider: string, subject: string, user: string): Promise<void> {
    checkSubject(subject)
    const account = this.#directory.user(user)
    if (!account) throw new RegistryError('missing', `There is no user ${user}`)
    if (isService(account))
      throw new RegistryError('invalid', `${user} is a service account, which logs in only with tokens`)
    const row = await this.#identities.get(provider, subject)
    if (row && row.user_name !== user)
      throw new RegistryError('conflict', `This subject of ${provider} is already linked to ${row.user_name}`)
    await this.#identities.put(provider, subject, user, row?.groups ?? [])
  }

  /** Like `unlink`. Call it inside `directory.turn`. */
  async detach(provider: string, subject: string, by: string): Promise<boolean> {
    const row = await this.#identities.get(provider, subject)
    if (!row) return false
    await this.#removeGroups([row], by)
    await this.#identities.remove(provider, subject)
    return true
  }

  /**
   * Removes all data of a provider that is being deleted. Its users' accounts stay, without the groups that it assigned; its
   * own account is removed.
   */
  forget(provider: string, by: string): Promise<void> {
    return this.#directory.turn.run(async () => {
      await this.#removeGroups(await this.#identities.ofProvider(provider), by)
      const own = this.#directory.user(actor(provider))
      if (own) await this.#directory.commit(dropUsers(this.#directory, [own.name]), by)
      await this.#identities.removeAll(provider)
    })
  }

  /**
   * Throws `conflict` if no administrator could log in without this provider. `others`: the remaining providers through which
   * people log in.
   */
  async refuseLockout(provider: string, others: readonly string[]): Promise<void> {
    const { rows } = await this.#pool.query<{ uses: boolean; needs: boolean }>(
      `select exists (select from identity i where i.user_name = a.name and i.provider = $2) as uses,
         not exists (select from password p where p.user_name = a.name)
         and not exists (select from identity i where i.user_name = a.name and i.provider = any ($3)) as needs
       from unnest($1::text[]) a (name)`,
      [[...this.#administrators()], provider, others],
    )
    if (rows.some(({ uses }) => uses) && rows.every(({ needs }) => needs))
      throw new RegistryError('conflict', 'No administrator could log in any more; give one of them a password first', {
        code: 'last_administrator',
      })
  }

  async linked(provider: string): Promise<LinkedIdentity[]> {
    const rows = await this.#identities.ofProvider(provider)
    return rows.map((row) => ({
      provider,
      subject: row.subject,
      user: row.user_name,
      lastAt: row.last_at.toISOString(),
      isDisabled: this.#directory.user(row.user_name)?.disabled ?? true,
      isDeactivated: row.deactivated,
    }))
  }

  /** Returns the refusal if the user's groups allow no log-in. The account then loses its sessions, and the rights that are not confirmed. */
  async #refuseByGroups(
    identity: ExternalIdentity,
    admission: Admission,
    row: IdentityRow | undefined,
  ): Promise<RegistryError | undefined> {
    const unknown = whyGroupsUnknown(identity, admission)
    if (!unknown && isAdmitted(identity, admission)) return undefined
    const refusal = unknown ?? refused('None of your groups may log in here')
    const before = row && this.#directory.user(row.user_name)
    if (!before) return refusal
    const { provider, subject } = identity
    const confirmed = unknown ? { ...identity, groups: [] } : identity
    const administrators = this.#administrators()
    const { record, groups } = narrowedAccount(
      confirmed,
      admission,
      before,
      row.groups,
      administrators,
      this.#directory,
    )
    const ended = await this.#sessions.closeAll(before.name)
    const steps = isSameUser(before, record) ? ended : [userStep(record), ...ended]
    if (steps.length === 0) return refusal
    // The account is changed first: a group that only the account still had would count as a local one, and stay for ever.
    await this.#directory.commit(steps, actor(provider))
    await this.#identities.put(provider, subject, before.name, groups)
    if (unknown) await this.#onUnknownGroups?.(provider, record, unknown.code)
    return refusal
  }

  async #provisionedAccount(identity: ExternalIdentity): Promise<UserRecord | undefined> {
    const name = await this.#provisioned(identity)
    const user = name === undefined ? undefined : this.#directory.user(name)
    return user && !isService(user) ? user : undefined
  }

  /** The account that an import has prepared for this provider's user of that name, if nobody has it yet. */
  async #importedAccount({ provider, name }: ExternalIdentity): Promise<UserRecord | undefined> {
    const user = this.#directory.user(name.toLowerCase())
    if (user?.imported?.provider !== provider || user.imported.name.toLowerCase() !== user.name) return undefined
    return (await this.#identities.hasAny(user.name)) ? undefined : user
  }

  /**
   * Links only accounts without any external identity, whose address an administrator entered. Addresses that come from
   * providers prove nothing.
   */
  async #accountByEmail(
    { email, emailVerified }: ExternalIdentity,
    { link_by_email }: Admission,
  ): Promise<UserRecord | undefined> {
    if (!link_by_email || !emailVerified || email === '') return undefined
    const [same, ...others] = this.#directory
      .all('user')
      .filter((user) => user.email.toLowerCase() === email.toLowerCase())
    if (!same || others.length > 0 || same.admin || isService(same)) return undefined
    return (await this.#identities.hasAny(same.name)) ? undefined : same
  }

  /** Builds the record of a new account. If a row exists without an account, an earlier creation was interrupted. */
  #newRecord(identity: ExternalIdentity, row: IdentityRow | undefined, { create_accounts }: Admission): UserRecord {
    if (!create_accounts) throw refused('There is no account for you here; ask an administrator')
    const name = row?.user_name ?? accountName(identity.name)
    if (this.#directory.user(name))
      throw refused(`The name ${name} is taken by another account; an administrator can link yours to it`, 'name_taken')
    return this.#blank(name)
  }

  #blank(name: string): UserRecord {
    const createdAt = new Date(this.#nowMs()).toISOString()
    return { id: name, name, email: '', admin: false, disabled: false, groups: [], createdAt }
  }

  /** Updates the record with the provider's data. `given`: groups that the provider has assigned so far. */
  async #update(
    identity: ExternalIdentity,
    admission: Admission,
    before: UserRecord,
    given: string[],
  ): Promise<UserRecord> {
    const { record, groups } = updatedAccount(identity, admission, before, given, this.#administrators())
    const known = this.#directory.user(before.name)
    if (!known) await this.#pool.query('delete from password where user_name = $1', [record.name])
    const { provider, subject } = identity
    // The identity is stored first: an account without an identity would belong to someone else whose name is taken. It keeps the old
    // groups until the commit has succeeded, because they would otherwise count as local ones.
    const both = [...new Set([...given, ...groups])]
    await this.#identities.put(provider, subject, record.name, both)
    if (!known || !isSameUser(known, record)) await this.#directory.commit([userStep(record)], actor(provider))
    if (both.length > groups.length) await this.#identities.put(provider, subject, record.name, groups)
    return this.#directory.user(record.name) ?? record
  }

  async #removeGroups(rows: IdentityRow[], by: string): Promise<void> {
    const steps = rows.flatMap(({ user_name, groups }) => {
      const user = this.#directory.user(user_name)
      if (!user || groups.length === 0) return []
      return [userStep({ ...user, groups: user.groups.filter((group) => !groups.includes(group)) })]
    })
    if (steps.length > 0) await this.#directory.commit(steps, by)
  }

  #administrators(): Set<string> {
    const administrators = this.#directory.all('user').filter((user) => user.admin && !user.disabled)
    return new Set(administrators.map(({ name }) => name))
  }
}

async function nobody(): Promise<undefined> {}

function checkSubject(subject: string): void {
  if (subject === '' || subject.length > MAX_SUBJECT_CHARACTERS || /\p{Cc}/u.test(subject))
    throw refused('The provider does not say who you are')
}

function userStep(record: UserRecord): Step {
  return { kind: 'access', subject: 'user', id: record.name, record }
}

/** The name used in the log. It cannot clash with a user, because user names contain no colon. */
function actor(provider: string): string {
  return PROVIDER_PRINCIPAL + provider
}

function refused(sentence: string, code = 'not_admitted'): RegistryError {
  return new RegistryError('forbidden', sentence, { code })
}
