/** Sorts results that arrive one by one, without holding up other requests. */
import { pace } from '../../runtime/reading/pace.js'
import type { SearchBudget } from './budget.js'

/** Returns the first `count` items in the order, and never holds more than those. Equal items keep the order of their arrival. */
export async function firstSorted<T>(
  items: AsyncIterable<T>,
  order: (a: T, b: T) => number,
  count: number,
  budget: SearchBudget,
): Promise<T[]> {
  const kept: T[] = []
  for await (const item of items) {
    let [low, high] = [0, kept.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (order(item, kept[middle] ?? item) < 0) high = middle
      else low = middle + 1
    }
    kept.splice(low, 0, item)
    if (kept.length > count) kept.pop()
    budget.checkResults(kept.length)
    if (pace.isDue) await budget.spend()
  }
  return kept
}
