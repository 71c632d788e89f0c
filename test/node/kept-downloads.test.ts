/** Download counts of a node that cannot report them. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { it } from 'node:test'
import { KeptDownloads } from '../../node/traffic/kept-downloads.js'
import { DownloadTally } from '../../protocol/process/observe/tally.js'
import { testFleet, until, untilDespiteErrors } from '../support/fleet.js'

it('a node that restarts while it is cut off still reports what it has served', async () => {
  const files = new Map<string, string>()
  const disk = {
    read: async (path: string) => files.get(path),
    replace: async (path: string, content: string | Iterable<Uint8Array>) => void files.set(path, String(content)),
  }
  const open = async () => {
    const tally = new DownloadTally(100)
    const kept = new KeptDownloads('/data', tally, disk)
    await kept.load()
    return { tally, kept }
  }
  const first = await open()
  first.tally.add('scope', 'a', 3)
  first.tally.add('scope', 'checked', 0)
  first.tally.add('scope', 'b', 1, { user: 'ann', address: '192.0.2.1' })
  // The node dies while a heartbeat with two of the counts waits for its answer.
  await first.tally.report(2, () => first.kept.keep())
  const second = await open()
  second.tally.add('scope', 'a')
  assert.deepEqual(second.tally.take(10), [
    { scope: 'scope', path: 'b', count: 1, by: { user: 'ann', address: '192.0.2.1' } },
    { scope: 'scope', path: 'a', count: 4 },
    { scope: 'scope', path: 'checked', count: 0 },
  ])
  await second.kept.keep()
  assert.deepEqual((await open()).tally.take(10), [])
  files.set('/data/downloads.json', '[["half')
  assert.deepEqual((await open()).tally.take(10), [])
})

it('a node writes a few unreported downloads at each turn, and very many less often', async () => {
  const tally = new DownloadTally(100_000)
  const writtenAtMs: number[] = []
  let nowMs = 0
  const kept = new KeptDownloads('/data', tally, {
    read: async () => undefined,
    replace: async () => void writtenAtMs.push(nowMs),
  })
  for (const downloads of [1, 1, 12_000, 1, 1, 1]) {
    for (let i = 0; i < downloads; i++) tally.add('scope', `file-${i}`)
    await kept.keepIfDue(nowMs)
    nowMs += 5000
  }
  assert.deepEqual(writtenAtMs, [0, 5000, 10_000, 25_000])
})

it('the primary takes a backlog of downloads with long paths', async (t) => {
  const fleet = await testFleet({ nodes: 1 })
  t.after(() => fleet.close())
  const repository = { key: 'files', name: 'files', format: 'generic', repo_type: 'local', is_public: true }
  await fleet.api('POST', '/api/v1/repositories', repository)
  const path = '/repository/files/first'
  await fetch(fleet.primaryUrl + path, { method: 'PUT', body: 'x', headers: { authorization: fleet.admin } })
  const download = async () => (await (await fetch(fleet.nodeUrls[0] + path)).text()) === 'x'
  await untilDespiteErrors(download)
  await fleet.stopPrimary()
  assert.ok(await download())
  const file = join(fleet.dir, 'node-1', 'downloads.json')
  await untilDespiteErrors(async () => (await readFile(file, 'utf8')).includes('first'))
  await fleet.stopNode(0)

  const [[scope]] = JSON.parse(await readFile(file, 'utf8')) as [[string]]
  const backlog = Array.from({ length: 2500 }, (_, i) => [scope, `${'folder/'.repeat(40)}${i}`, 1])
  await writeFile(file, JSON.stringify(backlog))
  await fleet.startPrimary()
  await fleet.startNode(0)
  await until(async () => {
    const { total } = (await fleet.api('GET', '/api/v1/repositories/files/statistics')) as { total: number }
    return total >= backlog.length
  })
})
