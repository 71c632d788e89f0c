/** When a node replaces its certificate. */
import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { it } from 'node:test'
import type { NodeIdentity } from '../../node/membership/identity.js'
import { renewed } from '../../node/membership/renewal.js'
import { issueCertificate } from '../../protocol/contract/trust/certificate.js'

it('a node adopts a list of repositories that its certificate named before a heartbeat did', async () => {
  const { privateKey: key, publicKey } = generateKeyPairSync('ed25519')
  const claims = { fleet: 'f', sub: 'n', name: 'n', peer: 'p', repositories: ['second'], iat: 1000, exp: 9000 }
  const certificate = await issueCertificate(key, claims)
  const logKey = Buffer.alloc(32)
  const self: NodeIdentity = {
    ...{ node: 'n', name: 'n', fleet: 'f', seed: '', url: '', pin: '', key, publicKey: logKey },
    logKey: logKey.toString('base64url'),
    certificate,
    repositories: ['first'],
  }
  const parts = {
    link: { json: async () => ({ certificate }) },
    keyring: { fleet: 'f', keys: [publicKey] },
    logTime: () => new Date(2_000_000),
    logKey,
  }
  const next = await renewed(self, ['second'], parts)
  assert.deepEqual(next?.repositories, ['second'])
  assert.equal(await renewed(next, ['second'], parts), undefined)
})
