// @ts-check

/** @type {import('./cairn-plugin.js').Manifest} */
export const manifest = {
  name: 'licence-gate',
  version: '1.0.0',
  description: 'Refuses versions whose licence is not allowed, and quarantines those that name none',
  settings: {
    allowed: {
      type: 'list',
      about: 'SPDX identifiers, or whole texts as packages write them',
      default: ['MIT', 'ISC', '0BSD', 'BSD-2-Clause', 'BSD-3-Clause', 'Apache-2.0'],
    },
    except: { type: 'list', about: 'Packages that may have any licence', default: [] },
  },
}

/** @type {import('./cairn-plugin.js').Validate} */
export function validate({ package: name, facts: { licence }, isComplete }, { settings }) {
  if (settings.except.includes(name)) return
  // Maven's licence is in the POM, and the version is checked again when that arrives.
  if (!licence && !isComplete) return
  if (!licence) return { hold: 'It names no licence' }
  if (!isAllowed(licence, settings.allowed))
    return { refuse: `The licence ${licence} is not allowed here. Allowed are: ${settings.allowed.join(', ')}` }
}

/** @type {import('./cairn-plugin.js').Facts} */
export function facts({ package: name, facts: { licence } }, { settings }) {
  if (settings.except.includes(name)) return [{ label: 'Licence policy', value: 'exempt' }]
  if (!licence) return []
  return [{ label: 'Licence policy', value: isAllowed(licence, settings.allowed) ? 'allowed' : 'not allowed' }]
}

/**
 * Evaluates an SPDX expression. AND binds more tightly than OR, and an exception (WITH) only grants more.
 * @param {string} licence
 * @param {string[]} allowed
 */
function isAllowed(licence, allowed) {
  const known = new Set(allowed.map((one) => one.toLowerCase()))
  if (known.has(licence.toLowerCase())) return true
  const words = licence.toLowerCase().match(/[()]|[^\s()]+/g) ?? []
  if (words.length > 200) return false
  const take = (/** @type {string} */ word) => words[0] === word && words.shift() !== undefined
  /** @returns {boolean} */
  const one = () => {
    if (take('(')) return [either(), take(')')].every(Boolean)
    const id = words.shift() ?? ''
    const exception = take('with') ? words.shift() : undefined
    return known.has(id) || known.has(`${id} with ${exception}`)
  }
  const both = () => {
    const parts = [one()]
    while (take('and')) parts.push(one())
    return parts.every(Boolean)
  }
  const either = () => {
    const choices = [both()]
    while (take('or')) choices.push(both())
    return choices.some(Boolean)
  }
  return either() && words.length === 0
}
