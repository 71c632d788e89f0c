import assert from 'node:assert/strict'
import { it } from 'node:test'
import { cachedEntitlement } from '../../../node/mesh/serving/entitlements.js'
import type { Digest, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { NodeCertificate } from '../../../protocol/contract/trust/certificate.js'

const DIGEST = 'a'.repeat(64) as Digest
const STORED: StoredBlob = { digest: DIGEST, size: 1, root: 'b'.repeat(64), hashes: {} }

it('a positive entitlement is cached until a record changes, and a negative one is checked each time', async () => {
  const certificate: NodeCertificate = {
    fleet: 'f',
    sub: 's',
    name: 'n',
    peer: 'p',
    repositories: ['*'],
    iat: 0,
    exp: 1,
  }
  const state = { number: 1, allowed: true, asked: 0 }
  const entitled = cachedEntitlement(
    () => {
      state.asked++
      return state.allowed ? STORED : undefined
    },
    () => state.number,
  )
  assert.equal(await entitled(certificate, 'one', DIGEST), STORED)
  assert.equal(await entitled(certificate, 'one', DIGEST), STORED)
  assert.equal(state.asked, 1)
  await entitled(certificate, 'two', DIGEST)
  assert.equal(state.asked, 2)
  await entitled({ ...certificate, repositories: ['two'] }, 'two', DIGEST)
  assert.equal(state.asked, 3)
  Object.assign(state, { number: 2, allowed: false })
  assert.equal(await entitled(certificate, 'one', DIGEST), undefined)
  state.allowed = true
  assert.equal(await entitled(certificate, 'one', DIGEST), STORED)
})
