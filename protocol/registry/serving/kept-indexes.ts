/**
 * Keeps the file of rendered indexes across a restart, by saving its table every minute and at the end. A key names the data, rules, rights,
 * settings and address that an index was rendered for (index-reply.ts). Keys do not name the code, and their stamps are numbers in the log.
 * So the table is used again only by the same build, and only if the log still has the entry that was its newest when the table was saved.
 * In any doubt the file begins empty, which costs renderings and nothing else. Nothing is synced for the same reason.
 */
import { readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import { IndexFile } from '../../http/index-file.js'
import { decodeTable, encodeTable, type IndexTable } from '../../http/index-table.js'
import { abortable } from '../../runtime/abortable.js'
import { deadline } from '../../runtime/deadline.js'
import type { Lifetime } from '../../runtime/lifetime.js'
import { packageRoot } from '../../runtime/package-root.js'
import { SerialQueue } from '../../runtime/turn.js'
import type { MetadataState } from '../../stores/metadata/state.js'

/** What a machine can tell about the log that its records come from. */
export interface LogWitness {
  state: Pick<MetadataState, 'head' | 'onReplaced'>
  /** A hash that no other log has at this number. undefined: the entry is not here, or the records may be incomplete. */
  hashAt(number: number): Promise<Uint8Array | undefined>
}

export interface KeptIndexesOptions {
  /** The data folder. */
  data: string
  maxBytes: number
  /** Identifies the code. undefined: it is unknown, so nothing is kept. */
  program: string | undefined
  log: LogWitness
  life: Pick<Lifetime, 'onClose' | 'regularly'>
}

const BASIS = z.object({ program: z.string(), epoch: z.int(), number: z.int(), hash: z.string() })
type IndexBasis = z.infer<typeof BASIS>

const SAVE_MS = 60_000
/** A database that does not answer must not delay a stop. */
const WITNESS_MS = 2000

/** The build notes the digest of its code (deploy/build.mjs). */
export async function programDigest(): Promise<string | undefined> {
  const digest = await readFile(join(packageRoot(), 'dist', 'program', 'digest'), 'utf8').catch(() => undefined)
  return digest && `${digest} ${process.version} ${process.arch}`
}

/** undefined: the file cannot be created. */
export async function openKeptIndexes(options: KeptIndexesOptions): Promise<IndexFile | undefined> {
  const { data, maxBytes, log, life } = options
  const saved = new SavedTable(options)
  const file = await IndexFile.open(join(data, 'rendered-indexes'), maxBytes, await saved.load())
  if (!file) return undefined
  // A node replaces its records when they were damaged, and indexes may have been rendered from those.
  log.state.onReplaced(() => {
    file.beginEra()
    void saved.remove()
  })
  let savedChanges = 0
  const saveIfChanged = async () => {
    const { changes } = file
    if (changes !== savedChanges && (await saved.save(file.table))) savedChanges = changes
  }
  life.onClose(async () => {
    const table = await file.close()
    if (file.changes !== savedChanges && table.era === file.era) await saved.save(table)
  })
  life.regularly(saveIfChanged, SAVE_MS, 'the table of rendered indexes was not saved')
  return file
}

/** No method rejects. */
class SavedTable {
  readonly #options: KeptIndexesOptions
  readonly #path: string
  readonly #turn = new SerialQueue()

  constructor(options: KeptIndexesOptions) {
    this.#options = options
    this.#path = join(options.data, 'rendered-indexes.table')
  }

  /** Removes a table that cannot be used. */
  async load(): Promise<IndexTable | undefined> {
    const table = await this.#read().catch(() => undefined)
    if (!table) await this.remove()
    return table
  }

  /** False: the earlier table stays, if there is one. It is still right about the records that it names. */
  save(table: IndexTable): Promise<boolean> {
    const write = async () => {
      const basis = await this.#basisAt(this.#options.log.state.head.number)
      if (!basis) return false
      await writeFile(`${this.#path}.new`, encodeTable(table, basis), { mode: 0o600 })
      await rename(`${this.#path}.new`, this.#path)
      return true
    }
    return this.#turn.run(write).catch(() => false)
  }

  remove(): Promise<void> {
    return this.#turn.run(() => rm(this.#path, { force: true })).catch(() => undefined)
  }

  async #read(): Promise<IndexTable | undefined> {
    const { table, basis } = decodeTable(await readFile(this.#path))
    const then = BASIS.parse(basis)
    const now = await this.#basisAt(then.number)
    return now?.program === then.program && now.epoch === then.epoch && now.hash === then.hash ? table : undefined
  }

  async #basisAt(number: number): Promise<IndexBasis | undefined> {
    const { program, log } = this.#options
    const { head } = log.state
    if (program === undefined || head.number < number) return undefined
    const hash = await abortable(log.hashAt(number), deadline(WITNESS_MS))
    return hash && { program, epoch: head.epoch, number, hash: Buffer.from(hash).toString('base64') }
  }
}
