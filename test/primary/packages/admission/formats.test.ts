/** Validators and held versions in every format: all read routes and all files are asked, at the primary and at a node. */

import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { formats } from '../../../../formats/index.js'
import { judgeAgain } from '../../../../primary/packages/admission/new-verdict.js'
import { isPart } from '../../../../primary/packages/admission/parts.js'
import { isAdmitted } from '../../../../primary/packages/admission/versions.js'
import { isIndexSet } from '../../../../protocol/contract/records/packages.js'
import type { Format } from '../../../../protocol/format/format.js'
import { hasReviews } from '../../../../protocol/registry/rules/review.js'
import { plant } from '../../../access/flowers.js'
import { requestsFor } from '../../../access/routes.js'
import { kitOf } from '../../../formats/kits.js'
import { until } from '../../../support/fleet.js'
import type { MemoryFleet } from '../../../support/memory-fleet.js'
import { admittingFleet, HOLDING, PASS } from './admitting-fleet.js'

const NAME = 'violet'

/** The requests whose replies show the package. Layers count as files of their image. */
async function sightings(fleet: MemoryFleet, format: Format, keys: string[], withLayers = true): Promise<string[]> {
  await fleet.indexer.settled()
  await fleet.catalogue.settled()
  const routes = requestsFor(format).flatMap(({ method, writes, path, need }) =>
    method === 'GET' && !writes ? [path(NAME) + (need === 'list' ? `?q=${NAME}&text=${NAME}` : '')] : [],
  )
  const nothing = kitOf(format.name).routes.emptyReply?.(NAME)
  const found: string[] = []
  for (const key of keys) {
    const files = (
      await Promise.all(['own', key].map((one) => fleet.ledger.state.files(`scope-of-${one}`, { limit: 100 })))
    ).flat()
    const own = files
      .filter((file) => isAdmitted(format, file) || (withLayers && isPart(format, file.package)))
      .map(({ path }) => `/${path}`)
    const indexes = files.filter((file) => isIndexSet(file.package)).map(({ path }) => `/${path}`)
    for (const side of ['primary', 'node'] as const)
      for (const path of new Set([...routes, ...own, ...indexes])) {
        const reply = await fleet.client(side)(`/repository/${key}${path}`)
        const bytes = Buffer.from(await reply.arrayBuffer())
        const text = (bytes[0] === 0x1f && bytes[1] === 0x8b ? gunzipSync(bytes) : bytes).toString('latin1')
        const isShown = own.includes(path) || (text.includes(NAME) && text !== nothing && !path.includes('/blobs/'))
        if (reply.ok && isShown) found.push(`${side} ${key} ${path.replace(/[0-9a-f]{40,64}/, '')}`)
      }
  }
  return [...new Set(found)].sort()
}

/** A version that is looked up is recorded with its review, which counts once the repository's record announces reviews. */
async function announced(fleet: MemoryFleet, { upstream }: Format, key: string): Promise<void> {
  if (upstream?.lookup) await until(async () => hasReviews(fleet.ledger.state.repository(key) ?? assert.fail()))
}

for (const format of formats)
  describe(`admission of ${format.name}`, () => {
    it(`a held version is in no view, and after its release in all that show another one: ${format.name}`, async (t) => {
      const [plain, holding] = [await admittingFleet(t), await admittingFleet(t)]
      for (const [{ fleet, ann }, more] of [
        [plain, {}],
        [holding, HOLDING],
      ] as const) {
        await fleet.repository('own', format.name, more)
        await fleet.repository('all', format.name, { type: 'virtual', members: ['own'] })
        await plant(ann, '/repository/own', format.name, NAME)
      }
      const look = (fleet: MemoryFleet) => sightings(fleet, format, ['own', 'all'])
      const usual = await look(plain.fleet)
      assert.ok(usual.length > 0)
      assert.deepEqual(await look(holding.fleet), [])
      await holding.decide('reject', 'own')
      assert.deepEqual(await look(holding.fleet), [])
      await holding.decide('release', 'own')
      assert.deepEqual(await look(holding.fleet), usual)
      assert.deepEqual(holding.fleet.failures, [])
    })

    it(`a validator reads the files, and its refusal reaches the client and leaves nothing: ${format.name}`, async (t) => {
      const { fleet, ann, validate } = await admittingFleet(t)
      await fleet.repository('own', format.name)
      const asked = validate('own', async ({ files, read }) => {
        const [{ path, size } = assert.fail()] = files
        assert.equal((await read(path, size + 1, t.signal))?.bytes.length, size)
        return { verdict: 'refuse', reason: 'no flowers\nhere' }
      })
      await assert.rejects(
        plant(ann, '/repository/own', format.name, NAME),
        /: 403 .*is refused in own: gate: no flowers here/,
      )
      assert.deepEqual(
        asked.map(({ package: name, publisher }) => [name.includes(NAME), publisher]),
        [[true, 'ann']],
      )
      assert.deepEqual(await sightings(fleet, format, ['own'], false), [])
    })

    const below = kitOf(format.name).script.upstream
    if (below === undefined) return
    it(`an upstream's version is served once its validator no longer objects: ${format.name}`, async (t) => {
      const { fleet, ann, validate, front, underReview } = await admittingFleet(t)
      const { scope } = await fleet.repository('own', format.name)
      await plant(ann, '/repository/own', format.name, NAME)
      await fleet.indexer.settled()
      await fleet.repository('far', format.name, {
        type: 'remote',
        upstream: `${await front()}/repository/own${below}`,
      })
      let path = ''
      for await (const version of fleet.ledger.state.allVersions(scope))
        if (isAdmitted(format, version)) path ||= version.files[0]?.path ?? ''
      const seen: string[] = []
      for (const verdict of ['refuse', 'hold', 'refuse', 'pass'] as const) {
        validate('far', () => (verdict === 'pass' ? PASS : { verdict, reason: 'too purple' }))
        await announced(fleet, format, 'far')
        const context = fleet.admission.contextOf(fleet.ledger.state.repository('far') ?? assert.fail())
        for (const version of await underReview('far')) await judgeAgain(context, version, 'gate')
        const { status } = await fleet.client('node')(`/repository/far/${path}`)
        seen.push(`${status} ${(await underReview('far')).map(({ review }) => review.state)}`)
      }
      assert.deepEqual(seen, ['403 rejected', '403 held', '403 rejected', '200 '])
      // The files of other formats have been downloaded by now, so they are admitted for good.
      if (format.name !== 'oci') return
      validate('far', () => ({ verdict: 'refuse', reason: 'too purple' }))
      const far = fleet.ledger.state.repository('far') ?? assert.fail()
      for await (const { review, ...version } of fleet.ledger.state.allVersions(far.scope))
        if (review) await judgeAgain(fleet.admission.contextOf(far), { ...version, review }, 'gate')
      assert.equal((await fleet.client('node')(`/repository/far/${path}`)).status, 403)
    })

    it(`a file of an upstream is judged once, before its first download: ${format.name}`, async (t) => {
      const { fleet, ann, validate, decide, front, underReview } = await admittingFleet(t)
      const { scope } = await fleet.repository('own', format.name)
      await plant(ann, '/repository/own', format.name, NAME)
      await fleet.indexer.settled()
      const upstream = `${await front()}/repository/own${below}`
      let path = ''
      for await (const version of fleet.ledger.state.allVersions(scope))
        if (isAdmitted(format, version)) path ||= version.files[0]?.path ?? ''
      for (const verdict of ['pass', 'hold', 'refuse'] as const) {
        await fleet.repository(verdict, format.name, { type: 'remote', upstream })
        const asked = validate(verdict, () => (verdict === 'pass' ? PASS : { verdict, reason: 'too purple' }))
        await announced(fleet, format, verdict)
        const get = (side: 'primary' | 'node') => fleet.client(side)(`/repository/${verdict}/${path}`)
        for (const side of ['node', 'primary', 'node'] as const) {
          const reply = await get(side)
          assert.equal(reply.status, verdict === 'pass' ? 200 : 403, await reply.clone().text())
          if (!reply.ok) assert.match(await reply.text(), /gate: too purple/)
        }
        const states = (await underReview(verdict)).map(({ review }) => review.state)
        assert.deepEqual(states, { pass: [], hold: ['held'], refuse: ['rejected'] }[verdict])
        await decide('release', verdict)
        assert.equal((await get('node')).status, 200)
        assert.deepEqual(
          asked.map(({ package: name, isFromUpstream }) => [name.includes(NAME), isFromUpstream]),
          [[true, true]],
        )
        const stored = fleet.admission.storedCandidates(fleet.ledger.state.repository(verdict) ?? assert.fail())
        const labels: string[] = []
        for await (const one of stored) labels.push(`${one.package}@${one.version}`)
        assert.deepEqual(
          labels,
          asked.map((one) => `${one.package}@${one.version}`),
        )
      }
    })
  })
