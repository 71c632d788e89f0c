/**
 * Every format through the same promotion. Its script publishes in the first stage; everything there becomes a release, and the script's
 * reads must then work in the second stage as they do in a remote repository.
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

  const filesIn = async (key: string) => {
    const page = await staged.fleet.api('GET', `/api/v1/repositories/${key}/artifacts?limit=1000`)
    return (page as { items: ListedFile[] }).items.filter((file) => !isIndexSet(file.package))
  }

  for (const { format: name, writes, reads } of stagedScripts)
    it(`promotes everything that the script of ${name} publishes, and takes it back`, async () => {
      const { fleet, admin } = staged
      const format = formats.find((one) => one.name === name) ?? assert.fail()
      const [first, second] = [`${name}-s1`, `${name}-s2`]
      const placeAt = (key: string): Place => ({
        writeTo: `${fleet.primaryUrl}/repository/${first}`,
        readFrom: `${fleet.primaryUrl}/repository/${key}`,
        send: (url, init = {}) => fetch(url, init as RequestInit),
        authorization: fleet.admin,
        user: { name: 'admin', password: ADMIN_PASSWORD },
      })
      for (const step of writes) await step.run(placeAt(first))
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
      for (const step of reads) if (!step.hosted && step.name !== READS_LOOSE_BLOB) await step.run(placeAt(second))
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
