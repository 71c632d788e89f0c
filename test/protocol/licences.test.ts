/** Licences as packages spell them. The expected identifiers are those of the SPDX License List. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { factsOfPom } from '../../formats/maven/facts.js'
import { readProject } from '../../formats/maven/pom.js'
import { licenceIn } from '../../formats/pypi/licence.js'
import { namesLicence } from '../../protocol/registry/rules/licence.js'
import { normalLicence } from '../../protocol/runtime/licences/normal.js'

const SPELLINGS: [expression: string | undefined, ...spellings: string[]][] = [
  ['MIT', 'mit', 'MIT License', 'The MIT License (MIT)', 'Expat', 'http://www.opensource.org/licenses/mit-license.php'],
  [
    'Apache-2.0',
    'The Apache Software License, Version 2.0',
    'Apache License, Version 2.0',
    'Apache 2',
    'ASL 2.0',
    'Apache Software License',
    'Apache License v2.0',
    'https://www.apache.org/licenses/LICENSE-2.0.txt',
  ],
  ['Apache-1.1', 'Apache Software License, Version 1.1'],
  ['BSD-3-Clause', 'New BSD License', 'BSD 3-Clause "New" or "Revised" License', 'BSD (3 clause)', 'EDL 1.0'],
  ['BSD-2-Clause', 'Simplified BSD', 'The BSD 2-Clause License'],
  ['LicenseRef-BSD', 'BSD', 'BSD License'],
  ['ISC', 'ISC License (ISCL)'],
  ['GPL-3.0-or-later', 'GPLv3+', 'GPL-3+', 'GNU General Public License v3 or later (GPLv3+)', 'GPL v3 (or later)'],
  ['GPL-2.0-only', 'GPLv2', 'GPL-2.0', 'GNU General Public License, version 2'],
  ['LicenseRef-GPL', 'GPL', 'GNU General Public License (GPL)'],
  ['LicenseRef-LGPL', 'GNU Library or Lesser General Public License (LGPL)'],
  ['LGPL-2.1-only', 'LGPLv2.1', 'http://www.gnu.org/licenses/old-licenses/lgpl-2.1.html'],
  ['AGPL-3.0-only', 'GNU Affero General Public License v3', 'AGPLv3'],
  ['MPL-2.0', 'Mozilla Public License 2.0 (MPL 2.0)', 'https://www.mozilla.org/MPL/2.0/'],
  ['EPL-1.0', 'Eclipse Public License - v 1.0', 'http://www.eclipse.org/legal/epl-v10.html'],
  ['PSF-2.0', 'Python Software Foundation License'],
  ['Unlicense', 'The Unlicense (Unlicense)'],
  ['MIT OR Apache-2.0', 'MIT/Apache-2.0', 'MIT License OR The Apache License, Version 2.0'],
  ['(GPL-2.0-or-later OR LGPL-3.0-or-later) AND MIT', '(GPLv2+ or LGPLv3+) and MIT'],
  ['GPL-2.0-only WITH Classpath-exception-2.0', 'GPL2 w/ CPE', 'GPLv2 with the Classpath Exception'],
  [undefined, '', 'MIT for friends', 'MIT (non-commercial)', 'MIT 非商用', 'MIT OR Ours', 'Public License 3', 'GPL 7'],
  [undefined, 'SEE LICENSE IN LICENSE.txt', 'https://example.test/licenses/MIT', '('.repeat(900), 'constructor'],
]

it('common spellings of licences become SPDX expressions, and other words become none', () => {
  const read = SPELLINGS.flatMap(([, ...spellings]) => spellings.map((one) => [one, normalLicence(one)]))
  assert.deepEqual(
    read,
    SPELLINGS.flatMap(([expression, ...spellings]) => spellings.map((one) => [one, expression])),
  )
})

it('a licence rule matches other spellings, and respects parentheses', () => {
  for (const [glob, licence, isNamed] of [
    ['GPL*', 'GNU General Public License v3 or later (GPLv3+)', true],
    ['GPL*', 'GNU General Public License (GPL)', true],
    ['GPL*', 'GNU Lesser General Public License v3 (LGPLv3)', false],
    ['GPL-3.0', 'GPLv3+', true],
    ['GPLv3', 'GPL-3.0-only', true],
    ['GPL*', '(MIT OR ISC) AND GPL-3.0-only', true],
    ['GPL*', 'MIT OR (ISC AND GPL-3.0-only)', false],
    ['GPL*', 'GPL-3.0-only AND Ours', true],
    ['*', '', false],
  ] as const)
    assert.equal(namesLicence(glob, licence), isNamed, `${glob} ${licence}`)
})

it('the licence of a Python package is the most exact one that its metadata names', () => {
  const classifier = (name: string) => `License :: OSI Approved :: ${name}`
  for (const [fields, expected] of [
    [{ 'license-expression': ['MIT'], license: ['GPL'] }, 'MIT'],
    [{ license: ['UNKNOWN'], classifier: [classifier('MIT License')] }, 'MIT'],
    [{ license: ['GPL'], classifier: [classifier('GNU General Public License v3 (GPLv3)')] }, 'GPL-3.0-only'],
    [
      { license: ['Dual License'], classifier: ['BSD License', 'Apache Software License'].map(classifier) },
      'LicenseRef-BSD OR Apache-2.0',
    ],
    [{ license: ['Apache License\n   Version 2.0, January 2004\n   TERMS'] }, 'Apache-2.0'],
  ] satisfies [Record<string, string[]>, string][])
    assert.equal(normalLicence(licenceIn(new Map(Object.entries(fields)))), expected)
})

it('a POM names its licence by the address of the text where the name says less', () => {
  const licence = '<name>BSD License</name><url>https://opensource.org/licenses/BSD-2-Clause</url>'
  const pom = readProject(Buffer.from(`<project><licenses><license>${licence}</license></licenses></project>`))
  assert.equal(factsOfPom(pom).licence, 'BSD-2-Clause')
})
