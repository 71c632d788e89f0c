/**
 * The audit trail: who did what, and with which outcome. Rows are only ever added: the database itself refuses to change or
 * delete one, and each row is chained to the one before (audit-chain.ts). Entries recorded at the same time are appended in
 * one transaction. What happened to packages is added after the fact (audit-packages.ts), so rows are listed by their time.
 */
import pg from 'pg'
import { composed } from '../../../protocol/registry/catalogue/query.js'
import type { AuditEntry } from '../../../protocol/rest/api/serve.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { CHAIN_START, chainedText, type ExportedAuditRow } from './audit-chain.js'

export interface AuditRow extends AuditEntry {
  id: number
  /** ISO 8601. */
  at: string
}

/** `at`: when it happened, if not now. */
export type DatedEntry = AuditEntry & { at?: string }

/** Selects the rows that were read from the log. The index of migration 0036 repeats these words. */
export const IS_ABOUT_PACKAGE =
  "action in ('version.published', 'version.removed', 'version.restored', 'files.added', 'files.removed', 'tag.moved', 'version.held', 'version.released', 'version.rejected')"

export interface AuditFilter {
  who?: string | undefined
  action?: string | undefined
  /** Part of the subject or of the details, which name what was created. */
  subject?: string | undefined
  /** Only what happened to packages of this repository. */
  repository?: string | undefined
  /** Only what happened to the package with this name. */
  package?: string | undefined
  outcome?: string | undefined
  /** ISO 8601, inclusive. */
  since?: string | undefined
  /** ISO 8601, exclusive. */
  until?: string | undefined
}

export interface AuditPage extends AuditFilter {
  /** Selects rows older than this id. */
  before?: number | undefined
  limit: number
}

/** An entry that has been written to the trail. */
export type RecordedAuditRow = AuditEntry & { id: number; at: string /** Hexadecimal. */; hash: string }

export interface AuditOptions {
  nowMs?: () => number
  /** Called for each row once it is durable. Must not throw. */
  onRecorded?: (row: RecordedAuditRow) => void
}

interface Waiting {
  entries: (AuditEntry & { at: string })[]
  resolve: () => void
  reject: (error: unknown) => void
}

const MAX_CHARACTERS = 500
const MAX_BATCH = 200
const EXPORT_PAGE = 1000
/** How long somebody who reads the trail waits for what is still missing. After an upgrade, that may be years. */
const COMPLETION_MS = 2000
const COLUMNS = 'id, at, who, action, subject, outcome, request_id, remote, detail, hash'

interface Row {
  id: string
  at: Date
  who: string
  action: string
  subject: string
  outcome: string
  request_id: string
  remote: string
  detail: AuditEntry['detail']
  hash: Buffer | null
}

export class Audit {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #nowMs: () => number
  readonly #onRecorded: (row: RecordedAuditRow) => void
  readonly #waiting: Waiting[] = []
  #writing = false
  #complete: () => Promise<void> = async () => undefined

  constructor(pool: Pick<pg.Pool, 'query'>, { nowMs = Date.now, onRecorded = () => undefined }: AuditOptions = {}) {
    this.#pool = pool
    this.#nowMs = nowMs
    this.#onRecorded = onRecorded
  }

  /** Resolves once all entries are durable; none is without the others. Throws `unavailable`. */
  record(...entries: DatedEntry[]): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ entries: entries.map((entry) => this.#kept(entry)), resolve, reject })
      if (!this.#writing) void this.#write()
    })
  }

  /** `complete`: adds what the trail still lacks. It is called before the trail is read. */
  completeWith(complete: () => Promise<void>): void {
    this.#complete = complete
  }

  /** The last row of the chain. */
  async head(): Promise<{ id: number; hash: string }> {
    await this.#completed()
    const { rows } = await this.#pool.query<{ id: string; hash: Buffer }>('select id, hash from audit_head')
    return { id: Number(rows[0]?.id ?? 0), hash: rows[0]?.hash.toString('hex') ?? CHAIN_START }
  }

  /** All rows newer than `after`, oldest first, as one JSON document per line. */
  async *export(after: number): AsyncIterable<Uint8Array> {
    await this.#completed()
    let last = after
    let previous = await this.#hashBefore(after)
    for (;;) {
      const { rows } = await this.#pool.query<Row>(
        `select ${COLUMNS} from audit where id > $1 order by id limit ${EXPORT_PAGE}`,
        [last],
      )
      if (rows.length === 0) return
      let lines = ''
      for (const row of rows) {
        const exported = exportedRow(row, previous)
        lines += `${JSON.stringify(exported)}\n`
        if (exported.hash !== null) previous = exported.hash
        last = exported.id
      }
      yield Buffer.from(lines)
    }
  }

  /** Newest first. */
  async list({ before, limit, ...filter }: AuditPage): Promise<AuditRow[]> {
    await this.#completed()
    return this.#select(filter, { past: before, limit, order: 'desc' })
  }

  /**
   * Like `list`, but looks at no more than `most` rows of the trail. `end`: the oldest row that it looked at, if the page is not full and
   * older rows remain.
   */
  async listPart(
    { before, limit, ...filter }: AuditPage,
    most: number,
  ): Promise<{ rows: AuditRow[]; end: Pick<AuditRow, 'id' | 'at'> | undefined }> {
    await this.#completed()
    const older = before === undefined ? '' : `where (at, id) < (select at, id from audit where id = ${before})`
    const { rows: ends } = await this.#pool.query<Pick<Row, 'id' | 'at'>>(
      `select id, at from audit ${older} order by at desc, id desc offset $1 limit 2`,
      [most - 1],
    )
    const end = ends[0] && ends[1] && { id: Number(ends[0].id), at: ends[0].at.toISOString() }
    const rows = await this.#select(filter, { past: before, oldest: end?.id, limit, order: 'desc' })
    return { rows, end: rows.length < limit ? end : undefined }
  }

  /** All matching rows in pages, oldest first. */
  async *find(filter: AuditFilter): AsyncGenerator<AuditRow[], void, undefined> {
    await this.#completed()
    for (let past: number | undefined; ;) {
      const rows = await this.#select(filter, { past, limit: EXPORT_PAGE, order: 'asc' })
      const last = rows.at(-1)
      if (!last) return
      yield rows
      past = last.id
    }
  }

  /** `past`: id of the last row of the previous page. `oldest`: id of the oldest row to look at. */
  async #select(
    { who, action, subject, repository, package: name, outcome, since, until }: AuditFilter,
    {
      past,
      oldest,
      limit,
      order,
    }: { past: number | undefined; oldest?: number | undefined; limit: number; order: 'asc' | 'desc' },
  ): Promise<AuditRow[]> {
    // The values are part of the text, because the best index depends on how common each is. The pool plans without parameters.
    const literal = (value: string | number) => pg.escapeLiteral(bounded(String(value)))
    const conditions = ['true']
    const only = (value: string | number | undefined, condition: (value: string) => string) => {
      if (value !== undefined) conditions.push(condition(literal(value)))
    }
    only(who, (value) => `who = ${value}`)
    only(action, (value) => `action = ${value}`)
    only(outcome, (value) => `outcome = ${value}`)
    only(since, (value) => `at >= ${value}`)
    only(until, (value) => `at < ${value}`)
    only(repository, (value) => `${IS_ABOUT_PACKAGE} and detail ->> 'repository' = ${value}`)
    only(name || undefined, (value) => `${IS_ABOUT_PACKAGE} and detail ->> 'package' = ${value}`)
    // No index finds a part of a text, so this filter reads rows until the page is full.
    const isIn = (value: string) => `strpos(subject, ${value}) > 0 or strpos(detail::text, ${value}) > 0`
    if (subject)
      conditions.push(
        `(${[...new Set([subject, composed(subject)].flatMap(spellingsOf))]
          .map((one) => isIn(pg.escapeLiteral(one)))
          .join(' or ')})`,
      )
    const isNext = order === 'asc' ? '>' : '<'
    only(past, (value) => `(at, id) ${isNext} (select at, id from audit where id = ${value})`)
    only(oldest, (value) => `(at, id) >= (select at, id from audit where id = ${value})`)
    const { rows } = await this.#pool.query<Row>(
      `select ${COLUMNS} from audit where ${conditions.join(' and ')} order by at ${order}, id ${order} limit ${literal(limit)}`,
    )
    return rows.map(({ request_id, hash: _, ...row }) => ({
      ...row,
      id: Number(row.id),
      at: row.at.toISOString(),
      requestId: request_id,
    }))
  }

  async #completed(): Promise<void> {
    let timer: NodeJS.Timeout | undefined
    const late = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, COMPLETION_MS)
    })
    // A failure is reported where the trail is completed regularly.
    await Promise.race([late, this.#complete().catch(() => undefined)])
    clearTimeout(timer)
  }

  #kept({ detail, at, ...words }: DatedEntry): AuditEntry & { at: string } {
    const kept = Object.fromEntries(Object.entries(words).map(([name, word]) => [name, bounded(word)]))
    const time = new Date(at ?? this.#nowMs()).toISOString()
    return Object.assign(words, kept, { at: time, detail: boundedDetail(detail) })
  }

  async #write(): Promise<void> {
    this.#writing = true
    while (this.#waiting.length > 0) {
      const batch = this.#waiting.splice(0, MAX_BATCH)
      try {
        const rows = await this.#append(batch.flatMap(({ entries }) => entries))
        for (const each of batch) each.resolve()
        for (const row of rows) this.#onRecorded(row)
      } catch (cause) {
        const details = { cause, code: 'audit_unavailable' }
        const error = new RegistryError('unavailable', 'The audit trail cannot be written at the moment', details)
        for (const each of batch) each.reject(error)
      }
    }
    this.#writing = false
  }

  async #append(entries: (AuditEntry & { at: string })[]): Promise<RecordedAuditRow[]> {
    const column = (name: 'at' | 'who' | 'action' | 'subject' | 'outcome' | 'requestId' | 'remote') =>
      entries.map((entry) => entry[name])
    const { rows } = await this.#pool.query<{ row_id: string; row_hash: Buffer }>({
      name: 'audit_append',
      text: 'select * from audit_append($1, $2, $3, $4, $5, $6, $7, $8, $9)',
      values: [
        ...[column('at'), column('who'), column('action'), column('subject'), column('outcome')],
        ...[column('requestId'), column('remote')],
        entries.map(({ detail }) => JSON.stringify(detail)),
        entries.map(chainedText),
      ],
    })
    return rows.flatMap(({ row_id, row_hash }, i) => {
      const entry = entries[i]
      return entry ? [{ ...entry, id: Number(row_id), hash: row_hash.toString('hex') }] : []
    })
  }

  async #hashBefore(after: number): Promise<string> {
    const { rows } = await this.#pool.query<{ hash: Buffer }>(
      'select hash from audit where id <= $1 and hash is not null order by id desc limit 1',
      [after],
    )
    return rows[0]?.hash.toString('hex') ?? CHAIN_START
  }
}

function exportedRow({ id, at, who, hash, ...row }: Row, previous: string): ExportedAuditRow {
  const { action, subject, outcome, request_id, remote, detail } = row
  return {
    id: Number(id),
    at: at.toISOString(),
    username: who,
    action,
    subject,
    outcome,
    request_id,
    remote,
    detail,
    ...(hash === null ? { previous: null, hash: null } : { previous, hash: hash.toString('hex') }),
  }
}

/** Normalizes numbers to their JSON form, so that a row read back has the same bytes. */
function boundedDetail(detail: AuditEntry['detail']): AuditEntry['detail'] {
  const entries = Object.entries(detail).map(([name, value]) => [
    name,
    typeof value === 'string' ? bounded(value) : value,
  ])
  return JSON.parse(JSON.stringify(Object.fromEntries(entries))) as AuditEntry['detail']
}

/**
 * Shortens text that may come from a client, and removes what Postgres cannot store: NUL characters and unpaired surrogates.
 */
function bounded(text: string): string {
  return Buffer.from(text.replaceAll('\0', '').slice(0, MAX_CHARACTERS)).toString()
}

/** How a text may be written in a row: as it is, in JSON, in the path of a request, and a version as in `name@version`. */
function spellingsOf(text: string): string[] {
  const wanted = bounded(text)
  const path = wanted.split('/').map(encodeURIComponent)
  const json = JSON.stringify(wanted).slice(1, -1)
  return [...new Set([wanted, json, path.join('/'), path.join('%2F'), wanted.replace(/ (?=\S+$)/, '@')])]
}
