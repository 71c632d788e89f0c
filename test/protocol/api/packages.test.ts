/** Packages as people see them, by REST, at the primary and at a node. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { helm } from '../../../formats/helm.js'
import { Relations } from '../../../formats/oci/relations.js'
import { inFull, readPackage } from '../../../protocol/registry/catalogue/reader.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { digestOf, Images, imageOf, indexOf } from '../../formats/oci/images.js'
import { chart } from '../../support/chart.js'
import { commitBody } from '../../support/hub.js'
import { grant, MemoryFleet } from '../../support/memory-fleet.js'
import { type GetJson, restOver } from '../../support/memory-rest.js'
import { publishDocument } from '../../support/npm-package.js'

const SIDES = ['primary', 'node'] as const

describe('packages by REST', () => {
  let fleet: MemoryFleet
  let get: GetJson
  before(async () => {
    fleet = await MemoryFleet.open()
    get = restOver(fleet)
    await fleet.repository('npm-local', 'npm')
    await fleet.repository('secret', 'npm', { public: false })
    await fleet.repository('all', 'npm', { type: 'virtual', members: ['npm-local', 'secret'] })
    await fleet.configure([grant('bob', 'secret', { path: 'shown' })])
    await publish('npm-local', 'left-pad', '1.0.0', { license: 'MIT', description: 'Pads <b>texts</b>' })
    await publish('npm-local', 'left-pad', '1.1.0', {
      license: 'MIT',
      description: 'Pads texts',
      keywords: ['string'],
      repository: 'github:somebody/left-pad',
      homepage: 'javascript:alert(1)',
    })
    await publish('npm-local', '@corp/app', '2.0.0', { dependencies: { 'left-pad': '^1.0.0' } })
    await publish('secret', 'shown', '1.0.0', { dependencies: { 'left-pad': '1' } })
    await publish('secret', 'hidden', '1.0.0', { dependencies: { 'left-pad': '1' } })
  })
  after(() => fleet.close())

  async function publish(key: string, name: string, version: string, more: object): Promise<void> {
    const send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    const body = JSON.stringify(publishDocument({ name, version, ...more }))
    const reply = await send(`/repository/${key}/${name.replace('/', '%2f')}`, {
      method: 'PUT',
      body,
      headers: { 'content-type': 'application/json' },
    })
    assert.equal(reply.status, 201, await reply.text())
  }

  it('a package with megabytes of entries is listed without holding them, and each version still tells everything', async () => {
    const record = await fleet.repository('large', 'npm')
    const padding = 'x'.repeat(200_000)
    for (let i = 0; i < 8; i++)
      await publish('large', 'heavy', `1.0.${i}`, { description: `Number ${i}`, os: [`os${i}`], padding })
    const read = await readPackage(undefined, fleet.primary.recorded(record), 'heavy')
    assert.deepEqual(
      read?.versions.slice(5).map((one) => one.record.meta),
      ['', '', ''],
    )
    assert.equal((await get('/repositories/large/version?package=heavy')).facts.description, 'Number 7')
    assert.equal((await get('/repositories/large/version?package=heavy&version=1.0.6')).facts.description, 'Number 6')
    const { items } = await get('/repositories/large/package/versions?package=heavy&limit=2')
    assert.deepEqual(
      items.map((one: { platforms: string[] }) => one.platforms),
      [['os7'], ['os6']],
    )
  })

  it('charts with megabytes of entries are listed without holding them, and keep their versions and facts', async () => {
    const record = await fleet.repository('large-charts', 'helm')
    const send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    for (let i = 0; i < 4; i++) {
      const more = `description: Number ${i}\nicon: ${'x'.repeat(400_000)}\n`
      const body = chart({ name: 'heavy', version: `1.0.${i}`, more })
      assert.equal((await send('/repository/large-charts/api/charts', { method: 'POST', body })).status, 201)
    }
    const recorded = fleet.primary.recorded(record)
    const { versions = [] } = (await readPackage(helm, recorded, 'heavy')) ?? {}
    assert.deepEqual(
      versions.map((one) => `${one.label} ${one.record.meta === '' ? 'abridged' : 'whole'}`),
      ['1.0.0 whole', '1.0.1 whole', '1.0.2 abridged', '1.0.3 abridged'],
    )
    const path = '/repositories/large-charts/version?package=heavy'
    assert.equal((await get(path)).facts.description, 'Number 3')
    assert.equal((await get(`${path}&version=1.0.2`)).facts.description, 'Number 2')

    const [last] = versions.slice(-1)
    assert.ok(last)
    const remote = Object.assign(Object.create(recorded), {
      held: () => recorded,
      version: () => assert.fail('The upstream is asked about a version that is held'),
    })
    assert.match((await inFull(remote, last)).record.meta, /Number 3/)
  })

  it('the list of a large data set says that it has not examined a commit', async () => {
    await fleet.repository('large-sets', 'huggingface')
    const send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    const folder = `${'x'.repeat(240)}/`.repeat(4)
    const many = Object.fromEntries(Array.from({ length: 1100 }, (_, i) => [folder + i, 'row']))
    for (const body of [commitBody(many), commitBody({ more: 'row' })])
      assert.ok((await send('/repository/large-sets/api/datasets/a/b/commit/main', { method: 'POST', body })).ok)
    const none = async () => []
    const listedFindings = { ofVersions: none, ofPackages: none, storedVersions: async () => new Set<string>() }
    const path = '/repositories/large-sets/package/versions?package=datasets/a/b&details=true'
    const { assessment } = (await restOver(fleet, { listedFindings })(path)).items[1].details
    assert.deepEqual([assessment.outcome, assessment.gaps[0].kind], ['unknown', 'unread'])
  })

  it('an image with more layers than are looked up at once is shown with all its files', async (t) => {
    const images = await Images.open()
    t.after(() => images.fleet.close())
    await images.push(
      'deep',
      '1',
      Array.from({ length: 70 }, (_, i) => `layer ${i}`),
    )
    const { files } = await restOver(images.fleet)('/repositories/images/version?package=deep')
    // The manifest and the configuration are files, too.
    assert.equal(files.length, 72)
  })

  it('the layers of images are read on demand, for an index and for each of its platforms', async (t) => {
    const images = await Images.open()
    t.after(() => images.fleet.close())
    const [amd, arm] = [imageOf(['base', 'amd64']), imageOf(['arm64'])]
    await images.push('multi', digestOf(amd), ['base', 'amd64'])
    await images.push('multi', digestOf(arm), ['arm64'])
    await images.put('multi', '1', indexOf(amd, arm))
    const relations = await Relations.of(images.fleet.primary.recorded(images.record), 'multi', { withBlobs: false })
    assert.deepEqual([...relations.named()], [amd, arm].map(digestOf))

    const digestsOf = async (version: string) => {
      const { files } = await restOver(images.fleet)(`/repositories/images/version?package=multi&version=${version}`)
      return files.map(({ path }: { path: string }) => path.slice(path.lastIndexOf('/') + 1)).sort()
    }
    const sorted = (...contents: string[]) => contents.map(digestOf).sort()
    assert.deepEqual(await digestsOf('1'), sorted(indexOf(amd, arm), amd, arm, '{}', 'base', 'amd64', 'arm64'))
    assert.deepEqual(await digestsOf(digestOf(arm)), sorted(arm, '{}', 'arm64'))
  })

  for (const side of SIDES) {
    it(`packages are listed with their newest version at the ${side}`, async () => {
      const { items, next } = await get('/repositories/npm-local/packages', { side })
      assert.deepEqual(
        items.map((one: Record<string, unknown>) => [one.package, one.version, one.versions]),
        [
          ['@corp/app', '2.0.0', 1],
          ['left-pad', '1.1.0', 2],
        ],
      )
      assert.equal(next, null)
    })

    it(`a version tells what its publisher wrote at the ${side}`, async () => {
      const found = await get('/repositories/npm-local/version?package=left-pad&version=latest', { side })
      assert.equal(found.version, '1.1.0')
      assert.deepEqual(found.tags, ['latest'])
      assert.equal(found.facts.description, 'Pads texts')
      assert.equal(found.facts.licence, 'MIT')
      assert.deepEqual(found.facts.keywords, ['string'])
      assert.deepEqual(found.facts.links, {
        homepage: null,
        source: 'https://github.com/somebody/left-pad',
        issues: null,
        documentation: null,
      })
      assert.deepEqual(
        found.files.map((file: { path: string }) => file.path),
        ['left-pad/-/left-pad-1.1.0.tgz'],
      )
    })
  }

  it('the versions of a package are listed in pages, the newest first', async () => {
    const first = await get('/repositories/npm-local/package/versions?package=left-pad&limit=1')
    const second = await get(
      `/repositories/npm-local/package/versions?package=left-pad&limit=1&after=${encodeURIComponent(first.next)}`,
    )
    const versions = [...first.items, ...second.items].map(({ version }: { version: string }) => version)
    assert.deepEqual([versions, second.next], [['1.1.0', '1.0.0'], null])
  })

  it('the highest version comes first, even if a lower one was published later', async () => {
    await fleet.repository('fixes', 'npm', { public: false })
    for (const version of ['1.9.4', '2.0.0', '1.9.5']) await publish('fixes', 'tool', version, {})
    const listed: string[] = []
    for (let next: string | null = ''; next !== null;) {
      const page = `limit=1${next === '' ? '' : `&after=${encodeURIComponent(next)}`}`
      const found = await get(`/repositories/fixes/package/versions?package=tool&${page}`, { as: 'ann' })
      listed.push(found.items[0].version)
      next = found.next
    }
    assert.deepEqual(listed, ['2.0.0', '1.9.5', '1.9.4'])
  })

  for (const side of SIDES)
    it(`versions that rules refuse are listed with the reason, and found, at the ${side}`, async () => {
      const key = `ruled-${side}`
      const block = (name: string, versions: string, reason: string) => ({ name, versions, reason })
      const blocked = [
        block('grid', '1.0.2', 'take 1.1'),
        block('grid', '1.1.1', 'leaks'),
        block('gone', '*', 'malware'),
      ]
      const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
      await fleet.repository(key, 'npm', { rules })
      for (const version of ['1.0.2', '1.1.0', '1.1.1']) await publish(key, 'grid', version, {})
      for (const version of ['1.0.0', '2.0.0']) await publish(key, 'gone', version, {})
      const rest = (path: string) => get(`/repositories/${key}/${path}`, { side })
      const listed = async (name: string) =>
        (await rest(`package/versions?package=${name}`)).items.map((one: { version: string; refusal: unknown }) => [
          one.version,
          one.refusal,
        ])
      const refusal = (what: string, reason: string) => ({
        rule: 'blocked',
        reason: `${what} is blocked in ${key}: ${reason}`,
        until: null,
      })
      assert.deepEqual(await listed('grid'), [
        ['1.1.1', refusal('grid@1.1.1', 'leaks')],
        ['1.1.0', null],
        ['1.0.2', refusal('grid@1.0.2', 'take 1.1')],
      ])
      const { version, versions, refused_versions, tags } = await rest('package?package=grid')
      assert.deepEqual([version, versions, refused_versions, tags], ['1.1.0', 1, 2, { latest: '1.1.0' }])
      assert.equal((await rest('explain?package=grid')).newest_refused.version, '1.1.1')

      const why = refusal('gone@2.0.0', 'malware')
      const gone = await rest('version?package=gone')
      assert.deepEqual([gone.version, gone.refusal, gone.installs], ['2.0.0', why, []])
      assert.equal((await rest('explain?package=gone')).reason, why.reason)
      assert.deepEqual((await rest('packages?prefix=gone')).items[0].refusal, why)
      const search = async (q: string) => (await get(`/search/packages?q=${q}&repository=${key}`, { side })).items[0]
      assert.deepEqual((await search('gone')).refusal, why)
      assert.deepEqual((await search('grid@1.1.1')).refusal, refusal('grid@1.1.1', 'leaks'))
    })

  for (const side of SIDES)
    it(`a version is installed from a virtual repository that contains its dependencies, at the ${side}`, async () => {
      const source = async (path: string, as?: string) => {
        const found = await get(`/repositories/${path}`, as === undefined ? { side } : { side, as })
        assert.ok(found.installs[0].text.includes(`/repository/${found.installs_from}/`), found.installs[0].text)
        return found.installs_from
      }
      const open = `open-${side}`
      await fleet.repository(open, 'npm')
      await publish(open, 'grid', '1.0.0', {})
      assert.equal(await source(`${open}/version?package=grid`), open)
      // These are of no use: one is private, one blocks the version, and in one another member has it.
      const virtual = { type: 'virtual' as const, members: [open] }
      const blocked = [{ name: 'grid', reason: 'leaks' }]
      const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
      await fleet.repository(`a-${side}`, 'npm', { ...virtual, public: false })
      await fleet.repository(`b-${side}`, 'npm', { ...virtual, rules })
      await fleet.repository(`other-${side}`, 'npm')
      await publish(`other-${side}`, 'grid', '1.0.0', { description: 'Another one' })
      await fleet.repository(`c-${side}`, 'npm', { ...virtual, members: [`other-${side}`, open] })
      assert.equal(await source(`${open}/version?package=grid`), open)
      assert.equal(await source(`${open}/version?package=grid`, 'ann'), `a-${side}`)
      await fleet.repository(`d-${side}`, 'npm', { ...virtual, members: [open, `other-${side}`] })
      assert.equal(await source(`${open}/version?package=grid`), `d-${side}`)
    })

  it('an image is installed as latest, not as the pull request that was pushed last', async (t) => {
    const images = await Images.open()
    t.after(() => images.fleet.close())
    const rest = restOver(images.fleet)
    const install = async (name: string) => {
      const { version, installs } = await rest(`/repositories/images/version?package=${name}`)
      const [listed] = (await rest(`/repositories/images/packages?prefix=${name}`)).items
      assert.equal(listed.version, version)
      return installs[0].text.split(`${name}:`).at(-1)
    }
    for (const tag of ['1.4.2', 'latest']) await images.push('front', tag, ['released'])
    await images.push('front', 'pr-1234', ['tried'])
    assert.equal(await install('front'), '1.4.2')
    for (const tag of ['1.10', '1.9', 'pr-1234']) await images.push('back', tag, [tag])
    assert.equal(await install('back'), '1.10')
  })

  it('an image for several platforms tells the platform, the whole size and the layers of each', async (t) => {
    const images = await Images.open()
    t.after(() => images.fleet.close())
    const rest = restOver(images.fleet)
    const config = (architecture: string) => JSON.stringify({ os: 'linux', architecture })
    const platforms = ['amd64', 'arm64'].map((one, i) => ({ config: config(one), layer: one.repeat(100 * (i + 1)) }))
    const manifests = platforms.map(({ config, layer }) => {
      const described = (bytes: string) => ({ mediaType: 'application/x', digest: digestOf(bytes), size: bytes.length })
      const configOf = { ...described(config), mediaType: 'application/vnd.oci.image.config.v1+json' }
      return JSON.stringify({ ...JSON.parse(imageOf([])), config: configOf, layers: [described(layer)] })
    })
    for (const one of platforms.flatMap(({ config, layer }) => [config, layer])) await images.upload('front', one)
    for (const one of manifests) assert.equal((await images.put('front', digestOf(one), one)).status, 201)
    assert.equal((await images.put('front', 'latest', indexOf(...manifests))).status, 201)

    const expected = platforms.map(({ config, layer }, i) => ({
      id: digestOf(manifests[i] ?? ''),
      platforms: [`linux/${['amd64', 'arm64'][i]}`],
      bytes: [config, layer, manifests[i] ?? ''].reduce((sum, one) => sum + one.length, 0),
      layers: [{ digest: digestOf(layer), size: layer.length, media_type: 'application/x' }],
    }))
    assert.deepEqual((await rest('/repositories/images/version?package=front')).parts, expected)
    const alone = await rest(`/repositories/images/version?package=front&version=${expected[1]?.id}`)
    assert.equal(alone.bytes, expected[1]?.bytes)
    assert.ok(alone.files.some(({ path }: { path: string }) => path.endsWith(digestOf(platforms[1]?.layer ?? ''))))
  })

  it('a search finds packages by name, and names nothing that the visitor may not see', async () => {
    const names = async (q: string, as?: string) =>
      (await get(`/search/packages?q=${encodeURIComponent(q)}`, as === undefined ? {} : { as })).items.map(
        (one: { package: string }) => one.package,
      )
    assert.deepEqual(await names('pad'), ['left-pad'])
    assert.deepEqual(await names('hidden'), [])
    assert.deepEqual(await names('hidden', 'bob'), [])
    assert.deepEqual(await names('hidden', 'ann'), ['hidden'])
    assert.deepEqual(await names('depends:left-pad'), ['@corp/app'])
    assert.deepEqual(await names('depends:left-pad', 'bob'), ['shown', '@corp/app'])
  })

  it('a package is found in another spelling after exact matches, and with slips if nothing else is found', async () => {
    await fleet.repository('widgets', 'npm')
    for (const name of ['@acme/date-picker', 'react-datepicker', 'dialog']) await publish('widgets', name, '1.0.0', {})
    const search = async (q: string, limit = 9) => {
      const found: string[] = []
      for (let after = ''; ;) {
        const page = await get(`/search/packages?repository=widgets&limit=${limit}&q=${encodeURIComponent(q)}${after}`)
        found.push(...page.items.map((one: { package: string }) => one.package))
        if (page.next === null) return found
        after = `&after=${encodeURIComponent(page.next)}`
      }
    }
    const both = ['react-datepicker', '@acme/date-picker']
    assert.deepEqual(await search('datepicker'), both)
    assert.deepEqual(await search('date-picker'), both.toReversed())
    for (const slip of ['date piker', 'date-piker', 'datepikcer'])
      assert.deepEqual((await search(slip)).sort(), both.toSorted())
    assert.deepEqual((await search('date piker', 1)).sort(), both.toSorted())
    assert.deepEqual(await search('calendar'), [])
    for (const sort of ['name', 'size'])
      assert.deepEqual((await get(`/repositories/widgets/packages?name=Picker&sort=${sort}`)).items.length, 2)
  })

  it('dependents are only those that the visitor may see', async () => {
    const path = '/search/dependents?format=npm&package=left-pad'
    const ofAll = (await get(path)).items.map((one: Record<string, unknown>) => [one.package, one.range])
    assert.deepEqual(ofAll, [['@corp/app', '^1.0.0']])
    const ofBob = (await get(path, { as: 'bob' })).items.map((one: Record<string, unknown>) => one.package)
    assert.deepEqual(ofBob, ['@corp/app', 'shown'])
  })

  it('a package that the visitor may not see is answered like one that does not exist', async () => {
    const refusal = async (name: string, as: string) => {
      const error = await get(`/repositories/secret/package?package=${name}`, { as }).then(
        () => undefined,
        (thrown: unknown) => thrown,
      )
      assert.ok(error instanceof RegistryError)
      return [error.kind, error.message.replace(name, '…')]
    }
    assert.deepEqual(await refusal('hidden', 'bob'), await refusal('absent', 'bob'))
    assert.equal((await get('/repositories/secret/package?package=shown', { as: 'bob' })).version, '1.0.0')
  })
})

describe('searches and lists over many packages', () => {
  let fleet: MemoryFleet
  let get: GetJson
  before(async () => {
    fleet = await MemoryFleet.open()
    get = restOver(fleet)
    await fleet.repository('files', 'generic')
    await fleet.repository('others', 'generic', { public: false })
    await fleet.repository('both', 'generic', { type: 'virtual', members: ['files', 'others'] })
    const send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
    for (let i = 0; i < 25; i++)
      assert.ok((await send(`/repository/files/tools/tool-${10 + i}.bin`, { method: 'PUT', body: `${i}` })).ok)
    assert.ok((await send('/repository/others/tools/tool-10.bin', { method: 'PUT', body: 'hidden' })).ok)
    assert.ok((await send('/repository/others/tools/secret.bin', { method: 'PUT', body: 'hidden' })).ok)
  })
  after(() => fleet.close())

  async function pages(path: string, as?: string): Promise<string[]> {
    const names: string[] = []
    let after = ''
    for (let i = 0; i < 30; i++) {
      const page = await get(`${path}&limit=4${after}`, as === undefined ? {} : { as })
      names.push(...page.items.map((one: { package: string }) => one.package))
      if (page.next === null) return names
      after = `&after=${encodeURIComponent(page.next)}`
    }
    return assert.fail(`${path} has no end`)
  }
  const all = Array.from({ length: 25 }, (_, i) => `tools/tool-${10 + i}.bin`)

  for (const [query, expected] of [
    ['sort=name', all],
    ['sort=name&descending=true', [...all].reverse()],
    ['sort=published', all],
    ['sort=published&descending=true', [...all].reverse()],
    ['sort=name&prefix=tools/tool-1', all.slice(0, 10)],
    ['sort=size', all],
  ] as const)
    it(`the pages of a list with ${query} have every package once, in order`, async () => {
      assert.deepEqual(await pages(`/repositories/files/packages?${query}`), expected)
    })

  it('the pages of a search have every match once', async () => {
    assert.deepEqual((await pages('/search/packages?q=tool')).sort(), all)
  })

  it('a virtual repository lists the packages of the members that the visitor may read', async () => {
    assert.deepEqual(await pages('/repositories/both/packages?sort=name'), all)
    assert.deepEqual(await pages('/repositories/both/packages?sort=name', 'ann'), ['tools/secret.bin', ...all])
  })

  it('a file is found by its checksum and by its name', async () => {
    const digest = createHash('sha256').update('3').digest('hex')
    const { items } = await get(`/search/packages?q=${digest}`)
    assert.deepEqual([items[0].package, items[0].path, items[0].matched], [all[3], all[3], 'checksum'])
    const named = (await get('/search/packages?q=file:tool-13.bin')).items
    assert.deepEqual([named[0].path, named[0].matched], [all[3], 'file'])
  })

  it('a cursor that an earlier release gave out goes on working, and other texts are refused', async () => {
    const cursorOf = (place: unknown[]) => Buffer.from(JSON.stringify(place)).toString('base64url')
    const packages = '/repositories/files/packages?limit=1&after='
    assert.equal((await get(packages + cursorOf([0, all[3]]))).items[0].package, all[4])
    const files = '/search/artifacts?path=*&repository=files&limit=1&after='
    assert.equal((await get(files + cursorOf(['files', all[3]]))).items[0].path, all[4])
    assert.equal((await get(`/repositories/files/artifacts?limit=1&after=${all[3]}`)).items[0].path, all[4])
    for (const url of [packages, files]) await assert.rejects(get(`${url}nonsense`), { kind: 'invalid' })
  })

  it('the first page of a search for files has the hits, however many repositories come before them', async () => {
    for (let i = 0; i < 40; i++) await fleet.repository(`a-${i}`, 'generic')
    const { items, next } = await get('/search/artifacts?name=tool-13.bin')
    assert.deepEqual([items.map((one: { path: string }) => one.path), next], [['tools/tool-13.bin'], null])
  })
})
