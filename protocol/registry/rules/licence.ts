/**
 * Whether a glob matches a version's licence, ignoring case: in the package's own words, or as SPDX spells it (licences/normal.ts).
 * "A OR B" matches only if both licences do, since the user may choose; "A AND B" and "A WITH B" match if either does.
 */

import { matches } from '../../runtime/glob.js'
import { normalLicence } from '../../runtime/licences/normal.js'

export function namesLicence(glob: string, licence: string): boolean {
  const wanted = glob.toLowerCase()
  if (holds(licence, (one) => matches(wanted, one))) return true
  const spelled = glob.includes('*') ? undefined : normalLicence(glob)?.toLowerCase()
  // `GPL-3.0` names both of its variants, and `GPL*` also a GPL whose version is left open.
  const isNamed = (id: string) =>
    id === spelled || matches(wanted, id) || matches(wanted, id.replace(/^licenseref-|-only$|-or-later$/, ''))
  return holds(normalLicence(licence) ?? '', isNamed)
}

/** Evaluates an expression whose terms may have several words. AND binds more tightly than OR. */
function holds(expression: string, isNamed: (licence: string) => boolean): boolean {
  const outer: { all: boolean; any: boolean }[] = []
  let group = { all: true, any: false }
  const close = () => {
    const isHit = group.all && group.any
    group = outer.pop() ?? { all: true, any: false }
    group.any ||= isHit
  }
  for (const token of expression.toLowerCase().split(/([()]|(?<=[\s)])(?:or|and|with)(?=[\s(]))/)) {
    const term = token.trim()
    if (term === '(') {
      outer.push(group)
      group = { all: true, any: false }
    } else if (term === ')') close()
    else if (term === 'or') group = { all: group.all && group.any, any: false }
    else if (term !== '' && term !== 'and' && term !== 'with') group.any ||= isNamed(term)
  }
  while (outer.length > 0) close()
  return group.all && group.any
}
