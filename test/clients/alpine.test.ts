/**
 * Packages that nfpm built and curl published, in hosted, remote and virtual repositories, at a node, and cut off. The real apk installs
 * them where it is on the PATH. Everywhere, tar and openssl verify the chain that apk verifies: key, index, package.
 */
import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { alpine } from '../../formats/alpine.js'
import { type ClientGuide, TOKEN } from '../../protocol/format/client-guide.js'
import { guidesOf } from '../../protocol/format/client-lines.js'
import { affected, imported, osv } from '../advisories/osv.js'
import { apkIndex, apkOf, apkStanza, gzipStreams, listedApks } from '../support/apk-package.js'
import { type TestFleet, testFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'
import { APK } from './apk.js'
import { built, missing, newHome, program, succeeds } from './client.js'
import { cutOff } from './nodes.js'

const NFPM = built('nfpm')
const skip =
  [NFPM, ...['curl', 'wget', 'tar', 'openssl'].map(program)].map((one) => missing(one).skip).find(Boolean) ?? false
const withApk = { skip: missing(APK).skip || (process.getuid?.() !== 0 && 'only root can install packages') }
const MAIN = 'v3.22/main'
const INDEX = `${MAIN}/x86_64/APKINDEX.tar.gz`

describe('Alpine repositories with real tools', { skip }, () => {
  let fleet: TestFleet
  let upstream: ScriptedUpstream
  let upstreamKey: string
  let token: string
  let workshop: string
  const base = (key: string, site = fleet.nodeUrls[0]) => `${site}/repository/${key}`
  const get = (url: string) => fetch(url, { headers: { authorization: `Bearer ${token}` } })
  const guides = (url: string, name = 'leaf'): ClientGuide[] =>
    guidesOf(alpine, { base: url, key: '', user: 'admin', isPublic: false, package: { name, version: '' } })
  const create = (key: string, more: object = {}) =>
    fleet.api('POST', '/api/v1/repositories', { key, format: 'alpine', ...more })

  /** Runs lines of the guide on a machine whose root is the folder. */
  function paste(home: string, lines = 'false'): Promise<string> {
    const apk = 'apk() { command apk --root "$HOME" --arch x86_64 "$@"; }'
    const script = lines.replaceAll('/etc/apk', `${home}/etc/apk`).replaceAll(TOKEN, '$CAIRN_TOKEN')
    return succeeds(program('sh'), ['-ec', `${apk}\n${script}`], { cwd: home, home, variables: { CAIRN_TOKEN: token } })
  }

  /** A new machine that trusts the upstream, as a stock image does, and has been pointed at the repository by the guide. */
  async function machine(url: string): Promise<string> {
    const home = await newHome(fleet.dir)
    await mkdir(join(home, 'etc/apk/keys'), { recursive: true })
    await writeFile(join(home, 'etc/apk/keys/upstream.rsa.pub'), upstreamKey)
    if (!withApk.skip) await paste(home, 'apk add --initdb')
    const isMirror = url.includes('/repository/far')
    if (isMirror) await writeFile(join(home, 'etc/apk/repositories'), `${upstream.url}former/alpine/${MAIN}\n`)
    await paste(home, guides(url)[isMirror ? 1 : 0]?.configure?.code)
    return home
  }

  /** Throws unless a key of the machine has signed its repository's index, and that has the checksum of the package. */
  async function verify(home: string, file: string): Promise<void> {
    await paste(
      home,
      `from=$(cat /etc/apk/repositories); curl -fsS -o index $from/x86_64/APKINDEX.tar.gz -o package $from/${file}.apk`,
    )
    const names = await paste(home, 'tar -xvzf index')
    const keys = await readdir(join(home, 'etc/apk/keys'))
    const [signature, bits, key] =
      [...names.matchAll(/^\.SIGN\.RSA(\d*)\.(.+)/gm)].find(([, , name = '']) => keys.includes(name)) ??
      assert.fail('UNTRUSTED')
    await writeFile(join(home, 'signed'), gzipStreams(await readFile(join(home, 'index')))[1] ?? '')
    await writeFile(join(home, 'control'), gzipStreams(await readFile(join(home, 'package'))).at(-2) ?? '')
    await paste(
      home,
      `openssl dgst -sha${bits || 1} -verify /etc/apk/keys/${key} -signature ${signature} signed
      grep -Fx "C:Q1$(openssl dgst -sha1 -binary control | openssl base64)" APKINDEX`,
    )
  }

  async function install(url: string, name: string): Promise<string> {
    const home = await machine(url)
    await paste(home, guides(url, name)[0]?.install?.code)
    return readFile(join(home, name), 'utf8')
  }

  before(async () => {
    upstream = await scriptedUpstream()
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    ;({ value: token } = (await fleet.api('POST', '/api/v1/auth/tokens', { name: 'apk' })) as { value: string })
    const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
    upstreamKey = publicKey.export({ type: 'spki', format: 'pem' }).toString()
    const drafts = [{ name: 'fern' }, { name: 'libreed', lines: ['origin = reed'] }]
    for (const directory of [`/${MAIN}/x86_64`, '/v3.21/main/x86_64']) {
      upstream.answer(
        `${directory}/APKINDEX.tar.gz`,
        bytes(
          apkIndex(
            drafts.map((one) => apkStanza(one)),
            privateKey,
          ),
        ),
      )
      for (const one of drafts) upstream.answer(`${directory}/${one.name}-1.0-r0.apk`, bytes(apkOf(one)))
    }
    await create('own')
    await create('far', { repo_type: 'remote', upstream_url: upstream.url, upstream_keys: upstreamKey })
    await create('all', { repo_type: 'virtual', members: ['own', 'far'] })
    // Generating RSA keys takes long on a busy machine.
    for (const key of ['own', 'all']) await until(async () => (await get(`${base(key)}/keys.txt`)).ok)
    workshop = await newHome(fleet.dir)
    await writeFile(join(workshop, 'builder.rsa'), privateKey.export({ type: 'pkcs1', format: 'pem' }))
    const signed = { apk: { signature: { key_file: 'builder.rsa', key_name: 'builder' } } }
    const recipes = {
      moss: { arch: 'all' },
      leaf: { arch: 'amd64', depends: ['moss>=1', 'fern'], provides: ['cmd:leaf=1.0'], ...signed },
    }
    for (const [name, more] of Object.entries(recipes)) {
      const about = {
        name,
        version: '1.0.0',
        release: '0',
        description: 'Grüße\nin two lines',
        maintainer: 'test@example.test',
        license: 'MIT',
      }
      await writeFile(join(workshop, name), `${name} by nfpm`)
      await writeFile(
        join(workshop, 'nfpm.yaml'),
        JSON.stringify({ ...about, ...more, contents: [{ src: name, dst: `/${name}` }] }),
      )
      await succeeds(NFPM, ['package', '--target', 'your-package.apk'], { cwd: workshop, home: workshop })
      assert.match(await paste(workshop, guides(base('own'))[0]?.publish?.code), /"sha256"/)
    }
    for (const [key, count] of Object.entries({ own: 2, far: 2, all: 4 }))
      await untilDespiteErrors(async () => (await listedApks(await get(`${base(key)}/${INDEX}`))).length === count)
  })
  after(() => Promise.all([fleet?.close(), upstream?.close()]))

  function clientsSucceed(where: string, site: () => string | undefined): void {
    it(`openssl verifies hosted, remote and virtual repositories ${where}`, async () => {
      const files = { own: 'noarch/moss-1.0.0-r0', far: 'x86_64/fern-1.0-r0', all: 'x86_64/leaf-1.0.0-r0' }
      for (const [key, file] of Object.entries(files)) await verify(await machine(base(key, site())), file)
    })
    it(`apk installs from hosted, remote and virtual repositories ${where}`, withApk, async () => {
      assert.equal(await install(base('own', site()), 'moss'), 'moss by nfpm')
      assert.equal(await install(base('far', site()), 'fern'), 'fern 1.0-r0\n')
      assert.equal(await install(base('all', site()), 'leaf'), 'leaf by nfpm')
    })
  }

  clientsSucceed('at the primary', () => fleet.primaryUrl)

  it('the stanza of a package is the one that apk index writes', withApk, async () => {
    const stanza = await paste(
      workshop,
      'apk index -q --allow-untrusted -o index.tgz your-package.apk >&2; tar -xzOf index.tgz APKINDEX',
    )
    assert.match(stanza, /^P:leaf$/m)
    assert.ok(gunzipSync(await (await get(`${base('own')}/${INDEX}`)).arrayBuffer()).includes(stanza), stanza)
  })

  it('apk accepts the index of a branch that has no package yet', withApk, async () => {
    const home = await machine(base('own'))
    const said = await paste(home, 'sed -i s#/v3.22/#/edge/# /etc/apk/repositories; apk update 2>&1')
    assert.match(said, /OK: 0 distinct packages/)
  })

  it('a virtual repository signs a branch that only the upstream has with its own key', async () => {
    const home = await machine(base('all'))
    await paste(home, 'rm /etc/apk/keys/upstream.rsa.pub; sed -i s#/v3.22/#/v3.21/# /etc/apk/repositories')
    await verify(home, 'x86_64/fern-1.0-r0')
    if (!withApk.skip) await paste(home, 'apk add -U fern')
  })

  it('machines with only the old or only the new key trust the index during a rotation', async () => {
    const url = base('own', fleet.primaryUrl)
    const old = await machine(url)
    const oldName = (await (await get(`${url}/keys.txt`)).text()).trim()
    const { fingerprint } = (await fleet.api('POST', '/api/v1/repositories/own/rotate-key', {})) as {
      fingerprint: string
    }
    assert.equal(await (await get(`${url}/keys.txt`)).text(), `cairn-${fingerprint}.rsa.pub\n${oldName}\n`)
    const fresh = await machine(url)
    await paste(fresh, `rm /etc/apk/keys/${oldName}`)
    for (const home of [old, fresh]) {
      await verify(home, 'noarch/moss-1.0.0-r0')
      if (!withApk.skip) await paste(home, 'apk add -U moss')
    }
    await fleet.settled()
  })

  it('a snapshot of a virtual repository has the key, and fetches packages that its index names', async () => {
    await fleet.api('POST', '/api/v1/repositories/all/snapshots', { name: 'frozen' })
    await verify(await machine(base('frozen', fleet.primaryUrl)), 'x86_64/libreed-1.0-r0')
  })

  it('upstream keys must be public RSA keys in PEM', async () => {
    for (const upstream_keys of [
      'no key',
      upstreamKey.slice(0, 99),
      upstreamKey + (await readFile(join(workshop, 'builder.rsa'), 'utf8')),
    ])
      await assert.rejects(fleet.api('PATCH', '/api/v1/repositories/far', { upstream_keys }), /400.*RSA key/)
  })

  it('a mirror stops serving an unsigned index as soon as it is given keys', async () => {
    upstream.answer(`/unsigned/${INDEX}`, bytes(apkIndex([apkStanza({ name: 'fern' })])))
    await create('late', { repo_type: 'remote', upstream_url: `${upstream.url}unsigned/` })
    const status = async () => (await get(`${base('late', fleet.primaryUrl)}/${INDEX}`)).status
    assert.equal(await status(), 200)
    await fleet.api('PATCH', '/api/v1/repositories/late', { upstream_keys: upstreamKey })
    assert.equal(await status(), 502)
  })

  it('an advisory blocks the packages of its origin only in the branch that it is about', async () => {
    const entries = [
      affected('Alpine:v3.21', 'reed', 'introduced:0 fixed:1.1-r0'),
      affected('Alpine:v3.22', 'reed', 'introduced:0 fixed:0.9-r0'),
    ]
    await imported(fleet, 'files', osv('MAL-0000-1', entries))
    const statusIn = async (branch: string) =>
      (await get(`${base('far', fleet.primaryUrl)}/${branch}/main/x86_64/libreed-1.0-r0.apk`)).status
    await until(async () => (await statusIn('v3.21')) === 403)
    assert.equal(await statusIn('v3.22'), 200)
    // A read at the primary waits for the builds that the advisory has caused.
    for (const key of ['own', 'all']) await listedApks(await get(`${base(key, fleet.primaryUrl)}/${INDEX}`))
    await fleet.settled()
  })

  clientsSucceed('at a node', () => fleet.nodeUrls[0])

  describe('without the primary', () => {
    before(() => cutOff(fleet))
    clientsSucceed('at a node that is cut off', () => fleet.nodeUrls[0])
  })
})
