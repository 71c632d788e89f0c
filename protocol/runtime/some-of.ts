/** Names the first entries of a list, and counts the others. `total`: the length of the list, if `names` has only a part of it. */
export function someOf(names: readonly string[], most = 10, total = names.length): string {
  return names.slice(0, most).join(', ') + (total > most ? ` and ${total - most} more` : '')
}
