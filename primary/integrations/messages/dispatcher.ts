/**
 * Sends each recipient a message when it is due. The message is composed at that moment, from all waiting events that the gate then allows.
 * Recipients are served concurrently, and each has its own backoff, so that a failing one delays nobody else.
 */
import { hashedId } from '../../events/event.js'
import { retryMs, WorkLoop } from '../../events/work-loop.js'
import type { Audience, MessageRoute } from './audience.js'
import type { MessageBacklog, WaitingRecipient } from './backlog.js'
import { type CourierParts, deliver } from './courier.js'
import type { OutgoingMessage } from './message.js'
import { credibleDueMs, streakOf } from './pace.js'
import type { Subscription } from './subscription.js'
import { EventSummary } from './summary.js'

export interface DispatcherParts extends CourierParts {
  backlog: MessageBacklog
  audience: Audience
  /** The routes of a recipient, as they are now. */
  routesTo: (key: string) => readonly MessageRoute[]
  /** Called when a recipient begins to fail, or fails in another way. */
  onFailing: (key: string, reason: string) => void
  onError: (error: unknown) => void
}

/** Messages that are sent at a time. Mail servers limit the connections of a client. */
const AT_A_TIME = { mail: 4, chat: 16 }

export class MessageDispatcher {
  readonly #parts: DispatcherParts
  readonly #loop: WorkLoop
  readonly #stop = new AbortController()
  readonly #sending = { mail: new Map<string, Promise<void>>(), chat: new Map<string, Promise<void>>() }

  constructor(parts: DispatcherParts) {
    this.#parts = parts
    this.#loop = new WorkLoop(() => this.#startDue(), parts.onError)
  }

  wake(): void {
    this.#loop.wake()
  }

  /** Resolves when no message is due or under way. */
  async idle(): Promise<void> {
    await this.#loop.idle()
    const underWay = this.#underWay()
    if (underWay.length > 0) await Promise.all(underWay).then(() => this.idle())
  }

  async close(): Promise<void> {
    await this.#loop.close()
    this.#stop.abort()
    await Promise.all(this.#underWay())
  }

  #underWay(): Promise<void>[] {
    return [...this.#sending.mail.values(), ...this.#sending.chat.values()]
  }

  /** Returns after how many milliseconds the next message is due. */
  async #startDue(): Promise<number | undefined> {
    const { backlog, routesTo, nowMs, onError } = this.#parts
    // The row of a recipient that is being served now may be out of date by the time it has been read.
    const busy = new Set([...this.#sending.mail.keys(), ...this.#sending.chat.keys()])
    const waiting = (await backlog.waiting()).filter(({ key }) => !busy.has(key))
    let nextMs = Number.POSITIVE_INFINITY
    for (const recipient of waiting) {
      const subscription = routesTo(recipient.key)[0]?.subscription
      // A recipient without routes is due at once, so that its events are discarded.
      const atMs = subscription ? credibleDueMs(recipient, subscription.dailyAt, nowMs()) : 0
      const way = subscription && 'digest' in subscription.to ? 'chat' : 'mail'
      const sending = this.#sending[way]
      if (atMs > nowMs()) nextMs = Math.min(nextMs, atMs)
      else if (sending.size < AT_A_TIME[way] && this.#loop.isOpen) {
        await backlog.attempt(recipient, new Date(nowMs() + retryMs(recipient.attempts)))
        const sent = this.#send(recipient).catch(onError)
        sending.set(
          recipient.key,
          sent.finally(() => {
            sending.delete(recipient.key)
            this.wake()
          }),
        )
      }
    }
    return Number.isFinite(nextMs) ? Math.max(0, nextMs - nowMs()) : undefined
  }

  async #send(recipient: WaitingRecipient): Promise<void> {
    const { backlog, routesTo, nowMs } = this.#parts
    const routes = routesTo(recipient.key)
    const message = await this.#write(recipient, routes)
    const route = routes.find(({ subscription }) => subscription.url !== undefined) ?? routes[0]
    const failure = message && route && (await deliver(route, message, this.#parts, this.#stop.signal))
    const now = new Date(nowMs())
    if (!failure) {
      await backlog.told(recipient, now, message && streakOf(recipient) + 1)
      await backlog.forget(now)
    } else if (!this.#stop.signal.aborted) {
      if (failure.error !== recipient.error) this.#parts.onFailing(recipient.key, failure.error)
      const retryAt = new Date(nowMs() + retryMs(recipient.attempts, failure.retryAfterMs))
      await backlog.failed(recipient, failure.error, now, retryAt)
    }
  }

  /** undefined: the recipient may see none of the events. */
  async #write(recipient: WaitingRecipient, routes: readonly MessageRoute[]): Promise<OutgoingMessage | undefined> {
    const { backlog, audience } = this.#parts
    const byId = new Map(routes.map((route) => [route.subscription.id, route]))
    const summary = new EventSummary()
    const causes = new Set<Subscription>()
    for await (const { event, subscriptions } of backlog.eventsFor(recipient, [...byId.keys()])) {
      const heard = subscriptions.flatMap((id) => byId.get(id) ?? []).filter((route) => audience.hears(route, event))
      if (heard.length > 0) summary.add(event)
      for (const { subscription } of heard) causes.add(subscription)
    }
    if (summary.isEmpty) return undefined
    const isDaily = routes[0]?.subscription.dailyAt !== undefined
    return {
      id: hashedId(`${recipient.key} ${recipient.newest} ${recipient.firstAt.getTime()}`).slice(0, 32),
      title: isDaily ? `Daily summary: ${summary.title}` : summary.title,
      lines: (mark) => summary.lines(mark),
      causes: [...causes],
    }
  }
}
