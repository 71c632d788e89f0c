/**
 * The files that clients have got from drafts (drafts.ts), and that the primary could not record at that moment. The node asks again until
 * the primary has answered, also after a restart, since nobody could find out otherwise that the file is in use.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { z } from 'zod'
import type { ScopedPath } from '../../protocol/contract/records/files.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { ifRefused } from '../disk/disk-refusal.js'
import { machineDisk } from '../disk/machine-disk.js'
import type { PrimaryLink } from '../link/link.js'

const MOST_FILES = 10_000
const savedShape = z.array(z.object({ scope: z.string(), path: z.string() }))

export class UnrecordedFiles {
  readonly #file: string
  readonly #link: Pick<PrimaryLink, 'reachable' | 'request'>
  readonly #files = new Map<string, ScopedPath>()
  #saving: Promise<unknown> = Promise.resolve()
  #recording: Promise<void> | undefined

  constructor(dir: string, link: Pick<PrimaryLink, 'reachable' | 'request'>) {
    this.#file = join(dir, 'unrecorded.json')
    this.#link = link
  }

  async load(): Promise<void> {
    const saved = savedShape.safeParse(jsonIn(await readFile(this.#file, 'utf8').catch(() => '')))
    for (const file of saved.data ?? []) this.#files.set(keyOf(file), file)
  }

  async add(file: ScopedPath): Promise<void> {
    if (this.#files.size < MOST_FILES) this.#files.set(keyOf(file), file)
    await this.#save()
  }

  /** Asks the primary once about each file. Never rejects for an outage. */
  record(): Promise<void> {
    this.#recording ??= this.#recordAll().finally(() => {
      this.#recording = undefined
    })
    return this.#recording
  }

  async #recordAll(): Promise<void> {
    const before = this.#files.size
    for (const [key, file] of [...this.#files])
      if (this.#link.reachable && (await this.#isAnswered(file).catch(() => false))) this.#files.delete(key)
    if (this.#files.size !== before) await this.#save()
  }

  /** A refusal is an answer, too. */
  async #isAnswered(file: ScopedPath): Promise<boolean> {
    const query = new URLSearchParams({ ...file, holds: '1' })
    const { status, body } = await this.#link.request('GET', `/fleet/v1/arriving?${query}`)
    await body.dump()
    return status !== 503 && status !== 401
  }

  async #save(): Promise<void> {
    const write = () => machineDisk.replace(this.#file, JSON.stringify([...this.#files.values()])).catch(ifRefused)
    this.#saving = this.#saving.then(write, write)
    await this.#saving
  }
}

function keyOf({ scope, path }: ScopedPath): string {
  return `${scope}\0${path}`
}
