/** Policies for images: the real cosign with keys and with a Sigstore on loopback, and signatures in notation's formats. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { built, missing, newHome, succeeds } from '../clients/client.js'
import { untilDespiteErrors } from '../support/fleet.js'
import { digestOf, IMAGE, INDEX } from '../support/oci-registry.js'
import { openReceiver } from '../support/receiver.js'
import { type SignedFleet, signedFleet } from './signature-fleet.js'
import { type CertifiedKey, certified, coseEnvelope, jwsEnvelope, revocationList } from './signature-notary.js'
import { COMMIT, ISSUER, type SigstoreServices, SOURCE, sigstoreServices, WORKFLOW } from './signature-services.js'

const COSIGN = built('cosign')
const NOTARY = 'application/vnd.cncf.notary.signature'
const BUILDER = 'https://ci.example/runners/hosted'
const ACME = 'C=US, ST=WA, O=Acme'

interface Pushed {
  mediaType: string
  digest: string
  size: number
}

describe('signatures of images as policy', () => {
  let signed: SignedFleet
  let sigstore: SigstoreServices
  before(async () => {
    ;[signed, sigstore] = await Promise.all([signedFleet(1), sigstoreServices()])
    await signed.api('PUT', 'trust-root', sigstore.trustRoot)
  })
  after(() => Promise.allSettled([signed?.fleet.close(), sigstore?.server.close()]))

  /** `image`: the key of a repository and a name, such as 'keyed/app'. */
  const at = (image: string) => image.replace('/', '/v2/')
  const blob = async (image: string, mediaType: string, content: string | Buffer): Promise<Pushed> => {
    const digest = digestOf(Buffer.from(content))
    assert.match(await signed.send('POST', `${at(image)}/blobs/uploads/?digest=${digest}`, content), /^201/)
    return { mediaType, digest, size: Buffer.byteLength(content) }
  }
  const manifest = async (image: string, fields: object, tag?: string): Promise<Pushed> => {
    const mediaType = 'manifests' in fields ? INDEX : IMAGE
    const text = JSON.stringify({ schemaVersion: 2, mediaType, ...fields })
    const digest = digestOf(Buffer.from(text))
    assert.match(await signed.send('PUT', `${at(image)}/manifests/${tag ?? digest}`, text), /^201/)
    return { mediaType, digest, size: text.length }
  }
  const push = async (image: string, content: string, tag?: string, more: object = {}) => {
    const config = await blob(
      image,
      'application/vnd.oci.image.config.v1+json',
      JSON.stringify({ os: 'linux', architecture: 'amd64', author: content }),
    )
    return manifest(
      image,
      { config, layers: [await blob(image, 'application/vnd.oci.image.layer.v1.tar', content)], ...more },
      tag,
    )
  }
  const attach = async (
    image: string,
    subject: Pushed,
    artifactType: string,
    layerType: string,
    content: string | Buffer,
  ) =>
    manifest(image, {
      config: await blob(image, artifactType, '{}'),
      layers: [await blob(image, layerType, content)],
      subject,
    })
  const pull = (image: string, reference: string, url?: string) =>
    signed.pull(`${at(image)}/manifests/${reference}`, url)

  describe('with cosign', missing(COSIGN), () => {
    let home: string
    let key: string
    let token: string
    const cosign = (...args: string[]) =>
      succeeds(COSIGN, args, { cwd: home, home, variables: { COSIGN_PASSWORD: '', TUF_MIRROR: sigstore.url } })
    /** Every service is named, so that cosign asks none of its defaults. */
    const sign = (verb: string, image: string, how: string, url = signed.fleet.primaryUrl) => {
      const login = ['--registry-username', 'ci', '--registry-password', token]
      return cosign(
        verb,
        '--yes',
        '--trusted-root',
        'root.json',
        ...login,
        ...how.split(' '),
        `${new URL(url).host}/${image}`,
      )
    }
    const KEYED = '--signing-config none.json --key cosign.key'
    const oldScheme = () =>
      `--new-bundle-format=false --use-signing-config=false --rekor-url ${sigstore.url} --fulcio-url ${sigstore.url}`
    before(async () => {
      home = await newHome(signed.fleet.dir)
      const part = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url')
      const { mediaType } = sigstore.signingConfig
      const predicate = (source: string) => ({
        buildDefinition: {
          buildType: 'https://ci.example/build',
          externalParameters: {},
          resolvedDependencies: [{ uri: `git+${source}@refs/heads/main`, digest: { gitCommit: COMMIT } }],
        },
        runDetails: { builder: { id: BUILDER } },
      })
      const files = {
        root: sigstore.trustRoot,
        services: sigstore.signingConfig,
        none: { mediaType, rekorTlogConfig: {}, tsaConfig: {} },
        ours: predicate(SOURCE),
        theirs: predicate(`${SOURCE}-evil`),
      }
      for (const [name, content] of Object.entries(files))
        await writeFile(join(home, `${name}.json`), JSON.stringify(content))
      await writeFile(join(home, 'identity'), `${part({ alg: 'RS256' })}.${part({ iss: ISSUER, sub: WORKFLOW })}.AAAA`)
      for (const prefix of ['cosign', 'other']) await cosign('generate-key-pair', '--output-key-prefix', prefix)
      key = await readFile(join(home, 'cosign.pub'), 'utf8')
      ;({ token } = await signed.staged.user('ci', { '*': ['read', 'write'] }))
      await signed.create('keyed', 'oci', { signers: [{ key }] })
    })

    it('an image is held until it is signed with the trusted key, also through a node', async () => {
      const [node] = signed.fleet.nodeUrls
      const { digest, size } = await push('keyed/app', 'first', 'latest')
      assert.match(await pull('keyed/app', 'latest'), /^403 .*quarantined.*It has no signature; sign it by its digest/)
      assert.match(await signed.send('GET', `keyed/v2/app/blobs/${digestOf(Buffer.from('first'))}`), /^403/)
      await sign('sign', 'keyed/app:latest', KEYED.replace('cosign.key', 'other.key'))
      assert.match(await pull('keyed/app', digest), /^403 .*not made with a trusted key/)
      assert.equal((await signed.verdict('keyed', 'app', digest)).state, 'failed')
      await signed.staged.fleet.settled()
      assert.match(await pull('keyed/app', digest, node), /^403/)
      const probe = await fetch(`${node}/v2/keyed/app/manifests/latest`, {
        method: 'HEAD',
        headers: { authorization: `Bearer ${token}` },
      })
      assert.deepEqual(
        [probe.headers.get('docker-content-digest'), probe.headers.get('content-length')],
        [digest, String(size)],
      )
      await sign('sign', `keyed/app@${digest}`, KEYED, node)
      assert.equal(await pull('keyed/app', 'latest', node), '200')
      assert.equal(await signed.pull(`keyed/v2/app/blobs/${digestOf(Buffer.from('first'))}`), '200')
      assert.match((await signed.verdict('keyed', 'app', 'latest')).files[0]?.signer ?? '', /^key sha256:[0-9a-f]{64}$/)
    })

    it('a signature under the old tag releases an index with its images, and moves the tag', async () => {
      const parts = [await push('keyed/app', 'amd64'), await push('keyed/app', 'arm64')]
      const { digest } = await manifest('keyed/app', { manifests: parts }, 'latest')
      assert.notEqual(await signed.staged.imageState('keyed', 'app', 'latest'), digest)
      await sign(
        'sign',
        `keyed/app@${digest}`,
        `${oldScheme()} --key cosign.key --sign-container-identity host.example/keyed/other`,
      )
      assert.match(await pull('keyed/app', digest), /^403 .*another name/)
      await sign('sign', `keyed/app@${digest}`, `${oldScheme()} --key cosign.key`)
      assert.equal(await signed.staged.imageState('keyed', 'app', 'latest'), digest)
      for (const part of parts) assert.equal(await pull('keyed/app', part.digest), '200')
      assert.notEqual((await signed.verdict('keyed', 'app', digest)).files[0]?.logged_at, null)
    })

    it('a remote repository verifies the signatures of its upstream', async () => {
      await signed.create('mirror', 'oci', { signers: [{ key }] }, signed.fleet.primaryUrl)
      const { manifests } = JSON.parse((await signed.staged.get('keyed/v2/app/manifests/latest')).text)
      await signed.create('open', 'oci')
      const { digest } = await push('open/app', 'unsigned', 'one')
      assert.equal(await pull('mirror/keyed/app', 'latest'), '200')
      assert.equal(await pull('mirror/keyed/app', manifests[0].digest), '200')
      assert.match(await pull('mirror/open/app', 'one'), /^403 .*quarantined.*has no signature/)
      await sign('sign', `open/app@${digest}`, KEYED)
      await signed.staged.admin.run('signatures verify mirror')
      assert.equal(await pull('mirror/open/app', 'one'), '200')
    })

    it('keyless signatures count in both schemes, from the trusted workflow only', async () => {
      await signed.create('keyless', 'oci', { signers: [{ issuer: ISSUER, builder: `${SOURCE}/.ci/other.yml@*` }] })
      const images = [await push('keyless/app', 'new'), await push('keyless/app', 'old')]
      await sign('sign', `keyless/app@${images[0]?.digest}`, '--signing-config services.json --identity-token identity')
      await sign('sign', `keyless/app@${images[1]?.digest}`, `${oldScheme()} --identity-token identity`)
      for (const { digest } of images)
        assert.match(await pull('keyless/app', digest), /^403 .*does not trust .*release.yml/)
      await signed.setPolicy('keyless', { signers: [{ issuer: ISSUER, builder: `${SOURCE}/.ci/release.yml@*` }] })
      for (const { digest } of images) assert.equal(await pull('keyless/app', digest), '200')
    })

    it('provenance must be an attestation that names the source and the builder', async () => {
      await signed.create('built', 'oci', {
        needs_provenance: true,
        signers: [{ key, source: SOURCE, builder: BUILDER }],
      })
      for (const how of [KEYED, `${oldScheme()} --key cosign.key`]) {
        const { digest } = await push('built/app', how)
        const attest = (file: string) =>
          sign('attest', `built/app@${digest}`, `${how} --type slsaprovenance1 --predicate ${file}`)
        await attest('theirs.json')
        assert.match(await pull('built/app', digest), /^403 .*no good provenance.*app-evil/)
        await attest('ours.json')
        const [{ state, source, commit, builder } = assert.fail()] = (await signed.verdict('built', 'app', digest))
          .files
        assert.deepEqual(
          [await pull('built/app', digest), state, source, commit, builder],
          ['200', 'verified', SOURCE, COMMIT, BUILDER],
        )
      }
    })
  })

  describe("with notation's envelopes", () => {
    let authority: CertifiedKey
    let acme: CertifiedKey
    let policy: object
    const notate = async (image: string, subject: Pushed, envelope: string | Buffer) =>
      attach(
        image,
        subject,
        NOTARY,
        typeof envelope === 'string' ? 'application/jose+json' : 'application/cose',
        envelope,
      )
    before(async () => {
      authority = await certified('CN=Authority', { isAuthority: true })
      acme = await certified(`${ACME}, CN=build`, { by: authority })
      policy = { signers: [{ key: authority.pem, subject: `x509.subject: ${ACME}` }] }
      await signed.create('notary', 'oci', policy)
    })

    const ACCEPTED: Record<string, (digest: string) => Promise<string | Buffer>> = {
      'JWS with ECDSA': (digest) => jwsEnvelope(acme, digest),
      'JWS with RSA': async (digest) =>
        jwsEnvelope(await certified(ACME, { by: authority, algorithm: 'PS256' }), digest),
      COSE: async (digest) => coseEnvelope(acme, digest),
    }
    for (const [what, make] of Object.entries(ACCEPTED))
      it(`a signature in ${what} releases an image`, async () => {
        const image = await push('notary/app', what)
        await notate('notary/app', image, await make(image.digest))
        assert.equal(await pull('notary/app', image.digest), '200')
      })

    const by =
      (name: string, draft: () => Promise<Parameters<typeof certified>[1]> | Parameters<typeof certified>[1]) =>
      async (digest: string) =>
        jwsEnvelope(await certified(name, await draft()), digest)
    const REFUSED: Record<string, [(digest: string) => Promise<string | Buffer>, RegExp]> = {
      'another subject': [by(`${ACME} Evil`, () => ({ by: authority })), /does not trust .*Acme Evil/],
      'another authority of the same name': [
        by(ACME, async () => ({ by: await certified('CN=Authority', { isAuthority: true }) })),
        /not from a trusted authority/,
      ],
      'a chain with a trusted certificate that has not issued it': [
        by(ACME, async () => ({
          by: { ...(await certified('CN=Authority', { isAuthority: true })), chain: authority.chain },
        })),
        /no chain/,
      ],
      'a certificate that a signer has issued': [by(ACME, () => ({ by: acme })), /no chain/],
      'more authorities than the root allows': [
        by(ACME, async () => ({ by: await certified('CN=Below', { by: authority, isAuthority: true }) })),
        /no chain/,
      ],
      'an expired certificate': [by(ACME, () => ({ by: authority, isExpired: true })), /is only valid from/],
      'the certificate of a web server': [
        by(ACME, () => ({ by: authority, purpose: '1.3.6.1.5.5.7.3.1' })),
        /not meant for signing code/,
      ],
      'the key of another certificate': [
        async (digest) => jwsEnvelope({ ...authority, chain: acme.chain }, digest),
        /does not fit its content/,
      ],
      'an expiry in the past': [
        (digest) => jwsEnvelope(acme, digest, { 'io.cncf.notary.expiry': '2020-01-01T00:00:00Z' }),
        /has expired/,
      ],
      'an unknown critical header': [
        (digest) => jwsEnvelope(acme, digest, { 'io.cncf.notary.verificationPlugin': 'x' }),
        /critical header/,
      ],
      'the digest of another image': [() => jwsEnvelope(acme, digestOf(Buffer.from('other'))), /other bytes/],
      'a JWS without fields': [async () => '{}', /JWS envelope is malformed/],
      'a COSE envelope that ends early': [
        async (digest) => coseEnvelope(acme, digest).subarray(0, 300),
        /COSE envelope is malformed/,
      ],
      'a COSE header that occurs twice': [
        async (digest) => {
          const hex = coseEnvelope(acme, digest).toString('hex')
          return Buffer.from(hex.replace('a1182182', 'a2182180182182'), 'hex')
        },
        /COSE envelope is malformed/,
      ],
      'endlessly nested lists': [async () => Buffer.alloc(100_000, 0x81), /COSE envelope is malformed/],
      'an envelope of five megabytes': [async () => Buffer.alloc(5_000_000), /at most 4/],
    }
    for (const [what, [make, sentence]] of Object.entries(REFUSED))
      it(`an image stays held with ${what}`, async () => {
        const image = await push('notary/app', what)
        await notate('notary/app', image, await make(image.digest))
        assert.match(await pull('notary/app', image.digest), sentence)
      })

    it('a certificate in a list of revoked ones does not count, and others of its authority do', async () => {
      const stolen = await certified(ACME, { by: authority })
      const key = `${authority.pem}\n${await revocationList(authority, stolen)}`
      await signed.create('revoking', 'oci', {
        signers: [
          { key: authority.pem, subject: '*' },
          { key, subject: ACME },
        ],
      })
      for (const [signer, reply] of [
        [stolen, /is revoked/],
        [acme, /^200$/],
      ] as const) {
        const image = await push('revoking/app', signer.name)
        await notate('revoking/app', image, await jwsEnvelope(signer, image.digest))
        assert.match(await pull('revoking/app', image.digest), reply)
      }
    })

    it('a referrer needs no signature, unless it can be run or gets a tag', async () => {
      const image = await push('notary/tool', 'described')
      const bill = await attach(
        'notary/tool',
        image,
        'application/spdx+json',
        'application/spdx+json',
        '{"spdxVersion":"SPDX-2.3"}',
      )
      assert.equal(await pull('notary/tool', bill.digest), '200')
      const { text } = await signed.staged.get(`notary/v2/tool/manifests/${bill.digest}`)
      assert.match(await signed.send('PUT', 'notary/v2/tool/manifests/latest', text), /^403 .*has no signature/)
      const disguised = [
        await push('notary/tool', 'with a subject', undefined, { subject: image }),
        await push('notary/tool', 'under the tag of a signature', `${image.digest.replace(':', '-')}.sig`),
      ]
      for (const { digest } of disguised) assert.match(await pull('notary/tool', digest), /^403 .*quarantined/)
    })

    it('the verdict follows when a signature is deleted', async () => {
      const image = await push('notary/revised', 'signed once')
      const { digest } = await notate('notary/revised', image, await jwsEnvelope(acme, image.digest))
      const stateNow = async () => (await signed.verdict('notary', 'revised', image.digest)).state
      assert.equal(await stateNow(), 'verified')
      assert.match(await signed.send('DELETE', `notary/v2/revised/manifests/${digest}`), /^202/)
      assert.equal(await stateNow(), 'missing')
    })

    it('readers do not get a held manifest, even after a signer has', async () => {
      const { digest } = await push('notary/quiet', 'unsigned')
      const reader = await signed.staged.user('reader', { notary: ['read'] })
      assert.equal(await signed.staged.imageState('notary', 'quiet', digest), digest)
      assert.match(
        await signed.send('GET', `notary/v2/quiet/manifests/${digest}`, undefined, {
          authorization: `Bearer ${reader.token}`,
        }),
        /^403/,
      )
    })

    it('a signature that comes before its index releases the images that were pushed for it', async () => {
      const part = await push('notary/early', 'part')
      const fields = { manifests: [part] }
      const text = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: INDEX, ...fields }))
      await notate(
        'notary/early',
        { mediaType: INDEX, digest: digestOf(text), size: text.length },
        await jwsEnvelope(acme, digestOf(text)),
      )
      await manifest('notary/early', fields, 'latest')
      assert.deepEqual([await pull('notary/early', 'latest'), await pull('notary/early', part.digest)], ['200', '200'])
    })

    it('an image that a scanner has allowed is released when its signature arrives', async (t) => {
      const scanner = await openReceiver()
      t.after(() => scanner.close())
      scanner.answer = (response) => response.end('{"verdict":"allow"}')
      const { admin } = signed.staged
      await signed.create('scanned', 'oci', policy)
      await admin.run('repo update scanned --hold')
      await admin.run(`webhook create scanner --to ${scanner.url} --event version.published --plugin`)
      const image = await push('scanned/app', 'scanned')
      await untilDespiteErrors(async () => /in scanned: signatures: /.test(await pull('scanned/app', image.digest)))
      await admin.run('webhook delete scanner')
      await notate('scanned/app', image, await jwsEnvelope(acme, image.digest))
      assert.equal(await pull('scanned/app', image.digest), '200')
    })

    it('an enforced policy and leases exclude each other, since nodes verify nothing', async () => {
      const { admin } = signed.staged
      assert.match(await admin.refused('lease create notary a* --node node-1'), /signatures must agree/)
      await signed.create('leased', 'oci', { ...policy, mode: 'report' })
      await admin.run('lease create leased a* --node node-1')
      await signed.refusesPolicy('leased', policy, /409.*end lease/)
    })

    it('a promotion brings an index with its signature into a repository that demands one', async () => {
      await signed.staged.stages('up', ['oci'], '--signed')
      await signed.setPolicy('oci-up2', policy)
      const index = await manifest('oci-up1/app', { manifests: [await push('oci-up1/app', 'promoted')] }, 'one')
      assert.match(await signed.staged.admin.refused('release promote oci-up1/app:one'), /has no signature/)
      await notate('oci-up1/app', index, await jwsEnvelope(acme, index.digest))
      await signed.staged.admin.run('release promote oci-up1/app:one')
      assert.equal(await signed.staged.imageState('oci-up2', 'app', 'one'), index.digest)
      assert.deepEqual((await signed.settled('oci-up2')).counts, { verified: 2, missing: 0, failed: 0 })
    })
  })
})
