/** Returns the items in random order (Fisher and Yates). */
export function shuffled<T extends number | object>(list: readonly T[], random: () => number): T[] {
  const mixed: T[] = []
  for (const item of list) {
    const at = Math.floor(random() * (mixed.length + 1))
    mixed.push(mixed[at] ?? item)
    mixed[at] = item
  }
  return mixed
}
