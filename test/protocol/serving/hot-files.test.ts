/**
 * Files that clients request repeatedly are served from memory, without reading records or the disk. The reply must equal that of a normal
 * request, and every change must take effect with the next request.
 */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { negotiate } from '../../../protocol/http/conditional.js'
import type { Reply } from '../../../protocol/http/reply.js'
import { access, grant, MemoryFleet, user } from '../../support/memory-fleet.js'
import { bodyOf, requestOf } from '../../support/request.js'

const SIDES = ['primary', 'node'] as const
type Side = (typeof SIDES)[number]
const FILE = '/repository/files/a/one.bin'
const BYTES = Buffer.from('0123456789'.repeat(1000))

let fleet: MemoryFleet
let ann: string
let anns: Record<string, string>
let repository: RepositoryRecord
let queries = 0

beforeEach(async () => {
  fleet = await MemoryFleet.open()
  ann = await fleet.token('ann')
  anns = { authorization: `Bearer ${ann}` }
  repository = await fleet.repository('files', 'generic', { redeploy: true })
  await put(FILE, BYTES)
})
afterEach(() => fleet.close())

async function put(path: string, body: Buffer): Promise<void> {
  const reply = await fleet.client('primary', anns.authorization)(path, { method: 'PUT', body })
  assert.ok([200, 201].includes(reply.status), await reply.text())
}

interface Answer {
  status: number
  headers: Record<string, string>
  body: string
  /** Whether the reply was available without waiting. */
  atOnce: boolean
}

async function ask(side: Side, target: string, headers: Record<string, string> = {}, method = 'GET'): Promise<Answer> {
  const request = requestOf(method, target, { headers })
  const answer = fleet[side].handle(request)
  const reply: Reply | undefined = await answer
  assert.ok(reply)
  const made = await negotiate(request, reply)
  const body = method === 'HEAD' ? '' : (await bodyOf(made)).toString('latin1')
  return { status: made.status, headers: made.headers, body, atOnce: !(answer instanceof Promise) }
}

/** Bypasses the cache with a query that is different each time, because cached replies depend on the query. */
function askTheLongWay(side: Side, headers: Record<string, string> = {}, method = 'GET'): Promise<Answer> {
  return ask(side, `${FILE}?${queries++}`, headers, method)
}

async function warm(side: Side, headers: Record<string, string> = {}): Promise<void> {
  await ask(side, FILE, headers)
  const { status, atOnce } = await ask(side, FILE, headers)
  assert.deepEqual({ status, atOnce }, { status: 200, atOnce: true })
}

for (const side of SIDES)
  describe(`a cached file at the ${side}`, () => {
    const etag = async () => (await askTheLongWay(side)).headers.etag ?? ''
    const REQUESTS: [string, () => Promise<Record<string, string>> | Record<string, string>, string?][] = [
      ['a plain GET', () => ({})],
      ['a HEAD', () => ({}), 'HEAD'],
      ['a client that takes gzip', () => ({ 'accept-encoding': 'gzip' })],
      ['a client that has the bytes', async () => ({ 'if-none-match': await etag() })],
      ['a client that has other bytes', () => ({ 'if-none-match': '"other"' })],
      ['a client that requires other bytes', () => ({ 'if-match': '"other"' })],
      ['a client that has a newer copy', () => ({ 'if-modified-since': 'Fri, 01 Jan 2027 00:00:00 GMT' })],
      ['the first bytes', () => ({ range: 'bytes=0-3' })],
      ['bytes in the middle', () => ({ range: 'bytes=5000-5999' })],
      ['the last bytes', () => ({ range: 'bytes=-7' })],
      ['bytes beyond the end', () => ({ range: 'bytes=10000-' })],
      ['several parts', () => ({ range: 'bytes=0-1,4-5' })],
      ['a part of bytes that the client knows', async () => ({ range: 'bytes=1-2', 'if-range': await etag() })],
      ['a part of bytes that have changed', () => ({ range: 'bytes=1-2', 'if-range': '"other"' })],
      ['a HEAD with a range', () => ({ range: 'bytes=1-2' }), 'HEAD'],
    ]
    for (const [name, headers, method] of REQUESTS)
      it(`the ${side} answers ${name} from the cache as without it`, async () => {
        const asked = await headers()
        const long = await askTheLongWay(side, asked, method)
        await warm(side)
        const { atOnce, ...hot } = await ask(side, FILE, asked, method)
        assert.ok(atOnce)
        // An error message contains the id of its request.
        const told = (text: string) => text.replace(/test-\d+/, '')
        assert.deepEqual({ ...hot, body: told(hot.body) }, { ...withoutWay(long), body: told(long.body) })
      })

    it(`the ${side} counts each download, cached or not, but no HEAD`, async () => {
      await warm(side)
      await ask(side, FILE, { range: 'bytes=0-3' })
      await ask(side, FILE, {}, 'HEAD')
      assert.deepEqual(fleet.downloads, ['a/one.bin', 'a/one.bin', 'a/one.bin'])
    })

    it(`a cached file at the ${side} is gone once it is removed`, async () => {
      await warm(side)
      await fleet.client('primary', anns.authorization)(FILE, { method: 'DELETE' })
      assert.equal((await ask(side, FILE)).status, 404)
    })

    it(`a cached file at the ${side} has its new bytes once it is replaced`, async () => {
      await warm(side)
      await put(FILE, Buffer.from('other'))
      assert.equal((await ask(side, FILE)).body, 'other')
      assert.equal((await ask(side, FILE)).body, 'other')
    })

    it(`a cached file at the ${side} is refused once a rule blocks it`, async () => {
      await warm(side)
      const blocked = [{ name: 'a/one.bin', reason: 'It is dangerous' }]
      const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
      await fleet.repository('files', 'generic', { ...repository, rules })
      assert.equal((await ask(side, FILE)).status, 403)
      assert.equal((await ask(side, FILE)).status, 403)
    })

    it(`a cached file at the ${side} is gone once its repository is deleted`, async () => {
      await warm(side)
      await fleet.configure([{ kind: 'repository', key: 'files', record: null }])
      assert.equal((await ask(side, FILE, anns)).status, 404)
    })

    describe('in a private repository', () => {
      beforeEach(async () => {
        repository = await fleet.repository('files', 'generic', { ...repository, public: false })
      })

      it(`the ${side} serves a cached private file only to those who may read it`, async () => {
        await warm(side, anns)
        const bobs = { authorization: `Bearer ${await fleet.token('bob')}` }
        assert.ok((await ask(side, FILE)).status >= 400)
        assert.ok((await ask(side, FILE, bobs)).status >= 400)
        assert.equal((await ask(side, FILE, anns)).status, 200)
      })

      const REVOCATIONS: [string, () => Promise<Step[]> | Step[]][] = [
        ['the grant is removed', () => [{ kind: 'access', subject: 'grant', id: 'ann-*-', record: null }]],
        ['the user is disabled', () => [access({ ...user('ann'), disabled: true })]],
        [
          'the path is denied',
          () => [grant('ann', 'files', { path: 'a/', actions: [], effect: 'deny', denied: ['read'] })],
        ],
        ['the token is revoked', () => fleet.ledger.state.accessAll('token').map(({ id }) => revoked(id))],
      ]
      for (const [name, steps] of REVOCATIONS)
        it(`a cached private file at the ${side} is refused once ${name}`, async () => {
          await warm(side, anns)
          await fleet.configure(await steps())
          assert.ok((await ask(side, FILE, anns)).status >= 400)
        })
    })

    it(`a cached public file at the ${side} is refused to anonymous clients once its repository is private`, async () => {
      await warm(side)
      await fleet.repository('files', 'generic', { ...repository, public: false })
      assert.ok((await ask(side, FILE)).status >= 400)
    })
  })

it('a node whose data is too old refuses a file that it served before', async () => {
  await warm('node')
  fleet.stale.add('files')
  assert.equal((await ask('node', FILE)).status, 503)
  fleet.stale.clear()
  assert.equal((await ask('node', FILE)).status, 200)
})

it('a file that is replaced while it is read is not cached with its old bytes', async () => {
  const reading = ask('node', FILE)
  await put(FILE, Buffer.from('other'))
  await reading
  assert.equal((await ask('node', FILE)).body, 'other')
})

function revoked(id: string): Step {
  return { kind: 'access', subject: 'token', id, record: null }
}

function withoutWay({ atOnce: _, ...answer }: Answer): Omit<Answer, 'atOnce'> {
  return answer
}
