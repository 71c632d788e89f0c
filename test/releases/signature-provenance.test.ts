/** Policies for the provenance of npm and Python packages, against Sigstore's mocks. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { fitsPattern, hasOpenName } from '../../primary/protection/signatures/pattern.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD } from '../support/fleet.js'
import { packed, publishDocument } from '../support/npm-package.js'
import { FORM_TYPE, sdist, type Upload, uploadForm, wheel } from '../support/python-package.js'
import { bytes, status } from '../support/upstream.js'
import { type SignedFleet, signedFleet } from './signature-fleet.js'
import {
  type BundleDraft,
  COMMIT,
  ISSUER,
  type SigstoreServices,
  SOURCE,
  sigstoreServices,
  WORKFLOW,
} from './signature-services.js'

type Bundle = Awaited<ReturnType<SigstoreServices['bundle']>>

const TEAM = { issuer: ISSUER, source: 'https://git.example/team/*', builder: `${SOURCE}/.ci/release.yml@refs/tags/v*` }
const POLICY = { signers: [TEAM] }
const hex = (algorithm: string, content: Buffer) => createHash(algorithm).update(content).digest('hex')
const json = (value: unknown) => bytes(Buffer.from(JSON.stringify(value)), { 'content-type': 'application/json' })

describe('patterns for sources and builders', () => {
  for (const [pattern, text, fits] of [
    ['https://git.example/team/app', 'https://git.example/team/app-evil', false],
    ['https://git.example/team/app', 'https://git.example/team/app/evil', false],
    ['https://git.example/team/*', 'https://git.example/team/app', true],
    ['https://git.example/team/*', 'https://git.example/team-evil/app', false],
    ['https://git.example/team/*', 'https://evil.example/https://git.example/team/app', false],
    ['https://git.example/team/app/*', WORKFLOW, true],
    ['https://git.example/team/*/ci.yml@main', 'https://git.example/team/app/evil.yml@x/ci.yml@main', false],
    ['https://*.corp.example/app', 'https://evil.example/.corp.example/app', false],
    ['*@corp.example', 'ann@corp.example', true],
    ['*@corp.example', 'ann@corp.example.evil.example', false],
  ] as const)
    it(`${pattern} ${fits ? 'matches' : 'does not match'} ${text}`, () =>
      assert.equal(fitsPattern(pattern, text), fits))

  it('a star may complete only a Git reference', () => {
    const open = [
      'https://git.example/team*',
      'https://git.example*',
      '*corp.example',
      'ann@corp.*',
      `${SOURCE}*@refs/tags/v1`,
    ]
    assert.deepEqual(open.filter(hasOpenName), open)
    assert.deepEqual(['*', '*@corp.example', TEAM.source, TEAM.builder].filter(hasOpenName), [])
  })
})

describe('provenance as policy', () => {
  let signed: SignedFleet
  let sigstore: SigstoreServices
  let other: SigstoreServices
  before(async () => {
    ;[signed, sigstore, other] = await Promise.all([signedFleet(), sigstoreServices(), sigstoreServices()])
    await signed.create('web', 'npm', POLICY)
  })
  after(() => Promise.allSettled([signed?.fleet.close(), sigstore?.server.close(), other?.server.close()]))

  const tarballOf = (name: string) => packed({ name, version: '1.0.0' })
  const provenanceOf = (name: string, draft: Partial<BundleDraft> = {}, by = sigstore) =>
    by.bundle({
      subject: { name: `pkg:npm/${name}@1.0.0`, digest: { sha512: hex('sha512', tarballOf(name)) } },
      ...draft,
    })
  const publish = (key: string, name: string, bundle?: object) => {
    const document = publishDocument({ name, version: '1.0.0' }, { tarball: tarballOf(name) })
    const data = JSON.stringify(bundle)
    if (bundle) document._attachments[`${name}-1.0.0.sigstore`] = { content_type: 'x', data, length: data.length }
    return signed.send('PUT', `${key}/${name}`, JSON.stringify(document), { 'content-type': 'application/json' })
  }
  const changed = async (change: (material: Bundle['verificationMaterial'], bundle: Bundle) => unknown) => {
    const bundle = await provenanceOf('bad')
    change(bundle.verificationMaterial, bundle)
    return bundle
  }

  it('a keyless publish without a trust root is refused with how to get one', async () => {
    assert.match(
      await publish('web', 'leaf', await provenanceOf('leaf')),
      /^403 .*none is pinned.*cosign trusted-root create.*TUF/,
    )
    assert.match(await signed.staged.admin.run('signatures show web'), /until a trust root is pinned/)
  })

  it('only a trusted_root.json that can verify something is pinned', async () => {
    const pin = (document: object) => signed.api('PUT', 'trust-root', document)
    const { trustRoot } = sigstore
    await assert.rejects(pin({ keys: [] }), /400.*no trusted_root.json/)
    await assert.rejects(pin({ mediaType: trustRoot.mediaType }), /400.*neither a certificate authority/)
    await assert.rejects(pin({ ...trustRoot, tlogs: [{ publicKey: { rawBytes: 'AAAA' } }] }), /400.*cannot be read/)
    await assert.rejects(pin({ ...trustRoot, more: 'x'.repeat(300_000) }), /413/)
    await writeFile(join(signed.fleet.dir, 'root.json'), JSON.stringify(trustRoot))
    assert.match(await signed.staged.admin.run('trust-root set root.json'), new RegExp(sigstore.url))
  })

  it('a version with good provenance gets in, and REST and its page say who built it', async () => {
    const bundle = await provenanceOf('leaf')
    assert.match(await publish('web', 'leaf', bundle), /^201/)
    const { state, files } = await signed.verdict('web', 'leaf', 'latest')
    const loggedAt = new Date(1000 * Number(bundle.verificationMaterial.tlogEntries[0]?.integratedTime)).toISOString()
    const [{ issuer, source, commit, builder, logged_at, is_provenance } = assert.fail()] = files
    assert.deepEqual(
      [state, issuer, source, commit, builder, logged_at, is_provenance],
      ['verified', ISSUER, SOURCE, COMMIT, WORKFLOW, loggedAt, true],
    )
    const page = await (await fetch(`${signed.fleet.primaryUrl}/browse/web/package/leaf`)).text()
    for (const words of ['>verified<', WORKFLOW, COMMIT]) assert.ok(page.includes(words), words)
    assert.deepEqual(sigstore.server.asked, [])
  })

  const REFUSED: Record<string, [() => Promise<object | undefined>, RegExp]> = {
    'no provenance': [async () => undefined, /bad-1.0.0.tgz has no signature; publish it with .*--provenance/],
    'another source': [
      () => provenanceOf('bad', { source: 'https://git.example/team-evil/app' }),
      /does not trust .*team-evil/,
    ],
    'another workflow': [
      () => provenanceOf('bad', { workflow: `${SOURCE}/.ci/test.yml@refs/tags/v1` }),
      /does not trust .*test.yml/,
    ],
    'another issuer': [
      () => provenanceOf('bad', { issuer: `${ISSUER}.evil.example` }),
      /does not trust .*evil.example/,
    ],
    'another trust root': [() => provenanceOf('bad', {}, other), /not from an authority of the trust root/],
    'an expired certificate': [() => provenanceOf('bad', { lateMs: 3_600_000 }), /was not valid when it signed/],
    'a changed time in the log': [
      () =>
        changed(({ tlogEntries: [entry] }) =>
          Object.assign(entry ?? {}, { integratedTime: `${Number(entry?.integratedTime) + 1}` }),
        ),
      /transparency log/,
    ],
    'the log entry of another signature': [
      async () => {
        // The other entry is made second, so that its time lies within the validity of the certificate.
        const bundle = await provenanceOf('bad')
        const { tlogEntries } = (await provenanceOf('bad')).verificationMaterial
        return { ...bundle, verificationMaterial: { ...bundle.verificationMaterial, tlogEntries } }
      },
      /transparency log/,
    ],
    'no log entry': [() => provenanceOf('bad', { isTimestamped: true }), /transparency log is missing/],
    'an entry of Rekor v2 about other bytes': [
      () => provenanceOf('bad', { isTimestamped: true, hashedRecordOf: 'other bytes' }),
      /digest mismatch/,
    ],
    'a malformed certificate': [
      () => changed((material) => Object.assign(material, { certificate: { rawBytes: 'AAAA' } })),
      /malformed/,
    ],
    'a malformed log entry': [() => changed((material) => Object.assign(material, { tlogEntries: [7] })), /malformed/],
    'a bill of materials in its place': [
      () => provenanceOf('bad', { predicateType: 'https://spdx.dev/Document' }),
      /has no signature/,
    ],
  }
  for (const [what, [make, sentence]] of Object.entries(REFUSED))
    it(`npm is refused a publish with ${what}`, async () => {
      const reply = await publish('web', 'bad', await make())
      assert.match(reply, /^403 .*bad@1.0.0 is refused in web: signatures: /)
      assert.match(reply, sentence)
      assert.match(await signed.pull('web/bad'), /^404/)
    })

  it('the source in a statement counts only if the policy names the builder', async () => {
    const predicate = {
      buildDefinition: {
        resolvedDependencies: [{ uri: `git+${SOURCE}.git@refs/heads/main`, digest: { gitCommit: COMMIT } }],
      },
    }
    const bundle = await provenanceOf('claimed', { source: null, predicate })
    await signed.create('by-source', 'npm', { signers: [{ issuer: ISSUER, source: SOURCE }] })
    assert.match(await publish('by-source', 'claimed', bundle), /^403 .*does not trust/)
    assert.match(await publish('web', 'claimed', bundle), /^201/)
    assert.equal((await signed.verdict('web', 'claimed', '1.0.0')).files[0]?.source, SOURCE)
  })

  it('a policy is tried, reported and enforced from the command line', async () => {
    const { admin } = signed.staged
    await signed.create('old', 'npm')
    await publish('old', 'good', await provenanceOf('good'))
    await publish('old', 'bare')
    assert.equal((await signed.verdict('old', 'good', '1.0.0')).state, 'unchecked')
    const trust = `signatures trust old --issuer ${ISSUER} --source ${SOURCE}`
    assert.match(await admin.run(`${trust} --dry-run`), /bare +1.0.0 +missing.*\ngood +1.0.0 +verified/)
    assert.match(await admin.run('signatures show old'), /No signature is needed/)
    await admin.run(`${trust} --mode report`)
    assert.match(await publish('old', 'wrong', await provenanceOf('wrong', {}, other)), /^201/)
    assert.match(await admin.run('signatures verify old'), /1 verified, 1 without a signature, 1 failed/)
    assert.match(await admin.run('signatures list old --state failed'), /WHY\nwrong .*\n$/)
    assert.match(
      await admin.run('signatures set old --mode enforce --exempt free-*'),
      /New versions need a signature.*Except: free-\*/s,
    )
    assert.deepEqual(
      [await publish('old', 'late'), await publish('old', 'free-one')].map((one) => one.slice(0, 3)),
      ['403', '201'],
    )
    assert.equal(await signed.pull('old/bare/-/bare-1.0.0.tgz'), '200')
    await admin.run(`signatures trust old --issuer ${ISSUER} --builder ${WORKFLOW} --packages only-*`)
    await admin.run('signatures distrust old 1')
    assert.match(await publish('old', 'late', await provenanceOf('late')), /^403 .*no signer for late/)
    assert.match(await admin.refused('signatures distrust old 1'), /last signer/)
    await admin.run('signatures off old')
    assert.match(await publish('old', 'late'), /^201/)
    assert.deepEqual((await signed.settled('old')).items, [])
  })

  it('a policy that cannot work, or that anybody could meet, is refused', async () => {
    await signed.api('POST', 'repositories', { key: 'all', format: 'npm', repo_type: 'virtual' })
    await signed.create('crates', 'cargo')
    await signed.refusesPolicy('all', POLICY, /400.*is virtual/)
    await signed.refusesPolicy('crates', POLICY, /400.*verifies no signatures/)
    for (const [signer, sentence] of [
      [{ issuer: ISSUER }, /Anybody with an account/],
      [{ source: SOURCE }, /needs a key, or the issuer/],
      [{ issuer: ISSUER, source: 'https://git.example/team*' }, /anybody can register/],
      [{ key: 'words' }, /public key or a certificate in PEM/],
      [{ key: '-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----' }, /damaged/],
      [{ key: '-----BEGIN ENCRYPTED SIGSTORE PRIVATE KEY-----' }, /private key/],
    ] as const)
      await signed.refusesPolicy('web', { signers: [signer] }, sentence)
  })

  it('only administrators of a repository change its policy, also in the console', async () => {
    await signed.create('paged', 'npm')
    const [writer, keeper] = [
      await signed.staged.user('writer', { paged: ['read', 'write', 'delete'] }),
      await signed.staged.user('keeper', { paged: ['admin'] }),
    ]
    assert.match(
      await writer.refused(`signatures trust paged --issuer ${ISSUER} --source ${SOURCE}`),
      /No grant lets writer/,
    )
    for (const method of ['PUT', 'DELETE']) {
      const init = { method, headers: { authorization: `Bearer ${writer.token}` } }
      assert.equal(
        (await fetch(`${signed.fleet.primaryUrl}/api/v1/repositories/paged/signature-policy`, init)).status,
        403,
      )
    }
    assert.match(await keeper.refused('trust-root remove'), /administrator/)
    const session = await consoleSession(signed.fleet.primaryUrl, 'keeper', ADMIN_PASSWORD)
    const post = async (fields: Record<string, string>) =>
      (await session.post('/browse/paged/signatures', fields)).status
    assert.equal(await post({ do: 'create', issuer: ISSUER, source: `${SOURCE}/<b>`, mode: 'report' }), 303)
    assert.equal(await post({ do: 'create', issuer: ISSUER }), 400)
    await publish('paged', 'bare')
    assert.equal(await post({ do: 'mode', mode: 'enforce', provenance: 'yes', exempt: 'free' }), 303)
    assert.equal(await post({ do: 'verify' }), 303)
    await signed.settled('paged')
    const { text } = await session.get('/browse/paged/signatures')
    for (const words of ['New versions need provenance', 'except for free', '/&#60;b&#62;', '1 not signed'])
      assert.ok(text.includes(words), words)
    assert.equal(await post({ do: 'off', sure: 'yes' }), 303)
    assert.match(await publish('paged', 'late'), /^201/)
  })

  const attestationOf = async ({ file, bytes: content }: Upload, draft: Partial<BundleDraft> = {}) => {
    const subject = { name: file, digest: { sha256: hex('sha256', content) } }
    const { verificationMaterial: material, dsseEnvelope: envelope } = await sigstore.bundle({
      subject,
      predicateType: 'https://index.example/attestations/publish/v1',
      ...draft,
    })
    return {
      version: 1,
      verification_material: { certificate: material.certificate.rawBytes, transparency_entries: material.tlogEntries },
      envelope: { statement: envelope.payload, signature: envelope.signatures[0]?.sig },
    }
  }

  it('each distribution of a Python version needs its own attestation', async () => {
    await signed.create('wheels', 'pypi', { ...POLICY, needs_provenance: true })
    const upload = (file: Upload, attestation?: object) =>
      signed.send(
        'POST',
        'wheels/',
        uploadForm(file, { fields: { attestations: attestation && JSON.stringify([attestation]) } }),
        { 'content-type': FORM_TYPE },
      )
    const [built, sources] = [wheel({ name: 'leaf', version: '1.0' }), sdist({ name: 'leaf', version: '1.0' })]
    assert.match(await upload(built, await attestationOf(built)), /^20/)
    assert.match(await upload(sources), /^403 .*leaf-1.0.tar.gz has no provenance; upload it with/)
    assert.match(
      await upload(sources, await attestationOf(sources, { source: 'https://git.example/evil/app' })),
      /^403 .*does not trust/,
    )
    assert.match(await upload(sources, await attestationOf(sources)), /^20/)
    assert.deepEqual(
      (await signed.verdict('wheels', 'leaf', '1.0')).files.map(({ state }) => state),
      ['verified', 'verified'],
    )
  })

  it("a remote npm repository verifies the upstream's attestations, and holds a version until it has a good one", async () => {
    const upstream = other.server
    const attest = (name: string, ...bundles: object[]) =>
      upstream.answer(
        `/-/npm/v1/attestations/${name}@1.0.0`,
        json({ attestations: bundles.map((bundle) => ({ bundle })) }),
      )
    const tarball = (name: string) => `${name}/-/${name}-1.0.0.tgz`
    for (const name of ['good', 'late', 'renamed', 'swapped', 'huge', 'away']) {
      upstream.answer(
        `/${name}`,
        json({
          name,
          versions: { '1.0.0': { name, version: '1.0.0', dist: { tarball: upstream.url + tarball(name) } } },
        }),
      )
      upstream.answer(`/${tarball(name)}`, bytes(tarballOf(name)))
    }
    attest('good', { broken: true }, await provenanceOf('good'))
    attest(
      'renamed',
      await provenanceOf('renamed', {
        subject: { name: 'pkg:npm/good@1.0.0', digest: { sha512: hex('sha512', tarballOf('renamed')) } },
      }),
    )
    attest(
      'swapped',
      await provenanceOf('swapped', {
        subject: { name: 'pkg:npm/swapped@1.0.0', digest: { sha512: hex('sha512', tarballOf('good')) } },
      }),
    )
    attest('huge', { padding: 'x'.repeat(5_000_000) })
    upstream.answer('/-/npm/v1/attestations/away@1.0.0', status(418))
    await signed.create('world', 'npm', POLICY, upstream.url)
    const pull = (name: string) => signed.pull(`world/${tarball(name)}`)
    assert.equal(await pull('good'), '200')
    assert.match(await pull('renamed'), /^403 .*quarantined.*another name/)
    assert.match(await pull('swapped'), /^403 .*quarantined.*other bytes/)
    assert.match(await pull('late'), /^403 .*quarantined.*has no signature/)
    assert.match(await pull('huge'), /^502 .*more than/)
    assert.match(await pull('away'), /^502/)
    attest('late', await provenanceOf('late'))
    assert.match(
      await signed.staged.admin.run('signatures verify world'),
      /2 verified, 0 without a signature, 2 failed/,
    )
    assert.equal(await pull('late'), '200')
    assert.equal((await signed.verdict('world', 'good', '1.0.0')).files[0]?.commit, COMMIT)
    assert.equal(upstream.count('/-/npm/v1/attestations/good@1.0.0'), 1)
  })

  it('a release by a signature does not cover the unsigned files of a remote version', async () => {
    const upstream = other.server
    const [built, sources] = [wheel({ name: 'far', version: '1.0' }), sdist({ name: 'far', version: '1.0' })]
    const files = [built, sources].map(({ file, bytes: content }) => {
      upstream.answer(`/files/${file}`, bytes(content))
      return {
        filename: file,
        url: `/files/${file}`,
        hashes: { sha256: hex('sha256', content) },
        provenance: `${upstream.url}integrity/${file}`,
      }
    })
    const page = Buffer.from(JSON.stringify({ meta: { 'api-version': '1.3' }, name: 'far', files }))
    upstream.answer('/simple/far/', bytes(page, { 'content-type': 'application/vnd.pypi.simple.v1+json' }))
    await signed.create('index', 'pypi', POLICY, `${upstream.url}simple/`)
    assert.match(await signed.pull(`index/far/1.0/${built.file}`), /^403/)
    upstream.answer(
      `/integrity/${built.file}`,
      json({ version: 1, attestation_bundles: [{ attestations: [await attestationOf(built)] }] }),
    )
    await signed.staged.admin.run('signatures verify index')
    assert.equal(await signed.pull(`index/far/1.0/${built.file}`), '200')
    assert.match(await signed.pull(`index/far/1.0/${sources.file}`), /^403 .*far-1.0.tar.gz has no signature/)
  })

  it('another trust root changes the stored verdicts, and one without a log accepts timestamps', async () => {
    await signed.api('PUT', 'trust-root', { ...other.trustRoot, tlogs: [] })
    assert.deepEqual((await signed.settled('web')).counts, { verified: 0, missing: 0, failed: 2 })
    assert.equal(await signed.pull('web/leaf/-/leaf-1.0.0.tgz'), '200')
    assert.match(await publish('web', 'stamped', await provenanceOf('stamped', { isTimestamped: true }, other)), /^201/)
    assert.notEqual((await signed.verdict('web', 'stamped', '1.0.0')).files[0]?.logged_at, null)
  })

  it('provenance meets the condition of a stage', async () => {
    const { staged } = signed
    await staged.stages('p', ['npm'], '--provenance')
    await signed.setPolicy('npm-p1', { ...POLICY, mode: 'report' })
    await publish('npm-p1', 'built', await provenanceOf('built', { isTimestamped: true }, other))
    assert.match(await staged.admin.run('release promote npm-p1/built@1.0.0'), /Every version has verified provenance/)
  })

  it('the recipes for GitHub and GitLab fit the names in their certificates, and a refused one keeps its input', async () => {
    await signed.create('recipes', 'npm')
    const session = await consoleSession(signed.fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const trust = (fields: Record<string, string>) =>
      session.post('/browse/recipes/signatures', { do: 'create', ...fields })
    const refused = await trust({
      recipe: 'gitlab',
      site: 'https://git.example',
      project: 'team/app',
      reference: 'main',
    })
    assert.match(
      refused.text,
      /Write refs\/heads\/main for a branch.*value="https:\/\/git.example".*value="team\/app"/s,
    )
    const certified = [
      [
        { recipe: 'github', project: 'https://github.com/acme/*', reference: 'refs/tags/v*' },
        'https://token.actions.githubusercontent.com',
        'https://github.com/acme/shop',
        '/.github/workflows/release.yml@refs/tags/v1',
      ],
      [
        { recipe: 'gitlab', site: 'https://git.example/', project: 'team/app', reference: 'refs/heads/main' },
        'https://git.example',
        'https://git.example/team/app',
        '//.gitlab-ci.yml@refs/heads/main',
      ],
    ] as const
    for (const [fields, issuer, source, workflow] of certified) {
      assert.equal((await trust({ ...fields, mode: 'enforce' })).status, 303)
      const publishFrom = async (name: string, path: string) =>
        publish(
          'recipes',
          name,
          await provenanceOf(name, { issuer, source, workflow: source + path, isTimestamped: true }, other),
        )
      assert.match(await publishFrom(fields.recipe, workflow), /^201/)
      assert.match(await publishFrom('branch', workflow.replace(/@.*/, '@refs/heads/other')), /^403 .*does not trust/)
    }
  })

  it('an attestation in a log of Rekor v2 counts while the key of that log is valid', async () => {
    const publishLogged = async (name: string) =>
      publish('web', name, await provenanceOf(name, { isTimestamped: true, hashedRecordOf: 'signed bytes' }, other))
    const withLogValidFor = (validFor: object) => ({
      ...other.trustRoot,
      tlogs: other.trustRoot.tlogs.map((log) => ({ ...log, publicKey: { ...log.publicKey, validFor } })),
    })
    await signed.api('PUT', 'trust-root', other.trustRoot)
    assert.match(await publishLogged('tiled'), /^201/)
    await signed.api(
      'PUT',
      'trust-root',
      withLogValidFor({ start: '2000-01-01T00:00:00Z', end: '2001-01-01T00:00:00Z' }),
    )
    assert.match(await publishLogged('retired'), /^403 .*not from a log of the trust root/)
    const authorities = other.trustRoot.certificateAuthorities.map((one) => ({ ...one, validFor: undefined }))
    for (const undated of [withLogValidFor({}), { ...other.trustRoot, certificateAuthorities: authorities }])
      await assert.rejects(signed.api('PUT', 'trust-root', undated), /does not say since when/)
    await signed.api('PUT', 'trust-root', { ...other.trustRoot, tlogs: [] })
  })

  it('the policy and the trust root hold after a restart', async () => {
    await signed.fleet.stopPrimary()
    await signed.fleet.startPrimary()
    assert.match(await publish('web', 'later'), /^403/)
    assert.match(await publish('web', 'later', await provenanceOf('later', { isTimestamped: true }, other)), /^201/)
  })
})
