/** Chooses the licence of a distribution among the three places where core metadata can name it. */
import { normalLicence } from '../../protocol/runtime/licences/normal.js'
import { textOr } from '../text/facts.js'
import type { CoreMetadata } from './metadata.js'

const LONGEST_NAME = 100

/** Returns the package's own words: the first that name a licence exactly, else the first that are recognised, else the first. */
export function licenceIn(fields: CoreMetadata['fields']): string | undefined {
  const expression = textOr(fields.get('license-expression')?.[0])
  if (expression !== undefined) return expression
  const written = fields.get('license')?.[0]?.trim() ?? ''
  // Some projects put the whole text of their licence into the field. Setuptools wrote UNKNOWN for none.
  const isName = written.length <= LONGEST_NAME && !written.includes('\n') && written !== 'UNKNOWN'
  const named = [isName ? written : '', classified(fields.get('classifier') ?? [])].filter(Boolean)
  const known = [...named, titleOf(written)].filter((one) => normalLicence(one) !== undefined)
  return known.find((one) => !normalLicence(one)?.includes('LicenseRef-')) ?? known[0] ?? named[0]
}

/** Several classifiers, such as `License :: OSI Approved :: MIT License`, are alternatives. */
function classified(classifiers: readonly string[]): string {
  const all = classifiers
    .filter((one) => one.startsWith('License ::'))
    .map((one) => one.slice(one.lastIndexOf('::') + 2).trim())
  return all
    .filter((one) => one !== 'OSI Approved' && one !== 'DFSG approved')
    .slice(0, 10)
    .join(' OR ')
}

/** The first line of a licence's text, with the version that follows it. */
function titleOf(text: string): string {
  const [first = '', second = ''] = text
    .slice(0, 3 * LONGEST_NAME)
    .split('\n')
    .map((line) => line.trim())
  return `${first} ${/^Version \d+(?:\.\d+)?/i.exec(second)?.[0] ?? ''}`.trim()
}
