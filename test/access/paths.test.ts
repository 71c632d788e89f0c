/**
 * REST judges the paths of stored files, while most routes of formats name a package. A grant for a package's folder, or a deny on its files,
 * must mean the same on both.
 */

import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { type ArtifactsOptions, artifactEndpoints } from '../../primary/packages/repositories/artifacts.endpoints.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { Action, GrantRecord } from '../../protocol/contract/records/people.js'
import { storedPaths } from '../../protocol/registry/access/grant-paths.js'
import { requireDownload } from '../../protocol/registry/access/visible-files.js'
import { serveApi } from '../../protocol/rest/api/serve.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { kitOf } from '../formats/kits.js'
import { access, grant, MemoryFleet, type Send, user } from '../support/memory-fleet.js'
import { requestOf } from '../support/request.js'
import { plant } from './flowers.js'
import { over } from './over.js'
import { below, requestsFor } from './routes.js'

/** The requests of routes.ts that change something are about this name. */
const NAME = 'absent'
const ALL: Action[] = ['read', 'write', 'delete']

for (const format of formats)
  describe(`grants for paths: ${format.name}`, () => {
    const { sample, routes } = kitOf(format.name)
    const folder = sample.sharesFolder ? below(format.name, '') : `${below(format.name, NAME)}/`
    const requests = requestsFor(format)
    const reads = requests.filter(({ method, writes }) => method === 'GET' && !writes)
    let fleet: MemoryFleet
    let ann: string
    let files: FileRecord[]
    let users = 0

    const stored = async (key: string) =>
      (await fleet.ledger.state.files(`scope-of-${key}`, { limit: 100 })).filter(({ path }) => path.includes(NAME))
    const deny = (path: string, denied: Action[]): Partial<GrantRecord> => ({
      path,
      effect: 'deny',
      actions: [],
      denied,
      ...(path.endsWith('/') ? {} : { exact: true }),
    })

    const allBut = (...except: string[]) => storedPaths({ path: '', except }, 'allow')

    /** Returns the credentials of a new user who has these grants in the repository `key`. */
    async function userWith(key: string, ...grants: Partial<GrantRecord>[]): Promise<string> {
      const name = `user${users++}`
      const member = key === 'all' ? [grant(name, 'own')] : []
      await fleet.configure([
        access(user(name)),
        ...member,
        ...grants.map((one, i) => ({ ...grant(name, key, { ...one, id: `${name}-${i}` }), id: `${name}-${i}` })),
      ])
      return `Bearer ${await fleet.token(name)}`
    }

    /** What the read routes give the caller. Ann asks twice before, so that her replies are in every cache. */
    async function answers(key: string, authorization: string) {
      const found: { route: string; body: Buffer; isNamed: boolean }[] = []
      for (const side of ['primary', 'node'] as const)
        for (const { name, path } of reads) {
          const get = (as: string) => fleet.client(side, as)(`/repository/${key}${path(NAME)}`)
          for (const _ of [1, 2]) await get(ann)
          const reply = await get(authorization)
          const body = Buffer.from(await reply.arrayBuffer())
          if (reply.ok) found.push({ route: `${side}: ${name}`, body, isNamed: path(NAME).includes(NAME) })
        }
      return found
    }
    const aboutPackage = async (key: string, authorization: string) =>
      (await answers(key, authorization))
        .filter(({ body, isNamed }) => isNamed || body.includes(NAME))
        .map(({ route }) => route)

    before(async () => {
      fleet = await MemoryFleet.open()
      ann = `Bearer ${await fleet.token('ann')}`
      await fleet.repository('own', format.name, { public: false })
      await fleet.repository('all', format.name, { public: false, type: 'virtual', members: ['own'] })
      await plant(fleet.client('primary', ann), '/repository/own', format.name, NAME)
      await fleet.indexer.settled()
      files = await stored('own')
      assert.ok(files.length > 0 && files.every(({ path }) => path.startsWith(folder)))
    })
    after(() => fleet.close())

    for (const key of ['own', 'all']) {
      const kind = `${key === 'own' ? 'local' : 'virtual'} ${format.name} repository`

      it(`a deny on a package's folder hides it on every route of a ${kind}`, async () => {
        assert.deepEqual(await aboutPackage(key, await userWith(key, {}, deny(folder, ALL))), [])
      })

      it(`an allow on a package's folder gives what an allow on its name gives in a ${kind}`, async () => {
        const byName = await aboutPackage(key, await userWith(key, { path: folder.slice(0, -1), exact: true }))
        assert.notDeepEqual(byName, [])
        assert.deepEqual(await aboutPackage(key, await userWith(key, { path: folder })), byName)
      })

      it(`an exception gives what a deny gives in a ${kind}, until another grant covers it`, async () => {
        const routes = async (...grants: Partial<GrantRecord>[]) =>
          (await answers(key, await userWith(key, ...grants))).map(({ route, body, isNamed }) =>
            isNamed || body.includes(NAME) ? `${route} ${sha256(body)}` : route,
          )
        const paths = files.map(({ path }) => path)
        for (const except of [[folder], paths, paths.slice(-1)])
          assert.deepEqual(await routes(allBut(...except)), await routes({}, ...except.map((one) => deny(one, ALL))))
        const whole = await aboutPackage(key, await userWith(key, {}))
        assert.deepEqual(await aboutPackage(key, await userWith(key, allBut(folder), { path: folder })), whole)
      })

      it(`a deny of everything except a package leaves what an allow of that package gives in a ${kind}`, async () => {
        const others = { ...deny('/', ALL), ...storedPaths({ path: '', except: [folder] }, 'deny') }
        assert.deepEqual(
          await aboutPackage(key, await userWith(key, {}, others)),
          await aboutPackage(key, await userWith(key, { path: folder })),
        )
      })

      it(`no route of a ${kind} sends a denied file`, async () => {
        for (const { digest, path } of files) {
          const sent = await answers(key, await userWith(key, {}, deny(path, ALL)))
          assert.deepEqual(
            sent.filter(({ body }) => sha256(body) === digest).map(({ route }) => route),
            [],
            path,
          )
        }
      })

      it(`a version whose files are all denied is in no list of a ${kind}, but stays there for others`, async () => {
        const denied = await userWith(key, {}, ...files.map(({ path }) => deny(path, ALL)))
        const listing = async (as: string) =>
          (await answers(key, as))
            .filter(({ body, isNamed }) => (isNamed || body.includes(NAME)) && /1\.0|latest/.test(body.toString()))
            .map(({ route }) => route)
            // Conan's search lists references, which have no files of their own. REST shows them, too.
            .filter((route) => !route.endsWith('/conans/search'))
        const before = await listing(ann)
        assert.deepEqual(await listing(denied), [])
        assert.deepEqual(await listing(ann), before)
      })
    }

    it(`no route of a virtual ${format.name} repository sends a file that is denied or excepted in its member`, async () => {
      await fleet.repository('open', format.name, { type: 'virtual', members: ['own'] })
      for (const { digest, path } of files) {
        const readers = [await userWith('own', {}, deny(path, ALL)), await userWith('own', allBut(path))]
        const sent = (await Promise.all(readers.map((reader) => answers('open', reader)))).flat()
        assert.deepEqual(
          sent.filter(({ body }) => sha256(body) === digest).map(({ route }) => route),
          [],
          path,
        )
      }
      assert.deepEqual(fleet.failures, [])
    })

    if (format.name === 'helm')
      it("a deny on a chart's archive covers its blob, also in REST and for a mount, and no other file", async () => {
        const archive = files.find(({ path }) => path.endsWith('.tgz')) ?? assert.fail()
        const as = await userWith('own', {}, deny(archive.path, ALL))
        const principal = await fleet.gate.authenticate(as)
        const parts = { gate: fleet.gate, metadata: fleet.ledger.state, formats }
        const opened = fleet.primary.repository(parts.metadata.repository('own') ?? assert.fail(), principal)
        const blobs = files.filter(({ path }) => path.includes('/blobs/'))
        assert.equal(blobs.length, 2)
        for (const { path, digest } of blobs) {
          const isCopy = digest === archive.digest
          const get = (who: string) => fleet.client('node', who)(`/repository/own/v2/${path}`)
          for (const _ of [1, 2]) await (await get(ann)).arrayBuffer()
          assert.equal((await get(as)).status, isCopy ? 403 : 200)
          assert.equal(await requireDownload(parts, principal, opened, path).then(Boolean, () => false), !isCopy)
          const mount = `/repository/own/v2/other/blobs/uploads/?mount=sha256:${digest}`
          assert.equal((await fleet.client('primary', as)(mount, { method: 'POST' })).status, isCopy ? 202 : 201)
        }
      })

    it(`a deny or an exception on a folder or a file keeps a ${format.name} package from being published there`, async () => {
      await fleet.repository('new', format.name, { public: false })
      const publish = (as: string) => plant(fleet.client('primary', as), '/repository/new', format.name, NAME)
      await assert.rejects(publish(await userWith('new', {}, deny(folder, ['write']))), /: 403 /)
      const denies = files.map(({ path }) => deny(path, ['write']))
      await assert.rejects(publish(await userWith('new', {}, ...denies)), /: 403 /)
      for (const except of [[folder], files.map(({ path }) => path)])
        await assert.rejects(publish(await userWith('new', allBut(...except))), /: 403 /)
      await publish(await userWith('new', { path: folder }, deny(folder, ['delete'])))
    })

    it(`REST neither removes nor restores a ${format.name} file without the right to it, together with another one`, async () => {
      await fleet.repository('rest', format.name, { public: false })
      await plant(fleet.client('primary', ann), '/repository/rest', format.name, NAME)
      const parts = { metadata: fleet.ledger.state, gate: fleet.gate }
      const more = { formats, registry: fleet.primary, restoreDays: 1, nowMs: () => Date.parse(fleet.now()) }
      const api = serveApi(artifactEndpoints(over({ ...parts, ...more }) as ArtifactsOptions), parts)
      /** Returns the kind of the refusal, if there is one. */
      const send = async (as: string, method: string, path: string) => {
        const request = requestOf(method, `/api/v1/repositories/rest/artifacts/${path}`)
        try {
          await api(request, await fleet.gate.authenticate(as))
          return undefined
        } catch (error) {
          if (error instanceof RegistryError) return error.kind
          throw error
        }
      }
      const paths = async () => (await stored('rest')).map(({ path }) => path)
      const all = await paths()
      for (const path of all) {
        if ((await send(ann, 'DELETE', path)) === 'conflict') continue
        const left = await paths()
        const other = all.findLast((one) => one !== path && !left.includes(one))
        const as = async (action: Action) => userWith('rest', {}, deny(other ?? path, [action]))
        if (!sample.restoredApart) assert.equal(await send(await as('write'), 'POST', `${path}/restore`), 'forbidden')
        for (const one of [path, ...all.toSorted((a, b) => a.length - b.length)])
          await send(ann, 'POST', `${one}/restore`)
        assert.equal(await send(await as('delete'), 'DELETE', path), 'forbidden')
        if (other) assert.equal(await send(await userWith('rest', { path, exact: true }), 'DELETE', path), 'forbidden')
        assert.deepEqual(await paths(), all)
      }
    })

    for (const { path, ...request } of routes.amendments?.(NAME) ?? [])
      it(`${request.method} ${path} is refused for a ${format.name} version whose files are all denied`, async () => {
        const key = `amended${users}`
        await fleet.repository(key, format.name, { public: false })
        await plant(fleet.client('primary', ann), `/repository/${key}`, format.name, NAME)
        const send = async (as: string) =>
          (await fleet.client('primary', as)(`/repository/${key}${path}`, request)).status
        assert.equal(await send(await userWith(key, {}, ...files.map((file) => deny(file.path, ALL)))), 403)
        assert.ok((await send(await userWith(key, {}, deny(`${folder}other`, ALL)))) < 300)
      })

    it(`no route removes a ${format.name} file on which delete is denied`, async () => {
      const denies = files.map(({ path }) => deny(path, ['delete']))
      const send: Send = fleet.client('primary', await userWith('own', {}, ...denies))
      for (const { method, path, body } of requests.filter(({ need }) => need === 'delete'))
        await send(`/repository/own${path(NAME)}`, { method, body: body?.(NAME) ?? '' })
      assert.deepEqual(await stored('own'), files)
    })
  })
