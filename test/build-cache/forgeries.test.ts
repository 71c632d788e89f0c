/** What a machine accepts from another one, which may be dishonest. */
import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { after, before, describe, it } from 'node:test'
import {
  type BuildCacheRecord,
  isRemovedFrom,
  MOST_REMOVALS,
  newestRemoval,
  withRemoval,
} from '../../protocol/contract/records/build-cache.js'
import { rawPublicKey } from '../../protocol/contract/trust/raw-key.js'
import { signed } from '../../protocol/contract/trust/signed.js'
import { ENTRY_CONTEXT, type EntryHead, encodeSignedHead } from '../../protocol/contract/wire/cache-entries.js'
import { CacheEntries } from '../../protocol/registry/build-cache/entries.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { CacheStore } from '../../protocol/stores/build-cache/store.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'

const MACHINES = ['primary', 'filler', 'office', 'removed', 'temporary'] as const
type Machine = (typeof MACHINES)[number]
const KEYS = Object.fromEntries(MACHINES.map((name) => [name, generateKeyPairSync('ed25519')]))
const keysOf = (machine: Machine) => KEYS[machine] ?? assert.fail()
const CACHE: BuildCacheRecord = {
  key: 'app',
  description: '',
  public: false,
  sources: [],
  branches: [],
  accounts: [],
  fillers: ['filler', 'removed', 'temporary'],
  since: 'now',
  removals: [],
  createdAt: '',
}
const writerAt = (node: string) => ({ account: 'ci', token: 't', job: 'j', node })

describe('entries from other machines', () => {
  let folder: string
  let entries: CacheEntries
  let names = 0
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-build-cache-'))
    const access = (kind: string, id: Machine) => {
      if (kind === 'buildCache') return CACHE
      const publicKey = Buffer.from(rawPublicKey(keysOf(id).publicKey)).toString('base64url')
      return id === 'primary' ? undefined : { publicKey, revoked: id === 'removed', ephemeral: id === 'temporary' }
    }
    const primaryKeys = () => [rawPublicKey(keysOf('primary').publicKey)]
    const machine = { id: 'temporary', key: () => keysOf('temporary').privateKey, primaryKeys }
    entries = new CacheEntries(
      new CacheStore(folder, 2 ** 24),
      { access, head: { epoch: 2, number: 0 } } as Pick<Metadata, 'access' | 'head'>,
      machine,
    )
  })
  after(async () => {
    await entries.store.shelves.close()
    await rm(folder, { recursive: true, force: true })
  })

  /** Sends an entry a few bytes at a time, and returns whether it is there afterwards. */
  async function isAccepted(
    node: Machine,
    { signer = node, body = 'built', ...changed }: Partial<EntryHead> & { signer?: Machine; body?: string } = {},
  ) {
    const place = { space: changed.space ?? 'protected', name: `gradle/${names++}` }
    const stated = { cache: 'app', size: 5, digest: sha256('built'), after: 'now', epoch: 2, headers: {} }
    const head: EntryHead = { ...stated, ...place, writer: writerAt(node), ...changed }
    const bytes = Buffer.concat([
      encodeSignedHead(signed(ENTRY_CONTEXT, head, keysOf(signer).privateKey)),
      Buffer.from(body),
    ])
    async function* stream() {
      for (let at = 0; at < bytes.length; at += 3) yield bytes.subarray(at, at + 3)
    }
    await entries.receive(stream(), () => true)
    return (await entries.find('app', place)) !== undefined
  }

  it('entries are protected only if the primary or a permanent filler has accepted them', async () => {
    const accepted = []
    for (const machine of MACHINES)
      accepted.push([await isAccepted(machine), await isAccepted(machine, { space: 'a1' })])
    assert.deepEqual(accepted, [
      [true, true],
      [true, true],
      [false, true],
      [false, false],
      [false, false],
    ])
  })

  it('entries are not passed on whole unless their bytes and their signature are right', async () => {
    const stated = { cache: 'app', space: 'protected', name: 'large', after: 'now', epoch: 2, headers: {} }
    const head: EntryHead = { ...stated, size: 5, digest: sha256('built'), writer: writerAt('filler') }
    const passed = async (signer: Machine, ...chunks: string[]) => {
      const signedHead = encodeSignedHead(signed(ENTRY_CONTEXT, head, keysOf(signer).privateKey))
      const stream = Readable.from([signedHead, ...chunks.map((chunk) => Buffer.from(chunk))])
      let text = ''
      try {
        for await (const chunk of entries.passOn(stream, head)) text += chunk
      } catch {
        text += ', then an error'
      }
      return text
    }
    assert.equal(await passed('filler', 'bui', 'lt'), 'built')
    assert.equal(await passed('filler', 'bui', 'ld'), 'bui, then an error')
    assert.equal(await passed('office', 'bui', 'lt'), ', then an error')
  })

  it('entries are dropped if another machine has signed them than the one that they name', async () => {
    assert.equal(await isAccepted('filler', { signer: 'office' }), false)
    assert.equal(await isAccepted('primary', { signer: 'filler' }), false)
  })

  it('entries are dropped if they are from an earlier cache with the same key, or from before a restore', async () => {
    assert.equal(await isAccepted('filler', { epoch: 1 }), false)
    assert.equal(await isAccepted('filler', { after: 'earlier' }), false)
  })

  it('entries are refused with other bytes than were signed, with fewer, and with a head that would add a header', async () => {
    await assert.rejects(isAccepted('filler', { body: 'other' }), /wrong bytes/)
    await assert.rejects(isAccepted('filler', { body: 'bui' }), /cut short/)
    await assert.rejects(isAccepted('filler', { headers: { 'set-cookie': 'a' } }), /malformed/)
    assert.equal(await entries.find('app', { space: 'protected', name: `gradle/${names - 3}` }), undefined)
  })
})

it('a removal stays in force when more removals follow than a cache remembers', () => {
  const removal = (id: number, name: string) => ({ id: String(id), of: 'token' as const, name, at: '', by: '' })
  let cache = withRemoval(CACHE, removal(0, 't'))
  const afterwards = newestRemoval(cache)
  for (let id = 1; id <= MOST_REMOVALS; id++) {
    cache = withRemoval(cache, removal(id, 'another'))
    assert.equal(isRemovedFrom(cache, writerAt('filler'), CACHE.since), true)
    assert.equal(isRemovedFrom(cache, writerAt('filler'), afterwards), false)
  }
  assert.equal(cache.removals.length, MOST_REMOVALS)
})
