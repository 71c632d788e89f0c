/**
 * Snapshots of every format and kind. Each format's script reads the sources, and its requests are noted. The snapshots are taken, and the
 * sources answer these requests once more before they are deleted, upstreams included. Under the sources' names, the snapshots must then
 * give the same replies.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { sha256 } from '../../protocol/runtime/sha256.js'
import type { Place, Script, SendOptions } from '../formats/script.js'
import { scripts } from '../formats/scripts.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'

interface NotedRequest {
  path: string
  init: SendOptions
}

describe('a snapshot answers as its source did', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
  })
  after(() => fleet?.close())

  const replies = new Map<Script, (NotedRequest & { summary: string })[]>()
  const placeOf = ({ format }: Script, kind: string, noted?: Map<string, NotedRequest>): Place => ({
    writeTo: `${fleet.primaryUrl}/repository/${format}-own`,
    readFrom: `${fleet.primaryUrl}/repository/${format}-${kind}`,
    send: (url, init = {}) => {
      const request = { path: url.slice(fleet.primaryUrl.length), init }
      // The catalogue of all images names repositories by their keys.
      if ((init.method ?? 'GET') === 'GET' && !url.includes('/v2/_catalog'))
        noted?.set(JSON.stringify(request), request)
      return fetch(url, init as RequestInit)
    },
    authorization: fleet.admin,
    user: { name: 'admin', password: ADMIN_PASSWORD },
  })
  const compare = async (script: Script, site: string, statuses = /^/) => {
    const expected = replies.get(script)?.filter(({ summary }) => statuses.test(summary)) ?? []
    assert.ok(expected.length > 2)
    for (const request of expected) assert.equal(await summaryOf(site, request), request.summary, request.path)
  }

  for (const script of scripts)
    it(`${script.format}: at the primary, after the sources were deleted`, async () => {
      const { format, upstream = '' } = script
      const { primaryUrl } = fleet
      const api = (method: string, path: string, body?: object) =>
        fleet.api(method, `/api/v1/repositories${path}`, body)
      const [own, far, via] = ['own', 'far', 'via'].map((kind) => `${format}-${kind}`)
      const common = { format, is_public: true }
      await api('POST', '', { ...common, key: own })
      for (const step of script.writes) await step.run(placeOf(script, 'own'))
      // This also waits for indexes that the last writes have outdated.
      await api('POST', `/${own}/snapshots`, { name: `${own}-then` })
      const upstream_url = `${primaryUrl}/repository/${own}${upstream}`
      await api('POST', '', { ...common, key: far, repo_type: 'remote', upstream_url })
      await api('POST', '', { ...common, key: via, repo_type: 'virtual', members: [far] })
      const noted = new Map<string, NotedRequest>()
      for (const step of script.reads) await step.run(placeOf(script, 'own', noted))
      for (const step of script.reads) if (!step.hosted) await step.run(placeOf(script, 'via', noted))
      await api('POST', `/${via}/snapshots`, { name: `${via}-then` })

      const given = []
      for (const request of noted.values()) given.push({ ...request, summary: await summaryOf(primaryUrl, request) })
      // ETags depend on the address of the machine.
      replies.set(
        script,
        given.filter(({ summary }) => !summary.startsWith('304')),
      )
      for (const key of [via, far, own]) await api('DELETE', `/${key}`)
      for (const key of [via, own]) await api('PATCH', `/${key}-then`, { former_names: [key] })
      await compare(script, primaryUrl)
    })

  for (const script of scripts)
    it(`${script.format}: at a node`, async () => {
      await fleet.settled()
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

/** The status and the body of a reply, without the signatures of URLs and the names of machines and of snapshots. */
async function summaryOf(site: string, { path, init }: NotedRequest): Promise<string> {
  const reply = await fetch(site + path, init as RequestInit)
  const bytes = Buffer.from(await reply.arrayBuffer()).toString('latin1')
  const text = bytes
    .replace(/cairn-signature=[\w.-]+/g, '')
    .replace(/127\.0\.0\.1:\d+/g, 'HOST')
    .replaceAll('-then', '')
  return `${reply.status} ${reply.ok ? (text.length < 4000 ? text : sha256(text)) : ''}`
}
