import assert from 'node:assert/strict'
import { before, describe, it } from 'node:test'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { LeaseRecord } from '../../../protocol/contract/records/fleet.js'
import { changePackage } from '../../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { MemoryFleet } from '../../support/memory-fleet.js'
import { ORIGIN } from '../../support/request.js'

const PUBLISHED_AT = '2026-01-01T00:00:00.000Z'

describe('changePackage', () => {
  let fleet: MemoryFleet
  let proposals = 0

  const publish = (version: string): Step => ({
    kind: 'publish',
    manifest: { package: 'moss', version, files: [], meta: '', publishedAt: PUBLISHED_AT },
  })
  const call = (key: string) => {
    const record = fleet.ledger.state.repository(key)
    assert.ok(record)
    const principal = { name: 'ann', user: undefined, token: undefined }
    const repository = fleet.primary.repository(record, principal)
    const target = () => {
      assert.ok(repository.target)
      return repository.target
    }
    return { repository, principal, target }
  }
  /** The number of proposals that `work` makes. */
  const counted = async (work: () => Promise<unknown>) => {
    const first = proposals
    await work()
    return proposals - first
  }

  before(async () => {
    fleet = await MemoryFleet.open()
    const commit = fleet.ledger.commit.bind(fleet.ledger)
    fleet.ledger.commit = (proposal) => {
      proposals++
      return commit(proposal)
    }
  })

  it('decides again when another writer changed the package after it was read', async () => {
    await fleet.repository('raced', 'generic')
    const seen: number[] = []
    const count = await counted(() =>
      changePackage(call('raced'), 'moss', async ({ package: known }) => {
        seen.push(known?.versions ?? 0)
        if (seen.length <= 2)
          await call('raced')
            .target()
            .commit([publish(`0.${seen.length}`)], call('raced').principal)
        return { steps: [publish('1.0')] }
      }),
    )
    assert.deepEqual(seen, [0, 1, 2])
    assert.equal(count, 5, 'three attempts and two writes in between')
  })

  it('200 writers of one package all succeed, each with at most two proposals', async () => {
    await fleet.repository('crowded', 'generic')
    const write = (i: number) => changePackage(call('crowded'), 'moss', async () => ({ steps: [publish(`1.${i}`)] }))
    const count = await counted(() => Promise.all(Array.from({ length: 200 }, (_, i) => write(i))))
    assert.equal((await call('crowded').repository.package('moss'))?.versions, 200)
    assert.ok(count < 400, `${count} proposals`)
  })

  it('a writer that hangs in its turn does not hold up the others', async (t) => {
    await fleet.repository('stuck', 'generic')
    t.mock.timers.enable({ apis: ['setTimeout'] })
    const [inTurn, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    let attempts = 0
    const slow = changePackage(call('stuck'), 'moss', async () => {
      if (++attempts === 1) await changePackage(call('stuck'), 'moss', async () => ({ steps: [publish('0.1')] }))
      else {
        inTurn.resolve()
        await released.promise
      }
      return { steps: [publish('1.0')] }
    })
    await inTurn.promise
    const next = changePackage(call('stuck'), 'moss', async () => ({ steps: [publish('2.0')] }))
    t.mock.timers.tick(1000)
    await next
    released.resolve()
    await slow
    assert.equal((await call('stuck').repository.package('moss'))?.versions, 3)
  })

  it('a writer that is overtaken without end is told to try again, and not that there is a conflict', async () => {
    await fleet.repository('busy', 'generic')
    const { principal, target } = call('busy')
    let attempts = 0
    const changed = changePackage(call('busy'), 'moss', async () => {
      await target().commit([publish(`0.${++attempts}`)], principal)
      return { steps: [publish('1.0')] }
    })
    await assert.rejects(changed, { kind: 'unavailable', message: 'Others keep changing moss; try again' })
  })

  it('passes on at once a refusal that no other writer caused', async () => {
    await fleet.repository('taken', 'generic')
    await call('taken')
      .target()
      .commit([publish('1.0')], call('taken').principal)
    const count = await counted(() =>
      assert.rejects(
        changePackage(call('taken'), 'moss', async () => ({ steps: [publish('1.0')] })),
        (error) => error instanceof RegistryError && error.kind === 'conflict',
      ),
    )
    assert.equal(count, 1)
  })

  it('a Maven client hears at once that a node holds the name on lease', async () => {
    const { scope } = await fleet.repository('leased', 'maven')
    const until = '2099-01-01T00:00:00.000Z'
    const times = { createdAt: PUBLISHED_AT, until, promised: until }
    const record: LeaseRecord = { id: 'lease', node: 'office', scope, prefixes: [''], ...times }
    await fleet.configure([{ kind: 'access', subject: 'lease', id: 'lease', record }])
    const send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    const count = await counted(async () => {
      const reply = await send(`${ORIGIN}/repository/leased/g/a/1.0/a-1.0.jar`, { method: 'PUT', body: 'jar' })
      assert.equal(reply.status, 409)
      assert.match(await reply.text(), /on lease to node office/)
    })
    assert.equal(count, 1)
  })
})
