/**
 * Publishes at the same moment all arrive, and the next read of any index lists them: in every format, at a real primary, through its nodes,
 * and under a lease. No read is repeated here. `CAIRN_TEST_JOBS=200` tries more publishes at once, which takes minutes.
 */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { formats } from '../formats/index.js'
import type { ReadText } from './formats/kit-parts/publishing.js'
import type { KitRequest } from './formats/kit-parts/request.js'
import { kitOf } from './formats/kits.js'
import { type TestFleet, testFleet, until } from './support/fleet.js'

const JOBS = Number(process.env.CAIRN_TEST_JOBS ?? 24)
/** A publish at a node takes more processor time, so nodes get fewer. */
const NODE_JOBS = Math.ceil(JOBS / 2)

describe('simultaneous publishes', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ nodes: 2, node: { site: 'office' } })
  })
  after(() => fleet.close())

  const node = (i: number) => fleet.nodeUrls[i % 2] ?? assert.fail()
  const health = async (url: string) => (await (await fetch(`${url}/health`)).json()) as Record<string, unknown>
  const send = async (url: string, key: string, { method, path, body, headers }: KitRequest) => {
    const init = { method, body, headers: { ...headers, authorization: fleet.admin } }
    const reply = await fetch(`${url}/repository/${key}${path}`, init as RequestInit)
    const bytes = Buffer.from(await reply.arrayBuffer())
    const text = (bytes[0] === 0x1f ? gunzipSync(bytes) : bytes).toString()
    assert.ok(reply.ok, `${method} ${key}${path}: ${reply.status} ${text}`)
    return text
  }
  const reader =
    (url: string, key: string): ReadText =>
    (path) =>
      send(url, key, { method: 'GET', path })
  const create = (url: string, repository: object) =>
    fetch(`${url}/api/v1/repositories`, {
      method: 'POST',
      headers: { authorization: fleet.admin, 'content-type': 'application/json' },
      body: JSON.stringify(repository),
    }).then(async (reply) => assert.equal(reply.status, 201, await reply.text()))

  const crowdOf = (format: string) => kitOf(format).publishing.crowd
  /** Job `i` sends its requests to `urlOf(i)`. */
  const publishAll = async (format: string, key: string, name: string, jobs: number, urlOf: (i: number) => string) => {
    const all = Array.from({ length: jobs }, (_, i) => crowdOf(format).publish(name, i))
    const ends = await Promise.allSettled(
      all.map(async (requests, i) => {
        for (const request of requests) await send(urlOf(i), key, request)
      }),
    )
    const failures = ends.flatMap((end) => (end.status === 'rejected' ? [String(end.reason)] : []))
    assert.equal(failures.length, 0, `${failures.length} jobs failed, the first with ${failures[0]}`)
  }
  const count = async (format: string, name: string, read: ReadText) => {
    const { list, listed } = crowdOf(format)
    return (await list(name, read)).match(listed(name))?.length ?? 0
  }
  /** Reads all indexes at once, in the repository and in the virtual one above it, so that no read prepares another. */
  const assertListed = (format: string, url: string, name: string, parts: number) =>
    Promise.all(
      [`${format}-own`, `${format}-all`].flatMap((key) => [
        count(format, name, reader(url, key)).then((found) => assert.equal(found, parts, key)),
        ...(crowdOf(format).others?.(name) ?? []).map(async (path) =>
          assert.equal((await reader(url, key)(path)).includes(name), parts > 0, key + path),
        ),
      ]),
    )

  for (const { name: format } of formats)
    describe(format, () => {
      const { isBuilt, builtFirst, publish, remove } = crowdOf(format)
      it(`a new ${format} repository has its indexes at the first read`, async () => {
        for (const [key, url, more] of [
          [`${format}-own`, node(0), {}],
          [`${format}-all`, fleet.primaryUrl, { repo_type: 'virtual', members: [`${format}-own`] }],
        ] as const) {
          await create(url, { key, format, ...more })
          if (builtFirst) assert.notEqual(await reader(url, key)(builtFirst), '')
          else if (isBuilt) assert.equal(await count(format, 'moss', reader(url, key)), 0)
        }
        await fleet.settled()
      })

      it(`${JOBS} ${format} publishes of one package at the primary all arrive, and the next read lists them`, async () => {
        await publishAll(format, `${format}-own`, 'moss', JOBS, () => fleet.primaryUrl)
        await assertListed(format, fleet.primaryUrl, 'moss', JOBS)
      })

      it(`${NODE_JOBS} ${format} publishes of one package through two nodes all arrive, and the next read lists them`, async () => {
        await publishAll(format, `${format}-own`, 'fern', NODE_JOBS, node)
        await fleet.settled()
        await Promise.all([0, 1].map((i) => assertListed(format, node(i), 'fern', NODE_JOBS)))
      })

      if (remove)
        it(`the next read of the ${format} indexes shows a single upload, and then its removal`, async () => {
          for (const [name, url] of Object.entries({ reed: fleet.primaryUrl, sedge: node(1) })) {
            // The second read leaves a reply that can be repeated.
            for (let i = 0; i < 2; i++) await assertListed(format, url, name, 0)
            for (const request of publish(name, 0)) await send(url, `${format}-own`, request)
            await assertListed(format, url, name, 1)
            await send(url, `${format}-own`, remove(name))
            await assertListed(format, url, name, 0)
          }
        })
    })

  it('a new Debian repository has the index of its default suite at the first read', async () => {
    await create(fleet.primaryUrl, { key: 'trixie', format: 'debian', settings: { default_suite: 'trixie' } })
    assert.match(await reader(fleet.primaryUrl, 'trixie')('/dists/trixie/InRelease'), /^Suite: trixie$/m)
  })

  it('all jobs of a Conan build matrix succeed where a revision may be replaced, and the recipe keeps its files', async () => {
    await create(fleet.primaryUrl, { key: 'replaced', format: 'conan', allow_redeploy: true })
    await publishAll('conan', 'replaced', 'moss', JOBS, () => fleet.primaryUrl)
    const [first] = crowdOf('conan').publish('moss', 0)
    await reader(fleet.primaryUrl, 'replaced')(first?.path ?? '')
    assert.equal(await count('conan', 'moss', reader(fleet.primaryUrl, 'replaced')), JOBS)
  })

  it('publishes that are all held for review all arrive', async () => {
    await create(fleet.primaryUrl, { key: 'reviewed', format: 'pypi' })
    await fleet.api('PATCH', '/api/v1/repositories/reviewed', { hold_new_versions: true })
    await publishAll('pypi', 'reviewed', 'moss', JOBS, () => fleet.primaryUrl)
  })

  it('all but one simultaneous upload of different bytes under one name get 409', async () => {
    const upload = async (i: number) => {
      const init = { method: 'PUT', body: `jar ${i}`, headers: { authorization: fleet.admin } }
      const reply = await fetch(`${fleet.primaryUrl}/repository/maven-own/org/acme/rush/1.0/rush-1.0.jar`, init)
      await reply.arrayBuffer()
      return reply.status
    }
    const statuses = await Promise.all(Array.from({ length: 30 }, (_, i) => upload(i)))
    assert.deepEqual(statuses.sort(), [201, ...Array.from({ length: 29 }, () => 409)])
  })

  describe('under a lease', () => {
    before(async () => {
      for (const { name } of formats)
        await fleet.api('POST', '/api/v1/leases', { repository: `${name}-own`, node: 'node-1', names: ['*'] })
      await fleet.settled()
      for (const url of fleet.nodeUrls) await until(async () => (await health(url)).peers === 1)
    })

    for (const { name: format } of formats.filter(({ indexSets }) => indexSets))
      it(`the next read of the ${format} indexes at a connected node lists what it took under its lease`, async () => {
        // A node need not know yet what the other one took, so each has a package of its own.
        await Promise.all(
          ['clover', 'vetch'].map(async (name, i) => {
            await publishAll(format, `${format}-own`, name, 2, () => node(i))
            await assertListed(format, node(i), name, 2)
          }),
        )
      })

    describe('cut off', () => {
      before(async () => {
        await fleet.stopPrimary()
        for (const url of fleet.nodeUrls) await until(async () => (await health(url)).primary === 'unreachable')
      })

      for (const { name: format } of formats)
        it(`simultaneous ${format} publishes at both nodes of a site all arrive without the primary`, async () => {
          await publishAll(format, `${format}-own`, 'thyme', NODE_JOBS, node)
          // Index sets are served as they were.
          const expected = crowdOf(format).isBuilt ? 0 : NODE_JOBS
          assert.equal(await count(format, 'thyme', reader(node(0), `${format}-own`)), expected)
        })
    })
  })
})
