/**
 * Decides what a full cache takes in. When clients ask for more different things than it holds, an entry is mostly evicted before it is
 * used, and costs more than it saves. Taking one offer in 16, by chance, makes that cheap, and what is asked for often still gets in soon.
 */
export class Lottery {
  #state = 0x2545f491

  /** The same sequence of results in every process. */
  wins(): boolean {
    this.#state ^= this.#state << 13
    this.#state ^= this.#state >>> 17
    this.#state ^= this.#state << 5
    return (this.#state & 15) === 0
  }
}
