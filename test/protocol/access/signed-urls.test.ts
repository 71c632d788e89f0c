import assert from 'node:assert/strict'
import { generateKeyPairSync, type KeyObject } from 'node:crypto'
import { beforeEach, describe, it } from 'node:test'
import type { NodeRecord } from '../../../protocol/contract/records/fleet.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { issueCertificate } from '../../../protocol/contract/trust/certificate.js'
import { rawPublicKey } from '../../../protocol/contract/trust/raw-key.js'
import { SignedUrls, type SignedUse, type UrlSigningKeys } from '../../../protocol/registry/access/signed-urls.js'
import { MemoryFleet, user } from '../../support/memory-fleet.js'

describe('signed URLs', () => {
  const logKey = generateKeyPairSync('ed25519')
  let fleet: MemoryFleet
  let ann: Principal
  let download: SignedUse
  let primary: SignedUrls

  const textOf = (key: KeyObject): string => Buffer.from(rawPublicKey(key)).toString('base64url')

  function machine(own: ReturnType<UrlSigningKeys['own']>): SignedUrls {
    const keys: UrlSigningKeys = {
      fleet: 'fleet',
      own: () => own,
      primary: () => [rawPublicKey(logKey.publicKey)],
      logTime: () => new Date(fleet.nowMs),
      nowMs: () => fleet.nowMs,
    }
    return new SignedUrls(keys, fleet.ledger.state, (record) => fleet.primary.members(record).map((one) => one.record))
  }

  async function node(id: string, more: Partial<NodeRecord> = {}): Promise<SignedUrls> {
    const { publicKey, privateKey } = generateKeyPairSync('ed25519')
    const described = { name: id, peer: id, repositories: ['*'] }
    const record = { ...described, id, publicKey: textOf(publicKey), revoked: false, createdAt: fleet.now(), ...more }
    await fleet.configure([{ kind: 'access', subject: 'node', id, record }])
    return machine({ key: privateKey, node: id })
  }

  /** The name of the user that a URL of the issuer stands for at the checker. */
  async function holder(issuer: SignedUrls, checker: SignedUrls, use = download): Promise<string | undefined> {
    return (await checker.principalOf(issuer.queryFor(ann, use), use))?.name
  }

  beforeEach(async () => {
    fleet = await MemoryFleet.open()
    ann = await fleet.gate.authenticate(`Bearer ${await fleet.token('ann', ['read'])}`)
    download = { method: 'GET', repository: await fleet.repository('files', 'generic'), path: 'a/b.zip' }
    primary = machine({ key: logKey.privateKey })
  })

  it('a signed URL stands for its user with the scopes of the token, at every machine', async () => {
    const machines = [primary, await node('oslo'), await node('lima')]
    for (const issuer of machines)
      for (const checker of machines)
        assert.deepEqual(await checker.principalOf(issuer.queryFor(ann, download), download), ann)
    assert.equal(primary.queryFor(fleet.gate.anonymous, download), '')
  })

  it('a signature is valid for one method, repository, path and user', async () => {
    const query = primary.queryFor(ann, download)
    const repository = await fleet.repository('other', 'generic')
    for (const other of [{ method: 'PUT' }, { repository }, { path: 'a/c.zip' }] as const)
      assert.equal(await primary.principalOf(query, { ...download, ...other }), undefined)
    const [bobs] = primary.queryFor({ name: 'bob', user: user('bob'), token: undefined }, download).split('.')
    for (const wrong of [`${bobs}.${query.split('.')[1]}`, query.slice(0, -4), `${bobs}`, 'cairn-signature=%.'])
      assert.equal(await primary.principalOf(wrong, download), undefined)
  })

  it('a URL expires after 15 minutes for a download, and after 12 hours for an upload', async () => {
    for (const [method, minutes] of [
      ['GET', 15],
      ['PUT', 720],
    ] as const) {
      const use = { ...download, method }
      const query = primary.queryFor(ann, use)
      fleet.nowMs += minutes * 60_000 - 1
      assert.ok(await primary.principalOf(query, use))
      fleet.nowMs += 1
      await assert.rejects(primary.principalOf(query, use), /has expired/)
    }
  })

  it('a URL that was signed while the clock was ahead ends with the correction', async () => {
    const aheadMs = 2 * 86_400_000
    fleet.nowMs += aheadMs
    const query = primary.queryFor({ ...ann, token: undefined }, download)
    assert.ok(await primary.principalOf(query, download))
    fleet.nowMs -= aheadMs
    await assert.rejects(primary.principalOf(query, download), /has expired/)
  })

  it('a signed URL ends when its token is revoked or expires', async () => {
    const { token } = ann
    assert.ok(token)
    for (const record of [{ ...token, expiresAt: new Date(fleet.nowMs).toISOString() }, null]) {
      await fleet.configure([{ kind: 'access', subject: 'token', id: token.id, record }])
      await assert.rejects(holder(primary, primary), /no longer valid/)
    }
  })

  it('a signed URL ends when its user is disabled, removed or created again', async () => {
    ann = { ...ann, token: undefined }
    assert.equal(await holder(primary, primary), 'ann')
    for (const record of [{ ...user('ann'), disabled: true }, null, { ...user('ann'), createdAt: fleet.now() }]) {
      await fleet.configure([{ kind: 'access', subject: 'user', id: 'ann', record }])
      await assert.rejects(holder(primary, primary), /no longer valid/)
    }
  })

  it('a new password ends the URLs that were signed with the old one, and no others', async () => {
    const withPassword = primary.queryFor({ ...ann, token: undefined }, download)
    const record = { ...user('ann'), passwordChanges: 1 }
    await fleet.configure([{ kind: 'access', subject: 'user', id: 'ann', record }])
    const oslo = await node('oslo')
    await assert.rejects(oslo.principalOf(withPassword, download), /no longer valid/)
    assert.equal(await holder(primary, oslo), 'ann')
    ann = { ...ann, user: record, token: undefined }
    assert.equal(await holder(primary, oslo), 'ann')
  })

  it("a node's signature counts elsewhere only for downloads of what the node may hold", async () => {
    const limited = await node('oslo', { repositories: ['files', 'all'] })
    const secret = await fleet.repository('secret', 'generic')
    const all = await fleet.repository('all', 'generic', { type: 'virtual', members: ['files', 'secret'] })
    assert.equal(await holder(limited, primary), 'ann')
    for (const other of [{ method: 'PUT' }, { repository: secret }, { repository: all }] as const)
      assert.equal(await holder(limited, primary, { ...download, ...other }), undefined)
    assert.equal(await holder(limited, limited, { ...download, repository: all }), 'ann')
    assert.equal(await holder(await node('lima', { revoked: true }), primary), undefined)
  })

  it('an ephemeral node proves the key of its URLs with a certificate of the primary', async () => {
    const sibling = await node('pods', { ephemeral: true, publicKey: '' })
    const { publicKey, privateKey: key } = generateKeyPairSync('ed25519')
    const pod = async (signer: KeyObject, sub: string): Promise<SignedUrls> => {
      const times = { iat: fleet.nowMs / 1000, exp: fleet.nowMs / 1000 + 60 }
      const claims = { fleet: 'fleet', sub, name: 'pod', peer: 'pod', repositories: ['*'], key: textOf(publicKey) }
      return machine({ key, node: 'pods', certificate: await issueCertificate(signer, { ...claims, ...times }) })
    }
    assert.equal(await holder(await pod(logKey.privateKey, 'pods'), sibling), 'ann')
    assert.equal(await holder(await pod(key, 'pods'), sibling), undefined)
    assert.equal(await holder(await pod(logKey.privateKey, 'others'), sibling), undefined)
  })
})
