/**
 * The rows of repositories, read at the primary for as long as this node has not loaded its own (news/loading.ts). Everything above the rows is
 * the same as at any node: the gate, the rules, the documents, the counts, and files that come from peers and are verified.
 *
 * A row is never older than the changes that this node has applied. If it is newer, the read waits until the node has applied the
 * changes of its repository and of the fleet, so that stamps, rights and rules keep up with the rows. If the primary does not answer, a read
 * throws `unavailable`, and is never taken for a missing package. Answers are remembered until their repository changes.
 */
import { setImmediate } from 'node:timers/promises'
import { LRUCache } from 'lru-cache'
import type { z } from 'zod'
import { decodeRows } from '../../protocol/contract/log/baseline.js'
import { Frontier } from '../../protocol/contract/log/merkle.js'
import type { Digest, ScopedPath, StoredBlob } from '../../protocol/contract/records/files.js'
import { type RowKey, type RowScan, rowKey, type Table, type Tables } from '../../protocol/contract/records/rows.js'
import {
  ASK_AGAIN,
  fleetStartShape,
  MAX_QUESTIONS,
  MAX_REPLY_BYTES,
  openReply,
  type RowPage,
  type RowQuestion,
  rowsStatementShape,
} from '../../protocol/contract/wire/borrowed-rows.js'
import type { FileQuestion, FindFiles } from '../../protocol/rest/api/search.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import type { LinkRequest, PrimaryLink } from '../link/link.js'
import type { RepositoryRows } from './records.js'
import type { Replica } from './replica.js'

export interface BorrowedRowsParts {
  fleet: string
  link: Pick<PrimaryLink, 'request'>
  /** A function, because the replica is opened with these rows. */
  replica: () => Pick<Replica, 'head' | 'logTime' | 'keys' | 'state' | 'reached' | 'receive' | 'borrow'>
}

interface WaitingQuestion {
  json: string
  resolve(answer: string): void
  reject(error: unknown): void
}

const REMEMBERED_CHARACTERS = 8 * 1024 * 1024
/** Requests that are under way. Questions that come meanwhile share the next one. */
const AT_ONCE = 8
const DEADLINE_MS = 30_000
const SEARCH_MS = 5000
const APPLIED_MS = 10_000

export class BorrowedRows implements RepositoryRows {
  readonly #parts: BorrowedRowsParts
  /** The keys of both are a revision of the repository and a question. */
  readonly #answers = new LRUCache<string, string>({
    maxSize: REMEMBERED_CHARACTERS,
    sizeCalculation: (answer, key) => answer.length + key.length,
  })
  readonly #asked = new Map<string, Promise<string>>()
  readonly #waiting: WaitingQuestion[] = []
  #running = 0
  #askedMs = Number.NEGATIVE_INFINITY

  constructor(parts: BorrowedRowsParts) {
    this.#parts = parts
  }

  /** Moves the replica to the end of the log with the rows of the fleet alone. Throws `missing` if the primary is too old for that. */
  async begin(signal: AbortSignal): Promise<void> {
    const replica = this.#parts.replica()
    const { statement, rest } = await this.#request('GET', 'start', fleetStartShape, {
      signal: deadline(DEADLINE_MS, signal),
    })
    await replica.receive([], statement.note)
    const start = { epoch: statement.epoch, frontier: Frontier.fromJSON(statement.frontier) }
    await replica.borrow(start, decodeRows(singleChunk(rest)))
  }

  /** True if the primary had to be asked within the last second. */
  get isInDemand(): boolean {
    return performance.now() - this.#askedMs < 1000
  }

  /** Releases the memory of the answers. */
  forget(): void {
    this.#answers.clear()
  }

  async get<T extends Table>({ table, scope, name, sub }: RowKey<T>): Promise<Tables[T] | undefined> {
    return (await this.#about<Tables[T] | null>({ kind: 'row', table, scope, name, sub })) ?? undefined
  }

  async *scan<T extends Table>(
    table: T,
    scope: string,
    { name, prefix, after, anyCase }: RowScan,
  ): AsyncIterable<{ key: RowKey<T>; value: Tables[T] }> {
    // Callers pass their own page requests as scans, with further fields. JSON leaves out those that are undefined.
    const scan = { name, prefix, after, anyCase } as RowScan
    for (let beyond: { name: string; sub: string } | undefined; ;) {
      const { rows, isLast } = await this.#about<RowPage<Tables[T]>>({ kind: 'scan', table, scope, scan, beyond })
      for (const [name, sub, value] of rows) {
        if (beyond && beyond.name !== name) scan.after = beyond.name
        beyond = { name, sub }
        yield { key: rowKey(table, scope, name, sub), value }
      }
      if (isLast) return
    }
  }

  async held(scope: string, digest: Digest): Promise<StoredBlob | undefined> {
    return (await this.#about<StoredBlob | null>({ kind: 'blob', scope, digest })) ?? undefined
  }

  async holders(digest: Digest): Promise<ScopedPath[]> {
    const question: RowQuestion = { kind: 'holders', digest }
    return JSON.parse(await this.#ask(JSON.stringify(question))) as ScopedPath[]
  }

  /** Asks the primary's indexes, also after this node has loaded its rows. undefined: the primary is away, slow or too old for that. */
  async findFiles({ repositories, ...question }: FileQuestion): ReturnType<FindFiles> {
    const asked = { kind: 'files', ...question, repositories: repositories.map(({ scope, type }) => ({ scope, type })) }
    const body = JSON.stringify([asked])
    const options = { body, signal: deadline(SEARCH_MS) }
    const reply = await this.#request('POST', 'rows', rowsStatementShape, options).catch(() => undefined)
    // The caller looks each file up in its own rows, so it does not matter how far the primary is ahead.
    const [answer] = reply?.statement.questions === sha256(Buffer.from(body)) ? linesOf(reply.rest) : []
    return answer ? (JSON.parse(answer) as ScopedPath[]) : undefined
  }

  /** Each reader gets objects of its own. */
  async #about<Answer>(question: Extract<RowQuestion, { scope: string }>): Promise<Answer> {
    const json = JSON.stringify(question)
    const key = `${this.#parts.replica().state.revision(question.scope)} ${json}`
    return JSON.parse(this.#answers.get(key) ?? (await (this.#asked.get(key) ?? this.#learn(key, json)))) as Answer
  }

  async #learn(key: string, json: string): Promise<string> {
    const asked = this.#ask(json)
    this.#asked.set(key, asked)
    try {
      const answer = await asked
      this.#answers.set(key, answer)
      return answer
    } finally {
      this.#asked.delete(key)
    }
  }

  #ask(json: string): Promise<string> {
    this.#askedMs = performance.now()
    return new Promise((resolve, reject) => {
      this.#waiting.push({ json, resolve, reject })
      const isFirstOfRequest = this.#waiting.length % MAX_QUESTIONS === 1
      if (isFirstOfRequest && this.#running < AT_ONCE) void this.#run()
    })
  }

  /** Never rejects: errors go to the waiting questions. */
  async #run(): Promise<void> {
    this.#running++
    // All requests that are served in this turn of the event loop add their questions first.
    await setImmediate()
    while (this.#waiting.length > 0) {
      const taken = this.#waiting.splice(0, MAX_QUESTIONS)
      try {
        const answers = await this.#exchange(`[${taken.map(({ json }) => json).join(',')}]`)
        for (const [at, question] of taken.entries()) {
          const answer = answers[at]
          if (answer === ASK_AGAIN) this.#waiting.push(question)
          else if (answer === undefined) question.reject(notBorrowed())
          else question.resolve(answer)
        }
      } catch (cause) {
        for (const { reject } of taken) reject(notBorrowed(cause))
      }
    }
    this.#running--
  }

  async #exchange(body: string): Promise<string[]> {
    const replica = this.#parts.replica()
    const { epoch, number } = replica.head
    const { statement, rest } = await this.#request('POST', 'rows', rowsStatementShape, {
      body,
      signal: deadline(DEADLINE_MS),
    })
    if (statement.questions !== sha256(Buffer.from(body)) || statement.epoch !== epoch || statement.number < number)
      throw new RegistryError('corrupt', 'These rows answer other questions, or are older than the log of this node')
    if (!(await replica.reached({ epoch, number: statement.newest }, APPLIED_MS)))
      throw new RegistryError('unavailable', 'The newest changes have not reached this node yet')
    return linesOf(rest)
  }

  async #request<Statement extends { fleet: string }>(
    method: string,
    verb: string,
    shape: z.ZodType<Statement>,
    options: LinkRequest,
  ): Promise<{ statement: Statement; rest: Buffer }> {
    const { fleet, link } = this.#parts
    const reply = await link.request(method, `/fleet/v1/${verb}`, options)
    if (reply.status !== 200) {
      await reply.body.dump()
      throw new RegistryError(reply.status === 404 ? 'missing' : 'unavailable', `The primary answered ${reply.status}`)
    }
    const bytes = await collect(reply.body, MAX_REPLY_BYTES)
    const { keys, logTime } = this.#parts.replica()
    return openReply(bytes, shape, { fleet, keys: keys.at(logTime) })
  }
}

/** Each line is decoded by itself, since a part of a string would keep the whole reply in memory. */
function linesOf(bytes: Buffer): string[] {
  const lines: string[] = []
  for (let start = 0, end = bytes.indexOf('\n'); end >= 0; start = end + 1, end = bytes.indexOf('\n', start))
    lines.push(bytes.toString('utf8', start, end))
  return lines
}

function notBorrowed(cause?: unknown): RegistryError {
  const sentence = 'This node does not have all records, and could not ask the primary: ask again, or ask another node'
  return new RegistryError('unavailable', sentence, { code: 'records_incomplete', retryAfter: 2, cause })
}
