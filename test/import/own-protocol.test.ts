/** Imports from registries that list themselves by the protocol of their format. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { readdir, readFile, utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import type { ExportLine } from '../../protocol/stores/export/manifest.js'
import { built, type Client, missing, newHome, program, succeeds } from '../clients/client.js'
import { kitOf } from '../formats/kits.js'
import { about, CONFIG, digestOf, imageOf, indexOf } from '../formats/oci/images.js'
import { chart, provenance } from '../support/chart.js'
import { debOf, uploadOf } from '../support/debian-package.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, untilDespiteErrors } from '../support/fleet.js'
import { gemOf } from '../support/gem.js'
import { freePort } from '../support/ports.js'
import { wheel } from '../support/python-package.js'
import { Relay } from '../support/relay.js'
import { rpmPackage } from '../support/rpm-package.js'
import { bytes, scriptedUpstream } from '../support/upstream.js'
import { artifactsOf, cairn, download, importAll, serveFolder, untilListed, writeFiles } from './command.js'

const DISTRIBUTION = program('docker-registry')
const REPREPRO = program('reprepro')
const CREATEREPO = program('createrepo_c')
const HELM = built('helm')
const RUBY = program('ruby')
const DATE = new Date('2019-05-06T07:08:09.000Z')

describe("the import by a format's own protocol", () => {
  let fleet: TestFleet
  let files: Awaited<ReturnType<typeof serveFolder>>
  before(async () => {
    fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
    files = await serveFolder(at())
  })
  after(() => Promise.allSettled([files?.close(), fleet?.close()]))

  const at = (...path: string[]) => join(fleet.dir, 'primary', 'import', ...path)
  const served = (path: string) => new URL(`/${path}`, files.url).href
  const runIn = async (folder: string, client: Client, ...args: string[]) =>
    succeeds(client, args, { cwd: at(folder), home: await newHome(fleet.dir) })

  describe('from another Cairn that demands a password', () => {
    let other: TestFleet
    before(async () => {
      other = await testFleet()
    })
    after(() => other?.close())

    for (const { name: format, bareFiles } of formats.filter(({ inventory }) => inventory)) {
      const {
        script: { writes },
        imports: { listing = {} },
      } = kitOf(format)
      if (listing === 'tested apart') continue
      // People have published these files, as opposed to those that a registry makes of them.
      const isPublished = (path: string) =>
        listing.files?.test(path) ?? bareFiles?.endings.some((ending) => path.endsWith(ending))
      it(`brings the files of ${format} with their dates and yanks, one request at a time`, async () => {
        const key = `old-${format}`
        await other.api('POST', '/api/v1/repositories', { key, format, repo_type: 'local', is_public: true })
        const url = `${other.primaryUrl}/repository/${key}`
        const user = { name: 'admin', password: ADMIN_PASSWORD }
        const send = (to: string, init = {}) => fetch(to, init)
        for (const step of writes)
          await step.run({ writeTo: url, readFrom: url, send, authorization: other.admin, user })
        await other.api('PATCH', `/api/v1/repositories/${key}`, { is_public: false })
        const names = (listing.options ?? []).flatMap((option) => ['--option', option])
        const { plan } = await importAll(
          fleet,
          key,
          [url, '--user', 'admin', '--requests', '1', ...names],
          ADMIN_PASSWORD,
        )
        assert.match(plan ?? '', new RegExp(`kind: ${format}`))
        const contents = async (from: TestFleet) => {
          assert.equal((await cairn(from, ['export', key, key])).code, 0)
          const lines = (await readFile(join(from.dir, key, 'cairn-export.jsonl'), 'utf8')).trimEnd().split('\n')
          return lines
            .map((line): ExportLine => JSON.parse(line))
            .flatMap((line) =>
              line.kind === 'version'
                ? line.files
                    .filter(({ path }) => isPublished(path) && !path.includes('/uploads/'))
                    .map((file) =>
                      [file.path, file.sha256, line.published_at.slice(0, 19), line.withdrawn ?? 'usable'].join(),
                    )
                : [],
            )
            .sort()
        }
        const original = await contents(other)
        assert.ok(original.length > 0)
        assert.deepEqual(await contents(fleet), original)
      })
    }

    it('brings the images below a path with their referrers, by tokens', async () => {
      await other.api('POST', '/api/v1/repositories', { key: 'team', format: 'oci', repo_type: 'local' })
      const image = imageOf(['layer'])
      const signature = about(image, 'layer')
      const headers = { authorization: other.admin }
      await push(`${other.primaryUrl}/v2/team/app`, { '1.0': image, [digestOf(signature)]: signature }, headers)
      await importAll(fleet, 'team', [`${other.primaryUrl}/team`, '--user', 'admin'], ADMIN_PASSWORD)
      assert.match(await download(fleet, `team/v2/app/referrers/${digestOf(image)}`), new RegExp(digestOf(signature)))
    })
  })

  it('a round and a verification refuse an old address that leads to Cairn itself after the switch', async (t) => {
    const old = await scriptedUpstream((_, reply) => void reply.end('{"repositories":[]}'))
    const relay = await Relay.before(Number(new URL(old.url).port))
    t.after(() => Promise.all([relay.close(), old.close()]))
    await importAll(fleet, 'moved', [`http://127.0.0.1:${relay.port}/moved`, '--kind', 'oci'])
    relay.target = Number(new URL(fleet.primaryUrl).port)
    for (const command of ['round', 'verify']) {
      const { code, out, err } = await cairn(fleet, ['import', command, 'moved'])
      assert.notEqual(code, 0)
      assert.match(out + err, /leads to this registry/)
    }
  })

  it("brings tags, indexes and cosign's signatures from distribution, in pages", missing(DISTRIBUTION), async (t) => {
    const host = `127.0.0.1:${await freePort()}`
    const config = { version: 0.1, storage: { filesystem: { rootdirectory: at('registry') } }, http: { addr: host } }
    await writeFiles(at(), { 'registry.yml': JSON.stringify(config) })
    const registry = spawn(DISTRIBUTION.command?.[0] ?? '', ['serve', at('registry.yml')], { stdio: 'ignore' })
    t.after(() => registry.kill('SIGKILL'))
    await untilDespiteErrors(async () => (await fetch(`http://${host}/v2/`)).ok)
    const [a, b, signature] = ['a', 'b', 'signature'].map((note) => imageOf(['layer'], note)) as [
      string,
      string,
      string,
    ]
    const index = indexOf(a, b)
    const signed = `${digestOf(index).replace(':', '-')}.sig`
    await push(`http://${host}/v2/z/app`, { [digestOf(a)]: a, b, latest: index, '1.0': index, [signed]: signature })
    // The catalogue lists every folder that looks like an image, and a page has 100.
    const empty = Array.from({ length: 100 }, (_, i) => [
      `registry/docker/registry/v2/repositories/e${i}/_layers/x`,
      '',
    ])
    await writeFiles(at(), Object.fromEntries(empty))
    await importAll(fleet, 'distribution', [`http://${host}`])
    assert.deepEqual(JSON.parse(await download(fleet, 'oci-local/v2/z/app/tags/list')).tags, [
      '1.0',
      'b',
      'latest',
      signed,
    ])
    assert.equal(await download(fleet, 'oci-local/v2/z/app/manifests/latest'), index)
    assert.equal(await download(fleet, `oci-local/v2/z/app/manifests/${digestOf(a)}`), a)
  })

  it(
    'keeps the suites, components and sources of reprepro, from a server and from its folder',
    missing(REPREPRO),
    async () => {
      const suite = (name: string) => `Codename: ${name}\nArchitectures: amd64 source\nComponents: main extra\n`
      await writeFiles(at('incoming'), {
        'moss.deb': debOf({ package: 'moss' }),
        ...Object.fromEntries(uploadOf('fern')),
      })
      await writeFiles(at('apt'), { 'conf/distributions': `${suite('one')}\n${suite('two')}` })
      const include = (...args: string[]) =>
        runIn('apt', REPREPRO, '-S', 'misc', '-P', 'optional', '--ignore=brokensignatures', ...args)
      await include('-C', 'main', 'includedeb', 'one', at('incoming/moss.deb'))
      await include('-C', 'extra', 'includedeb', 'two', at('incoming/moss.deb'))
      await include('-C', 'main', 'includedsc', 'two', at('incoming/fern_1.0-1.dsc'))
      for (const component of ['main', 'extra'])
        await utimes(at(`apt/pool/${component}/m/moss/moss_1.0_amd64.deb`), DATE, DATE)
      for (const [key, source] of Object.entries({ apt: served('apt/'), 'apt-debian': 'apt' })) {
        await importAll(fleet, key, [source])
        await untilListed(fleet, `${key}/dists/one/main/binary-amd64/Packages.gz`, /^Package: moss$/m)
        await untilListed(fleet, `${key}/dists/two/extra/binary-amd64/Packages.gz`, /^Package: moss$/m)
        await untilListed(fleet, `${key}/dists/two/main/source/Sources.gz`, /fern_1\.0\.orig\.tar\.gz/)
        const moss = (await artifactsOf(fleet, key)).find(({ path }) => path.endsWith('.deb'))
        assert.equal(moss?.published_at, DATE.toISOString())
      }
    },
  )

  it('reads the lists of createrepo_c with their dates, SHA-512 sums and groups', missing(CREATEREPO), async () => {
    await writeFiles(at('el9'), {
      'Packages/m/moss-1.0-1.noarch.rpm': rpmPackage({ name: 'moss', version: '1.0', release: '1', arch: 'noarch' }),
      'groups.xml': '<?xml version="1.0"?>\n<comps><group><id>mosses</id><name>Mosses</name></group></comps>\n',
    })
    await utimes(at('el9/Packages/m/moss-1.0-1.noarch.rpm'), DATE, DATE)
    await runIn('el9', CREATEREPO, '--checksum=sha512', '--general-compress-type=gz', '--groupfile=groups.xml', '.')
    await importAll(fleet, 'el9', [served('el9/')])
    const moss = (await artifactsOf(fleet, 'el9')).find(({ path }) => path.endsWith('.rpm'))
    assert.deepEqual([moss?.path, moss?.published_at], ['Packages/m/moss-1.0-1.noarch.rpm', DATE.toISOString()])
    await untilListed(fleet, 'el9/repodata/repomd.xml', /type="group/)
  })

  it('asks for the suites of a Debian server that does not list them', async () => {
    const { out } = await cairn(fleet, ['import', 'plan', served('nothing/'), '--kind', 'debian'])
    assert.match(out, /option suites=A,B/)
  })

  it('reads the index that helm writes, and finds provenance files', missing(HELM), async () => {
    const draft = { name: 'moss', version: '1.0.0' }
    const archive = chart(draft)
    await writeFiles(at('charts'), { 'moss-1.0.0.tgz': archive, 'moss-1.0.0.tgz.prov': provenance(draft, archive) })
    await runIn('charts', HELM, 'repo', 'index', '.')
    await importAll(fleet, 'charts', [served('charts/')])
    assert.match(await download(fleet, 'charts/moss/moss-1.0.0.tgz.prov'), new RegExp(sha256(archive)))
  })

  it("reads lists of gems that Ruby's own Marshal wrote, as geminabox has them", missing(RUBY), async () => {
    await writeFiles(at('box/gems'), {
      'moss-1.0.0.gem': gemOf({ name: 'moss', version: '1.0.0' }),
      'moss-1.0.0-java.gem': gemOf({ name: 'moss', version: '1.0.0', platform: 'java' }),
      'fern-2.0.0.rc1.gem': gemOf({ name: 'fern', version: '2.0.0.rc1' }),
    })
    const script = `name, one = 'moss', Gem::Version.new('1.0.0')
      { 'specs' => [[name, one, 'ruby'], [name, one, 'java']], 'prerelease_specs' => [['fern', Gem::Version.new('2.0.0.rc1'), 'ruby']] }
        .each { |list, gems| File.binwrite("#{list}.4.8.gz", Zlib.gzip(Marshal.dump(gems))) }`
    await runIn('box', RUBY, '-rzlib', '-e', script)
    await importAll(fleet, 'box', [served('box/')])
    const gems = (await artifactsOf(fleet, 'box')).flatMap(({ path }) => /[^/]+\.gem$/.exec(path) ?? [])
    assert.deepEqual(gems.sort(), (await readdir(at('box/gems'))).sort())
  })

  it("takes only an index's own files from devpi, with their dates, and makes a remote repository of a mirror", async (t) => {
    const { file, bytes: built } = wheel({ name: 'moss', version: '1.0' })
    const indexes = {
      dev: { type: 'stage', bases: ['acme/public'] },
      public: { type: 'mirror', mirror_url: 'https://index.example/simple/' },
    }
    const link = {
      rel: 'releasefile',
      href: `/acme/dev/+f/abc/${file}`,
      hash_spec: `sha256=${sha256(built)}`,
      log: [{ what: 'upload', when: [2019, 5, 6, 7, 8, 9] }],
    }
    const views = new Map<string, object>([
      ['/', { type: 'list:userconfig', result: { acme: { indexes } } }],
      ['/acme/dev', { type: 'indexconfig', result: { ...indexes.dev, projects: ['moss'] } }],
      ['/acme/dev/moss?ignore_bases=1', { type: 'projectconfig', result: { '1.0': { '+links': [link] } } }],
    ])
    const devpi = await scriptedUpstream((request, reply, nth) => {
      const view = views.get(request.url ?? '')
      const body = request.url === link.href ? built : view && Buffer.from(JSON.stringify(view))
      return body ? bytes(body)(request, reply, nth) : reply.writeHead(404).end()
    })
    t.after(() => devpi.close())
    const { survey } = await importAll(fleet, 'devpi', [devpi.url])
    assert.deepEqual(
      survey?.repositories.map(({ key, type }) => `${key} ${type}`),
      ['acme-dev local', 'acme-public remote'],
    )
    assert.equal((await artifactsOf(fleet, 'acme-dev'))[0]?.published_at, DATE.toISOString())
  })
})

/** `manifests`: by reference, in order. They use only the blobs that are sent here. */
async function push(
  image: string,
  manifests: Record<string, string>,
  headers: Record<string, string> = {},
): Promise<void> {
  const send = async (url: URL | string, init: RequestInit, more = {}) => {
    const reply = await fetch(url, { ...init, headers: { ...headers, ...more } })
    assert.ok(reply.ok, await reply.text())
    return reply
  }
  for (const body of [CONFIG, 'layer']) {
    const upload = new URL(
      (await send(`${image}/blobs/uploads/`, { method: 'POST' })).headers.get('location') ?? '',
      image,
    )
    upload.searchParams.set('digest', digestOf(body))
    await send(upload, { method: 'PUT', body }, { 'content-type': 'application/octet-stream' })
  }
  for (const [reference, body] of Object.entries(manifests))
    await send(
      `${image}/manifests/${reference}`,
      { method: 'PUT', body },
      { 'content-type': JSON.parse(body).mediaType },
    )
}
