/** The NuGet script: push, unlist and relist, symbols, then everything that restore, install and search read, in versions 3 and 2. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { nuspecOf, type PackageDraft, PUSH_TYPE, packageOf, pushForm } from '../../support/nuget-package.js'
import { type Place, read, type Script } from '../script.js'

const README = '# Matrix\n'
const first: PackageDraft = {
  id: 'Matrix.Plain',
  version: '1.0',
  description: 'A matrix package',
  tags: 'Rows columns',
}
const second: PackageDraft = {
  ...first,
  version: '1.1.0-Beta.2+build.5',
  description: 'A better matrix package',
  more: '<readme>docs\\README.md</readme><license type="expression">MIT</license>',
}
const user: PackageDraft = {
  id: 'Matrix.User',
  version: '0.1.0',
  more: `<dependencies>
    <group targetFramework=".NETFramework4.5"><dependency id="Matrix.Plain" version="1.0" exclude="Build"/></group>
    <group targetFramework=".NETStandard2.0"/></dependencies>`,
}
const packages = new Map([
  [first, packageOf(first)],
  [second, packageOf(second, [{ name: 'docs/README.md', content: README }])],
  [user, packageOf(user)],
])
const symbols = packageOf({ ...first, more: '<packageTypes><packageType name="SymbolsPackage"/></packageTypes>' })
const KEY = 'matrix.plain/1.0.0/matrix.plain.1.0.0'

export const nugetScript: Script = {
  format: 'nuget',
  madeFiles: /\.nuspec$/,
  upstream: '/v3/index.json',
  writes: [
    { name: 'publishes a package', run: (place) => pushed(place, first, ['1.0.0']) },
    {
      name: 'publishes a prerelease with build metadata',
      run: (place) => pushed(place, second, ['1.0.0', '1.1.0-beta.2']),
    },
    { name: 'publishes a package with dependencies', run: (place) => pushed(place, user, ['0.1.0']) },
    {
      name: 'accepts the same bytes again, and refuses other bytes under any spelling of the version',
      run: async (place) => {
        assert.equal((await push(place, bytesOf(first))).status, 200)
        for (const version of ['1.0', '1.0.0.0', '01.0.0+other'])
          await refused(
            await push(place, packageOf({ ...first, version, tags: 'other' })),
            409,
            /1\.0\.0\.nupkg is here already/,
          )
        await refused(await push(place, packageOf({ ...first, id: 'MATRIX.plain' })), 409, /here already/)
      },
    },
    {
      name: 'adds symbols to a version, once',
      run: async (place) => {
        assert.equal((await push(place, symbols)).status, 201)
        assert.equal((await push(place, symbols)).status, 200)
        await refused(
          await push(place, packageOf({ ...first, more: `${SYMBOLS}<title>x</title>` })),
          409,
          /snupkg is here/,
        )
        const orphan = packageOf({ id: 'Matrix.None', version: '1.0.0', more: SYMBOLS })
        await refused(await push(place, orphan), 404, /no version 1\.0\.0 of matrix\.none/)
      },
    },
    {
      name: 'unlists a version and lists it again',
      run: async (place) => {
        const version = '/v3/publish/Matrix.Plain/1.0'
        assert.equal((await write(place, 'DELETE', version)).status, 204)
        assert.deepEqual(await listed(place), [false, true])
        assert.equal((await write(place, 'DELETE', version)).status, 204)
        assert.equal((await write(place, 'POST', version)).status, 204)
        assert.deepEqual(await listed(place), [true, true])
        assert.equal((await write(place, 'DELETE', '/v2/package/matrix.user/0.1.0')).status, 204)
        await refused(await write(place, 'DELETE', '/v3/publish/Matrix.Plain/9.0.0'), 404, /no version 9\.0\.0/)
      },
    },
    {
      name: 'accepts a token as API key, and credentials beside a key that is none',
      isAboutAccounts: true,
      run: async (place) => {
        const token = place.authorization.replace('Bearer ', '')
        const send = (headers: Record<string, string>) =>
          place.send(`${place.writeTo}/v3/publish/`, {
            method: 'PUT',
            headers: { 'content-type': PUSH_TYPE, ...headers },
            body: pushForm(bytesOf(first)),
          })
        assert.equal((await send({ 'x-nuget-apikey': token })).status, 200)
        assert.equal((await send({ 'x-nuget-apikey': 'any', authorization: place.authorization })).status, 200)
        const none = await send({ 'x-nuget-apikey': 'any' })
        assert.equal(none.status, 401)
        assert.match(none.headers.get('www-authenticate') ?? '', /^Basic /)
        assert.equal((await send({})).status, 401)
      },
    },
  ],
  reads: [
    {
      name: 'the service index has URLs below the repository that was asked',
      run: async (place) => {
        const { version, resources } = (await object(await read(place, '/v3/index.json'))) as {
          version: string
          resources: { '@id': string; '@type': string }[]
        }
        assert.equal(version, '3.0.0')
        assert.ok(resources.every((each) => each['@id'].startsWith(`${place.readFrom}/v`)))
        const types = resources.map((each) => each['@type'])
        for (const type of NEEDED) assert.ok(types.includes(type), type)
      },
    },
    {
      name: 'lists all versions for a restore, unlisted ones too',
      run: async (place) => {
        assert.deepEqual(await versions(place, 'matrix.plain'), ['1.0.0', '1.1.0-beta.2'])
        assert.deepEqual(await versions(place, 'Matrix.User'), ['0.1.0'])
      },
    },
    {
      name: 'has no versions of a package that does not exist',
      hosted: true,
      run: async (place) => assert.equal((await read(place, '/v3/package/matrix.none/index.json')).status, 404),
    },
    {
      name: 'serves packages whole and in ranges, and the nuspec',
      run: async (place) => {
        const bytes = bytesOf(first)
        const path = `/v3/package/${KEY}.nupkg`
        const whole = await read(place, path)
        assert.equal(whole.status, 200)
        assert.match(whole.headers.get('cache-control') ?? '', /immutable/)
        assert.equal(sha512(Buffer.from(await whole.arrayBuffer())), sha512(bytes))
        const part = await read(place, path, 'readFrom', { range: 'bytes=5-14' })
        assert.equal(part.status, 206)
        assert.deepEqual(Buffer.from(await part.arrayBuffer()), bytes.subarray(5, 15))
        const nuspec = await read(place, '/v3/package/matrix.plain/1.0.0/matrix.plain.nuspec')
        assert.equal(await nuspec.text(), nuspecOf(first))
        const prerelease = await read(place, '/v3/package/matrix.plain/1.1.0-beta.2/matrix.plain.1.1.0-beta.2.nupkg')
        assert.equal(sha512(Buffer.from(await prerelease.arrayBuffer())), sha512(bytesOf(second)))
      },
    },
    {
      name: 'the registration says what each version is and needs',
      run: async (place) => {
        const [plain, beta] = await leaves(place, 'matrix.plain')
        const { published, ...entry } = plain?.catalogEntry ?? {}
        assert.match(String(published), /^\d{4}-\d\d-\d\dT/)
        assert.equal(entry.id, 'Matrix.Plain')
        assert.equal(entry.version, '1.0.0')
        assert.equal(entry.authors, 'Ann, Bob')
        assert.deepEqual(entry.tags, ['Rows', 'columns'])
        assert.equal(entry.minClientVersion, '2.12')
        assert.equal(entry.packageHash, createHash('sha512').update(bytesOf(first)).digest('base64'))
        assert.equal(plain?.packageContent, `${place.readFrom}/v3/package/${KEY}.nupkg`)
        assert.equal(beta?.catalogEntry.version, '1.1.0-Beta.2+build.5')
        assert.equal(beta?.catalogEntry.licenseExpression, 'MIT')
        const [dependent] = await leaves(place, 'matrix.user')
        assert.equal(dependent?.catalogEntry.listed, false)
        assert.deepEqual(dependent?.catalogEntry.dependencyGroups, [
          { targetFramework: '.NETFramework4.5', dependencies: [{ id: 'Matrix.Plain', range: '[1.0.0, )' }] },
          { targetFramework: '.NETStandard2.0', dependencies: [] },
        ])
        const leaf = await object(await read(place, '/v3/registration/matrix.plain/1.0.0.json'))
        assert.equal(leaf.packageContent, plain?.packageContent)
      },
    },
    {
      name: 'hides versions of semantic versioning 2 from clients that cannot read them',
      run: async (place) => {
        const old = await leaves(place, 'matrix.plain', 'registration-semver1')
        assert.deepEqual(
          old.map(({ catalogEntry }) => catalogEntry.version),
          ['1.0.0'],
        )
      },
    },
    {
      name: 'replies 304 for unchanged lists',
      run: async (place) => {
        for (const path of ['/v3/package/matrix.plain/index.json', '/v3/registration/matrix.plain/index.json']) {
          const etag = (await read(place, path)).headers.get('etag') ?? ''
          assert.equal((await read(place, path, 'readFrom', { 'if-none-match': etag })).status, 304, path)
        }
      },
    },
    {
      name: 'serves the readme in a package',
      run: async (place) => {
        const reply = await read(place, '/v3/package/matrix.plain/1.1.0-beta.2/readme')
        assert.equal(await reply.text(), README)
        assert.match(reply.headers.get('content-type') ?? '', /^text\/plain/)
        assert.equal((await read(place, '/v3/package/matrix.plain/1.0.0/readme')).status, 404)
      },
    },
    {
      name: 'serves symbols',
      hosted: true,
      run: async (place) => {
        const reply = await read(place, `/v3/package/${KEY}.snupkg`)
        assert.equal(sha512(Buffer.from(await reply.arrayBuffer())), sha512(symbols))
      },
    },
    {
      name: 'searches by words and fields, as far as the client can use the versions',
      hosted: true,
      run: async (place) => {
        const rows: [query: string, found: string[]][] = [
          ['q=matrix', ['Matrix.Plain 1.0.0']],
          ['q=matrix&prerelease=true', ['Matrix.Plain 1.0.0']],
          ['q=matrix&prerelease=true&semVerLevel=2.0.0', ['Matrix.Plain 1.1.0-Beta.2+build.5']],
          ['q=tags:columns', ['Matrix.Plain 1.0.0']],
          ['q=packageid:matrix.plain', ['Matrix.Plain 1.0.0']],
          ['q=matrix&skip=1', []],
          ['q=matrix&packageType=dotnettool', []],
          // Its only version is not listed.
          ['q=packageid:matrix.user', []],
        ]
        for (const [query, expected] of rows) {
          const { data } = (await object(await read(place, `/v3/search?${query}`))) as { data: Found[] }
          assert.deepEqual(
            data.map(({ id, version }) => `${id} ${version}`),
            expected,
            query,
          )
        }
        const { data } = (await object(await read(place, '/v3/search?q=matrix'))) as { data: Found[] }
        assert.equal(data[0]?.registration, `${place.readFrom}/v3/registration-semver1/matrix.plain/index.json`)
      },
    },
    {
      name: 'completes ids and versions',
      hosted: true,
      run: async (place) => {
        const complete = async (query: string) => (await object(await read(place, `/v3/autocomplete?${query}`))).data
        assert.deepEqual(await complete('q=matrix.p'), ['Matrix.Plain'])
        assert.deepEqual(await complete('id=Matrix.Plain'), ['1.0.0'])
        assert.deepEqual(await complete('id=Matrix.Plain&prerelease=true&semVerLevel=2.0.0'), [
          '1.0.0',
          '1.1.0-Beta.2+build.5',
        ])
      },
    },
    {
      name: 'version 2 finds the versions of a package, and one of them',
      run: async (place) => {
        const all = await feed(place, "/v2/FindPackagesById()?id='Matrix.Plain'&semVerLevel=2.0.0")
        assert.deepEqual(textsIn(all, 'd:NormalizedVersion'), ['1.0.0', '1.1.0-Beta.2'])
        assert.deepEqual(textsIn(all, 'd:IsLatestVersion'), ['true', 'false'])
        assert.deepEqual(textsIn(all, 'd:IsAbsoluteLatestVersion'), ['false', 'true'])
        const latest = await feed(place, "/v2/FindPackagesById()?id='matrix.plain'&$filter=IsLatestVersion")
        assert.deepEqual(textsIn(latest, 'd:Version'), ['1.0.0'])
        const one = await feed(place, "/v2/Packages(Id='matrix.plain',Version='1.0')")
        const [, url = ''] = /<content type="application\/zip" src="([^"]+)"/.exec(one) ?? []
        assert.ok(url.startsWith(`${place.readFrom}/v2/package/`))
        const reply = await place.send(url, { headers: { authorization: place.authorization } })
        assert.equal(sha512(Buffer.from(await reply.arrayBuffer())), sha512(bytesOf(first)))
        const [user] = textsIn(await feed(place, "/v2/Packages(Id='Matrix.User',Version='0.1.0')"), 'd:Dependencies')
        assert.equal(user, 'Matrix.Plain:[1.0.0, ):.NETFramework4.5|::.NETStandard2.0')
      },
    },
    {
      name: 'version 2 searches, counts and pages',
      hosted: true,
      run: async (place) => {
        const search = "/v2/Search()?searchTerm='matrix'&includePrerelease=true&semVerLevel=2.0.0"
        assert.deepEqual(textsIn(await feed(place, search), 'd:NormalizedVersion'), ['1.0.0', '1.1.0-Beta.2'])
        const latest = `${search}&$filter=IsAbsoluteLatestVersion`
        assert.deepEqual(textsIn(await feed(place, latest), 'd:NormalizedVersion'), ['1.1.0-Beta.2'])
        const page = await feed(place, `${search}&$top=1&$inlinecount=allpages`)
        assert.deepEqual(textsIn(page, 'm:count'), ['2'])
        const [, next = ''] = /<link rel="next" href="([^"]+)"/.exec(page) ?? []
        const more = await feed(
          place,
          next.replaceAll('&#38;', '&').replaceAll('&#39;', "'").slice(place.readFrom.length),
        )
        assert.deepEqual(textsIn(more, 'd:NormalizedVersion'), ['1.1.0-Beta.2'])
        const count = await read(
          place,
          "/v2/Packages()/$count?$filter=tolower(Id) eq 'matrix.plain' and IsPrerelease eq false",
        )
        assert.equal(await count.text(), '1')
      },
    },
  ],
  refusals: [
    { name: 'refuses to publish', run: (place) => cutOff(push(place, packageOf({ ...first, version: '2.0.0' }))) },
    { name: 'refuses to unlist', run: (place) => cutOff(write(place, 'DELETE', '/v3/publish/Matrix.Plain/1.0.0')) },
  ],
}

const SYMBOLS = '<packageTypes><packageType name="SymbolsPackage"/></packageTypes>'

/** The first names that versions of the client look for (ServiceTypes.cs in NuGet.Client). */
const NEEDED = [
  'PackageBaseAddress/3.0.0',
  'RegistrationsBaseUrl',
  'RegistrationsBaseUrl/3.6.0',
  'SearchQueryService/3.0.0-beta',
  'SearchAutocompleteService/3.0.0-beta',
  'PackagePublish/2.0.0',
  'SymbolPackagePublish/4.9.0',
  'LegacyGallery/2.0.0',
]

interface Found {
  id: string
  version: string
  registration: string
}

interface Leaf {
  packageContent: string
  catalogEntry: Record<string, unknown>
}

function bytesOf(draft: PackageDraft): Buffer {
  return packages.get(draft) ?? assert.fail()
}

async function pushed(place: Place, draft: PackageDraft, expected: string[]): Promise<void> {
  const reply = await push(place, bytesOf(draft))
  assert.equal(reply.status, 201, await reply.text())
  const list = await read(place, `/v3/package/${draft.id.toLowerCase()}/index.json`, 'writeTo')
  assert.deepEqual((await object(list)).versions, expected, 'a client reads its own writes')
}

function push(place: Place, bytes: Buffer): Promise<Response> {
  return place.send(`${place.writeTo}/v3/publish/`, {
    method: 'PUT',
    headers: { authorization: place.authorization, 'content-type': PUSH_TYPE },
    body: pushForm(bytes),
  })
}

function write(place: Place, method: string, path: string): Promise<Response> {
  return place.send(place.writeTo + path, { method, headers: { authorization: place.authorization } })
}

async function listed(place: Place): Promise<unknown[]> {
  return (await leaves({ ...place, readFrom: place.writeTo }, 'matrix.plain')).map((leaf) => leaf.catalogEntry.listed)
}

async function versions(place: Place, id: string): Promise<unknown> {
  return (await object(await read(place, `/v3/package/${id}/index.json`))).versions
}

async function leaves(place: Place, id: string, registration = 'registration'): Promise<Leaf[]> {
  const { items } = (await object(await read(place, `/v3/${registration}/${id}/index.json`))) as {
    items: { items: Leaf[] }[]
  }
  return items.flatMap((page) => page.items)
}

async function feed(place: Place, path: string): Promise<string> {
  const reply = await read(place, path)
  const text = await reply.text()
  assert.equal(reply.status, 200, text)
  return text
}

function textsIn(document: string, name: string): (string | undefined)[] {
  return [...document.matchAll(new RegExp(`<${name.replace('.', '\\.')}(?: [^>]*)?>([^<]*)<`, 'g'))].map(
    ([, text]) => text,
  )
}

async function refused(reply: Response, status: number, sentence: RegExp): Promise<void> {
  const body = await reply.text()
  assert.equal(reply.status, status, body)
  assert.match((JSON.parse(body) as { detail: string }).detail, sentence)
}

async function cutOff(sent: Promise<Response>): Promise<void> {
  const reply = await sent
  await refused(reply, 503, /primary/)
  assert.ok(reply.headers.has('retry-after'))
}

async function object(reply: Response): Promise<Record<string, unknown>> {
  const text = await reply.text()
  assert.equal(reply.status, 200, text)
  return JSON.parse(text) as Record<string, unknown>
}

function sha512(bytes: Uint8Array): string {
  return createHash('sha512').update(bytes).digest('hex')
}
