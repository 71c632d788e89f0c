// @ts-check

/** LicenseRef-BSD stands for "BSD License" without a variant. */
const PERMISSIVE = `MIT MIT-0 MIT-CMU ISC 0BSD BSD-2-Clause BSD-3-Clause LicenseRef-BSD Apache-2.0 PSF-2.0 Python-2.0
  BlueOak-1.0.0 BSL-1.0 Zlib Unicode-3.0 CC0-1.0 Unlicense LicenseRef-Public-Domain`.split(/\s+/)
/** Packages of these formats are expected to name a licence. Others are judged only if they name one. */
const WITH_LICENCES = ['npm', 'pypi', 'maven', 'cargo', 'nuget', 'rubygems', 'rpm']

/** @type {import('./cairn-plugin.js').Manifest} */
export const manifest = {
  name: 'licence-gate',
  version: '2.0.0',
  description: 'Refuses versions whose licence is not allowed, and quarantines those whose licence is unknown',
  upstreamFacts: true,
  settings: {
    allowed: { type: 'list', about: 'SPDX identifiers, or whole texts as packages write them', default: PERMISSIVE },
    except: { type: 'list', about: 'Packages that may have any licence', default: [] },
  },
}

/** @type {import('./cairn-plugin.js').Validate} */
export function validate({ package: name, format, facts, isComplete, isFromUpstream }, { settings }) {
  if (settings.except.includes(name) || isAllowed(facts, settings.allowed)) return
  if (facts.spdxLicence)
    return { refuse: `The licence ${facts.spdxLicence} is not allowed here. Allowed are: ${settings.allowed.join(', ')}` }
  if (facts.licence) return { hold: `Its licence "${facts.licence}" is not recognised` }
  if (!WITH_LICENCES.includes(format)) return
  if (isComplete && format === 'maven' && !isFromUpstream)
    return { wait: 'It names no licence, and no parent POM in this repository does' }
  if (isComplete) return { hold: 'It names no licence' }
  // From an upstream, only files such as signatures come without the package.
  if (!isFromUpstream) return { wait: 'Its licence is not known until its POM has arrived' }
}

/** @type {import('./cairn-plugin.js').Facts} */
export function facts({ package: name, facts }, { settings }) {
  if (settings.except.includes(name)) return [{ label: 'Licence policy', value: 'exempt' }]
  if (!facts.licence) return []
  return [{ label: 'Licence policy', value: isAllowed(facts, settings.allowed) ? 'allowed' : 'not allowed' }]
}

/**
 * Evaluates an SPDX expression. AND binds more tightly than OR, and an exception (WITH) only grants more.
 * @param {import('./cairn-plugin.js').Version['facts']} facts
 * @param {string[]} allowed
 */
function isAllowed({ licence = '', spdxLicence = '' }, allowed) {
  const known = new Set(allowed.map((one) => one.toLowerCase()))
  if (known.has(licence.toLowerCase())) return true
  const words = spdxLicence.toLowerCase().match(/[()]|[^\s()]+/g) ?? []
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
