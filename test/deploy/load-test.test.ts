/** `cairn bench --url` at a real primary. */
import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, describe, it } from 'node:test'
import { PackageMaker } from '../../bench/load/npm-package.js'
import { publishDocument } from '../../bench/rig/rest.js'
import { isHeld, rampUp } from '../../deploy/load/ramp.js'
import { signIn, type TestFleet, testFleet } from '../support/fleet.js'
import { FORM_TYPE, uploadForm, wheel } from '../support/python-package.js'
import { cairn } from './scripted.js'

describe('cairn bench --url', () => {
  let fleet: TestFleet
  let token: string
  let upstreamRequests = 0
  const upstream = createServer((_, response) => {
    upstreamRequests++
    response.writeHead(503).end()
  })
  const upstreamUrl = () => `http://127.0.0.1:${(upstream.address() as AddressInfo).port}`
  const bench = (environment: Record<string, string>, ...args: string[]) =>
    cairn(['bench', '--url', fleet.primaryUrl, '--seconds', '1', '--connections', '1', ...args], {
      folder: fleet.dir,
      environment,
    })

  before(async () => {
    await new Promise<void>((resolve) => upstream.listen(0, '127.0.0.1', resolve))
    fleet = await testFleet({ nodes: 0, primary: { upstreamAllow: ['127.0.0.1'] } })
    const create = (draft: object) => fleet.api('POST', '/api/v1/repositories', { format: 'npm', ...draft })
    await create({ key: 'own', repo_type: 'local', is_public: false })
    await create({ key: 'mirror', repo_type: 'remote', is_public: true, upstream_url: upstreamUrl() })
    await create({ key: 'empty', format: 'debian', repo_type: 'local', is_public: true })
    const maker = new PackageMaker(500)
    for (const name of ['stone', '@quarry/slate'])
      await publishDocument(fleet.primaryUrl, `/repository/own/${name}`, fleet.admin, maker.publish(name, '1.0.0'))
    await create({ key: 'wheels', format: 'pypi', repo_type: 'local', is_public: false })
    const headers = { authorization: fleet.admin, 'content-type': FORM_TYPE }
    const body = uploadForm(wheel({ name: 'stone', version: '1.0' }))
    assert.ok((await fetch(`${fleet.primaryUrl}/repository/wheels/`, { method: 'POST', headers, body })).ok)
    token = (await signIn(fleet.primaryUrl)).replace('Bearer ', '')
  })
  after(async () => {
    upstream.close()
    await fleet.close()
  })

  it('reads the files and documents of local repositories with the token, and asks no upstream', async () => {
    const before = upstreamRequests
    const { code, out } = await bench({ CAIRN_TOKEN: token }, '--json')
    const result = JSON.parse(out)
    assert.deepEqual([code, result.repositories, result.addresses, result.answered], [0, 2, 7, 7])
    assert.deepEqual(result.steps[0].failures, {})
    assert.ok(result.holds_requests_per_second > 0)
    assert.equal(upstreamRequests, before)
  })

  it('says that there is nothing to read, instead of measuring refusals', async () => {
    const { code, err } = await bench({})
    assert.equal(code, 3)
    assert.match(err, /You are not logged in.*There is nothing to read/s)
  })

  it('refuses to put a load on a mirror', async () => {
    const { code, err } = await bench({ CAIRN_TOKEN: token }, '--repository', 'mirror')
    assert.equal(code, 2)
    assert.match(err, /mirror is no local repository/)
  })

  it('puts no load on a registry that fails the first reads, and concludes nothing from the few that answered', async (t) => {
    const failing = createServer(({ url }, response) => response.writeHead(url === '/a' ? 200 : 503).end())
    await new Promise<void>((resolve) => failing.listen(0, '127.0.0.1', resolve))
    t.after(() => failing.close())
    const target = { url: `http://127.0.0.1:${(failing.address() as AddressInfo).port}`, token: undefined }
    const addresses = ['/a', '/b'].map((path) => ({ path, headers: {}, kind: 'file' as const }))
    const { first, steps } = await rampUp(target, addresses, { seconds: 1, connections: 1 })
    assert.deepEqual([first.failures, steps], [{ 503: 1 }, []])
  })

  it('counts the addresses for which the first reads had no time', async (t) => {
    const slow = createServer((_, response) => setTimeout(() => response.end(), 10))
    await new Promise<void>((resolve) => slow.listen(0, '127.0.0.1', resolve))
    t.after(() => slow.close())
    const target = { url: `http://127.0.0.1:${(slow.address() as AddressInfo).port}`, token: undefined }
    const addresses = Array.from({ length: 1000 }, (_, i) => ({ path: `/${i}`, headers: {}, kind: 'file' as const }))
    const { first, unread } = await rampUp(target, addresses, { seconds: 0.02, connections: 1 })
    assert.ok(unread > 900 && unread <= addresses.length - first.answered.size)
  })

  it('stops at the first step in which requests fail, and counts no failure as a read', async (t) => {
    let requests = 0
    const failing = createServer((_, response) => response.writeHead(requests++ === 0 ? 200 : 429).end())
    await new Promise<void>((resolve) => failing.listen(0, '127.0.0.1', resolve))
    t.after(() => failing.close())
    const target = { url: `http://127.0.0.1:${(failing.address() as AddressInfo).port}`, token: undefined }
    const { steps } = await rampUp(target, [{ path: '/a', headers: {}, kind: 'file' }], { seconds: 1, connections: 64 })
    assert.deepEqual(
      steps.map((step) => [step.connections, step.requestsPerSecond, Object.keys(step.failures), isHeld(step)]),
      [[1, 0, ['429'], false]],
    )
  })
})
