/** Rights on parts of a repository: who has them, and what a grant for one file, folder or package covers. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { access, grant, MemoryFleet, user } from '../../support/memory-fleet.js'
import { type GetJson, restOver } from '../../support/memory-rest.js'
import { publishDocument } from '../../support/npm-package.js'

const NAMES = ['left', 'left-pad', 'leftover']
let fleet: MemoryFleet
let get: GetJson
before(async () => {
  fleet = await MemoryFleet.open()
  get = restOver(fleet)
  await fleet.repository('parts', 'npm', { public: false })
  await fleet.configure([grant('ann', 'parts', { actions: ['audit'] })])
  for (const name of NAMES) assert.equal(await publish('ann', name, '1.0.0'), 201)
})
after(() => fleet.close())

const bob = async (side: 'primary' | 'node', path: string) =>
  (await fleet.client(side, `Bearer ${await fleet.token('bob')}`)(`/repository/parts/${path}`)).status

async function publish(who: string, name: string, version: string): Promise<number> {
  const send = fleet.client('primary', `Bearer ${await fleet.token(who)}`)
  const [method, body] = ['PUT', JSON.stringify(publishDocument({ name, version }))]
  const headers = { 'content-type': 'application/json' }
  return (await send(`/repository/parts/${name}`, { method, body, headers })).status
}

/** Replaces all grants of bob. */
async function allow(...grants: Parameters<typeof grant>[2][]): Promise<void> {
  const before = fleet.ledger.state.accessAll('grant').filter(({ subject }) => subject.name === 'bob')
  await fleet.configure([
    ...before.map(({ id }) => ({ kind: 'access' as const, subject: 'grant' as const, id, record: null })),
    ...grants.map((more) => grant('bob', 'parts', more)),
  ])
}

describe('an exact grant', () => {
  it('covers one package with its files, and no package whose name begins alike, at the primary and at a node', async () => {
    await allow({ path: 'left/', exact: true })
    for (const side of ['primary', 'node'] as const) {
      assert.deepEqual(await Promise.all(NAMES.map((name) => bob(side, name))), [200, 403, 403], side)
      assert.equal(await bob(side, 'left/-/left-1.0.0.tgz'), 200)
      assert.equal(await bob(side, 'left-pad/-/left-pad-1.0.0.tgz'), 403)
      const { items } = await get('/repositories/parts/packages', { as: 'bob', side })
      assert.deepEqual(
        items.map((one: { package: string }) => one.package),
        ['left'],
      )
    }
    assert.deepEqual([await publish('bob', 'left', '1.1.0'), await publish('bob', 'left-pad', '1.1.0')], [201, 403])
  })

  it('an exact grant that denies something leaves the neighbours alone', async () => {
    await allow({}, { path: 'left', exact: true, effect: 'deny', actions: [], denied: ['read'] })
    assert.deepEqual(await Promise.all(NAMES.map((name) => bob('node', name))), [403, 200, 200])
  })
})

describe('the access report', () => {
  const report = async (query = '') => {
    const { items } = await get(`/repositories/parts/access?action=write${query}`, { as: 'ann' })
    const listed = items as { username: string; partly: boolean }[]
    return listed
      .map(({ username, partly }) => (partly ? `${username} in part` : username))
      .filter((one) => /^bob/.test(one))
  }

  it('lists people who may do something on some paths only, and marks them', async () => {
    await allow({ path: 'left/' })
    assert.deepEqual(await report(), ['bob in part'])
    assert.deepEqual(await report('&path=left/'), ['bob'])
    assert.deepEqual(await report('&path=left/x'), ['bob'])
    assert.deepEqual(await report('&path=right/'), [])
    await allow({ path: 'left/', exact: true })
    assert.deepEqual(await report(), ['bob in part'])
  })

  it('regards what a deny takes away', async () => {
    const deny = { path: 'left/', effect: 'deny' as const, actions: [], denied: ['write' as const] }
    await allow({}, deny)
    assert.deepEqual([await report(), await report('&path=left/')], [['bob in part'], []])
    await allow({ path: 'left/x/' }, deny)
    assert.deepEqual(await report(), [])
  })
})

describe('lists of access', () => {
  const pagesOf = async (path: string, field: string) => {
    const pages: string[][] = []
    for (let after: string | null = ''; after !== null;) {
      const { items, next } = await get(`${path}?limit=2${after && `&after=${after}`}`, { as: 'ann' })
      pages.push(items.map((one: Record<string, string>) => one[field]))
      after = next
    }
    return pages
  }

  it('pages about who may read leave out the others, and the last full page has no cursor', async () => {
    const names = ['cat', 'dan', 'eve', 'fay', 'gus']
    await allow()
    await fleet.configure([
      ...names.map((name) => access(user(name))),
      ...['cat', 'eve', 'fay'].map((name) => grant(name, 'parts')),
    ])
    assert.deepEqual(await pagesOf('/repositories/parts/access', 'username'), [
      ['ann', 'cat'],
      ['eve', 'fay'],
    ])
  })

  it('pages about what a user may do name each repository once', async () => {
    for (const key of ['one', 'two']) await fleet.repository(key, 'npm', { public: false })
    assert.deepEqual(await pagesOf('/users/ann/access', 'repository'), [['one', 'parts'], ['two']])
  })
})
