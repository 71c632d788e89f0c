/** An import never shows more than its source does, or than an administrator has left open here. */
import assert from 'node:assert/strict'
import { after, afterEach, before, describe, it } from 'node:test'
import type { SourceRight } from '../../primary/import/people/people.js'
import type { TestFleet } from '../support/fleet.js'
import { importingFleet, TestImport } from '../support/importing.js'
import { type ScriptedFile, type ScriptedRepository, ScriptedSource } from '../support/scripted-source.js'
import { cairn } from './command.js'
import { notesOf, visitorOf } from './products/visitor.js'

let fleet: TestFleet
let source: ScriptedSource
let here: ReturnType<typeof visitorOf>

before(async () => {
  fleet = await importingFleet()
  source = await ScriptedSource.open()
  here = visitorOf(fleet)
})
afterEach(() => {
  source.intercept = () => false
  source.people = undefined
})
after(async () => {
  source?.close()
  await fleet?.close()
})

const file = (path: string): ScriptedFile => ({ path, bytes: path })
const anonymous = (path: string) => here.status(path, '')
const change = (key: string, fields: object) => fleet.api('PATCH', `/api/v1/repositories/${key}`, fields)
const isPublic = async (key: string) => (await here.json(`repositories/${key}`)).is_public

async function imported(name: string, isOpen: boolean | undefined, others: ScriptedRepository[] = []) {
  const held = { name, format: 'generic', files: [file('open')], settings: { public: isOpen, redeploy: true } }
  source.repositories = [held, ...others]
  const moving = new TestImport(fleet, name)
  const plan = (await moving.plan({ address: source.address })).plan ?? ''
  const turnPrivate = () => {
    held.settings.public = false
    held.files.push(file('secret'))
  }
  return { moving, plan, held, turnPrivate }
}

describe('the visibility of imported repositories', () => {
  it('a round closes a repository that turned private before it copies, also behind a public virtual one, and says so', async () => {
    const settings = { public: true, members: ['shop'] }
    const { moving, turnPrivate } = await imported('shop', true, [
      { name: 'all', type: 'virtual', format: 'generic', settings },
    ])
    await moving.apply()
    assert.deepEqual([await anonymous('shop/open'), await anonymous('all/open')], [200, 200])
    turnPrivate()
    let wasPublic: unknown
    source.intercept = async () => {
      wasPublic = await isPublic('shop')
      return false
    }
    const { out } = await cairn(fleet, ['import', 'round', 'shop'])
    assert.match(out, /shop: It has become private at the source, so shop was made private/)
    assert.equal(wasPublic, false)
    assert.equal(await here.text('all/secret'), 'secret')
    for (const path of ['shop/secret', 'shop/open', 'all/secret']) assert.notEqual(await anonymous(path), 200, path)
  })

  it('a quick round closes remote repositories, and those that the source no longer shows', async () => {
    const settings = { public: true, upstream: source.address }
    const far = { name: 'far', type: 'remote', format: 'generic', settings } as const
    const { moving } = await imported('hidden', true, [far])
    await moving.apply()
    source.repositories = [{ ...far, settings: { ...settings, public: false } }]
    const { rounds } = await moving.round({ quick: true })
    assert.match(`${rounds[0]?.notes}`, /hidden: The source no longer shows it.*far: It has become private/)
    assert.deepEqual([await isPublic('hidden'), await isPublic('far')], [false, false])
  })

  it('a new plan shows what turned private, and an old plan does not open it again', async () => {
    const { moving, plan, turnPrivate } = await imported('again', true)
    await moving.apply()
    turnPrivate()
    const planned = await moving.plan({ address: source.address })
    assert.match(planned.plan ?? '', /public: false/)
    assert.match(notesOf(planned), /It has become private at the source/)
    await moving.apply()
    const { rounds } = await moving.apply({ plan })
    assert.equal(await anonymous('again/secret'), 401)
    assert.match(`${rounds[0]?.notes}`, /stays private although the plan says public/)
  })

  it('a plan from before the source turned private publishes nothing', async () => {
    const { moving, plan, turnPrivate } = await imported('late', true)
    turnPrivate()
    await moving.plan({ address: source.address })
    await moving.apply({ plan })
    assert.equal(await anonymous('late/secret'), 401)
  })

  it('applying a plan again leaves what an administrator has narrowed', async () => {
    const { moving, plan } = await imported('narrow', true, [
      { name: 'front', type: 'virtual', format: 'generic', settings: { members: ['narrow'] } },
    ])
    await moving.apply()
    await change('narrow', { is_public: false, allow_redeploy: false })
    await fleet.api('DELETE', '/api/v1/repositories/front/members/narrow')
    await moving.apply({ plan })
    const { is_public, allow_redeploy } = await here.json('repositories/narrow')
    assert.deepEqual([is_public, allow_redeploy, await here.status('front/open')], [false, false, 404])
    assert.match(notesOf(await moving.plan({ address: source.address })), /It is private here/)
  })

  it('an administrator may open what is private at the source, in the plan or afterwards', async () => {
    const edited = await imported('edited', false)
    await edited.moving.apply()
    await edited.moving.apply({ plan: edited.plan.replace('public: false', 'public: true') })
    assert.equal(await anonymous('edited/open'), 200)
    const { moving, turnPrivate } = await imported('reopened', true)
    await moving.apply()
    turnPrivate()
    await moving.round()
    await change('reopened', { is_public: true })
    await moving.round()
    assert.equal(await anonymous('reopened/secret'), 200)
  })

  it('a public repository that was here before receives nothing from a source that turned private', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'shared', format: 'generic', is_public: true })
    const { moving, turnPrivate } = await imported('shared', true)
    await moving.apply()
    turnPrivate()
    const { repositories } = await moving.round()
    assert.match(`${repositories[0]?.problem}`, /Nothing is copied, since shared is public/)
    assert.deepEqual([await anonymous('shared/open'), await here.status('shared/secret')], [200, 404])
    await change('shared', { is_public: false })
    assert.equal((await moving.round()).repositories[0]?.problem, null)
    assert.equal(await here.text('shared/secret'), 'secret')
  })

  it('a quick round removes withdrawn rights before it copies, and copies nothing if it cannot read them', async () => {
    let rights: SourceRight[] | undefined = [
      { holder: { kind: 'everybody' }, repository: 'granted', actions: ['read'], origin: 'anonymous access' },
    ]
    source.people = async () => {
      if (!rights) throw new Error('The list of rights is broken')
      return { users: [], groups: [], rights, losses: [] }
    }
    const { moving, held } = await imported('granted', undefined)
    await moving.apply()
    assert.equal(await anonymous('granted/open'), 200)
    Object.assign(held, { changed: [file('secret')] }).files.push(file('secret'))
    rights = undefined
    await assert.rejects(moving.round({ quick: true }), /unexpected error/)
    assert.equal(await here.status('granted/secret'), 404)
    rights = []
    const { rounds } = await moving.round({ quick: true })
    assert.match(`${rounds[0]?.notes}`, /Anonymous clients have lost rights in granted/)
    assert.deepEqual([await here.status('granted/secret'), await anonymous('granted/secret')], [200, 401])
  })
})
