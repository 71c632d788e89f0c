/**
 * The turns of one upstream host: which requests run, and which wait. A free turn goes to the oldest request of the highest rank. A request
 * that finds none takes the turn of one with a lower rank, which is interrupted.
 */

/** `share`: of the host's turns, at least one. `waiting`: so many may queue, if that is fewer than the host allows. */
const PRIORITIES = {
  /** A client waits for the reply. */
  awaited: { rank: 2, share: 1, waiting: Number.POSITIVE_INFINITY },
  /** A range that is passed on. It runs at its client's pace, so slow clients must not get all turns. */
  relayed: { rank: 2, share: 1 / 2, waiting: Number.POSITIVE_INFINITY },
  /** A download whose readers have left. Few run, to leave the bandwidth to others, and few wait, since each keeps some memory. */
  unread: { rank: 1, share: 1 / 8, waiting: 32 },
  /** No client has asked for it yet. */
  guessed: { rank: 0, share: 1 / 2, waiting: Number.POSITIVE_INFINITY },
}

export type TurnPriority = keyof typeof PRIORITIES

/** The priority of the requests for one purpose. It may change while they wait or run. */
export class TurnClaim {
  /** An interruption loses nothing, so the request also pauses when its priority holds more than its share. */
  canPause = false
  /** The upstream has begun to reply to one of the requests. */
  isAnswered = false
  readonly watchers = new Set<() => void>()
  #priority: TurnPriority

  constructor(priority: TurnPriority) {
    this.#priority = priority
  }

  get priority(): TurnPriority {
    return this.#priority
  }

  set priority(priority: TurnPriority) {
    this.#priority = priority
    for (const watcher of [...this.watchers]) watcher()
  }
}

export interface TurnRequest {
  signal?: AbortSignal | undefined
  /** Default: the request is awaited. */
  claim?: TurnClaim | undefined
  /** Must stop the request, which has lost its turn. Without it, the request keeps its turn. */
  interrupt?: (() => void) | undefined
}

interface Turn extends TurnRequest {
  begin: () => void
}

export class Turns {
  readonly #concurrency: number
  /** Both are ordered by age. */
  readonly #running = new Set<Turn>()
  readonly #waiting = new Set<Turn>()

  constructor(concurrency: number) {
    this.#concurrency = concurrency
  }

  get running(): number {
    return this.#running.size
  }

  get waiting(): number {
    return this.#waiting.size
  }

  /** Whether the queue has no room for the request. Requests of a lower rank do not count. */
  isFull(request: TurnRequest, most: number): boolean {
    const { waiting } = PRIORITIES[priorityOf(request)]
    if (this.#waiting.size < Math.min(most, waiting) || this.#hasRoom(request)) return false
    const ahead = [...this.#waiting].filter((other) => rankOf(other) >= rankOf(request))
    return ahead.length >= most || like(request, ahead).length >= waiting
  }

  /** Waits for a turn, and returns the function that ends it. */
  take(request: TurnRequest): Promise<() => void> {
    const { signal, claim } = request
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(signal.reason)
      const review = (): void => this.#review()
      const leave = (): void => {
        claim?.watchers.delete(review)
        if (this.#running.delete(turn) || this.#waiting.delete(turn)) review()
      }
      const stop = (): void => {
        leave()
        reject(signal?.reason)
      }
      const begin = (): void => {
        signal?.removeEventListener('abort', stop)
        resolve(leave)
      }
      const turn: Turn = { ...request, begin }
      signal?.addEventListener('abort', stop, { once: true })
      claim?.watchers.add(review)
      this.#waiting.add(turn)
      review()
    })
  }

  /** Interrupts the running guesses, and returns their number. */
  interruptGuesses(): number {
    const guesses = [...this.#running].filter((turn) => priorityOf(turn) === 'guessed')
    for (const { interrupt } of guesses) interrupt?.()
    return guesses.length
  }

  #review(): void {
    const interrupted = this.#beyondShare()
    for (const turn of interrupted) this.#running.delete(turn)
    for (let next = this.#next(); next; next = this.#next()) {
      if (this.#running.size >= this.#concurrency) {
        const weakest = this.#weakestBelow(next)
        if (!weakest) break
        this.#running.delete(weakest)
        interrupted.push(weakest)
      }
      this.#waiting.delete(next)
      this.#running.add(next)
      next.begin()
    }
    for (const { interrupt } of interrupted) interrupt?.()
  }

  /** The youngest unread downloads pause, so that the oldest ones finish. */
  #beyondShare(): Turn[] {
    const unread = [...this.#running].filter((turn) => priorityOf(turn) === 'unread')
    const excess = unread.length - this.#shareOf('unread')
    return excess > 0 ? unread.filter(({ claim, interrupt }) => claim?.canPause && interrupt).slice(-excess) : []
  }

  #next(): Turn | undefined {
    const withinShare = new Map<TurnPriority, boolean>()
    let best: Turn | undefined
    for (const turn of this.#waiting) {
      if (best && rankOf(turn) <= rankOf(best)) continue
      const isWithin = withinShare.get(priorityOf(turn)) ?? this.#isWithinShare(turn)
      withinShare.set(priorityOf(turn), isWithin)
      if (isWithin) best = turn
    }
    return best
  }

  /** Among equals, a request that can pause gives way first, and then the youngest. */
  #weakestBelow(request: TurnRequest): Turn | undefined {
    const weight = (turn: Turn): number => 2 * rankOf(turn) + Number(!turn.claim?.canPause)
    const weaker = [...this.#running].filter((turn) => turn.interrupt && rankOf(turn) < rankOf(request))
    return weaker.sort((a, b) => weight(b) - weight(a)).at(-1)
  }

  #hasRoom(request: TurnRequest): boolean {
    const isFree = this.#running.size < this.#concurrency || this.#weakestBelow(request) !== undefined
    return isFree && this.#isWithinShare(request)
  }

  #isWithinShare(request: TurnRequest): boolean {
    const priority = priorityOf(request)
    return priority === 'awaited' || like(request, [...this.#running]).length < this.#shareOf(priority)
  }

  #shareOf(priority: TurnPriority): number {
    return Math.max(1, Math.floor(this.#concurrency * PRIORITIES[priority].share))
  }
}

function priorityOf({ claim }: TurnRequest): TurnPriority {
  return claim?.priority ?? 'awaited'
}

function rankOf(request: TurnRequest): number {
  return PRIORITIES[priorityOf(request)].rank
}

function like(request: TurnRequest, turns: Turn[]): Turn[] {
  return turns.filter((turn) => priorityOf(turn) === priorityOf(request))
}
