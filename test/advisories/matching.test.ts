/** Which versions an OSV document affects, by the examples of the schema and by each ecosystem's own order; and how lists keep advisories. */

import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { writeEntry } from '../../formats/debian/entry.js'
import { formats } from '../../formats/index.js'
import { mergeRows } from '../../primary/protection/advisories/merge.js'
import { readOsv } from '../../primary/protection/advisories/osv.js'
import { FLEET } from '../../protocol/contract/records/changes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import { Advisor } from '../../protocol/registry/advisories/advisor.js'
import { subjectOf, verdictOn } from '../../protocol/registry/advisories/affects.js'
import { AdvisoryLists } from '../../protocol/registry/advisories/lists.js'
import { BUCKETS, bucketOf, rowOf } from '../../protocol/registry/advisories/table.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { kits } from '../formats/kits.js'
import { MemoryFleet } from '../support/memory-fleet.js'
import { affected, osv, rated } from './osv.js'

const formatOf = (name: string) => formats.find((format) => format.name === name) ?? assert.fail(name)
const read = (document: object) => readOsv(document, formats) ?? assert.fail('it names no known ecosystem')
const verdict = (document: object, format: string, name: string, version: string, meta = '') =>
  verdictOn(read(document), formatOf(format), subjectOf(formatOf(format), { package: name, version, meta }))

describe('the versions that an advisory affects', () => {
  for (const { format, advisoryRanges = [] } of kits)
    for (const { ecosystem, events, ...versions } of advisoryRanges)
      it(`${ecosystem}: ${events}`, () => {
        const document = osv('TEST-1', affected(ecosystem, 'fern', events))
        for (const expected of ['affected', 'clear'] as const)
          for (const version of versions[expected])
            assert.equal(verdict(document, format, 'fern', version), expected, version)
      })

  it('compares listed versions and names as the ecosystem does, and keeps the case of npm names', () => {
    const listed = (ecosystem: string, name: string) =>
      osv('TEST-1', affected(ecosystem, name, '', { versions: ['1.0'] }))
    assert.equal(verdict(listed('PyPI', 'Tree_Fern'), 'pypi', 'tree.fern', '1.0.0'), 'affected')
    assert.equal(verdict(listed('NuGet', 'Tree.Fern'), 'nuget', 'tree.FERN', '1.0.0'), 'affected')
    assert.equal(verdict(listed('npm', 'Fern'), 'npm', 'fern', '1.0.0'), 'clear')
  })

  it('says what it cannot evaluate, and still finds the listed versions', () => {
    const odd = osv('TEST-1', affected('npm', 'fern', 'introduced:0 fixed:last-tuesday', { versions: ['1.0.0'] }))
    assert.deepEqual(
      ['1.0.0', '2.0.0'].map((version) => verdict(odd, 'npm', 'fern', version)),
      ['affected', 'undecided'],
    )
    const commits = { ranges: [{ type: 'GIT', events: [{ introduced: '0' }, { fixed: 'abcdef' }] }] }
    assert.equal(verdict(osv('TEST-1', affected('npm', 'fern', '', commits)), 'npm', 'fern', '1.0.0'), 'undecided')
    assert.equal(verdict(osv('TEST-1', affected('npm', 'fern', 'introduced:1.0.0')), 'npm', 'fern', 'odd'), 'undecided')
    assert.equal(verdict(osv('MAL-0000-1', affected('npm', 'fern', 'introduced:0')), 'npm', 'fern', 'odd'), 'affected')
  })

  it('knows packages of distributions by their source, and by the release that their version names', () => {
    const debian = osv('TEST-1', [
      affected('Debian:12', 'fern', 'introduced:0 fixed:1.0-1+deb12u2'),
      affected('Debian:13', 'fern', 'introduced:0 fixed:2.0-1'),
    ])
    const binary = (version: string, source: string) =>
      verdict(debian, 'debian', 'libfern1', version, writeEntry({ a: { text: `Source: ${source}\n`, places: [] } }))
    assert.deepEqual(
      ['1.0-1+deb12u1', '1.0-1+deb12u2', '0.9-1', '1.5-1', '2.0-1'].map((version) => binary(version, 'fern')),
      ['affected', 'clear', 'affected', 'undecided', 'clear'],
    )
    assert.deepEqual([binary('7:9.0-1', 'fern (0.9-1)'), binary('0.9-1', 'moss')], ['affected', 'clear'])
    const rocky = osv('TEST-2', affected('Rocky Linux:9', 'fern', 'introduced:0 fixed:1:2.0-1.el9'))
    const built = (release: string) =>
      verdict(rocky, 'rpm', 'fern-libs', `1:1.0-${release}.x86_64`, `{"sourceRpm":"fern-1.0-${release}.src.rpm"}`)
    assert.deepEqual([built('1.el9'), built('1.el8')], ['affected', 'clear'])
  })
})

describe('the severity of an advisory', () => {
  const V4 = 'CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:H/VI:H/VA:H/SC:N/SI:N/SA:N/E:U'
  // The scores are those of the examples in the specifications of CVSS.
  for (const [vectors, more, severity, score] of [
    [['AV:N/AC:L/Au:N/C:C/I:C/A:C'], {}, 'high', 10],
    [['CVSS:3.0/AV:N/AC:L/PR:N/UI:R/S:C/C:L/I:L/A:N'], {}, 'moderate', 6.1],
    [['CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:N/A:N/E:U'], {}, 'high', 7.5],
    [['AV:N/AC:L/Au:N/C:N/I:N/A:C', V4], {}, 'critical', 9.3],
    [[V4], rated('MODERATE'), 'moderate', 9.3],
    [['negligible'], {}, 'low', undefined],
    [
      ['CVSS:3.1/AV:N/AC:L/PR:N/UI:N', 'CVSS:4.0/AV:Q/AC:L/AT:N/PR:N', 'nonsense'],
      rated('constructor'),
      'unknown',
      undefined,
    ],
    [[], { aliases: ['MAL-0000-1'] }, 'malware', undefined],
    [[], { database_specific: { severity: 'HIGH', cwe_ids: ['CWE-506', 'CWE-829'] } }, 'malware', undefined],
    [[], rated(' High\n'), 'high', undefined],
    [[` ${V4} `], {}, 'critical', 9.3],
    [[], { summary: 'Important: only errata begin with their rating' }, 'unknown', undefined],
  ] as const)
    it(`is ${severity} for ${vectors.join(' and ')} ${JSON.stringify(more)}`, () => {
      const rating = { severity: vectors.map((vector) => ({ score: vector })), ...more }
      const advisory = read(osv('TEST-1', affected('npm', 'fern', 'introduced:0'), rating))
      assert.deepEqual([advisory.severity, advisory.cvss?.score], [severity, score])
    })
})

it('reads the ratings of errata from their titles and references', () => {
  const severity = (ecosystem: string, more: object) =>
    read(osv('TEST-1', affected(ecosystem, 'fern', 'introduced:0'), more)).severity
  assert.equal(severity('AlmaLinux:9', { summary: 'Important: fern security update' }), 'high')
  assert.equal(severity('Rocky Linux:8', { summary: 'Moderate: fern security update' }), 'moderate')
  const references = [{ type: 'ARTICLE', url: 'https://errata.example/security/updates/classification/#critical' }]
  assert.equal(severity('Red Hat:enterprise_linux:9::baseos', { references }), 'critical')
})

it('keeps an advisory whose time is malformed', () => {
  assert.equal(
    read(osv('TEST-1', affected('npm', 'fern', 'introduced:0'), { modified: '1-01-01T00:00:00Z' })).id,
    'TEST-1',
  )
})

it('keeps only one plain line and a web address of the texts of an advisory', () => {
  const references = [
    { type: 'ADVISORY', url: 'javascript:alert(1)' },
    { type: 'WEB', url: 'https://fern.example/1' },
  ]
  const texts = { summary: '', details: `A\u001b[31m\r\nB\t${'long '.repeat(100)}`, references }
  const { summary, url } = read(osv('TEST-1', affected('npm', 'fern', 'introduced:0'), texts))
  assert.match(summary, /^A \[31m B (long ){30,40}\.\.\.$/)
  assert.equal(url, 'https://fern.example/1')
  assert.throws(() => read(osv('TEST-1', affected('npm', 'fern\tnpm moss', 'introduced:0'))), /no valid package/)
})

it('an advisory blocks again when its exception ends, and replies that were kept become invalid', async (t) => {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  const row = rowOf(read(osv('MAL-0000-1', affected('npm', 'fern', 'introduced:0'))))
  const rows = Array.from({ length: BUCKETS }, (_, number) => (number === bucketOf(row) ? [row] : []))
  const { bytes, counts } = await mergeRows(undefined, rows, false)
  const list = { blob: { digest: 'a' as Digest, size: 0, root: '', hashes: {} }, at: '', counts, hasArchive: false }
  const until = '2030-01-01T00:00:00.000Z'
  const exception = { id: 'e', advisories: ['mal-0000-1'], owner: '', reason: '', until, createdAt: '', createdBy: '' }
  await fleet.ledger.commit({
    scope: FLEET,
    by: 'admin',
    steps: [
      { kind: 'access', subject: 'advisorySource', id: 'files', record: { id: 'files', list } },
      { kind: 'access', subject: 'advisoryException', id: 'e', record: exception },
    ],
  })
  const metadata = fleet.ledger.state
  const lists = new AdvisoryLists({ metadata, read: async () => bytes, onError: assert.ifError, ending: t.signal })
  await lists.start()
  let nowMs = Date.parse(until) - 1
  const advisor = new Advisor(repositoryRecord('own'), formatOf('npm'), { lists, metadata, nowMs: () => nowMs })
  const state = () => ({
    digest: advisor.digest,
    blocks: advisor.findings({ package: 'fern', version: '1.0.0' })[0]?.blocks,
  })
  const during = state()
  nowMs++
  assert.deepEqual([during.blocks, state().blocks], [false, true])
  assert.notEqual(state().digest, during.digest)
})
