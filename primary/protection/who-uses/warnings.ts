/**
 * Tells those who use a version when an advisory blocks it. Images and dependents in local repositories get the event `version.affected`,
 * which reaches webhooks and subscriptions. Owners and projects of lock files, and people whose downloads are recorded, get a mail. Each is
 * told once of an advisory; a crash may repeat a message, and loses none.
 */
import { accountKey, existedAt } from '../../../protocol/access/ownership.js'
import { type Advisory, isAtLeast } from '../../../protocol/advisories/advisory.js'
import type { AdvisoryLists } from '../../../protocol/advisories/lists.js'
import { type AffectedNote, DEFAULT_POLICY } from '../../../protocol/advisories/records.js'
import { RegistryError } from '../../../protocol/errors.js'
import type { Format } from '../../../protocol/format.js'
import type { Ledger } from '../../../protocol/ledger.js'
import { pace } from '../../../protocol/reading/pace.js'
import type { UserRecord } from '../../../protocol/records/people.js'
import { namesPackage } from '../../../protocol/rules/cooldown.js'
import { labelOf } from '../../../protocol/rules/reason.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'
import type { MessageFailure, OutgoingMessage } from '../../integrations/messages/message.js'
import { suspectsOf } from './affected-packages.js'
import { downloadersOf } from './held-uses.js'
import { ownsLockFile, projectOfLockFile } from './lock-file-rights.js'
import { countedScopes, type UseReportParts } from './report.js'
import { type FoundUse, type FoundUsers, findUsers } from './users.js'

export interface WarningParts extends Pick<UseReportParts, 'pool' | 'metadata' | 'gate' | 'registry' | 'lockFiles'> {
  lists: AdvisoryLists
  formats: readonly Format[]
  ledger: Pick<Ledger, 'commit'>
  /** undefined: there is no mail server. */
  mail: ((to: string, message: OutgoingMessage) => Promise<MessageFailure | undefined>) | undefined
}

const MOST_USERS = 20_000
const NOTES_PER_CHANGE = 100
/** Beyond so many new names, all are looked at. */
const MOST_KEYS = 100_000
const RETRY_MS = 600_000

export class UserWarnings {
  readonly #parts: WarningParts
  /** Names that were added since the last run. */
  readonly #added = new Set<string>()
  /** Identifies the advisories and the policy with which all names were looked at. */
  #basis: string | undefined
  #retryAtMs: number | undefined

  constructor(parts: WarningParts) {
    this.#parts = parts
  }

  note(keys: readonly string[]): void {
    if (this.#basis === undefined) return
    for (const key of keys) this.#added.add(key)
    if (this.#added.size > MOST_KEYS) this.#basis = undefined
  }

  /** Sends no query without advisories, or if nothing is new. */
  async tell(nowMs: number): Promise<void> {
    const { metadata, lists, pool } = this.#parts
    if (metadata.accessAll('advisorySource').length === 0 || lists.behind > 0) return
    const { blockFrom, ownNames } = metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY
    const basis = JSON.stringify([lists.digests(), blockFrom, ownNames])
    const isWhole = basis !== this.#basis || nowMs >= (this.#retryAtMs ?? Number.POSITIVE_INFINITY)
    const added = [...this.#added]
    this.#added.clear()
    this.#basis = basis
    if (isWhole) this.#retryAtMs = undefined
    try {
      const all = { text: 'select key from ingredient union select key from lock_entry', ...LONG_QUERY }
      const keys = isWhole ? (await pool.query<{ key: string }>(all)).rows.map(({ key }) => key) : added
      const blocking = new Map<string, Advisory>()
      for (const key of keys) {
        if (pace.isDue) await pace.rest()
        for (const one of lists.about(key.slice(0, key.indexOf(' ')), key.slice(key.indexOf(' ') + 1)))
          if (isAtLeast(one.severity, blockFrom)) blocking.set(one.id, one)
      }
      await this.#warn([...blocking.values()], ownNames)
    } catch (error) {
      this.#retryAtMs = nowMs + RETRY_MS
      throw error
    }
  }

  async #warn(advisories: readonly Advisory[], ownNames: readonly string[]): Promise<void> {
    const { metadata, formats } = this.#parts
    const records = metadata.repositories().filter(({ type }) => type !== 'virtual')
    const sight = {
      repositories: records.map((record) => ({ record, isWhole: true })),
      seesFile: () => true,
      seesLockFile: () => true,
    }
    const mails = new Map<UserRecord, { advisory: Advisory; what: string }[]>()
    for (const advisory of advisories) {
      // Whoever uses one's own package does not use the malware that took its name.
      const suspects = suspectsOf([advisory], formats).filter(
        ({ name, format }) => !ownNames.some((glob) => namesPackage(glob, name, format.grammar ?? {})),
      )
      const found = await findUsers(this.#parts, { suspects, advisories: [advisory] }, sight, MOST_USERS)
      const told = await this.#told(advisory)
      await this.#announce(advisory, [...found.contains, ...found.needs], told)
      for (const [user, what] of this.#parts.mail ? await this.#people(found) : [])
        if (!told.has(personKey(user))) mails.set(user, [...(mails.get(user) ?? []), { advisory, what }])
    }
    await this.#mail(mails)
  }

  async #announce(advisory: Advisory, uses: readonly FoundUse[], told: ReadonlySet<string>): Promise<void> {
    const { id, severity, summary } = advisory
    const keyOf = ({ scope, details }: FoundUse) => sha256(`${scope} ${labelOf(details.shown)}`)
    const isNews = (use: FoundUse) => use.isCertain && use.repository.type === 'local' && !told.has(keyOf(use))
    const news = [...new Map(uses.filter(isNews).map((use) => [keyOf(use), use])).values()]
    for (const scope of new Set(news.map((use) => use.scope))) {
      const own = news.filter((use) => use.scope === scope)
      for (let at = 0; at < own.length; at += NOTES_PER_CHANGE) {
        const page = own.slice(at, at + NOTES_PER_CHANGE)
        const findings = page.map(
          ({ details, suspect }): AffectedNote => ({
            ...details.shown,
            advisories: [{ id, severity, summary }],
            isBlocked: false,
            through: suspect.name,
          }),
        )
        const step = { kind: 'access', subject: 'finding', id: '', record: null, findings } as const
        await this.#parts.ledger.commit({ scope, steps: [step], by: 'advisories' })
        await this.#noteTold(id, page.map(keyOf))
      }
    }
  }

  /** People with an address, and what each of them has to do with the version. */
  async #people({ is: held, lockFiles }: FoundUsers): Promise<Map<UserRecord, string>> {
    const { pool, metadata, gate } = this.#parts
    const reachable = metadata.accessAll('user').filter(({ email, disabled }) => email !== '' && !disabled)
    const users = new Map(reachable.map((user) => [user.name, user]))
    const people = new Map<UserRecord, string>()
    const certain = held.filter(({ isCertain }) => isCertain)
    const scopesOf = countedScopes(this.#parts, () => true)
    for (const { user: name, version, lastAt } of await downloadersOf(pool, certain, scopesOf, MOST_USERS)) {
      const [user, use] = [users.get(name), certain[version]]
      if (user && use && existedAt(user, lastAt)) people.set(user, `You downloaded ${labelOf(use.details.shown)}`)
    }
    for (const file of lockFiles.filter(({ isCertain }) => isCertain)) {
      const { scope, name, suspect, version } = file
      const members = projectOfLockFile(metadata, file)?.members ?? []
      const isMember = (user: UserRecord) =>
        members.some((one) => (one.kind === 'user' ? one.name === user.name : user.groups.includes(one.name)))
      const record = metadata.scope(scope)
      for (const user of reachable.filter((one) => ownsLockFile(one, file) || isMember(one)))
        if (record && gate.sees({ name: user.name, user, token: undefined }, record))
          people.set(user, `The lock file ${name} names ${suspect.name}@${version}`)
    }
    return people
  }

  /** One person's mailbox that is full keeps nobody else from being told. */
  async #mail(mails: ReadonlyMap<UserRecord, { advisory: Advisory; what: string }[]>): Promise<void> {
    let failure: MessageFailure | undefined
    for (const [user, news] of mails) {
      const failed = await this.#parts.mail?.(user.email, {
        id: sha256(JSON.stringify([personKey(user), news.map(({ advisory }) => advisory.id)])),
        title: 'Versions that you use have turned bad',
        lines: (mark) =>
          news.slice(0, NOTES_PER_CHANGE).map(({ advisory: { id, severity }, what }) => ({
            text: `${mark(what)}, which is affected by ${mark(id)} (${severity})`,
            page: `/admin/who-uses?q=${encodeURIComponent(id)}`,
          })),
        causes: [],
      })
      failure ??= failed
      if (!failed) for (const { advisory } of news) await this.#noteTold(advisory.id, [personKey(user)])
    }
    if (failure) throw new RegistryError('unavailable', failure.error)
  }

  async #told({ id }: Advisory): Promise<Set<string>> {
    const { rows } = await this.#parts.pool.query<{ user_key: string }>(
      'select user_key from warned_user where advisory = $1',
      [id],
    )
    return new Set(rows.map((row) => row.user_key))
  }

  async #noteTold(advisory: string, keys: string[]): Promise<void> {
    await this.#parts.pool.query('insert into warned_user select $1, unnest($2::text[]) on conflict do nothing', [
      advisory,
      keys,
    ])
  }
}

function personKey(user: UserRecord): string {
  return sha256(accountKey({ name: user.name, user }))
}
