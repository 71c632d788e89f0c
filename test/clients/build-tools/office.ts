/** A fleet with the cache `app`: an office of two nodes that may fill it, two nodes that can store nothing, and the tokens of its users. */
import assert from 'node:assert/strict'
import { CACHE, cacheFleet, MAIN, pullRequest } from '../../support/build-cache.js'
import type { TestFleet } from '../../support/fleet.js'

export interface CacheOffice {
  fleet: TestFleet
  urls: Record<'first' | 'second' | 'full' | 'off', string>
  /** `main` and `change` are the jobs of the main branch and of a pull request. */
  tokens: Record<'main' | 'change' | 'person', string>
  /** Stops all machines but the second node, moves its clock past the end of a new job's token, and returns that token. */
  expiredToken(): Promise<string>
  close(): Promise<void>
}

export async function cacheOffice(): Promise<CacheOffice> {
  let aheadMs = 0
  const clock = { wallMs: () => Date.now() + aheadMs, steadyMs: () => performance.now() + aheadMs }
  const eachNode = [
    { site: 'office' },
    { site: 'office' },
    { site: 'full', buildCacheBytes: 1 },
    { site: 'off', buildCacheBytes: 0 },
  ]
  const draft = { nodes: eachNode.length, eachNode, clocks: [clock, clock] }
  const { fleet, issuer, job, person, neighbours, close } = await cacheFleet(draft, { fillers: ['node-1', 'node-2'] })
  const [first = '', second = '', full = '', off = ''] = fleet.nodeUrls
  for (const node of [0, 1]) await neighbours(node, 1)
  return {
    fleet,
    urls: { first, second, full, off },
    tokens: { main: await job(MAIN), change: await job(pullRequest(1)), person },
    async expiredToken() {
      const claims = { repository_owner_id: '4712' }
      const rule = { issuer: issuer.url, allow_http: true, claims, account: 'ci', scopes: ['read', 'write'] }
      await fleet.api('PUT', '/api/v1/trust-rules/brief', { ...rule, lifetime_minutes: 1 })
      const token = await job(claims)
      // A node takes its time from the newest message of the primary, which other nodes pass on.
      await fleet.stopPrimary()
      for (const other of [0, 2, 3]) await fleet.stopNode(other)
      aheadMs += 120_000
      const reply = await fetch(`${second}/cache/${CACHE}`, { headers: { authorization: `Bearer ${token}` } })
      assert.match(await reply.text(), /token_expired/)
      return token
    },
    close,
  }
}
