/** The pages of packages in a whole fleet, without a browser: READMEs of all ecosystems, histories, images, removals and Connect. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { historyList } from '../../protocol/rest/shapes/history.js'
import { chart } from '../support/chart.js'
import { conanRecipe } from '../support/conan-package.js'
import { type ConsoleSession, consoleSession } from '../support/console-session.js'
import { crateOf, manifestOf, publishBody } from '../support/crate.js'
import { debOf } from '../support/debian-package.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'
import { gemOf } from '../support/gem.js'
import { moduleZip } from '../support/go-module.js'
import { publishDocument } from '../support/npm-package.js'
import { packageOf } from '../support/nuget-package.js'
import { wheel } from '../support/python-package.js'
import { rpmPackage } from '../support/rpm-package.js'
import { tgz } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'

const API = '/api/v1/repositories'
const MEDIA = 'application/vnd.oci.image.'
const README = '# Moss\n\nIt grows *slowly*.\n'
const RENDERED = /<article[^>]*><h2 id="readme-moss">Moss<\/h2>\s*<p>It grows <em>slowly<\/em>/

let fleet: TestFleet
let admin: ConsoleSession
before(async () => {
  fleet = await testFleet({ nodes: 1 })
  admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
})
after(() => fleet?.close())

const create = (key: string, format: string, more = {}) =>
  fleet.api('POST', API, { key, format, is_public: true, ...more })
const send = async (method: string, path: string, body?: string | Uint8Array, type = 'application/json') => {
  const headers = { authorization: fleet.admin, 'content-type': type }
  const reply = await fetch(fleet.primaryUrl + path, { method, headers, body: body ?? null })
  assert.ok(reply.ok, `${path}: ${await reply.text()}`)
}
const publish = (key: string, name: string, version: string) =>
  send('PUT', `/repository/${key}/${name}`, JSON.stringify(publishDocument({ name, version })))
const visitorGets = async (path: string, url = fleet.primaryUrl) => (await fetch(url + path)).text()
const wordsOf = (markup: string) =>
  markup.replace(/<[^>]*>/g, '').replace(/&#(\d+);/g, (_, code) => String.fromCharCode(Number(code)))
const sentencesIn = (page: string) =>
  [...page.matchAll(/<li class="\w*"><p>(.*?)<\/p>/g)].map(([, one = '']) => wordsOf(one))
const historyOf = async (key: string, name: string) =>
  sentencesIn((await admin.get(`/browse/${key}/package/${name}?tab=history`)).text)

describe('the README of a package', () => {
  const file = (name: string) => [{ name, content: README }]
  const python = { name: 'Moss_Tools', version: '1.0' }
  const described = (type: string) =>
    wheel(python, {
      metadata: `Metadata-Version: 2.1\nName: Moss_Tools\nVersion: 1.0\nDescription-Content-Type: ${type}\n\n${README}`,
    })
  const crate = manifestOf('Moss_Tools', '1.0.0').replace('[package]\n', '[package]\nreadme = "docs/INTRO.md"\n')
  const pom = `<project><modelVersion>4.0.0</modelVersion><groupId>a.b</groupId><artifactId>moss</artifactId><version>1</version><description>${'It grows. '.repeat(50)}Slowly.</description></project>`
  const nuget = { id: 'Moss.Tools', version: '1.0.0', more: '<readme>docs\\intro.md</readme>' }
  const cases: [format: string, name: string, upload: string, bytes: Buffer, shown?: RegExp][] = [
    [
      'npm',
      'moss',
      'moss.tgz',
      tgz([
        { name: 'package/package.json', content: '{"name":"moss","version":"1.0.0"}' },
        ...file('package/README.md'),
      ]),
    ],
    ['pypi', 'Moss_Tools', described('').file, described('text/markdown').bytes],
    ['pypi', 'Moss_Tools', described('').file, described('text/x-rst').bytes, /<pre[^>]*># Moss\n\nIt grows \*slowly/],
    [
      'cargo',
      'Moss_Tools',
      'moss.crate',
      crateOf({ name: 'Moss_Tools', vers: '1.0.0' }, file('Moss_Tools-1.0.0/docs/INTRO.md'), crate),
    ],
    [
      'rubygems',
      'moss',
      'moss.gem',
      gemOf({ name: 'moss', version: '1.0.0' }, [...file('lib/moss.rb'), ...file('README.md')]),
    ],
    ['nuget', 'Moss.Tools', 'moss.nupkg', packageOf(nuget, file('docs/intro.md'))],
    ['helm', 'moss', 'moss.tgz', chart({ name: 'moss', version: '1.0.0' }, file('moss/README.md'))],
    [
      'go',
      'git.example/a/b/moss/v2',
      'moss.zip',
      moduleZip({ module: 'git.example/a/b/moss/v2', version: 'v2.0.0', files: { 'README.md': README } }),
    ],
    ['maven', 'a.b:moss', 'moss.pom', Buffer.from(pom), /<pre[^>]*>It grows\. .*Slowly\.<\/pre>/],
    [
      'maven',
      'a.b:moss',
      'moss-1.jar?coordinates=a.b:moss:1',
      zip([{ name: 'a/A.class', content: '' }, ...file('META-INF/README.md')]),
    ],
    [
      'debian',
      'moss',
      'moss.deb',
      debOf({ package: 'moss', more: ' Needs <stone> and *rain*.\n' }),
      /<pre[^>]*>[^<]*Needs &#60;stone&#62; and \*rain\*/,
    ],
    ['rpm', 'moss', 'moss.rpm', rpmPackage({ name: 'moss' }), /<pre[^>]*>Made by a test/],
  ]
  for (const [i, [format, name, upload, bytes, shown = RENDERED]] of cases.entries())
    it(`is shown for ${format} from ${upload} as ${shown === RENDERED ? 'Markdown' : 'plain text'}, below the name as it was written`, async () => {
      await create(`readme-${i}`, format)
      await send('PUT', `${API}/readme-${i}/upload/${upload}`, bytes, 'application/octet-stream')
      const page = await visitorGets(`/browse/readme-${i}/package/${name}`)
      assert.match(page, shown)
      assert.equal(/<h1>(.*?)<\/h1>/.exec(page)?.[1], name)
    })

  it('is shown for Conan from the files that a recipe exports', async () => {
    await create('recipes', 'conan')
    const { path, files } = conanRecipe('moss/1.0/_/_', '', file('README.md'))
    for (const { name, bytes } of files) await send('PUT', `/repository/recipes${path}/files/${name}`, bytes)
    assert.match(await visitorGets('/browse/recipes/package/moss'), RENDERED)
    assert.deepEqual(await historyOf('recipes', 'moss'), ['admin published 1.0'])
  })
})

describe('the history of a package', () => {
  const STORY = [
    'admin lifted a block of 1.1.0',
    'admin restored 1.0.0',
    'admin removed 1.0.0',
    'admin blocked 1.1.0: it falls',
    'admin deprecated 1.0.0: use 1.1',
    'admin removed the tag beta from 1.0.0',
    'admin moved the tag beta to 1.0.0',
    'admin published 1.1.0',
    'admin published 1.0.0',
  ]
  before(async () => {
    await create('story', 'npm')
    for (const version of ['1.0.0', '1.1.0']) await publish('story', 'leaf', version)
    await publish('story', 'other', '3.0.0')
    await send('PUT', '/repository/story/-/package/leaf/dist-tags/beta', '"1.0.0"')
    await send('DELETE', '/repository/story/-/package/leaf/dist-tags/beta')
    const document = JSON.parse(await visitorGets('/repository/story/leaf?write=true'))
    document.versions['1.0.0'].deprecated = 'use 1.1'
    await send('PUT', '/repository/story/leaf', JSON.stringify(document))
    const blocked = [
      { name: 'le*', versions: '>=1.1', reason: 'it falls' },
      { name: 'other', reason: 'about another package' },
    ]
    await fleet.api('PATCH', `${API}/story`, { blocked })
    await send('DELETE', `${API}/story/artifacts/leaf/-/leaf-1.0.0.tgz`)
    await send('POST', `${API}/story/artifacts/leaf/-/leaf-1.0.0.tgz/restore`)
    await fleet.api('PATCH', `${API}/story`, { blocked: [] })
  })

  it('tells who did what, the newest first', async () => assert.deepEqual(await historyOf('story', 'leaf'), STORY))

  it('names publishers to visitors, but not who changed the rules', async () => {
    const expected = STORY.map((one) => one.replace(/^admin (?=lifted|blocked)/, 'An administrator '))
    assert.deepEqual(sentencesIn(await visitorGets('/browse/story/package/leaf?tab=history')), expected)
  })

  it('has the same entries in pages of any size', async () => {
    const read = async (query: string) =>
      historyList.parse(await fleet.api('GET', `${API}/story/package/history?package=leaf&${query}`))
    const { items } = await read('limit=100')
    assert.equal(items.length, STORY.length)
    for (const limit of [1, 4]) {
      const pages = [await read(`limit=${limit}`)]
      for (let next = pages[0]?.next; next; next = pages.at(-1)?.next)
        pages.push(await read(`limit=${limit}&after=${next}`))
      assert.deepEqual(
        pages.flatMap((page) => page.items),
        items,
      )
    }
  })

  it('names the member of a virtual repository, and leaves out members that the reader may not see', async () => {
    await create('closed', 'npm', { is_public: false })
    await publish('closed', 'leaf', '9.0.0')
    await create('all', 'npm', { repo_type: 'virtual', members: ['story', 'closed'] })
    assert.equal((await historyOf('all', 'leaf'))[0], 'admin published 9.0.0 in closed')
    const seen = sentencesIn(await visitorGets('/browse/all/package/leaf?tab=history'))
    assert.deepEqual([seen.length, seen.at(-1)], [STORY.length, 'admin published 1.0.0 in story'])
  })

  it('tells nothing about versions whose files are denied to the reader', async () => {
    await create('partly', 'npm', { is_public: false })
    for (const version of ['1.0.0', '2.0.0', '2.1.0']) await publish('partly', 'leaf', version)
    await send('DELETE', `${API}/partly/artifacts/leaf/-/leaf-2.1.0.tgz`)
    await fleet.api('PATCH', `${API}/partly`, { blocked: [{ name: 'leaf', versions: '2.0.0', reason: 'a secret' }] })
    await fleet.api('POST', '/api/v1/users', { username: 'ann', password: ADMIN_PASSWORD })
    const grant = { user: 'ann', repository: 'partly', actions: ['read'] }
    await fleet.api('POST', '/api/v1/grants', grant)
    await fleet.api('POST', '/api/v1/grants', { ...grant, effect: 'deny', path: 'leaf/-/leaf-2*' })
    const ann = await consoleSession(fleet.primaryUrl, 'ann', ADMIN_PASSWORD)
    const { text } = await ann.get('/browse/partly/package/leaf?tab=history')
    assert.deepEqual(sentencesIn(text), ['admin published 1.0.0'])
    assert.doesNotMatch((await ann.get('/browse/partly/package/leaf?tab=versions')).text, />(?:Block|Remove|Restore)\b/)
  })

  it('tells of yanks, which the list of versions crosses out and explains', async () => {
    await create('crates', 'cargo')
    for (const vers of ['1.0.0', '1.1.0'])
      await send('PUT', '/repository/crates/api/v1/crates/new', publishBody({ name: 'leaf', vers }))
    await send('DELETE', '/repository/crates/api/v1/crates/leaf/1.0.0/yank')
    assert.equal((await historyOf('crates', 'leaf'))[0], 'admin yanked 1.0.0')
    const page = await visitorGets('/browse/crates/package/leaf?tab=versions')
    assert.match(page, /1\.0\.0<\/a><\/s> <span class="tag bad">yanked<\/span> <small>Clients no longer choose/)
  })

  it('tells that a version was quarantined', async () => {
    await create('reviewed', 'npm')
    await fleet.api('PATCH', `${API}/reviewed`, { hold_new_versions: true })
    await publish('reviewed', 'leaf', '1.0.0')
    assert.match((await historyOf('reviewed', 'leaf')).join('\n'), /^admin sent 1\.0\.0, which was quarantined[^\n]*$/)
  })

  it('is reduced to the publishes at a node, which says so', async () => {
    const read = () => visitorGets('/browse/story/package/leaf?tab=history', fleet.nodeUrls[0])
    await fleet.settled()
    assert.deepEqual(sentencesIn(await read()), STORY.slice(-2))
    assert.match(await read(), /The primary knows the whole history/)
  })
})

it('a removal names its version first, and the last version of a package can be brought back from its page', async () => {
  const page = '/browse/last/package/leaf'
  await create('last', 'npm')
  await publish('last', 'leaf', '1.0.0')
  const list = (await admin.get(`${page}?tab=versions`)).text
  const linkOf = (label: string) => wordsOf(new RegExp(`href="([^"]+)" aria-label="${label}"`).exec(list)?.[1] ?? '')
  assert.equal(linkOf('Block 1.0.0'), '/browse/last/rules?new=yes&name=leaf&versions=1.0.0')
  const question = (await admin.get(linkOf('Remove 1.0.0'))).text
  assert.match(
    wordsOf(question),
    /Remove leaf 1\.0\.0 from last\?\s+Nobody can install it any more, not even as latest/,
  )
  const submit = async (from: string, name: string) => {
    const form = new RegExp(`name="do" value="${name}".*?</form>`, 's').exec(from)?.[0] ?? assert.fail(from)
    const fields = [...form.matchAll(/name="(\w+)" value="([^"]*)"/g)].map(([, field, value]) => [field, value])
    return (await admin.get((await admin.post(page, Object.fromEntries(fields))).location)).text
  }
  const removed = await submit(question, 'remove')
  assert.match(wordsOf(removed), /Removed leaf 1\.0\.0\..*All its versions were removed.*admin removed 1\.0\.0/s)
  assert.match(await submit(removed, 'restore'), /Restored leaf 1\.0\.0\./)
  assert.equal((await fetch(`${fleet.primaryUrl}/repository/last/leaf/-/leaf-1.0.0.tgz`)).status, 200)
})

describe('the page of an image', () => {
  const PAGE = '/browse/images/package/boat'
  const described = (bytes: Buffer, mediaType: string) => ({
    mediaType,
    digest: `sha256:${createHash('sha256').update(bytes).digest('hex')}`,
    size: bytes.length,
  })
  const blob = async (bytes: Buffer, mediaType: string) => {
    const one = described(bytes, mediaType)
    await send('POST', `/v2/images/boat/blobs/uploads/?digest=${one.digest}`, bytes, 'application/octet-stream')
    return one
  }
  const manifest = async (content: object, mediaType: string, tags: string[] = []) => {
    const bytes = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, ...content }))
    const one = described(bytes, mediaType)
    for (const reference of tags.length > 0 ? tags : [one.digest])
      await send('PUT', `/v2/images/boat/manifests/${reference}`, bytes, mediaType)
    return one
  }
  const push = async (build: string, tags: string[]) => {
    const layers = [await blob(tgz([{ name: 'build', content: build }]), `${MEDIA}layer.v1.tar+gzip`)]
    const manifests = []
    for (const architecture of ['amd64', 'arm64']) {
      const platform = { os: 'linux', architecture }
      const history = [
        { created_by: '/bin/sh -c #(nop)  ENV A=b', empty_layer: true },
        { created_by: `RUN /bin/sh -c make ${architecture} # buildkit` },
      ]
      const labels = { Labels: { 'org.opencontainers.image.description': 'It floats' } }
      const config = await blob(
        Buffer.from(JSON.stringify({ ...platform, history, config: labels })),
        `${MEDIA}config.v1+json`,
      )
      manifests.push({ ...(await manifest({ config, layers }, `${MEDIA}manifest.v1+json`)), platform })
    }
    return manifest({ manifests }, `${MEDIA}index.v1+json`, tags)
  }
  let untagged = ''
  before(async () => {
    await create('images', 'oci')
    await push('a', ['1.0', 'latest'])
    await push('b', ['pr-7'])
    untagged = (await push('c', [])).digest.slice(0, 19)
  })

  it('opens with latest, its description, and the commands that made the layers of a platform, without digests', async () => {
    const text = wordsOf(await visitorGets(PAGE))
    assert.match(text, /Version 1\.0 latest.*It floats.*docker pull \S+\/images\/boat:1\.0.*RUN make amd64/s)
    assert.doesNotMatch(text.slice(0, text.indexOf('About')), /sha256|ENV/)
    assert.match(await visitorGets(`${PAGE}?platform=linux/arm64`), />RUN make arm64</)
  })

  it('lists tags with platforms, publisher and pull command, and images without a tag only on request', async () => {
    const rowsOf = async (query: string) =>
      [...(await visitorGets(`${PAGE}?tab=versions${query}`)).matchAll(/<th scope="row">.*/g)].map(([one]) =>
        wordsOf(one),
      )
    const [latest = '', request = '', ...others] = await rowsOf('')
    assert.match(latest, /^ 1\.0 latestlinux\/amd64, linux\/arm64.* by admin.*docker pull \S+boat:1\.0/)
    assert.match(request, /^ pr-7/)
    assert.deepEqual(others, [])
    assert.deepEqual(
      (await rowsOf('&untagged=yes')).map((one) => one.slice(0, 19)),
      [untagged],
    )
  })

  it('has a history of pushes and tags, without the images for single platforms', async () => {
    assert.deepEqual(await historyOf('images', 'boat'), [
      `admin published ${untagged}…`,
      'admin published pr-7',
      'admin moved the tag latest to 1.0',
      'admin published 1.0',
    ])
  })
})

describe('the page Connect', () => {
  const create90Days = async (where: string) => {
    const fields = { do: 'token', right: 'read', days: '90', client: 'pnpm', where }
    const { text } = await admin.post(`/browse/connected/connect?where=${where}`, fields)
    const token = /aria-label="Token">([^<]+)/.exec(text)?.[1] ?? assert.fail(text)
    return { text, token, lines: wordsOf(text.slice(text.indexOf('class="clients"'))) }
  }
  before(() => create('connected', 'npm', { is_public: false }))

  it("keeps the repository's tabs and the chosen client after a token was created, and puts the token into the lines", async () => {
    const { text, token, lines } = await create90Days('')
    assert.match(text, /aria-current="page">Connect<\/a>.*value="pnpm" checked/s)
    assert.ok(lines.includes(`:_authToken ${token}`))
    assert.doesNotMatch(lines, /CAIRN_TOKEN|YOUR-TOKEN/)
  })

  it("shows PowerShell's lines and Windows's paths to a browser on Windows, and to whoever asks for them", async () => {
    await create('modules', 'terraform', { is_public: false })
    const linesIn = (text: string) => wordsOf(text.slice(text.indexOf('class="clients"')))
    const fields = { do: 'token', right: 'read', days: '90' }
    const headers = { 'user-agent': 'Mozilla/5.0 (Windows NT 10.0; Win64; x64)' }
    const onWindows = linesIn((await admin.post('/browse/modules/connect', fields, headers)).text)
    assert.match(onWindows, /%APPDATA%\\terraform\.rc.*curl\.exe -f -u \S*admin:cairn_/s)
    const chosen = linesIn((await admin.post('/browse/modules/connect?shell=posix', fields, headers)).text)
    assert.match(chosen, /~\/\.terraformrc.*curl -f/s)
    const inCi = linesIn((await admin.get('/browse/modules/connect?where=ci&shell=powershell')).text)
    assert.match(inCi, /Add-Content \S*\$env:APPDATA\/terraform\.rc.*admin:\$env:CAIRN_TOKEN/s)
    assert.doesNotMatch(inCi, /\$CAIRN_TOKEN|YOUR-TOKEN/)
  })

  it('explains the kinds of credentials for CI, whose lines name a variable in place of the token', async () => {
    assert.match(
      (await admin.get('/browse/connected/connect?where=ci')).text,
      /Trusted CI.*A service account.*Your own token/s,
    )
    const { token, lines } = await create90Days('ci')
    assert.match(lines, /_authToken=\$\{CAIRN_TOKEN\}/)
    assert.ok(!lines.includes(token) && !lines.includes('YOUR-TOKEN'))
  })
})
