/** A limited number of places that clients share. When none is free, the client that has the most loses its newest, so a few cannot lock the others out. */

interface HeldPlace {
  onLost: () => void
}

export class FairPlaces {
  readonly #limit: number
  readonly #byClient = new Map<string, Set<HeldPlace>>()
  #taken = 0

  constructor(limit: number) {
    this.#limit = limit
  }

  /** The share of the places that are taken, from 0 to 1. */
  get load(): number {
    return this.#taken / this.#limit
  }

  /** Returns the function that frees the place, or undefined if the client gets none. `onLost` is called if another client takes it over. */
  take(client: string, onLost: () => void): (() => void) | undefined {
    if (this.#taken >= this.#limit && !this.#makeRoomFor(client)) return undefined
    const place = { onLost }
    this.#byClient.set(client, (this.#byClient.get(client) ?? new Set()).add(place))
    this.#taken++
    return () => this.#free(client, place)
  }

  #makeRoomFor(client: string): boolean {
    const [loser, most] = [...this.#byClient].reduce((a, b) => (b[1].size > a[1].size ? b : a))
    const newest = [...most].at(-1)
    if (!newest || most.size <= (this.#byClient.get(client)?.size ?? 0) + 1) return false
    this.#free(loser, newest)
    newest.onLost()
    return true
  }

  #free(client: string, place: HeldPlace): void {
    const own = this.#byClient.get(client)
    if (!own?.delete(place)) return
    this.#taken--
    if (own.size === 0) this.#byClient.delete(client)
  }
}
