/**
 * Sends the events of one webhook, one after the other. Each is repeated until the receiver accepts it, so the order is kept and nothing is
 * lost; an event whose acceptance could not be noted is sent again, with the same id. Only an event that can never be accepted is given up,
 * so that it does not hold back the others.
 */
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { RegistryEvent } from '../../events/event.js'
import type { Follower } from '../../events/follower.js'
import type { LogReader } from '../../events/log-reader.js'
import { LONGEST_RETRY_MS, retryMs } from '../../events/work-loop.js'
import { ATTEMPTS_IF_REFUSED, type Sent } from './send.js'
import { type Delivery, type Webhook, wants } from './webhook.js'
import type { DeliveryDraft, WebhookTable } from './webhook-table.js'

export interface OutboxParts {
  table: WebhookTable
  logReader: Pick<LogReader, 'head' | 'follow'>
  draft: (event: RegistryEvent) => DeliveryDraft
  send: (webhook: Webhook, delivery: Delivery) => Promise<Sent>
  /** Acts on the reply of a plugin. Throws `RegistryError` if that is not possible. */
  obey: (webhook: Webhook, delivery: Delivery, sent: Sent) => Promise<void>
  onPaused: (webhook: Webhook, reason: string) => Promise<void>
  onError: (error: unknown, webhook: string) => void
  nowMs: () => number
}

/** A webhook is paused when its receiver has been failing for this long. */
const PATIENCE_MS = 3 * 86_400_000
const GONE = 410
const GATHER_MS = 200

export class Outbox {
  readonly #name: string
  readonly #parts: OutboxParts
  readonly #turn = new SerialQueue()
  readonly #follower: Follower

  constructor(name: string, parts: OutboxParts) {
    this.#name = name
    this.#parts = parts
    this.#follower = parts.logReader.follow({
      name: 'webhooks',
      gatherMs: GATHER_MS,
      run: () => this.#sendDue(),
      onError: (error) => parts.onError(error, name),
    })
  }

  /** Sends what is due. */
  wake(): void {
    this.#follower.runNow()
  }

  close(): Promise<void> {
    return this.#follower.close()
  }

  /** Sends a delivery at once, also while the webhook is disabled. Returns it with its outcome. */
  sendNow(webhook: Webhook, id: string): Promise<Delivery | undefined> {
    return this.#turn.run(async () => {
      const { table } = this.#parts
      const delivery = await table.delivery(webhook.name, id)
      if (!delivery) return undefined
      await this.#attempt(webhook, delivery)
      this.wake()
      return await table.delivery(webhook.name, id)
    })
  }

  /** Returns after how many milliseconds the next event is due; undefined: after another change. */
  async #sendDue(): Promise<number | undefined> {
    const { table, nowMs } = this.#parts
    while (this.#follower.isOpen) {
      const webhook = await table.get(this.#name)
      this.#follower.isAt(webhook?.isEnabled ? webhook.position.number : undefined)
      if (!webhook?.isEnabled) return undefined
      const next = await table.next(this.#name)
      const waitMs = next ? Date.parse(next.dueAt) - nowMs() : 0
      // A longer wait was stored while the clock was ahead.
      if (waitMs > 0 && waitMs <= LONGEST_RETRY_MS) return waitMs
      if (next) await this.#turn.run(() => this.#attemptWaiting(webhook, next.id))
      else if (!(await this.#takeFromLog(webhook))) return undefined
    }
    return undefined
  }

  /** Takes one page, so that a receiver that fails leaves its backlog in the log. Returns false at the end of the log. */
  async #takeFromLog(webhook: Webhook): Promise<boolean> {
    const { table, draft, nowMs } = this.#parts
    for await (const page of this.#follower.pages(webhook.position)) {
      const wanted = (await page.events()).filter((event) => wants(webhook, event))
      await table.advance(webhook.name, page.end, wanted.map(draft), new Date(nowMs()).toISOString())
      return true
    }
    return false
  }

  /** Somebody may have sent the delivery meanwhile. */
  async #attemptWaiting(webhook: Webhook, id: string): Promise<void> {
    const delivery = await this.#parts.table.delivery(webhook.name, id)
    if (delivery?.state === 'waiting') await this.#attempt(webhook, delivery)
  }

  async #attempt(webhook: Webhook, delivery: Delivery): Promise<void> {
    const { table, send, nowMs, onPaused } = this.#parts
    const sent = await send(webhook, delivery)
    // The end of this process interrupted the attempt, which says nothing about the receiver.
    if (!this.#follower.isOpen && sent.error !== undefined) return
    const attempt = await this.#obeyed(webhook, delivery, sent)
    const isAccepted = attempt.error === undefined
    const isWaiting = delivery.state === 'waiting'
    const isGivenUp = delivery.attempts + 1 >= (attempt.mostAttempts ?? Number.POSITIVE_INFINITY)
    const failingSince = await table.attempted(delivery, attempt, {
      state: isAccepted ? 'delivered' : isWaiting && !isGivenUp ? 'waiting' : 'failed',
      dueAt: new Date(nowMs() + retryMs(delivery.attempts, sent.retryAfterMs)).toISOString(),
    })
    if (isAccepted || !isWaiting || !webhook.isEnabled) return
    const isOver = failingSince !== undefined && table.isOlder(failingSince, PATIENCE_MS, nowMs())
    if (attempt.status === GONE || isOver) await onPaused(webhook, attempt.error ?? '')
  }

  async #obeyed(webhook: Webhook, delivery: Delivery, sent: Sent): Promise<Sent> {
    if (sent.error !== undefined || !webhook.mayBlock) return sent
    try {
      await this.#parts.obey(webhook, delivery, sent)
      return sent
    } catch (error) {
      this.#parts.onError(error, this.#name)
      const sentence = error instanceof RegistryError ? error.message : 'An unexpected error; the log says more'
      // An invalid reply would be invalid again for this event, whereas a failure of the registry itself may pass.
      const isWrong = error instanceof RegistryError && error.kind === 'invalid'
      return { ...sent, error: sentence, mostAttempts: isWrong ? ATTEMPTS_IF_REFUSED : undefined }
    }
  }
}
