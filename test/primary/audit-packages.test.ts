/** The audit trail's rows about packages, which are read from the log. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import type { LogReader } from '../../primary/events/log-reader.js'
import { Audit, type DatedEntry } from '../../primary/people/accounts/audit.js'
import { AuditCheck } from '../../primary/people/accounts/audit-check.js'
import { PackageAudit } from '../../primary/people/accounts/audit-packages.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import type { Digest, RecordedFile } from '../../protocol/contract/records/files.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { logReaderOf } from '../support/log-reader.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const MINUTE_MS = 60_000
const maven = repositoryRecord('maven-local', { format: 'maven' })

describe('the history of packages in the audit trail', () => {
  let database: TestDatabase
  let ledger: PostgresLedger
  let state: MetadataState
  let audit: Audit
  let logReader: LogReader | undefined
  let nowMs = Date.parse('2026-03-01T12:00:00Z')
  before(async () => {
    database = await testDatabase()
    state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
    ledger = new PostgresLedger(database.pool, state, () => new Date(nowMs).toISOString())
    audit = new Audit(database.pool, { nowMs: () => nowMs })
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: maven.key, record: maven }], by: 'admin' })
  })
  after(async () => {
    await logReader?.close()
    await ledger?.close()
    await database?.close()
  })

  const change = (by: string, ...steps: Step[]) => ledger.commit({ scope: maven.scope, steps, by })
  const file = (path: string): RecordedFile => {
    const digest = Buffer.from(path).toString('hex').padEnd(64, '0').slice(0, 64) as Digest
    return { path, digest, size: 3, root: digest, hashes: {} }
  }
  const publish = (by: string, name: string, version = '1') => {
    const manifest = { package: name, version, files: [file(`${name}/${version}.jar`)], meta: '{}' }
    return change(by, { kind: 'publish', manifest: { ...manifest, publishedAt: new Date(nowMs).toISOString() } })
  }
  const add = (by: string, name: string, path: string) =>
    change(by, { kind: 'add', package: name, version: '1', files: [file(`${name}/${path}`)] })
  /** A process, in place of the one before. */
  const open = (record = (...entries: DatedEntry[]) => audit.record(...entries)) => {
    void logReader?.close()
    logReader = logReaderOf(database.pool, state)
    const { follower } = new PackageAudit({ pool: database.pool, audit: { record }, logReader })
    audit.completeWith(() => follower.catchUp())
    return follower
  }
  const told = async (filter = {}) =>
    (await audit.list({ limit: 100, ...filter })).map(({ who, action, subject }) => `${who} ${action} ${subject}`)

  it('tells what happened before the upgrade, in order of time, without breaking the hash chain', async () => {
    await publish('ann', 'a:old')
    nowMs += MINUTE_MS
    const since = new Date(nowMs).toISOString()
    const request = { who: 'eve', action: 'users.create', subject: '/api/v1/users', outcome: 'ok' }
    await audit.record({ ...request, requestId: 'r', remote: '', detail: {} })
    nowMs += MINUTE_MS
    await publish('bob', 'a:new')
    open()
    const newestFirst = [
      'bob version.published a:new@1',
      'eve users.create /api/v1/users',
      'ann version.published a:old@1',
    ]
    assert.deepEqual(await told(), newestFirst)
    assert.deepEqual(await told({ since }), newestFirst.slice(0, 2))
    const pages: string[] = []
    for (let before: number | undefined; pages.length < 3;) {
      const [row] = await audit.list({ limit: 1, before })
      pages.push(`${row?.who} ${row?.action} ${row?.subject}`)
      before = row?.id
    }
    assert.deepEqual(pages, newestFirst)
    const found: string[] = []
    for await (const rows of audit.find({})) found.push(...rows.map(({ who }) => who))
    assert.deepEqual(found, ['ann', 'eve', 'bob'])
    assert.deepEqual(await told({ subject: 'a:old 1' }), newestFirst.slice(2))
    const { rows, broken } = await new AuditCheck(audit).run()
    assert.deepEqual([rows, broken], [3, undefined])
  })

  it('a search in parts finds each row once, and ends only with the oldest row', async () => {
    const partsOf = async (subject: string, most: number) => {
      const parts: string[] = []
      let before: number | undefined
      do {
        const { rows, end } = await audit.listPart({ subject, before, limit: 100 }, most)
        parts.push(rows.map(({ who }) => who).join())
        before = end?.id
      } while (before !== undefined)
      return parts
    }
    assert.deepEqual(await partsOf('a:', 1), ['bob', '', 'ann'])
    assert.deepEqual(await partsOf('a:old', 2), ['', 'ann'])
    assert.deepEqual(await partsOf('a:', 3), ['bob,ann'])
    assert.equal(
      (await audit.listPart({ subject: 'a:', limit: 1 }, 2)).end,
      undefined,
      'a full page has its own cursor',
    )
  })

  it('tells an upload of several files once, and names whoever adds files to it', async () => {
    await publish('ann', 'b:lib')
    await add('ann', 'b:lib', 'pom')
    await open().catchUp()
    // Another process knows the upload from the trail.
    const history = open()
    await add('ann', 'b:lib', 'sources')
    await add('eve', 'b:lib', 'evil')
    await history.catchUp()
    nowMs += 11 * MINUTE_MS
    await add('ann', 'b:lib', 'late')
    await history.catchUp()
    assert.deepEqual(await told({ package: 'b:lib' }), [
      'ann files.added b:lib@1',
      'eve files.added b:lib@1',
      'ann version.published b:lib@1',
    ])
  })

  it('names a tag in the row of the files that the same request added', async () => {
    await publish('ann', 'e:lib')
    const key = { package: 'e:lib', version: '1' }
    await change('eve', { kind: 'add', ...key, files: [file('e:lib/more')] }, { kind: 'tag', ...key, tag: 'stable' })
    assert.deepEqual(await told({ package: 'e:lib' }), ['eve files.added e:lib@1', 'ann version.published e:lib@1'])
    const [added] = await audit.list({ limit: 1, package: 'e:lib' })
    assert.match(JSON.stringify(added?.detail), /stable/)
  })

  it('tells what happened in a repository that was removed at once', async () => {
    await publish('eve', 'd:gone')
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: maven.key, record: null }], by: 'eve' })
    assert.deepEqual(await told({ package: 'd:gone' }), ['eve version.published d:gone@1'])
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key: maven.key, record: maven }], by: 'eve' })
  })

  it('tells everything once when writing fails, when the answer of the database is lost, and after a restart', async () => {
    let failure: 'before' | 'after' | undefined = 'before'
    const history = open(async (...entries) => {
      const now = failure
      if (now === 'before') throw new Error('not written')
      await audit.record(...entries)
      if (now === 'after') throw new Error('written, but nobody knows')
    })
    for (const name of ['c:one', 'c:two']) {
      await publish('ann', name)
      await assert.rejects(history.catchUp())
      failure = 'after'
    }
    failure = undefined
    await publish('ann', 'c:three')
    await history.catchUp()
    await open().catchUp()
    const names = (await told({ action: 'version.published', subject: 'c:' })).map((row) => row.split(' ').at(-1))
    assert.deepEqual(names, ['c:three@1', 'c:two@1', 'c:one@1'])
  })
})
