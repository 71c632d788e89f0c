/** The grammar of rules: version ranges in each ecosystem's own order, licences, names. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { formats } from '../../../formats/index.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import type { RepositoryRules } from '../../../protocol/contract/records/repositories.js'
import type { Grammar } from '../../../protocol/format/grammar.js'
import { type JudgedVersion, UNDECIDED } from '../../../protocol/format/reason.js'
import { namesLicence } from '../../../protocol/registry/rules/licence.js'
import { parseBlockedRange, parseRange } from '../../../protocol/registry/rules/range.js'
import { RuleSet } from '../../../protocol/registry/rules/rule-set.js'

const grammarOf = (name: string): Grammar => formats.find((format) => format.name === name)?.grammar ?? {}
const NO_RULES: RepositoryRules = {
  cooldownDays: 0,
  cooldownExceptions: [],
  blocked: [],
  reservedNames: [],
  mergedNames: [],
}

describe('a range of versions', () => {
  const table: [format: string, range: string, inside: string[], outside: string[]][] = [
    ['npm', '>=1.0 <1.4.2', ['1.0.0', '1.4.1', '1.4.2-rc.1'], ['0.9.9', '1.4.2', '1.0.0-rc.1', 'x']],
    ['npm', '1.2.3, 1.3, 2.*', ['1.2.3', '1.3.0', '2.0.0-beta'], ['1.2.4', '12.0.0']],
    ['npm', '3.1.0 >= 4 , < 5', ['3.1.0', '4.0.0', '4.9.9'], ['5.0.0', '3.1.1']],
    ['cargo', '<=0.10', ['0.9.0', '0.10.0'], ['0.10.1']],
    ['maven', '<2.17.1', ['2.17', '2.17.1-SNAPSHOT', '2.9'], ['2.17.1', '2.18-alpha']],
    ['maven', '1.0', ['1', '1.0.0'], ['1.0.1']],
    ['nuget', '>=1.0 <1.2-rc', ['1.0.0', '1.0.0.5', '1.2.0-beta'], ['1.0.0-rc', '1.2.0-RC', '1.2.0']],
    ['pypi', '>=1.0rc1,<1.0.post1', ['1.0rc1', '1.0'], ['1.0b2', '1.0.post1']],
    ['pypi', '1!2.0', ['1!2.0.0'], ['2.0']],
    ['go', '>=1.2 <v1.10.0', ['v1.2.0', 'v1.9.0'], ['v1.10.0', 'v1.2.0-pre']],
    ['oci', 'sha256:ab*', ['sha256:abcd'], ['sha256:cdab']],
  ]
  for (const [format, range, inside, outside] of table)
    it(`the range ${range} includes the right ${format} versions`, () => {
      const includes = parseRange(range, grammarOf(format))
      for (const version of inside) assert.equal(includes(version), true, version)
      for (const version of outside) assert.equal(includes(version), false, version)
    })

  for (const [format, range] of [
    ['npm', '>='],
    ['npm', '>=one'],
    ['npm', 'latest'],
    ['npm', '>=<1.0.0'],
    ['npm', '>=1.*'],
    ['npm', ' , '],
    ['oci', '>=1.0'],
  ] as const)
    it(`the ${format} range ${JSON.stringify(range)} is refused`, () => {
      assert.throws(() => parseRange(range, grammarOf(format)), { kind: 'invalid' })
    })
})

it("a block's pattern names a version with fewer zeros only where the ecosystem takes it for the same", () => {
  const blocked = (format: string) =>
    ['1', '1.0', '1.0rc1', '1.0.3', '1.1'].filter(parseBlockedRange('1.0.*', grammarOf(format)))
  assert.deepEqual(blocked('pypi'), ['1', '1.0', '1.0rc1', '1.0.3'])
  assert.deepEqual(blocked('debian'), ['1.0.3'])
})

it('a licence rule matches unless the user can choose another licence', () => {
  for (const [glob, licence, named] of [
    ['GPL-*', 'GPL-3.0-only', true],
    ['gpl-*', '(GPL-2.0 AND MIT)', true],
    ['GPL-*', 'GPL-2.0 WITH Classpath-exception-2.0', true],
    ['GPL-*', '(MIT OR GPL-3.0)', false],
    ['GPL-*', 'GPL-2.0 OR GPL-3.0', true],
    ['GPL-*', 'LGPL-3.0', false],
    ['*', '', false],
  ] as const)
    assert.equal(namesLicence(glob, licence), named, licence)
})

describe('repository rules', () => {
  const judged = (name: string, version = '1.0.0', more = {}) => ({
    package: name,
    version,
    publishedAt: '2026-01-01T00:00:00.000Z',
    files: [],
    meta: '',
    ...more,
  })

  const refusalOf = (rules: RuleSet, version: JudgedVersion, now = '2026-01-02T00:00:00Z') => {
    const answer = rules.about(version.package)?.(version, Date.parse(now))
    return answer === UNDECIDED ? undefined : answer
  }

  it('rules match names in all spellings of an ecosystem', () => {
    const reserves = (format: string, glob: string, name: string) =>
      new RuleSet('key', { ...NO_RULES, reservedNames: [glob] }, grammarOf(format)).reserves(name)
    assert.ok(reserves('pypi', 'Acme_*', 'acme-tool'))
    assert.ok(reserves('cargo', 'acme_*', 'acme-tool'))
    assert.ok(reserves('nuget', 'Acme.*', 'acme.tool'))
    assert.ok(reserves('npm', '@acme/*', '@ACME/tool'))
    assert.ok(reserves('maven', 'com.acme*', 'com.acme.deep:lib'))
    assert.ok(!reserves('npm', '@acme/*', '@acme-other/tool'))
    assert.ok(!reserves('pypi', 'acme-*', 'notacme-x'))
  })

  it('a block applies to versions that match all its fields, and gives the reason', () => {
    const digest = 'ab'.repeat(32) as Digest
    const rules = new RuleSet(
      'npm-all',
      {
        ...NO_RULES,
        blocked: [
          { name: 'left', versions: '<1.1', reason: 'it deletes the disk' },
          { digest, reason: 'malware' },
          { licence: 'AGPL-*', name: 'gift*', reason: 'not with us' },
        ],
      },
      grammarOf('npm'),
    )
    assert.equal(refusalOf(rules, judged('left'))?.reason, 'left@1.0.0 is blocked in npm-all: it deletes the disk')
    assert.equal(refusalOf(rules, judged('left', '1.1.0')), undefined)
    assert.equal(refusalOf(rules, judged('lefty')), undefined)
    const file = { path: 'x', offered: true as const, promised: { sha256: digest } }
    assert.match(refusalOf(rules, judged('any', '1.0.0', { files: [file] }))?.reason ?? '', /malware/)
    const entry = { meta: JSON.stringify({ license: 'AGPL-3.0' }) }
    assert.match(refusalOf(rules, judged('gift-wrap', '1.0.0', entry))?.reason ?? '', /not with us/)
    assert.equal(refusalOf(rules, judged('wrap', '1.0.0', entry)), undefined)
    const old = { meta: JSON.stringify({ licenses: [{ type: 'MIT' }, { type: 'AGPL-3.0' }] }) }
    assert.equal(refusalOf(rules, judged('gift-wrap', '1.0.0', old)), undefined)
  })

  it('a cooldown refuses a version until it is old enough', () => {
    const rules = new RuleSet(
      'slow',
      { ...NO_RULES, cooldownDays: 7, cooldownExceptions: ['@acme/*', 'left@>=2 <3'] },
      grammarOf('npm'),
    )
    const refusal = refusalOf(rules, judged('left'), '2026-01-07T23:59:59Z')
    assert.equal(
      refusal?.reason,
      'left@1.0.0 was published at 2026-01-01T00:00Z and may be used from 2026-01-08T00:00Z: slow has a minimum age of 7 days',
    )
    assert.equal(refusal?.untilMs, Date.parse('2026-01-08T00:00:00Z'))
    assert.equal(refusalOf(rules, judged('left'), '2026-01-08T00:00:00Z'), undefined)
    assert.equal(refusalOf(rules, judged('left', '2.1.0')), undefined)
    assert.ok(refusalOf(rules, judged('left', '3.0.0')))
    assert.equal(refusalOf(rules, judged('@acme/x')), undefined)
    assert.ok(refusalOf(rules, judged('left', '1.0.0', { publishedAt: 'never' }), '2030-01-01T00:00:00Z'))
  })

  it('judges no version where no rule is about the package, or all versions are old enough', () => {
    const rules = new RuleSet('slow', { ...NO_RULES, cooldownDays: 7, blocked: [{ name: 'evil', reason: 'no' }] })
    const dayMs = 86_400_000
    assert.ok(rules.about('left', 6 * dayMs))
    assert.equal(rules.about('left', 7 * dayMs), undefined)
    assert.ok(rules.about('evil', 7 * dayMs))
    assert.equal(new RuleSet('key', { ...NO_RULES, reservedNames: ['left'] }).about('left'), undefined)
  })

  it('cannot judge a version whose age or digest is not known yet', () => {
    const digest = 'ab'.repeat(32) as Digest
    const answer = (rules: Partial<RepositoryRules>, more: Partial<JudgedVersion>) =>
      new RuleSet('key', { ...NO_RULES, ...rules }).about('left')?.({ ...judged('left'), ...more }, 0)
    const file = { path: 'x', offered: true as const, promised: { sha1: 'x' } }
    assert.equal(answer({ cooldownDays: 1 }, { publishedAt: '' }), UNDECIDED)
    assert.equal(answer({ blocked: [{ digest, reason: 'no' }] }, { files: [file] }), UNDECIDED)
    assert.equal(answer({ blocked: [{ digest, versions: '2.*', reason: 'no' }] }, { files: [file] }), undefined)
    const blocked = [
      { digest, reason: 'no' },
      { name: 'left', reason: 'known at once' },
    ]
    assert.match(JSON.stringify(answer({ blocked }, { files: [file] })), /known at once/)
  })
})
