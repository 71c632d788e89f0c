/** Policies with OpenPGP keys, against what gpg, rpmsign and helm make. */
import assert from 'node:assert/strict'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { unsigned } from '../../formats/text/clear-signed.js'
import { built, missing, newHome, program, run, succeeds } from '../clients/client.js'
import { chart, chartForm, chartYaml, FORM } from '../support/chart.js'
import { debOf, uploadOf } from '../support/debian-package.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'
import { type SignedFleet, signedFleet } from './signature-fleet.js'

const [GPG, HELM, RPMBUILD, RPMSIGN] = [program('gpg'), built('helm'), program('rpmbuild'), program('rpmsign')]
/** The names of the keys, with their algorithms. The last one is not trusted. */
const KEYS = { ann: 'rsa2048', bob: 'ed25519', cay: 'nistp256', eve: 'rsa2048' }
const JAR = 'org/example/lib/1.0/lib-1.0.jar'
const POM = 'org/example/lib/1.0/lib-1.0.pom'
const PROJECT =
  '<project><modelVersion>4.0.0</modelVersion><groupId>org.example</groupId><artifactId>lib</artifactId><version>1.0</version></project>'

describe('OpenPGP keys as policy', missing(GPG), () => {
  let signed: SignedFleet
  let upstream: ScriptedUpstream
  let home: string
  let policy: { signers: { key: string }[] }
  const gpg = (...args: string[]) =>
    succeeds(GPG, ['--batch', '--yes', '--pinentry-mode', 'loopback', '--passphrase', '', ...args], { cwd: home, home })
  const sign = async (by: string, content: Uint8Array | string, ...how: string[]) => {
    await writeFile(join(home, 'content'), content)
    await gpg('--local-user', `${by}@keys.example`, '--output', 'signed', ...how, 'content')
    return readFile(join(home, 'signed'))
  }
  const detached = (by: string, content: string) => sign(by, content, '--armor', '--detach-sign')
  before(async () => {
    ;[signed, upstream] = await Promise.all([signedFleet(), scriptedUpstream()])
    home = await newHome(signed.fleet.dir)
    for (const [name, algorithm] of Object.entries(KEYS))
      await gpg('--quick-generate-key', `${name} <${name}@keys.example>`, algorithm, 'sign', 'never')
    policy = { signers: [{ key: await gpg('--armor', '--export', 'ann', 'bob', 'cay') }] }
  })
  after(async () => {
    await Promise.allSettled([run(program('gpgconf'), ['--kill', 'all'], { cwd: home, home }), upstream?.close()])
    await Promise.allSettled([signed?.fleet.close()])
  })

  it('a key that a later signer revokes no longer counts, and the policy warns of it', async () => {
    await gpg('--quick-generate-key', 'dan <dan@keys.example>', 'ed25519', 'sign', 'never')
    const [key, signature] = [await gpg('--armor', '--export', 'dan@'), await detached('dan', PROJECT)]
    await signed.create('revoked', 'maven', { signers: [{ key }] })
    await signed.send('PUT', `revoked/${POM}`, PROJECT)
    assert.equal(await signed.send('PUT', `revoked/${POM}.asc`, signature), '201 ')
    const [fingerprint] = /[0-9A-F]{40}/.exec(await gpg('--with-colons', '--fingerprint', 'dan@')) ?? []
    const certificate = await readFile(join(home, '.gnupg/openpgp-revocs.d', `${fingerprint}.rev`), 'utf8')
    const revoked = `${key}\n${certificate.replace(':-----BEGIN', '-----BEGIN')}`
    const { items } = await signed.setPolicy('revoked', { signers: [{ key }, { key: revoked }] })
    assert.match(`${items[0]?.state} ${items[0]?.sentence}`, /^failed .*is revoked/)
    for (const place of ['protection', 'doctor'])
      assert.match(JSON.stringify(await signed.api('GET', place)), /revoked: The OpenPGP key \w+ is revoked/)
    assert.match(await signed.staged.admin.run('signatures show revoked'), new RegExp(`key ${fingerprint} is revoked`))
  })

  it('a Maven version is held until each of its files has a good signature', async () => {
    await signed.create('jars', 'maven', policy)
    const put = (path: string, body: string | Buffer) => signed.send('PUT', `jars/${path}`, body)
    assert.match(await put(POM, PROJECT), /^201 .*quarantined.*lib-1.0.pom has no signature; deploy its .asc file/)
    assert.match(await put(JAR, 'classes'), /^201 .*quarantined/)
    assert.match(
      await put(`${POM}.asc`, await detached('bob', PROJECT)),
      /^201 .*quarantined.*lib-1.0.jar has no signature/,
    )
    for (const [signature, sentence] of [
      [await detached('eve', 'classes'), /The key [0-9A-F]{16} is not trusted/],
      [await detached('ann', 'other classes'), /about other bytes/],
      [await sign('ann', 'classes', '--armor', '--digest-algo', 'SHA1', '--detach-sign'), /needs SHA-256/],
      [(await sign('ann', 'classes', '--detach-sign')).subarray(0, 40), /incomplete/],
      [Buffer.from([0x88, 2, 4, 0]), /incomplete/],
      ['-----BEGIN PGP SIGNATURE-----\n'.repeat(2000), /no PGP signature/],
      ['-----BEGIN PGP SIGNATURE-----\n'.repeat(100_000), /more than 64 KiB/],
      ['x'.repeat(5_000_000), /at most 4/],
    ] as const) {
      const reply = await put(`${JAR}.asc`, signature)
      assert.match(reply, /^403 .*refused/)
      assert.match(reply, sentence)
    }
    assert.match(await signed.pull(`jars/${JAR}`), /^403/)
    assert.equal(await put(`${JAR}.asc`, await detached('cay', 'classes')), '201 ')
    assert.equal(await signed.pull(`jars/${JAR}`), '200')
    const { files } = await signed.verdict('jars', 'org.example:lib', '1.0')
    assert.deepEqual(files.map(({ signer }) => signer?.replace(/[0-9A-F]{40}/, '…')).sort(), [
      'bob <bob@keys.example> (…)',
      'cay <cay@keys.example> (…)',
    ])
  })

  it('the hold of a version ends with the policy, but not that of a reviewer', async () => {
    for (const key of ['plain', 'reviewed']) {
      await signed.create(key, 'maven', policy)
      if (key === 'reviewed') await signed.api('PATCH', 'repositories/reviewed', { hold_new_versions: true })
      await signed.send('PUT', `${key}/${POM}`, PROJECT)
      await signed.api('DELETE', `repositories/${key}/signature-policy`)
      await signed.settled(key)
    }
    assert.equal(await signed.pull(`plain/${POM}`), '200')
    assert.match(await signed.pull(`reviewed/${POM}`), /^403 .*every new version waits until it is approved\. See/)
  })

  it("a remote Maven repository verifies each file with the upstream's signature", async () => {
    const sources = JAR.replace('.jar', '-sources.jar')
    for (const [path, content] of Object.entries({ [POM]: PROJECT, [JAR]: 'classes', [sources]: 'sources' })) {
      upstream.answer(`/${path}`, bytes(Buffer.from(content)))
      upstream.answer(`/${path}.asc`, bytes(await detached(path === sources ? 'eve' : 'ann', content)))
    }
    await signed.create('central', 'maven', policy, upstream.url)
    for (const path of [POM, JAR, `${JAR}.asc`]) assert.equal(await signed.pull(`central/${path}`), '200')
    assert.deepEqual(
      (await signed.settled('central')).items.map(({ state, files }) => [state, files.length]),
      [['verified', 2]],
    )
    assert.match(await signed.pull(`central/${sources}`), /^403 .*sources.jar has no good signature/)
  })

  it('a Debian upload needs a signed .changes file that lists its packages', async () => {
    await signed.create('debs', 'debian', policy)
    const dput = async (name: string, changesOf: (text: Uint8Array) => Promise<Buffer>) => {
      let reply = ''
      for (const [file, content] of uploadOf(name))
        reply = await signed.send(
          'PUT',
          `debs/incoming/${file}`,
          file.endsWith('.changes') ? await changesOf(unsigned(content)) : content,
        )
      return reply
    }
    assert.match(
      await signed.send('PUT', 'debs/pool/stable/main/upload', debOf({ package: 'bare' })),
      /^403 .*no signature; upload it with dput/,
    )
    assert.match(await dput('hello', (text) => sign('eve', text, '--clear-sign')), /^403 .*is not trusted/)
    const edited = async (text: Uint8Array) =>
      Buffer.from(String(await sign('ann', text, '--clear-sign')).replace('Urgency: low', 'Urgency: high'))
    assert.match(await dput('hello', edited), /^403 .*about other bytes/)
    assert.match(await dput('hello', (text) => sign('ann', text, '--clear-sign')), /^201/)
    assert.deepEqual(
      (await signed.verdict('debs', 'hello', '1.0-1')).files.map(({ state }) => state),
      ['verified', 'verified'],
    )
    const foreign = debOf({ package: 'hello', version: '1.0-1', architecture: 'arm64' })
    assert.match(await signed.send('PUT', 'debs/pool/stable/main/upload', foreign), /^403 .*arm64.deb has no signature/)
    assert.match(await signed.send('DELETE', 'debs/pool/hello/1.0-1/hello_1.0-1.dsc'), /^204/)
    assert.equal((await signed.verdict('debs', 'hello', '1.0-1')).state, 'verified')
  })

  it('a mirror refuses an index whose key has expired, with that reason, and the doctor names the key', async () => {
    const longAgo = ['--faked-system-time', '20200101T000000!']
    await gpg(...longAgo, '--quick-generate-key', 'old <old@keys.example>', 'ed25519', 'sign', '366d')
    const release = `Codename: stable\nSHA256:\n ${'0'.repeat(64)} 1 main/source/Sources\n`
    upstream.answer('/dists/stable/InRelease', bytes(await sign('old', release, ...longAgo, '--clear-sign')))
    await signed.create('lapsed', 'debian', undefined, upstream.url)
    await signed.api('PATCH', 'repositories/lapsed', { upstream_keys: await gpg('--armor', '--export', 'old@') })
    assert.match(await signed.pull('lapsed/dists/stable/InRelease'), /^502 .*expired on 2021-01-01/)
    assert.match(JSON.stringify(await signed.api('GET', 'doctor')), /expired on 2021-01-01[^"]*update lapsed/)
  })

  it('a policy is refused where its keys could sign nothing', async () => {
    await signed.create('mirror', 'debian', undefined, upstream.url)
    await signed.create('web', 'npm')
    await signed.refusesPolicy('mirror', policy, /400.*upstream_keys/)
    await signed.refusesPolicy('web', policy, /400.*not with OpenPGP keys/)
    await signed.refusesPolicy('debs', { ...policy, needs_provenance: true }, /400.*is no provenance/)
  })

  it('an RPM package needs a signed header that covers its payload', missing(RPMSIGN), async () => {
    await writeFile(
      join(home, 'a.spec'),
      'Name: tool\nVersion: 1\nRelease: 1\nSummary: a\nLicense: MIT\nBuildArch: noarch\n%description\na\n%files\n',
    )
    await succeeds(RPMBUILD, ['-bb', '--define', `_topdir ${home}/rpm`, 'a.spec'], { cwd: home, home })
    const bare = await readFile(join(home, 'rpm/RPMS/noarch/tool-1-1.noarch.rpm'))
    const signedBy = async (name: string) => {
      await writeFile(join(home, 'a.rpm'), bare)
      const settings = [`_gpg_name ${name}@keys.example`, `__gpg ${GPG.command?.[0]}`].flatMap((one) => [
        '--define',
        one,
      ])
      await succeeds(RPMSIGN, [...settings, '--addsign', 'a.rpm'], { cwd: home, home })
      return readFile(join(home, 'a.rpm'))
    }
    await signed.create('rpms', 'rpm', policy)
    assert.match(await signed.send('PUT', 'rpms/upload', bare), /^403 .*no signature; sign it with/)
    assert.match(await signed.send('PUT', 'rpms/upload', await signedBy('eve')), /^403 .*is not trusted/)
    const good = await signedBy('ann')
    assert.match(await signed.send('PUT', 'rpms/upload', good), /^201/)
    assert.equal((await signed.settled('rpms')).counts.verified, 1)

    // An upload with another payload is refused as malformed, so only an upstream can bring one.
    await signed.create('far-rpms', 'rpm', policy, upstream.url)
    upstream.answer('/tool-1-1.noarch.rpm', bytes(await signedBy('bob')))
    upstream.answer('/changed/tool-1-1.noarch.rpm', bytes(Buffer.concat([good, Buffer.from('more')])))
    assert.equal(await signed.pull('far-rpms/tool-1-1.noarch.rpm'), '200')
    assert.match(await signed.pull('far-rpms/changed/tool-1-1.noarch.rpm'), /^403 .*payload with another digest/)
  })

  it('a chart is held until its provenance file arrives', missing(HELM), async () => {
    await gpg('--output', 'secret.gpg', '--export-secret-keys', 'ann', 'eve')
    const packaged = async (by: string, version: string) => {
      await mkdir(join(home, 'app'), { recursive: true })
      await writeFile(join(home, 'app/Chart.yaml'), chartYaml({ name: 'app', version, more: 'keywords:\n- one\n' }))
      await succeeds(HELM, ['package', 'app', '--sign', '--key', `${by}@keys.example`, '--keyring', 'secret.gpg'], {
        cwd: home,
        home,
      })
      const read = (suffix: string) => readFile(join(home, `app-${version}.tgz${suffix}`))
      return { chart: await read(''), prov: await read('.prov') }
    }
    const post = (files: Record<string, Buffer>) =>
      signed.send('POST', 'charts/api/charts', chartForm(files), { 'content-type': FORM })
    await signed.create('charts', 'helm', policy)
    assert.match(await post(await packaged('eve', '1.0.0')), /^403 .*is not trusted/)
    const late = await packaged('ann', '1.0.0')
    assert.match(await post({ chart: late.chart }), /^201 .*quarantined.*helm package --sign/)
    assert.match(await signed.pull('charts/charts/app-1.0.0.tgz'), /^403/)
    assert.match(await signed.send('POST', 'charts/api/prov', late.prov), /^201 \{/)
    assert.equal(await signed.pull('charts/charts/app-1.0.0.tgz'), '200')
    assert.equal((await signed.verdict('charts', 'app', '1.0.0')).state, 'verified')
    assert.deepEqual(await signed.api('GET', 'repositories/charts/held'), { items: [], next: null, total: 0 })

    const entries = {
      app: ['1.0.0', '2.0.0'].map((version) => ({
        apiVersion: 'v2',
        name: 'app',
        version,
        urls: [`app-${version}.tgz`],
      })),
    }
    upstream.answer('/index.yaml', bytes(Buffer.from(JSON.stringify({ apiVersion: 'v1', entries }))))
    upstream.answer('/app-1.0.0.tgz', bytes(late.chart))
    upstream.answer('/app-2.0.0.tgz', bytes(chart({ name: 'app', version: '2.0.0' })))
    for (const version of ['1.0.0', '2.0.0']) upstream.answer(`/app-${version}.tgz.prov`, bytes(late.prov))
    await signed.create('far-charts', 'helm', policy, upstream.url)
    assert.equal(await signed.pull('far-charts/app/app-1.0.0.tgz'), '200')
    assert.match(await signed.pull('far-charts/app/app-2.0.0.tgz'), /^403 .*is not about app-2.0.0.tgz/)
  })
})
