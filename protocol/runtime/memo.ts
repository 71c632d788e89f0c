/**
 * Remembers what can be worked out again. All memos of a process share one limit, so thousands of repositories can each have their own, and
 * the memory goes to those that are in use. A memo that nobody refers to any more takes none of it.
 *
 * Entries are recent or old. When the limit is reached, every memo loses the same share of its old entries, and when those run out, the
 * recent ones become old. Reading an old entry makes it recent.
 */

/** In bytes: a slot in a map, with the head of its key. */
const ENTRY_BYTES = 64
/** In bytes: a memo with its two maps. */
const MEMO_BYTES = 512
/** The share of the limit that is freed at a time. */
const STEP = 1 / 8

interface Shrinkable {
  readonly bytes: number
  readonly oldBytes: number
  forget(bytes: number): number
  age(): void
}

export class MemoPool {
  /** In bytes. */
  limit: number
  #used = 0
  #members: WeakRef<Shrinkable>[] = []

  constructor(limit: number) {
    this.limit = limit
  }

  join(member: Shrinkable): void {
    this.#members.push(new WeakRef(member))
  }

  /** `bytes` is negative for what was removed. */
  count(bytes: number): void {
    this.#used += bytes
    if (this.#used > this.limit) this.#shrink()
  }

  #shrink(): void {
    const members = this.#members.flatMap((member) => member.deref() ?? [])
    const sum = (of: 'bytes' | 'oldBytes') => members.reduce((all, member) => all + member[of], 0)
    const step = this.limit * STEP
    const surplus = () => sum('bytes') + step - this.limit
    // The generations change early, so that entries in use are read again before any of them must go.
    if (surplus() > 0 && sum('oldBytes') < surplus() + step) for (const member of members) member.age()
    const share = surplus() / sum('oldBytes')
    // What a small memo cannot give is taken from the next.
    let owed = 0
    for (const member of share > 0 ? members : []) {
      if (member.oldBytes > 0) owed = member.forget(owed + member.oldBytes * share)
    }
    this.#members = members.filter(({ bytes }) => bytes > 0).map((member) => new WeakRef(member))
    // If too little could be freed, the next attempt must still not come at once.
    this.#used = Math.min(sum('bytes'), this.limit - step / 2)
  }
}

/** The pool of this process. A primary or a node sets its limit at the start. */
export const memos = new MemoPool(32 * 1024 * 1024)

export class Memo<V extends NonNullable<unknown>> implements Shrinkable {
  /** 0: the memo is empty, and the pool does not know it. */
  bytes = 0
  oldBytes = 0
  #recent = new Map<string, V>()
  #old = new Map<string, V>()
  readonly #valueBytes: (value: V) => number
  readonly #pool: MemoPool

  /** `valueBytes`: an estimate of the memory that a value takes. It must not change while the value is remembered. */
  constructor(valueBytes: number | ((value: V) => number), pool = memos) {
    this.#valueBytes = typeof valueBytes === 'number' ? () => valueBytes : valueBytes
    this.#pool = pool
  }

  get(key: string): V | undefined {
    const recent = this.#recent.get(key)
    if (recent !== undefined || this.oldBytes === 0) return recent
    const old = this.#old.get(key)
    if (old === undefined) return undefined
    this.#old.delete(key)
    this.oldBytes -= this.#cost(key, old)
    this.#recent.set(key, old)
    return old
  }

  set(key: string, value: V): void {
    const before = this.get(key)
    const isJoining = this.bytes === 0
    const added = this.#cost(key, value) - (before === undefined ? 0 : this.#cost(key, before))
    this.#recent.set(key, value)
    this.bytes += added + (isJoining ? MEMO_BYTES : 0)
    if (isJoining) this.#pool.join(this)
    this.#pool.count(added + (isJoining ? MEMO_BYTES : 0))
  }

  /** For the pool: removes old entries of at most so many bytes, beginning with the oldest. Returns the bytes that are left over. */
  forget(bytes: number): number {
    let left = bytes
    for (const [key, value] of this.#old) {
      const cost = this.#cost(key, value)
      if (cost > left) break
      this.#old.delete(key)
      this.oldBytes -= cost
      this.bytes -= cost
      left -= cost
    }
    if (this.#old.size + this.#recent.size === 0) this.bytes = 0
    return left
  }

  /** For the pool: removes the old entries, and makes the recent ones old. */
  age(): void {
    this.bytes = this.#recent.size === 0 ? 0 : this.bytes - this.oldBytes
    this.oldBytes = Math.max(0, this.bytes - MEMO_BYTES)
    this.#old = this.#recent
    this.#recent = new Map()
  }

  #cost(key: string, value: V): number {
    return ENTRY_BYTES + key.length + this.#valueBytes(value)
  }
}
