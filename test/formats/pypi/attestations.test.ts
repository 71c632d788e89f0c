/** Attestations (PEP 740): one from a real publisher, and variants of it with one part replaced. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { parseAttestations } from '../../../formats/pypi/attestations.js'
import { provenance } from '../../../formats/pypi/attested.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { attestationOf } from '../../support/attestation.js'
import { sdist, wheel } from '../../support/python-package.js'

/** Created by GitHub Actions and Sigstore when version 0.1.2 of rfc8785 was published, without the entries of the transparency log. */
const REAL = {
  version: 1,
  verification_material: {
    certificate: [
      'MIIC0zCCAlmgAwIBAgIUNa1+nVgkOX1xlssDyRyt0DZ6M5UwCgYIKoZIzj0EAwMwNzEVMBMGA1UEChMMc2lnc3RvcmUuZGV2MR4wHAYDVQQD',
      'ExVzaWdzdG9yZS1pbnRlcm1lZGlhdGUwHhcNMjQwNjA2MTgzOTA1WhcNMjQwNjA2MTg0OTA1WjAAMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcD',
      'QgAEyrm8stLQwPX/MdVS50NZ4gmXEPEh6kYlvhEo079Yk1lMMmMobwFvINC8Lc02kg+03BMscXbM/OKv3Fl1qH9PCKOCAXgwggF0MA4GA1Ud',
      'DwEB/wQEAwIHgDATBgNVHSUEDDAKBggrBgEFBQcDAzAdBgNVHQ4EFgQUn98gJQymjI+dFUDEea6CKbQngj4wHwYDVR0jBBgwFoAUcYYwphR8',
      'Ym/599b0BRp/X//rb6wwIwYDVR0RAQH/BBkwF4EVd2lsbGlhbUB5b3NzYXJpYW4ubmV0MCwGCisGAQQBg78wAQEEHmh0dHBzOi8vZ2l0aHVi',
      'LmNvbS9sb2dpbi9vYXV0aDAuBgorBgEEAYO/MAEIBCAMHmh0dHBzOi8vZ2l0aHViLmNvbS9sb2dpbi9vYXV0aDCBiQYKKwYBBAHWeQIEAgR7',
      'BHkAdwB1ACswvNxoiMni4dgmKV50H0g5MZYC8pwzy15DQP6yrIZ6AAABj+7Y7/YAAAQDAEYwRAIgTWyPyS2CKRm5ZUaTwngfBtrOJozwlIfO',
      'OfXHyyej0BQCIGCwmYVKhNS7JbUTFeDe90SWNlpwl5YAVDb/2GGFxGNCMAoGCCqGSM49BAMDA2gAMGUCMQCxIekmLNdhAS7HVo6CRgqVRht8',
      'RiFO6lbyGK4fDuEQOk/MPaBlRhsaUxwejf7jI2kCMCw5AOijMvqsXHjZYk7TfRH/079Zy0qEWjD9lurfPiTX9qSQKSiXORvxpk/DQsfTsg==',
    ].join(''),
    transparency_entries: [],
  },
  envelope: {
    statement: [
      'eyJfdHlwZSI6Imh0dHBzOi8vaW4tdG90by5pby9TdGF0ZW1lbnQvdjEiLCJzdWJqZWN0IjpbeyJuYW1lIjoicmZjODc4NS0wLjEuMi1weTMt',
      'bm9uZS1hbnkud2hsIiwiZGlnZXN0Ijp7InNoYTI1NiI6ImM0ZTkyZTllY2M4MjhiZWYyYWE3ZGJhMWRlOGFjOTgzNTExZjc1MzJhMGRmMTFj',
      'NzcwZDM5MDk5YTI1Y2YyMDEifX1dLCJwcmVkaWNhdGVUeXBlIjoiaHR0cHM6Ly9kb2NzLnB5cGkub3JnL2F0dGVzdGF0aW9ucy9wdWJsaXNo',
      'L3YxIiwicHJlZGljYXRlIjpudWxsfQ==',
    ].join(''),
    signature: [
      'MEUCIAvkRHFu+n2zs/4j+V3cM22DVZI1zqK4NjflzatEQMfgAiEAo6V3Z7tihOGkYiysF18xtZVqeOt3rdwVVb76mWp8DMc=',
    ].join(''),
  },
}
const FILE = 'rfc8785-0.1.2-py3-none-any.whl'
const DIGEST = 'c4e92e9ecc828bef2aa7dba1de8ac983511f7532a0df11c770d39099a25cf201'

function parse(attestation: object, file = FILE, digest = DIGEST): unknown {
  const stored = { digest: digest as Digest, size: 1, root: '', hashes: {} }
  return JSON.parse(parseAttestations(JSON.stringify([attestation]), file, stored, 'ann').toString())
}

describe('attestations of Python packages', () => {
  it('an attestation from a real publisher is accepted and served unchanged', () => {
    const publisher = { kind: 'Cairn', claims: { uploader: 'ann' } }
    assert.deepEqual(parse(REAL), { version: 1, attestation_bundles: [{ publisher, attestations: [REAL] }] })
  })

  it('its certificate tells who signed, and only for the file that it is about', async () => {
    const document = JSON.stringify(parse(REAL))
    const about = (digest: string) => ({
      package: 'rfc8785',
      version: '0.1.2',
      file: { path: `rfc8785/0.1.2/${FILE}`, digest: digest as Digest, size: 1, root: '', hashes: {} },
    })
    assert.deepEqual(await provenance.read(document, about(DIGEST)), {
      signer: 'william@yossarian.net',
      checked: 'signature',
    })
    assert.deepEqual(await provenance.read(document, about('0'.repeat(64))), { checked: 'nothing' })
  })

  it('a wheel may be named with its tags in another order, as older clients do', async () => {
    const upload = { ...wheel({ name: 'a', version: '1.0' }), file: 'a-1.0-py2.py3-none-any.whl' }
    const attestation = await attestationOf(upload)
    const { digest } = attestation
    assert.ok(parse(attestation.document, 'a-1.0-py3.py2-none-any.whl', digest))
  })

  const changed = (bytes: string): string => {
    const other = Buffer.from(bytes, 'base64')
    other[other.length - 1] = (other.at(-1) ?? 0) ^ 1
    return other.toString('base64')
  }
  const { envelope, verification_material: material } = REAL
  const bad: [string, () => object | Promise<object>, RegExp][] = [
    [
      'whose signature was changed',
      () => ({ ...REAL, envelope: { ...envelope, signature: changed(envelope.signature) } }),
      /must be signed/,
    ],
    ['without a signature', () => ({ ...REAL, envelope: { ...envelope, signature: '' } }), /must be signed/],
    [
      'with a certificate that is none',
      () => ({ ...REAL, verification_material: { ...material, certificate: 'AAAA' } }),
      /must hold a certificate/,
    ],
    [
      'with the certificate of somebody else',
      async () => ({
        ...REAL,
        verification_material: (await attestationOf(sdist({ name: 'a', version: '1.0' }))).document
          .verification_material,
      }),
      /must be signed/,
    ],
  ]
  for (const [how, make, sentence] of bad)
    it(`refuses an attestation ${how}`, async () => {
      const attestation = await make()
      assert.throws(() => parse(attestation), sentence)
    })

  it('refuses an attestation of another file or of other bytes', () => {
    assert.throws(() => parse(REAL, 'rfc8785-0.1.3-py3-none-any.whl'), /must be about/)
    assert.throws(() => parse(REAL, FILE, '0'.repeat(64)), /must be about/)
  })
})
