/** Imports from stand-ins for Nexus, Artifactory and Harbor (products/), and asks for the result as their clients would. */
import assert from 'node:assert/strict'
import { pbkdf2Sync } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { select } from '../../primary/import/sources/nexus/selector.js'
import type { ImportStatus } from '../../protocol/rest/shapes/imports.js'
import { type TestFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { importingFleet, TestImport } from '../support/importing.js'
import { IMAGE, type OciRegistry, ociRegistry } from '../support/oci-registry.js'
import type { ScriptedUpstream } from '../support/upstream.js'
import { basic } from './people-world.js'
import { artifactoryAnswers, artifactoryFiles } from './products/artifactory.js'
import { harborAnswers } from './products/harbor.js'
import { nexusAnswers, nexusAssets } from './products/nexus.js'
import { OLD_ADMINISTRATOR as auth, DATE, type ProductAnswer, productServer } from './products/server.js'
import { notesOf, visitorOf } from './products/visitor.js'

const SHIRO =
  '$shiro1$SHA-512$1024$DiTfuhgM0sTvjWWkQBlduw==$XH106UWsZhvBycVx37VV24Ar/szRsp+FWjzOTkOjLcVPtd2vJhYLBesrvGNUNFJwN+JF7a+lwhRd8y3vFGO4zQ=='

let fleet: TestFleet
let images: OciRegistry
let here: ReturnType<typeof visitorOf>
const servers: ScriptedUpstream[] = []
before(async () => {
  ;[fleet, images] = [await importingFleet({ nodes: 1 }), await ociRegistry()]
  here = visitorOf(fleet)
  images.image('team/app', '1.0', Buffer.from('layer'))
})
after(() => Promise.allSettled([fleet.close(), images.close(), ...servers.map((server) => server.close())]))

async function serve(answer: ProductAnswer, headers?: Record<string, string>): Promise<ScriptedUpstream> {
  const server = await productServer(answer, headers)
  servers.push(server)
  return server
}

function assertSays(status: ImportStatus, ...patterns: RegExp[]): void {
  for (const pattern of patterns) assert.match(notesOf(status), pattern)
}

describe('importing from Nexus', () => {
  const assets = nexusAssets()
  let isRefusingPeople = false
  /** Delays the pages of a repository. */
  let hold = async (_: string | null): Promise<void> => undefined
  let [job, done, address] = [] as unknown as [TestImport, ImportStatus, string]
  before(async () => {
    const usual = nexusAnswers(assets, images)
    const answer: ProductAnswer = (request) =>
      usual(
        isRefusingPeople && request.path.includes('security/users') ? { ...request, isAdministrator: false } : request,
      )
    address = (
      await serve((request) => hold(request.query.get('repository')).then(() => answer(request)), {
        server: 'Nexus/3.70.1-02 (OSS)',
      })
    ).url
    job = new TestImport(fleet, 'nexus')
    done = await job.run({ address, auth })
  })

  it("Nexus's repositories come with their settings, and the plan says what stays behind", async () => {
    assert.equal(done.survey?.product, 'Nexus 3.70.1-02 (OSS)')
    assert.deepEqual((await here.json('repositories/releases')).settings, { version_policy: 'release' })
    assert.deepEqual(done.secrets, [
      { key: 'central', upstream_url: 'https://maven.example/maven2/', username: 'mirror' },
    ])
    assertSays(done, /cleanup policies \(old\)/, /routing rule no-acme/, /no format cocoapods/)
  })

  it("Nexus's assets of every format come without its indexes, and damaged or foreign files are reported", async () => {
    assert.deepEqual((await job.report()).map(({ path }) => path).sort(), ['damaged.txt', 'notes.txt'])
    assert.equal(await here.text('nx-raw/a%20b/c%23d.txt'), 'odd name')
    const npm = JSON.parse(await here.text('nx-npm/@acme%2fui'))
    assert.deepEqual(npm['dist-tags'], { latest: '1.0.0', next: '2.0.0' })
    assert.deepEqual([npm.versions['1.0.0'].deprecated, npm.time['2.0.0']], ['Use 2', DATE])
    assert.match(await here.text('nx-cargo/le/af/leaf'), /"yanked":true/)
    for (const path of [
      'nx-raw/empty.txt',
      'nx-pypi/simple/left/',
      'nx-nuget/left/1.0.0/left.1.0.0.nupkg',
      'nx-gems/gems/leaf-1.0.gem',
      'nx-apt/dists/bookworm/Release',
      '/v2/nx-docker/team/app/manifests/1.0',
    ])
      await here.text(path)
  })

  it("a Nexus user keeps the password and the selector's paths, and gains nothing by what Cairn cannot express", async () => {
    await fleet.api('POST', `${job.path}/secrets`, { file: `name,password\nJDoe,${SHIRO}\nleaver,${SHIRO}\n` })
    const jdoe = basic('JDoe', 'plain long one')
    assert.equal(await here.status('releases/com/acme/lib/1.0/lib-1.0.pom', jdoe), 200)
    assert.equal(await here.status('releases/org/other/lib/1.0/lib-1.0.pom', jdoe), 403)
    assert.equal(await here.status('/v2/nx-docker/team/app/manifests/1.0', jdoe), 200)
    assert.equal(await here.status('nx-raw/plain.txt', jdoe), 404)
    assert.equal(await here.status('nx-npm/@acme%2fui', basic('leaver', 'plain long one')), 401)
    assert.deepEqual(
      [await here.status('nx-npm/@acme%2fui', ''), await here.status('/v2/nx-docker/team/app/manifests/1.0', '')],
      [200, 401],
    )
    assertSays(
      done,
      /selector jars for maven, and narrows it to nothing for the role /,
      /user admin and their rights are left out/,
      /option provider=KEY/,
    )
  })

  it('a group of Nexus publishes to its writable member', async () => {
    assert.equal((await here.json('repositories/nx-npm-all')).publish_to, 'nx-npm')
    assertSays(done, /the role through-group needs a grant to write in nx-npm\./)
  })

  it('a strict Maven repository of Nexus is listed by its components', () => {
    const lists = servers[0]?.asked.flatMap(({ path }) => /(\w+)\?repository=Releases/.exec(path)?.[1] ?? [])
    assert.deepEqual([...new Set(lists)], ['components'])
  })

  it("a round lists Nexus's repositories side by side", async () => {
    const begun = new Set<string | null>()
    hold = async (repository) => {
      begun.add(repository)
      if (repository === 'Releases') await until(async () => begun.has('nx-raw'))
    }
    await job.round()
    assert.ok(begun.has('Releases'))
  })

  it('the tag latest stays movable where Nexus forbids redeploying all others', async () => {
    const image = JSON.parse(await here.text('/v2/nx-docker/team/app/manifests/1.0'))
    const push = (tag: string, build: string) => {
      const body = new Blob([JSON.stringify({ ...image, annotations: { build } })], { type: IMAGE })
      return here.status(`/v2/nx-docker/team/app/manifests/${tag}`, undefined, { method: 'PUT', body })
    }
    assert.deepEqual([await push('latest', '1'), await push('latest', '2'), await push('1.0', '2')], [201, 201, 409])
  })

  it('a right to a group of Nexus reaches its members only by an option', async () => {
    const builder = await here.as('builder')
    assertSays(done, /the role through-group no longer reaches Releases, central.*members=read/)
    assert.equal(await here.status('releases/com/acme/lib/1.0/lib-1.0.pom', builder), 404)
    await job.run({ address, auth, options: { members: 'read' } })
    assert.equal(await here.status('maven-public/com/acme/lib/1.0/lib-1.0.pom', builder), 200)
  })

  it('planning again keeps earlier options, and keeps people although the source refuses to list them', async () => {
    isRefusingPeople = true
    const planned = await job.plan({ address, options: { provider: 'corp' } })
    isRefusingPeople = false
    assertSays(planned, /People and rights cannot come/)
    assert.match(planned.plan ?? '', /members: read\s+provider: corp.*^people: true/ms)
  })

  it('a loss of rights is a difference unless the applied plan has named it', async () => {
    const losses = async () =>
      (await job.report()).flatMap(({ repository, reason }) => (repository === ':people' ? reason : []))
    assert.deepEqual(await losses(), [])
    // The plan that waits says nothing about users.
    await job.apply()
    assert.match((await losses()).join(), /user admin and their rights are left out/)
    const { plan } = await job.ended()
    await fleet.api('DELETE', job.path)
    await job.apply({ plan: plan ?? '', auth })
    assert.match((await losses()).join(), /No rights come for releases/)
  })

  it('a plan without an administrator of Nexus leaves people out, and says so', async () => {
    const planned = await new TestImport(fleet, 'nexus-anonymous').plan({ address })
    assert.match(planned.plan ?? '', /^people: false/m)
    assertSays(planned, /People and rights cannot come: .*403/, /settings to administrators only/)
  })

  it('a content selector is reduced to prefixes that select no more', () => {
    const rows: [string, string[], boolean][] = [
      ['format == "npm"', [], false],
      ['format != "npm" && (path =^ "/a/" || path =~ "^/b\\\\.c/.*$")', ['/a/', '/b.c/'], false],
      ["path =^ '/a/' and path =^ '/a/b/' or path == '/'", ['/a/b/'], false],
      ['path =~ "/com/(one|two)/.*"', ['/com/one/', '/com/two/'], false],
      ['path =^ "/a/" and path != "/a/secret"', [], true],
      ['path =^ "/a/" or path =~ "^(?!.*-sources).*"', ['/a/'], true],
      ['path =~ "/a\\\\.*"', [], true],
      ['path =~ "/a/.*|.*x"', [], true],
      ['not (path =^ "/a/")', [], true],
      ['(path =^ "/a/"', [], true],
      ['', [], true],
    ]
    for (const [expression, prefixes, isNarrowed] of rows)
      assert.deepEqual(select(expression, 'maven2'), { prefixes, isNarrowed }, expression)
  })
})

for (const edition of ['pro', 'free'] as const)
  describe(`importing from Artifactory's ${edition} edition`, () => {
    const files = artifactoryFiles()
    const at = (path: string) => `${edition}-${path}`
    let [job, done, server] = [] as unknown as [TestImport, ImportStatus, ScriptedUpstream]
    before(async () => {
      server = await serve(artifactoryAnswers(files, images, edition))
      job = new TestImport(fleet, edition)
      const { plan, error } = await job.plan({ address: server.url, auth, limits: { requests: 1 } })
      done = await job.apply({
        plan: (plan ?? assert.fail(`${error}`)).replace(/(key: |publish_to: |^ {6}- )/gm, `$1${edition}-`),
      })
    })

    it(`the ${edition} edition's repositories come with their settings`, async () => {
      assert.deepEqual((await here.json(`repositories/${at('libs')}`)).settings, { version_policy: 'release' })
      assert.match(
        `${(await here.json(`repositories/${at('python')}`)).upstream_url}`,
        /^https:\/\/python\.example\/simple/,
      )
      assert.equal(await here.text(at('all/com/acme/lib/1.0/lib-1.0.jar')), 'jar')
      assertSays(done, /members ivy have another format/, /not com\/acme\/\*\*/)
    })

    it(`the ${edition} edition's files come with dates, properties, tags, yanks and suites`, async () => {
      assert.deepEqual(await job.report(), [])
      assert.equal(done.repositories.find(({ from }) => from === 'files')?.copied.files, 6)
      const { properties, published_at } = await here.json(`repositories/${at('files')}/artifacts/top.txt`)
      assert.deepEqual([properties, published_at], [{ team: 'a,b' }, DATE])
      assert.equal(JSON.parse(await here.text(at('npm-local/@acme%2fui')))['dist-tags'].stable, '1.0.0')
      assert.match(await here.text(at('pypi-local/simple/left/')), /Broken/)
      for (const suite of ['jammy', 'noble'])
        assert.match(await here.text(at(`debian-local/dists/${suite}/Release`)), /extra\/binary-amd64/)
      assert.match(await here.text(at('conan-local/v2/conans/moss/1.0/_/_/search')), /Linux/)
      await here.text(at('go-local/example.com/leaf/@v/v1.0.0.zip'))
      await here.text(`/v2/${at('docker-local')}/team/app/manifests/1.0`)
    })

    it(`a quick round asks the ${edition} edition's AQL for what has changed`, async () => {
      files.push(
        { repo: 'files', file: 'new.txt', bytes: 'new', updated: new Date().toISOString() },
        { repo: 'files', file: 'backdated.txt', bytes: 'old' },
      )
      await job.round({ quick: true })
      assert.deepEqual(
        [await here.status(at('files/new.txt')), await here.status(at('files/backdated.txt'))],
        [200, 404],
      )
    })

    if (edition === 'free')
      return void it('the plan says that the free edition gives no users', () =>
        assertSays(done, /do not give their users/))

    it("a virtual repository publishes to Artifactory's default deployment repository, and overwrites as it did", async () => {
      const deployer = await here.as('deployer')
      const put = (path: string, body: string) => here.status(at(path), deployer, { method: 'PUT', body })
      const jar = 'com/acme/lib/2.0/lib-2.0.jar'
      for (const body of ['first', 'second']) assert.equal(await put(`all/${jar}`, body), 201)
      assert.equal(await here.text(at(`libs/${jar}`)), 'second')
      // Another publisher of this repository may not delete.
      assert.equal(await put('files/top.txt', 'other'), 409)
      assertSays(done, /set redeploy: true/)
    })

    it('a role in a project of Artifactory applies in its environments, and an unreadable project is named', async () => {
      const writes = async (user: string) => {
        const who = await here.as(user)
        return Promise.all(
          ['dev', 'prod'].map((one) => here.status(at(`shop-${one}/${user}`), who, { method: 'PUT', body: 'x' })),
        )
      }
      assert.deepEqual(await writes('rita'), [201, 403])
      assert.deepEqual(await writes('sam'), [403, 201])
      assertSays(done, /roles of the project closed stay behind/)
    })

    it("Artifactory's include and exclude patterns hold for each user as they did there", async () => {
      const [rita, sam] = [await here.as('rita'), await here.as('sam')]
      const statuses = (who: string) =>
        Promise.all(['top.txt', 'secret/plan.txt'].map((path) => here.status(at(`files/${path}`), who)))
      assert.deepEqual(
        [await statuses(rita), await statuses(sam), await statuses('')],
        [
          [200, 403],
          [200, 200],
          [401, 401],
        ],
      )
      const put = (path: string) => here.status(at(`files/${path}`), sam, { method: 'PUT', body: 'x' })
      assert.deepEqual([await put('secret/a.txt'), await put('a.key')], [201, 403])
      assert.equal(await here.status(at('all/com/acme/lib/1.0/lib-1.0.jar'), ''), 200)
      assert.equal(await here.status(at('pypi-local/simple/left/'), rita), 404)
      assertSays(
        done,
        /\*\*\/\*\.key for generic, so the permission secret is narrowed/,
        /secret\/\*\* for pypi, so the permission everything is left out/,
      )
    })
  })

describe('planning an import from an Artifactory that tells little', () => {
  it('a virtual repository is not applied until its hidden members are filled in', async () => {
    const answer = artifactoryAnswers([], images, 'free')
    const { url } = await serve((request) =>
      request.path.endsWith('/configuration') ? Buffer.from('<config/>') : answer(request),
    )
    const job = new TestImport(fleet, 'current-free')
    const planned = await job.plan({ address: url, auth })
    assertSays(planned, /Since version 7\.49.*Fill in members/)
    await assert.rejects(job.apply(), /wrong at all: It has no members/)
    await job.apply({ plan: `${planned.plan}`.replace('members: []', 'members: [pro-libs]') })
  })

  for (const way of ['unsorted queries', 'a walk of the folders'])
    it(`each file is listed once by ${way}`, async () => {
      const files = Array.from({ length: 40 }, (_, i) => ({ repo: 'files', file: `${i % 3}/${i}.txt`, bytes: `${i}` }))
      const [answer, isWalk] = [artifactoryAnswers(files, images, 'free'), way.includes('walk')]
      const { url, asked } = await serve((request) =>
        isWalk && request.path.endsWith('/aql') ? undefined : answer(request),
      )
      const { survey } = await new TestImport(fleet, isWalk ? 'walked' : 'queried').plan({ address: url, auth })
      assert.deepEqual([survey?.files, asked.some(({ path }) => path.includes('/storage/'))], [40, isWalk])
    })
})

describe('importing from Harbor', () => {
  const artifacts: object[] = []
  let [job, done, server, signature, untagged] = [] as unknown as [
    TestImport,
    ImportStatus,
    ScriptedUpstream,
    string,
    string,
  ]
  before(async () => {
    const name = 'shop/team/app'
    const image = images.image(name, 'v1', Buffer.from('first'))
    signature = images.image(name, 'signature.sig', Buffer.from('signed'), { subject: image }).digest
    untagged = images.manifest(name, {
      schemaVersion: 2,
      mediaType: IMAGE,
      config: images.blob(Buffer.from('{}')),
      layers: [],
    }).digest
    const accessories = [{ digest: signature, creation_time: DATE }]
    artifacts.push({
      digest: image.digest,
      push_time: DATE,
      tags: [{ name: 'v1', push_time: DATE }],
      labels: [{ name: 'approved' }],
      accessories,
    })
    artifacts.push({ digest: untagged, push_time: DATE, tags: null, labels: null })
    server = await serve(harborAnswers(artifacts, images))
    job = new TestImport(fleet, 'harbor')
    done = await job.run({ address: server.url, auth })
  })

  it("Harbor's projects keep their images' addresses, signatures, untagged images and settings", async () => {
    assert.deepEqual(await job.report(), [])
    for (const reference of ['v1', 'signature.sig', untagged])
      await here.text(`/v2/shop/team/app/manifests/${reference}`)
    const { quota_bytes, immutable_tags } = await here.json('repositories/shop')
    assert.deepEqual([quota_bytes, immutable_tags], [2 ** 30, ['v*', 'final']])
    assert.match(JSON.stringify(await here.json('repositories/shop/artifacts?limit=100')), new RegExp(DATE))
    assert.deepEqual(
      done.secrets.map(({ key, username }) => [key, username]),
      [['hub', 'mirror']],
    )
    assertSays(done, /vulnerable images.*Switch that off/)
  })

  it('a quick round reads only the images of Harbor that were pushed to', async () => {
    const reads = () => server.asked.filter(({ path }) => path.includes('/manifests/')).length
    const before = reads()
    await job.round({ quick: true })
    assert.equal(reads(), before)
    const { digest } = images.image('shop/team/app', 'next', Buffer.from('second'))
    artifacts.push({ digest, push_time: new Date().toISOString(), tags: [{ name: 'next' }] })
    await job.round({ quick: true })
    await here.text('/v2/shop/team/app/manifests/next')
  })

  it('a Harbor robot logs in with its old name and secret, also at a node that is cut off', async () => {
    const key = pbkdf2Sync('Robot0Secret', 'salt', 4096, 16, 'sha256').toString('hex')
    await fleet.api('POST', `${job.path}/secrets`, {
      file: `name,secret,salt\nrobot$shop+ci,${key},salt\nrobot$scanner,${key},salt`,
    })
    const pull = async (name: string) => {
      const [node] = fleet.nodeUrls
      const granted = await here.ask(`${node}/v2/_token`, basic(name, 'Robot0Secret'))
      const { token } = (await granted.json()) as { token?: string }
      return token === undefined
        ? granted.status
        : here.status(`${node}/v2/shop/team/app/manifests/v1`, `Bearer ${token}`)
    }
    await untilDespiteErrors(async () => (await pull('robot$shop+ci')) === 200)
    assert.equal(await pull('robot$scanner'), 401)
    const gus = await here.as('gus')
    assert.equal(await here.status('/v2/shop/team/app/blobs/uploads/', gus, { method: 'POST' }), 403)
    await fleet.stopPrimary()
    assert.equal(await pull('robot$shop+ci'), 200)
  })
})
