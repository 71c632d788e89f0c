/** Signatures of repositories, verified by the programs that clients use: gpgv, which apt brings along, and gpg. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, it } from 'node:test'
import { signedText } from '../../formats/text/clear-signed.js'
import { Keyring } from '../../primary/packages/openpgp/keyring.js'
import { lapsingKeys } from '../../primary/packages/openpgp/lapsing-keys.js'
import { parseKeyExports, parseKeys } from '../../primary/packages/openpgp/public-keys.js'
import { packetsIn, unarmour } from '../../primary/packages/openpgp/read-packets.js'
import { whyUnsigned } from '../../primary/packages/openpgp/verify.js'
import type { IndexSigner } from '../../protocol/format/index-set.js'
import type { SigningKeyType } from '../../protocol/runtime/openpgp/key-material.js'
import { armour, packet } from '../../protocol/runtime/openpgp/packets.js'
import { SigningKey, type StoredSigningKey } from '../../protocol/runtime/openpgp/signing-key.js'
import { missing, program } from '../clients/client.js'

const AT = '2026-12-02T08:00:00.000Z'
const TEXT = 'Origin: Cairn \n- a dash\n\nSHA256:\n abc 1 x\t\n'

describe('the OpenPGP key of a repository', missing(program('gpgv')), () => {
  const folder = mkdtempSync(join(tmpdir(), 'cairn-openpgp-'))
  after(() => rmSync(folder, { recursive: true, force: true }))
  const file = (name: string, content: string | Uint8Array) => {
    writeFileSync(join(folder, name), content)
    return join(folder, name)
  }
  const verify = (key: IndexSigner, ...files: string[]) =>
    execFileSync('gpgv', ['--keyring', file('key.gpg', key.publicKeyBytes), ...files], { stdio: 'pipe' })

  it('makes signatures that gpgv accepts, for many keys', async () => {
    // Numbers with leading zeros are written differently, and each key or signature has one with a chance of 1 in 128.
    for (const type of [...Array<'ed25519'>(20).fill('ed25519'), 'rsa'] as const) {
      const key = await signerOf(type)
      verify(key, file('Release.gpg', key.sign(TEXT)), file('Release', TEXT))
      verify(key, file('InRelease', key.clearSign(TEXT)))
    }
  })

  it('makes signatures that do not fit another text', async () => {
    const key = await signerOf()
    const signature = file('Release.gpg', key.sign(TEXT))
    assert.throws(() => verify(key, signature, file('Release', `${TEXT}x`)), /BAD signature/)
    assert.throws(() => verify(key, file('InRelease', key.clearSign(TEXT).replace('abc', 'abd'))), /BAD signature/)
  })

  it('is the same key, with the same signatures, after it was stored and read', async () => {
    const stored = await keyOf()
    const [one, other] = [new Keyring([stored]).signer(AT), new Keyring([{ ...stored }]).signer(AT)]
    assert.equal(one.publicKey, other.publicKey)
    assert.equal(one.clearSign(TEXT), other.clearSign(TEXT))
  })

  it('a new key is trusted together with the one before, so that clients with either of them accept the signatures', async () => {
    const [old, fresh] = [await keyOf('rsa'), await keyOf()]
    const both = new Keyring([old, fresh])
    const signed = file('InRelease', both.signer(AT).clearSign(TEXT))
    const detached = [file('Release.gpg', both.signer(AT).sign(TEXT)), file('Release', TEXT)]
    verify(both.signer(AT), signed)
    verify(both.signer(AT), ...detached)
    for (const [i, key] of [old, fresh].entries())
      for (const files of [[signed], detached]) {
        const keyring = file('key.gpg', new Keyring([key]).signer(AT).publicKeyBytes)
        // The status is what apt and dnf read. The program itself fails for the other signature.
        const { stdout } = spawnSync('gpgv', ['--status-fd', '1', '--keyring', keyring, ...files], { encoding: 'utf8' })
        assert.match(stdout, new RegExp(`VALIDSIG ${both.fingerprints[i]}`, 'i'))
        assert.match(stdout, /NO_PUBKEY/)
      }
  })
})

describe('signatures of upstreams', missing(program('gpg')), () => {
  const home = mkdtempSync(join(tmpdir(), 'cairn-gnupg-'))
  const run = (args: string[], input?: string) =>
    execFileSync('gpg', ['--homedir', home, '--batch', '--passphrase', '', ...args], {
      ...(input === undefined ? {} : { input }),
      encoding: 'utf8',
      stdio: 'pipe',
    })
  after(() => {
    execFileSync('gpgconf', ['--homedir', home, '--kill', 'all'])
    rmSync(home, { recursive: true, force: true })
  })

  it('signatures are verified as gpg made them, with the trusted key only', () => {
    const names = ['ed25519', 'rsa2048']
    for (const name of names) run(['--quick-generate-key', name, name, 'sign', 'never'])
    const keys = names.map((name) => parseKeys(run(['--armor', '--export', name])))
    for (const [i, name] of names.entries()) {
      const detached = run(['--armor', '--local-user', name, '--detach-sign'], TEXT)
      const clear = signedText(Buffer.from(run(['--local-user', name, '--clear-sign'], TEXT)))
      assert.ok(clear)
      for (const [k, key] of keys.entries()) {
        assert.equal(whyUnsigned(key, Buffer.from(TEXT), detached, 'binary', 0) === undefined, i === k)
        assert.equal(whyUnsigned(key, clear.content, clear.signatures, 'text', 0) === undefined, i === k)
        assert.ok(whyUnsigned(key, Buffer.from(`${TEXT}x`), detached, 'binary', 0))
      }
    }
  })

  /** gpg with its clock at the start of a year. */
  const inYear = (year: number, args: string[], input?: string) =>
    run(['--faked-system-time', `${year}0101T000000!`, ...args], input)
  const exported = (name: string) => run(['--armor', '--export', name])
  /** Returns the fingerprint of a key that was made in 2020. */
  const generate = (name: string, usage: string, lasts: string) => {
    inYear(2020, ['--quick-generate-key', name, 'ed25519', usage, lasts])
    return parseKeys(exported(name))[0]?.owner.fingerprint ?? assert.fail()
  }
  const signedBy = (name: string, ...options: string[]) =>
    inYear(2020, ['--armor', '--local-user', name, ...options, '--detach-sign'], TEXT)
  const verdict = (keys: string, signature: string, year: number, updates: string[] = []) =>
    whyUnsigned(
      parseKeyExports([keys, ...updates]).get(keys) ?? [],
      Buffer.from(TEXT),
      signature,
      'binary',
      Date.UTC(year, 5),
    ) ?? 'good'

  it('an expired key does not count until a newer export extends it', () => {
    const fingerprint = generate('brief', 'sign', '366d')
    const [old, signature] = [exported('brief'), signedBy('brief')]
    assert.equal(verdict(old, signature, 2020), 'good')
    assert.match(verdict(old, signature, 2021), /^The key [0-9A-F]{16} expired on 2021-01-01$/)
    assert.deepEqual(lapsingKeys(parseKeys(old), Date.UTC(2020, 5)), [])
    assert.match(String(lapsingKeys(parseKeys(old), Date.UTC(2020, 11, 15))), /expires on 2021-01-01$/)
    assert.match(String(lapsingKeys(parseKeys(old), Date.UTC(2021, 5))), /expired on 2021-01-01$/)
    inYear(2021, ['--quick-set-expire', fingerprint, '3y'])
    for (const keys of [exported('brief') + old, old + exported('brief')])
      assert.equal(verdict(keys, signature, 2022), 'good')
    assert.match(verdict(exported('brief'), signature, 2025), /expired on 202[34]/)
  })

  it('an expired signature does not count', () => {
    generate('lasting', 'sign', 'never')
    const signature = signedBy('lasting', '--default-sig-expire', '366d')
    assert.equal(verdict(exported('lasting'), signature, 2020), 'good')
    assert.equal(verdict(exported('lasting'), signature, 2021), 'The signature expired on 2021-01-01')
  })

  it('a revoked key does not count, wherever the revocation stands, and neither do its subkeys', () => {
    const fingerprint = generate('stolen', 'cert', 'never')
    inYear(2020, ['--quick-add-key', fingerprint, 'ed25519', 'sign', 'never'])
    const [old, signature] = [exported('stolen'), signedBy('stolen')]
    const stored = readFileSync(join(home, 'openpgp-revocs.d', `${fingerprint}.rev`), 'utf8')
    const certificate = stored.replace(':-----BEGIN', '-----BEGIN')
    run(['--import'], certificate)
    assert.equal(verdict(old, signature, 2021), 'good')
    for (const keys of [exported('stolen'), old + exported('stolen'), old + certificate, certificate + old])
      assert.match(verdict(keys, signature, 2021), /is revoked$/)
    assert.match(verdict(old, signature, 2021, [exported('stolen')]), /is revoked$/)
  })

  it('a subkey does not count when it has expired, is revoked, or belongs to another key', () => {
    const fingerprint = generate('parent', 'cert', 'never')
    inYear(2020, ['--quick-add-key', fingerprint, 'ed25519', 'sign', '366d'])
    const [keys, signature] = [exported('parent'), signedBy('parent')]
    assert.equal(verdict(keys, signature, 2020), 'good')
    assert.match(verdict(keys, signature, 2021), /expired on 2021-01-01$/)
    generate('stranger', 'cert', 'never')
    const packets = (text: string) => [...packetsIn(unarmour(text, 'PUBLIC KEY BLOCK'))]
    const grafted = [...packets(exported('stranger')), ...packets(keys).slice(-2)]
    const block = armour('PUBLIC KEY BLOCK', Buffer.concat(grafted.map(({ tag, body }) => packet(tag, body))))
    assert.match(verdict(block, signature, 2020), /is not signed by its primary key$/)
    // The binding names a hash that nobody can compute, and the stranger as its issuer.
    const [own, other] = [fingerprint, parseKeys(exported('stranger'))[0]?.owner.fingerprint ?? '']
    const forged = Buffer.from(
      grafted.at(-1)?.body.toString('hex').replaceAll(own.toLowerCase(), other.toLowerCase()) ?? '',
      'hex',
    )
    forged[3] = 99
    const parts = grafted.map(({ tag, body }, at) => packet(tag, at === grafted.length - 1 ? forged : body))
    assert.match(
      verdict(armour('PUBLIC KEY BLOCK', Buffer.concat(parts)), signature, 2020),
      /is not signed by its primary key$/,
    )
    inYear(2020, ['--command-fd', '0', '--edit-key', fingerprint], 'key 1\nrevkey\ny\n0\n\ny\nsave\n')
    assert.match(verdict(exported('parent'), signature, 2020), /is revoked$/)
  })

  it('keys that are none are refused', () => {
    const block = (content: string) =>
      `-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n${content}\n-----END PGP PUBLIC KEY BLOCK-----`
    for (const text of ['', 'key', block(''), block('AAAA'), block('mgAAADME'), block('mf8=')])
      assert.throws(() => parseKeys(text), { code: 'openpgp_invalid' }, text)
  })
})

function keyOf(type?: SigningKeyType): Promise<StoredSigningKey> {
  return SigningKey.create('Cairn repository test', '2026-12-01T00:00:00.000Z', type)
}

async function signerOf(type?: SigningKeyType): Promise<IndexSigner> {
  return new Keyring([await keyOf(type)]).signer(AT)
}
