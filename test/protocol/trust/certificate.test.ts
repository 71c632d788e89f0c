import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { test } from 'node:test'
import { CompactSign, SignJWT } from 'jose'
import {
  isExpired,
  issueCertificate,
  type NodeCertificate,
  verifyCertificate,
} from '../../../protocol/contract/trust/certificate.js'

const { privateKey, publicKey } = generateKeyPairSync('ed25519')
const keyring = { fleet: 'acme', keys: [publicKey] }
const iat = 1_800_000_000
const claims: NodeCertificate = {
  fleet: 'acme',
  sub: 'n1',
  name: 'berlin',
  peer: '12D3KooWx',
  repositories: ['npm-*'],
  iat,
  exp: iat + 3600,
}
const at = (seconds: number) => new Date((iat + seconds) * 1000)

async function signed(payload: unknown, header: object = {}): Promise<string> {
  return new CompactSign(Buffer.from(JSON.stringify(payload)))
    .setProtectedHeader({ alg: 'EdDSA', typ: 'cairn-node+jwt', ...header })
    .sign(privateKey)
}

test('a certificate can be issued and verified', async () => {
  assert.deepEqual(await verifyCertificate(await issueCertificate(privateKey, claims), keyring, at(10)), claims)
})

test('a certificate is accepted if any key of the keyring signed it', async () => {
  const older = generateKeyPairSync('ed25519').publicKey
  assert.equal(
    (
      await verifyCertificate(
        await issueCertificate(privateKey, claims),
        { fleet: 'acme', keys: [older, publicKey] },
        at(10),
      )
    ).sub,
    'n1',
  )
})

test('a certificate expires by the given time with a minute of leeway, and is valid before its issue', async () => {
  const text = await issueCertificate(privateKey, claims)
  await verifyCertificate(text, keyring, at(-100_000))
  await verifyCertificate(text, keyring, at(3659))
  await assert.rejects(verifyCertificate(text, keyring, at(3660)), /expired/)
  await assert.rejects(verifyCertificate(text, keyring, at(3600), 0), /expired/)
  assert.deepEqual([isExpired(claims, at(3659)), isExpired(claims, at(3660))], [false, true])
})

const refused: [string, () => Promise<string> | string][] = [
  ['nothing', () => ''],
  ['no token', () => 'x'],
  ['too much', () => 'a'.repeat(20_000)],
  ['another fleet', () => signed({ ...claims, fleet: 'other' })],
  ['another signer', () => issueCertificate(generateKeyPairSync('ed25519').privateKey, claims)],
  ['another type', () => signed(claims, { typ: 'JWT' })],
  ['no type', () => signed(claims, { typ: undefined })],
  [
    'claims that are no JSON',
    () =>
      new CompactSign(Buffer.from('{')).setProtectedHeader({ alg: 'EdDSA', typ: 'cairn-node+jwt' }).sign(privateKey),
  ],
  ['an end before the beginning', () => signed({ ...claims, exp: iat })],
  [
    'a shared secret',
    () => new SignJWT({ ...claims }).setProtectedHeader({ alg: 'HS256', typ: 'cairn-node+jwt' }).sign(Buffer.alloc(32)),
  ],
  [
    'no algorithm',
    () =>
      `${Buffer.from('{"alg":"none","typ":"cairn-node+jwt"}').toString('base64url')}.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.`,
  ],
  ...(['fleet', 'sub', 'name', 'peer', 'repositories', 'iat', 'exp'] as const).map(
    (claim): [string, () => Promise<string>] => [`no ${claim}`, () => signed({ ...claims, [claim]: undefined })],
  ),
]

for (const [what, make] of refused) {
  test(`a certificate with ${what} is refused`, async () => {
    await assert.rejects(verifyCertificate(await make(), keyring, at(10)), {
      kind: 'unauthenticated',
      code: 'certificate_refused',
    })
  })
}

test('a certificate with claims that no verifier accepts is not signed', async () => {
  for (const wrong of [{ exp: iat }, { sub: '' }, { repositories: [''] }, { iat: 0.5 }]) {
    await assert.rejects(issueCertificate(privateKey, { ...claims, ...wrong }), { kind: 'invalid' })
  }
  await assert.rejects(issueCertificate(privateKey, { ...claims, repositories: Array(500).fill('x'.repeat(100)) }), {
    kind: 'invalid',
  })
})
