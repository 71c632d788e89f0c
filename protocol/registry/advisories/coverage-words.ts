/** Says what a source of advisories covers, in the same words for the console and the command. */

/** Completes the sentence "The source covers …", from the field `coverage` of a source. */
export function coverageInWords(coverage: readonly Record<string, unknown>[]): string {
  const words = coverage.flatMap(({ ecosystem, covers, is_declared }) => {
    const notes = [covers !== 'all' && `only ${covers}`, is_declared && 'declared'].filter(Boolean)
    return covers === 'none' ? [] : `${ecosystem}${notes.length === 0 ? '' : ` (${notes.join(', ')})`}`
  })
  return words.join(', ') || 'no whole ecosystem'
}
