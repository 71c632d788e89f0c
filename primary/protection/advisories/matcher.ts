/**
 * Keeps track of which stored versions are affected by advisories. The matcher scans each repository once and then follows the log. After
 * an import it checks only the packages that the import names. Newly affected versions are written to the log before they are written to
 * the matcher's table, so a crash may repeat an event but never loses one. Blocking does not wait for the matcher
 * (protocol/registry/advisories/advisor.ts).
 */

import { setImmediate } from 'node:timers/promises'
import type pg from 'pg'
import { type AffectedNote, DEFAULT_POLICY } from '../../../protocol/contract/records/advisories.js'
import { isAtLeast } from '../../../protocol/contract/records/advisory.js'
import { keyText } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Advisor, AdvisoryFinding } from '../../../protocol/registry/advisories/advisor.js'
import type { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Follower } from '../../events/follower.js'
import type { LogReader } from '../../events/log-reader.js'
import type { ProjectionProgress } from '../../events/projection.js'
import { Holdings, type HoldingsParts, touchedBy } from './holdings.js'
import { type StoredSubject, SubjectTable } from './subject-table.js'

export interface MatcherParts extends HoldingsParts {
  pool: Pick<pg.Pool, 'query'>
  logReader: Pick<LogReader, 'project'>
  metadata: Metadata
  ledger: Pick<Ledger, 'commit'>
  known: KnownAdvisories
  formats: readonly Format[]
  ending: AbortSignal
}

/** Called with versions of one repository that have become affected, or more severely so. */
export type AffectedListener = (repository: RepositoryRecord, affected: readonly AffectedNote[]) => void

/** The changes that an import has made to the lists since the findings were computed for the basis `since`. */
export interface ListNews {
  since: string
  packages: ReadonlySet<string>
}

interface MatchNotes {
  /** The repositories that have been scanned completely. */
  scopes: string[]
  /** Identifies the lists and settings from which the findings were computed. */
  basis: string
}

interface Watched {
  record: RepositoryRecord
  advisor: Advisor
  holdings: Holdings
}

const GATHER_MS = 1000
const BY = 'advisories'
const NOTES_PER_CHANGE = 100
/** Limit for the advisories that one event names. */
const MOST_TOLD = 20
/** With more changed packages, it is faster to look at all versions. */
const MOST_PACKAGES = 20_000
const VERSIONS_AT_ONCE = 200

export class AdvisoryMatcher {
  readonly table: SubjectTable
  readonly follower: Follower
  readonly #parts: MatcherParts
  readonly #listeners = new Set<AffectedListener>()
  /** What the last import has changed. */
  #news: ListNews | undefined

  constructor(parts: MatcherParts) {
    this.#parts = parts
    this.table = new SubjectTable(parts.pool)
    this.follower = parts.logReader.project<MatchNotes>({
      name: 'advisories',
      version: 1,
      gatherMs: GATHER_MS,
      // The findings stay, so that a rebuild announces no version again.
      reset: async () => ({ scopes: [], basis: '' }),
      update: (progress) => this.#update(progress),
      isOff: ({ scopes }) => scopes.length === 0 && this.#watched().length === 0,
    })
  }

  /** Returns a function that removes the listener. */
  onAffected(listener: AffectedListener): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Identifies all inputs of the findings other than the versions themselves. */
  get basis(): string {
    const { ownNames, releases } = this.#parts.metadata.access('advisoryPolicy', 'policy') ?? DEFAULT_POLICY
    return sha256(JSON.stringify([this.#parts.known.lists.digests(), ownNames, releases]))
  }

  /**
   * Resolves when the findings are up to date with the versions and advisories. `change` runs first, while no other matching is running.
   */
  catchUp(change?: () => Promise<ListNews | undefined>): Promise<void> {
    return this.follower.inTurn(async (run) => {
      this.#news = await change?.()
      await run().finally(() => {
        this.#news = undefined
      })
    })
  }

  async #update(progress: ProjectionProgress<MatchNotes>): Promise<number | undefined> {
    const { metadata, known } = this.#parts
    if (known.lists.behind > 0) return GATHER_MS
    const watched = this.#watched()
    const [before, now] = [progress.notes, { scopes: watched.map(({ record }) => record.scope), basis: this.basis }]
    const wereRead = new Set(before.scopes)
    const read = new Map(watched.flatMap((one) => (wereRead.has(one.record.scope) ? [[one.record.scope, one]] : [])))
    let number = read.size === 0 ? metadata.head.number : progress.number
    const hasOtherScopes = before.scopes.join() !== now.scopes.join()
    if (hasOtherScopes) await this.table.deleteOthersThan(now.scopes)
    for await (const { changes, end } of read.size === 0 ? [] : progress.pages()) {
      for (const one of touchedBy(changes, read)) {
        const { held, gone } = await one.holdings.changed(changes)
        if (gone.length > 0) await this.table.delete(gone)
        if (held.length > 0) await this.#add(one, held)
      }
      number = end.number
    }
    const news = this.#news
    const isSmall = news?.since === before.basis && news.packages.size <= MOST_PACKAGES
    for (const one of watched)
      if (!read.has(one.record.scope)) await this.#readWhole(one)
      else if (before.basis !== now.basis) await this.#matchAgain(one, isSmall ? [...news.packages] : undefined)
    await progress.save(number, hasOtherScopes || before.basis !== now.basis ? { notes: now } : {})
    return undefined
  }

  #watched(): Watched[] {
    const { metadata, known, formats } = this.#parts
    if (metadata.accessAll('advisorySource').length === 0) return []
    return metadata.repositories().flatMap((record) => {
      const advisor = record.type === 'virtual' || record.snapshot ? undefined : known.advisor(record)
      const format = formats.find(({ name }) => name === record.format)
      return advisor && format ? { record, advisor, holdings: new Holdings(record, format, this.#parts) } : []
    })
  }

  /** After a restore, the table may have versions that the repository lacks. */
  async #readWhole(watched: Watched): Promise<void> {
    const seen = new Set<string>()
    for await (const page of watched.holdings.all()) {
      for (const held of page) seen.add(keyText(held))
      await this.#add(watched, page)
    }
    for await (const page of this.table.pages({ scopes: [watched.record.scope] }))
      await this.table.delete(page.filter((held) => !seen.has(keyText(held))))
    if (seen.size > MOST_PACKAGES) await this.table.analyze()
  }

  async #matchAgain(watched: Watched, packages: string[] | undefined): Promise<void> {
    for await (const page of this.table.pages({ scopes: [watched.record.scope], packages })) {
      const matched = await this.#match(watched, page)
      const differs = (held: StoredSubject, i: number) =>
        JSON.stringify(held.findings) !== JSON.stringify(page[i]?.findings)
      await this.table.put(watched.advisor.format, matched.filter(differs))
    }
  }

  async #add(watched: Watched, page: readonly StoredSubject[]): Promise<void> {
    const known = new Map((await this.table.affectedAmong(page)).map((held) => [keyText(held), held.findings]))
    const withKnown = page.map((held) => ({ ...held, findings: known.get(keyText(held)) ?? {} }))
    await this.table.put(watched.advisor.format, await this.#match(watched, withKnown))
  }

  /** Returns the versions with their present findings, after it has announced the new ones. */
  async #match({ record, advisor }: Watched, page: readonly StoredSubject[]): Promise<StoredSubject[]> {
    const matched: StoredSubject[] = []
    const notes = new Map<string, AffectedNote>()
    for (const held of page) {
      if (matched.length % VERSIONS_AT_ONCE === 0) await setImmediate(undefined, { signal: this.#parts.ending })
      const { shown } = held.subject
      const found = advisor.findingsOn(shown.package, held.subject)
      const told = found.filter((finding) => isNews(finding, held)).slice(0, MOST_TOLD)
      const advisories = told.map(({ advisory: { id, severity, summary } }) => ({ id, severity, summary }))
      if (told.length > 0)
        notes.set(keyText(shown), { ...shown, advisories, isBlocked: found.some(({ blocks }) => blocks) })
      const findings = found.map(({ advisory, isCertain }) => [
        advisory.id,
        isCertain ? advisory.severity : 'undecided',
      ])
      matched.push({ ...held, findings: Object.fromEntries(findings) })
    }
    if (notes.size > 0) await this.#announce(record, [...notes.values()])
    return matched
  }

  async #announce(record: RepositoryRecord, notes: readonly AffectedNote[]): Promise<void> {
    for (let at = 0; at < notes.length; at += NOTES_PER_CHANGE) {
      const findings = notes.slice(at, at + NOTES_PER_CHANGE)
      const step = { kind: 'access', subject: 'finding', id: '', record: null, findings } as const
      await this.#parts.ledger.commit({ scope: record.scope, steps: [step], by: BY })
    }
    for (const listener of this.#listeners) listener(record, notes)
  }
}

function isNews({ advisory: { id, severity }, isCertain }: AdvisoryFinding, { findings }: StoredSubject): boolean {
  const before = Object.hasOwn(findings, id) ? findings[id] : undefined
  return isCertain && (before === undefined || before === 'undecided' || !isAtLeast(before, severity))
}
