/**
 * Sends warnings when an advisory blocks a version that is in use. Images, packages and dependents in local repositories get the event
 * `version.affected`, which reaches webhooks and subscriptions. Users get a mail if their download was recorded, or if a lock file of theirs
 * or of their project names the version. Every version and every user is warned once per advisory; the table `warned_user` has the keys of
 * both. A crash may repeat a warning, but loses none.
 */

import { type AffectedNote, DEFAULT_POLICY } from '../../../protocol/contract/records/advisories.js'
import { type Advisory, isAtLeast } from '../../../protocol/contract/records/advisory.js'
import type { UserRecord } from '../../../protocol/contract/records/people.js'
import type { Format } from '../../../protocol/format/format.js'
import { labelOf } from '../../../protocol/format/reason.js'
import type { DownloadCount } from '../../../protocol/process/observe/tally.js'
import { accountKey, existedAt } from '../../../protocol/registry/access/ownership.js'
import type { AdvisoryLists } from '../../../protocol/registry/advisories/lists.js'
import { namesPackage } from '../../../protocol/registry/rules/minimum-age.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'
import type { MessageFailure, OutgoingMessage } from '../../integrations/messages/message.js'
import { type AffectedPackage, packagesAffectedBy } from './affected-packages.js'
import { BlockedPaths } from './blocked-paths.js'
import { latestDownloadsOf, pathsOf } from './download-stats.js'
import { ownsLockFile, projectOfLockFile } from './lock-file-rights.js'
import { countedScopes, type UseReportParts } from './report.js'
import { certainUses, type FoundUse, type FoundUses } from './uses.js'

export interface WarningParts
  extends Pick<UseReportParts, 'pool' | 'metadata' | 'gate' | 'downloadWays' | 'lockFiles'> {
  lists: AdvisoryLists
  formats: readonly Format[]
  ledger: Pick<Ledger, 'commit'>
  /** Returns the way to send a mail, or undefined while there is no mail server. */
  mail: () => ((to: string, message: OutgoingMessage) => Promise<MessageFailure | undefined>) | undefined
}

const MOST_USES = 20_000
const NOTES_PER_CHANGE = 100
/** With more new packages than this, the next run checks all packages instead of remembering the new ones. */
const MOST_KEYS = 100_000
const RETRY_MS = 600_000

export class UserWarnings {
  readonly #parts: WarningParts
  /** The keys of the packages that were added, or got new downloaders, since the last run. */
  readonly #added = new Set<string>()
  /** Identifies the advisories and the policy of the last full check. undefined: a full check is due. */
  #checkedWith: string | undefined
  #retryAtMs: number | undefined
  #blocked = new BlockedPaths()
  /** The malware advisories that name a package in the tables, by their ids, and the advisories that they were looked up in. */
  #malware = { advisories: new Map<string, Advisory>(), checkedWith: '' }

  constructor(parts: WarningParts) {
    this.#parts = parts
  }

  /** `isCurrent`: the newest advisories have been compared with the tables. */
  get malware(): { questions: { advisory: Advisory; packages: AffectedPackage[] }[]; isCurrent: boolean } {
    const { metadata, lists } = this.#parts
    if (metadata.accessAll('advisorySource').length === 0) return { questions: [], isCurrent: true }
    const { advisories, checkedWith } = this.#malware
    return {
      questions: [...advisories.values()].map((advisory) => ({ advisory, packages: this.#packagesOf(advisory) })),
      isCurrent: lists.behind === 0 && checkedWith === lists.digests().join(),
    }
  }

  markAdded(keys: readonly string[]): void {
    if (this.#checkedWith === undefined) return
    for (const key of keys) this.#added.add(key)
    if (this.#added.size > MOST_KEYS) this.#checkedWith = undefined
  }

  markDownloaded(counts: readonly DownloadCount[]): void {
    for (const { by, ...file } of counts) {
      const user = by && this.#parts.metadata.access('user', by.user)
      if (user && (by.atMs === undefined || existedAt(user, new Date(by.atMs))))
        this.markAdded(this.#blocked.newlyDownloaded(file, accountKey({ name: user.name, user })))
    }
  }

  /** Sends no query without advisories, or if nothing is new. */
  async notifyUsers(nowMs: number): Promise<void> {
    const { metadata, lists, pool } = this.#parts
    if (metadata.accessAll('advisorySource').length === 0 || lists.behind > 0) return
    const { blockFrom, ownNames } = metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY
    const fingerprint = JSON.stringify([lists.digests(), blockFrom, ownNames])
    const isFullCheck = fingerprint !== this.#checkedWith || nowMs >= (this.#retryAtMs ?? Number.POSITIVE_INFINITY)
    const [added, checkedWith] = [[...this.#added], lists.digests().join()]
    this.#added.clear()
    this.#checkedWith = fingerprint
    if (isFullCheck) {
      this.#retryAtMs = undefined
      this.#blocked = new BlockedPaths()
    }
    try {
      const all = { text: 'select key from ingredient union select key from lock_entry', ...LONG_QUERY }
      const keys = isFullCheck ? (await pool.query<{ key: string }>(all)).rows.map(({ key }) => key) : added
      const blocking = new Map<string, Advisory>()
      for (const key of keys) {
        if (pace.isDue) await pace.rest()
        for (const one of lists.about(key.slice(0, key.indexOf(' ')), key.slice(key.indexOf(' ') + 1)))
          if (isAtLeast(one.severity, blockFrom)) blocking.set(one.id, one)
      }
      const malware = [...blocking].filter(([, { severity }]) => severity === 'malware')
      this.#malware = {
        advisories: new Map([...(isFullCheck ? [] : this.#malware.advisories), ...malware]),
        checkedWith,
      }
      await this.#warn([...blocking.values()])
    } catch (error) {
      this.#retryAtMs = nowMs + RETRY_MS
      throw error
    }
  }

  /** An advisory about one of the company's own names is about a public package that took the name, not about the company's package. */
  #packagesOf(advisory: Advisory): AffectedPackage[] {
    const { metadata, formats } = this.#parts
    const { ownNames } = metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY
    return packagesAffectedBy([advisory], formats).filter(
      ({ name, format }) => !ownNames.some((glob) => namesPackage(glob, name, format.grammar ?? {})),
    )
  }

  async #warn(advisories: readonly Advisory[]): Promise<void> {
    const { metadata } = this.#parts
    const records = metadata.repositories().filter(({ type }) => type !== 'virtual')
    const visibility = {
      repositories: records.map((record) => ({ record, isWhole: true })),
      seesFile: () => true,
      seesLockFile: () => true,
    }
    const mails = new Map<UserRecord, { advisory: Advisory; usage: string }[]>()
    for (const advisory of advisories) {
      const question = { packages: this.#packagesOf(advisory), advisories: [advisory] }
      const usages = new Map<UserRecord, string>()
      for await (const found of certainUses(this.#parts, question, visibility, MOST_USES)) {
        const versions = found.containing ?? found.dependents
        if (versions) await this.#recordFindings(advisory, versions)
        else if (this.#parts.mail()) for (const [user, usage] of await this.#usersToWarn(found)) usages.set(user, usage)
      }
      const warned = await this.#alreadyWarned(advisory, [...usages.keys()].map(userKey))
      for (const [user, usage] of usages)
        if (!warned.has(userKey(user))) mails.set(user, [...(mails.get(user) ?? []), { advisory, usage }])
    }
    await this.#mail(mails)
  }

  async #recordFindings(advisory: Advisory, uses: readonly FoundUse[]): Promise<void> {
    const { id, severity, summary } = advisory
    const keyOf = ({ scope, details }: FoundUse) => sha256(`${scope} ${labelOf(details.shown)}`)
    const local = new Map(uses.filter((use) => use.repository.type === 'local').map((use) => [keyOf(use), use]))
    const warned = await this.#alreadyWarned(advisory, [...local.keys()])
    const pending = [...local].flatMap(([key, use]) => (warned.has(key) ? [] : use))
    for (const scope of new Set(pending.map((use) => use.scope))) {
      const own = pending.filter((use) => use.scope === scope)
      for (let at = 0; at < own.length; at += NOTES_PER_CHANGE) {
        const page = own.slice(at, at + NOTES_PER_CHANGE)
        const findings = page.map(
          ({ details, affected }): AffectedNote => ({
            ...details.shown,
            advisories: [{ id, severity, summary }],
            isBlocked: false,
            through: affected.name,
          }),
        )
        const step = { kind: 'access', subject: 'finding', id: '', record: null, findings } as const
        await this.#parts.ledger.commit({ scope, steps: [step], by: 'advisories' })
        await this.#recordWarned(id, page.map(keyOf))
      }
    }
  }

  /** The users who can be reached by mail, each with a sentence that says how they use the affected version. */
  async #usersToWarn({ stored = [], lockFiles = [] }: Partial<FoundUses>): Promise<Map<UserRecord, string>> {
    const { pool, metadata, gate } = this.#parts
    const reachable = metadata.accessAll('user').filter(({ email, disabled }) => email !== '' && !disabled)
    const users = new Map(reachable.map((user) => [user.name, user]))
    const usages = new Map<UserRecord, string>()
    // The paths are noted first, so that each download is either found below or marked later.
    for (const { path, version } of await pathsOf(pool, stored)) {
      const use = stored[version]
      if (use) this.#blocked.add(path, use.key)
    }
    const scopesOf = await countedScopes(this.#parts, undefined)
    for (const { user: name, version, lastAt } of await latestDownloadsOf(pool, stored, scopesOf)) {
      const [user, use] = [users.get(name), stored[version]]
      if (user && use && existedAt(user, lastAt)) usages.set(user, `You downloaded ${labelOf(use.details.shown)}`)
    }
    for (const file of lockFiles) {
      const { scope, name, affected, version } = file
      const members = projectOfLockFile(metadata, file)?.members ?? []
      const isMember = (user: UserRecord) =>
        members.some((one) => (one.kind === 'user' ? one.name === user.name : user.groups.includes(one.name)))
      const record = metadata.scope(scope)
      for (const user of reachable.filter((one) => ownsLockFile(one, file) || isMember(one)))
        if (record && gate.sees({ name: user.name, user, token: undefined }, record))
          usages.set(user, `The lock file ${name} names ${affected.name}@${version}`)
    }
    return usages
  }

  /** A mail that fails does not stop the others. The first failure is thrown at the end, so that the run is retried. */
  async #mail(mails: ReadonlyMap<UserRecord, { advisory: Advisory; usage: string }[]>): Promise<void> {
    let failure: MessageFailure | undefined
    const send = this.#parts.mail()
    if (!send) return
    for (const [user, pending] of mails) {
      const failed = await send(user.email, {
        id: sha256(JSON.stringify([userKey(user), pending.map(({ advisory }) => advisory.id)])),
        title: 'Versions that you use have turned bad',
        lines: (mark) =>
          pending.slice(0, NOTES_PER_CHANGE).map(({ advisory: { id, severity }, usage }) => ({
            text: `${mark(usage)}, which is affected by ${mark(id)} (${severity})`,
            page: `/admin/who-uses?q=${encodeURIComponent(id)}`,
          })),
        causes: [],
      })
      failure ??= failed
      if (!failed) for (const { advisory } of pending) await this.#recordWarned(advisory.id, [userKey(user)])
    }
    if (failure) throw new RegistryError('unavailable', failure.error)
  }

  async #alreadyWarned({ id }: Advisory, keys: string[]): Promise<Set<string>> {
    if (keys.length === 0) return new Set()
    const { rows } = await this.#parts.pool.query<{ user_key: string }>(
      `select user_key from unnest($2::text[]) as k cross join lateral (
         select user_key from warned_user where advisory = $1 and user_key = k offset 0) as found`,
      [id, keys],
    )
    return new Set(rows.map((row) => row.user_key))
  }

  async #recordWarned(advisory: string, keys: string[]): Promise<void> {
    await this.#parts.pool.query('insert into warned_user select $1, unnest($2::text[]) on conflict do nothing', [
      advisory,
      keys,
    ])
  }
}

function userKey(user: UserRecord): string {
  return sha256(accountKey({ name: user.name, user }))
}
