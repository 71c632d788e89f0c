/**
 * Reasons that do not exist yet: a large list of advisories, and reviews of single versions. They are made up here, as sources that nothing
 * else knows of, and hold everywhere.
 */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { formats } from '../../../formats/index.js'
import { withheldEndpoint } from '../../../primary/protection/rules/withheld.endpoints.js'
import type { ReasonSource, VersionJudge } from '../../../protocol/format/reason.js'
import { readEndpoints } from '../../../protocol/rest/api/reads.js'
import { serveApi } from '../../../protocol/rest/api/serve.js'
import { MemoryFleet, user } from '../../support/memory-fleet.js'
import { packed } from '../../support/npm-package.js'
import { bodyOf, ORIGIN, requestOf } from '../../support/request.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../../support/upstream.js'

const SIDES = ['primary', 'node'] as const
const ADVISORIES = 100_000

/** A list that is replaced as a whole. */
class Advisories implements ReasonSource {
  digest = 'none'
  /** One version for each name. */
  #affected: ReadonlyMap<string, string> = new Map()

  replace(digest: string, affected: readonly [name: string, version: string][]): void {
    this.digest = digest
    this.#affected = new Map(affected)
  }

  about(name: string): VersionJudge | undefined {
    const version = this.#affected.get(name)
    if (version === undefined) return undefined
    const refusal = { rule: 'blocked' as const, reason: `${name}@${version} has a known hole` }
    return (judged) => (judged.version === version ? refusal : undefined)
  }
}

describe('a source of reasons that no other code knows', () => {
  let fleet: MemoryFleet
  let upstream: ScriptedUpstream
  beforeEach(async () => {
    upstream = await scriptedUpstream()
    fleet = await MemoryFleet.open()
    await fleet.repository('far', 'npm', { type: 'remote', upstream: upstream.url })
    await fleet.repository('all', 'npm', { type: 'virtual', members: ['far'] })
    for (const name of ['left', 'right']) {
      const versions = ['1.0.0', '1.1.0'].map((version) => {
        const tarball = `${name}/-/${name}-${version}.tgz`
        upstream.answer(`/${tarball}`, bytes(packed({ name, version })))
        return [version, { name, version, dist: { tarball: `${upstream.url}${tarball}` } }]
      })
      const document = { name, 'dist-tags': { latest: '1.1.0' }, versions: Object.fromEntries(versions) }
      upstream.answer(`/${name}`, bytes(Buffer.from(JSON.stringify(document))))
    }
  })
  afterEach(async () => {
    assert.deepEqual(fleet.failures, [])
    await fleet.close()
    await upstream.close()
  })

  const get = (side: (typeof SIDES)[number], path: string) => fleet.client(side)(`${ORIGIN}/repository/${path}`)
  const versionsOf = async (side: (typeof SIDES)[number], path: string) =>
    Object.keys(((await (await get(side, path)).json()) as { versions?: object }).versions ?? {})

  async function rest(path: string): Promise<unknown> {
    const { primary, gate, blobs, catalogue } = fleet
    const parts = {
      metadata: fleet.ledger.state,
      gate,
      formats,
      blobs,
      catalogue,
      members: (record: Parameters<typeof primary.members>[0]) => primary.members(record),
      nowMs: () => fleet.nowMs,
    }
    const endpoints = readEndpoints({
      ...parts,
      open: (record, asker) => primary.repository(record, asker),
      merges: () => false,
      file: (...asked) => primary.file(...asked),
      holders: (digest) => fleet.holders(digest),
    })
    const api = serveApi([...endpoints, withheldEndpoint(parts)], parts)
    const reply = await api(requestOf('GET', `/api/v1/repositories/${path}`), {
      name: 'root',
      user: { ...user('root'), admin: true },
      token: undefined,
    })
    assert.equal(reply?.status, 200)
    return JSON.parse((await bodyOf(reply)).toString())
  }

  it('a list of 100,000 advisories hides and refuses versions, also those that were served before', async () => {
    const advisories = new Advisories()
    fleet.reasons = [advisories]
    const paths = ['all/left/-/left-1.1.0.tgz', 'far/left/-/left-1.1.0.tgz']
    for (const side of SIDES)
      for (const path of [...paths, ...paths, 'far/left', 'far/left']) assert.equal((await get(side, path)).status, 200)
    const untouched = (await get('node', 'far/right')).headers.get('etag')

    const names = Array.from({ length: ADVISORIES }, (_, number): [string, string] => [`other-${number}`, '1.0.0'])
    advisories.replace('first', [...names, ['left', '1.1.0']])
    for (const cutOff of [false, true]) {
      fleet.cutOff = cutOff
      for (const side of SIDES) {
        for (const key of ['far', 'all']) assert.deepEqual(await versionsOf(side, `${key}/left`), ['1.0.0'])
        for (const path of paths) {
          const reply = await get(side, path)
          assert.equal(reply.status, 403)
          assert.match(await reply.text(), /left@1\.1\.0 has a known hole\. See .*\/why\/left\?version=1\.1\.0/)
        }
      }
    }
    fleet.cutOff = false
    assert.equal((await get('node', 'far/right')).headers.get('etag'), untouched)

    advisories.replace('second', names)
    for (const side of SIDES) {
      assert.equal((await get(side, 'far/left/-/left-1.1.0.tgz')).status, 200)
      assert.deepEqual(await versionsOf(side, 'far/left'), ['1.0.0', '1.1.0'])
    }
  })

  it('a review that a version waits for is explained, and listed until it was approved', async () => {
    const approved = new Set(['left@1.0.0'])
    fleet.reasons = [
      {
        get digest() {
          return [...approved].join()
        },
        about: () => (judged) =>
          approved.has(`${judged.package}@${judged.version}`)
            ? undefined
            : { rule: 'blocked', reason: `${judged.version} waits for a review` },
      },
    ]
    await versionsOf('primary', 'far/left')
    const explained = (await rest('all/explain?package=left')) as Record<string, unknown>
    assert.equal(explained.allowed, true)
    assert.deepEqual(explained.newest_refused, {
      version: '1.1.0',
      rule: 'blocked',
      reason: '1.1.0 waits for a review',
      until: null,
    })
    const withheld = async () =>
      ((await rest('far/withheld')) as { items: { version: string }[] }).items.map(({ version }) => version)
    assert.deepEqual(await withheld(), ['1.1.0'])
    approved.add('left@1.1.0')
    assert.deepEqual(await withheld(), [])
    assert.deepEqual(await versionsOf('node', 'far/left'), ['1.0.0', '1.1.0'])
  })
})
