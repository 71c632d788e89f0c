/**
 * Recognises one licence by a common spelling of its name, or by the address of its text. Every word must be accounted for, so a name with a
 * restriction, such as "MIT for friends", is not recognised. A name that leaves the version open, such as "BSD License", is not guessed: it
 * becomes a reference to its family, such as `LicenseRef-BSD`.
 */
import { spdxExpression } from './spdx.js'

/** Words that tell no licence from another. */
const FILLER = new Set(
  'the a license licence licenses licensed version ver v software gnu osi approved only'.split(' '),
)

/** Licences whose names have no version: the identifier, then its spellings without filler words. */
const NAMED: Readonly<Record<string, string>> = {
  MIT: 'mit|expat|mit expat|mit x 11|mit style',
  'MIT-0': 'mit 0|mit no attribution',
  ISC: 'isc|iscl',
  '0BSD': '0 bsd|zero clause bsd|bsd zero clause',
  'BSD-2-Clause':
    'bsd 2|bsd 2 clause|2 clause bsd|two clause bsd|simplified bsd|bsd simplified|freebsd|bsd 2 clause simplified',
  'BSD-3-Clause':
    'bsd 3|bsd 3 clause|3 clause bsd|three clause bsd|new bsd|bsd new|modified bsd|revised bsd|bsd 3 clause new or revised|go|edl|edl 1|eclipse distribution|eclipse distribution 1',
  'BSD-4-Clause': 'bsd 4 clause|4 clause bsd|original bsd',
  // Versions before 2.0 went out of use in 2004, and the classifier of Python packages names none.
  'Apache-2.0': 'apache|asl',
  'PSF-2.0': 'psf|psfl|psf 2|python foundation|python foundation 2',
  'Python-2.0': 'python',
  'CC0-1.0':
    'cc 0|cc 0 1|cc 0 1 universal|cc 0 1 universal public domain dedication|public domain per creative commons cc 0|creative commons zero',
  Unlicense: 'unlicense',
  Zlib: 'zlib|zlib libpng',
  'BSL-1.0': 'boost|boost 1',
  HPND: 'hpnd|historical permission notice and disclaimer',
  'UPL-1.0': 'upl|universal permissive|universal permissive 1',
  'MS-PL': 'ms pl|microsoft public',
  PostgreSQL: 'postgresql',
  'LicenseRef-BSD': 'bsd|bsd style|bsd like',
  'LicenseRef-Public-Domain': 'public domain',
  'LicenseRef-Proprietary': 'proprietary|other proprietary|commercial|unlicensed',
}

/** Licences whose identifiers are the family and a version. */
const FAMILIES: Readonly<Record<string, string>> = {
  Apache: 'apache|asl|al|asf|apache public',
  GPL: 'gpl|general public|public',
  LGPL: 'lgpl|lesser general public|lesser public|lesser gpl|library general public|library or lesser general public',
  AGPL: 'agpl|affero general public|affero gpl|affero',
  GFDL: 'gfdl|fdl|free documentation',
  MPL: 'mpl|mozilla public|mozilla',
  EPL: 'epl|eclipse public|eclipse',
  CDDL: 'cddl|common development and distribution',
  CPL: 'cpl|common public',
  EUPL: 'eupl|european union public',
  Artistic: 'artistic',
  AFL: 'afl|academic free',
  OSL: 'osl|open',
  OFL: 'ofl|sil ofl|sil open font',
  ZPL: 'zpl|zope public',
  SSPL: 'sspl|server side public',
  BUSL: 'busl|business source',
  Elastic: 'elastic',
  'CC-BY': 'cc by|creative commons attribution',
  'CC-BY-SA': 'cc by sa|creative commons attribution sharealike',
}
/** These spellings name a licence only together with a version. */
const VAGUE = new Set(['public', 'open', 'al', 'eclipse', 'mozilla'])
const GNU = new Set(['GPL', 'LGPL', 'AGPL', 'GFDL'])

/** The sites of the licences' stewards and of the lists of licences. The last part of such an address names the licence. */
const SITES =
  /^https?:\/\/(?:www\.)?(?:opensource|spdx|apache|gnu|eclipse|mozilla)\.org\/(?:licenses?|legal|copyleft|org\/documents|(?=mpl\/))\/?([\w./+-]{1,80})$/

const [IDS, FAMILY_IDS] = [bySpelling(NAMED), bySpelling(FAMILIES)]

function bySpelling(table: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  return new Map(Object.entries(table).flatMap(([id, all]) => all.split('|').map((one) => [one, id] as const)))
}

/** `text`: in lower case, with "or later" written as '+'. undefined: it is not the name of one known licence. */
export function licenceNamed(text: string): string | undefined {
  if (/^https?:/.test(text)) return licenceAt(text)
  const known = spdxExpression(text) ?? spelledAs(text)
  if (known !== undefined) return known
  // A name is often followed by its abbreviation, which may be the more exact of the two.
  const [, before = '', inner = '', after = ''] = /^([^()]+)\(([^()]+)\)([^()]*)$/.exec(text) ?? []
  const [name, abbreviation] = [spelledAs(before + after), inner === '' ? undefined : licenceNamed(inner.trim())]
  if (name === undefined || abbreviation === undefined || familyOf(name) !== familyOf(abbreviation)) return undefined
  return name.startsWith('LicenseRef-') || abbreviation.endsWith('-or-later') ? abbreviation : name
}

function licenceAt(address: string): string | undefined {
  if (/^https?:\/\/creativecommons\.org\/publicdomain\/zero\/1\.0/.test(address)) return 'CC0-1.0'
  const name = SITES.exec(address)?.[1]?.replace(/^old-licenses\/|(?:\.en)?\.(?:txt|html|php)$|\/$/g, '')
  if (name === undefined) return undefined
  // The steward's site leaves its own name out, and Eclipse writes 1.0 as v10.
  const spelled = address.includes('apache.org/') ? `apache ${name}` : name.replace(/-v(\d)0$/, ' $1')
  return spdxExpression(name) ?? spelledAs(spelled)
}

function spelledAs(text: string): string | undefined {
  // Letters of other alphabets are words too, which no spelling has.
  const found = text.replace(/(gpl|pl|apache)v(?=\d)/g, '$1 ').match(/\p{L}+|\d+(?:\.\d+)*/gu) ?? []
  const words = found.filter((word) => !FILLER.has(word)).map((word) => word.replace(/(?:\.0){1,2}$/, ''))
  const named = IDS.get(words.join(' '))
  if (named !== undefined) return named
  const version = /^\d/.test(words.at(-1) ?? '') ? words.pop() : undefined
  const spelling = words.join(' ')
  const family = FAMILY_IDS.get(spelling)
  if (family === undefined || (spelling === 'public' && !text.includes('gnu'))) return undefined
  if (version === undefined) return VAGUE.has(spelling) ? undefined : `LicenseRef-${family}`
  const later = GNU.has(family) && text.includes('+') ? '+' : ''
  return spdxExpression(`${family}-${version.includes('.') ? version : `${version}.0`}${later}`)
}

function familyOf(id: string): string {
  return id.replace('LicenseRef-', '').replace(/-.*/s, '')
}
