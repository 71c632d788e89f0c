/**
 * Every format through the same promotion. Its script publishes in the first stage; everything there becomes a release, and the script's
 * reads must then work in the second stage as they do in a remote repository. The same holds for a move into a third repository.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { isAdmitted } from '../../primary/packages/admission/versions.js'
import { isIndexSet } from '../../protocol/contract/records/packages.js'
import type { Place } from '../formats/script.js'
import { stagedScripts } from '../formats/scripts.js'
import { apkOf, listedApks } from '../support/apk-package.js'
import { ADMIN_PASSWORD } from '../support/fleet.js'
import { StagedFleet } from './staged-fleet.js'

interface ListedFile {
  path: string
  package: string
  version: string
  sha256: string
}

/** This step also reads a blob that belongs to no image, and so to no release. */
const READS_LOOSE_BLOB = 'serves a blob whole and in ranges, by either digest'

describe('promoting and rolling back', () => {
  let staged: StagedFleet
  before(async () => {
    staged = await StagedFleet.open()
    await staged.stages(
      's',
      stagedScripts.map(({ format }) => format),
    )
  })
  after(() => staged?.fleet.close())

  const placeIn = (written: string, key: string): Place => ({
    writeTo: `${staged.fleet.primaryUrl}/repository/${written}`,
    readFrom: `${staged.fleet.primaryUrl}/repository/${key}`,
    send: (url, init = {}) => fetch(url, init as RequestInit),
    authorization: staged.fleet.admin,
    user: { name: 'admin', password: ADMIN_PASSWORD },
  })
  const filesIn = async (key: string) => {
    const page = await staged.fleet.api('GET', `/api/v1/repositories/${key}/artifacts?limit=1000`)
    return (page as { items: ListedFile[] }).items.filter((file) => !isIndexSet(file.package))
  }

  for (const { format: name, writes, reads } of stagedScripts)
    it(`promotes everything that the script of ${name} publishes, and takes it back`, async () => {
      const { fleet, admin } = staged
      const format = formats.find((one) => one.name === name) ?? assert.fail()
      const [first, second] = [`${name}-s1`, `${name}-s2`]
      for (const step of writes) await step.run(placeIn(first, first))
      const files = (await filesIn(first)).filter((file) => isAdmitted(format, file))
      await fleet.api('POST', '/api/v1/releases', { name, versions: files.map(({ path }) => `${first}/${path}`) })
      const promote = async () => {
        await admin.run(`release promote ${name}`)
        const promoted = (await filesIn(second)).filter((file) => isAdmitted(format, file))
        const digests = (all: ListedFile[]) => all.map(({ path, sha256 }) => `${path} ${sha256}`)
        assert.deepEqual(digests(promoted), digests(files))
      }

      await promote()
      await admin.run(`release rollback s2 --release ${name}`)
      assert.deepEqual(await filesIn(second), [])
      await promote()
      for (const step of reads)
        if (!step.hosted && step.name !== READS_LOOSE_BLOB) await step.run(placeIn(first, second))
    })

  for (const { format: name, reads } of stagedScripts)
    it(`a transfer moves everything that the script of ${name} has published, and loses no file`, async () => {
      const { fleet } = staged
      const format = formats.find((one) => one.name === name) ?? assert.fail()
      const [from, to] = [`${name}-s1`, `${name}-moved`]
      await fleet.api('POST', '/api/v1/repositories', { key: to, format: name, is_public: true })
      const versionsIn = async (key: string) =>
        (await filesIn(key)).filter((file) => isAdmitted(format, file)).map(({ path, sha256 }) => ({ path, sha256 }))
      const files = await versionsIn(from)
      // The groups of an RPM repository are no version that could be removed.
      const staying = files.filter(({ path }) => format.isPermanent || path.endsWith('comps.xml'))
      const transfer = (some: typeof files, move: boolean) =>
        some.length > 0 &&
        fleet.api('POST', '/api/v1/transfers', { from, to, move, files: some.map(({ path }) => ({ path })) })
      await transfer(staying, false)
      await transfer(
        files.filter((file) => !staying.includes(file)),
        true,
      )
      assert.deepEqual([await versionsIn(from), await versionsIn(to)], [staying, files])
      for (const step of reads) if (!step.hosted && step.name !== READS_LOOSE_BLOB) await step.run(placeIn(to, to))
    })

  it('an Alpine version that has got another folder is promoted again, and rolled back to its earlier files', async () => {
    const { fleet, admin } = staged
    const listed = async (folder: string) =>
      listedApks(await fetch(`${fleet.primaryUrl}/repository/alpine-s2/${folder}/x86_64/APKINDEX.tar.gz`))
    const moss = ['x86_64/moss-1.0-r0']
    for (const folder of ['first', 'second']) {
      await staged.send('PUT', `alpine-s1/${folder}`, apkOf({ name: 'moss', content: folder }))
      await admin.run(`release create moss-${folder} alpine-s1/moss@1.0-r0`)
      await admin.run(`release promote moss-${folder}`)
      assert.deepEqual([await listed('first'), await listed(folder)], [moss, moss])
    }
    await admin.run('release rollback s2 --release moss-second')
    assert.deepEqual([await listed('first'), await listed('second')], [moss, []])
  })
})
