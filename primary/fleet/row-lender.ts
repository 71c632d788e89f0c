/**
 * Answers nodes that do not have the rows of repositories (protocol/contract/wire/borrowed-rows.ts). A node gets only rows of the scopes that it may
 * see; other scopes look empty, as they do in its own replica. A reply has a limited size, whatever is asked.
 */
import type pg from 'pg'
import { FAR } from '../../protocol/contract/log/baseline.js'
import { FLEET, type Position } from '../../protocol/contract/records/changes.js'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import { compareKeys, type Rows, rowKey } from '../../protocol/contract/records/rows.js'
import { ASK_AGAIN, questionsShape, type RowQuestion, signReply } from '../../protocol/contract/wire/borrowed-rows.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { SerialQueue } from '../../protocol/runtime/turn.js'
import type { MetadataState } from '../../protocol/stores/metadata/state.js'
import { readFleetRows } from '../database/log/baselines.js'
import type { Signer } from '../database/log/signer.js'
import type { SigningKeys } from '../database/log/signing.js'
import { fileSearchIn } from '../database/postgres/file-search.js'
import { holdersIn } from '../database/postgres/holders.js'
import type { ScopeFilter } from './blobs.js'

export interface RowLenderParts {
  pool: pg.Pool
  rows: Rows
  metadata: Pick<MetadataState, 'head' | 'onChange' | 'onReplaced'>
  signing: SigningKeys
  signer: Pick<Signer, 'latest' | 'hurry' | 'onBatch'>
}

type FindBlob = (scope: string, digest: Digest) => Promise<StoredBlob | undefined>

/** The characters that a reply still has room for. The row that uses them up is sent whole. */
interface ReplyRoom {
  left: number
}

/** The rows of the fleet are read again when the log has grown by this much. A node replays fewer changes in a moment. */
const START_SERVES = 1000
const SIGNING_MS = 5000
const REPLY_CHARACTERS = 4 * 1024 * 1024
/** Rows in a page of a scan over several names. Its reader seldom wants more. */
const PAGE_ROWS = 500

export class RowLender {
  readonly #parts: RowLenderParts
  readonly #starting = new SerialQueue()
  #start: (Position & { key: Uint8Array; reply: Uint8Array }) | undefined
  /** The number of the newest change of each scope. The scopes that are missing have had none after `#since`. */
  readonly #newest = new Map<string, number>()
  #since: number

  constructor(parts: RowLenderParts) {
    const { metadata } = parts
    this.#parts = parts
    this.#since = metadata.head.number
    metadata.onChange(({ scope }, number) => this.#newest.set(scope, number))
    metadata.onReplaced(() => {
      this.#newest.clear()
      this.#since = metadata.head.number
    })
  }

  /** Called when a node has joined. It will ask for `start` in a moment, so the reading runs while the node starts its other parts. */
  prepare(): void {
    // If the reading fails, the node's request repeats it and gets the error.
    if (this.#parts.metadata.head.number >= FAR) this.start().catch(() => undefined)
  }

  /** The rows of the fleet at a recent position of the log. Nodes that start at about the same time share one reading. */
  start(): Promise<Uint8Array> {
    return this.#starting.run(async () => {
      const { pool, metadata, signing } = this.#parts
      const { head } = metadata
      const { fleet, newest: key } = signing.publicKeys
      const privateKey = signing.newest
      const known = this.#start
      if (known?.key === key && known.epoch === head.epoch && head.number - known.number < START_SERVES)
        return known.reply
      const { epoch, frontier, rows } = await readFleetRows(pool)
      const { size: number } = frontier
      const reply = signReply({ fleet, epoch, number, frontier, note: await this.#note(number) }, rows, privateKey)
      this.#start = { epoch, number, key, reply }
      return reply
    })
  }

  /** `body`: the questions as they were sent. Throws `invalid`. */
  async answer(body: Uint8Array, sees: ScopeFilter, findBlob: FindBlob): Promise<Uint8Array> {
    const { metadata, signing } = this.#parts
    const questions = questionsShape.safeParse(jsonIn(body)).data
    if (!questions)
      throw new RegistryError('invalid', 'These are no questions about rows', { code: 'malformed_message' })
    const { epoch, number } = metadata.head
    const room: ReplyRoom = { left: REPLY_CHARACTERS }
    const lines = await Promise.all(
      questions.map(async (question) => {
        if (question.kind === 'scan') return this.#page(question, sees, room)
        const line = JSON.stringify((await this.#find(question, sees, findBlob)) ?? null)
        return takeRoom(room, line) ? line : ASK_AGAIN
      }),
    )
    const scopes = [FLEET, ...questions.flatMap((one) => ('scope' in one ? [one.scope] : []))]
    const newest = Math.max(...scopes.map((scope) => this.#newest.get(scope) ?? this.#since))
    const about = { fleet: signing.publicKeys.fleet, epoch, number, newest }
    const rest = Buffer.from(lines.map((line) => `${line}\n`).join(''))
    return signReply({ ...about, questions: sha256(body) }, rest, signing.newest)
  }

  async #find(question: Exclude<RowQuestion, { kind: 'scan' }>, sees: ScopeFilter, findBlob: FindBlob) {
    const { pool, rows } = this.#parts
    if (question.kind === 'holders')
      return (await holdersIn(pool)(question.digest as Digest)).filter(({ scope }) => sees(scope))
    if (question.kind === 'files') return this.#files(question, sees)
    if (!sees(question.scope)) return undefined
    if (question.kind === 'blob') return findBlob(question.scope, question.digest as Digest)
    return rows.get(rowKey(question.table, question.scope, question.name, question.sub))
  }

  #files({ repositories: asked, after, terms, limit }: Extract<RowQuestion, { kind: 'files' }>, sees: ScopeFilter) {
    const repositories = asked.filter(({ scope }) => sees(scope))
    const { name, version, path, checksum } = terms
    return fileSearchIn(this.#parts.pool)({
      repositories,
      // The path belongs to the first repository that was asked about.
      after: repositories[0] === asked[0] ? after : undefined,
      terms: { name, version, path, checksum },
      limit,
    })
  }

  async #page(
    { table, scope, scan, beyond }: Extract<RowQuestion, { kind: 'scan' }>,
    sees: ScopeFilter,
    room: ReplyRoom,
  ): Promise<string> {
    const known = beyond && rowKey(table, scope, beyond.name, beyond.sub)
    const most = scan.name === undefined ? PAGE_ROWS : Number.POSITIVE_INFINITY
    const rows: string[] = []
    const page = (isLast: boolean) => `{"rows":[${rows.join(',')}],"isLast":${isLast}}`
    for await (const { key, value } of sees(scope) ? this.#parts.rows.scan(table, scope, scan) : []) {
      if (known && compareKeys(key, known) <= 0) continue
      const row = JSON.stringify([key.name, key.sub, value])
      if (rows.length >= most || !takeRoom(room, row)) return rows.length === 0 ? ASK_AGAIN : page(false)
      rows.push(row)
    }
    return page(true)
  }

  /** Waits for a checkpoint that includes the change. A node must not start from entries that the primary may still lose. */
  async #note(number: number): Promise<string> {
    const { signer } = this.#parts
    if (signer.latest.checkpoint.number >= number) return signer.latest.note
    signer.hurry(number)
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        stopListening()
        reject(new RegistryError('unavailable', 'The newest changes are not signed yet', { retryAfter: 5 }))
      }, SIGNING_MS).unref()
      const stopListening = signer.onBatch(({ checkpoint, note }) => {
        if (checkpoint.number < number) return
        clearTimeout(timer)
        stopListening()
        resolve(note)
      })
    })
  }
}

function takeRoom(room: ReplyRoom, text: string): boolean {
  if (room.left <= 0) return false
  room.left -= text.length
  return true
}
