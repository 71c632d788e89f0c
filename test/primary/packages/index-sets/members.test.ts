/** The index of a virtual repository with a local member and two upstreams, while the upstreams change and fail. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { gunzipSync, gzipSync } from 'node:zlib'
import { NO_RULES } from '../../../../protocol/contract/records/repositories.js'
import { plant } from '../../../access/flowers.js'
import { DEBIAN_LIST } from '../../../formats/debian/merged-index.js'
import { kits } from '../../../formats/kits.js'
import { apkIndex, apkStanza } from '../../../support/apk-package.js'
import { debOf } from '../../../support/debian-package.js'
import { until, untilDespiteErrors } from '../../../support/fleet.js'
import { type FleetLimits, MemoryFleet } from '../../../support/memory-fleet.js'
import { ORIGIN } from '../../../support/request.js'
import { type Answer, bytes, half, type ScriptedUpstream, scriptedUpstream, status } from '../../../support/upstream.js'

const sha256 = (content: string | Uint8Array) => createHash('sha256').update(content).digest('hex')

const PAGE = Buffer.from('<html>We are down for maintenance</html>')
const LIST_FAILURES: Record<string, Answer> = {
  'a web page': bytes(PAGE),
  '503': status(503),
  '404': status(404),
  '403': status(403),
  'other bytes': bytes(Buffer.from('junk')),
  'half a reply': half(Buffer.alloc(5000)),
}

type Side = 'primary' | 'node'
type UpstreamName = 'vendor' | 'open'
const SIDES = ['primary', 'node'] as const

it('a virtual repository of gems stops listing the gems of its last local member when that is removed', async (t) => {
  const upstream = await scriptedUpstream(bytes(Buffer.from(`---\nmoss 1.0.0 ${'0'.repeat(32)}\n`)))
  const fleet = await MemoryFleet.open()
  t.after(() => Promise.all([fleet.close(), upstream.close()]))
  await fleet.repository('own', 'rubygems')
  await fleet.repository('open', 'rubygems', { type: 'remote', upstream: upstream.url })
  await fleet.repository('all', 'rubygems', { type: 'virtual', members: ['own', 'open'] })
  await plant(
    fleet.client('primary', `Bearer ${await fleet.token('ann')}`),
    `${ORIGIN}/repository/own`,
    'rubygems',
    'leaf',
  )
  const names = async (side: Side) => {
    await fleet.indexer.settled()
    return (await (await fleet.client(side)(`${ORIGIN}/repository/all/versions`)).text()).match(/^\w+/gm)
  }
  assert.deepEqual(await names('primary'), ['moss', 'leaf'])
  await fleet.repository('all', 'rubygems', { type: 'virtual', members: ['open'] })
  for (const side of SIDES) assert.deepEqual(await names(side), ['moss'], side)
})

const MERGING = kits.flatMap(({ format, upstream }) =>
  upstream?.mergedIndex ? [[format, upstream.mergedIndex] as const] : [],
)

for (const [name, format] of MERGING)
  describe(`a virtual ${name} repository with two upstreams`, () => {
    let fleet: MemoryFleet
    let upstream: ScriptedUpstream
    /** The files of the upstreams by path, which begins with their name. */
    let files: Map<string, Uint8Array>
    let down: UpstreamName | undefined
    /** Matches the paths that fail although their upstream is up. */
    let failing: { paths: RegExp; answer: Answer } | undefined
    /** The upstream `vendor` begins its replies when this resolves. */
    let vendorWakes: Promise<void> | undefined

    beforeEach(async () => {
      ;[files, down, failing, vendorWakes] = [new Map(), undefined, undefined, undefined]
      upstream = await scriptedUpstream((request, ...more) => {
        const path = request.url ?? ''
        const file = files.get(path)
        const usual = path.startsWith(`/${down}/`) ? status(503) : file ? bytes(file) : status(404)
        const answer = failing?.paths.test(path) ? failing.answer : usual
        if (vendorWakes && path.startsWith('/vendor/')) void vendorWakes.then(() => answer(request, ...more))
        else answer(request, ...more)
      })
      await openFleet()
    })
    afterEach(() => Promise.all([fleet.close(), upstream.close()]))

    async function openFleet(limits?: FleetLimits): Promise<void> {
      fleet = await MemoryFleet.open({ firstByteMs: 3_600_000, budget: { backoffMs: 0, patienceMs: 0 } }, limits)
      await fleet.repository('own', name)
      for (const key of ['vendor', 'open'])
        await fleet.repository(key, name, { type: 'remote', upstream: `${upstream.url}${key}/` })
      await fleet.repository('all', name, { type: 'virtual', members: ['own', 'vendor', 'open'] })
      const { method, path } = format.upload
      const ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
      const sent = await ann(`${ORIGIN}/repository/own/${path}`, { method, body: format.packageOf('leaf') })
      assert.equal(sent.status, 201)
      await fleet.indexer.settled()
    }

    const ask = (path: string, side: Side = 'primary') => fleet.client(side)(`${ORIGIN}/repository/all/${path}`)

    function offer(at: UpstreamName, ...names: string[]): void {
      const packages = names.map((one) => {
        const [path, content] = [format.pathOf(one), format.packageOf(one)]
        files.set(`/${at}/${path}`, content)
        return { name: one, path, sum: sha256(content) }
      })
      for (const [path, content] of Object.entries(format.indexFiles(packages)))
        files.set(`/${at}/${path}`, Buffer.from(content))
    }

    async function blockLeaf(): Promise<void> {
      const rules = { ...NO_RULES, blocked: [{ name: 'leaf', reason: 'Bad' }] }
      await fleet.repository('all', name, { type: 'virtual', members: ['own', 'vendor', 'open'], rules })
    }

    /** Afterwards the indexes of the upstreams are due. The clock of the records moves by a millisecond with each look. */
    async function later(): Promise<void> {
      await fleet.indexer.settled()
      fleet.nowMs += 3_600_000
      for (let ms = 0; ms < 5000; ms++) fleet.now()
    }

    /** The names that a client finds, and the warning that it gets. */
    async function listed(side?: Side): Promise<[names: string, warning: string | null]> {
      const reply = await ask(format.index, side)
      const isPacked = reply.ok && format.index.endsWith('.gz')
      const document = isPacked ? gunzipSync(await reply.arrayBuffer()).toString() : await reply.text()
      assert.equal(reply.status, 200, document)
      const list = format.listIn && gunzipSync(await (await ask(format.listIn(document), side)).arrayBuffer())
      const names = [...String(list ?? document).matchAll(format.namePattern)].map(([, one]) => one)
      return [names.sort().join(' '), reply.headers.get('warning')]
    }

    it('gives the first client after a change at an upstream the index with that change', async () => {
      offer('vendor', 'moss')
      offer('open', 'fern')
      assert.deepEqual(await listed(), ['fern leaf moss', null])
      await later()
      offer('open', 'fern', 'reed')
      assert.deepEqual(await listed(), ['fern leaf moss reed', null])
    })

    it('fetches a package of the second while the first is down, unless the index of the first names the file', async () => {
      offer('vendor', 'moss')
      offer('open', 'fern', 'reed', 'moss')
      await listed()
      await later()
      down = 'vendor'
      assert.equal((await ask(format.pathOf('fern'))).status, 200)
      assert.equal((await ask(format.pathOf('reed'), 'node')).status, 200)
      for (const side of SIDES) assert.equal((await ask(format.pathOf('moss'), side)).status, 503, side)
      assert.equal(upstream.count(`/open/${format.pathOf('moss')}`), 0)
      if (name === 'helm') assert.equal((await ask(`${format.pathOf('fern')}.prov`)).status, 404)
    })

    it('leaves out a last upstream that has never answered and says so, until it answers', async () => {
      offer('vendor', 'moss')
      offer('open', 'fern')
      down = 'open'
      for (const side of SIDES) {
        const [names, warning] = await listed(side)
        assert.equal(names, 'leaf moss')
        assert.match(`${warning}`, /^299 - "This index lacks the packages of open,/)
      }
      if (!format.isMergedOnRequest) assert.match(String(fleet.failures[0]), /leave out open until/)
      down = undefined
      await untilDespiteErrors(async () => (await listed())[1] === null)
      assert.deepEqual(await listed(), ['fern leaf moss', null])
    })

    for (const [failure, answer] of format.listIn ? Object.entries(LIST_FAILURES) : [])
      it(`leaves out an upstream that gives its document but ${failure} for its list, until the list arrives`, async () => {
        offer('vendor', 'moss')
        offer('open', 'fern')
        failing = { paths: /^\/vendor\/.*\.gz$/, answer }
        for (const side of SIDES) {
          const [names, warning] = await listed(side)
          assert.equal(names, 'leaf')
          assert.match(`${warning}`, /lacks the packages of vendor, open,/)
        }
        failing = undefined
        await untilDespiteErrors(async () => (await listed())[1] === null)
        assert.deepEqual(await listed(), ['fern leaf moss', null])
      })

    if (format.listIn)
      it('warns when an upstream that had no index gets one whose list fails', async () => {
        offer('open', 'fern')
        assert.deepEqual(await listed(), ['fern leaf', null])
        offer('vendor', 'moss')
        failing = { paths: /^\/vendor\/.*\.gz$/, answer: status(404) }
        await later()
        await untilDespiteErrors(async () => (await listed())[1] !== null)
        assert.match(`${(await listed())[1]}`, /lacks the packages of vendor, open,/)
        failing = undefined
        await untilDespiteErrors(async () => (await listed())[1] === null)
        assert.deepEqual(await listed(), ['fern leaf moss', null])
      })

    it('leaves out the members after an upstream that sends a web page for its index', async () => {
      offer('open', 'fern')
      failing = { paths: /^\/vendor\//, answer: bytes(PAGE, { 'content-type': 'text/html' }) }
      const [names, warning] = await listed()
      assert.equal(names, 'leaf')
      assert.match(`${warning}`, /lacks the packages of vendor, open,/)
    })

    if (name === 'alpine')
      it('hides the names that an earlier upstream has in another folder of the branch, but not in another branch', async () => {
        const indexOf = (folder: string) => `${folder}/x86_64/APKINDEX.tar.gz`
        const offerIn = (folder: string, ...names: string[]) =>
          files.set(indexOf(folder), apkIndex(names.map((one) => apkStanza({ name: one }))))
        const namesIn = async (folder: string) =>
          String(gunzipSync(await (await ask(indexOf(folder))).arrayBuffer())).match(/(?<=^P:)\w+/gm)
        offerIn('/vendor/v3.22/private', 'moss')
        for (const folder of ['v3.22/main', 'v3.22/community', 'v3.21/main']) offerIn(`/open/${folder}`, 'moss', 'fern')
        await namesIn('v3.22/main')
        assert.deepEqual(await namesIn('v3.22/private'), ['moss'])
        for (const folder of ['v3.22/main', 'v3.22/community'])
          assert.deepEqual(await namesIn(folder), ['fern'], folder)
        assert.deepEqual(await namesIn('v3.21/main'), ['moss', 'fern'])
        await fleet.repository('all', name, { type: 'virtual', members: ['vendor', 'open'] })
        assert.deepEqual(await namesIn('v3.22/main'), ['fern'], 'after the index was read anew')
      })

    if (name === 'debian') {
      /** Adds a list to the Release file of `vendor`, and lets the upstream deliver it. */
      const addList = (path: string, list: Buffer) => {
        const release = `/vendor/${format.index}`
        files.set(`/vendor/dists/stable/${path}`, list)
        const text = Buffer.from(files.get(release) ?? []).toString()
        files.set(release, Buffer.from(`${text} ${sha256(list)} ${list.length} ${path}\n`))
      }
      const sources = gzipSync('Package: reed\nVersion: 1.0\n')

      /** Replaces the suite of an upstream. `lists`: the names of the packages by the folder of their list. */
      const offerLists = (at: UpstreamName, lists: Record<string, string>, size?: number) => {
        let release = 'SHA256:\n'
        for (const [folder, names] of Object.entries(lists)) {
          const path = `${folder}/${folder.endsWith('source') ? 'Sources' : 'Packages'}.gz`
          const stanzas = names.split(' ').map((one) => `Package: ${one}\nVersion: 99\n`)
          const list = gzipSync(`${stanzas.join('\n')}X-Padding: ${'x'.repeat(size ?? 1)}\n`, { level: 0 })
          files.set(`/${at}/dists/stable/${path}`, list)
          release += ` ${sha256(list)} ${list.length} ${path}\n`
        }
        files.set(`/${at}/${format.index}`, Buffer.from(release))
      }
      const namesIn = async (path: string) => {
        assert.equal((await ask(format.index)).status, 200)
        const list = String(gunzipSync(await (await ask(`dists/stable/${path}.gz`)).arrayBuffer()))
        return [...list.matchAll(format.namePattern)].map(([, one]) => one).join(' ')
      }

      for (const folder of ['private/binary-amd64', 'main/binary-all', 'main/binary-arm64'])
        it(`hides own names, and those of an earlier upstream's ${folder}, from the first reader of another list`, async () => {
          offerLists('vendor', { [folder]: 'moss' })
          offerLists('open', { 'contrib/binary-amd64': 'leaf moss fern', 'contrib/source': 'moss' })
          assert.equal(await namesIn('contrib/binary-amd64/Packages'), 'fern')
          assert.equal(await namesIn(`${folder}/Packages`), 'moss')
          assert.equal(await namesIn('contrib/source/Sources'), 'moss')
          await later()
          offerLists('vendor', { [folder]: 'fern' })
          assert.equal(await namesIn('contrib/binary-amd64/Packages'), 'moss')
        })

      it('leaves out later upstreams while one list of an earlier upstream has never arrived intact', async () => {
        offerLists('vendor', { 'main/binary-amd64': 'reed', 'private/binary-amd64': 'moss' })
        offerLists('open', { 'main/binary-amd64': 'moss fern' })
        failing = { paths: /^\/vendor\/.*\/private\//, answer: bytes(Buffer.from('junk')) }
        const [names, warning] = await listed()
        assert.equal(names, 'leaf')
        assert.match(`${warning}`, /lacks the packages of vendor, open,/)
        failing = undefined
        await untilDespiteErrors(async () => (await listed())[1] === null)
        assert.deepEqual(await listed(), ['fern leaf reed', null])
      })

      it('fetches a long list before its first reader only if an earlier upstream serves its architecture', async () => {
        offerLists('vendor', { 'private/binary-arm64': 'moss' })
        offerLists('open', { 'contrib/binary-arm64': 'moss fern', 'contrib/binary-s390x': 'reed' }, 1024 * 1024)
        assert.equal(await namesIn('contrib/binary-arm64/Packages'), 'fern')
        assert.ok(!upstream.asked.some(({ path }) => path.includes('s390x')))
      })

      for (const side of SIDES)
        it(`merges a list that is read at the ${side} before the Release file`, async () => {
          offer('vendor', 'moss')
          const list = String(gunzipSync(await (await ask(`dists/stable/${DEBIAN_LIST}`, side)).arrayBuffer()))
          assert.deepEqual(list.match(format.namePattern)?.sort(), ['Package: leaf', 'Package: moss'])
        })

      it('does not take an upstream that sends a web page for one of its lists for a partial mirror', async () => {
        offer('vendor', 'moss')
        offer('open', 'fern')
        addList('main/source/Sources.gz', sources)
        failing = { paths: /^\/vendor\/.*Packages/, answer: bytes(PAGE) }
        const [names, warning] = await listed()
        assert.equal(names, 'leaf')
        assert.match(`${warning}`, /lacks the packages of vendor, open,/)
      })

      it('merges an upstream that sends a web page for a form of a list that it lacks', async () => {
        offer('vendor', 'moss')
        offer('open', 'fern')
        addList(
          'main/binary-amd64/Packages',
          gunzipSync(files.get(`/vendor/dists/stable/${DEBIAN_LIST}`) ?? assert.fail()),
        )
        for (const form of ['Packages', 'Packages.gz']) {
          await fleet.close()
          await openFleet()
          failing = { paths: new RegExp(`^/vendor/.*/${form}$`), answer: bytes(PAGE) }
          assert.deepEqual(await listed(), ['fern leaf moss', null], form)
        }
      })

      it('merges a mirror that lacks one of the architectures that its Release file names', async () => {
        offer('vendor', 'moss')
        offer('open', 'fern')
        const [release, list] = [`/vendor/${format.index}`, `/vendor/dists/stable/${DEBIAN_LIST}`]
        files.set(list.replace('amd64', 'arm64'), files.get(list) ?? assert.fail())
        files.delete(list)
        const text = Buffer.from(files.get(release) ?? []).toString()
        files.set(release, Buffer.from(text + text.replace('SHA256:\n', '').replace('amd64', 'arm64')))
        assert.deepEqual(await listed(), ['fern leaf', null])
        const arm = await ask(`dists/stable/${DEBIAN_LIST.replace('amd64', 'arm64')}`)
        assert.match(String(gunzipSync(await arm.arrayBuffer())), /^Package: moss/)
      })

      it('merges a mirror that has only sources, and the members after it', async () => {
        offer('vendor', 'moss')
        offer('open', 'fern')
        files.delete(`/vendor/dists/stable/${DEBIAN_LIST}`)
        addList('main/source/Sources.gz', sources)
        assert.deepEqual(await listed(), ['fern leaf', null])
      })

      for (const side of SIDES)
        it(`serves its key at the ${side} while an upstream has never answered`, async () => {
          down = 'vendor'
          assert.match(await (await ask('key.asc', side)).text(), /^-----BEGIN PGP PUBLIC KEY BLOCK/)
        })
    }

    for (const through of ['all', 'inner'])
      it(`stops listing a member that was removed from ${through}, also while no upstream answers`, async () => {
        if (through === 'inner') {
          await fleet.repository('inner', name, { type: 'virtual', members: ['own', 'vendor', 'open'] })
          await fleet.repository('all', name, { type: 'virtual', members: ['inner'] })
        }
        offer('vendor', 'moss')
        down = 'vendor'
        assert.equal((await listed())[0], 'leaf')
        await fleet.repository(through, name, { type: 'virtual', members: ['vendor', 'open'] })
        for (const side of SIDES) assert.equal((await ask(format.index, side)).status, 503, side)
        down = undefined
        await until(async () => (await ask(format.index)).ok)
        assert.equal((await listed())[0], 'moss')
      })

    it('lists nothing once its only member is removed', async () => {
      await fleet.repository('all', name, { type: 'virtual', members: ['own'] })
      assert.equal((await listed())[0], 'leaf')
      await fleet.repository('all', name, { type: 'virtual', members: [] })
      for (const side of SIDES)
        if (!format.isMergedOnRequest) assert.equal((await listed(side))[0], '', side)
        else assert.equal((await ask(format.index, side)).status, 404, side)
    })

    for (const members of format.listIn ? [[], ['vendor']] : [])
      it(`withdraws the earlier lists that name the packages of a removed member, with ${members.length} upstreams`, async () => {
        offer('vendor', 'moss')
        const { scope } = await fleet.repository('all', name, { type: 'virtual', members: ['own', ...members] })
        await listed()
        const naming = async () => {
          await fleet.indexer.settled()
          const paths: string[] = []
          for (const { path } of await fleet.ledger.state.files(scope, { limit: 1000 })) {
            const bytes = Buffer.from(await (await ask(path)).arrayBuffer())
            if ((bytes[0] === 0x1f ? gunzipSync(bytes) : bytes).includes('leaf')) paths.push(path)
          }
          return paths
        }
        const earlier = await naming()
        assert.notDeepEqual(earlier, [])
        await fleet.repository('all', name, { type: 'virtual', members })
        assert.deepEqual(await naming(), [])
        for (const path of earlier.filter((one) => /[0-9a-f]{64}/.test(one)))
          for (const side of SIDES) assert.equal((await ask(path, side)).status, 404, path)
      })

    if (format.listIn)
      it('stops listing its last package when a rule blocks it while no upstream answers', async () => {
        down = 'vendor'
        assert.equal((await listed())[0], 'leaf')
        await blockLeaf()
        assert.equal((await listed())[0], '')
      })

    if (name === 'debian')
      it('empties a suite that no upstream has when a rule blocks its last package', async () => {
        const ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
        const body = debOf({ package: 'leaf', version: '2.0', architecture: 'amd64' })
        await ann(`${ORIGIN}/repository/own/pool/other/main/upload`, { method: 'PUT', body })
        const packages = async () => {
          assert.equal((await ask('dists/other/Release')).status, 200)
          return String(gunzipSync(await (await ask(`dists/other/${DEBIAN_LIST}`)).arrayBuffer()))
        }
        assert.match(await packages(), /^Package: leaf/)
        await blockLeaf()
        assert.equal(await packages(), '')
      })

    it('lists local packages while the first request to an upstream hangs, and merges its late answer', async () => {
      await fleet.close()
      await openFleet({ patienceMs: 1, silentMs: 0 })
      offer('vendor', 'moss')
      offer('open', 'fern')
      let wake = () => {}
      vendorWakes = new Promise((resolve) => {
        wake = resolve
      })
      for (const side of SIDES) {
        const [names, warning] = await listed(side)
        assert.equal(names, 'leaf')
        assert.match(`${warning}`, /lacks the packages of vendor, open,/)
      }
      wake()
      await untilDespiteErrors(async () => (await listed())[0] === 'fern leaf moss')
    })

    it('leaves out the upstream behind one that has never answered, until that one says that it has no index', async () => {
      offer('open', 'fern')
      down = 'vendor'
      for (const side of SIDES) {
        const [names, warning] = await listed(side)
        assert.equal(names, 'leaf')
        assert.match(`${warning}`, /lacks the packages of vendor, open,/)
        assert.equal((await ask(format.pathOf('fern'), side)).status, 503)
      }
      down = undefined
      await untilDespiteErrors(async () => (await listed())[1] === null)
      assert.deepEqual(await listed(), ['fern leaf', null])
      await later()
      down = 'vendor'
      assert.equal((await ask(format.pathOf('fern'))).status, 200)
    })
  })
