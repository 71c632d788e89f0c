/**
 * The requests of each format's script are recorded, and sent again to a new registry in memory. Damaged copies go before each one, so that
 * later requests also read whatever damaged copy was accepted. No request may fail for an internal reason.
 */
import assert from 'node:assert/strict'
import { describe, it, type TestContext } from 'node:test'
import type { Script, Send, SendOptions } from '../formats/script.js'
import { scripts } from '../formats/scripts.js'
import { MemoryFleet, PASSWORD } from '../support/memory-fleet.js'
import { Random } from '../support/random.js'
import { ORIGIN } from '../support/request.js'
import { mutated } from './mutations.js'
import { ROUNDS, SEED } from './rounds.js'

type RecordedRequest = SendOptions & { url: string }

const REPOSITORY = `${ORIGIN}/repository/hosted`
/** A script has dozens of requests, and a request takes much longer than a reader. */
const COPIES = Math.ceil(ROUNDS / 75)

async function openFleet(t: TestContext, format: string): Promise<MemoryFleet> {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  await fleet.repository('hosted', format)
  return fleet
}

/** Runs the script in `fleet`. The recorded headers carry `token` in place of the token of that fleet. */
async function requestsOf({ writes, reads }: Script, fleet: MemoryFleet, token: string): Promise<RecordedRequest[]> {
  const [send, own] = [fleet.client('primary'), await fleet.token('ann')]
  const requests: RecordedRequest[] = []
  const record: Send = (url, options) => {
    const headers = Object.entries(options?.headers ?? {}).map(([name, value]) => [name, value.replace(own, token)])
    requests.push({ url, ...options, headers: Object.fromEntries(headers) })
    return send(url, options)
  }
  const place = { writeTo: REPOSITORY, readFrom: REPOSITORY, send: record, authorization: `Bearer ${own}` }
  for (const step of [...writes, ...reads]) await step.run({ ...place, user: { name: 'ann', password: PASSWORD } })
  return requests
}

function damaged(request: RecordedRequest, random: Random): RecordedRequest {
  const { url, headers = {}, body } = request
  if (body && random.below(4) > 0) return { ...request, body: mutated(Buffer.from(body), random, 20_000) }
  // The server lets only printable ASCII through, and limits its length.
  const text = (sample: string) =>
    mutated(Buffer.from(sample), random, 2000)
      .toString('latin1')
      .replace(/[^ -~]/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)
  const [name, value] = Object.entries(headers)[random.below(8)] ?? []
  if (name && value) return { ...request, headers: { ...headers, [name]: text(value) } }
  const start = url.startsWith(REPOSITORY) ? REPOSITORY : ORIGIN
  return { ...request, url: `${start}/${text(url.slice(start.length + 1))}` }
}

describe(`damaged requests (CAIRN_SEED=${SEED})`, () => {
  for (const script of scripts)
    it(`no damaged request to a ${script.format} repository fails for an internal reason`, async (t) => {
      const fleet = await openFleet(t, script.format)
      const requests = await requestsOf(script, await openFleet(t, script.format), await fleet.token('ann'))
      const send = fleet.client('primary')
      const random = new Random(SEED)
      for (const request of requests)
        for (const { url, ...options } of [
          ...Array.from({ length: COPIES }, () => damaged(request, random)),
          request,
        ]) {
          const { status } = await send(url, options).catch((error: unknown) => {
            fleet.failures.push(error)
            return { status: 500 }
          })
          if (status !== 500 && fleet.failures.length === 0) continue
          const [error] = fleet.failures
          const shown = JSON.stringify({ url, ...options, body: String(options.body ?? '').slice(0, 2000) })
          assert.fail(`${shown}\n${error instanceof Error ? error.stack : status}`)
        }
    })
})
