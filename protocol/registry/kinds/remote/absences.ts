/**
 * Remembers what an upstream last said that it does not have, for as long as it says nothing else, and across restarts. While the upstream
 * fails, that answer stands, so a virtual repository can go on to its next member. Each machine keeps its own memory of a fixed size: a
 * question that has not been asked for long gives way. A forgotten answer only means that a request fails during an outage.
 */
import { createHash } from 'node:crypto'
import { errorFields, type Logger } from '../../../process/observe/log.js'
import type { Lifetime } from '../../../runtime/lifetime.js'
import { type CatalogueStore, LevelCatalogueStore } from '../../../stores/catalogue-store.js'

type AbsenceStore = Pick<CatalogueStore, 'get' | 'write' | 'close'>

export interface AbsencesOptions {
  /** Called on the first use. */
  open: () => Promise<AbsenceStore>
  onFault: (error: unknown) => void
  /** Default: 4096, for about 260,000 answers in 6 MB. */
  buckets?: number
}

/** A bucket is one text with the hashes of its questions, the newest first. */
interface AbsenceBucket {
  hashes: string
}

const BUCKETS = 4096
const PER_BUCKET = 64
/** The length of a hash of 120 bits in base64, with the space after it. */
const ENTRY = 21

export class Absences {
  readonly #options: AbsencesOptions
  readonly #buckets = new Map<string, Promise<AbsenceBucket>>()
  #store: Promise<AbsenceStore | undefined> | undefined
  #unwritten = new Map<string, string>()
  #writing: Promise<void> = Promise.resolve()
  #isClosed = false

  constructor(options: AbsencesOptions) {
    this.#options = options
  }

  async has(question: string): Promise<boolean> {
    const { key, entry } = this.#placeOf(question)
    return (await this.#bucket(key)).hashes.includes(entry)
  }

  /** Records the upstream's answer. It is written to disk in the background. Never rejects. */
  async note(question: string, isAbsent: boolean): Promise<void> {
    const { key, entry } = this.#placeOf(question)
    const bucket = await this.#bucket(key)
    const at = bucket.hashes.indexOf(entry)
    // An answer in the newer half of its bucket is not about to give way.
    if (isAbsent ? at >= 0 && at < (ENTRY * PER_BUCKET) / 2 : at < 0) return
    bucket.hashes = ((isAbsent ? entry : '') + bucket.hashes.replace(entry, '')).slice(0, ENTRY * PER_BUCKET)
    if (this.#unwritten.size === 0) this.#writing = this.#writing.then(() => this.#write())
    this.#unwritten.set(key, bucket.hashes)
  }

  async close(): Promise<void> {
    await Promise.all(this.#buckets.values())
    await this.#writing
    this.#isClosed = true
    await (await this.#store)?.close()
  }

  #placeOf(question: string): { key: string; entry: string } {
    const hash = createHash('sha256').update(question).digest()
    const key = String(hash.readUInt32BE(28) % (this.#options.buckets ?? BUCKETS))
    return { key, entry: `${hash.toString('base64url', 0, 15)} ` }
  }

  #bucket(key: string): Promise<AbsenceBucket> {
    const bucket = this.#buckets.get(key) ?? this.#use((store) => store.get(key)).then((hashes = '') => ({ hashes }))
    this.#buckets.set(key, bucket)
    return bucket
  }

  async #write(): Promise<void> {
    const texts = this.#unwritten
    this.#unwritten = new Map()
    await this.#use((store) => store.write(texts))
  }

  /** Without a working store, answers are remembered until the process ends. */
  async #use<T>(work: (store: AbsenceStore) => Promise<T>): Promise<T | undefined> {
    if (this.#isClosed) return undefined
    const failed = (error: unknown) => void this.#options.onFault(error)
    this.#store ??= this.#options.open().catch(failed)
    const store = await this.#store
    return store && work(store).catch(failed)
  }
}

/** The absences of a running part, in a folder of their own. */
export function openAbsences(folder: string, log: Logger, life: Pick<Lifetime, 'onClose'>): Absences {
  const absences = new Absences({
    open: () => LevelCatalogueStore.open(folder),
    onFault: (error) => log.warn(errorFields(error), 'the names that upstreams lack could not be kept on disk'),
  })
  life.onClose(() => absences.close())
  return absences
}
