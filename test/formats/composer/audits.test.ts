/** Advisories and marks for malware, as Composer's audits and updates get them. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { composer } from '../../../formats/composer.js'
import { bytes, status } from '../../support/upstream.js'

import {
  ann,
  archive,
  audit,
  entry,
  fleet,
  get,
  listed,
  NAME,
  offer,
  publish,
  remote,
  text,
  upstream,
  withRepositories,
} from './repositories.js'

describe("Composer's audits", () => {
  withRepositories()

  it('marks for malware are found without a valid summary and while the upstream is down, and never for an own name', async () => {
    const marked = { packages: { [NAME]: [entry('1.0.0', '1')] }, filter: { malware: [{ constraint: '1.0.0' }] } }
    upstream.serve(`/p2/${NAME}.json`, marked)
    await publish('1.0.0')
    const body = JSON.stringify({ packages: [NAME, 'acme/log', 'far/absent'].map((name) => `pkg://composer/${name}`) })
    const marks = async () => (await ann('/repository/all/malware', { method: 'POST', body })).json()
    const expected = { filter: { malware: [{ constraint: '1.0.0', package: NAME }] } }
    for (const summary of [status(404), bytes(Buffer.from('{"filter":{"malware":7}}')), status(503)]) {
      upstream.index.answer('/malware.json', summary)
      assert.deepEqual(await marks(), expected)
    }
    assert.equal(upstream.index.count('/p2/acme/log.json'), 0)
    assert.equal((await ann('/repository/all/malware', { method: 'POST', body: '{}' })).status, 400)
  })

  for (const branches of [[], ['dev-main']])
    it(`marks for malware arrive when the upstream removes all releases and keeps ${branches.length} branches`, async () => {
      const body = JSON.stringify({ packages: [`pkg://composer/${NAME}`] })
      const marks = async () => (await ann('/repository/all/malware', { method: 'POST', body })).text()
      const first = entry('1.0.0', '1')
      offer('', first)
      assert.doesNotMatch(await marks(), /constraint/)
      upstream.serve(`/p2/${NAME}.json`, { packages: [], filter: { malware: [{ constraint: '1.0.0' }] } })
      offer('~dev', ...branches.map((branch) => entry(branch, '2')))
      assert.match(await marks(), /"constraint":"1.0.0"/)
      assert.match(await text(`all/p2/${NAME}.json`), /"constraint":"1.0.0"/)
      if (branches.length === 0) assert.equal((await get(`all/${archive('1.0.0', '1')}`)).status, 200)
      offer('', first)
      assert.doesNotMatch(await marks(), /constraint/)
    })

  it('an audit that nobody can answer is an error, and a repository can stay out of audits', async () => {
    assert.match(await (await audit('own', 'acme/log')).text(), /"warning":".*nothing was audited/)
    assert.equal((await audit('all', NAME)).status, 404)
    for (const answer of [{}, { advisories: [1] }, { advisories: { [NAME]: [{}] } }]) {
      upstream.serve('/advisories/', answer)
      assert.equal((await audit('all', NAME)).status, 502)
    }
    await fleet.repository('quiet', 'composer', { settings: { audit: 'off' } })
    assert.doesNotMatch(await text('quiet/packages.json'), /advisories/)
  })

  it('an audit tells the upstream no private name, and no more names at once than PHP reads', async () => {
    await publish('1.0.0')
    const told: string[] = []
    upstream.index.answer('/advisories/', async (request, response) => {
      told.push(...new URLSearchParams((await request.toArray()).join('')).getAll('packages[]').slice(0, 1000))
      response.end('{"advisories":[]}')
    })
    const names = Array.from({ length: 1100 }, (_, i) => `far/p${i}`)
    assert.deepEqual(await (await audit('all', 'acme/log', ...names)).json(), { advisories: {} })
    assert.deepEqual(told, names)
    assert.equal((await audit('all', 'acme/log')).status, 404)
  })

  it('an audit reads the documents of an upstream that has no audit service, and only those of its own packages', async () => {
    const root = {
      'metadata-url': '/p2/%package%.json',
      'available-packages': [NAME],
      'security-advisories': { metadata: true },
    }
    upstream.serve('/packages.json', root)
    upstream.serve(`/p2/${NAME}.json`, { 'security-advisories': [{ advisoryId: 'PKSA-1', affectedVersions: '*' }] })
    assert.match(await (await audit('far', NAME)).text(), /PKSA-1/)
    assert.match(await (await audit('far', NAME, 'other/one')).text(), /nothing was audited/)
    assert.ok(!upstream.index.asked.some(({ path }) => path.includes('other')))
  })

  it('an audit fails if one public name was withheld from the upstream', async () => {
    upstream.serve('/advisories/', { advisories: [] })
    assert.equal((await audit('far', NAME, 'acme/log')).status, 200)
    await publish('1.0.0')
    assert.match(await (await audit('far', NAME, 'acme/log')).text(), /about acme\/log: nothing was audited/)
  })

  describe('an update', () => {
    const ADVISORY = { advisoryId: 'PKSA-1', affectedVersions: '>=1.1.0' }
    const [EARLY, LATE] = ['Composer/2.9.1 (Linux; PHP 8.4)', 'Composer/2.11.0 (Linux; PHP 8.4; cmd:require,update)']
    const client =
      (agent: string, side: 'primary' | 'node' = 'node') =>
      async (path: string, init = {}) =>
        fleet.client(side, `Bearer ${await fleet.token('ann')}`)(`/repository/${path}`, {
          ...init,
          headers: { 'user-agent': agent },
        })
    /** Asks as ComposerRepository::getSecurityAdvisories does. Returns the ids, or the status with which all are lost. */
    async function learnt(agent: string, key: string, ...names: string[]): Promise<string[] | number> {
      const ask = client(agent)
      assert.equal(JSON.parse(await (await ask(`${key}/packages.json`)).text())['security-advisories'].metadata, true)
      const found: (typeof ADVISORY)[] = []
      const left = new URLSearchParams()
      for (const name of names) {
        const told = JSON.parse(await (await ask(`${key}/p2/${name}.json`)).text())['security-advisories']
        if (told) found.push(...told)
        else left.append('packages[]', name)
      }
      if (left.size > 0) {
        const reply = await ask(`${key}/security-advisories`, { method: 'POST', body: String(left) })
        if (!reply.ok) return reply.status
        found.push(...Object.values<typeof found>(JSON.parse(await reply.text()).advisories).flat())
      }
      return found.map(({ advisoryId }) => advisoryId)
    }
    const tell = (more = {}) => {
      upstream.serve(`/p2/${NAME}.json`, { packages: { [NAME]: [entry('1.1.0', '1')] }, ...more })
      upstream.serve('/advisories/', { advisories: { [NAME]: [ADVISORY] } })
    }

    for (const [where, more] of Object.entries({
      documents: { 'security-advisories': [ADVISORY] },
      'service alone': {},
    }))
      it(`learns the advisories in the upstream's ${where} beside own, reserved and unaudited packages, but the audit fails`, async () => {
        tell(more)
        upstream.serve('/vendor/packages.json', {
          packages: { 'vendor/paid': [upstream.entry('vendor/paid', '1.0.0', '2')] },
        })
        await fleet.repository('vendor', 'composer', { type: 'remote', upstream: `${upstream.index.url}vendor/` })
        await remote({ reservedNames: ['path/*'] })
        await fleet.repository('all', 'composer', { type: 'virtual', members: ['own', 'vendor', 'far'] })
        await publish('1.0.0')
        for (const [key, other] of [
          ['all', 'acme/log'],
          ['all', 'vendor/paid'],
          ['all', 'path/app'],
          ['far', 'acme/log'],
        ] as const) {
          for (const agent of [EARLY, LATE]) assert.deepEqual(await learnt(agent, key, NAME, other), ['PKSA-1'], other)
          if (key === 'all' && other === 'acme/log') continue
          assert.equal((await audit(key, NAME, other)).status, 404, other)
          // With --format=summary, an audit reads the documents, too.
          for (const agent of [LATE.replace('require,update', 'audit'), 'Composer/2.5.5 (Linux)'])
            assert.equal(await learnt(agent, key, NAME, other), 404, other)
          assert.match(await (await client(EARLY)(`${key}/p2/${other}.json`)).text(), /"warning":"\S+ was not audited/)
        }
      })

    it('learns what the upstream knows about a package that it does not have itself', async () => {
      tell()
      upstream.serve('/advisories/', { advisories: { 'vendor/paid': [ADVISORY] } })
      await get(`all/${archive('1.1.0', '1')}`)
      for (const agent of [EARLY, LATE]) assert.deepEqual(await learnt(agent, 'all', 'vendor/paid'), ['PKSA-1'])
    })

    it('goes on in a local repository and at a node that is cut off, which still has the advisories', async () => {
      tell({ 'security-advisories': [ADVISORY] })
      upstream.serve('/p2/far/tool.json', { packages: { 'far/tool': [upstream.entry('far/tool', '1.0.0', '2')] } })
      await publish('1.0.0')
      assert.deepEqual(await learnt(EARLY, 'own', 'acme/log', NAME), [])
      for (const isCutOff of [false, true]) {
        fleet.cutOff = isCutOff
        for (const agent of [EARLY, LATE])
          assert.deepEqual(await learnt(agent, 'all', 'acme/log', NAME, 'far/tool'), ['PKSA-1'])
      }
    })

    it('learns the advisories of a listing that an earlier version has stored without them', async (t) => {
      tell({ 'security-advisories': [ADVISORY] })
      const listing = composer.upstream?.listing ?? assert.fail()
      const { parse } = listing
      const earlier = t.mock.method(listing, 'parse', async (...given: Parameters<typeof parse>) => ({
        ...(await parse(...given)),
        meta: '',
      }))
      await listed(NAME)
      earlier.mock.restore()
      fleet.nowMs += 3_600_000
      assert.match(await text(`all/p2/${NAME}.json`), /PKSA-1/)
    })
  })
})
