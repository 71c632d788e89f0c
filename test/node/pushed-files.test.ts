/** Pushed files are found in the bodies of every format's requests, and their copies stay within their room. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, it, type TestContext } from 'node:test'
import { Pushes, type PushesOptions } from '../../node/pushes/pushes.js'
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import { isIndexSet } from '../../protocol/contract/records/packages.js'
import { parseReceipt, type ReceiptEntry } from '../../protocol/contract/wire/receipt.js'
import { isRead } from '../../protocol/http/request.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { WriteReceipt } from '../../protocol/stores/blobs/receipt.js'
import { Cache } from '../../protocol/stores/cache/cache.js'
import { scripts } from '../formats/scripts.js'
import { clientOf, MemoryFleet, PASSWORD } from '../support/memory-fleet.js'
import { ORIGIN } from '../support/request.js'

async function office(t: TestContext, options: Partial<PushesOptions> = {}, limit = 1024 ** 3) {
  const fleet = await MemoryFleet.open()
  const data = await mkdtemp(join(tmpdir(), 'cairn-pushes-'))
  const folder = join(data, 'pushes')
  const spare = (): number => Number.POSITIVE_INFINITY
  const cache = await Cache.open(join(data, 'cache'), { limit, spare })
  const [fetched, errors]: [string[], unknown[]] = [[], []]
  const unlisted: RecordedFile[] = []
  const pushes = new Pushes({
    folder,
    cache,
    spare,
    recorded: async (digest) => {
      const [{ scope = '', path = '' } = {}] = await fleet.holders(digest)
      const file = unlisted.find((one) => one.digest === digest) ?? (await fleet.ledger.state.file(scope, path))
      return file && { file, scope }
    },
    fetchSoon: ({ digest }) => fetched.push(digest),
    nowMs: () => 0,
    onError: (error) => errors.push(error),
    ...options,
  })
  t.after(async () => {
    await pushes.close()
    await cache.close()
    await fleet.close()
    await rm(data, { recursive: true })
    assert.deepEqual(errors, [])
  })
  /** Sends a body in uneven chunks, and checks that it arrives unchanged. */
  const push = async (body: Buffer, status: number, ...receipt: ReceiptEntry[]): Promise<void> => {
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for (let at = 0; at < body.length; at += 70_001) yield body.subarray(at, at + 70_001)
    }
    const one = pushes.begin({ path: '/upload', length: undefined }, true)
    assert.ok((await collect(one.watch(chunks()))).equals(body))
    await one.end(status, receipt)
  }
  const record = async (bytes: Buffer) => {
    const file = { ...(await fleet.blobs.write(singleChunk(bytes), { limit: bytes.length })), path: 'file' }
    unlisted.push(file)
    return { kind: 'file', digest: file.digest, beginning: bytes.subarray(0, 48).toString('base64') } as const
  }
  const copies = (): Promise<string[]> => readdir(folder).catch(() => [])
  return { fleet, folder, cache, pushes, fetched, push, record, copies }
}

describe('what the clients of a format push stays at the node', () => {
  for (const { format, writes, madeFiles } of scripts)
    it(format, async (t) => {
      const { fleet, cache, pushes, fetched } = await office(t)
      const { scope } = await fleet.repository('hosted', format)
      const send = clientOf(async (request) => {
        const [receipt, push] = [new WriteReceipt(), isRead(request) ? undefined : pushes.begin(request, true)]
        const reply = await fleet.primary.handle({
          ...request,
          receipt,
          body: push?.watch(request.body) ?? request.body,
        })
        await push?.end(reply?.status, parseReceipt(JSON.stringify(receipt.entries)))
        return reply ?? { status: 404, headers: {} }
      })
      const [base, authorization] = [`${ORIGIN}/repository/hosted`, `Bearer ${await fleet.token('ann')}`]
      const place = { writeTo: base, readFrom: base, send, authorization, user: { name: 'ann', password: PASSWORD } }
      for (const step of writes) await step.run(place)
      const all = await fleet.ledger.state.files(scope, { limit: 1000 })
      // The last push of this chart is refused after its blobs have been recorded.
      const files = all.filter(({ path }) => !path.startsWith('matrix-gone/'))
      const missing = files.filter((file) => file.size > 0 && !isIndexSet(file.package) && !cache.has(file.digest))
      assert.ok(cache.blobs > 0)
      const lost = missing.filter(({ path, digest }) => !(madeFiles?.test(path) && fetched.includes(digest)))
      assert.deepEqual(
        lost.map(({ path }) => path),
        [],
      )
    })
})

describe('the copy of a body', () => {
  const BYTES = randomBytes(1_200_001)
  const [before, after] = [Buffer.alloc(540_660, 'x'), Buffer.from('"}')]

  for (const [how, body] of [
    ['as it is', Buffer.concat([before, BYTES, after])],
    ['in base64', Buffer.concat([before, Buffer.from(BYTES.toString('base64')), after])],
    [
      'in lines of base64',
      Buffer.concat([before, Buffer.from(BYTES.toString('base64').replace(/.{76}/g, '$&\r\n')), after]),
    ],
    ['after a false beginning', Buffer.concat([BYTES.subarray(0, 100), BYTES])],
  ] as const)
    it(`a large file is found where it lies in the body ${how}`, async (t) => {
      const { push, record, cache, copies } = await office(t)
      const entry = await record(BYTES)
      await push(body, 201, entry)
      assert.deepEqual([[...cache.digests()], await copies()], [[entry.digest], []])
    })

  it('other bytes than those of the record are not kept', async (t) => {
    const { push, record, cache } = await office(t)
    await push(Buffer.concat([BYTES.subarray(0, 1000), Buffer.alloc(BYTES.length - 1000)]), 201, await record(BYTES))
    assert.equal(cache.used, 0)
  })

  it('a refused push evicts nothing from a full cache', async (t) => {
    const { push, record, cache } = await office(t, {}, 1_300_000)
    const [kept, refused] = [await record(BYTES), randomBytes(BYTES.length)]
    await push(BYTES, 201, kept)
    await push(refused, 403, await record(refused))
    assert.deepEqual([...cache.digests()], [kept.digest])
  })

  it('a push goes through when the disk has nothing to spare', async (t) => {
    const { push, record, cache } = await office(t, { spare: () => 0 })
    await push(BYTES, 201, await record(BYTES))
    assert.equal(cache.used, 0)
  })

  it('a push goes through when its copy cannot be written', async (t) => {
    const { push, record, cache, folder } = await office(t)
    await writeFile(folder, 'not a folder')
    await push(BYTES, 201, await record(BYTES))
    assert.equal(cache.used, 0)
  })

  it('copies take no more room than the cache has, and abandoned uploads give it back', async (t) => {
    let nowMs = 0
    const { pushes, push, copies } = await office(t, { nowMs: () => nowMs }, 2_000_000)
    const part = (upload: string) => push(BYTES, 202, { kind: 'part', upload, start: 0, end: BYTES.length })
    await part('a')
    await part('b')
    assert.equal((await copies()).length, 1)
    nowMs += 3_600_000
    await pushes.expire()
    assert.deepEqual(await copies(), [])
    await part('c')
    assert.equal((await copies()).length, 1)
  })

  it('an upload of which a part went through another machine is dropped', async (t) => {
    const { push, copies } = await office(t)
    const part = (start: number) => push(BYTES, 202, { kind: 'part', upload: 'a', start, end: start + BYTES.length })
    await part(0)
    await part(2 * BYTES.length)
    assert.deepEqual(await copies(), [])
  })
})
