/**
 * Matches globs for repository keys and package names: `*` stands for any run of characters, everything else is literal. Takes linear
 * time.
 */
export function matches(glob: string, text: string): boolean {
  const star = glob.indexOf('*')
  if (star < 0) return glob === text
  if (star === glob.length - 1) return text.startsWith(glob.slice(0, -1))
  const lastStar = glob.lastIndexOf('*')
  const [first, last] = [glob.slice(0, star), glob.slice(lastStar + 1)]
  if (text.length < first.length + last.length || !text.startsWith(first) || !text.endsWith(last)) return false
  let at = first.length
  // The parts are cut out one by one, so that a glob with hundreds of them costs little where the first one is missing.
  for (let from = star + 1; from < lastStar; from++) {
    if (glob[from] === '*') continue
    const part = glob.slice(from, glob.indexOf('*', from))
    const found = text.indexOf(part, at)
    if (found < 0) return false
    at = found + part.length
    from += part.length
  }
  return at <= text.length - last.length
}

export function matchesAny(globs: readonly string[], text: string): boolean {
  return globs.some((glob) => matches(glob, text))
}

/** A glob that begins with `!` makes an exception from the others, wherever it stands in the list. */
export function matchesWithExceptions(globs: readonly string[], text: string): boolean {
  return matchesAny(globs, text) && !globs.some((glob) => glob.startsWith('!') && matches(glob.slice(1), text))
}
