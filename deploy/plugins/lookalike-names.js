// @ts-check

/** @type {import('./cairn-plugin.js').Manifest} */
export const manifest = {
  name: 'lookalike-names',
  version: '1.0.0',
  description: 'Holds packages whose name could be mistaken for that of a well-known one',
  settings: {
    known: { type: 'list', about: 'Names to protect: your own, and those that you depend on most' },
    except: { type: 'list', about: 'Similar names that are harmless', default: [] },
  },
}

/** Shorter names are one letter away from too many honest ones. */
const SHORTEST = 5

/** @type {import('./cairn-plugin.js').Validate} */
export function validate({ package: name }, { settings }) {
  /** @type {string[]} */
  const known = settings.known
  if (known.includes(name) || settings.except.includes(name)) return
  const own = skeleton(name)
  const similar = known.find((other) => {
    const theirs = skeleton(other)
    return own === theirs || (theirs.length >= SHORTEST && isOneTypoApart(own, theirs))
  })
  if (similar) return { hold: `The name ${name} looks like ${similar}` }
}

/**
 * What is left of a name at a glance: no case, no separators, and one letter for those that look alike.
 * @param {string} name
 */
function skeleton(name) {
  return name
    .toLowerCase()
    .replace(/[-_.@/:]/g, '')
    .replaceAll('0', 'o')
    .replace(/[1i]/g, 'l')
    .replaceAll('rn', 'm')
    .replaceAll('vv', 'w')
}

/**
 * Whether a letter was added, left out, replaced, or swapped with its neighbour.
 * @param {string} a
 * @param {string} b
 */
function isOneTypoApart(a, b) {
  if (Math.abs(a.length - b.length) > 1) return false
  let at = 0
  while (at < a.length && a[at] === b[at]) at++
  const sameAfter = (/** @type {number} */ i, /** @type {number} */ j) => a.slice(at + i) === b.slice(at + j)
  const isSwapped = a[at] === b[at + 1] && a[at + 1] === b[at] && sameAfter(2, 2)
  return sameAfter(1, 1) || sameAfter(1, 0) || sameAfter(0, 1) || isSwapped
}
