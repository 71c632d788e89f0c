/**
 * Folds any number of events into one short message, in bounded memory. A few events get a sentence each. More are counted by package, and
 * every topic keeps a share of the lines, so that a quarantined version is not lost among a thousand published ones.
 */
import { address } from '../../../admin/pages/address.js'
import { sentenceOf, tagOf } from '../../events/sentence.js'
import { pageAbout } from '../webhooks/format.js'
import type { MarkText, MessageLine } from './message.js'
import { TOPIC_NAMES, TOPICS, type Topic, type WaitingEvent } from './subscription.js'

/** The events of one topic, or of one topic and package. */
interface EventTally {
  count: number
  newest: WaitingEvent
}

const LINES = 12
const SENTENCES = 5

export class EventSummary {
  readonly #first: WaitingEvent[] = []
  readonly #topics = new Map<Topic, EventTally & { packages: Map<string, EventTally> }>()
  readonly #repositories = new Set<string>()
  #count = 0

  get isEmpty(): boolean {
    return this.#count === 0
  }

  add(event: WaitingEvent): void {
    const { type, data } = event
    if (++this.#count <= SENTENCES) this.#first.push(event)
    this.#repositories.add(String(data.repository))
    const { count = 0, packages = new Map<string, EventTally>() } = this.#topics.get(type) ?? {}
    this.#topics.set(type, { count: count + 1, newest: event, packages })
    // Each rule has its own reason.
    const key = type === 'version.blocked' ? String(count) : JSON.stringify([data.repository, data.package])
    const known = packages.get(key)
    if (known || packages.size < LINES) packages.set(key, { count: (known?.count ?? 0) + 1, newest: event })
  }

  /** For example "2 versions held, 100 versions published in npm-local". It contains no text that users chose. */
  get title(): string {
    const counts = this.#inOrder().map(([topic, { count }]) => counted(topic, count))
    const { size } = this.#repositories
    return `${counts.join(', ')} in ${size === 1 ? [...this.#repositories][0] : `${size} repositories`}`
  }

  lines(mark: MarkText): MessageLine[] {
    if (this.#count <= SENTENCES) return this.#first.map((newest) => lineOf({ count: 1, newest }, mark))
    const share = Math.floor(LINES / this.#topics.size)
    return this.#inOrder().flatMap(([topic, { count, newest, packages }]) => {
      const shown = [...packages.values()].slice(0, share)
      const rest = shown.reduce((left, tally) => left - tally.count, count)
      const more = { text: `… and ${counted(topic, rest, 'more ')}`, page: address.repository(repositoryOf(newest)) }
      return [...shown.map((tally) => lineOf(tally, mark)), ...(rest > 0 ? [more] : [])]
    })
  }

  #inOrder() {
    return [...this.#topics].sort(([a], [b]) => TOPIC_NAMES.indexOf(a) - TOPIC_NAMES.indexOf(b))
  }
}

function lineOf({ count, newest }: EventTally, mark: MarkText): MessageLine {
  const { type, data } = newest
  const sentence = sentenceOf(type, { ...data, by: mark(data.by) }, mark)
  const text = count === 1 ? sentence : `${counted(type, count)}, the last: ${sentence}`
  return { text, page: pageOf(newest) }
}

function pageOf(event: WaitingEvent): string {
  const { type, data } = event
  const repository = repositoryOf(event)
  const version = tagOf(data) ?? (typeof data.version === 'string' ? data.version : undefined)
  // A version that may not be used is not on its package's page.
  if (type === 'version.held' || type === 'version.rejected')
    return address.why(repository, String(data.package), version)
  return pageAbout(type, data) ?? address.repository(repository)
}

function repositoryOf({ data }: WaitingEvent): string {
  return String(data.repository)
}

function counted(topic: Topic, count: number, more = ''): string {
  return `${count.toLocaleString('en')} ${more}${TOPICS[topic].counted[count === 1 ? 0 : 1]}`
}
