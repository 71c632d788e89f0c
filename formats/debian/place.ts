/** Where a package is listed: in a component of a suite, or in the flat index of the repository. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'

/** 'suite/component', or FLAT. */
export type Place = string

export const FLAT: Place = ''

export const SUITE = /^[A-Za-z0-9][A-Za-z0-9.+~_-]{0,63}$/

/** Throws `invalid`. */
export function placeOf(suite: string, component: string): Place {
  for (const name of [suite, component])
    if (!SUITE.test(name))
      throw new RegistryError('invalid', `${quoted(name)} cannot be the name of a suite or component`, {
        code: 'invalid_suite',
      })
  return `${suite}/${component}`
}
