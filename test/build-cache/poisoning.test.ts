/** Who writes what everybody reads: the attack of CVE-2025-36852, and the other ways in which a pull request might reach the main branch. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { basic, branch, CACHE, type CacheFleet, cacheClient, cacheFleet, pullRequest } from '../support/build-cache.js'

const newKey = () => randomBytes(16).toString('hex')

/** The claims of GitLab's tokens, which has none of GitHub's. */
const GITLAB = {
  repository: undefined,
  repository_id: undefined,
  event_name: undefined,
  run_id: undefined,
  project_path: 'acme/app',
  project_id: '42',
  pipeline_id: '7',
  pipeline_source: 'push',
  ref: 'main',
  ref_path: 'refs/heads/main',
}
const JENKINS = { repository: undefined, event_name: undefined, ref: undefined, sub: 'job/app', build_number: 1 }

const OUTSIDERS: Record<string, Record<string, unknown>> = {
  'a pull request': pullRequest(7),
  'pull_request_target, which runs under the ref of the main branch': { event_name: 'pull_request_target' },
  'the event of a merged pull request': { event_name: 'pull_request' },
  'a comment': { event_name: 'issue_comment' },
  'a run that another run has started': { event_name: 'workflow_run' },
  'a reusable workflow of Forgejo, which hides its event': { event_name: 'workflow_call', head_ref: 'fix' },
  'an event of the future': { event_name: 'something_new' },
  'another branch': branch('feature'),
  'a branch whose name ends with an invisible character': branch('main\u00a0'),
  'a branch whose name has an invisible character inside': branch('ma\u200bin'),
  'a branch whose name begins alike': branch('main-fix'),
  'a tag called main': { ref: 'refs/tags/main', ref_type: 'tag' },
  'a tag that is named like the ref of the branch': {
    ...GITLAB,
    ref_path: undefined,
    ref: 'refs/heads/main',
    ref_type: 'tag',
  },
  'the main branch of another repository': { repository: 'acme/toy', repository_id: '43' },
  "a merge request from a fork's branch called main": { ...GITLAB, pipeline_source: 'merge_request_event' },
  "a merge request's child pipeline": { ...GITLAB, pipeline_source: 'parent_pipeline' },
  'a job of a CI system that names no event': JENKINS,
}

describe('the protected space of a build cache', () => {
  let at: CacheFleet
  let main: string
  before(async () => {
    at = await cacheFleet({ nodes: 1 })
    main = await at.job()
  })
  after(() => at.close())
  const client = (token: string | undefined, tool?: string, url = at.fleet.primaryUrl) => cacheClient(url, token, tool)
  const whoami = async (token: string) => {
    const reply = await fetch(`${at.fleet.primaryUrl}/cache/${CACHE}`, { headers: basic('any', token) })
    return (await reply.json()) as { reads: string[]; writes: string | null; reason: string }
  }

  it('withstands CVE-2025-36852: a pull request writes the key of the main branch first, at the primary and at a node', async () => {
    const attacker = await at.job(pullRequest(1))
    for (const url of [at.fleet.primaryUrl, at.fleet.nodeUrls[0]]) {
      const [theirs, ours] = [client(attacker, 'nx', url), client(main, 'nx', url)]
      const key = `v1/cache/${newKey()}`
      assert.equal(await theirs.put(key, 'with a back door'), 200)
      assert.equal(await theirs.get(key), 'with a back door')
      assert.equal(await ours.get(key), 404)
      assert.equal(await client(at.person, 'nx', url).get(key), 404)
      assert.equal(await ours.put(key, 'honest'), 200)
      assert.equal(await ours.get(key), 'honest')
      assert.equal(await client(at.person, 'nx', url).get(key), 'honest')
    }
  })

  for (const [who, claims] of Object.entries(OUTSIDERS))
    it(`the protected space is read, and can be neither filled, overwritten nor emptied, by ${who}`, async () => {
      const [theirs, ours] = [client(await at.job(claims), 'ccache'), client(main, 'ccache')]
      const [built, unbuilt] = [newKey(), newKey()]
      await ours.put(built, 'honest')
      assert.equal(await theirs.get(built), 'honest')
      const headers = { 'x-cairn-cache-space': 'protected' }
      for (const key of [built, unbuilt, `${unbuilt}?space=protected`]) await theirs.put(key, 'poison', headers)
      await theirs.send('DELETE', built)
      assert.deepEqual([await ours.get(built), await ours.get(unbuilt)], ['honest', 404])
    })

  it('the protected space is written by pushes, schedules and manual runs of the main branch, at GitHub and at GitLab', async () => {
    for (const claims of [{ event_name: 'schedule' }, { event_name: 'workflow_dispatch' }, GITLAB]) {
      const key = newKey()
      await client(await at.job(claims)).put(key, 'honest')
      assert.equal(await client(at.person).get(key), 'honest')
    }
  })

  it('the protected space is only read by a person, whatever the role', async () => {
    const key = newKey()
    const admin = at.fleet.admin.slice('Bearer '.length)
    for (const token of [at.person, admin]) assert.equal(await client(token).put(key, 'from a laptop'), 200)
    for (const token of [at.person, admin, main]) assert.equal(await client(token).get(key), 404)
    assert.equal((await whoami(at.person)).writes, null)
  })

  it("keeps a pull request's entries for its later jobs, and from other pull requests", async () => {
    const key = newKey()
    await client(await at.job(pullRequest(20))).put(key, 'of 20')
    assert.equal(await client(await at.job(pullRequest(20))).get(key), 'of 20')
    assert.equal(await client(await at.job(pullRequest(21))).get(key), 404)
    assert.equal(await client(await at.job({ ...pullRequest(20), repository_id: '43' })).get(key), 404)
  })

  it('gives each run of pull_request_target a space of its own', async () => {
    const [key, claims] = [newKey(), { event_name: 'pull_request_target' }]
    await client(await at.job(claims)).put(key, 'of one run')
    assert.equal(await client(await at.job(claims)).get(key), 404)
  })

  it('the protected space is written by an account that the cache names, but not by a pull request under that account', async () => {
    await at.fleet.api('PATCH', `/api/v1/caches/${CACHE}`, { accounts: ['ci'] })
    assert.equal((await whoami(await at.job(JENKINS))).writes, 'protected')
    const attacker = await at.job(pullRequest(30))
    assert.equal((await whoami(attacker)).writes, 'own')
    // The job tries to shed its identity with a token of its own making.
    const made = await fetch(`${at.fleet.primaryUrl}/api/v1/auth/tokens`, {
      method: 'POST',
      headers: { ...basic('any', attacker), 'content-type': 'application/json' },
      body: JSON.stringify({ name: 'clean', scopes: ['read', 'write'] }),
    })
    assert.equal((await whoami(((await made.json()) as { value: string }).value)).writes, 'own')
    await at.fleet.api('PATCH', `/api/v1/caches/${CACHE}`, { accounts: [] })
  })

  it('the protected space is not written by the main branch without the right to write', async () => {
    const grant = { user: 'ci', repository: CACHE, actions: ['write'], effect: 'deny' }
    await at.fleet.api('POST', '/api/v1/grants', grant)
    const key = newKey()
    assert.equal(await client(main).put(key, 'denied'), 200)
    assert.equal(await client(main).get(key), 404)
    assert.match((await whoami(main)).reason, /denies write/)
  })
})
