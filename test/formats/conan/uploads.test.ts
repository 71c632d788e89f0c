/** Uploads that are interrupted, repeated, removed and restored. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { conan } from '../../../formats/conan.js'
import { upkeep } from '../../../primary/packages/repositories/upkeep.js'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { type ConanRevision, conanBinary, conanRecipe } from '../../support/conan-package.js'
import { MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { xz, zstd } from '../../support/packing.js'
import { ORIGIN } from '../../support/request.js'
import { tar } from '../../support/tar-writer.js'

const DAY_MS = 86_400_000

describe('uploads to Conan repositories', () => {
  let fleet: MemoryFleet
  let record: RepositoryRecord
  let send: Send
  /** Added to the time. */
  let days = 0
  before(async () => {
    fleet = await MemoryFleet.open()
    const now = fleet.now.bind(fleet)
    fleet.now = () => new Date(Date.parse(now()) + days * DAY_MS).toISOString()
    record = await fleet.repository('own', 'conan')
    send = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  })
  after(() => fleet.close())

  const put = async ({ path, files }: ConanRevision, ...names: string[]) => {
    const replies: [number, string][] = []
    for (const { name, bytes } of files.filter((file) => names.length === 0 || names.includes(file.name))) {
      const reply = await send(`${ORIGIN}/repository/own${path}/files/${name}`, { method: 'PUT', body: bytes })
      replies.push([reply.status, await reply.text()])
    }
    return replies
  }
  const latest = async (reference: string) =>
    (await send(`${ORIGIN}/repository/own/v2/conans/${reference}/_/_/latest`)).status
  const lookAfter = () =>
    upkeep({
      metadata: fleet.ledger.state,
      formats: [conan],
      open: () => fleet.primary.repository(record, fleet.gate.anonymous),
      onError: (error) => assert.fail(String(error)),
    })

  it('an interrupted upload can be completed within a day, and is then removed', async () => {
    const [soon, late] = [conanRecipe('soon/1.0/_/_'), conanRecipe('late/1.0/_/_')]
    assert.deepEqual(
      [...(await put(soon, 'conanfile.py')), ...(await put(late, 'conanfile.py'))].map(([status]) => status),
      [201, 201],
    )
    days = 0.9
    await lookAfter()
    assert.deepEqual(await put(soon, 'conanmanifest.txt'), [[201, '']])
    assert.deepEqual([await latest('soon/1.0'), await latest('late/1.0')], [200, 404])
    days = 1.1
    await lookAfter()
    const [[status, text] = []] = await put(late, 'conanmanifest.txt')
    assert.equal(status, 400)
    assert.match(text ?? '', /^late\/1\.0#[0-9a-f]{32} is not complete: send conanfile\.py before conanmanifest\.txt/)
    assert.equal(await latest('soon/1.0'), 200)
  })

  it('an archive that is sent in another format replaces the first one', async () => {
    const recipe = conanRecipe('packed/1.0/_/_', '', [{ name: 'conandata.yml', content: 'a: 1' }])
    await put(recipe, 'conan_export.tgz')
    const exported = tar([{ name: 'conandata.yml', content: 'a: 1' }])
    for (const other of [
      { name: 'conan_export.txz', bytes: xz(exported) },
      { name: 'conan_export.tzst', bytes: zstd(exported) },
    ])
      assert.deepEqual(await put({ ...recipe, files: [other] }), [[201, '']])
    await put({ ...recipe, files: recipe.files.slice(1) })
    const reply = await send(`${ORIGIN}/repository/own${recipe.path}/files`)
    const { files } = (await reply.json()) as { files: object }
    assert.deepEqual(Object.keys(files).sort(), ['conan_export.tzst', 'conanfile.py', 'conanmanifest.txt'])
  })

  it('a recipe that REST removes takes its binaries with it, and is found again when it is restored', async () => {
    const recipe = conanRecipe('back/1.0/_/_')
    const binary = conanBinary(recipe, { os: 'Linux' })
    for (const one of [recipe, binary]) await put(one)
    const repository = fleet.primary.repository(record, fleet.gate.anonymous)
    const fileOf = async ({ path }: ConanRevision, name: string): Promise<FileRecord> =>
      (await repository.file(`${path.slice('/v2/conans/'.length)}/files/${name}`)) ?? assert.fail(name)
    const [file, packed] = [await fileOf(recipe, 'conanfile.py'), await fileOf(binary, 'conaninfo.txt')]
    const commit = (kind: 'remove' | 'restore', one: FileRecord, others: Step[] = []) => {
      const own: Step = { kind, package: one.package, version: one.version }
      return fleet.ledger.commit({ scope: record.scope, steps: [...others, own], by: 'ann' })
    }
    await commit('remove', file, await conan.removedWith?.(repository, file))
    assert.deepEqual([await latest('back/1.0'), await repository.file(packed.path)], [404, undefined])
    await assert.rejects(
      async () => conan.restoredWith?.(repository, packed),
      /Restore the recipe back\/1\.0#\w+ first/,
    )
    await commit('restore', file, await conan.restoredWith?.(repository, file))
    await commit('restore', packed, await conan.restoredWith?.(repository, packed))
    assert.ok(await repository.file(packed.path))
    const found = await send(`${ORIGIN}/repository/own/v2/conans/search?q=back/*`)
    assert.deepEqual(await found.json(), { results: ['back/1.0'] })
  })
})
