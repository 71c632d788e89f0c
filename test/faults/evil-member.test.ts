/**
 * A member of the fleet that means harm, as a process with a certificate that the primary gave it, beside honest nodes whose clients
 * go on: none gets a wrong byte or an error, the evil one is thrown out where it can be caught, and nobody else is ever blamed.
 */
import assert from 'node:assert/strict'
import { createHash, generateKeyPairSync, randomBytes } from 'node:crypto'
import { after, afterEach, before, describe, it } from 'node:test'
import { PrimaryLink } from '../../node/link/link.js'
import { homes } from '../../node/mesh/fetching/homes.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import { peerIdOf } from '../../protocol/contract/trust/peer-id.js'
import { rawPublicKey } from '../../protocol/contract/trust/raw-key.js'
import { parseJoinToken } from '../../protocol/registry/access/join-token.js'
import { residentBytes } from '../bad-inputs/watched.js'
import { type Evil, evilProcess } from '../support/evil/evil.js'
import { floods } from '../support/evil/floods.js'
import { manners } from '../support/evil/manners.js'
import { until } from '../support/fleet.js'
import { type Part, type ProcessFleet, processFleet } from '../support/processes.js'
import { newDatabase } from '../support/shared-postgres.js'

const NODES = 2
/** One of them is sent in pieces, the other in a bundle. */
const SIZES = [800_000, 20_000]
const GROWTH_BYTES = 128 * 1024 * 1024
/** Ways of answering that an honest node never has. The others may be those of a slow one. */
const CAUGHT = ['flips a bit', 'begins well and goes on with rubbish', 'never ends', 'sends a byte more']
/** What costs an honest node next to nothing, however much of it there is. */
const HARMLESS = ['350,000 subscriptions at once', 'gossip that cannot be read']

interface File {
  path: string
  digest: string
}

describe('an evil member', () => {
  let fleet: ProcessFleet
  let evil: Evil
  let members = 0
  let newestId: string | undefined

  before(async () => {
    fleet = await processFleet({
      nodes: NODES,
      node: { logLevel: 'warn' },
      primary: { databaseUrl: await newDatabase() },
    })
    for (const [key, is_public] of [
      ['open', true],
      ['secret', false],
    ])
      await fleet.api('POST', '/api/v1/repositories', { key, format: 'generic', is_public })
    evil = evilProcess()
  })
  after(async () => {
    await evil.close()
    await fleet.close()
  })
  afterEach(() => {
    for (const { exit, output } of fleet.nodes) {
      assert.equal(exit, undefined, output)
      assert.deepEqual(
        offences(output).filter(({ name }) => !name?.startsWith('evil')),
        [],
        'somebody honest was blamed',
      )
    }
  })

  /** Somebody new, since the one before may be refused everywhere. */
  const join = async ({ repositories = ['*'], others = NODES } = {}) => {
    const draft = { name: `evil ${++members}`, repositories }
    await evil.order('leave')
    // Every node would go on dialling a member that is still listed.
    if (newestId) await fleet.api('DELETE', `/api/v1/edge-nodes/${newestId}`)
    const { id, join_token } = (await fleet.api('POST', '/api/v1/edge-nodes', draft)) as {
      id: string
      join_token: string
    }
    newestId = id
    return evil.order('join', join_token, others)
  }

  /** Files whose home the evil one is, so that everybody turns to it first. */
  const publish = async (home: { self: string; peers: string[] }, repository = 'open'): Promise<File[]> => {
    const files: File[] = []
    for (const size of SIZES) {
      let body = randomBytes(size)
      while (homes(sha256(body) as Digest, [home.self, ...home.peers])[0] !== home.self) body = randomBytes(size)
      const path = `/repository/${repository}/${sha256(body)}`
      const headers = { authorization: fleet.admin }
      assert.equal((await fetch(fleet.primary.url + path, { method: 'PUT', headers, body })).status, 201)
      files.push({ path, digest: sha256(body) })
    }
    const { number } = await health(fleet.primary)
    const there = fleet.nodes.filter(({ exit }) => exit === undefined)
    await until(async () => (await Promise.all(there.map(health))).every((node) => node.number >= number))
    return files
  }

  const readEverywhere = async (files: readonly File[]): Promise<void> => {
    const read = async ({ url }: Part, { path, digest }: File): Promise<void> => {
      const reply = await fetch(url + path, { headers: { authorization: fleet.admin } })
      if (reply.status !== 200) assert.fail(`${url}${path}: ${reply.status} ${await reply.text()}`)
      assert.equal(sha256(Buffer.from(await reply.arrayBuffer())), digest, `other bytes of ${path}`)
    }
    await Promise.all(fleet.nodes.flatMap((node) => files.map((file) => read(node, file))))
  }

  const refusals = async (): Promise<number> => {
    const counts = await Promise.all(fleet.nodes.map((node) => metric(node, 'cairn_peers_refused')))
    return counts.reduce((sum, count) => sum + count, 0)
  }

  for (const manner of Object.keys(manners) as (keyof typeof manners)[]) {
    it(`that ${manner} where it is asked for bytes harms no client`, async () => {
      const before = await refusals()
      const files = await publish(await join())
      await evil.order('behave', manner)
      for (const { digest } of files) await evil.order('preload', digest, 'open')
      if (!CAUGHT.includes(manner)) return readEverywhere(files)
      // The primary is paused, because nodes would otherwise take its bytes and never look at a late answer of the member.
      process.kill(fleet.primary.pid, 'SIGSTOP')
      const caught = until(async () => (await refusals()) > before)
      await Promise.all([readEverywhere(files), caught.finally(() => process.kill(fleet.primary.pid, 'SIGCONT'))])
    })
  }

  it('is not let in under the peer id of another, and a token that was used lets nobody else in', async () => {
    const { self } = await join()
    const { join_token } = (await fleet.api('POST', '/api/v1/edge-nodes', { name: 'evil' })) as { join_token: string }
    const { url, tlsPin, secret } = parseJoinToken(join_token)
    const link = new PrimaryLink({ url, pin: tlsPin, identity: undefined, now: Date.now })
    const [own, other] = [newKey(), newKey()]
    const ask = (key: Uint8Array, peer: string) =>
      link.json('POST', '/fleet/v1/join', {
        secret,
        name: 'evil',
        peer,
        publicKey: Buffer.from(key).toString('base64url'),
      })
    await assert.rejects(ask(own, self), { kind: 'invalid' })
    await ask(own, peerIdOf(own))
    await assert.rejects(ask(other, peerIdOf(other)), { kind: 'unauthenticated' })
    await link.close()
  })

  it('gets no byte, and no word of the log, of what its certificate does not cover', async () => {
    await join()
    const scopes = [await evil.order('scopeOf', 'secret'), await evil.order('scopeOf', 'open'), 'fleet']
    const secret = await publish(await join({ repositories: ['open'] }), 'secret')
    await readEverywhere(secret)
    for (const { digest } of secret) {
      for (const asked of scopes) {
        const one = { digest, scope: asked, first: 0, count: 1 }
        for (const [name, payload] of [
          ['piece', one],
          ['swarm', one],
          ['bundle', { digests: [digest], scope: asked }],
        ] as const)
          for (const { refused } of await evil.order('ask', name, JSON.stringify(payload)))
            assert.equal(refused, 'forbidden', name)
      }
    }
    const { number } = await health(fleet.primary)
    const tails = await evil.order('ask', 'log', JSON.stringify({ after: 0, limit: 5000 }))
    assert.equal(tails.length, NODES)
    for (const { answer } of tails) {
      const text = Buffer.from(answer, 'base64').toString('latin1')
      assert.ok(text.includes('"open"') && text.length > number * 32)
      for (const { digest } of secret) assert.ok(!text.includes(digest))
    }
  })

  it('that repeats what was signed long ago moves nobody back', async () => {
    const home = await join()
    await publish(home)
    const { number } = await health(fleet.primary)
    await evil.order('gossip', 'old', 50)
    for (const node of fleet.nodes) {
      const { log_number, alarm } = await health(node)
      assert.deepEqual({ log_number, alarm }, { log_number: number, alarm: null })
    }
  })

  it('that gossips what the primary did not sign is thrown out', async () => {
    const before = await refusals()
    await join()
    await until(async () => {
      // Who has not yet said that it listens hears nothing of it.
      await evil.order('gossip', 'forged', 1000)
      return (await refusals()) >= before + NODES
    })
    for (const node of fleet.nodes) assert.equal((await health(node)).alarm, null)
  })

  for (const what of Object.keys(floods) as (keyof typeof floods)[]) {
    const isCaught = !HARMLESS.includes(what)
    it(`that sends ${what} ${isCaught ? 'is thrown out' : 'gets nowhere'}, and clients notice nothing`, async () => {
      const before = await Promise.all(fleet.nodes.map(({ pid }) => residentBytes(pid)))
      const home = await join()
      const files = await publish(home)
      const flooding = evil.order('flood', what)
      await readEverywhere(files)
      assert.ok((await flooding) || !isCaught, 'it may go on')
      for (const [at, node] of fleet.nodes.entries())
        assert.ok((await residentBytes(node.pid)) - (before[at] ?? 0) < GROWTH_BYTES, 'memory grew')
    })
  }

  it('that alters or hides the log keeps no node from catching up when the primary is gone', async () => {
    const [there, away] = fleet.nodes as [Part, Part]
    await away.kill()
    const home = await join({ others: 1 })
    for (let at = 0; at < 3; at++) await publish(home)
    await evil.order('learn')
    await evil.order('behave', 'flips a bit')
    const { number } = await health(there)
    await fleet.primary.kill()
    await away.start()
    await until(async () => (await health(away)).number === number)
    assert.equal((await health(away)).alarm, null)
  })
})

interface Health {
  number: number
  log_number: number
  alarm: string | null
}

async function health({ url }: Part): Promise<Health> {
  return (await (await fetch(`${url}/health`)).json()) as Health
}

async function metric({ url }: Part, name: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text()
  return Number(new RegExp(`^${name}(?:{.*})? (\\d+)`, 'm').exec(text)?.[1])
}

function offences(output: string): { name?: string; offence: string }[] {
  return output
    .split('\n')
    .filter((line) => line.includes('"offence"'))
    .map((line) => JSON.parse(line) as { name?: string; offence: string })
}

function newKey(): Uint8Array {
  return rawPublicKey(generateKeyPairSync('ed25519').publicKey)
}

function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}
