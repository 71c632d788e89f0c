/**
 * Real clients publish to real registries, which are imported and switched off. Cairn then answers on their ports, where the same clients
 * install and publish. The packages that were built for Gitea also fill plain web servers and a folder.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { basename, join } from 'node:path'
import { pipeline } from 'node:stream'
import { after, before, describe, it } from 'node:test'
import { SECRET_QUERIES } from '../../deploy/commands/import-secrets.js'
import { type Client, installed, missing, program } from '../clients/client.js'
import { type SigstoreServices, sigstoreServices } from '../releases/signature-services.js'
import { type TestFleet, untilDespiteErrors } from '../support/fleet.js'
import { importFolder, importingFleet, TestImport, type TestSource } from '../support/importing.js'
import { freePort } from '../support/ports.js'
import { artifactsOf, writeFiles } from './command.js'
import { BOSS, GITEA, startGitea } from './products/gitea.js'
import { notesOf } from './products/visitor.js'
import {
  CLIENTS,
  CONAN,
  dnfMachine,
  GEM,
  HELM,
  NUGET,
  nugetInstall,
  nugetProject,
  type RegistryLogin,
} from './real-sources/clients.js'
import { COSIGN, CRANE, ORAS, publishSignedImage, type SignedImage } from './real-sources/images.js'
import { type ClientMachine, GPG, openWorkshop, type Workshop } from './real-sources/workshop.js'

type ClientFormat = keyof typeof CLIENTS

const FORMATS = Object.keys(CLIENTS) as ClientFormat[]
const [DISTRIBUTION, SQLITE, PYTHON] = [program('docker-registry'), program('sqlite3'), program('python3')]
const [CREATEREPO, MODIFYREPO] = [program('createrepo_c'), program('modifyrepo_c')]
const CONAN_SERVER = installed('conan_server', '../../conan-server/bin/python')
const NEEDED = [
  GPG,
  COSIGN,
  CRANE,
  ORAS,
  DISTRIBUTION,
  SQLITE,
  PYTHON,
  CREATEREPO,
  ...FORMATS.flatMap((one) => CLIENTS[one].needs),
]
const UPDATES = `<updates><update type="security"><id>MOSS-1</id><pkglist><collection>
<package name="moss" version="1.0.0" release="1" epoch="0" arch="noarch"/></collection></pkglist></update></updates>`

const skip = [
  !GITEA.command && 'gitea is not installed; .ci/registries installs it',
  process.getuid?.() !== 0 && 'only root can install RPM packages',
  ...NEEDED.map((client) => missing(client).skip),
].find(Boolean)

describe('switching from real registries with real clients', { skip: skip ?? false }, () => {
  let fleet: TestFleet
  let shop: Workshop
  let sigstore: SigstoreServices
  let atGitea: (format: string) => RegistryLogin
  let giteaImage: SignedImage
  /** Machines that have cached Gitea's indexes. */
  let warm: { dnf: (line: string) => Promise<string>; nuget: ClientMachine }
  const packages = new Map<ClientFormat, string[]>()
  const closing: (() => unknown)[] = []

  before(async () => {
    fleet = await importingFleet()
    closing.push(() => fleet.close())
    ;[shop, sigstore] = [await openWorkshop(fleet.dir), await sigstoreServices()]
    closing.push(shop.close, () => sigstore.server.close())
    const gitea = await startGitea()
    closing.push(gitea.close)
    const { url, token } = gitea
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    const body = JSON.stringify({ username: 'Acme', visibility: 'private' })
    assert.ok((await fetch(`${url}api/v1/orgs`, { method: 'POST', headers, body })).ok)
    atGitea = (format) => ({
      url: format === 'oci' ? `${url}acme` : `${url}api/packages/Acme/${format}`,
      user: BOSS.username,
      token,
    })
    for (const format of FORMATS) packages.set(format, await CLIENTS[format].publish(shop, atGitea(format), '1.0.0'))
    giteaImage = await publishSignedImage(shop, sigstore, atGitea('oci'))
    warm = { dnf: await dnfMachine(shop, atGitea('rpm')), nuget: await nugetProject(shop, atGitea('nuget')) }
    await warm.dnf('makecache')
    await warm.nuget.run(NUGET, 'search moss -Source old')
    await importAll('gitea', { address: url, auth: { username: BOSS.username, password: token } })
    for (const query of SECRET_QUERIES.Gitea) {
      const file = await (await shop.machine()).run(
        SQLITE,
        '-csv -header -cmd',
        '.timeout 60000',
        gitea.database,
        query,
      )
      await fleet.api('POST', '/api/v1/imports/gitea/secrets', { file })
    }
    for (const format of FORMATS) {
      const address = atGitea(format).url + (format === 'nuget' ? '/index.json' : '')
      await importAll(`single-${format}`, { address, auth: { username: BOSS.username, password: token } })
    }
    await takeOver(gitea)
  })
  after(async () => {
    for (const close of closing.reverse()) await close()
  })

  it("each of Gitea's registries gives the same files by its format's own protocol", async () => {
    for (const format of FORMATS) {
      const [repository] = (await new TestImport(fleet, `single-${format}`).ended()).repositories
      await assertSameFiles(`${repository?.key}`, format)
    }
  })

  it("dnf installs with the index that it has cached from Gitea, and finds a key at Gitea's address", async () => {
    assert.match(await warm.dnf('install moss'), /Installed:\s+moss-1\.0\.0/)
    const key = await fetch(`${atGitea('rpm').url}/repository.key`, { headers: { authorization: fleet.admin } })
    assert.match(await key.text(), /BEGIN PGP PUBLIC KEY/)
  })

  it('nuget installs with the service index that it has cached from Gitea', async () => {
    assert.equal(await nugetInstall(warm.nuget), '1.0.0')
  })

  for (const format of FORMATS)
    it(`the client of ${format} installs and publishes with Gitea's address and token`, () =>
      installAndPublish(format, atGitea(format), `acme-${format}`))

  it('cosign, oras and helm find the signatures and referrers that Gitea had', () => giteaImage.check(atGitea('oci')))

  it('helm verifies a chart from a web server, and the plan asks whether it stays public', async () => {
    const server = await webServer('helm', '', ({ run }, url) => run(HELM, `repo index . --url ${url}`))
    assert.match(await importAll('charts', { address: server.url }), /Everybody can read it .*public: true/)
    const { url, user, token } = await takeOver(server)
    assert.equal((await fetch(`${url}/index.yaml`)).status, 401)
    const { run } = await shop.machine()
    await run(
      HELM,
      `pull moss --repo ${url} --username ${user} --password ${token} --verify --keyring ${shop.keys}/public.gpg`,
    )
    await installAndPublish('helm', { url, user, token }, 'helm-local')
  })

  it('dnf finds the signed package and the errata of a repository from createrepo_c', async () => {
    const server = await webServer('rpm', 'Packages', async ({ home, run }) => {
      await writeFiles(home, { 'updateinfo.xml': UPDATES })
      await run(CREATEREPO, '--general-compress-type=xz .')
      await run(MODIFYREPO, '--compress-type=xz updateinfo.xml repodata')
    })
    await importAll('yum', { address: server.url })
    const login = await takeOver(server)
    const dnf = await dnfMachine(shop, login)
    await dnf('install moss')
    assert.match(await dnf('updateinfo list --all'), /MOSS-1/)
    await CLIENTS.rpm.publish(shop, login, '2.0.0')
  })

  it('Bundler installs from what was the output of gem generate_index', async () => {
    const server = await webServer('rubygems', 'gems', ({ run }) => run(GEM, 'generate_index'))
    await importAll('gems', { address: server.url })
    await installAndPublish('rubygems', await takeOver(server), 'rubygems-local')
  })

  it('Conan keeps its remote when Cairn replaces conan_server', {
    skip: !CONAN_SERVER.command && 'conan_server is not installed; .ci/registries installs it',
  }, async () => {
    const port = await freePort()
    const [user, token] = ['builder', 'the-old-password']
    const settings = `jwt_secret: ${'j'.repeat(32)}\njwt_expire_minutes: 120\nssl_enabled: False\nport: ${port}\npublic_port:\nhost_name: 127.0.0.1\ndisk_storage_path: ./data`
    const rights = ['read', 'write'].map((action) => `[${action}_permissions]\n*/*@*/*: ${user}\n`).join('')
    const { home } = await shop.machine({
      'server.conf': `[server]\n${settings}\n${rights}[users]\n${user}: ${token}\n`,
    })
    // The program's own launcher listens on every interface.
    const launch = `from conans.server.launcher import ServerLauncher as L; L(server_dir="${home}").server.run(host="127.0.0.1")`
    const server = await serve(CONAN_SERVER, ['-c', launch], port)
    await CLIENTS.conan.publish(shop, { url: server.url, user, token }, '1.0.0')
    assert.doesNotMatch(
      await importAll('conan', { address: server.url, auth: { username: user, password: token } }),
      /Everybody can read/,
    )
    await installAndPublish('conan', await takeOver(server), 'conan-local')
  })

  it('a folder gives each repository the files that real clients have built', async () => {
    const folder = join(importFolder(fleet), 'built')
    const files = FORMATS.flatMap((format) =>
      format === 'nuget' || format === 'conan' ? [] : (packages.get(format) ?? []),
    )
    for (const file of files) await cp(file, join(folder, basename(file)))
    const { run } = await shop.machine({}, { CONAN_HOME: `${packages.get('conan')}` })
    await run(CONAN, `cache save moss/*:* --file ${folder}/moss.tgz`)
    await warm.nuget.run(NUGET, `add ${packages.get('nuget')} -Source ${folder}/feed`)
    assert.doesNotMatch(await importAll('built', { address: 'built' }), /belong to no repository/)
    for (const format of FORMATS) if (format !== 'conan') await assertSameFiles(`built-${format}`, format)
    // An archive of Conan's cache has the files unpacked.
    assert.equal(
      await CLIENTS.conan.install(shop, asAdministrator(`${fleet.primaryUrl}/repository/built-conan`)),
      '1.0.0',
    )
  })

  it("cosign, oras and helm find the signatures and referrers that Docker's registry had", async () => {
    const [port, { home }] = [await freePort(), await shop.machine()]
    const config = {
      version: 0.1,
      storage: { filesystem: { rootdirectory: home } },
      http: { addr: `127.0.0.1:${port}` },
    }
    await writeFiles(home, { 'registry.yml': JSON.stringify(config) })
    const server = await serve(DISTRIBUTION, ['serve', join(home, 'registry.yml')], port)
    const image = await publishSignedImage(shop, sigstore, { url: `${server.url}/team`, user: 'any', token: 'any' })
    assert.match(await importAll('images', { address: server.url }), /Everybody can read it/)
    await image.check(await takeOver(server))
  })

  /** Returns the notes of the plan. */
  async function importAll(name: string, source: TestSource): Promise<string> {
    const job = new TestImport(fleet, name)
    const status = await job.run(source)
    assert.deepEqual(await job.report(), [])
    return notesOf(status)
  }

  /** Compares with the first version that came from Gitea, which the format's client installs in another test. */
  async function assertSameFiles(key: string, format: ClientFormat): Promise<void> {
    const digests = (await artifactsOf(fleet, key)).map(({ digest }) => digest)
    const wanted = (await artifactsOf(fleet, `acme-${format}`)).filter(({ path }) => path.includes('1.0.0'))
    assert.ok(wanted.length > 0, format)
    for (const { path, digest } of wanted) assert.ok(digests.includes(digest), `${key} lacks ${path}`)
  }

  async function installAndPublish(format: ClientFormat, login: RegistryLogin, key: string): Promise<void> {
    assert.equal(await CLIENTS[format].install(shop, login), '1.0.0')
    await CLIENTS[format].publish(shop, login, '2.0.0')
    assert.ok((await artifactsOf(fleet, key)).some(({ path }) => path.includes('2.0.0')))
  }

  /** Serves the packages of a format in the folder `below`, with the indexes that `index` writes. */
  async function webServer(
    format: ClientFormat,
    below: string,
    index: (at: ClientMachine, url: string) => Promise<unknown>,
  ): Promise<OldServer> {
    const [at, port] = [await shop.machine(), await freePort()]
    for (const file of packages.get(format) ?? []) await cp(file, join(at.home, below, basename(file)))
    await index(at, `http://127.0.0.1:${port}`)
    return serve(PYTHON, ['-m', 'http.server', '--bind', '127.0.0.1', '--directory', at.home, `${port}`], port)
  }

  async function serve({ command }: Client, args: string[], port: number): Promise<OldServer> {
    const child = spawn(command?.[0] ?? '', args, { stdio: 'ignore', env: { PATH: process.env.PATH } })
    const ended = once(child, 'close')
    const server = { url: `http://127.0.0.1:${port}`, close: async () => child.kill('SIGKILL') && ended }
    closing.push(server.close)
    await untilDespiteErrors(async () => (await fetch(server.url, { method: 'HEAD' })).status > 0)
    return server
  }

  /** Ends a server, and forwards its port to Cairn. */
  async function takeOver({ url, close }: OldServer): Promise<RegistryLogin> {
    await close()
    const portOf = (address: string) => Number(new URL(address).port)
    const relay = createServer((client) =>
      pipeline(client, connect(portOf(fleet.primaryUrl), '127.0.0.1'), client, () => undefined),
    )
    await once(relay.listen(portOf(url), '127.0.0.1'), 'listening')
    closing.push(() => void relay.close())
    return asAdministrator(url)
  }

  function asAdministrator(url: string): RegistryLogin {
    return { url, user: 'admin', token: fleet.admin.slice('Bearer '.length) }
  }
})

interface OldServer {
  url: string
  close: () => Promise<unknown>
}
