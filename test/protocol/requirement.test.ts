/** Requirements of dependencies. The examples follow each ecosystem's own documentation of its notation. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { computesRequirements } from '../../formats/conan/facts.js'
import { formats } from '../../formats/index.js'
import { admits, pinnedVersion } from '../../protocol/registry/rules/requirement.js'

/** Format, requirement, versions that it lets in, and versions that it does not. */
const EXAMPLES = [
  ['npm', '^1.2.3', '1.2.3 1.9.0', '1.2.2 2.0.0 1.3.0-beta'],
  ['npm', '1.x || >=2.5.0', '1.7.0 3.0.0', '2.4.0'],
  ['cargo', '1.2.3', '1.2.3 1.9.9', '2.0.0'],
  ['cargo', '>= 1.2, < 1.5', '1.4.9', '1.5.0 1.1.0'],
  ['cargo', '=1.2.3', '1.2.3', '1.2.4'],
  ['helm', '~1.2.3', '1.2.9', '1.3.0'],
  ['pypi', '~=2.2', '2.2 2.9.1', '3.0 2.1'],
  ['pypi', '~=1.4.5', '1.4.9', '1.5.0'],
  ['pypi', '>=1.0,!=1.3.*,<2.0', '1.0 1.4', '1.3 1.3.4 2.0'],
  ['pypi', '==1.1.*', '1.1 1.1.post1', '1.10'],
  ['rubygems', '~> 3.0.3, >= 3.0.5', '3.0.5', '3.0.4 3.1.0'],
  ['maven', '[1.0,2.0)', '1.0 1.9', '2.0 0.9'],
  ['maven', '[1.5]', '1.5', '1.6'],
  ['nuget', '(, 1.0]', '0.5.0 1.0.0', '1.0.1'],
  ['go', 'v1.2.3', 'v1.2.3', 'v1.2.4'],
  ['debian', '>= 1:2.0-1', '1:2.0-1 2:1.0', '3.0'],
  ['debian', '<< 2.0', '2.0~rc1', '2.0'],
] as const

const grammarOf = (format: string) => formats.find(({ name }) => name === format)?.grammar

for (const [format, requirement, inside, outside] of EXAMPLES)
  it(`the ${format} requirement ${requirement} lets in ${inside}, and not ${outside}`, () => {
    const answers = (versions: string) =>
      new Set(versions.split(' ').map((one) => admits(requirement, one, grammarOf(format))))
    assert.deepEqual([answers(inside), answers(outside)], [new Set([true]), new Set([false])])
  })

it('a requirement that is not understood has no answer', () => {
  for (const [format, requirement] of [
    ['npm', 'latest'],
    ['npm', 'github:acme/left'],
    ['maven', '(,1.0],[1.2,)'],
    ['maven', `\${left.version}`],
    ['conan', '[>=1 <2]'],
  ] as const)
    assert.equal(admits(requirement, '1.1.0', grammarOf(format)), undefined, requirement)
})

it('a range that leaves room for only one version pins that version', () => {
  const pins = [
    ['pypi', '>=0.5, ==1.0.0'],
    ['rubygems', '>= 0.5, = 1.0.0'],
    ['maven', '[1.0.0,1.0.0]'],
    ['maven', '[1.0.0,1.0.1]'],
    ['pypi', '>=0.5, ==1.*'],
  ].map(([format = '', requirement = '']) => pinnedVersion(requirement, grammarOf(format)))
  assert.deepEqual(pins, ['1.0.0', '1.0.0', '1.0.0', undefined, undefined])
})

it('the requirements of a Conan recipe count as computed unless they are plain texts', () => {
  const plain = [
    '    requires = "a/1", "b/[>=2]"\n    settings = "os"',
    '    requires = (\n        "a/1",\n        "b/2",\n    )',
    '        self.requires("a/1", transitive_headers=True)',
    '        self.cpp_info.requires = names',
    '    requires = None',
  ]
  const computed = [
    '    requires = NEEDS',
    '    requires = "a/1", f"b/{V}"',
    'self.requires(one)',
    'self.requires("a/" + v)',
  ]
  assert.deepEqual([...plain, ...computed].filter(computesRequirements), computed)
})
