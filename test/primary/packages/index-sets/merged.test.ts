/** Signed indexes of virtual repositories that list the packages of an upstream together with those that were published here. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { describe, it } from 'node:test'
import { gunzipSync, gzipSync } from 'node:zlib'
import { NO_RULES, type RepositoryRecord } from '../../../../protocol/contract/records/repositories.js'
import { DAY_MS } from '../../../../protocol/registry/rules/minimum-age.js'
import { NO_SAFEGUARDS } from '../../../../protocol/registry/rules/safeguards.js'
import { debOf } from '../../../support/debian-package.js'
import { untilDespiteErrors } from '../../../support/fleet.js'
import { MemoryFleet } from '../../../support/memory-fleet.js'
import { ORIGIN } from '../../../support/request.js'
import { rpmPackage } from '../../../support/rpm-package.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, status } from '../../../support/upstream.js'

const SUITE = 'dists/bookworm/'
const AMD64 = `${SUITE}main/binary-amd64/Packages.gz`
const TTL_MS = 61_000
const WAIT_A_WEEK = {
  kind: 'access',
  subject: 'safeguards',
  id: 'registry',
  record: { ...NO_SAFEGUARDS, minimumAgeDays: 7 },
} as const

describe('a virtual Debian repository over an upstream', () => {
  it('lists everything with one signature, and passes on unchanged what nothing here concerns', async () => {
    await using w = await world()
    w.replace({ moss: '1.0', fern: '1.0' })
    await w.publish('leaf')
    const release = await w.text(`${SUITE}Release`)
    assert.match(release, /^Origin: Cairn\nLabel: all\nSuite: bookworm\nCodename: bookworm\n/m)
    assert.match(release, /^Architectures: all amd64 arm64 armhf i386\nComponents: main\n/m)
    assert.deepEqual(await w.packages(), ['fern 1.0', 'leaf 1.0', 'moss 1.0'])
    for (const [, digest = '', size, path = ''] of release.matchAll(/^ ([0-9a-f]{64}) (\d+) (\S+\.gz)$/gm)) {
      const named = `${SUITE}${path.replace(/[^/]+$/, '')}by-hash/SHA256/${digest}`
      for (const place of [named, SUITE + path]) {
        const content = await w.get(place)
        assert.equal(`${sha256(content)} ${content.length}`, `${digest} ${size}`, place)
      }
    }
    assert.match(release, new RegExp(`^ ${sha256(w.translation)} \\d+ main/i18n/Translation-en\\.gz$`, 'm'))
    assert.equal(await w.text('key.asc'), await w.text('key.asc', 'node'))
    assert.equal(await w.text('pool/main/moss_1.0_amd64.deb'), 'moss 1.0')
  })

  it('asks the upstream for nothing until somebody reads it, nor for each publish', async () => {
    await using w = await world()
    w.replace({ moss: '1.0' })
    await w.publish('leaf')
    assert.equal(w.upstream.asked.length, 0)
    await w.packages()
    const asked = w.upstream.asked.length
    await w.publish('fern')
    assert.deepEqual(await w.packages(), ['fern 1.0', 'leaf 1.0', 'moss 1.0'])
    assert.equal(w.upstream.asked.length, asked)
  })

  it('hides the name of a package that was published here in the lists of the upstream, unless names are merged', async () => {
    await using w = await world()
    w.replace({ moss: '1.0', fern: '1.0' })
    assert.deepEqual(await w.packages(), ['fern 1.0', 'moss 1.0'])
    await w.publish('moss', '0.5')
    assert.deepEqual(await w.packages(), ['fern 1.0', 'moss 0.5'])
    const rules = { blocked: [], cooldownDays: 0, cooldownExceptions: [], reservedNames: [], mergedNames: ['moss'] }
    await w.fleet.repository('all', 'debian', { ...VIRTUAL, rules })
    await w.fleet.indexer.settled()
    assert.deepEqual(await w.packages(), ['fern 1.0', 'moss 0.5', 'moss 1.0'])
  })

  it("removes an upstream's claim to provide a name once that is published here or reserved, and keeps its package", async () => {
    await using w = await world()
    w.replace({ fern: '1.0' }, 'SHA256', 'provides: Moss:any (= 9),\n plant, acme-tool\n')
    const provided = async () => {
      assert.ok((await w.packages()).includes('fern 1.0'))
      return /^provides: (.*?)\nFilename/ims.exec(gunzipSync(await w.get(AMD64)).toString())?.[1]
    }
    await w.publish('leaf')
    assert.equal(await provided(), 'Moss:any (= 9),\n plant, acme-tool')
    await w.publish('moss')
    assert.equal(await provided(), 'plant, acme-tool')
    const rules = { ...NO_RULES, reservedNames: ['acme-*'], mergedNames: ['moss'] }
    await w.fleet.repository('all', 'debian', { ...VIRTUAL, rules })
    await w.fleet.indexer.settled()
    assert.equal(await provided(), 'Moss:any (= 9), plant')
  })

  it('leaves out versions of the upstream that rules block, so that apt chooses another one', async () => {
    await using w = await world()
    w.replace({ moss: '1:1.0', fern: '1.0' })
    assert.deepEqual(await w.packages(), ['fern 1.0', 'moss 1:1.0'])
    const block = (versions: string) => {
      const blocked = [{ name: 'moss', versions, reason: 'too dry' }]
      const rules = { blocked, cooldownDays: 0, cooldownExceptions: [], reservedNames: [], mergedNames: [] }
      return w.fleet.repository('far', 'debian', { type: 'remote', upstream: w.upstream.url, rules })
    }
    await block('<=1:1.0')
    await w.fleet.indexer.settled()
    assert.deepEqual(await w.packages(), ['fern 1.0'])
    await block('>1:1.0')
    await w.fleet.indexer.settled()
    assert.deepEqual(await w.packages(), ['fern 1.0', 'moss 1:1.0'])
  })

  it('leaves out a package once a client has found it too young, and lists it again when it has come of age', async (t) => {
    await using w = await world()
    w.replace({ moss: '1.0', fern: '1.0' })
    for (const [name, days] of [
      ['moss', 1],
      ['fern', 9],
    ] as const) {
      const modified = new Date(w.fleet.nowMs - days * DAY_MS).toUTCString()
      w.upstream.answer(
        `/pool/main/${name}_1.0_amd64.deb`,
        bytes(Buffer.from(`${name} 1.0`), { 'last-modified': modified }),
      )
    }
    await w.fleet.configure([WAIT_A_WEEK])
    assert.deepEqual(await w.packages(), ['fern 1.0', 'moss 1.0'])
    const planning = t.mock.method(w.fleet.indexer, 'rebuildAfter')
    await w.get('pool/main/fern_1.0_amd64.deb')
    assert.equal(planning.mock.callCount(), 0)
    assert.equal((await w.ask('pool/main/moss_1.0_amd64.deb')).status, 403)
    await untilDespiteErrors(async () => (await w.packages('node')).join() === 'fern 1.0')
    const [record, delayMs] = planning.mock.calls.at(-1)?.arguments ?? assert.fail()
    assert.equal(delayMs, DAY_MS)
    w.fleet.nowMs += 7 * DAY_MS
    w.fleet.indexer.rebuildAfter(record, 0)
    await untilDespiteErrors(async () => (await w.packages()).length === 2)
  })

  it('a merged suite has packages for every architecture in the list of each one, so that debootstrap finds them', async () => {
    await using w = await world()
    w.replace({ moss: '1.0' })
    await w.publish('leaf', '1.0', 'all')
    assert.match(await w.text(`${SUITE}Release`), /^No-Support-for-Architecture-all: Packages$/m)
    const listed = async (architecture: string) =>
      gunzipSync(await w.get(`${SUITE}main/binary-${architecture}/Packages.gz`))
        .toString()
        .match(/^Package: .*/gm)
    for (const architecture of ['amd64', 'arm64'])
      assert.deepEqual(await listed(architecture), ['Package: moss', 'Package: leaf'])
    assert.deepEqual(await listed('i386'), ['Package: leaf'])
  })

  it('reads another form of a list if the upstream does not have the one that its Release file names', async () => {
    await using w = await world()
    w.replace({ moss: '1.0' })
    w.upstream.answer(`/${AMD64}`, status(404))
    w.upstream.answer(`/${AMD64.replace('.gz', '')}`, bytes(w.list()))
    await w.publish('leaf')
    assert.deepEqual(await w.packages(), ['leaf 1.0', 'moss 1.0'])
  })

  it('reads an upstream whose Release file has SHA-512 only', async () => {
    await using w = await world()
    w.replace({ moss: '1.0' }, 'SHA512')
    await w.publish('leaf')
    assert.deepEqual(await w.packages(), ['leaf 1.0', 'moss 1.0'])
    const sum = createHash('sha512').update(w.translation).digest('hex')
    const [, others = ''] = (await w.text(`${SUITE}Release`)).split('\nSHA512:\n')
    assert.match(others, new RegExp(`^ ${sum} \\d+ main/i18n/Translation-en\\.gz$`, 'm'))
  })

  it('follows the upstream, and keeps the last generation while it is away or replaces its lists', async () => {
    await using w = await world()
    w.replace({ moss: '1.0' })
    await w.publish('leaf')
    await w.packages()
    w.upstream.answer(`/${SUITE}Release`, status(503))
    await w.later()
    assert.deepEqual(await w.packages(), ['leaf 1.0', 'moss 1.0'])
    w.replace({ moss: '2.0' })
    w.upstream.answer(`/${AMD64}`, status(404))
    await w.later()
    assert.deepEqual(await w.packages(), ['leaf 1.0', 'moss 1.0'])
    w.replace({ moss: '3.0' })
    await untilDespiteErrors(async () => {
      await w.later()
      return (await w.packages()).includes('moss 3.0')
    })
    for (const side of ['primary', 'node'] as const) assert.deepEqual(await w.packages(side), ['leaf 1.0', 'moss 3.0'])
    w.fleet.cutOff = true
    assert.deepEqual(await w.packages('node'), ['leaf 1.0', 'moss 3.0'])
  })

  it('gives no empty list when the upstream is away at the first request', async () => {
    await using w = await world()
    w.upstream.answer(`/${SUITE}InRelease`, status(503))
    assert.equal((await w.ask(`${SUITE}InRelease`)).status, 503)
    assert.equal((await w.ask(`${SUITE}InRelease`, 'node')).status, 503)
  })

  it('goes on after a restart without changing anything', async () => {
    await using w = await world()
    w.replace({ moss: '1.0', leaf: '0.5' })
    await w.publish('leaf')
    await w.packages()
    const { number } = w.fleet.ledger.state.head
    w.fleet.indexer.start()
    await w.fleet.indexer.settled()
    assert.equal(w.fleet.ledger.state.head.number, number)
    await w.publish('fern')
    assert.deepEqual(await w.packages(), ['fern 1.0', 'leaf 1.0', 'moss 1.0'])
  })
})

describe('a virtual RPM repository over an upstream', () => {
  // openSUSE has SHA-512 only, and Artifactory writes SHA-1.
  for (const [type, algorithm] of [
    ['sha256', 'sha256'],
    ['sha512', 'sha512'],
    ['sha', 'sha1'],
  ] as const)
    it(`lists all packages in each of the three lists, with the groups of the upstream, whose checksums are ${type}`, () =>
      listsAll(type, (content) => createHash(algorithm).update(content).digest('hex')))

  for (const [what, answer] of [
    ['unknown checksums', `<repomd><data type="primary"><checksum type="crc">1</checksum></data></repomd>`],
    ['a page instead of indexes', '<html>We are down for maintenance</html>'],
  ] as const)
    it(`lists the packages that were published here beside an upstream with ${what}, and reports it`, async () => {
      await using w = await world('rpm')
      w.upstream.answer('/repodata/repomd.xml', bytes(Buffer.from(answer)))
      for (const name of ['leaf', 'fern']) {
        await w.upload(name)
        const [, href = ''] = /href="([^"]+primary[^"]+)"/.exec(await w.text('repodata/repomd.xml')) ?? []
        assert.match(gunzipSync(await w.get(href)).toString(), new RegExp(`<name>${name}<`))
      }
      assert.match(String(w.fleet.failures[0]), /upstream/)
    })

  it('lets no package of the upstream provide or obsolete one that was published here, but require it', async () => {
    await using w = await world('rpm')
    const claims = (moss: string) =>
      `<rpm:provides><rpm:entry name="fern"/><rpm:entry name="${moss}(x86-64)"/><rpm:entry name="plant"/></rpm:provides>` +
      `<rpm:requires><rpm:entry name="moss"/></rpm:requires><rpm:obsoletes><rpm:entry name="${moss}"/></rpm:obsoletes>`
    const list = gzipSync(`<x>${entryOf('fern', '1.0').replace('</package>', `${claims('moss')}</package>`)}</x>`)
    const href = `repodata/${sha256(list)}-primary.xml.gz`
    const data = `<data type="primary"><checksum type="sha256">${sha256(list)}</checksum><location href="${href}"/></data>`
    w.upstream.answer(`/${href}`, bytes(list))
    w.upstream.answer('/repodata/repomd.xml', bytes(Buffer.from(`<repomd>${data}</repomd>`)))
    await w.upload('moss')
    const [, primary = ''] = /href="([^"]+primary[^"]+)"/.exec(await w.text('repodata/repomd.xml')) ?? []
    assert.ok(gunzipSync(await w.get(primary)).includes(claims('upstream(moss)')))
  })

  it('leaves out the packages that the list dates within the minimum age, for as long as the registry has one', async () => {
    await using w = await world('rpm')
    const dated = (version: string, days: number) => {
      const seconds = Math.floor((w.fleet.nowMs - days * DAY_MS) / 1000)
      return entryOf('moss', version).replace('</package>', `<time file="${seconds}" build="1"/></package>`)
    }
    const list = gzipSync(`<x packages="2">\n${dated('1.0', 9)}\n${dated('2.0', 1)}\n</x>\n`)
    const href = `repodata/${sha256(list)}-primary.xml.gz`
    const data = `<checksum type="sha256">${sha256(list)}</checksum><location href="${href}"/><size>${list.length}</size>`
    w.upstream.answer(`/${href}`, bytes(list))
    w.upstream.answer(
      '/repodata/repomd.xml',
      bytes(Buffer.from(`<repomd><data type="primary">${data}</data></repomd>`)),
    )
    const listed = async () => {
      const [, primary = ''] = /href="([^"]+primary[^"]+)"/.exec(await w.text('repodata/repomd.xml')) ?? []
      return String(
        gunzipSync(await w.get(primary))
          .toString()
          .match(/(?<= ver=")[^"]+/g),
      )
    }
    assert.equal(await listed(), '1.0,2.0')
    await w.fleet.configure([WAIT_A_WEEK])
    await untilDespiteErrors(async () => (await listed()) === '1.0')
    await w.fleet.configure([{ ...WAIT_A_WEEK, record: NO_SAFEGUARDS }])
    await untilDespiteErrors(async () => (await listed()) === '1.0,2.0')
  })

  it('has the advisories and the module streams of all members, and reads those of the upstream once', async () => {
    await using w = await world('rpm')
    const updates = (id: string) => `<update type="security"><id>${id}</id>${' '.repeat(40_000)}</update>`
    const stream = (name: string) => `document: modulemd\ndata: {name: ${name}}`
    const files = {
      'primary.xml.gz': gzipSync('<x packages="0">\n</x>\n'),
      'updateinfo.xml.gz': gzipSync(`<?xml version="1.0"?>\n<updates from="far">${updates('FAR-1')}</updates>\n`),
      'modules.yaml.gz': gzipSync(`# streams\n---\n${stream('far')}\n...`),
    }
    const data = Object.entries(files).map(([name, content]) => {
      const href = `repodata/${sha256(content)}-${name}`
      w.upstream.answer(`/${href}`, bytes(content))
      return `<data type="${name.split('.')[0]}"><checksum type="sha256">${sha256(content)}</checksum><location href="${href}"/></data>`
    })
    w.upstream.answer('/repodata/repomd.xml', bytes(Buffer.from(`<repomd>${data.join('')}</repomd>`)))
    for (const key of ['second', 'third']) await w.fleet.repository(key, 'rpm')
    await w.fleet.repository('all', 'rpm', { ...VIRTUAL, members: ['own', 'second', 'third', 'far'] })
    const ann = w.fleet.client('primary', await w.token())
    const upload = async (key: string, name: string, body: string) => {
      assert.ok((await ann(`/repository/${key}/repodata/${name}`, { method: 'PUT', body })).ok)
      await w.fleet.indexer.settled()
    }
    const joined = async (name: string) => {
      const repomd = await w.text('repodata/repomd.xml', 'node')
      const [href = '', ...others] = repomd.match(new RegExp(`repodata/[^"]+${name}[^"]*`, 'g')) ?? []
      const text = gunzipSync(await w.get(href, 'node'))
      assert.deepEqual([others, repomd.includes(sha256(text))], [[], true])
      return String(text)
    }
    await upload('own', 'updateinfo.xml', `<updates>${updates('OWN-1')}</updates>`)
    await upload('own', 'modules.yaml', stream('own'))
    assert.equal(await joined('modules'), `# streams\n---\n${stream('far')}\n...\n---\n${stream('own')}\n`)
    await upload('second', 'updateinfo.xml', `<updates>${updates('OWN-2')}</updates>`)
    await upload('third', 'updateinfo.xml', '<updates/>')
    const all = ['OWN-1', 'OWN-2', 'FAR-1'].map(updates).join('')
    assert.equal(await joined('updateinfo'), `<?xml version="1.0" encoding="UTF-8"?>\n<updates>${all}</updates>\n`)
    assert.equal(w.upstream.asked.filter(({ path }) => path.includes('updateinfo')).length, 1)
  })

  it("leaves out and reports a member's advisories that cannot be read, and refuses a cut upload", async () => {
    await using w = await world('rpm')
    const update = (id: string) => `<update><id>${id}</id>${' '.repeat(40_000)}</update>`
    const page = Buffer.from('<!DOCTYPE html><html><body>Not here</body></html>')
    const whole = gzipSync(`<updates>${update('FAR-1')}</updates>`)
    const members: [key: string, named: Buffer, sent?: Buffer][] = [
      ['page', gzipSync(page)],
      ['replaced', gzipSync('<updates/>'), page],
      ['cut', gzipSync(`<updates>${update('CUT-1')}<update>`)],
      ['broken', whole.subarray(0, -12)],
      ['empty', gzipSync('')],
      ['whole', whole],
    ]
    for (const [key, named, sent] of members) {
      const files = { primary: gzipSync('<x packages="0">\n</x>\n'), updateinfo: named }
      const data = Object.entries(files).map(([type, content]) => {
        const href = `repodata/${sha256(content)}-${type}.xml.gz`
        const isPage = sent !== undefined && type === 'updateinfo'
        w.upstream.answer(`/${key}/${href}`, isPage ? bytes(sent, { 'content-type': 'text/html' }) : bytes(content))
        return `<data type="${type}"><checksum type="sha256">${sha256(content)}</checksum><location href="${href}"/></data>`
      })
      w.upstream.answer(`/${key}/repodata/repomd.xml`, bytes(Buffer.from(`<repomd>${data.join('')}</repomd>`)))
      await w.fleet.repository(key, 'rpm', { type: 'remote', upstream: `${w.upstream.url}${key}/` })
    }
    await w.fleet.repository('all', 'rpm', { ...VIRTUAL, members: ['own', ...members.map(([key]) => key)] })
    const ann = w.fleet.client('primary', await w.token())
    const upload = (body: string) => ann('/repository/own/repodata/updateinfo.xml', { method: 'PUT', body })
    assert.match(await (await upload(`<updates>${update('OWN-1')}`)).text(), /cut short/)
    assert.equal((await upload(`<updates>${update('OWN-1')}</updates>`)).status, 201)
    await w.fleet.indexer.settled()
    const [href = ''] = /repodata\/[^"]+updateinfo[^"]*/.exec(await w.text('repodata/repomd.xml')) ?? []
    assert.equal(
      String(gunzipSync(await w.get(href))),
      `<?xml version="1.0" encoding="UTF-8"?>\n<updates>${update('OWN-1')}${update('FAR-1')}</updates>\n`,
    )
    const log = String(w.fleet.failures)
    const reported = members.filter(([, named]) => log.includes(`leaves out repodata/${sha256(named)}-updateinfo`))
    assert.deepEqual(
      reported.map(([key]) => key),
      ['page', 'replaced', 'cut', 'broken'],
    )
  })

  async function listsAll(sum: string, digest: (content: Buffer) => string): Promise<void> {
    await using w = await world('rpm')
    const packages = [entryOf('moss', '1.0'), entryOf('leaf', '0.5')]
    const lists = Object.fromEntries(
      ['primary', 'filelists', 'other'].map((type) => [
        type,
        gzipSync(`<x packages="2">\n${packages.join('\n')}\n</x>\n`),
      ]),
    )
    const files = { ...lists, group: Buffer.from('<comps/>'), primary_db: Buffer.from('a database') }
    const data = Object.entries(files).map(([type, content]) => {
      const href = `repodata/${digest(content)}-${type}.${type === 'group' ? 'xml' : type === 'primary_db' ? 'sqlite.bz2' : 'xml.gz'}`
      w.upstream.answer(`/${href}`, bytes(content))
      return `<data type="${type}"><checksum type="${sum}">${digest(content)}</checksum><location href="${href}"/><size>${content.length}</size></data>`
    })
    w.upstream.answer('/repodata/repomd.xml', bytes(Buffer.from(`<repomd>${data.join('')}</repomd>`)))
    await w.upload('leaf')
    const repomd = await w.text('repodata/repomd.xml')
    const named = new Map(
      [...repomd.matchAll(/<data type="(\w+)">[\s\S]*?href="([^"]+)"/g)].map(([, type, href]) => [type, href]),
    )
    assert.deepEqual([...named.keys()], ['primary', 'filelists', 'other', 'group'])
    for (const type of ['primary', 'filelists', 'other']) {
      const list = gunzipSync(await w.get(named.get(type) ?? '')).toString()
      assert.match(
        list,
        /^<\?xml[\s\S]*packages="2">\n<package [\s\S]*<\/package>\n<package [\s\S]*<\/package>\n<\/\w+>\n$/,
      )
      assert.equal(list.match(/moss/g)?.length, 1, type)
      assert.ok(!list.includes('0.5'), type)
    }
    assert.equal(await w.text(named.get('group') ?? ''), '<comps/>')
  }
})

const VIRTUAL: Partial<RepositoryRecord> = { type: 'virtual', members: ['own', 'far'] }

async function world(format = 'debian') {
  const upstream: ScriptedUpstream = await scriptedUpstream()
  const fleet = await MemoryFleet.open()
  await fleet.repository('own', format)
  await fleet.repository('far', format, { type: 'remote', upstream: upstream.url })
  await fleet.repository('all', format, VIRTUAL)
  const token = async () => `Bearer ${await fleet.token('ann')}`
  const ask = (path: string, side: 'primary' | 'node' = 'primary') =>
    fleet.client(side)(`${ORIGIN}/repository/all/${path}`)
  const get = async (path: string, side?: 'primary' | 'node') => {
    const reply = await ask(path, side)
    assert.equal(reply.status, 200, path)
    return Buffer.from(await reply.arrayBuffer())
  }
  const translation = gzipSync('Package: moss\n')
  let plain = Buffer.alloc(0)
  return {
    upstream,
    fleet,
    token,
    ask,
    get,
    translation,
    /** The list of the upstream before compression. */
    list: () => plain,
    text: async (path: string, side?: 'primary' | 'node') => String(await get(path, side)),
    upload: async (name: string) => {
      const sent = await fleet.client('primary', await token())(`${ORIGIN}/repository/own/upload`, {
        method: 'PUT',
        body: rpmPackage({ name }),
      })
      assert.equal(sent.status, 201)
      await fleet.indexer.settled()
    },
    publish: async (name: string, version = '1.0', architecture = 'amd64') => {
      const url = `${ORIGIN}/repository/own/pool/bookworm/main/upload`
      const reply = await fleet.client('primary', await token())(url, {
        method: 'PUT',
        body: debOf({ package: name, version, architecture }),
      })
      assert.equal(reply.status, 201)
      await fleet.indexer.settled()
    },
    /** The upstream's indexes are due, and a client asks for them. */
    later: async () => {
      fleet.nowMs += TTL_MS
      // The other clock of the fleet moves by a millisecond with each look.
      for (let ms = 0; ms < TTL_MS; ms++) fleet.now()
      await ask(`${SUITE}InRelease`)
      await fleet.indexer.settled()
    },
    /** What apt finds for amd64. */
    packages: async (side?: 'primary' | 'node') => {
      await get(`${SUITE}InRelease`, side)
      await get(AMD64, side)
      await fleet.indexer.settled()
      const list = gunzipSync(await get(AMD64, side)).toString()
      return [...list.matchAll(/^Package: (\S+)\nVersion: (\S+)$/gm)]
        .map(([, name, version]) => `${name} ${version}`)
        .sort()
    },
    /** Replaces the suite of the upstream by one with these packages, which are listed for all architectures as in Debian. */
    replace: (packages: Record<string, string>, field: 'SHA256' | 'SHA512' = 'SHA256', more = '') => {
      const stanzas = Object.entries(packages).map(([name, version]) => {
        const path = `pool/main/${name}_${version}_amd64.deb`
        const content = Buffer.from(`${name} ${version}`)
        upstream.answer(`/${path}`, bytes(content))
        return `Package: ${name}\nVersion: ${version}\n${more}Filename: ${path}\nSize: ${content.length}\nSHA256: ${sha256(content)}\n`
      })
      const lists = ['amd64', 'arm64', 'all'].map((name) => `main/binary-${name}/Packages`)
      const files: [string, Buffer][] = lists.flatMap((path) => [
        [path, Buffer.from(stanzas.join('\n'))],
        [`${path}.gz`, gzipSync(stanzas.join('\n'))],
      ])
      files.push(['main/i18n/Translation-en.gz', translation])
      for (const [path, content] of files)
        upstream.answer(`/${SUITE}${path}`, path.endsWith('.gz') ? bytes(content) : status(404))
      plain = Buffer.from(stanzas.join('\n'))
      const digest = (content: Buffer) => createHash(field).update(content).digest('hex')
      const sums = files.map(([path, content]) => ` ${digest(content)} ${content.length} ${path}`)
      const release = ['Codename: bookworm', 'No-Support-for-Architecture-all: Packages', `${field}:`, ...sums, '']
      upstream.answer(`/${SUITE}Release`, bytes(Buffer.from(release.join('\n'))))
    },
    [Symbol.asyncDispose]: async () => {
      await fleet.close()
      await upstream.close()
    },
  }
}

function entryOf(name: string, version: string): string {
  return `<package type="rpm" name="${name}" arch="noarch">\n<version epoch="0" ver="${version}" rel="1"/>\n</package>`
}

function sha256(content: Uint8Array): string {
  return createHash('sha256').update(content).digest('hex')
}
