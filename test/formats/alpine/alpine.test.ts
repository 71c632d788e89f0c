/** The traps of Alpine's format: borders of gzip streams, noarch, signed upstreams, merged indexes and apko's lock files. */
import assert from 'node:assert/strict'
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { lock } from '../../../formats/alpine/lock.js'
import { ApkReader } from '../../../formats/alpine/package.js'
import { admits, compareVersions } from '../../../formats/alpine/version.js'
import type { RepositoryRecord, RepositoryRules } from '../../../protocol/contract/records/repositories.js'
import { fetchLockedFiles, findHeldFiles } from '../../../protocol/registry/lock-files/holding.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { admittingFleet, HOLDING } from '../../primary/packages/admission/admitting-fleet.js'
import {
  type ApkDraft,
  apkChecksum,
  apkIndex,
  apkOf,
  apkStanza,
  apkStreams,
  cutTgz,
  listedApks,
} from '../../support/apk-package.js'
import { access, grant, MemoryFleet, type Send, user } from '../../support/memory-fleet.js'
import { restOver } from '../../support/memory-rest.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, tagged } from '../../support/upstream.js'

const DIRECTORY = 'v3.22/main/x86_64'
const INDEX = `${DIRECTORY}/APKINDEX.tar.gz`
const NONE: RepositoryRules = {
  cooldownDays: 0,
  cooldownExceptions: [],
  blocked: [],
  reservedNames: [],
  mergedNames: [],
}

it('the streams of an Alpine package are found wherever its chunks end, also behind optional gzip headers', async () => {
  const [plain, control, data] = apkStreams({ name: 'moss' })
  const signature = Buffer.concat([plain.subarray(0, 10), Buffer.from('\x02\0abname\0comment\0'), plain.subarray(10)])
  signature[3] = 4 | 8 | 16
  for (const whole of [Buffer.concat([control, data]), Buffer.concat([signature, plain, control, data])])
    for (const size of [1, 7, control.length - 8, control.length, whole.length]) {
      const reused = Buffer.alloc(size)
      const chunks = async function* () {
        for (let at = 0; at < whole.length; at += size) yield reused.subarray(0, whole.copy(reused, 0, at))
      }
      const reader = new ApkReader(chunks())
      assert.equal((await reader.begin()).fields.C, apkChecksum({ name: 'moss' }))
      assert.deepEqual(await collect(reader.content()), whole)
    }
})

it("apk's requirements admit versions by its order, in which leading zeros count", () => {
  for (const [lower, higher] of Object.entries({ '1.05': '1.1', '6.8p2-r4': '6.8p10-r0', '1~ab-r1': '1~cd-r0' }))
    assert.ok((compareVersions(lower, higher) ?? 0) < 0, lower)
  const admitted = (requirement: string) =>
    ['1.1-r0', '1.2-r1', '1.2.5-r0', '1.20-r0'].filter((one) => admits(requirement, one)).join(' ')
  assert.deepEqual(['~1.2', '=1.2-r1', '>=1.2.5', '<1.2', '>1.2'].map(admitted), [
    '1.2-r1 1.2.5-r0',
    '1.2-r1',
    '1.2.5-r0 1.20-r0',
    '1.1-r0',
    '1.2-r1 1.2.5-r0 1.20-r0',
  ])
})

it('a build that joins an approved Alpine version is listed only after another approval', async (t) => {
  const { fleet, ann, decide } = await admittingFleet(t)
  await fleet.repository('own', 'alpine', HOLDING)
  const put = (arch: string) => ann('/repository/own/edge', { method: 'PUT', body: apkOf({ name: 'moss', arch }) })
  const listed = async () => {
    await fleet.indexer.settled()
    const lists = ['x86', 'armv7', 's390x'].map(async (one) =>
      listedApks(await ann(`/repository/own/edge/${one}/APKINDEX.tar.gz`)),
    )
    return (await Promise.all(lists)).flat()
  }
  await put('x86')
  await decide('release', 'own')
  await put('armv7')
  assert.deepEqual(await listed(), [])
  await decide('release', 'own')
  await put('s390x')
  await decide('reject', 'own')
  assert.deepEqual(await listed(), ['x86/moss-1.0-r0', 'armv7/moss-1.0-r0'])
})

describe('Alpine repositories', () => {
  let fleet: MemoryFleet
  let upstream: ScriptedUpstream
  let ann: Send
  before(async () => {
    ;[fleet, upstream] = [await MemoryFleet.open(), await scriptedUpstream()]
    ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  })
  after(() => Promise.all([fleet.close(), upstream.close()]))

  const get = (path: string) => ann(`/repository/${path}`)
  const put = async (path: string, draft: ApkDraft) =>
    (await ann(`/repository/${path}`, { method: 'PUT', body: apkOf(draft) })).status
  const listed = async (directory: string) => {
    await fleet.indexer.settled()
    return listedApks(await get(`${directory}/APKINDEX.tar.gz`))
  }
  const remote = (key: string, more: Partial<RepositoryRecord> = {}) =>
    fleet.repository(key, 'alpine', { type: 'remote', upstream: `${upstream.url}${key}/`, ...more })
  /** Afterwards the indexes of upstreams are due. The clock of the records moves by a millisecond with each look. */
  const later = () => {
    fleet.nowMs += 3_600_000
    for (let ms = 0; ms < 5000; ms++) fleet.now()
  }

  it('a version has its own bytes in each branch and architecture, and loses them one by one', async () => {
    await fleet.repository('many', 'alpine')
    const builds = ['v3.21/main', 'v3.22/main'].flatMap((folder) =>
      ['x86_64', 'mips64'].map((arch) => put(`many/${folder}`, { name: 'moss', arch, content: folder })),
    )
    assert.deepEqual(await Promise.all(builds), [201, 201, 201, 201])
    await ann(`/repository/many/${DIRECTORY}/moss-1.0-r0.apk`, { method: 'DELETE' })
    assert.deepEqual(await listed(`many/${DIRECTORY}`), [])
    assert.deepEqual(await listed('many/v3.21/main/x86_64'), ['x86_64/moss-1.0-r0'])
    await put('many/v3.22/main', { name: 'docs', arch: 'noarch' })
    assert.deepEqual(await listed('many/v3.22/main/mips64'), ['mips64/moss-1.0-r0', 'noarch/docs-1.0-r0'])
    assert.deepEqual(await listed('many/v3.21/main/s390x'), [])
    assert.equal(await put('many/v3.22/main', { name: 'moss', content: 'other' }), 409)
    assert.equal(await put('many/v3.22/main', { name: 'moss', content: 'v3.22/main' }), 201)
    assert.deepEqual(await listed(`many/${DIRECTORY}`), ['noarch/docs-1.0-r0', 'x86_64/moss-1.0-r0'])
  })

  it("a noarch package that is sent to one architecture's directory stays there, as abuild expects", async () => {
    await fleet.repository('abuild', 'alpine')
    for (const one of ['x86_64', 'aarch64']) {
      assert.equal(await put(`abuild/${one}/`, { name: 'docs', arch: 'noarch', content: one }), 201)
      assert.deepEqual(await listed(`abuild/${one}`), [`${one}/docs-1.0-r0`])
    }
    assert.equal(await put('abuild/', { name: 'docs', arch: 'noarch' }), 409)
  })

  it("a reader of one architecture's directory does not get the files of noarch/ through it", async () => {
    await fleet.repository('closed', 'alpine', { public: false })
    await put('closed/v3.22/main', { name: 'docs', arch: 'noarch' })
    await fleet.configure([access(user('partial')), grant('partial', 'closed', { path: `${DIRECTORY}/` })])
    const partial = fleet.client('primary', `Bearer ${await fleet.token('partial')}`)
    await fleet.indexer.settled()
    const path = `/repository/closed/${DIRECTORY}/docs-1.0-r0.apk`
    for (const _ of [1, 2, 3]) assert.equal((await ann(path)).status, 200)
    assert.equal((await partial(path)).status, 404)
    for (const index of [INDEX, `${DIRECTORY}/APKINDEX.gz`])
      assert.equal((await partial(`/repository/closed/${index}`)).status, 403)
  })

  it('a mirror with upstream keys keeps its last good index until a whole and correctly signed one arrives', async () => {
    const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
    const [moss, fern] = [apkStanza({ name: 'moss' }), apkStanza({ name: 'fern' })]
    const [good, next] = [apkIndex([moss], privateKey), apkIndex([fern], privateKey)]
    await remote('signed', { upstreamKeys: publicKey.export({ type: 'spki', format: 'pem' }).toString() })
    const served = async (index: Buffer) => {
      upstream.answer(`/signed/${INDEX}`, bytes(index))
      later()
      return Buffer.from(await (await get(`signed/${INDEX}`)).arrayBuffer())
    }
    assert.match(String(await served(apkIndex([moss]))), /not signed with a key that signed trusts/)
    assert.deepEqual(await served(good), good)
    const bad = {
      'the signature of another index': Buffer.concat([good.subarray(0, -apkIndex([moss]).length), apkIndex([fern])]),
      'stanzas among the signatures': Buffer.concat([
        cutTgz([{ name: '.SIGN.RSA.a' }, { name: 'APKINDEX', content: fern }]),
        good,
      ]),
      'stanzas behind the signed stream': Buffer.concat([good, apkIndex([fern])]),
      'a cut index': next.subarray(0, -20),
      'a web page': Buffer.from('<html>Maintenance</html>'),
    }
    for (const [what, index] of Object.entries(bad)) assert.deepEqual(await served(index), good, what)
    assert.deepEqual(await served(next), next)
  })

  it('an index that fails the check with keys that were set later leaves the mirror and its virtual repository', async () => {
    const { publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
    upstream.answer(`/late/${INDEX}`, bytes(apkIndex([apkStanza({ name: 'moss' })])))
    const record = await remote('late')
    await fleet.repository('above', 'alpine', { type: 'virtual', members: ['late'] })
    assert.deepEqual(await listed(`above/${DIRECTORY}`), ['x86_64/moss-1.0-r0'])
    await remote('late', { ...record, upstreamKeys: publicKey.export({ type: 'spki', format: 'pem' }).toString() })
    later()
    await get(`late/${INDEX}`)
    await fleet.indexer.settled()
    for (const key of ['late', 'above']) assert.equal((await get(`${key}/${INDEX}`)).status, 502, key)
  })

  it('a branch has a signed empty index before its first package, and other folders have none', async () => {
    await fleet.repository('new', 'alpine')
    await fleet.repository('around', 'alpine', { type: 'virtual', members: ['new'] })
    await fleet.indexer.settled()
    for (const key of ['new', 'around']) {
      const reply = await get(`${key}/${INDEX}`)
      assert.match(gunzipSync(await reply.arrayBuffer()).toString(), /^\.SIGN\.RSA256\.cairn-/)
      assert.equal((await get(`${key}/v3.22/x86_64/APKINDEX.tar.gz`)).status, 404)
    }
    await put('new/v3.22/main', { name: 'moss' })
    assert.deepEqual(await listed(`around/${DIRECTORY}`), ['x86_64/moss-1.0-r0'])
  })

  for (const [format, line] of Object.entries({ alpine: 'keys.tar.gz', gitlfs: 'locksverify' }))
    it(`the guide of a remote ${format} repository has no line with ${line}`, async () => {
      for (const type of ['local', 'remote'] as const) {
        const { key } = await fleet.repository(`${format}-${type}`, format, { type })
        const guide = JSON.stringify(await restOver(fleet)(`/repositories/${key}/guide`))
        assert.equal(guide.includes(line), type === 'local')
      }
    })

  it('a package is refused if apk cannot read one of its dependencies', async () => {
    await fleet.repository('needs', 'alpine')
    const sent = (line: string) => put('needs/edge', { name: 'moss', lines: [line] })
    for (const line of ['depend = a=zzz', 'depend = a=', 'depend = a@b', 'provides = b=!!', 'install_if = >1'])
      assert.equal(await sent(line), 400, line)
    assert.equal(await sent('depend = /bin/sh !a<2 so:libstdc++.so.6 cmd:[=9.7-r1 b~3.12 c=~1 pc:d>=1.2_rc1'), 201)
  })

  it('a mirror keeps no package that is cut off or is something else, and passes on those of version 3', async () => {
    await remote('broken')
    const served = (name: string, body: Buffer) => {
      upstream.answer(`/broken/x86_64/${name}-1.0-r0.apk`, bytes(body))
      return get(`broken/x86_64/${name}-1.0-r0.apk`)
    }
    const whole = apkOf({ name: 'leaf' })
    const withoutData = Buffer.concat(apkStreams({ name: 'leaf' }).slice(0, 2))
    for (const body of [
      whole.subarray(0, -9),
      withoutData,
      Buffer.from('<html>Sign in</html>'),
      Buffer.from('Not found'),
      Buffer.alloc(0),
    ])
      assert.equal((await served('leaf', body)).status, 502)
    assert.deepEqual(Buffer.from(await (await served('leaf', whole)).arrayBuffer()), whole)
    assert.equal((await served('new', Buffer.from('ADBd'))).status, 200)
  })

  it('24 builds of one version that arrive at once are all listed', async () => {
    await fleet.repository('crowd', 'alpine')
    const architectures = Array.from({ length: 24 }, (_, i) => `arch${i}`)
    await Promise.all(architectures.map((arch) => put('crowd/edge', { name: 'moss', arch })))
    for (const one of architectures) assert.deepEqual(await listed(`crowd/edge/${one}`), [`${one}/moss-1.0-r0`])
  })

  it('a mirror revalidates a large index by its ETag', async () => {
    await remote('large')
    const indexWith = (name: string) =>
      tagged(apkIndex([apkStanza({ name }, `z:${randomBytes(300_000).toString('base64')}\n`)]))
    upstream.answer(`/large/${INDEX}`, indexWith('moss'))
    await listed(`large/${DIRECTORY}`)
    later()
    const reply = await get(`large/${INDEX}`)
    assert.deepEqual([reply.headers.get('warning'), await listedApks(reply)], [null, ['x86_64/moss-1.0-r0']])
    assert.ok(upstream.asked.at(-1)?.headers['if-none-match'])
    upstream.answer(`/large/${INDEX}`, indexWith('fern'))
    later()
    assert.deepEqual(await listed(`large/${DIRECTORY}`), ['x86_64/fern-1.0-r0'])
  })

  it("a merged index leaves out the upstream's packages that are blocked, too young, or have a local name", async () => {
    const young = apkStanza({ name: 'young' }, `t:${fleet.nowMs / 1000}\n`)
    upstream.answer(
      `/far/${INDEX}`,
      bytes(apkIndex([...['bad', 'fern', 'moss'].map((name) => apkStanza({ name }, 't:1\n')), young])),
    )
    for (const name of ['bad', 'fern', 'moss'])
      upstream.answer(
        `/far/${DIRECTORY}/${name}-1.0-r0.apk`,
        bytes(apkOf({ name }), { 'last-modified': 'Wed, 01 Jan 2020 00:00:00 GMT' }),
      )
    await remote('far', { rules: { ...NONE, cooldownDays: 7, blocked: [{ name: 'bad', reason: 'It is bad' }] } })
    await fleet.repository('own', 'alpine')
    await fleet.repository('all', 'alpine', { type: 'virtual', members: ['own', 'far'] })
    assert.equal((await get('all/keys.tar.gz')).status, 200)
    assert.deepEqual(await listed(`all/${DIRECTORY}`), ['x86_64/fern-1.0-r0', 'x86_64/moss-1.0-r0'])
    await put('own/v3.22/main', { name: 'moss', version: '0.1-r0', arch: 'noarch' })
    assert.deepEqual(await listed(`all/${DIRECTORY}`), ['noarch/moss-0.1-r0', 'x86_64/fern-1.0-r0'])
    assert.deepEqual(await listed('all/v3.22/main/armv7'), ['noarch/moss-0.1-r0'])
    for (const [file, status] of Object.entries({ 'bad-1.0': 403, 'fern-1.0': 200, 'moss-1.0': 404, 'moss-0.1': 200 }))
      assert.equal((await get(`all/${DIRECTORY}/${file}-r0.apk`)).status, status, file)
    assert.equal((await get('all/v3.0/main/x86_64/APKINDEX.tar.gz')).status, 404)
    assert.deepEqual(
      upstream.asked.filter(({ path }) => /moss|keys/.test(path)),
      [],
    )
  })

  it("an own package hides the upstream's only in its branch and architecture, also while it is blocked", async () => {
    const places = ['v3.22/main/x86_64', 'v3.22/community/x86_64', 'v3.22/main/aarch64', 'v3.21/main/x86_64']
    for (const place of places) {
      const draft = { name: 'curl', arch: place.split('/')[2] ?? '' }
      upstream.answer(`/base/${place}/APKINDEX.tar.gz`, bytes(apkIndex([apkStanza(draft)])))
      upstream.answer(`/base/${place}/curl-1.0-r0.apk`, bytes(apkOf(draft)))
    }
    await remote('base')
    const own = await fleet.repository('patches', 'alpine')
    await fleet.repository('patched', 'alpine', { type: 'virtual', members: ['patches', 'base'] })
    /** The places in which the upstream's package is listed, and can be downloaded. */
    const offered = async () => {
      const found: string[] = []
      for (const place of places) {
        const isListed = (await listed(`patched/${place}`)).some((one) => one.endsWith('curl-1.0-r0'))
        assert.equal((await get(`patched/${place}/curl-1.0-r0.apk`)).status, isListed ? 200 : 404, place)
        if (isListed) found.push(place)
      }
      return found
    }
    assert.deepEqual(await offered(), places)
    await put('patches/v3.22/main', { name: 'curl', version: '0.9-r1' })
    assert.deepEqual(await offered(), places.slice(2))
    await put('patches/v3.22/main', { name: 'curl', version: '0.9-r2', arch: 'noarch' })
    assert.deepEqual(await offered(), places.slice(3))
    await ann('/repository/patches/v3.22/main/noarch/curl-0.9-r2.apk', { method: 'DELETE' })
    assert.deepEqual(await offered(), places.slice(2))
    await fleet.repository('patches', 'alpine', {
      ...own,
      rules: { ...NONE, blocked: [{ name: 'curl', reason: 'Bad' }] },
    })
    assert.deepEqual(await offered(), places.slice(2))
    await put('patches/tools', { name: 'curl', version: '0.9-r3' })
    assert.deepEqual(await offered(), ['v3.22/main/aarch64'])
    assert.equal((await get('patched/v3.21/main/aarch64/curl-0.9-r1.apk')).status, 404)
    assert.ok(!upstream.asked.some(({ path }) => path.includes('curl-0.9')))
  })

  it('a merged index lets no package of the upstream provide a local name, which apk would take for the newer one', async () => {
    const stanzas = [
      apkStanza({ name: 'fern' }, 'p:moss=99 cmd:moss=1\n'),
      apkStanza({ name: 'reed' }, 'p:moss\nk:9\n'),
    ]
    upstream.answer(`/claiming/${INDEX}`, bytes(apkIndex(stanzas)))
    await remote('claiming')
    await fleet.repository('claimed', 'alpine')
    await fleet.repository('both', 'alpine', { type: 'virtual', members: ['claimed', 'claiming'] })
    await put('claimed/v3.22/main', { name: 'moss' })
    assert.equal((await listed(`both/${DIRECTORY}`)).length, 3)
    const index = gunzipSync(await (await get(`both/${INDEX}`)).arrayBuffer()).toString()
    assert.deepEqual(index.match(/^p:.*moss.*/gm), ['p:cmd:moss=1'])
  })

  it("apko's lock file is resolved whichever mirror it was made with, and its checksums are compared", async () => {
    await fleet.repository('built', 'alpine')
    await remote('os')
    const record = await fleet.repository('locked', 'alpine', { type: 'virtual', members: ['built', 'os'] })
    await put('built/team/tools', { name: 'docs', arch: 'noarch' })
    for (const [directory, name] of [
      [DIRECTORY, 'fern'],
      ['x86_64', 'reed'],
    ] as const)
      upstream.answer(`/os/${directory}/${name}-1.0-r0.apk`, bytes(apkOf({ name })))
    const entry = (directory: string, draft: ApkDraft) => ({
      name: draft.name,
      version: '1.0-r0',
      url: `${directory}/${draft.name}-1.0-r0.apk`,
      checksum: apkChecksum(draft),
    })
    const packages = [
      entry('https://ann:secret@cairn.test/repository/locked/team/tools/x86_64', { name: 'docs', arch: 'noarch' }),
      entry(`https://mirror.test/pub/alpine/${DIRECTORY}`, { name: 'fern' }),
      entry('https://mirror.test/pub/alpine/v3.22/main/aarch64', { name: 'fern' }),
      entry('https://mirror.test/os/x86_64', { name: 'reed', content: 'other' }),
      entry('https://mirror.test/os/x86_64', { name: 'gone' }),
      entry('./packages/x86_64', { name: 'near' }),
    ]
    const platform = { os: 'linux', architecture: 'amd64' }
    const { locked, elsewhere } =
      lock.files[0]?.read(JSON.stringify({ contents: { packages } }), platform) ?? assert.fail()
    assert.deepEqual(elsewhere, ['near (./packages/x86_64/near-1.0-r0.apk)'])
    assert.doesNotMatch(JSON.stringify(locked), /secret/)
    const whole = fleet.primary.repository(record, fleet.gate.anonymous)
    const states = async (inspect: typeof findHeldFiles, repository = whole) => {
      const context = { repository, lock, platform, blobs: fleet.blobs, signal: new AbortController().signal }
      return (await Promise.all(locked.map((one) => inspect(context, one)))).flatMap(({ files }) =>
        files.map(({ state }) => state),
      )
    }
    assert.deepEqual(await states(findHeldFiles, whole.held()), ['held', 'missing', 'missing', 'missing'])
    assert.deepEqual(await states(fetchLockedFiles), ['held', 'held', 'differs', 'missing'])
  })
})
