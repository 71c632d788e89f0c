/** The traps of Terraform's protocols. A comment with a thread names the public report about another registry that the test acts out. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { providerHash } from '../../../formats/terraform/archive.js'
import { readEntry } from '../../../formats/terraform/entry.js'
import { readHcl } from '../../../formats/terraform/hcl.js'
import { imports } from '../../../formats/terraform/imported.js'
import { lock } from '../../../formats/terraform/lock.js'
import { archiveSource } from '../../../formats/terraform/source.js'
import { terraform } from '../../../formats/terraform.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { parsePlatform } from '../../../protocol/format/lock-file.js'
import { fetchLockedFiles, findHeldFiles } from '../../../protocol/registry/lock-files/holding.js'
import { whyUnfitName } from '../../../protocol/registry/rules/unfit.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { inMemory } from '../../support/builds.js'
import { grant, MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { ORIGIN } from '../../support/request.js'
import { tgz } from '../../support/tar-writer.js'
import { jsonAnswer, moduleTgz, providerPath, providerZip, TerraformUpstream } from '../../support/terraform.js'
import { bytes, forbiddenUpstream, status } from '../../support/upstream.js'
import { zip } from '../../support/zip-writer.js'

const LINUX = 'linux_amd64'
const RULES = { cooldownDays: 0, cooldownExceptions: [], blocked: [], reservedNames: [], mergedNames: [] }

describe('Terraform repositories', () => {
  let fleet: MemoryFleet
  let upstream: TerraformUpstream
  let ann: Send
  let anonymous: Send
  const remote = (key: string, more: Partial<RepositoryRecord> = {}) =>
    fleet.repository(key, 'terraform', {
      type: 'remote',
      upstream: upstream.registry.url,
      settings: { registry_hosts: 'one.example' },
      ...more,
    })
  const get = (path: string) => ann(`/repository/${path}`)
  const put = async (path: string, body: Buffer) => (await ann(`/repository/${path}`, { method: 'PUT', body })).status
  const json = async (path: string) => {
    const reply = await get(path)
    const text = await reply.text()
    assert.equal(reply.status, 200, text)
    return JSON.parse(text)
  }
  const download = async (url: string) => Buffer.from(await (await anonymous(url)).arrayBuffer())
  const mirrored = async (key: string, name: string, host = 'one.example') =>
    (await json(`${key}/providers/${host}/${name}/1.0.0.json`)).archives[LINUX]

  before(async () => {
    ;[fleet, upstream] = [await MemoryFleet.open(), await TerraformUpstream.open()]
    ann = fleet.client('node', `Bearer ${await fleet.token('ann')}`)
    anonymous = fleet.client('node')
    await fleet.repository('own', 'terraform', { public: false, formerNames: ['acme'] })
    await remote('far')
    await put(`own${providerPath('acme/widget', '1.0.0', LINUX)}`, providerZip('acme/widget', LINUX))
    await put('own/acme/network/aws/1.0.0.tar.gz', moduleTgz())
    upstream.provider('big/cloud-core')
  })
  after(() => Promise.all([fleet.close(), upstream.close()]))

  // artifact-keeper/artifact-keeper#3588
  it("a private mirror's archive is served without a token, but only at its signed address", async () => {
    const { url } = await mirrored('own', 'acme/widget')
    assert.equal((await anonymous(url, { method: 'HEAD' })).status, 200)
    assert.equal((await anonymous(url.split('?')[0])).status, 401)
    assert.equal((await anonymous(url.replace(LINUX, 'plan9_arm'))).status, 401)
  })

  // artifact-keeper/artifact-keeper#2647
  it('a hosted provider is served at the addresses of both protocols', async () => {
    const { download_url } = await json('own/v1/providers/acme/widget/1.0.0/download/linux/amd64')
    for (const url of [download_url, (await mirrored('own', 'acme/widget')).url])
      assert.deepEqual(await download(url), providerZip('acme/widget', LINUX))
  })

  // artifact-keeper/artifact-keeper#1730, boring-registry/boring-registry#142
  it('a mirror tells the hashes of all platforms of a registry without fetching an archive', async () => {
    upstream.provider('big/lazy')
    const { archives } = await json('far/providers/one.example/big/lazy/1.0.0.json')
    assert.deepEqual(archives.plan9_arm.hashes, [`zh:${sha256(providerZip('big/lazy', 'plan9_arm'))}`])
    assert.ok(!upstream.forge.asked.some(({ path }) => path.startsWith('/big/lazy/1.0.0/Release')))
  })

  // davejab/nexus-repository-terraform#24
  it('a provider with a hyphen in its name comes from another host, under another file name', async () => {
    assert.deepEqual(
      await download((await mirrored('far', 'big/cloud-core')).url),
      providerZip('big/cloud-core', LINUX),
    )
  })

  // artifact-keeper/artifact-keeper#2094
  it("an upstream's signed addresses reach no client, and forbidden ones are not fetched", async (t) => {
    const told = await json('far/v1/providers/big/cloud-core/1.0.0/download/linux/amd64')
    const kept = await json(`far${providerPath('big/cloud-core', '1.0.0', LINUX).replace(/zip$/, 'json')}`)
    assert.doesNotMatch(JSON.stringify([told, kept]), /hush/)
    assert.deepEqual([...(await download(told.shasums_signature_url))], [0x89, 0xff])
    const forbidden = await forbiddenUpstream()
    t.after(() => forbidden.close())
    upstream.module('big/inner/aws', '1.0.0', `${forbidden.url}a.zip?ticket=hush`)
    const reply = await get('far/big/inner/aws/1.0.0.zip')
    assert.deepEqual([reply.ok, /hush/.test(await reply.text()), forbidden.asked], [false, false, []])
  })

  // boring-registry/boring-registry#256
  it('a private upstream gets its credentials, and the host of its archives does not', async () => {
    fleet.credentials.set((await remote('paid')).scope, 'Bearer paid')
    await download((await mirrored('paid', 'big/cloud-core')).url)
    const sent = [upstream.registry, upstream.forge].map(({ asked }) => asked.at(-1)?.headers.authorization)
    assert.deepEqual(sent, ['Bearer paid', undefined])
  })

  // hashicorp/terraform#31804, about Artifactory
  it('discovery offers providers as well as modules, and the namespace names the repository', async () => {
    const services = JSON.parse(await (await anonymous('/.well-known/terraform.json')).text())
    for (const url of [`${services['providers.v1']}acme/widget`, `${services['modules.v1']}own__acme/network/aws`]) {
      const location = (await anonymous(`${url}/versions`)).headers.get('location') ?? ''
      assert.deepEqual([(await ann(location)).status, (await anonymous(location)).status], [200, 401])
    }
  })

  // hashicorp/terraform#31950, about Artifactory
  it("Artifactory's mirror address and Nexus's upload paths work", async () => {
    assert.ok((await ann('/artifactory/api/terraform/own/providers/one.example/acme/widget/index.json')).ok)
    assert.equal(await put('own/v1/modules/acme/network/aws/1.0.0/any.tgz', moduleTgz()), 200)
    assert.equal(
      await put('own/v1/providers/acme/widget/1.0.0/download/linux/amd64/a.zip', providerZip('acme/widget', LINUX)),
      200,
    )
  })

  // terrakube-io/terrakube#774
  it('a prerelease that is tagged with a v is found as clients ask for it, whatever the case of its name', async () => {
    assert.equal(await put('own/Acme/Beta/aws/v1.0.0-beta.1.tgz', moduleTgz()), 201)
    upstream.module('big/beta/aws', 'v1.0.0-beta.1')
    for (const folder of ['own/v1/modules/ACME/beta/aws', 'far/v1/modules/Big/beta/aws']) {
      assert.deepEqual((await json(`${folder}/versions`)).modules, [{ versions: [{ version: '1.0.0-beta.1' }] }])
      await json(`${folder}/1.0.0-beta.1/download`)
    }
  })

  // go-gitea/gitea#38040
  it('a wrapping folder is left out, but a folder of submodules is not', async () => {
    for (const [folder, end] of [
      ['code-1', '0_packed.zip?'],
      ['modules', '0.zip?'],
    ]) {
      await put(`own/acme/${folder}/aws/1.0.0.zip`, zip([{ name: `${folder}/a/main.tf` }]))
      assert.ok((await json(`own/v1/modules/acme/${folder}/aws/1.0.0/download`)).location.includes(end))
    }
  })

  // jfrog/terraform-provider-artifactory#1027, about the public registry
  it('checksums that lack the archive are refused, and not kept once the upstream has mended them', async () => {
    upstream.provider('big/torn')
    upstream.forge.answer('/big/torn/1.0.0/SUMS', bytes(Buffer.from('')))
    assert.match(await (await get('far/providers/one.example/big/torn/1.0.0.json')).text(), /do not name its archive/)
    upstream.provider('big/torn')
    assert.equal((await mirrored('far', 'big/torn')).hashes.length, 1)
  })

  // davejab/nexus-repository-terraform#9
  it('the document of a version does not depend on the documents of all its platforms', async () => {
    upstream.provider('big/partial')
    upstream.registry.answer('/p/big/partial/1.0.0/download/plan9/arm', status(400))
    assert.equal((await mirrored('far', 'big/partial')).hashes.length, 1)
  })

  it('an archive with other bytes than the registry has announced is refused', async () => {
    upstream.provider('big/forged')
    upstream.forge.answer(`/big/forged/1.0.0/Release_v1.0.0_${LINUX}.zip?ticket=hush`, bytes(Buffer.from('other')))
    assert.equal((await anonymous((await mirrored('far', 'big/forged')).url)).status, 502)
  })

  it('a virtual mirror asks only the upstream of the host that the client names', async (t) => {
    const second = await TerraformUpstream.open()
    t.after(() => second.close())
    second.provider('big/cloud-core', undefined, 'rebuilt')
    await remote('second', { upstream: second.registry.url, settings: {} })
    await fleet.repository('both', 'terraform', { type: 'virtual', members: ['far', 'second'] })
    for (const key of ['second', 'both'])
      assert.equal((await get(`${key}/providers/other.example/big/cloud-core/index.json`)).status, 404)
    assert.equal(second.registry.asked.length, 0)
    const builds = [
      ['one.example', ''],
      [new URL(second.registry.url).host, 'rebuilt'],
    ]
    for (const [host, build] of [...builds, ...builds, ...builds]) {
      const { url } = await mirrored('both', 'big/cloud-core', host)
      assert.deepEqual(await download(url.split('?')[0]), providerZip('big/cloud-core', LINUX + build))
    }
  })

  it('blocked and young versions are neither listed nor served', async () => {
    upstream.provider('big/aged', { '1.0.0': '2020-01-01', '1.1.0': '2020-02-01', '2.0.0': '2025-12-31' })
    const blocked = [{ name: 'Big/aged', versions: '1.1.0', reason: 'broken' }]
    await remote('careful', { rules: { ...RULES, cooldownDays: 7, blocked } })
    assert.deepEqual(await json('careful/providers/one.example/big/aged/index.json'), { versions: { '1.0.0': {} } })
    assert.deepEqual(await download((await mirrored('careful', 'big/aged')).url), providerZip('big/aged', LINUX))
    for (const version of ['1.1.0', '2.0.0'])
      for (const path of [`/providers/one.example/big/aged/${version}.json`, providerPath('big/aged', version)])
        assert.equal((await get(`careful${path}`)).status, 403, path)
  })

  it("a module ages from the registry's own date, which a long document tells", async () => {
    await remote('dated', { rules: { ...RULES, cooldownDays: 7 } })
    for (const [name, ageDays, wanted] of [
      ['big/dated/aws', 8, 200],
      ['big/fresh/aws', 1, 403],
    ] as const) {
      upstream.module(name)
      const published_at = new Date(fleet.nowMs - ageDays * 86_400_000).toISOString()
      upstream.registry.answer(
        `/v1/modules/${name}/1.0.0`,
        jsonAnswer({ description: 'x'.repeat(400_000), published_at }),
      )
      for (const path of [`v1/modules/${name}/versions`, `v1/modules/${name}/1.0.0/download`, `${name}/1.0.0.tar.gz`])
        assert.equal((await get(`dated/${path}`)).status, wanted, path)
    }
  })

  it('a module without a date at its forge waits from its first sighting', async () => {
    upstream.module('big/undated/aws')
    await remote('waiting', { rules: { ...RULES, cooldownDays: 7 } })
    assert.equal((await get('waiting/v1/modules/big/undated/aws/versions')).status, 403)
    fleet.nowMs += 8 * 86_400_000
    const { location } = await json('waiting/v1/modules/big/undated/aws/1.0.0/download')
    assert.ok(location.startsWith(`${ORIGIN}/repository/waiting/big/undated/aws/1.0.0.tar.gz?`))
  })

  it('a reader of one module gets its archive, and nothing about another module', async () => {
    await put('own/acme/network/gcp/1.0.0.tgz', moduleTgz())
    await fleet.configure([grant('bob', 'own', { path: 'acme/network/aws/', actions: ['read'] })])
    const bob = fleet.client('node', `Bearer ${await fleet.token('bob')}`)
    const { headers } = await bob('/repository/own/v1/modules/acme/network/aws/1.0.0/download')
    assert.deepEqual(await download(headers.get('x-terraform-get') ?? ''), moduleTgz())
    for (const path of [
      'acme/network/gcp/versions',
      'own__ACME/network/gcp/1.0.0/download',
      'acme/network/gcp/1.0.0/a.tar.gz',
    ])
      assert.equal((await bob(`/repository/own/v1/modules/${path}`)).status, 403, path)
  })

  it('an upstream never hears of a module that a private member has', async () => {
    await fleet.repository('mixed', 'terraform', { type: 'virtual', members: ['far', 'own'] })
    for (const path of [
      'v1/modules/Acme/network/aws/versions',
      'acme/network/aws/9.0.0.zip',
      'acme/network/aws/9.0.0.json',
    ])
      assert.equal((await anonymous(`/repository/mixed/${path}`)).ok, false, path)
    assert.ok(!upstream.registry.asked.some(({ path }) => /acme/i.test(path)))
  })

  it("a forge's refusal of a provider's archive is reported, and not remembered as absence", async () => {
    upstream.provider('big/limited')
    const { url } = await mirrored('far', 'big/limited')
    upstream.forge.answer(`/big/limited/1.0.0/Release_v1.0.0_${LINUX}.zip?ticket=hush`, status(403))
    assert.match(await (await anonymous(url)).text(), /answered 403/)
    upstream.provider('big/limited')
    assert.deepEqual(await download(url), providerZip('big/limited', LINUX))
  })

  it('after a rebuild, both protocols name the checksum of the archive that each platform gets', async () => {
    upstream.provider('big/rebuilt')
    await remote('rebuilt', { metadataTtlSeconds: 0 })
    await download((await mirrored('rebuilt', 'big/rebuilt')).url)
    upstream.provider('big/rebuilt', undefined, 'again')
    fleet.nowMs += 3_600_000
    for (const [platform, build] of Object.entries({ plan9_arm: 'again', [LINUX]: '' })) {
      const archive = providerZip('big/rebuilt', platform + build)
      const { archives } = await json('rebuilt/providers/one.example/big/rebuilt/1.0.0.json')
      const told = await json(`rebuilt/v1/providers/big/rebuilt/1.0.0/download/${platform.replace('_', '/')}`)
      assert.deepEqual([archives[platform].hashes, told.shasum], [[`zh:${sha256(archive)}`], sha256(archive)])
      assert.ok(String(await download(told.shasums_url)).includes(told.shasum))
      assert.deepEqual(await download(told.download_url), archive)
    }
  })

  it('the hashes of all platforms are told as OpenTofu 1.12 reads them, for own and for mirrored providers', async () => {
    const archive = providerZip('acme/widget', LINUX)
    const unpacked = await providerHash(inMemory(archive), 'acme/widget', AbortSignal.timeout(60_000))
    const packages = { [LINUX]: { hashes: [`zh:${sha256(archive)}`, unpacked], package_size: archive.length } }
    assert.deepEqual((await json('own/v1/providers/acme/widget/1.0.0/download/linux/amd64')).packages, packages)
    upstream.provider('big/hashed')
    const path = '/p/big/hashed/1.0.0/download/linux/amd64'
    const document = JSON.parse(await (await fetch(new URL(path, upstream.registry.url))).text())
    upstream.registry.answer(path, jsonAnswer({ ...document, packages }))
    assert.deepEqual((await json('far/v1/providers/big/hashed/1.0.0/download/linux/amd64')).packages, packages)
  })

  it('the only folder of a module stays if the archive was made of the folder above it', async () => {
    const archive = tgz([{ name: './', type: '5' }, { name: './vpc/main.tf' }])
    assert.equal(await put('own/acme/single/aws/1.0.0.tar.gz', archive), 201)
    assert.deepEqual(await download((await json('own/v1/modules/acme/single/aws/1.0.0/download')).location), archive)
  })

  it('a module is refused if its referrals never end, or if its list of checksums disagrees', async () => {
    upstream.module('big/circle/aws', '1.0.0', '/again')
    upstream.registry.answer('/again?terraform-get=1', status(200, { 'x-terraform-get': '/again' }))
    assert.match(await (await get('far/v1/modules/big/circle/aws/1.0.0/download')).text(), /cannot fetch/)
    upstream.module('big/summed/aws', '1.0.0', `${upstream.forge.url}team/code/archive/v1.tar.gz?checksum=file:SUMS`)
    upstream.forge.answer('/team/code/archive/SUMS', bytes(Buffer.from(`SHA256 (v1.tar.gz) = ${sha256('')}\n`)))
    assert.match(await (await get('far/v1/modules/big/summed/aws/1.0.0/download')).text(), /upstream_mismatch/)
  })

  it('a list without platforms still leads to the archives', async () => {
    upstream.provider('big/terse')
    upstream.registry.answer('/p/big/terse/versions', jsonAnswer({ versions: [{ version: '1.0.0' }] }))
    assert.deepEqual(await download((await mirrored('far', 'big/terse')).url), providerZip('big/terse', LINUX))
  })

  it('platforms that are published at once are all in the signed checksums', async () => {
    const platforms = Array.from({ length: 24 }, (_, i) => `linux_a${i}`)
    await Promise.all(
      platforms.map((one) => put(`own${providerPath('acme/many', '1.0.0', one)}`, providerZip('acme/many', one))),
    )
    const sums = await (await get('own/v1/providers/acme/many/1.0.0/download/linux/a0/SHA256SUMS')).text()
    assert.equal(sums.match(/\.zip\n/g)?.length, 24)
  })

  it('a repository that allows it replaces archives, and signs the new bytes', async () => {
    await fleet.repository('draft', 'terraform', { redeploy: true })
    for (const content of ['old', 'new'])
      assert.equal(await put(`draft${providerPath('a/b', '1.0.0', LINUX)}`, providerZip('a/b', content)), 201)
    const sums = await (await get('draft/v1/providers/a/b/1.0.0/download/linux/amd64/SHA256SUMS')).text()
    assert.equal(sums, `${sha256(providerZip('a/b', 'new'))}  terraform-provider-b_1.0.0_linux_amd64.zip\n`)
    await put('draft/a/b/c/1.0.0.tgz', moduleTgz())
    assert.equal(await put('draft/a/b/c/1.0.0.zip', zip([{ name: 'main.tf' }])), 201)
    assert.match((await json('draft/v1/modules/a/b/c/1.0.0/download')).location, /\.zip\?/)
  })

  it('a removed version of a module does not come back under the other ending, even when it is past restoring', async () => {
    const body = zip([{ name: 'main.tf' }])
    await put('own/acme/gone/aws/1.0.0.zip', body)
    await ann('/repository/own/acme/gone/aws/1.0.0.zip', { method: 'DELETE' })
    const { nowMs } = fleet
    fleet.nowMs += 400 * 86_400_000
    const refused = await put('own/acme/gone/aws/1.0.0.tar.gz', moduleTgz())
    fleet.nowMs = nowMs
    assert.equal(refused, 409)
    assert.equal(await put('own/acme/gone/aws/1.0.0.zip', body), 201)
  })

  it("a platform that the stored checksums lack has its hash, and only a lock file's foreign hash is missing", async () => {
    const [first, later] = [LINUX, 'plan9_arm'].map((platform) => sha256(providerZip('big/grown', platform)))
    const [manifest, foreign] = ['1'.repeat(64), '0'.repeat(64)]
    const repository = fleet.node.repository(await remote('growing'), fleet.gate.anonymous)
    upstream.provider('big/grown')
    const early = `${first}  Release_v1.0.0_${LINUX}.zip\n${manifest}  manifest.json\n`
    upstream.forge.answer('/big/grown/1.0.0/SUMS', bytes(Buffer.from(early)))
    await json('growing/v1/providers/big/grown/1.0.0/download/linux/amd64')
    upstream.provider('big/grown')
    const { archives } = await json('growing/providers/one.example/big/grown/1.0.0.json')
    assert.deepEqual(archives.plan9_arm.hashes, [`zh:${later}`])
    const sums = [first, later, manifest, foreign].map((hash) => `sha256:${hash}`)
    const files = await lock.find(repository, { package: 'big/grown', version: '1.0.0', files: [{ sums }] })
    assert.deepEqual(
      files?.filter(({ path }) => !path).map(({ name }) => name),
      [`zh:${foreign}`],
    )
    const unpacked = await providerHash(
      inMemory(providerZip('big/grown', LINUX)),
      'big/grown',
      AbortSignal.timeout(60_000),
    )
    const mixed = [`sha256:${later}`, unpacked, 'h1:surplus']
    const needed = await lock.find(repository, { package: 'big/grown', version: '1.0.0', files: [{ sums: mixed }] })
    assert.ok(needed?.some(({ path }) => path?.endsWith(`${LINUX}.zip`)))
    assert.ok(needed?.some(({ name, path }) => name === 'h1:surplus' && !path))
  })

  it('a lock file is prefetched for a node that is then cut off, and wrong hashes are noticed', async (t) => {
    upstream.provider('big/locked')
    const repository = fleet.node.repository(await remote('ahead'), fleet.gate.anonymous)
    const prefetch = async (hash: string, platform = '', inspect = fetchLockedFiles) => {
      const text = `provider "one.example/big/locked" {\n version = "1.0.0"\n hashes = [\n"${hash}", # why\n]\n}\n`
      const [locked = assert.fail()] = lock.files[0]?.read(text).locked ?? []
      const context = { repository, lock, platform: parsePlatform(platform), blobs: fleet.blobs, signal: t.signal }
      const { files, reason } = await inspect(context, locked)
      return reason ?? files[0]?.state ?? ''
    }
    assert.equal(await prefetch(`zh:${sha256(providerZip('big/locked', 'plan9_arm'))}`), 'held')
    assert.equal(await prefetch('h1:other', 'plan9/arm'), 'differs')
    assert.equal(await prefetch('h1:other', 'plan9/arm', findHeldFiles), 'differs')
    assert.equal(await prefetch('h1:other', 'plan9/mips'), 'missing')
    assert.equal(await prefetch('h1:other'), 'differs')
    fleet.cutOff = true
    t.after(() => {
      fleet.cutOff = false
    })
    const { archives } = await json('ahead/providers/one.example/big/locked/1.0.0.json')
    assert.deepEqual(await download(archives.plan9_arm.url), providerZip('big/locked', 'plan9_arm'))
    await json('ahead/v1/providers/big/locked/1.0.0/download/plan9/arm')
  })

  it('a lock file from the network mirror needs only the files that its client has requested', async () => {
    upstream.provider('big/netted')
    const record = await remote('netted')
    const { archives } = await json('netted/providers/one.example/big/netted/1.0.0.json')
    await download(archives.plan9_arm.url)
    const locked = { package: 'big/netted', version: '1.0.0', files: [{ sums: ['h1:any'] }] }
    const needed = await lock.find(fleet.primary.recorded(record), locked, parsePlatform('plan9/arm'))
    assert.equal(needed?.length, 2)
    for (const { path = '' } of needed) assert.ok(await fleet.ledger.state.file(record.scope, path), path)
  })

  it("a module's dependencies are read past templates and comments, and what was not read is noted", async () => {
    const main = `/* module "no" { */ locals { a = "\${join("}", ["x"])} $\${" }
      variable "b" {\n description = <<-EOT\n module "no" {\n EOT\n }
      terraform {\n required_providers {\n aws = { source = "Big/aws", version = "~> 5.0" }\n null = ">= 3"\n }\n }
      module "c" {\n source = "cairn.example/own__acme/network/aws//modules/part"\n version = "1.0.0" // why\n }
      resource "aws_vpc" "f" {}\n resource "terraform_data" "g" {}\n data "tls_certificate" "h" {}
      module "d" { source = "./d" }\n module "e" { source = "git::https://forge.example/e" }`
    await put(
      'own/acme/needy/aws/1.0.0.zip',
      zip([
        { name: 'main.tf', content: main },
        { name: 'torn.tf', content: 'a {' },
      ]),
    )
    const version = (await fleet.ledger.state.version('scope-of-own', 'acme/needy/aws', '1.0.0')) ?? assert.fail()
    assert.deepEqual(
      terraform.facts?.(version, undefined).dependencies?.map(({ name, range }) => `${name} ${range}`),
      ['hashicorp/null >= 3', 'big/aws ~> 5.0', 'acme/network/aws 1.0.0', 'hashicorp/tls '],
    )
    assert.match(readEntry(version.meta).gaps.join(), /no address of a registry.*torn\.tf.*not understood/)
  })
})

it('discovery leaves the root of a host to the generic or Terraform repository that has it', async (t) => {
  const fleet = await MemoryFleet.open()
  t.after(() => fleet.close())
  const ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  const read = async (name = 'terraform.json') => (await ann(`/.well-known/${name}`)).text()
  for (const hosts of [['*'], [new URL(ORIGIN).host]]) {
    await fleet.repository('root', 'generic', { hosts })
    for (const name of ['terraform.json', 'security.txt']) {
      await ann(`/repository/root/.well-known/${name}`, { method: 'PUT', body: name })
      assert.equal(await read(name), name)
    }
    await fleet.repository('root', 'terraform', { hosts })
    assert.ok((await read()).includes(`${ORIGIN}/v1/modules/`))
  }
  await fleet.repository('root', 'npm', { hosts: ['*'] })
  assert.match(await read(), /_terraform/)
})

it("a rule cannot name a Terraform package with its registry's host", () => {
  for (const name of ['one.example/big/widget', 'localhost:8080/acme/*'])
    assert.match(whyUnfitName(name, terraform) ?? '', /without the registry's host/)
  assert.equal(whyUnfitName('acme/*', terraform), undefined)
})

it('HCL that is cut short or nested without end is refused', () => {
  for (const text of ['a = "b', 'a = [', '}', '/*', 'a = <<B\n', '{'.repeat(100_000), '"${'.repeat(100_000)])
    assert.throws(() => readHcl(text), { kind: 'invalid' })
})

it('an import of Terraform files passes over checksums, and groups the layouts of others by package', () => {
  const file = 'terraform-provider-b_1.0.0_linux_amd64.zip'
  const paths = [
    `a/b/1.0.0/${file}`,
    `one.example/a/b/${file}`,
    'v1/modules/a/b/c/1.0.0/x.zip',
    'a/b/1.0.0/b_SHA256SUMS',
  ]
  assert.deepEqual(
    paths.map((path) => imports.place?.({ path })?.group),
    ['a/b', 'a/b', 'a/b/c', undefined],
  )
})

it("the source addresses of an upstream's modules lead to archives, or are refused", () => {
  const base = 'https://registry.example/m/download'
  for (const [address, url, folder] of [
    ['git::https://forge.example/a/b.git//sub?ref=v1', 'https://forge.example/a/b/archive/v1.tar.gz', '*/sub'],
    ['git::https://gitlab.example/a/b?ref=v1', 'https://gitlab.example/a/b/-/archive/v1/b.tar.gz', '*'],
    ['https://forge.example/tarball/v1//*?archive=tar.gz', 'https://forge.example/tarball/v1', '*'],
    ['./a.tgz?ticket=a%20b~', 'https://registry.example/m/a.tgz?ticket=a%20b~', ''],
  ] as const) {
    const { forge, ...source } = { forge: undefined, ...archiveSource(address, base) }
    assert.deepEqual(source, { url, folder, ending: 'tar.gz' })
    assert.equal(forge?.rawFiles, address.startsWith('git::') ? url.replace(/archive\/.*/, 'raw/v1/') : undefined)
  }
  for (const ending of ['tar.bz2', 'tar.tbz2', 'tbz2'])
    assert.equal({ compression: '', ...archiveSource(`./a.${ending}`, base) }.compression, 'bzip2')
  for (const address of [
    'git::ssh://git@forge.example/a',
    's3::https://a.example/b.zip',
    'file:///a.zip',
    './a?archive=rar',
    '',
  ])
    assert.throws(() => archiveSource(address, base), /cannot fetch/)
})
