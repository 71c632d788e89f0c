/**
 * Download counts that the primary has not heard of yet, kept on disk. What a node served while the primary was away must not look unused,
 * even if the node was restarted meanwhile. After a crash, the last downloads are missing, and some may be reported twice.
 */
import { join } from 'node:path'
import { z } from 'zod'
import type { DownloadTally } from '../../protocol/process/observe/tally.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import type { Disk } from '../disk/disk.js'
import { ifRefused } from '../disk/disk-refusal.js'

const keptSchema = z.array(z.tuple([z.string(), z.string(), z.number().int().nonnegative()]))

/** The file is written as a whole, so a long one is written less often. */
const REST_MS_PER_COUNT = 1

export class KeptDownloads {
  readonly #path: string
  readonly #tally: DownloadTally
  readonly #disk: Pick<Disk, 'read' | 'replace'>
  #kept = ''
  #dueMs = 0

  constructor(dir: string, tally: DownloadTally, disk: Pick<Disk, 'read' | 'replace'>) {
    this.#path = join(dir, 'downloads.json')
    this.#tally = tally
    this.#disk = disk
  }

  async load(): Promise<void> {
    this.#kept = (await this.#disk.read(this.#path)) ?? ''
    const known = keptSchema.safeParse(jsonIn(this.#kept))
    if (known.success) for (const [scope, key, count] of known.data) this.#tally.restore(scope, key, count)
  }

  async keepIfDue(nowMs: number): Promise<void> {
    if (nowMs < this.#dueMs) return
    this.#dueMs = nowMs + this.#tally.size * REST_MS_PER_COUNT
    await this.keep()
  }

  async keep(): Promise<void> {
    const counts = [...this.#tally.entries()]
    const text = counts.length === 0 && this.#kept === '' ? '' : JSON.stringify(counts)
    if (text === this.#kept) return
    if (await this.#disk.replace(this.#path, text).then(() => true, ifRefused)) this.#kept = text
  }
}
