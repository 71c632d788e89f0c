/** Retention over real records, downloads and files, on a clock that the test moves. */

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { DECLARED } from '../../primary/features.js'
import type { NodeView } from '../../primary/fleet/node-views.js'
import { ImportLedger } from '../../primary/import/import-ledger.js'
import type { ImportedRecords } from '../../primary/import/imported-records.js'
import { Jobs } from '../../primary/jobs/jobs.js'
import { DownloadWays } from '../../primary/packages/repositories/download-ways.js'
import { Downloads } from '../../primary/packages/repositories/downloads.js'
import { upkeep } from '../../primary/packages/repositories/upkeep.js'
import { deleteExpired } from '../../primary/packages/retention/cached-files.js'
import { Retentions } from '../../primary/packages/retention/retentions.js'
import { RetentionRun, type RetentionRunParts } from '../../primary/packages/retention/run.js'
import { Uses } from '../../primary/packages/retention/uses.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import type { RepositoryRecord, RetentionRule } from '../../protocol/contract/records/repositories.js'
import { DownloadTally } from '../../protocol/process/observe/tally.js'
import { HostedRepository } from '../../protocol/registry/kinds/hosted.js'
import { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { until } from '../support/fleet.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const DAY_MS = 86_400_000

type Published = [version: string, path: string, meta?: object]

const rpm = (version: string, arch: string, folder = 'Packages'): Published => [
  `${version}-1.${arch}`,
  `${folder}/a-${version}-1.${arch}.rpm`,
  { arch },
]
const deb = (version: string, ending: string, place: string): Published => {
  const file = `a_${version}${ending}`
  return [version, `pool/${file}`, { artifacts: { [file]: { text: 'Package: a\n', places: [place] } } }]
}
const gem = (version: string): Published => [version, `a/a-${version}.gem`]
const wheel = (version: string, tags: string): Published => [version, `a/${version}/a-${version}-${tags}.whl`]
const jar = (base: string, version = base, classifier = ''): Published => [
  version,
  `g/a/${base}/a-${version}${classifier}.jar`,
  { base, packaging: classifier ? '' : 'jar' },
]
const build = (number: number, classifier = '') => jar('2-SNAPSHOT', `2-20260101.000000-${number}`, classifier)
const go = (version: string, ...retracted: string[][]): Published => [version, `a/@v/${version}.zip`, { retracted }]

const PLACES: [title: string, format: string, versions: Published[], gone: string[]][] = [
  [
    'an RPM for each architecture and folder',
    'rpm',
    [rpm('1', 'aarch64'), rpm('2', 'aarch64'), rpm('2', 'x86_64'), rpm('3', 'x86_64', 'el8'), rpm('4', 'x86_64')],
    ['1-1.aarch64', '2-1.x86_64'],
  ],
  [
    'a Debian package for each suite, component and architecture, and a source package',
    'debian',
    [
      deb('1', '_amd64.deb', 'old/main'),
      deb('2', '.dsc', 'old/main'),
      deb('3', '_arm64.deb', 'old/main'),
      deb('4', '_amd64.deb', 'old/main'),
      deb('5', '_amd64.deb', 'old/contrib'),
      deb('6', '_amd64.deb', 'new/main'),
    ],
    ['1'],
  ],
  [
    'a build for each branch',
    'composer',
    ['1.0.0', '2.0.0', 'dev-a#1', 'dev-main#1', '3.x-dev#1', 'dev-main#2', '3.x-dev#2'].map(gem),
    ['1.0.0', 'dev-main#1', '3.x-dev#1'],
  ],
  ['a gem for each platform', 'rubygems', ['1', '1-java', '2', '3-x86_64-linux'].map(gem), ['1']],
  [
    'a wheel for each platform',
    'pypi',
    [wheel('1', 'cp312-abi3-win_amd64'), wheel('2', 'cp312-abi3-win_amd64'), wheel('3', 'cp312-abi3-linux_x86_64')],
    ['1'],
  ],
  [
    'a Maven release beside snapshots, and a build for each classifier',
    'maven',
    [jar('1.0'), jar('1.1'), build(1), build(2), build(3, '-win')],
    ['1.0', '2-20260101.000000-1'],
  ],
  [
    'the last Go version that a later go.mod does not retract',
    'go',
    [go('v1.0.0'), go('v1.1.0'), go('v1.2.0'), go('v1.3.0', ['v1.2.0', 'v1.3.0'])],
    ['v1.0.0', 'v1.2.0'],
  ],
]

describe('retention', () => {
  let database: TestDatabase
  let dir: string
  let blobs: DiskBlobs
  let ledger: PostgresLedger
  let state: MetadataState
  let downloads: Downloads
  let retentions: Retentions
  let jobs: Jobs
  let nowMs = Date.now()
  let nodes: Partial<NodeView>[] = []
  const withheld = new Set<string>()
  const keepsNothing = async (_: RepositoryRecord) => (_: { version: string }) => false
  let keptIn = keepsNothing
  const now = () => new Date(nowMs).toISOString()

  before(async () => {
    database = await testDatabase()
    const { pool } = database
    dir = await mkdtemp(join(tmpdir(), 'cairn-retention-'))
    blobs = new DiskBlobs(join(dir, 'store'))
    await blobs.start()
    state = await MetadataState.open(new PostgresRows(pool), { epoch: 1, number: 0 })
    ledger = new PostgresLedger(pool, state, now)
    downloads = new Downloads(pool, () => nowMs)
    const parts = { blobs, ledger, now, maxUploadBytes: 1e9, restoreMs: 30 * DAY_MS }
    const uses = new Uses({
      pool,
      downloads,
      downloadWays: new DownloadWays(pool, state),
      nodes: async () => nodes as NodeView[],
      nowMs: () => nowMs,
    })
    const stored = { declared: DECLARED, pool, metadata: state, blobs, restoreMs: 30 * DAY_MS, nowMs: () => nowMs }
    const judging: RetentionRunParts = {
      ...stored,
      deleteExpired: (scope, files) => deleteExpired(stored, scope, files),
      formats,
      open: (record) => new HostedRepository(record, state, parts),
      refuses: (_, { version }) => withheld.has(version),
      uses,
      keptIn: (record) => keptIn(record),
    }
    const rules = new RetentionRun(judging)
    retentions = new Retentions({ ...judging, ...stored, restoreDays: 30, applyRules: rules.apply.bind(rules) })
    jobs = new Jobs({ pool, log: { info: () => undefined, warn: () => undefined }, nowMs: () => nowMs })
    for (const kind of retentions.jobs()) jobs.define(kind)
    jobs.start()
    // The clock jumps over days here, and each test runs the job when it wants to.
    await jobs.reschedule('retention', { isPaused: true })
  })
  after(async () => {
    await jobs.close()
    await ledger.close()
    await blobs.close()
    await database.close()
    await rm(dir, { recursive: true, force: true })
  })

  const create = async (key: string, rules: Partial<RetentionRule>[], more: Partial<RepositoryRecord> = {}) => {
    const retention = {
      keepTags: [],
      keepPackages: [],
      rules: rules.map((rule, i) => ({ name: `rule ${i + 1}`, newest: 0, ...rule })),
    }
    const record = repositoryRecord(key, { format: 'npm', retention, ...more })
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key, record }], by: 'admin' })
    return record
  }
  const publish = async ({ scope }: RepositoryRecord, name: string, version: string, text = `${name} ${version}`) => {
    const path = `${name}/-/${name}-${version}.tgz`
    const stored = await blobs.write(once(text), { limit: 1e6 })
    const manifest = { package: name, version, files: [{ path, ...stored }], meta: '{}', publishedAt: now() }
    await ledger.commit({ scope, steps: [{ kind: 'publish', manifest }], by: 'ann' })
    return path
  }
  const run = async (kind: string, input: object) => {
    const { id } = await jobs.add(kind, input, 'admin')
    await until(async () => ['done', 'failed'].includes((await jobs.get(id)).state))
    const job = await jobs.get(id)
    assert.equal(job.error, undefined)
    return { id, result: job.result, lines: (await jobs.lines(id)).map(({ line }) => line) }
  }
  const versionsOf = async ({ scope }: RepositoryRecord, name: string) => {
    const found: string[] = []
    for await (const { version } of state.versions(scope, name)) found.push(version)
    return found
  }
  const victims = async (record: RepositoryRecord) =>
    (await retentions.preview(record, { limit: 100 })).items.map(({ label, rule, bytes }) => [label, rule, bytes])

  for (const [what, format, usual, newest] of [
    ['yanked', 'pypi', {}, { yanked: 'broken' }],
    ['only partly deployed', 'maven', { base: '1', packaging: 'jar' }, { base: '1' }],
  ] as const)
    it(`keeps the last usable version beside a newer one that is ${what}`, async () => {
      const record = await create(format, [{ newest: 1 }], { format })
      for (const [version, meta] of Object.entries({ '1.0': usual, '1.1': usual, '1.2': newest })) {
        const files = [{ path: `a/${version}/a.jar`, ...(await blobs.write(once(version), { limit: 9 })) }]
        const manifest = { package: 'a', version, files, meta: JSON.stringify(meta), publishedAt: now() }
        await ledger.commit({ scope: record.scope, steps: [{ kind: 'publish', manifest }], by: 'ann' })
      }
      assert.deepEqual(
        (await victims(record)).map(([label]) => label),
        ['1.0'],
      )
    })

  const fileAt = async (path: string) => ({ path, ...(await blobs.write(once(path), { limit: 999 })) })
  const commit = ({ scope }: RepositoryRecord, ...steps: Step[]) => ledger.commit({ scope, steps, by: 'ann' })
  const publishFile = async (record: RepositoryRecord, name: string, version: string, path: string, meta = '{}') => {
    nowMs++
    const manifest = { package: name, version, files: [await fileAt(path)], meta, publishedAt: now() }
    await commit(record, { kind: 'publish', manifest })
  }
  const labels = async (record: RepositoryRecord) => (await victims(record)).map(([label]) => label)

  for (const [option, rule, gone] of [
    ['days', { days: 30 }, ['2', '3']],
    ['downloaded', { unusedDays: 30 }, ['2', '3']],
    ['newest', { newest: 1 }, ['2']],
  ] as const) {
    it(`--${option} keeps an old version that has just got a file, also when its first file is gone`, async () => {
      const record = await create(`grown-${option}`, [rule], { format: 'conda' })
      for (const version of ['1', '2', '3']) await publishFile(record, 'a', version, `a/noarch/a-${version}-0.conda`)
      nowMs += 40 * DAY_MS
      const key = { package: 'a', version: '1' }
      await commit(record, { kind: 'add', ...key, files: [await fileAt('a/noarch/a-1-1.conda')] })
      assert.deepEqual(await labels(record), gone)
      await commit(record, { kind: 'withdraw', ...key, path: 'a/noarch/a-1-0.conda' })
      assert.deepEqual(await labels(record), gone)
    })

    it(`--${option} keeps an old Debian package that has just gone to a further suite, also after it has left the first`, async () => {
      const record = await create(`suites-${option}`, [rule], { format: 'debian' })
      const entry = (version: string, ...places: string[]) =>
        JSON.stringify({ artifacts: { [`a_${version}_amd64.deb`]: { text: 'Package: a\n', places } } })
      const list = (version: string, ...places: string[]) =>
        commit(record, { kind: 'amend', package: 'a', version, meta: entry(version, ...places) })
      for (const version of ['1', '2', '3'])
        await publishFile(record, 'a', version, `pool/a_${version}_amd64.deb`, entry(version, 'new/main', 'old/main'))
      for (const version of ['1', '2']) await list(version, 'new/main')
      nowMs += 40 * DAY_MS
      await list('1', 'new/main', 'old/main')
      assert.deepEqual(await labels(record), gone)
      await list('1', 'old/main')
      assert.deepEqual(await labels(record), gone)
    })

    it(`--${option} keeps an old Conan recipe that has just got a binary`, async () => {
      const record = await create(`conan-${option}`, [rule], { format: 'conan' })
      const folder = 'a/1.0/_/_/revisions'
      for (const one of ['1', '2', '3']) await publishFile(record, 'a/1.0', one, `${folder}/${one}/files/conanfile.py`)
      nowMs += 40 * DAY_MS
      await publishFile(record, 'a/1.0', '1:id#r', `${folder}/1/packages/id/revisions/r/files/conaninfo.txt`)
      assert.deepEqual(await labels(record), gone)
    })
  }

  it('an imported file is as old as it is at its source', async () => {
    const record = await create('imported', [{ days: 30 }], { format: 'conda' })
    for (const version of ['1', '2']) await publishFile(record, 'a', version, `a/noarch/a-${version}-0.conda`)
    nowMs += 40 * DAY_MS
    for (const [version, days] of Object.entries({ 1: 35, 2: 5 })) {
      const file = await fileAt(`a/noarch/a-${version}-1.conda`)
      const records = { hasFiles: async () => true } as unknown as ImportedRecords
      const importing = new ImportLedger(
        { ledger, metadata: state, scope: record.scope, records, imported: { name: 'old' } },
        {
          name: '',
          digest: file.digest,
          properties: {},
          replaces: false,
          publishedAt: new Date(nowMs - days * DAY_MS).toISOString(),
        },
      )
      const steps: Step[] = [{ kind: 'add', package: 'a', version, files: [file] }]
      await importing.commit({ scope: record.scope, steps, by: 'ann' })
    }
    assert.deepEqual(await labels(record), ['1'])
  })

  it('the upkeep of Maven keeps an old build of a snapshot that has just got a classifier', async () => {
    const record = await create('snapshots', [], { format: 'maven', settings: { snapshot_keep_days: 7 } })
    for (const [version, path, meta] of [build(1), build(2), build(3)])
      await publishFile(record, 'g:a', version, path, JSON.stringify(meta))
    nowMs += 40 * DAY_MS
    const [version, path] = build(1, '-win')
    await commit(record, { kind: 'add', package: 'g:a', version, files: [await fileAt(path)] })
    const parts = { blobs, ledger, now, maxUploadBytes: 1e9, restoreMs: DAY_MS }
    await upkeep({
      metadata: { repositories: () => [record] },
      formats,
      open: () => new HostedRepository(record, state, parts),
      dates: { pool: database.pool, metadata: state },
      onError: (error) => assert.fail(String(error)),
    })
    assert.deepEqual(await versionsOf(record, 'g:a'), [version, build(3)[0]])
  })

  for (const [i, [title, format, versions, gone]] of PLACES.entries())
    it(`a rule for the newest version keeps ${title}`, async () => {
      const record = await create(`places-${i}`, [{ newest: 1 }], { format })
      for (const [version, path, meta = {}] of versions) {
        nowMs++
        const files = [{ path, ...(await blobs.write(once(path), { limit: 99 })) }]
        const manifest = { package: 'a', version, files, meta: JSON.stringify(meta), publishedAt: now() }
        await ledger.commit({ scope: record.scope, steps: [{ kind: 'publish', manifest }], by: 'ann' })
      }
      assert.deepEqual(
        (await victims(record)).map(([label]) => label),
        gone,
      )
    })

  it('removes exactly what the preview lists, with the rule and the bytes, and brings it back for good', async () => {
    const record = await create('first', [{ newest: 2 }])
    for (const version of ['1.0.0', '1.1.0', '1.2.0', '1.3.0']) await publish(record, 'left', version)
    // Another package needs the same bytes, so removing one of the versions frees nothing.
    await publish(record, 'right', '1.0.0', 'left 1.1.0')
    assert.deepEqual(await victims(record), [
      ['1.0.0', 'rule 1', 10],
      ['1.1.0', 'rule 1', 0],
    ])
    const { id, result, lines } = await run('retention', { repository: 'first' })
    assert.deepEqual([result?.removed, result?.willFreeBytes], [2, 10])
    assert.match(lines[0] ?? '', /^first: removed left 1\.0\.0 by rule 1, 10 bytes$/)
    assert.deepEqual(await versionsOf(record, 'left'), ['1.2.0', '1.3.0'])
    assert.equal((await retentions.removals(record, { limit: 9 })).length, 2)

    assert.equal((await run('restore', { repository: 'first', job: id })).result?.restored, 2)
    assert.equal((await versionsOf(record, 'left')).length, 4)
    nowMs += DAY_MS
    assert.deepEqual(await victims(record), [])
    await run('retention', {})
    assert.equal((await versionsOf(record, 'left')).length, 4)
  })

  it('keeps a version that a tag was moved to lately, as the log tells, also after the tag was moved on', async () => {
    const record = await create('tagged', [{ newest: 1, days: 30 }])
    const move = (version: string | null) =>
      ledger.commit({
        scope: record.scope,
        steps: [{ kind: 'tag', package: 'oar', tag: 'stable', version }],
        by: 'ann',
      })
    for (const version of ['1.0.0', '1.0.1', '1.0.2', '1.0.3']) await publish(record, 'oar', version)
    nowMs += 20 * DAY_MS
    await move('1.0.0')
    nowMs += 20 * DAY_MS
    await move('1.0.1')
    const labels = async () => (await victims(record)).map(([label]) => label)
    assert.deepEqual(await labels(), ['1.0.2'])
    nowMs += 20 * DAY_MS
    assert.deepEqual(await labels(), ['1.0.0', '1.0.2'])
    await move(null)
    nowMs += 20 * DAY_MS
    assert.deepEqual(await labels(), ['1.0.0', '1.0.2'], 'it is the last one that had a tag')
  })

  it('keeps what is downloaded, also through a virtual repository', async () => {
    const record = await create('second', [{ unusedDays: 30 }])
    const through = await create('all', [], { type: 'virtual', members: ['second'] })
    const paths = await Promise.all(['1.0.0', '2.0.0', '3.0.0'].map((version) => publish(record, 'used', version)))
    nowMs += 40 * DAY_MS
    downloads.count(record.scope, paths[0] ?? '')
    downloads.count(through.scope, paths[1] ?? '', 0)
    assert.deepEqual(await victims(record), [['3.0.0', 'rule 1', 10]])
    nowMs += 31 * DAY_MS
    assert.equal((await victims(record)).length, 3)
  })

  for (const change of ['emptied', 'deleted'])
    it(`keeps what was downloaded through nested virtual repositories that were ${change} since`, async () => {
      const record = await create(change, [{ unusedDays: 30 }])
      const inner = await create(`${change}-inner`, [], { type: 'virtual', members: [record.key] })
      const outer = await create(`${change}-outer`, [], {
        type: 'virtual',
        members: [inner.key],
        description: '\0 \ud800 \\u',
      })
      const path = await publish(record, 'used', '1.0.0')
      nowMs += 40 * DAY_MS
      downloads.count(outer.scope, path)
      for (const one of [outer, inner]) {
        const next = change === 'deleted' ? null : { ...one, members: [] }
        await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: one.key, record: next }], by: 'admin' })
        assert.deepEqual(await victims(record), [])
      }
      nowMs += 31 * DAY_MS
      assert.equal((await victims(record)).length, 1)
    })

  it('finds downloads under a former virtual repository after a restore, and gives none to a new holder of a key', async () => {
    const member = await create('left', [], { createdAt: now() })
    const virtual = await create('front', [], { type: 'virtual', members: ['left'] })
    for (const key of ['front', 'left'])
      await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key, record: null }], by: 'admin' })
    nowMs += DAY_MS
    await create('front', [], { type: 'virtual', scope: 'front-again', formerScopes: [virtual.scope] })
    const restored = await create('left', [], { scope: 'left-again', formerScopes: [member.scope], createdAt: now() })
    const waysTo = await new DownloadWays(database.pool, state).read()
    const scopes = (record: RepositoryRecord) => waysTo(record).map(({ scope }) => scope)
    assert.deepEqual(scopes(restored), ['left-again', 'front-again'])
    assert.deepEqual(scopes({ ...member, scope: 'stranger', createdAt: now() }), ['stranger'])
  })

  it('removes nothing as unused from a repository with more downloads than could be counted', async () => {
    const [busy, calm] = [await create('busy', [{ unusedDays: 30 }]), await create('calm', [{ unusedDays: 30 }])]
    const path = await publish(busy, 'late', '1.0.0')
    await publish(calm, 'idle', '1.0.0')
    nowMs += 40 * DAY_MS
    const atNode = new DownloadTally(2)
    for (const user of ['ann', 'bob']) atNode.add(busy.scope, 'other', 1, { user, address: '192.0.2.1' })
    atNode.add(busy.scope, path)
    for (const counted of atNode.take(10)) downloads.count(counted.scope, counted.path, counted.count)
    assert.deepEqual([(await victims(busy)).length, (await victims(calm)).length], [0, 1])
    assert.deepEqual((await downloads.statistics(busy.scope, { days: 1 })).top, [{ path: 'other', count: 2 }])
    nowMs += 31 * DAY_MS
    assert.equal((await victims(busy)).length, 1)
  })

  it('removes nothing more as unused once a node is cut off during a run', async (t) => {
    const record = await create('midway', [{ unusedDays: 30 }])
    await publish(record, 'quiet', '1.0.0')
    nowMs += 40 * DAY_MS
    const versions = state.versions.bind(state)
    t.mock.method(state, 'versions', (...asked: Parameters<typeof versions>) => {
      nodes = [{ name: 'ship', state: 'offline', repositories: ['*'] }]
      nowMs += 60_000
      return versions(...asked)
    })
    await run('retention', { repository: 'midway' })
    assert.deepEqual(await versionsOf(record, 'quiet'), ['1.0.0'])
    nodes = []
  })

  it('waits for a node that has just lost its line, instead of removing what that node may have served', async () => {
    const record = await create('fading', [{ unusedDays: 10 }])
    await publish(record, 'a', '1.0.0')
    nowMs += 20 * DAY_MS
    const heardAt = new Date(nowMs - 30_000).toISOString()
    let looks = 0
    // The job's first look finds the node online, and a later one finds it cut off.
    nodes = [
      {
        name: 'ship',
        repositories: ['*'],
        heardAt,
        get state() {
          return looks++ < 1 ? ('online' as const) : ('offline' as const)
        },
      },
    ]
    const { lines } = await run('retention', { repository: 'fading' }).finally(() => {
      nodes = []
    })
    assert.match(lines[0] ?? '', /nodes that do not report: ship/)
    assert.deepEqual(await versionsOf(record, 'a'), ['1.0.0'])
  })

  it('removes nothing as unused while a node cannot report its downloads', async () => {
    const record = await create('third', [{ unusedDays: 30 }])
    await publish(record, 'quiet', '1.0.0')
    nowMs += 40 * DAY_MS
    const offline = { name: 'ship', state: 'offline' as const, replacedBy: undefined, heardAt: now() }
    const cases: [Partial<NodeView>, number][] = [
      [{ ...offline, repositories: ['third'] }, 0],
      [{ ...offline, repositories: ['other*'] }, 1],
      [{ ...offline, repositories: ['*'], replacedBy: 'another' }, 1],
      [{ ...offline, repositories: ['*'], state: 'revoked' }, 1],
    ]
    for (const [silent, expected] of cases) {
      nodes = [silent]
      assert.equal((await victims(record)).length, expected)
    }
    nodes = [{ ...offline, repositories: ['*'] }]
    const { silentNodes } = await retentions.preview(record, { limit: 1 })
    assert.deepEqual(silentNodes, [{ name: 'ship', since: offline.heardAt }])
    assert.match((await run('retention', { repository: 'third' })).lines[0] ?? '', /nodes that do not report: ship/)
    assert.deepEqual(await versionsOf(record, 'quiet'), ['1.0.0'])
    nodes = []
  })

  it('images count as used until requests for their manifests have been counted for long enough', async () => {
    const publishedAt = new Date(Date.now() - 400 * DAY_MS).toISOString()
    const record = await create('images', [{ unusedDays: 90 }], { format: 'oci' })
    const stored = await blobs.write(once('a manifest'), { limit: 1e6 })
    const version = `sha256:${stored.digest}`
    const files = [{ path: `app/manifests/${version}`, ...stored }]
    const meta = JSON.stringify({ mediaType: 'x', size: stored.size, references: [] })
    const manifest = { package: 'app', version, files, meta, publishedAt }
    await ledger.commit({ scope: record.scope, steps: [{ kind: 'publish', manifest }], by: 'ann' })
    const later = nowMs
    nowMs = Date.now() + 80 * DAY_MS
    assert.deepEqual(await victims(record), [])
    nowMs = Date.now() + 100 * DAY_MS
    assert.equal((await victims(record)).length, 1)
    nowMs = later
  })

  it('keeps the untagged image that a tag stays with while its newest image is withheld', async () => {
    const record = await create('staying', [{ untagged: true, days: 14 }], { format: 'oci' })
    const images: string[] = []
    for (const text of ['first', 'second', 'third']) {
      const stored = await blobs.write(once(text), { limit: 99 })
      const version = `sha256:${stored.digest}`
      const files = [{ path: `app/manifests/${version}`, ...stored }]
      const meta = JSON.stringify({ mediaType: 'x', size: stored.size, references: [] })
      const manifest = { package: 'app', version, files, meta, publishedAt: now() }
      const tag = { kind: 'tag', package: 'app', tag: 'stable', version } as const
      await ledger.commit({ scope: record.scope, steps: [{ kind: 'publish', manifest }, tag], by: 'ann' })
      images.push(version)
    }
    nowMs += 20 * DAY_MS
    const going = async () => (await victims(record)).map(([label]) => label)
    assert.deepEqual(await going(), images.slice(0, 2))
    withheld.add(images[2] ?? '')
    assert.deepEqual(await going(), images.slice(0, 1))
  })

  it('a restore fails with the reason if a version cannot come back', async () => {
    const record = await create('late', [{ newest: 1 }])
    for (const version of ['1.0.0', '1.1.0']) await publish(record, 'left', version)
    await run('retention', { repository: 'late' })
    nowMs += 31 * DAY_MS
    const { id } = await jobs.add('restore', { repository: 'late' }, 'admin')
    await until(async () => ['done', 'failed'].includes((await jobs.get(id)).state))
    assert.match(
      (await jobs.get(id)).error ?? '',
      /^1 of 1 versions were not restored\. The first is left 1\.0\.0: It cannot be restored/,
    )
  })

  it('brings back the binaries of a Conan recipe with it', async () => {
    const record = await create('recipes', [{ newest: 1 }], { format: 'conan' })
    const put = async (version: string) => {
      const stored = await blobs.write(once(version), { limit: 1e6 })
      const files = [{ path: `zlib/1.3/_/_/${version}`, ...stored }]
      const manifest = { package: 'zlib/1.3', version, files, meta: '{}', publishedAt: now() }
      await ledger.commit({ scope: record.scope, steps: [{ kind: 'publish', manifest }], by: 'ann' })
    }
    for (const version of ['old', 'old:linux#1', 'old:mac#1', 'new', 'new:linux#1']) await put(version)
    const before = await versionsOf(record, 'zlib/1.3')
    const { id } = await run('retention', { repository: 'recipes' })
    assert.deepEqual(await versionsOf(record, 'zlib/1.3'), ['new', 'new:linux#1'])
    assert.equal((await run('restore', { repository: 'recipes', job: id })).result?.restored, 3)
    assert.deepEqual((await versionsOf(record, 'zlib/1.3')).sort(), before.sort())
  })

  it("applies a project's rules to its repositories, and what always stays in either of them", async () => {
    const retention = { keepTags: [], keepPackages: ['core'], rules: [{ name: 'all', newest: 1 }] }
    const project = { key: 'team', name: 'team', description: '', members: [], retention, createdAt: now() }
    const step = { kind: 'access', subject: 'project', id: 'team', record: project } as const
    await ledger.commit({ scope: FLEET, steps: [step], by: 'admin' })
    const record = await create('fourth', [], { project: 'team' })
    for (const name of ['core', 'edge']) for (const version of ['1.0.0', '1.1.0']) await publish(record, name, version)
    assert.deepEqual(await victims(record), [['1.0.0', 'all', 10]])
  })

  it('a package with more victims than fit into one change loses all of them', async () => {
    const record = await create('fifth', [{ newest: 1 }])
    for (let i = 0; i < 600; i++) await publish(record, 'many', `1.0.${i}`, 'the same')
    assert.equal((await run('retention', { repository: 'fifth' })).result?.removed, 599)
    assert.deepEqual(await versionsOf(record, 'many'), ['1.0.599'])
  })

  it('a package that is published to while it is judged loses its old versions in the same run', async () => {
    const record = await create('busy', [{ newest: 1 }])
    for (const version of ['1.0.0', '1.0.1']) await publish(record, 'busy', version)
    keptIn = async () => {
      keptIn = keepsNothing
      await publish(record, 'busy', '1.0.2')
      return () => false
    }
    await run('retention', { repository: 'busy' })
    assert.deepEqual(await versionsOf(record, 'busy'), ['1.0.2'])
  })

  for (const way of ['release', 'tag'])
    it(`a version stays if a ${way} comes to need it between two changes of retention`, async (t) => {
      const record = await create(`needed-by-${way}`, [{ newest: 1 }])
      await Promise.all(Array.from({ length: 50 }, (_, i) => publish(record, 'many', `1.0.${i}`, 'the same')))
      for (const version of ['2.0.0', '2.0.1', '2.0.2']) await publish(record, 'many', version)
      const commit = ledger.commit.bind(ledger)
      t.after(() => {
        keptIn = keepsNothing
      })
      const mocked = t.mock.method(ledger, 'commit', async (proposal: Parameters<typeof commit>[0]) => {
        mocked.mock.restore()
        const position = await commit(proposal)
        const tag = { kind: 'tag', package: 'many', tag: 'latest', version: '2.0.0' } as const
        if (way === 'tag') await commit({ scope: record.scope, steps: [tag], by: 'ann' })
        else keptIn = async () => (one) => one.version === '2.0.0'
        return position
      })
      await run('retention', { repository: record.key })
      assert.deepEqual(await versionsOf(record, 'many'), ['2.0.0', '2.0.2'])
    })

  it('deletes files of an upstream that stay unused, keeps their records, and stops when somebody uses them', async () => {
    const record = await create('sixth', [{ unusedDays: 10 }], { type: 'remote' })
    const hold = async (name: string) => {
      const stored = await blobs.write(once(name), { limit: 1e6 })
      const file = { path: `${name}/-/${name}-1.0.0.tgz`, ...stored }
      await ledger.commit({
        scope: record.scope,
        steps: [{ kind: 'hold', package: name, version: '1.0.0', file }],
        by: 'x',
      })
      return file
    }
    const [idle, busy] = [await hold('idle'), await hold('busy')]
    nowMs += 11 * DAY_MS
    assert.equal((await victims(record)).length, 2)
    assert.equal((await run('retention', { repository: 'sixth' })).result?.expired, 2)
    assert.ok(await blobs.has(idle.digest))
    nowMs += 25 * DAY_MS
    downloads.count(record.scope, busy.path)
    await run('retention', { repository: 'sixth' })
    nowMs += 6 * DAY_MS
    assert.equal((await run('retention', { repository: 'sixth' })).result?.freedBytes, 4)
    assert.deepEqual([await blobs.has(idle.digest), await blobs.has(busy.digest)], [false, true])
    assert.equal((await state.file(record.scope, idle.path))?.digest, idle.digest)
    assert.deepEqual(await victims(record), [], 'The preview counts bytes that are gone')
  })
})

async function* once(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text)
}
