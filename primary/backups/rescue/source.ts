/** A node as a source of the log for a rescue. The recovery key proves to it who asks. Its answers are verified by the caller. */

import { z } from 'zod'
import type { LogItem } from '../../../protocol/contract/log/entry.js'
import type { RecoveryKey } from '../../../protocol/contract/recovery/key.js'
import { RESCUE, RESCUE_HEADER, RESCUE_LOG, signChallenge } from '../../../protocol/contract/recovery/request.js'
import { openSealed } from '../../../protocol/contract/recovery/sealed.js'
import { decodeFrames } from '../../../protocol/contract/wire/feed.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { jsonIn } from '../../../protocol/runtime/reading/json-in.js'

/** A part of the log, up to a checkpoint. */
export interface RescueLogPage {
  items: LogItem[]
  note: string
  beginnings: string[]
}

const ANSWER_MS = 60_000
const MAX_PAGE_BYTES = 1024 * 1024 * 1024
const MAX_ANSWER_BYTES = 64 * 1024

const challengeShape = z.object({
  challenge: z.string().max(256),
  fleet: z.string().max(64),
  node: z.string().max(64),
  name: z.string().max(64),
  epoch: z.int().positive(),
  number: z.int().nonnegative(),
})

export class RescueSource {
  readonly url: string
  readonly node: string
  readonly name: string
  readonly fleet: string
  readonly epoch: number
  readonly number: number
  #header: string
  #beginnings: readonly string[] = []
  readonly #key: RecoveryKey

  private constructor(url: string, told: z.infer<typeof challengeShape>, key: RecoveryKey) {
    this.url = url
    this.node = told.node
    this.name = told.name
    this.fleet = told.fleet
    this.epoch = told.epoch
    this.number = told.number
    this.#key = key
    this.#header = `${told.challenge} ${signChallenge(told, key.signing)}`
  }

  /** Throws the node's own error message, or `unavailable`. */
  static async at(url: string, key: RecoveryKey): Promise<RescueSource> {
    const reply = await ask(`${url}${RESCUE}challenge`, { method: 'POST' }, MAX_ANSWER_BYTES)
    const told = challengeShape.safeParse(jsonIn(reply))
    if (told.success) return new RescueSource(url, told.data, key)
    throw new RegistryError('upstream', `${url} does not answer as a node does`)
  }

  /** Reads the first page, which shows whether the recovery key is the right one. */
  async greet(): Promise<void> {
    this.#beginnings = (await this.page(0))?.beginnings ?? []
  }

  /** Notes that began the epochs and keys that the node knows. */
  get beginnings(): readonly string[] {
    return this.#beginnings
  }

  /** The entries after a position. undefined: the node has none. Throws `corrupt` for an answer that is not sealed to the recovery key. */
  async page(after: number): Promise<RescueLogPage | undefined> {
    try {
      return await this.#page(after)
    } catch (error) {
      if (!isUnanswered(error)) throw error
      // A challenge ends after an hour, and when its node restarts.
      const renewed = await RescueSource.at(this.url, this.#key)
      this.#header = renewed.#header
      return this.#page(after)
    }
  }

  async #page(after: number): Promise<RescueLogPage | undefined> {
    const headers = { [RESCUE_HEADER]: this.#header }
    try {
      const sealed = await ask(`${this.url}${RESCUE}log?after=${after}`, { headers }, MAX_PAGE_BYTES)
      return await pageOf(openSealed(this.#key.sealing, RESCUE_LOG, sealed))
    } catch (error) {
      if (error instanceof RegistryError && error.kind === 'missing') return undefined
      throw error
    }
  }
}

/** Whether a node failed to send a page, as opposed to sending a wrong one. */
export function isUnanswered(error: unknown): boolean {
  return error instanceof RegistryError && (error.kind === 'forbidden' || error.kind === 'unavailable')
}

async function pageOf(bytes: Uint8Array): Promise<RescueLogPage> {
  const page: RescueLogPage = { items: [], note: '', beginnings: [] }
  for await (const frame of decodeFrames(singleChunk(bytes))) {
    if (frame.type === 'item') page.items.push(frame.item)
    if (frame.type === 'beginning') page.beginnings.push(frame.note)
    if (frame.type === 'checkpoint') page.note = frame.note
  }
  return page
}

async function ask(url: string, request: RequestInit, limit: number): Promise<Buffer> {
  const reply = await fetch(url, { ...request, redirect: 'error', signal: deadline(ANSWER_MS) }).catch(
    (cause: unknown) => {
      throw new RegistryError('unavailable', `${new URL(url).origin} does not answer`, { cause })
    },
  )
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of (reply.body ?? []) as AsyncIterable<Uint8Array>) {
    size += chunk.length
    if (size > limit) throw new RegistryError('upstream', `${new URL(url).origin} sends more than expected`)
    chunks.push(chunk)
  }
  const body = Buffer.concat(chunks)
  if (reply.ok) return body
  const kind = reply.status === 404 ? 'missing' : reply.status === 403 ? 'forbidden' : 'unavailable'
  throw new RegistryError(kind, sentenceIn(body) ?? `${new URL(url).origin} answered ${reply.status}`)
}

function sentenceIn(body: Buffer): string | undefined {
  const told = z.object({ detail: z.string() }).safeParse(jsonIn(body))
  return told.data?.detail.slice(0, 500)
}
