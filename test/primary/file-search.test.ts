/** A search for files through the indexes of Postgres finds what reading every file finds, as a node does. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { fileSearchIn } from '../../primary/database/postgres/file-search.js'
import { PostgresLedger } from '../../primary/database/postgres/ledger.js'
import { PostgresRows } from '../../primary/database/postgres/rows.js'
import { FLEET, type Step } from '../../protocol/contract/records/changes.js'
import type { Digest, RecordedFile } from '../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { Gate } from '../../protocol/registry/access/gate.js'
import { RecordedRepository } from '../../protocol/registry/kinds/recorded.js'
import { type FindFiles, type SearchQuery, searchArtifacts } from '../../protocol/rest/api/search.js'
import { MetadataState } from '../../protocol/stores/metadata/state.js'
import { repositoryRecord } from '../contracts/metadata.js'
import { MemoryBlobs } from '../support/memory-blobs.js'
import { grant } from '../support/memory-fleet.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'

const hashOf = (algorithm: string, path: string) => createHash(algorithm).update(path).digest('hex')

function fileAt(path: string): RecordedFile {
  const hashes = { md5: hashOf('md5', path), sha1: hashOf('sha1', path), sha512: hashOf('sha512', path) }
  return { path, digest: hashOf('sha256', path) as Digest, size: 1, root: '', hashes }
}

function published(name: string, version: string): Step {
  const manifest = { package: name, version, files: [fileAt(`${name}/${version}`)], meta: '', publishedAt: '' }
  return { kind: 'publish', manifest }
}

describe('the search for files in Postgres', () => {
  let database: TestDatabase
  let state: MetadataState
  let gate: Gate
  /** Files that were read from repositories. */
  let filesRead = 0

  before(async () => {
    database = await testDatabase()
    state = await MetadataState.open(new PostgresRows(database.pool), { epoch: 1, number: 0 })
    gate = new Gate(state, { verify: async () => false })
    const ledger = new PostgresLedger(database.pool, state, () => '2026-01-01T00:00:00.000Z')
    const fill = async (key: string, settings: Partial<RepositoryRecord>, steps: Step[]) => {
      const record = repositoryRecord(key, settings)
      await ledger.commit({ scope: FLEET, steps: [{ kind: 'repository', key, record }], by: 'test' })
      await ledger.commit({ scope: record.scope, steps, by: 'test' })
    }
    const versions = (...names: string[]) => names.flatMap((name) => ['1.0', '2.0'].map((one) => published(name, one)))
    await fill('a', {}, [
      ...versions('Left-Pad', 'left_pad', 'Ärger', '日本語', '100%', 'gone-pad'),
      published('long', 'sha256:0123456789-a'),
      published('long', 'sha256:0123456789-b'),
      { kind: 'remove', package: 'gone-pad', version: '1.0' },
    ])
    await fill('b-private', { public: false }, versions('left-pad'))
    await fill('c-partly', { public: false }, versions('left-pad', 'right-pad'))
    await fill('d-denied', {}, versions('left-pad', 'right-pad'))
    // A cached file has no row for its package.
    await fill('e-remote', { type: 'remote' }, [
      { kind: 'hold', package: 'cached-pad', version: '1.0', file: fileAt('pool/cached.deb') },
      { kind: 'hold', package: 'other', version: '3.0', file: fileAt('pool/other.deb') },
    ])
    for (let i = 10; i < 70; i++) await fill(`f-${i}`, {}, [published(i % 20 === 0 ? 'needle' : 'hay', '7')])
    const steps = [
      grant('anonymous', 'c-partly', { path: 'right-pad/' }),
      grant('anonymous', 'd-denied', { path: 'left-pad/', effect: 'deny', actions: [], denied: ['read'] }),
    ]
    await ledger.commit({ scope: FLEET, steps, by: 'test' })
  })
  after(() => database.close())

  /** Follows the cursors to the end. */
  async function search(terms: Partial<SearchQuery>, limit: number, findFiles?: FindFiles): Promise<string[]> {
    const open = (record: RepositoryRecord) => {
      const repository = new RecordedRepository(record, state, new MemoryBlobs())
      const files = repository.files.bind(repository)
      repository.files = async (page) => {
        const found = await files(page)
        filesRead += found.length
        return found
      }
      return repository
    }
    const over = { metadata: state, gate, open, ...(findFiles && { findFiles }) }
    const all: string[] = []
    let next: string | null = null
    do {
      const page = await searchArtifacts(over, gate.anonymous, { ...terms, limit, after: next ?? undefined })
      all.push(...page.found.map(({ key, file }) => `${key} ${file.path}`))
      ;({ next } = page)
    } while (next !== null)
    return all
  }

  it('a partial search answers when its time is up, and its pages together have every file once', async (t) => {
    let nowMs = 0
    t.mock.method(performance, 'now', () => nowMs)
    const findFiles: FindFiles = (question) => {
      nowMs += 1000
      return fileSearchIn(database.pool)(question)
    }
    const open = (record: RepositoryRecord) => new RecordedRepository(record, state, new MemoryBlobs())
    const first = (terms: Partial<SearchQuery>) =>
      searchArtifacts({ metadata: state, gate, open, findFiles }, gate.anonymous, { ...terms, limit: 100 })
    const { found, next, progress } = await first({ path: '*nothing', partial: 'true' })
    assert.deepEqual([found, typeof next, progress], [[], 'string', { done: 25, total: 64 }])
    assert.deepEqual(await first({ path: '*nothing' }), { found: [], next: null })
    const needles = [20, 40, 60].map((i) => `f-${i} needle/7`)
    for (const limit of [1, 100])
      assert.deepEqual(await search({ path: '*eedle/7', partial: 'true' }, limit, findFiles), needles)
  })

  const cases: [Partial<SearchQuery>, string[]][] = [
    [{ name: 'LEFT-' }, ['a Left-Pad/1.0', 'a Left-Pad/2.0']],
    [{ name: 't_p' }, ['a left_pad/1.0', 'a left_pad/2.0']],
    [{ name: 'ärg*' }, ['a Ärger/1.0', 'a Ärger/2.0']],
    [{ name: '本' }, ['a 日本語/1.0', 'a 日本語/2.0']],
    [{ name: '0%', version: '2.0' }, ['a 100%/2.0']],
    [
      { name: '*-pad', version: '1.0' },
      ['a Left-Pad/1.0', 'c-partly right-pad/1.0', 'd-denied right-pad/1.0', 'e-remote pool/cached.deb'],
    ],
    [{ name: 'gone' }, ['a gone-pad/2.0']],
    [{ name: 'a\0b' }, []],
    [{ version: 'sha256:0123456789-b' }, ['a long/sha256:0123456789-b']],
    [{ version: '3.0' }, ['e-remote pool/other.deb']],
    [{ path: 'right-pad/2' }, ['c-partly right-pad/2.0', 'd-denied right-pad/2.0']],
    [{ path: 'gone' }, ['a gone-pad/2.0']],
    [{ path: '*.deb', repository: 'e-remote' }, ['e-remote pool/cached.deb', 'e-remote pool/other.deb']],
    [{ checksum: hashOf('md5', 'right-pad/1.0') }, ['c-partly right-pad/1.0', 'd-denied right-pad/1.0']],
    [{ checksum: `sha1:${hashOf('sha1', 'pool/other.deb').toUpperCase()}` }, ['e-remote pool/other.deb']],
    [{ checksum: hashOf('sha256', '100%/1.0') }, ['a 100%/1.0']],
    [{ checksum: hashOf('sha512', 'left_pad/2.0') }, ['a left_pad/2.0']],
    [{ checksum: hashOf('sha1', 'left-pad/1.0') }, []],
  ]
  for (const [terms, expected] of cases)
    it(`a search for ${JSON.stringify(terms).slice(0, 60)} finds the visible files, whatever the size of its pages`, async () => {
      assert.deepEqual(await search(terms, 100), expected)
      for (const limit of [1, 100]) {
        assert.deepEqual(await search(terms, limit, fileSearchIn(database.pool)), expected)
        assert.deepEqual(await search(terms, limit, async () => undefined), expected, 'while the index is away')
      }
    })

  it('a search for a letter outside ASCII gets no files from Postgres whose names cannot have it', async () => {
    const candidatesFor = async (name: string) => {
      const terms = { name, version: undefined, path: undefined, checksum: undefined }
      const found = await fileSearchIn(database.pool)({
        repositories: state.repositories(),
        terms,
        after: undefined,
        limit: 100,
      })
      return found?.map(({ path }) => path)
    }
    assert.deepEqual(await candidatesFor('*中*'), [])
    assert.deepEqual(await candidatesFor('*ö*'), ['Ärger/1.0', 'Ärger/2.0', '日本語/1.0', '日本語/2.0'])
  })

  it('a search that matches nothing reads no file', async () => {
    filesRead = 0
    for (const terms of [{ name: 'absent' }, { version: '9' }, { path: '*absent' }, { checksum: '0'.repeat(40) }])
      assert.deepEqual(await search({ ...terms, repository: 'a' }, 100, fileSearchIn(database.pool)), [])
    assert.equal(filesRead, 0)
  })
})
