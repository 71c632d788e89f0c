/** Versions as apk orders them: numbers, a letter, suffixes and a revision, as in 1.2.3a_rc1-r4. */

const VERSION = /^(\d+(?:\.\d+)*)([a-z]?)((?:_(?:alpha|beta|pre|rc|cvs|svn|git|hg|p)\d*)*)(?:~[0-9a-f]+)?(?:-r(\d+))?$/
/** In order. '' is a version without a suffix. */
const SUFFIXES = ['alpha', 'beta', 'pre', 'rc', '', 'cvs', 'svn', 'git', 'hg', 'p']

/** undefined: one of them is no version. A text without a revision stands for all revisions. */
export function compareVersions(a: string, b: string): number | undefined {
  const [one, other] = [VERSION.exec(a), VERSION.exec(b)]
  if (!one || !other) return undefined
  const [left, right] = [ranksOf(one), ranksOf(other)]
  const order = left.map((rank, i) => rank - (right[i] ?? 0)).find((difference) => difference !== 0)
  return order ?? (one[4] === undefined || other[4] === undefined ? 0 : Number(one[4]) - Number(other[4]))
}

/** Numbers that are compared in turn. The end of a list has a rank, too. */
function ranksOf([, numbers = '', letter = '', suffixes = '']: RegExpExecArray): number[] {
  const ranked = [...suffixes.matchAll(/_([a-z]+)(\d*)/g)].flatMap(([, name = '', number]) => [
    SUFFIXES.indexOf(name),
    Number(number),
  ])
  return [...numbers.split('.').map(Number), -1, letter.codePointAt(0) ?? 0, ...ranked, SUFFIXES.indexOf('')]
}
