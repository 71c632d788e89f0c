/**
 * REST judges the paths of stored files, while most routes of formats name a package. A grant for a package's folder, or a deny on its files,
 * must mean the same on both.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import type { Action, FileRecord, GrantRecord } from '../../protocol/records.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { access, grant, MemoryFleet, type Send, user } from '../support/memory-fleet.js'
import { plant } from './flowers.js'
import { below, requestsFor } from './routes.js'

/** The requests of routes.ts that change something are about this name. */
const NAME = 'absent'
const ALL: Action[] = ['read', 'write', 'delete']

for (const format of formats)
  describe(`grants for paths: ${format.name}`, () => {
    const folder = format.name === 'rpm' ? 'Packages/' : `${below(format.name, NAME)}/`
    const requests = requestsFor(format)
    const reads = requests.filter(({ method, writes }) => method === 'GET' && !writes)
    let fleet: MemoryFleet
    let ann: string
    let files: FileRecord[]
    let users = 0

    const stored = async (key: string) =>
      (await fleet.ledger.state.files(`scope-of-${key}`, { limit: 100 })).filter(({ path }) => path.includes(NAME))
    const deny = (path: string, denied: Action[]): Partial<GrantRecord> => ({
      ...{ path, effect: 'deny', actions: [], denied },
      ...(path.endsWith('/') ? {} : { exact: true }),
    })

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

      it(`no route of a ${kind} sends a denied file`, async () => {
        // A chart's archive is stored under two paths.
        for (const { digest, path } of files) {
          const denies = files.filter((one) => one.digest === digest).map((one) => deny(one.path, ALL))
          const sent = await answers(key, await userWith(key, {}, ...denies))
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

    it(`a deny on a folder or a file keeps a ${format.name} package from being published there`, async () => {
      await fleet.repository('new', format.name, { public: false })
      const publish = (as: string) => plant(fleet.client('primary', as), '/repository/new', format.name, NAME)
      await assert.rejects(publish(await userWith('new', {}, deny(folder, ['write']))), /: 403 /)
      const denies = files.map(({ path }) => deny(path, ['write']))
      await assert.rejects(publish(await userWith('new', {}, ...denies)), /: 403 /)
      // Python's upload route also needs the right on its own path.
      const allows = [folder, 'legacy/'].map((path) => ({ path }))
      await publish(await userWith('new', ...allows, deny(folder, ['delete'])))
    })

    it(`no route removes a ${format.name} file on which delete is denied`, async () => {
      const denies = files.map(({ path }) => deny(path, ['delete']))
      const send: Send = fleet.client('primary', await userWith('own', {}, ...denies))
      for (const { method, path, body } of requests.filter(({ need }) => need === 'delete'))
        await send(`/repository/own${path(NAME)}`, { method, body: body?.(NAME) ?? '' })
      assert.deepEqual(await stored('own'), files)
    })
  })
