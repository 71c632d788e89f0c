/** Groups I, J and K of the bad inputs for all formats, then H11 and J10, sent to a primary and a node that run as processes. */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { kits } from '../formats/kits.js'
import { sha256 } from '../support/book.js'
import { until } from '../support/fleet.js'
import type { Row, Sent, Table } from './rows.js'
import { type Watched, watched } from './watched.js'

const TABLES = kits.flatMap(({ format, badInputs }) => (badInputs ? [{ format, ...badInputs }] : []))

/** For buffers and compiled code that are allocated once. The bodies, unpacked, are hundreds of times larger. */
const GROWTH_BYTES = 400 * 1024 * 1024

const MOST_REPEATED = 10

describe('bad inputs of every format', () => {
  let at: Watched
  const send = (url: string, { path, body, ...rest }: Sent): Promise<Response> =>
    fetch(url + path, { ...rest, body, headers: { authorization: at.fleet.admin, ...rest.headers } } as RequestInit)

  before(async () => {
    at = await watched()
    for (const { format, before: needed } of TABLES) {
      const key = `bad-${format}`
      await at.fleet.api('POST', '/api/v1/repositories', {
        key,
        name: key,
        format,
        repo_type: 'local',
        is_public: true,
      })
      for (const each of needed?.() ?? []) {
        const reply = await send(at.primary, each)
        assert.equal(reply.status, 201, await reply.text())
      }
    }
    for (const { index } of TABLES) if (index) await until(async () => (await fetch(at.primary + index)).ok)
    await at.begin()
  })
  after(() => at.close())

  for (const table of TABLES)
    describe(table.format, () => {
      // A node forwards uploads unchanged, so it is enough to send each row to one of the two.
      for (const [index, row] of table.rows().entries()) refused(table, index % 2 === 0 ? 'primary' : 'node', row)
    })

  it('bad inputs to all formats leave no records and no damage to the processes', () =>
    at.end([at.fleet.admin.slice(7)], GROWTH_BYTES))

  for (const { format, send: publish, page } of TABLES.flatMap(({ format, race }) =>
    race ? [{ format, ...race }] : [],
  ))
    it(`H11 ${format}: of many concurrent publishes of one version exactly one wins, and its bytes are served everywhere`, async () => {
      for (const name of ['race1', 'race2']) {
        const drafts = Array.from({ length: 10 }, (_, i) => publish(name, `draft ${i}`))
        const replies = await Promise.all(drafts.map(({ sent }, i) => send(i % 2 === 0 ? at.primary : at.node, sent)))
        const statuses = replies.map(({ status }) => status)
        const winners = drafts.filter((_, i) => replies[i]?.ok)
        assert.equal(winners.length, 1, statuses.join())
        assert.ok(
          replies.every(({ ok, status }) => ok || status === 409),
          statuses.join(),
        )
        const won = sha256(winners[0]?.file ?? Buffer.alloc(0))
        for (const url of [at.primary, at.node])
          await until(async () => {
            const bytes = Buffer.from(await (await fetch(url + page(name))).arrayBuffer())
            return bytes.includes(won) || sha256(bytes) === won
          })
      }
    })

  it('J10 special characters in queries are taken literally', async () => {
    const asked = ["'; DROP TABLE x;--", '%', '_', '\\', '\0', '(r+)+$', 'race%', '['.repeat(100)]
    for (const url of [at.primary, at.node])
      for (const text of asked)
        for (const path of TABLES.flatMap(({ queries = [] }) => queries)) {
          const reply = await fetch(url + path.replace('*', encodeURIComponent(text)))
          assert.ok([200, 400, 401, 404].includes(reply.status), `${reply.status} ${path} ${text}`)
          assert.doesNotMatch(await reply.text(), /race\d/, `${path} ${text}`)
        }
  })

  function refused(
    { format, sentence }: Table & { format: string },
    side: 'primary' | 'node',
    { what, send: made, statuses = [400, 413] }: Row,
  ): void {
    it(`${side}: ${what}`, async () => {
      const name = `bad-${sha256(Buffer.from(format + what)).slice(0, 12)}`
      const sent = made(name)
      let reply = await send(at[side], sent)
      // A refusal can break off a request that is still on its way from the node to the primary.
      for (let again = 0; reply.status === 503 && again < MOST_REPEATED; again++) reply = await send(at[side], sent)
      const body = await reply.text()
      assert.ok(statuses.includes(reply.status), `${reply.status} ${body}`)
      const said = reply.status === 404 && !body.startsWith('{') ? body : sentence(body)
      assert.ok(typeof said === 'string' && said.length > 10, body)
    })
  }
})
