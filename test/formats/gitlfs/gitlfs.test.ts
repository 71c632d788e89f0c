/** Git LFS beyond its script: who may do what in a batch, locks between users, and malformed requests. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { gitlfs } from '../../../formats/gitlfs.js'
import type { LfsAnswer } from '../../../formats/text/lfs-batch.js'
import { eventsOf } from '../../../primary/events/translate.js'
import type { Change } from '../../../protocol/contract/records/changes.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { NO_RULES } from '../../../protocol/contract/records/repositories.js'
import { retainable } from '../../../protocol/registry/retention/retention.js'
import { whyUnfitName } from '../../../protocol/registry/rules/unfit.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { admittingFleet } from '../../primary/packages/admission/admitting-fleet.js'
import { batchOf, lfsPath, lfsPost, pointerOf } from '../../support/lfs-object.js'
import { access, grant, MemoryFleet, type Send, user } from '../../support/memory-fleet.js'
import { bytes, scriptedUpstream, status } from '../../support/upstream.js'

interface LockReply {
  status: number
  message: string
  lock: { id: string; owner: { name: string } }
  ours: { path: string }[]
  theirs: { path: string }[]
  next_cursor?: string
}

describe('Git LFS', () => {
  let fleet: MemoryFleet
  /** Ann may do everything, Bob only reads public repositories, and Cy may read and write below game/. */
  let ann: Send, bob: Send, cy: Send
  const logIn = async (name: string) => fleet.client('node', `Bearer ${await fleet.token(name)}`)
  before(async () => {
    fleet = await MemoryFleet.open()
    await fleet.configure([access(user('cy')), grant('cy', '*', { path: 'game/', actions: ['read', 'write'] })])
    ;[ann, bob, cy] = [await logIn('ann'), await logIn('bob'), await logIn('cy')]
    await fleet.repository('open', 'gitlfs', { redeploy: true })
    await fleet.repository('closed', 'gitlfs', { public: false })
  })
  after(() => fleet.close())

  const push = async (server: string, body: string) =>
    assert.ok((await ann(`/repository/${server}/${lfsPath(body)}`, { method: 'PUT', body })).ok)
  const post = async (send: Send, path: string, document: object = {}): Promise<LockReply> => {
    const reply = await send(`/repository/${path}`, lfsPost(document))
    return { ...((await reply.json()) as LockReply), status: reply.status }
  }
  /** The action or the error code of each object, or the status of a refused batch. */
  const batch = async (send: Send, server: string, operation: string, ...contents: string[]) => {
    const reply = await send(`/repository/${server}/objects/batch`, lfsPost(batchOf(operation, ...contents)))
    const { objects } = (await reply.json()) as { objects?: LfsAnswer[] }
    return (
      objects?.map(({ error, actions = {} }) => error?.code ?? Object.keys(actions)[0] ?? 'present') ?? reply.status
    )
  }

  it('a batch for uploads needs the right to write in its folder', async () => {
    await push('open', 'moss')
    assert.deepEqual(await batch(fleet.client('node'), 'open', 'download', 'moss', 'fern'), ['download', 404])
    assert.equal(await batch(fleet.client('node'), 'open', 'upload', 'moss'), 401)
    for (const send of [bob, cy]) assert.equal(await batch(send, 'open', 'upload', 'moss'), 403)
    assert.deepEqual(await batch(cy, 'open/game', 'upload', 'moss'), ['upload'])
  })

  it('knowing the id of an object neither reveals nor grants it in another folder', async () => {
    await push('closed/vault', 'secret')
    assert.deepEqual(await batch(cy, 'closed/game', 'upload', 'secret'), ['upload'])
    assert.deepEqual(await batch(cy, 'closed/game', 'download', 'secret'), [404])
    assert.equal(await batch(cy, 'closed/vault', 'download', 'secret'), 403)
  })

  it('a virtual repository hides private members, and asks for objects that its publishing member lacks', async () => {
    await fleet.repository('all', 'gitlfs', { type: 'virtual', members: ['closed', 'open'], publishTo: 'open' })
    await push('closed', 'reed')
    await push('all', 'rush')
    assert.deepEqual(await batch(ann, 'all', 'download', 'reed', 'rush'), ['download', 'download'])
    assert.deepEqual(await batch(bob, 'all', 'download', 'reed', 'rush'), [404, 'download'])
    assert.deepEqual(await batch(ann, 'all', 'upload', 'reed', 'rush'), ['upload', 'present'])
  })

  it('a push through a node is asked for an object whose bytes the primary has lost', async () => {
    await push('open', 'lost')
    await fleet.blobs.delete(pointerOf('lost').oid as Digest)
    assert.deepEqual(await batch(ann, 'open', 'upload', 'lost'), ['upload'])
  })

  it('a block, a deny or the quota refuses one object of a batch, and not the others', async () => {
    const record = await fleet.repository('ruled', 'gitlfs', { quota: 100 })
    for (const content of ['good', 'blocked', 'denied']) await push('ruled', content)
    const rules = { ...NO_RULES, blocked: [{ name: lfsPath('blocked'), reason: 'Leaked' }] }
    await fleet.repository('ruled', 'gitlfs', { ...record, rules })
    await fleet.configure([
      grant('ann', 'ruled', { path: lfsPath('denied'), effect: 'deny', actions: [], denied: ['read'] }),
    ])
    assert.deepEqual(await batch(ann, 'ruled', 'download', 'good', 'blocked', 'denied'), ['download', 403, 403])
    assert.deepEqual(await batch(ann, 'ruled', 'upload', 'small', 'large'.repeat(20)), ['upload', 507])
  })

  it('an upload without a length is refused if it is not the object, also where files may be replaced', async () => {
    await push('open', 'kept')
    for (const path of [lfsPath('kept'), lfsPath('none'), `${lfsPath('ke')}0`])
      for (const other of ['ke', 'KEPT', 'kept and more']) {
        const reply = await ann(`/repository/open/${path}`, { method: 'PUT', body: singleChunk(Buffer.from(other)) })
        assert.ok([400, 413].includes(reply.status), `${path}, ${other}: ${reply.status}`)
      }
    assert.equal(await (await ann(`/repository/open/${lfsPath('kept')}`)).text(), 'kept')
  })

  it('retention finds nothing to remove among objects', async () => {
    await push('open', 'old')
    const repository = fleet.primary.recorded(fleet.ledger.state.repository('open') ?? assert.fail())
    assert.equal(await retainable(gitlfs, repository, lfsPath('old')), undefined)
  })

  it('exactly one of many simultaneous locks on a path is granted, and the others name it', async () => {
    const replies = await Promise.all(
      Array.from({ length: 24 }, (_, i) => post(i % 2 ? ann : cy, 'open/game/race/locks', { path: 'a.psd' })),
    )
    assert.deepEqual(replies.map(({ status }) => status).sort(), [201, ...Array(23).fill(409)])
    assert.equal(new Set(replies.map(({ lock }) => lock.id)).size, 1)
  })

  it("breaking somebody else's lock takes force and the right to delete", async () => {
    const lock = async (send: Send) => (await post(send, 'closed/game/locks', { path: 'a.psd' })).lock.id
    const unlock = async (send: Send, id: string, force: boolean) =>
      (await post(send, `closed/game/locks/${id}/unlock`, { force })).status
    assert.equal(await unlock(cy, await lock(cy), false), 200)
    const first = await lock(cy)
    assert.deepEqual([await unlock(ann, first, false), await unlock(ann, first, true)], [403, 200])
    assert.equal(await unlock(cy, await lock(ann), true), 403)
    assert.equal(await unlock(ann, first, true), 404, 'an old id does not release the next lock')
  })

  it('a new user does not own the locks of a deleted one with the same name', async () => {
    await fleet.configure([access(user('dee')), grant('dee', 'open')])
    await post(await logIn('dee'), 'open/heir/locks', { path: 'a.psd' })
    await fleet.configure([access({ ...user('dee'), createdAt: fleet.now() })])
    const { ours, theirs } = await post(await logIn('dee'), 'open/heir/locks/verify')
    assert.deepEqual([ours.length, theirs.length], [0, 1])
  })

  it('pages list each lock once, whatever the rules of the repository hold back', async () => {
    await fleet.repository('held', 'gitlfs', { rules: { ...NO_RULES, holdsNew: true, cooldownDays: 7 } })
    const paths = ['a', 'b c', 'd/e', 'É', 'é']
    for (const path of paths) await post(ann, 'held/locks', { path })
    const pages: LockReply[] = []
    do pages.push(await post(ann, 'held/locks/verify', { limit: 2, cursor: pages.at(-1)?.next_cursor }))
    while (pages.at(-1)?.next_cursor)
    assert.deepEqual([pages.length, pages.flatMap(({ ours }) => ours.map(({ path }) => path)).sort()], [3, paths])
    assert.match(await (await bob('/repository/held/locks?path=b+c')).text(), /^\{"locks":\[\{"id":"\w+","path":"b c"/)
  })

  it('locking and unlocking ask no validator, and raise no event for webhooks or mails', async (t) => {
    const judging = await admittingFleet(t)
    const record = await judging.fleet.repository('own', 'gitlfs')
    const changes: Change[] = []
    judging.fleet.ledger.state.onChange((change) => void changes.push(change))
    const asked = judging.validate('own', () => ({ verdict: 'refuse', reason: 'No' }))
    const { lock } = await post(judging.ann, 'own/locks', { path: 'a.psd' })
    await post(judging.ann, `own/locks/${lock.id}/unlock`)
    const parts = {
      formats: [gitlfs],
      repository: async () => record,
      replaced: async () => undefined,
      versionAt: async () => undefined,
    }
    const events = await Promise.all(
      changes
        .filter(({ scope }) => scope === record.scope)
        .map((change) => eventsOf(change, { epoch: 1, number: 1 }, [], parts)),
    )
    assert.deepEqual([asked, events], [[], [[], []]])
  })

  it('a block on a folder does not make its locks look released', async () => {
    const record = await fleet.repository('stopped', 'gitlfs')
    await post(ann, 'stopped/game/locks', { path: 'a.psd' })
    await fleet.repository('stopped', 'gitlfs', {
      ...record,
      rules: { ...NO_RULES, blocked: [{ name: 'game/*', reason: 'No' }] },
    })
    assert.notDeepEqual((await post(cy, 'stopped/game/locks/verify')).theirs, [])
  })

  it("a remote repository sends the upstream's headers only to the address that they are for, and verifies objects", async (t) => {
    const [host, storage] = [await scriptedUpstream(), await scriptedUpstream(bytes(Buffer.from('moss')))]
    t.after(() => Promise.all([host.close(), storage.close()]))
    const { scope } = await fleet.repository('far', 'gitlfs', { type: 'remote', upstream: host.url })
    fleet.credentials.set(scope, 'Bearer own')
    host.answer('/moved', (_, reply) => reply.writeHead(302, { location: storage.url }).end())
    const fetched = async (path: string, answer: object) => {
      host.answer('/team/game.git/info/lfs/objects/batch', bytes(Buffer.from(JSON.stringify({ objects: [answer] }))))
      const reply = await bob(`/repository/far/team/game.git/info/lfs/${path}`)
      return `${reply.status} ${await reply.text()}`
    }
    const at = (href: string) => ({
      actions: { download: { href, header: { Authorization: 'Issued', 'Transfer-Encoding': 'chunked' } } },
    })
    assert.equal(await fetched(lfsPath('moss'), at(`${host.url}moved`)), '200 moss')
    assert.deepEqual(
      [...host.asked, ...storage.asked].map(({ headers }) => headers.authorization),
      ['Bearer own', 'Issued', undefined],
    )
    assert.match(await fetched(lfsPath('fern'), at(storage.url)), /^502 .*sha256/)
    assert.match(await fetched(`${lfsPath('moss')}0`, at(storage.url)), /^502 .*length/)
    assert.match(await fetched(lfsPath('a'), { error: { code: 404 } }), /^404 /)
    assert.match(await fetched(lfsPath('b'), { error: { code: 403, message: 'Over budget' } }), /^502 .*Over budget/)
    assert.match(await fetched(lfsPath('c'), at('no address')), /^502 /)
    storage.answer('/closed', status(403))
    assert.match(await fetched(lfsPath('d'), at(`${storage.url}closed`)), /^502 .*answered 403/)
    storage.answer('/damaged', bytes(Buffer.from('no gzip'), { 'content-encoding': 'gzip' }))
    assert.match(await fetched(lfsPath('e'), at(`${storage.url}damaged`)), /^502 .*cannot be unpacked/)
    storage.answer('/bomb', bytes(gzipSync(Buffer.alloc(10_000_000)), { 'content-encoding': 'gzip' }))
    assert.match(await fetched(lfsPath('f'), at(`${storage.url}bomb`)), /^502 .*length/)
    host.answer('/full/objects/batch', (_, reply) => reply.writeHead(403).end('{"message":"Over its data quota"}'))
    assert.match(await (await bob(`/repository/far/full/${lfsPath('g')}`)).text(), /Over its data quota/)
  })

  it('a batch offers only objects that are stored or that the upstream has, and asks the upstream once', async (t) => {
    const host = await scriptedUpstream(bytes(Buffer.from('moss')))
    t.after(() => {
      fleet.cutOff = false
      return host.close()
    })
    const objects = [
      { ...pointerOf('moss'), actions: { download: { href: host.url } } },
      { ...pointerOf('fern'), error: { code: 404, message: 'Object does not exist' } },
    ]
    host.answer('/hill/objects/batch', bytes(Buffer.from(JSON.stringify({ objects }))))
    await fleet.repository('source', 'gitlfs', { type: 'remote', upstream: host.url })
    await fleet.repository('front', 'gitlfs', { type: 'virtual', members: ['open', 'source'] })
    await push('open/hill', 'reed')
    const download = (key: string, ...contents: string[]) => batch(bob, `${key}/hill`, 'download', ...contents)
    assert.deepEqual(await download('source', 'moss', 'fern'), ['download', 404])
    assert.deepEqual(await download('front', 'moss', 'fern', 'reed'), ['download', 404, 'download'])
    assert.deepEqual(await download('front', 'moss', 'unmentioned'), ['download', 502])
    assert.equal(host.asked.length, 3)
    assert.equal(await (await bob(`/repository/source/hill/${lfsPath('moss')}`)).text(), 'moss')
    assert.equal(host.count('/hill/objects/batch'), 3)

    host.answer('/hill/objects/batch', status(503))
    for (const isCutOff of [false, true]) {
      fleet.cutOff = isCutOff
      for (const key of ['source', 'front']) {
        assert.equal(await download(key, 'fern'), 503)
        assert.deepEqual(await download(key, 'moss', 'fern'), ['download', 503])
      }
    }
  })

  for (const code of [400, 401, 403])
    it(`an address from a batch that has expired with the status ${code} is replaced`, async (t) => {
      const host = await scriptedUpstream(bytes(Buffer.from(`moss ${code}`)))
      t.after(() => host.close())
      const offer = (href: string) => {
        const objects = [{ ...pointerOf(`moss ${code}`), actions: { download: { href } } }]
        host.answer('/objects/batch', bytes(Buffer.from(JSON.stringify({ objects }))))
      }
      await fleet.repository(`expiring-${code}`, 'gitlfs', { type: 'remote', upstream: host.url })
      offer(`${host.url}expired?signature=1`)
      assert.deepEqual(await batch(bob, `expiring-${code}`, 'download', `moss ${code}`), ['download'])
      host.answer('/expired?signature=1', status(code))
      offer(`${host.url}valid`)
      assert.equal(await (await bob(`/repository/expiring-${code}/${lfsPath(`moss ${code}`)}`)).text(), `moss ${code}`)
      assert.equal(host.count('/expired?signature=1'), 1)
    })

  it('a batch does not offer an object whose bytes the primary has lost, not even at a node', async () => {
    await fleet.repository('over', 'gitlfs', { type: 'virtual', members: ['open'] })
    await push('open', 'gone')
    await fleet.blobs.delete(pointerOf('gone').oid as Digest)
    for (const key of ['open', 'over'])
      assert.deepEqual(await batch(fleet.client('primary'), key, 'download', 'gone'), [404])
    assert.deepEqual(await batch(bob, 'open', 'download', 'gone'), [404])
  })

  it('a rule that can match no object of Git LFS is refused', () => {
    const { oid } = pointerOf('a')
    for (const name of ['game', 'team/game/', 'team/2026', '*/game', '*/game/', '*.psd', oid])
      assert.match(whyUnfitName(name, gitlfs) ?? '', /Write FOLDER/, name)
    for (const name of ['*', 'my game/*', `game/${lfsPath('a')}`, `*/${oid}-1`, 'game/locks'])
      assert.equal(whyUnfitName(name, gitlfs), undefined, name)
  })

  it('a node that is cut off lists the locks of a virtual repository that has an upstream', async (t) => {
    const host = await scriptedUpstream()
    await fleet.repository('mirror', 'gitlfs', { type: 'remote', upstream: host.url })
    await fleet.repository('both', 'gitlfs', { type: 'virtual', members: ['open', 'mirror'] })
    await post(ann, 'open/ship/locks', { path: 'a.psd' })
    fleet.cutOff = true
    t.after(() => {
      fleet.cutOff = false
      return host.close()
    })
    assert.match(await (await bob('/repository/both/ship/locks')).text(), /a\.psd/)
    assert.deepEqual(await (await bob('/repository/both/boat/locks')).json(), { locks: [] })
  })

  const download = (more: object) => ({ ...batchOf('download', 'a'), ...more })
  for (const [what, path, document, said] of [
    ['another operation', 'objects/batch', download({ operation: 'delete' }), /^400 .*operation/],
    ['another hash', 'objects/batch', download({ hash_algo: 'sha512' }), /^400 .*named by sha256/],
    ['another transfer', 'objects/batch', download({ transfers: ['tus'] }), /^400 .*transfer basic/],
    ['a path as an id', 'objects/batch', download({ objects: [{ oid: '../a', size: 1 }] }), /^400 .*SHA-256/],
    ['a negative size', 'objects/batch', download({ objects: [{ ...pointerOf('a'), size: -1 }] }), /^400 .*size/],
    [
      'too many objects',
      'objects/batch',
      download({ objects: Array(1001).fill(pointerOf('a')) }),
      /^400 .*at most 1000/,
    ],
    ['too many bytes', 'objects/batch', download({ ref: 'a'.repeat(300_000) }), /^413 .*larger than/],
    ['no path to lock', 'locks', {}, /^400 .*path/],
    ['an escape sequence in a path', 'locks', { path: '\x1b[2J' }, /^400 .*control character/],
    ['a negative limit', 'locks/verify', { limit: -1 }, /^400 .*limit/],
  ] as const)
    it(`a Git LFS request with ${what} is refused with a message`, async () => {
      const { status, message } = await post(ann, `open/${path}`, document)
      assert.match(`${status} ${message}`, said)
    })
})
