/** How `cairn run --cache` finds its machine. The second node stands in for the temporary one. */
import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { it } from 'node:test'
import { openJobCache } from '../../../deploy/build-cache/job-cache.js'
import type { Terminal } from '../../../deploy/terminal.js'
import { CACHE, cacheClient, cacheFleet, pullRequest } from '../../support/build-cache.js'
import { until } from '../../support/fleet.js'

it('a job in a site that is cut off finds a node with a cache through CAIRN_URL, and otherwise runs without one', async (t) => {
  const world = await cacheFleet({ nodes: 2, eachNode: [{}, { buildCacheBytes: 0 }] })
  t.after(() => world.close())
  const { fleet } = world
  const [first = '', second = ''] = fleet.nodeUrls
  const token = await world.job()
  await until(async () => {
    const list = await (
      await fetch(`${first}/api/v1/addresses`, { headers: { authorization: `Bearer ${token}` } })
    ).text()
    return list.includes(first) && list.includes(second)
  })
  await fleet.stopPrimary()
  await fleet.stopNode(1)
  await rm(join(fleet.dir, 'node-2', 'addresses.json'), { force: true })
  await fleet.startNode(1)

  let said = ''
  const err = {
    write(text: string) {
      said += text
    },
  }
  const terminal = { err, home: fleet.dir, environment: {}, platform: 'linux' } as unknown as Terminal
  const job = { key: CACHE, url: second, token, folder: fleet.dir, inherited: { BAZELRC: '/own' } }
  assert.equal(await openJobCache({ ...job, registry: undefined }, terminal), undefined)
  assert.match(said, /The build goes on without the cache app/)

  const cache = (await openJobCache({ ...job, registry: first }, terminal)) ?? assert.fail(said)
  t.after(cache.close)
  assert.equal(cache.variables.BAZELRC, `${fleet.dir}/tools/bazelrc,/own`)
  await cacheClient(new URL(cache.variables.TURBO_API ?? '').origin, token).put('a'.repeat(32), 'built')
  assert.equal(await cacheClient(first, token).get('a'.repeat(32)), 'built')
})

it("the protected branch's job uses only a filler or the primary, and other jobs prefer their own site", async (t) => {
  const world = await cacheFleet({ nodes: 3, eachNode: [{ site: 'berlin' }, { site: 'lisbon' }, { site: 'oslo' }] })
  t.after(() => world.close())
  const { fleet } = world
  const [berlin = '', lisbon = '', oslo = ''] = fleet.nodeUrls
  const [main, change] = [await world.job(), await world.job(pullRequest(1))]
  await until(async () => {
    const list = await (
      await fetch(`${oslo}/api/v1/addresses`, { headers: { authorization: `Bearer ${main}` } })
    ).text()
    return fleet.nodeUrls.every((url) => list.includes(url))
  })
  const usedBy = async (token: string, site: string) => {
    let said = ''
    const err = {
      write(text: string) {
        said += text
      },
    }
    const terminal = { err, home: fleet.dir, environment: {}, platform: 'linux' } as unknown as Terminal
    const job = { key: CACHE, url: oslo, registry: undefined, site, token, folder: fleet.dir, inherited: {} }
    await (await openJobCache(job, terminal))?.close()
    return /Uses the cache app at (\S+)\. /.exec(said)?.[1] ?? assert.fail(said)
  }
  assert.equal(await usedBy(change, 'lisbon'), lisbon)
  assert.equal(await usedBy(main, 'berlin'), berlin)
  assert.ok([berlin, fleet.primaryUrl].includes(await usedBy(main, 'lisbon')))
})
