/** Commands, options, routes, fields and pages that were renamed still work under their former names. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { record } from '../deploy/json-record.js'
import { cairn } from './deploy/scripted.js'
import { type TestFleet, testFleet } from './support/fleet.js'
import { publishDocument } from './support/npm-package.js'

const records = (list: unknown) => (Array.isArray(list) ? list.map(record) : [])

describe('former names', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ nodes: 0 })
  })
  after(() => fleet?.close())

  const api = async (method: string, path: string, body?: object) =>
    record(await fleet.api(method, `/api/v1/${path}`, body))
  const program = (line: string) =>
    cairn(line.split(' '), {
      folder: fleet.dir,
      environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') },
    })
  const run = async (line: string) => {
    const { code, out, err } = await program(line)
    assert.equal(code, 0, err)
    return out
  }
  const publish = (key: string, version: string) =>
    fleet.api('PUT', `/repository/${key}/left`, publishDocument({ name: 'left', version }))
  const labelsIn = (list: unknown) => records(list).map(({ label }) => label)

  it('`cairn held`, its `release` and `--hold` do the same as the quarantine commands', async () => {
    await run('repo create typed --format npm --hold')
    await publish('typed', '1.0.0')
    assert.match(await run('held list typed'), /^left@1.0.0 /m)
    assert.equal(await run('held list typed --json'), await run('quarantine list typed --json'))
    assert.equal(await run('held release typed left@1.0.0'), 'Approved left@1.0.0\n')
    await run('repo update typed --no-hold')
    assert.equal((await api('GET', 'repositories/typed')).quarantine_new_versions, false)
    assert.match((await program('repo update typed --hold --no-quarantine')).err, /cannot be used with/)
    assert.doesNotMatch(await run('repo update --help'), /-hold\b/)
  })

  it('both routes of the quarantine list and decide, and the audit trail keeps its actions', async () => {
    await api('POST', 'repositories', { key: 'routed', format: 'npm', quarantine_new_versions: true })
    const decisions = ['held/release', 'quarantine/approve', 'held/reject', 'quarantine/reject']
    for (const i of decisions.keys()) await publish('routed', `1.0.${i}`)
    const listed = await api('GET', 'repositories/routed/held')
    assert.deepEqual([listed.total, listed], [4, await api('GET', 'repositories/routed/quarantine')])
    const [{ path, sha256 } = {}] = records(records(listed.items)[0]?.files)
    for (const route of ['held', 'quarantine']) {
      const url = `${fleet.primaryUrl}/api/v1/repositories/routed/${route}/file?package=left&version=1.0.0&path=${path}`
      const reply = await fetch(url, { method: 'HEAD', headers: { authorization: fleet.admin } })
      assert.equal(reply.headers.get('x-checksum-sha256'), sha256)
    }
    for (const [i, route] of decisions.entries())
      await api('POST', `repositories/routed/${route}`, { versions: [`left@1.0.${i}`] })
    assert.deepEqual(labelsIn((await api('GET', 'repositories/routed/held')).items), [])
    const rejected = await api('GET', 'repositories/routed/held?state=rejected')
    assert.deepEqual(labelsIn(rejected.items), ['left@1.0.2', 'left@1.0.3'])
    const trail = records((await api('GET', 'admin/audit?limit=100')).items)
    assert.deepEqual(
      trail.filter(({ subject }) => String(subject).includes('/repositories/routed/')).map(({ action }) => action),
      ['held.reject', 'held.reject', 'held.release', 'held.release'],
    )
  })

  const RULES: [current: string, former: string, values: unknown[]][] = [
    ['minimum_age_days', 'cooldown_days', [7, 3, 5, 1]],
    ['minimum_age_exceptions', 'cooldown_exceptions', [['a'], ['b'], ['c'], ['d']]],
    ['quarantine_new_versions', 'hold_new_versions', [true, false, true]],
  ]
  for (const [current, former, [first, second, third, fourth]] of RULES)
    it(`${former} is read and written like ${current}, also in a document that is sent back whole`, async () => {
      const key = former.replaceAll('_', '-')
      const remote = { key, format: 'npm', repo_type: 'remote', upstream_url: 'https://upstream.example' }
      const both = (repository: Record<string, unknown>) => [repository[current], repository[former]]
      const contradiction = new RegExp(`${former} is the former name of ${current}, but their values differ`)
      await assert.rejects(
        api('POST', 'repositories', { ...remote, [former]: first, [current]: second }),
        contradiction,
      )
      const created = await api('POST', 'repositories', { ...remote, [former]: first })
      assert.deepEqual(both(created), [first, first])
      const changed = await api('PATCH', `repositories/${key}`, { ...created, [former]: second })
      assert.deepEqual(both(changed), [second, second])
      assert.deepEqual(both(await api('PATCH', `repositories/${key}`, { ...changed, [current]: third })), [
        third,
        third,
      ])
      if (fourth !== undefined)
        await assert.rejects(api('PATCH', `repositories/${key}`, { [former]: first, [current]: fourth }), contradiction)
    })

  for (const [current, former, [first, second]] of RULES)
    for (const edited of [former, current])
      it(`a document in which only ${edited} was edited has the same effect each time it is sent`, async () => {
        const key = `twice-${edited.replaceAll('_', '-')}`
        const remote = { key, format: 'npm', repo_type: 'remote', upstream_url: 'https://upstream.example' }
        await api('POST', 'repositories', { ...remote, [former]: first })
        const read = await api('GET', `repositories/${key}`)
        for (const value of [second, second, first, first, second]) {
          const reply = await api('PATCH', `repositories/${key}`, { ...read, [edited]: value })
          assert.deepEqual([reply[current], reply[former]], [value, value])
        }
      })

  it('a repository is created from a copy of another document in which only a former name was edited', async () => {
    await run('repo create model --format npm --quarantine')
    const { url, used_bytes, created_at, members, ...model } = await api('GET', 'repositories/model')
    const filled = Object.entries(model).filter(([, value]) => value !== null)
    const copy = await api('POST', 'repositories', {
      ...Object.fromEntries(filled),
      key: 'copy',
      hold_new_versions: false,
    })
    assert.equal(copy.quarantine_new_versions, false)
  })

  it('the reply to an upload names the reason for the quarantine as `held`, too', async () => {
    await run('repo create reviewed --format generic --quarantine')
    const reply = await fetch(`${fleet.primaryUrl}/api/v1/repositories/reviewed/upload/tool.bin`, {
      method: 'PUT',
      headers: { authorization: fleet.admin },
      body: 'tool',
    })
    const { quarantine_reason, held } = record(await reply.json())
    assert.match(String(quarantine_reason), /is quarantined in reviewed/)
    assert.equal(held, quarantine_reason)
  })

  it('the list of upstreams has the minimum age under both names', async () => {
    await run('repo create aged --format npm --type remote --upstream https://upstream.example --minimum-age 4')
    const aged = records((await api('GET', 'upstreams')).items).find(({ repository }) => repository === 'aged')
    assert.deepEqual([aged?.minimum_age_days, aged?.cooldown_days], [4, 4])
  })

  it("who-uses names a build's inputs as `took`, too", async () => {
    await run('repo create built --format npm')
    await publish('built', '2.0.0')
    await api('POST', 'builds', { name: 'web', inputs: [{ repository: 'built', package: 'left', version: '2.0.0' }] })
    const [build] = records((await api('GET', 'who-uses?q=left@2.0.0')).builds)
    const inputs = [{ repository: 'built', format: 'npm', package: 'left', version: '2.0.0', is_certain: true }]
    assert.deepEqual([build?.inputs, build?.took], [inputs, inputs])
  })

  it('OpenAPI marks the former routes and fields as deprecated', async () => {
    const { paths, components } = await api('GET', 'openapi.json')
    const listing = (route: string) => record(record(record(paths)[`/api/v1/repositories/{key}/${route}`]).get)
    assert.deepEqual([listing('held').deprecated, listing('quarantine').deprecated], [true, undefined])
    const fields = record(record(record(record(components).schemas).Repository).properties)
    for (const [current, former] of RULES)
      assert.deepEqual([record(fields[former]).deprecated, record(fields[current]).deprecated], [true, undefined])
  })

  it('the former address of the review page leads to the quarantine', async () => {
    const reply = await fetch(`${fleet.primaryUrl}/browse/own/review?state=rejected`, { redirect: 'manual' })
    assert.equal(reply.headers.get('location'), '/browse/own/quarantine?state=rejected')
  })
})
