/** Signatures of repositories, verified by the programs that clients use: gpgv, which apt brings along, and gpg. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, it } from 'node:test'
import { signedText } from '../../formats/text/clear-signed.js'
import { Keyring } from '../../primary/packages/openpgp/keyring.js'
import { parseKeys } from '../../primary/packages/openpgp/public-keys.js'
import { SigningKey, type StoredSigningKey } from '../../primary/packages/openpgp/signing-key.js'
import { isSignedBy } from '../../primary/packages/openpgp/verify.js'
import type { IndexSigner, SigningKeyType } from '../../protocol/format/index-set.js'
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
        assert.equal(isSignedBy(key, Buffer.from(TEXT), detached, 'binary'), i === k)
        assert.equal(isSignedBy(key, clear.content, clear.signatures, 'text'), i === k)
        assert.equal(isSignedBy(key, Buffer.from(`${TEXT}x`), detached, 'binary'), false)
      }
    }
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
