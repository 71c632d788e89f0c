/**
 * Snapshots of every format and kind. Each format's script reads the sources, and all replies are kept. Then the snapshots are taken, and
 * the sources are deleted, upstreams included. Under the sources' names, the snapshots must give the same replies.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { sha256 } from '../../protocol/runtime/sha256.js'
import type { Place, Script, Send, SendOptions } from '../formats/script.js'
import { scripts } from '../formats/scripts.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'
import { caughtUp } from './snapshot-fleet.js'

interface KeptReply {
  path: string
  init: SendOptions
  summary: string
}

/** A local repository, and a virtual one over a remote one whose upstream is the local one. */
const KINDS = ['own', 'via'] as const

describe('a snapshot answers as its source did', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
  })
  after(() => fleet?.close())

  const kept = new Map(scripts.map((script) => [script, new Map<string, KeptReply>()]))
  const plainly: Send = (url, init = {}) => fetch(url, init as RequestInit)
  const placeOf = ({ format }: Script, kind: string, send = plainly): Place => ({
    writeTo: `${fleet.primaryUrl}/repository/${format}-own`,
    readFrom: `${fleet.primaryUrl}/repository/${format}-${kind}`,
    send,
    authorization: fleet.admin,
    user: { name: 'admin', password: ADMIN_PASSWORD },
  })
  /** Of equal requests the last one counts, since scripts ask until an index is built. */
  const keeping =
    (script: Script): Send =>
    async (url, init = {}) => {
      const reply = await plainly(url, init)
      const [path, summary] = [url.slice(fleet.primaryUrl.length), await summaryOf(reply.clone())]
      // ETags depend on the machine's address, and the catalogue of all images names repositories by their keys.
      const isComparable = (init.method ?? 'GET') === 'GET' && reply.status !== 304 && !path.startsWith('/v2/_catalog')
      if (isComparable) kept.get(script)?.set(JSON.stringify([path, init]), { path, init, summary })
      return reply
    }
  const compare = async (script: Script, site: string, only = /^/) => {
    const replies = [...(kept.get(script)?.values() ?? [])].filter(({ summary }) => only.test(summary))
    assert.ok(replies.length >= KINDS.length)
    for (const { path, init, summary } of replies)
      assert.equal(await summaryOf(await plainly(site + path, init)), summary, path)
  }

  for (const script of scripts)
    it(`${script.format}: at the primary, after the sources were deleted`, async () => {
      const { api, primaryUrl } = fleet
      const { format, upstream = '' } = script
      const make = (kind: string, more: object) =>
        api('POST', '/api/v1/repositories', { key: `${format}-${kind}`, format, is_public: true, ...more })
      await make('own', {})
      await make('far', { repo_type: 'remote', upstream_url: `${primaryUrl}/repository/${format}-own${upstream}` })
      await make('via', { repo_type: 'virtual', members: [`${format}-far`] })
      for (const step of script.writes) await step.run(placeOf(script, 'own'))
      for (const kind of KINDS)
        for (const step of script.reads)
          if (kind === 'own' || !step.hosted) await step.run(placeOf(script, kind, keeping(script)))
      const keys = KINDS.map((kind) => `${format}-${kind}`).reverse()
      for (const key of keys) await api('POST', `/api/v1/repositories/${key}/snapshots`, { name: `${key}-then` })
      for (const key of keys) {
        await api('DELETE', `/api/v1/repositories/${key}`)
        await api('PATCH', `/api/v1/repositories/${key}-then`, { former_names: [key] })
      }
      await api('DELETE', `/api/v1/repositories/${format}-far`)
      await compare(script, primaryUrl)
    })

  for (const script of scripts)
    it(`${script.format}: at a node`, async () => {
      await caughtUp(fleet)
      await compare(script, fleet.nodeUrls[0] ?? '')
    })

  describe('at a node that was restarted while it is cut off', () => {
    before(async () => {
      await fleet.stopPrimary()
      await fleet.stopNode(0)
      await fleet.startNode(0)
    })
    for (const script of scripts)
      it(`${script.format}: from its cache`, () => compare(script, fleet.nodeUrls[0] ?? '', /^2/))
  })
})

/** The status and the body, without the names of the machine and of the snapshot. */
async function summaryOf(reply: Response): Promise<string> {
  const bytes = Buffer.from(await reply.arrayBuffer()).toString('latin1')
  const text = bytes.replace(/127\.0\.0\.1:\d+/g, 'HOST').replaceAll('-then', '')
  return `${reply.status} ${reply.ok ? (text.length < 4000 ? text : sha256(text)) : ''}`
}
