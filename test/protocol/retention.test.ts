/** Which versions retention rules choose, by tables. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { conan } from '../../formats/conan.js'
import { debian } from '../../formats/debian.js'
import { formats } from '../../formats/index.js'
import { maven } from '../../formats/maven.js'
import { npm } from '../../formats/npm.js'
import { rubygems } from '../../formats/rubygems.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { RetentionPolicy, RetentionRule } from '../../protocol/contract/records/repositories.js'
import type { Grammar } from '../../protocol/format/grammar.js'
import type { LabelledVersion } from '../../protocol/format/retainable.js'
import { newestOf } from '../../protocol/registry/catalogue/newest.js'
import { Retention } from '../../protocol/registry/retention/retention.js'

const DAY_MS = 86_400_000
const NOW_MS = Date.parse('2026-06-01T00:00:00Z')

/** `1.0.0 30 latest moved3 used5`: published 30 days ago, with a tag that was moved to it 3 days ago, and downloaded 5 days ago. */
function versionOf(text: string): LabelledVersion & { usedMs: number; movedMs: number | undefined } {
  const [version = '', age, ...rest] = text.split(' ')
  const timeOf = (word: string) => {
    const days = rest.find((one) => one.startsWith(word) && /\d$/.test(one))?.slice(word.length)
    return days === undefined ? undefined : NOW_MS - Number(days) * DAY_MS
  }
  const path = `p/${version}`
  const file = { path, digest: version as Digest, size: 1, root: '', hashes: {} }
  const publishedAt = new Date(NOW_MS - Number(age) * DAY_MS).toISOString()
  return {
    record: { package: 'p', version: version === '-' ? '' : version, files: [file], meta: '', publishedAt, first: 1 },
    label: version,
    tags: rest.filter((one) => !/^(?:used|moved)\d+$/.test(one)),
    usedMs: timeOf('used') ?? 0,
    movedMs: timeOf('moved'),
  }
}

const rule = (more: Partial<RetentionRule>): RetentionRule => ({ name: 'rule', newest: 0, ...more })

const UNUSED = { lastUses: async () => new Map(), lastTags: async () => new Map() }
const BUILDS = ['build-1 4 build-1 stable moved0', 'build-2 3 build-2 moved3', 'build-3 2 build-3 moved2']

const ROWS: [
  title: string,
  policy: Partial<RetentionPolicy>,
  versions: string[],
  gone: string[],
  grammar?: Grammar | undefined,
][] = [
  [
    'does not count a version that is dated in the future as the newest',
    { rules: [rule({ newest: 1 })] },
    ['1.0.0 40', '1.1.0 -3650', '1.2.0 20'],
    ['1.0.0'],
  ],
  [
    'keeps the newest versions of a package',
    { rules: [rule({ newest: 2 })] },
    ['1.0.0 40', '1.1.0 30', '1.0.1 20', '2.0.0 10'],
    ['1.0.0'],
  ],
  [
    'removes an image whose tags are all those of pull requests, and none that has another tag or no tag',
    { rules: [rule({ versions: 'tag:pr-*', days: 14 })] },
    ['a 30 pr-1 pr-2', 'b 30 pr-3 1.4.2', 'c 30', 'd 5 pr-4', 'e 30 pr-5 moved2'],
    ['a'],
  ],
  [
    'takes tags and versions in one range',
    { rules: [rule({ versions: 'tag:pr-*, <1.1 tag:try', days: 14 })] },
    ['1.0.0 30', '1.1.0 30', '1.2.0 30 pr-1 try', '1.3.0 30 next'],
    ['1.0.0', '1.2.0'],
    npm.grammar,
  ],
  ...[maven, debian, npm].map(({ name, grammar }): (typeof ROWS)[number] => [
    `keeps the highest versions of ${name}, and the fix of an older one that was published last`,
    { rules: [rule({ newest: 1 })] },
    ['1.9.4 40', '2.0.0 30', '1.10.0 20', '1.9.5 10'],
    ['1.9.4', '1.10.0'],
    grammar,
  ]),
  [
    'keeps the highest release, although pre-releases of the next one are younger',
    { rules: [rule({ newest: 1 })] },
    ['1.9.0 40', '2.0.0 30', '3.0.0-rc1 20', '3.0.0-rc2 10'],
    ['1.9.0', '3.0.0-rc1'],
    maven.grammar,
  ],
  [
    'keeps the newest version for all its platforms',
    { rules: [rule({ newest: 1 })] },
    ['1.0 9', '1.0-java 9', '2.0 8', '2.0-java 8', '2.0-arm-linux 7', '1.1 6', '1.1-java 5'],
    ['1.0', '1.0-java'],
    rubygems.grammar,
  ],
  [
    'keeps the revision of a recipe that was published last, since revisions have no order',
    { rules: [rule({ newest: 1 })] },
    ['ff 9', 'ab 8', '01 7'],
    ['ff', 'ab'],
    { ...conan.grammar, release: () => ({ package: 'p', version: '1' }) },
  ],
  [
    'keeps an old build that got a tag today, besides the newest builds',
    { rules: [rule({ newest: 2 })] },
    [...BUILDS, 'build-4 1 build-4 moved1'],
    ['build-2'],
  ],
  [
    'keeps the version that a tag was moved away from, if only one other was tagged since',
    { rules: [rule({ newest: 2 })] },
    ['1 9 moved2', '2 8 stable moved1', '3 7', '4 6', '5 5'],
    ['3'],
  ],
  [
    'counts the age of a version from its newest tag',
    { rules: [rule({ days: 3 })] },
    [...BUILDS, 'build-4 9 moved4', 'build-5 9'],
    ['build-2', 'build-4', 'build-5'],
  ],
  ['keeps young versions', { rules: [rule({ days: 30 })] }, ['1.0.0 31', '1.1.0 30', '1.2.0 29'], ['1.0.0', '1.1.0']],
  [
    'keeps what was downloaded lately, and what was published too lately for that',
    { rules: [rule({ unusedDays: 7 })] },
    ['1.0.0 90 used6', '1.1.0 90 used8', '1.2.0 90', '1.3.0 5'],
    ['1.1.0', '1.2.0'],
  ],
  [
    'one reason is enough to keep a version',
    { rules: [rule({ newest: 1, days: 30, unusedDays: 90 })] },
    ['1.0.0 100', '1.1.0 100 used40', '1.2.0 20', '1.3.0 99', '1.4.0 98'],
    ['1.0.0', '1.3.0'],
  ],
  [
    'concerns only the versions that a rule names',
    { rules: [rule({ versions: '*-SNAPSHOT', newest: 1 })] },
    ['1.0-SNAPSHOT 50', '1.0 40', '1.1-SNAPSHOT 30', '1.1 20', '1.2-SNAPSHOT 10'],
    ['1.0-SNAPSHOT', '1.1-SNAPSHOT'],
    maven.grammar,
  ],
  [
    'concerns the builds of the SNAPSHOT versions that a rule names',
    { rules: [rule({ versions: '*-SNAPSHOT', newest: 1 })] },
    ['1.0-20260101.120000-1 50', '1.0 40', '1.1-20260201.120000-1 30', '1.1-20260202.120000-2 20'],
    ['1.0-20260101.120000-1', '1.1-20260201.120000-1'],
    maven.grammar,
  ],
  [
    'concerns only versions without a tag, if the rule says so',
    { rules: [rule({ untagged: true, days: 1 })] },
    ['a 9 stable', 'b 8', 'c 7'],
    ['b', 'c'],
  ],
  [
    'tags and packages that always stay do',
    { keepTags: ['v*'], keepPackages: ['p@2.*', 'other'], rules: [rule({ days: 1 })] },
    ['1.0.0 9 v1', '1.1.0 9 w1', '2.0.0 9', '3.0.0 9'],
    ['1.1.0', '3.0.0'],
  ],
  [
    'never removes the version that clients install by default',
    { rules: [rule({ newest: 1 })] },
    ['1.0.0 9 latest', '1.1.0-beta 8', '1.2.0-beta 7'],
    ['1.1.0-beta'],
    npm.grammar,
  ],
  ['has no newest one among plain files', { rules: [rule({ newest: 3 })] }, ['- 99'], []],
  ['removes plain files by time', { rules: [rule({ newest: 3, days: 30 })] }, ['- 99'], ['']],
]

describe('retention', () => {
  for (const [title, { keepTags = [], keepPackages = [], rules = [] }, texts, gone, grammar] of ROWS)
    it(title, async () => {
      const versions = texts.map(versionOf)
      const lastUses = async () => new Map(versions.map((one) => [one as LabelledVersion, one.usedMs]))
      const lastTags = async () =>
        new Map(versions.flatMap(({ label, movedMs }) => (movedMs === undefined ? [] : [[label, movedMs] as const])))
      const retention = new Retention([{ keepTags, keepPackages, rules }], grammar)
      const victims = await retention.victims('p', versions, { lastUses, lastTags, nowMs: NOW_MS })
      assert.deepEqual(
        [...victims.keys()].map(({ record }) => record.version),
        gone,
      )
    })

  it('keeps the newest version that clients can get, beside a newer one that they are refused', async () => {
    const versions = ['0.7.0 9', '0.8.0 8', '0.9.0 7', '1.0.0 6'].map(versionOf)
    const retention = new Retention([{ keepTags: [], keepPackages: [], rules: [rule({ newest: 1 })] }], npm.grammar)
    const unusable = new Set(versions.filter(({ label }) => ['0.7.0', '1.0.0'].includes(label)))
    const victims = await retention.victims('p', versions, { ...UNUSED, nowMs: NOW_MS, unusable })
    assert.deepEqual(
      [...victims.keys()].map(({ label }) => label),
      ['0.7.0', '0.8.0'],
    )
  })

  it('never removes what pages call the newest version, in any format', async () => {
    const labels = ['1.0.0', '2.0.0', '1.9.5', '2.1.0-rc1', '1.10.0']
    const retention = (grammar?: Grammar) =>
      new Retention([{ keepTags: [], keepPackages: [], rules: [rule({ newest: 1 })] }], grammar)
    for (const { name, grammar } of formats)
      for (const [i] of labels.entries()) {
        const versions = [...labels.slice(i), ...labels.slice(0, i)].map((label, day) =>
          versionOf(`${label} ${9 - day}`),
        )
        const victims = await retention(grammar).victims('p', versions, { ...UNUSED, nowMs: NOW_MS })
        const newest = newestOf(versions, grammar) ?? assert.fail()
        assert.ok(!victims.has(newest) && victims.size > 0, `${name}: ${newest.label}`)
      }
  })

  for (const { name, grammar } of formats)
    it(`keeps the highest versions of ${name} although a lower one has the tag latest`, async () => {
      const tag = grammar?.newest?.tag ?? 'latest'
      const versions = ['1.0.0 9', '3.0.0 8', '2.0.0 7', `1.9.3 6 ${tag}`, '1.9.4 5', '1.9.5 4'].map(versionOf)
      const removedBy = async (newest: number) => {
        const retention = new Retention([{ keepTags: [], keepPackages: [], rules: [rule({ newest })] }], grammar)
        const victims = await retention.victims('p', versions, { ...UNUSED, nowMs: NOW_MS })
        return [...victims.keys()].map(({ label }) => label)
      }
      assert.deepEqual(await removedBy(1), ['1.0.0', '2.0.0', '1.9.4'])
      assert.deepEqual(await removedBy(2), ['1.0.0'])
    })

  it('names the first rule that chose a version', async () => {
    const rules = [rule({ name: 'snapshots', versions: '*-SNAPSHOT', days: 1 }), rule({ name: 'old', days: 30 })]
    const retention = new Retention([{ keepTags: [], keepPackages: [], rules }])
    const versions = ['1-SNAPSHOT 50', '1 40'].map(versionOf)
    const victims = await retention.victims('p', versions, { ...UNUSED, nowMs: NOW_MS })
    assert.deepEqual(
      [...victims.values()].map(({ name }) => name),
      ['snapshots', 'old'],
    )
  })

  it('refuses a range that the format does not understand', () => {
    const policy = { keepTags: [], keepPackages: [], rules: [rule({ versions: '>=x' })] }
    assert.throws(() => new Retention([policy], npm.grammar), /x is no version of this format/)
  })
})
