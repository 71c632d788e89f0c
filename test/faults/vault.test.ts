/**
 * Backups at `CAIRN_BACKUP`, with a primary and a node: incremental ones follow the changes, a restore goes back to a moment,
 * and the node follows it. A single repository comes back while the primary runs.
 */

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { cp, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../deploy/root.js'
import { isPackPath, recordsIn, tableOf } from '../../primary/backups/contents/sealed-packs.js'
import { withDatabase } from '../../primary/backups/database.js'
import { restoreFromVault } from '../../primary/backups/restore.js'
import { Vault } from '../../primary/backups/vault.js'
import { withSnapshot } from '../../primary/database/postgres/contents.js'
import { openEmbedded } from '../../primary/database/postgres/embedded.js'
import { stopEmbedded } from '../../primary/database/postgres/stop.js'
import { DECLARED } from '../../primary/features.js'
import { parseRecoveryKey } from '../../protocol/contract/recovery/key.js'
import { logger } from '../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../protocol/process/settings.js'
import { backupList } from '../../protocol/rest/shapes/backups.js'
import type { Failpoint } from '../../protocol/runtime/failpoint.js'
import { cairn } from '../deploy/scripted.js'
import { BOOK_REPOSITORIES, Book } from '../support/book.js'
import { contentsOf } from '../support/database-contents.js'
import { until, untilDespiteErrors } from '../support/fleet.js'
import type { Part, ProcessFleet } from '../support/processes.js'
import { isStored, loseBlob } from '../support/stored-blobs.js'
import { mixedFleet } from './mixed-fleet.js'

const ARMED = new URL('../support/armed.js', import.meta.url).href
const PROGRAM = fileURLToPath(new URL('../../deploy/cairn.js', import.meta.url))
/** Tables that a restored primary makes anew. */
const MADE_ANEW =
  /^(blob_use|package_use|repository_use|usage_position|content_place|bucket_\w+|head|epoch|checkpoint)$/

interface Created {
  id: string
  isFull: boolean
  changes: number
  added: number
  addedBytes: number
  absent: number
  lost: { repository: string; path: string }[]
}

describe('backups at a place', () => {
  let fleet: ProcessFleet
  let book: Book
  let dir: string
  let first: Created
  let second: Created
  let moment: string

  const node = (): Part => fleet.nodes[0] ?? assert.fail()
  const health = async ({ url }: Part) =>
    (await (await fetch(`${url}/health`)).json()) as Record<string, unknown> & { number: number }
  const settled = () => until(async () => (await health(node())).number === (await health(fleet.primary)).number)
  const run = (...args: string[]) =>
    cairn(['backup', ...args], { folder: dir, environment: { CAIRN_BACKUP: join(dir, 'place') } })
  const create = async (...more: string[]): Promise<Created> => {
    const made = await run('create', '--data', fleet.primary.settings.data, '--json', ...more)
    assert.notEqual(made.out, '', made.err)
    const created = JSON.parse(made.out) as Created
    assert.equal(made.code, created.lost.length > 0 ? 3 : 0, made.err)
    return created
  }
  const restore = (data: string, ...more: string[]) =>
    run('restore', '--data', data, '--recovery-key-file', 'recovery.key', '--json', ...more)
  const has = async ({ url }: Part, path: string) => {
    const reply = await fetch(`${url}/repository/${BOOK_REPOSITORIES.generic}/${path}`)
    await reply.arrayBuffer()
    return reply.status === 200
  }

  /** Where the sealed file of each small blob lies. */
  const packedRecords = async () => {
    const { files } = await Vault.open(join(dir, 'place'), [])
    const found = new Map<string, { path: string; position: number }>()
    for await (const file of files.list(''))
      for (const { digest, position } of isPackPath(file.path) ? recordsIn(await tableOf(files, file)) : [])
        found.set(digest, { path: file.path, position })
    return found
  }
  const flipBit = async (path: string, position: number) => {
    const bytes = await readFile(join(dir, 'place', path))
    await writeFile(join(dir, 'place', path), bytes.with(position, bytes.readUInt8(position) ^ 1))
  }

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-vault-'))
    const backups = { place: join(dir, 'place'), keep: { days: 9, weeks: 0, months: 0 }, alarmHours: 36 }
    fleet = await mixedFleet({ nodes: 1, primary: { backups, databaseUrl: undefined } })
    // Only the test starts backups.
    await fleet.api('PATCH', '/api/v1/job-schedules/backup', { is_paused: true })
    // The program writes this when it claims the folder; the fleet of the test does not.
    await writeFile(join(fleet.primary.settings.data, 'version'), 'cairn primary 1\n')
    book = await Book.open(fleet.api, fleet.admin)
    for (let i = 0; i < 20; i++) await book.put(fleet.primary.url, `early-${i}`, randomBytes(5000))
  })
  after(async () => {
    for (const name of await readdir(dir)) await stopEmbedded(join(dir, name, 'postgres'), { immediate: true })
    await fleet.close()
    await rm(dir, { recursive: true, force: true })
  })

  it('backups are refused without a recovery key, since they hold credentials', async () => {
    const refused = await run('create', '--data', fleet.primary.settings.data)
    assert.equal(refused.code, 5)
    assert.match(refused.err, /create one with `cairn recovery create`/)
    const made = await cairn(['recovery', 'create', '--out', 'recovery.key'], {
      folder: dir,
      environment: { CAIRN_URL: fleet.primary.url, CAIRN_TOKEN: fleet.admin.slice('Bearer '.length) },
    })
    assert.equal(made.code, 0, made.err)
  })

  it('hold only what has changed, after the first one', async () => {
    first = await create()
    assert.equal(first.isFull, true)
    assert.ok(first.added >= 20)
    moment = new Date().toISOString()
    for (let i = 0; i < 3; i++) await book.put(fleet.primary.url, `late-${i}`, randomBytes(5000))
    second = await create()
    assert.deepEqual([second.isFull, second.added], [false, 3])
    assert.ok(second.addedBytes < first.addedBytes / 2)
    const listed = JSON.parse((await run('list', '--json')).out) as { id: string }[]
    assert.deepEqual(
      listed.map(({ id }) => id),
      [second.id, first.id],
    )
  })

  it('a damaged manifest is named, and the other backups are still listed', async (t) => {
    const damaged = `backups/${first.id}.json`
    const file = join(dir, 'place', damaged)
    const whole = await readFile(file)
    t.after(() => writeFile(file, whole))
    await writeFile(file, whole.subarray(0, 100))
    const { code, out, err } = await run('list')
    assert.deepEqual([code, out.includes(second.id), out.includes(first.id)], [7, true, false])
    assert.doesNotMatch(out, /Any moment/)
    assert.ok(err.startsWith(`${damaged} is damaged`), err)
    const listed = backupList.parse(await fleet.api('GET', '/api/v1/backups'))
    assert.deepEqual([listed.items.map(({ id }) => id), listed.damaged], [[second.id], [damaged]])
  })

  it('backups have every file that was acknowledged before them, also while others are published', async () => {
    const stop = new AbortController()
    const before = book.acknowledged().length
    const writers = ['a', 'b', 'c'].map(async (writer) => {
      for (let n = 0; !stop.signal.aborted; n++) await book.put(fleet.primary.url, `${writer}-${n}`, randomBytes(500))
    })
    await until(async () => book.acknowledged().length > before + 10)
    const known = book.acknowledged().map(({ digest }) => digest)
    const made = await create()
    stop.abort()
    await Promise.all(writers)
    assert.equal(made.absent, 0)
    const stored = await packedRecords()
    assert.deepEqual(
      known.filter((digest) => !stored.has(digest)),
      [],
    )
  })

  it('backups are made by a job, too, which fails and names a file that the primary has lost', async () => {
    const lost = await book.put(fleet.primary.url, 'lost', randomBytes(5000))
    await loseBlob(join(fleet.primary.settings.data, 'store'), lost.digest)
    const { id } = (await fleet.api('POST', '/api/v1/jobs', { kind: 'backup' })) as { id: string }
    const job = async () => (await fleet.api('GET', `/api/v1/jobs/${id}`)) as { state: string; error: string }
    await until(async () => !['waiting', 'running'].includes((await job()).state))
    const { state, error } = await job()
    assert.equal(state, 'failed')
    book.attempts.splice(book.attempts.indexOf(lost), 1)
    assert.equal((await health(fleet.primary)).backup_late, false)
    const { items } = (await fleet.api('GET', '/api/v1/backups')) as { items: { id: string }[] }
    assert.match(error, new RegExp(`^The backup ${items[0]?.id} lacks published files .*/lost\\.`))
  })

  it('backups name a lost file until it has been uploaded again, and then have it', async () => {
    const bytes = randomBytes(5000)
    const { digest } = await book.put(fleet.primary.url, 'mislaid', bytes)
    await loseBlob(join(fleet.primary.settings.data, 'store'), digest)
    const { out, err } = await run('create', '--data', fleet.primary.settings.data)
    assert.match(out, /has lost these files.*\n {2}\S+\/lost\n {2}\S+\/mislaid\n/, err)
    assert.match((await run('list')).out, /^A restore lacks the files that were gone .*: 2 at most\.$/m)
    await book.put(fleet.primary.url, 'mislaid', bytes)
    const made = await create()
    assert.deepEqual([made.isFull, made.added, made.lost.map(({ path }) => path)], [false, 1, ['lost']])
  })

  it('backups are verified with and without the recovery key, and damage is named', async () => {
    for (const more of [[], ['--recovery-key-file', 'recovery.key']]) {
      const whole = await run('verify', ...more)
      assert.deepEqual([whole.code, /is undamaged, but incomplete/.test(whole.out)], [3, true], whole.err)
      assert.match(whole.out, /^It lacks files that the primary had lost.*\n {2}[0-9a-f]{64}\n$/m)
    }
    const all = (await readdir(join(dir, 'place'), { recursive: true })).filter((path) => /rows\/..\/\w+/.test(path))
    const writtenMs = new Map<string, number>()
    for (const path of all) writtenMs.set(path, (await stat(join(dir, 'place', path))).mtimeMs)
    // Older backups are kept, too, and not verified. The newest one needs what was written last.
    const newest = all.sort((a, b) => (writtenMs.get(b) ?? 0) - (writtenMs.get(a) ?? 0))
    const [rows = ''] = newest
    const { digest } = book.acknowledged().at(-1) ?? assert.fail()
    for (const [name, { path, position }] of [
      [rows, { path: rows, position: 0 }],
      [digest, (await packedRecords()).get(digest) ?? assert.fail()],
    ] as const) {
      await flipBit(path, position + 60)
      const found = await run('verify')
      assert.deepEqual([found.code, found.out.includes(name)], [7, true])
      await flipBit(path, position + 60)
    }
  })

  it('a removed repository is restored while the primary runs, and nodes serve it again', async () => {
    await fleet.api('POST', '/api/v1/repositories', {
      key: 'gone',
      name: 'gone',
      format: 'generic',
      repo_type: 'local',
      is_public: true,
    })
    const file = (part: Part) => `${part.url}/repository/gone/file`
    const headers = { authorization: fleet.admin }
    assert.equal((await fetch(file(fleet.primary), { method: 'PUT', headers, body: 'bytes' })).status, 201)
    await create()
    await fleet.api('DELETE', '/api/v1/repositories/gone')
    const args = ['backup', 'restore', '--repository', 'gone', '--recovery-key-file', 'recovery.key']
    const restored = await cairn(args, {
      folder: dir,
      environment: { CAIRN_URL: fleet.primary.url, CAIRN_TOKEN: fleet.admin.slice('Bearer '.length) },
    })
    assert.deepEqual([restored.code, /: 1 of 1 versions were brought back/.test(restored.out)], [0, true], restored.err)
    await settled()
    assert.equal(await (await fetch(file(node()))).text(), 'bytes')
    const jobs = JSON.stringify(await fleet.api('GET', '/api/v1/jobs'))
    assert.equal(jobs.includes('cairn_recovery_'), false)
  })

  it('the restore of a remote repository says that it brings no files back', async () => {
    const remote = { key: 'mirror', format: 'generic', repo_type: 'remote', upstream_url: 'https://upstream.invalid/' }
    await fleet.api('POST', '/api/v1/repositories', remote)
    await create()
    const restored = await cairn(
      ['backup', 'restore', '--repository', 'mirror', '--recovery-key-file', 'recovery.key'],
      {
        folder: dir,
        environment: { CAIRN_URL: fleet.primary.url, CAIRN_TOKEN: fleet.admin.slice('Bearer '.length) },
      },
    )
    assert.match(restored.out, /^mirror is a remote repository, so no files were brought back/, restored.err)
  })

  it('restore every row into another folder beside the running primary', async () => {
    await settled()
    const now = await create()
    const restored = await restore(join(dir, 'copy'))
    // One file is lost for good.
    assert.equal(restored.code, 3, restored.err)
    const report = JSON.parse(restored.out) as { changes: number; blobs: { missing: { at: { path: string }[] }[] } }
    assert.equal(report.changes, now.changes)
    assert.deepEqual(
      report.blobs.missing.map(({ at }) => at[0]?.path),
      ['lost'],
    )
    const server = await openEmbedded(join(dir, 'copy', 'postgres'))
    const copy = await contentsOf(server.url)
    await server.stop()
    const original = await openEmbedded(join(fleet.primary.settings.data, 'postgres'))
    assert.equal(original.adopted, true)
    for (const [table, hash] of await contentsOf(original.url))
      if (/^(log|record|password|epoch)$/.test(table) && !MADE_ANEW.test(table))
        assert.equal(copy.get(table), hash, table)
  })

  it('backups are restored by the next release, whose migrations change their tables', async () => {
    const migrations = join(dir, 'migrations')
    await cp(join(packageRoot(), 'migrations'), migrations, { recursive: true })
    await writeFile(join(migrations, '9999_next.sql'), "alter table password add column next text default 'release'")
    const vault = await Vault.open(join(dir, 'place'), [])
    const settings = { ...(fleet.primary.settings as PrimarySettings), data: join(dir, 'next') }
    const [newest = ''] = await vault.ids()
    await restoreFromVault(settings, {
      declared: DECLARED,
      vault,
      backup: await vault.backup(newest),
      target: undefined,
      recovery: parseRecoveryKey(await readFile(join(dir, 'recovery.key'), 'utf8')),
      isInPlace: false,
      begin: async () => undefined,
      migrations,
      log: logger('primary', 'silent'),
      now: () => new Date().toISOString(),
      onProgress: () => undefined,
    })
    const next = await withDatabase(settings, (url) =>
      withSnapshot(url, async (client) => (await client.query('select distinct next from password')).rows),
    )
    assert.deepEqual(next, [{ next: 'release' }])
  })

  const schemas = () =>
    withDatabase({ data: fleet.primary.settings.data, databaseUrl: undefined }, (url) =>
      withSnapshot(url, async (client) => {
        const { rows } = await client.query("select nspname as name from pg_namespace where nspname like 'cairn%'")
        return rows as { name: string }[]
      }),
    )

  // interrupted-restore.test.ts kills at every step.
  const steps: [Failpoint, 'old' | 'new'][] = [
    ['restore-tables-switched', 'old'],
    ['restored', 'new'],
  ]
  it('restore in place to a moment, or not at all if the restore is killed', async () => {
    await settled()
    const { data } = fleet.primary.settings
    // The primary and its backups lose a file that only the node has.
    assert.equal(await has(node(), 'early-2'), true)
    const { digest } = book.acknowledged().find(({ name }) => name === 'early-2') ?? assert.fail()
    await loseBlob(join(data, 'store'), digest)
    const { path, position } = (await packedRecords()).get(digest) ?? assert.fail()
    await flipBit(path, position)
    await fleet.primary.kill('SIGTERM')
    const args = ['backup', 'restore', '--data', data, '--recovery-key-file', join(dir, 'recovery.key')]
    const killedAt = async (step: Failpoint) => {
      const child = spawn(process.execPath, ['--import', ARMED, PROGRAM, ...args, '--in-place', '--to-time', moment], {
        stdio: ['ignore', 'ignore', 'inherit'],
        env: { ...process.env, CAIRN_BACKUP: join(dir, 'place'), CAIRN_FAILPOINT: `${step}:crash` },
      })
      const [, signal] = (await once(child, 'exit')) as [number | null, string | null]
      assert.equal(signal, 'SIGKILL', step)
    }
    for (const [step, state] of steps) {
      await killedAt(step)
      await fleet.primary.start()
      assert.equal(await has(fleet.primary, 'early-1'), true, state)
      assert.equal(await has(fleet.primary, 'late-1'), state === 'old', state)
      if (state === 'new') {
        await untilDespiteErrors(() => isStored(join(data, 'store'), digest))
        continue
      }
      // The primary removes what the restore had prepared.
      await untilDespiteErrors(async () => (await schemas()).length === 0)
      await fleet.primary.kill('SIGTERM')
    }
  })

  it('a node follows the restored primary, and takes back what that lacks', async () => {
    await untilDespiteErrors(async () => !(await has(node(), 'late-1')))
    const added = await book.put(fleet.primary.url, 'after', randomBytes(5000))
    assert.equal(added.outcome, 'acknowledged')
    await untilDespiteErrors(() => has(node(), 'after'))
    assert.equal((await health(node())).alarm, null)
  })

  it('go on after a restore, and are removed with everything that only they needed', async () => {
    // An incremental one would build on a backup that has lost a file above.
    assert.equal((await create('--full')).isFull, true)
    await book.put(fleet.primary.url, 'later', randomBytes(5000))
    const next = await create()
    assert.equal(next.isFull, false)
    const count = async () => (await readdir(join(dir, 'place'), { recursive: true })).length
    const before = await count()
    const prune = async () => {
      const pruned = await cairn(['backup', 'prune', '--json'], {
        folder: dir,
        environment: { CAIRN_BACKUP: join(dir, 'place'), CAIRN_BACKUP_KEEP: '1d,0w,0m' },
      })
      return (JSON.parse(pruned.out) as { kept: string[]; removed: string[] }).kept
    }
    // Backups that somebody asked for stay for a week.
    assert.ok((await prune()).length > 2)
    const vault = await Vault.open(join(dir, 'place'), [])
    const { manifest } = await vault.backup(next.id)
    // A backup with a date in the future is placed by its position in the log.
    const at = new Date(Date.now() + 8 * 86_400_000).toISOString()
    const later = await vault.add({ ...manifest, at, number: manifest.number + 1 })
    assert.deepEqual(await prune(), [later])
    assert.ok((await count()) < before)
    assert.equal((await run('verify', '--recovery-key-file', 'recovery.key')).code, 0)
  })
})
