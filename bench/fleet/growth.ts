/** Measures how much counters grow. */

/** Reads a counter of each item. The returned function tells by how much each has grown since. */
export async function growthOf<T>(
  items: readonly T[],
  read: (item: T) => Promise<number | undefined>,
): Promise<() => Promise<number[]>> {
  const readAll = () => Promise.all(items.map(read))
  const before = await readAll()
  // A counter that cannot be read gives NaN, which reaches no aim.
  return async () => (await readAll()).map((value, at) => Number(value) - Number(before[at]))
}
