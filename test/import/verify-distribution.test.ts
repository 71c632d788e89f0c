/** Verifies an import from a real docker-registry, and replays that server's own log. */
import assert from 'node:assert/strict'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { built, missing, newHome, program, succeeds } from '../clients/client.js'
import type { TestFleet } from '../support/fleet.js'
import { importingFleet, TestImport } from '../support/importing.js'
import { writeLayout } from '../support/oci-layout.js'
import { freePort } from '../support/ports.js'
import { visitorOf } from './products/visitor.js'
import { accept, assertFindings, startServer, verified } from './verifying.js'

const CRANE = built('crane')
const skip = missing(program('docker-registry')).skip || missing(CRANE).skip
const OPEN = /^accepted oci-local\/:publish\/anonymous:/

describe('verifying an import from docker-registry', { skip }, () => {
  let fleet: TestFleet
  let job: TestImport
  let stop: () => Promise<unknown>
  let [host, home] = ['', '']
  const crane = (...args: string[]) => succeeds(CRANE, args, { cwd: home, home })
  const push = async (layout: string, image: string) => {
    await writeLayout(join(home, layout), gzipSync(layout), ['amd64', 'arm64'])
    await crane('push', layout, `${host}/${image}`)
  }
  const serve = async (maintenance = {}) => {
    const storage = { filesystem: { rootdirectory: join(home, 'storage') }, delete: { enabled: true }, maintenance }
    await writeFile(join(home, 'config.yml'), JSON.stringify({ version: 0.1, storage, http: { addr: host } }))
    stop = await startServer(
      ['docker-registry', 'serve', join(home, 'config.yml')],
      `http://${host}/v2/`,
      join(home, 'log'),
    )
  }

  before(async () => {
    fleet = await importingFleet()
    ;[host, home] = [`127.0.0.1:${await freePort()}`, await newHome(fleet.dir)]
    await serve()
    await push('one', 'team/app:1')
    await push('two', 'team/app:2')
    await push('three', 'base:1')
    await crane('tag', `${host}/team/app:1`, 'latest')
    job = new TestImport(fleet, 'old')
    await job.run({ address: `http://${host}/` })
  })
  after(() => Promise.allSettled([stop(), fleet.close()]))

  it('what anonymous clients may do at an open docker-registry and not at Cairn is a difference', async () => {
    await fleet.api('PATCH', '/api/v1/repositories/oci-local', { is_public: false })
    assertFindings(await verified(fleet, 'old'), 8, [
      /^read oci-local\/:read\/anonymous\//,
      /^publish oci-local\/:publish\/anonymous:/,
    ])
  })

  it('nothing else differs from docker-registry, also in its log, and its storage stays as it is', async () => {
    await accept(job, ['oci-local/:publish/anonymous'])
    await fleet.api('PATCH', '/api/v1/repositories/oci-local', { is_public: true })
    await writeFile(join(fleet.dir, 'log.1'), gzipSync(await readFile(join(home, 'log'))))
    const result = await verified(fleet, 'old', ['--log', 'log.1'])
    assertFindings(result, 0, [OPEN])
    assert.match(result.notes, /does not list images without a tag/)
    assert.ok(result.counts.logged_reads > result.counts.files && result.log.repeated > 0)
    assert.deepEqual(await readdir(join(home, 'storage/docker/registry/v2/repositories')), ['base', 'team'])
  })

  it('a moved tag, a deleted image and a new image at docker-registry are found, and a round mends them', async () => {
    await crane('tag', `${host}/team/app:2`, 'latest')
    await crane('delete', `${host}/base@${(await crane('digest', `${host}/base:1`)).trim()}`)
    await crane('copy', `${host}/team/app:1`, `${host}/twin:1`)
    assertFindings(await verified(fleet, 'old'), 8, [
      OPEN,
      /^index oci-local\/team\/app: The tag latest is sha256:\w+ at the source, and sha256:/,
      /^index oci-local\/base: Only Cairn lists the tag 1/,
      /^only_cairn oci-local\/base\/manifests\//,
      /^only_source oci-local\/twin\//,
    ])
    await job.round()
    assertFindings(await verified(fleet, 'old'), 0, [OPEN])
  })

  it('an image that has lost its last tag stays until docker-registry has deleted it', async () => {
    const digest = (await crane('digest', `${host}/team/app:1`)).trim()
    const statusAfterRound = async () => {
      assert.equal((await job.round({ last: true })).state, 'finished')
      return visitorOf(fleet).status(`oci-local/v2/team/app/manifests/${digest}`)
    }
    await crane('tag', `${host}/team/app:2`, '1')
    assert.equal(await statusAfterRound(), 200)
    await crane('delete', `${host}/team/app@${digest}`)
    assert.equal(await statusAfterRound(), 404)
  })

  it("the last round fails for an image that another repository's key hides, until the old host is named", async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'team', format: 'oci' })
    const { state, differences } = await job.round({ last: true })
    assert.notEqual(state, 'finished')
    assert.match(differences.first[0]?.reason ?? '', /team\/app leads to the repository team.*oci-local --host NAME/)
    await fleet.api('PATCH', '/api/v1/repositories/oci-local', { hosts: [host] })
    assert.equal((await job.round({ last: true })).state, 'finished')
    assertFindings(await verified(fleet, 'old'), 0, [OPEN])
  })

  it('a read-only docker-registry gives no all-clear about who may publish', async () => {
    await stop()
    await serve({ readonly: { enabled: true } })
    assertFindings(await verified(fleet, 'old'), 9, [/^gap oci-local\/:publish: .*--no-publish/])
  })
})
