/**
 * This node's copy of the fleet's address book, with which clients find their nearest node while the primary is away. The copy is renewed
 * whenever a client asks, soon after the members have changed, and then less and less often.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type AddressBook, addressBookSchema } from '../../protocol/contract/wire/address-book.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { ifRefused } from '../disk/disk-refusal.js'
import { machineDisk } from '../disk/machine-disk.js'
import type { PrimaryLink } from '../link/link.js'

export const ADDRESSES_DUE_MS = 5_000
const LONGEST_PAUSE_MS = 15 * 60_000
/** With this pause for each entry, a node's traffic does not grow with the fleet. */
const PAUSE_MS_PER_NODE = 1_000
const DEADLINE_MS = 10_000

export class KeptAddresses {
  readonly #path: string
  readonly #link: Pick<PrimaryLink, 'reachable' | 'json'>
  #book: AddressBook = { primary: [], nodes: [] }
  #renewing: Promise<void> | undefined
  #saved = ''
  #askedMs = Number.NEGATIVE_INFINITY
  #pauseMs = ADDRESSES_DUE_MS

  constructor(dir: string, link: Pick<PrimaryLink, 'reachable' | 'json'>) {
    this.#path = join(dir, 'addresses.json')
    this.#link = link
  }

  async load(): Promise<void> {
    this.#saved = await readFile(this.#path, 'utf8').catch(() => '')
    this.#book = addressBookSchema.safeParse(jsonIn(this.#saved)).data ?? this.#book
  }

  async current(): Promise<AddressBook> {
    if (!this.#link.reachable) return this.#book
    this.#renewing ??= this.#renew().finally(() => {
      this.#renewing = undefined
    })
    await this.#renewing
    return this.#book
  }

  membersChanged(): void {
    this.#pauseMs = ADDRESSES_DUE_MS
  }

  async renewIfDue(nowMs: number): Promise<void> {
    const pauseMs = Math.max(this.#pauseMs, this.#book.nodes.length * PAUSE_MS_PER_NODE)
    if (!this.#link.reachable || nowMs - this.#askedMs < pauseMs) return
    this.#askedMs = nowMs
    this.#pauseMs = Math.min(4 * pauseMs, LONGEST_PAUSE_MS)
    await this.current()
  }

  async #renew(): Promise<void> {
    // The copy stays as it is if the primary has just gone, or is too old to know this request.
    const reply = await this.#link
      .json('GET', '/fleet/v1/addresses', undefined, deadline(DEADLINE_MS))
      .catch(() => undefined)
    this.#book = addressBookSchema.safeParse(reply).data ?? this.#book
    const text = JSON.stringify(this.#book)
    if (text !== this.#saved && (await machineDisk.replace(this.#path, text).then(() => true, ifRefused)))
      this.#saved = text
  }
}
