/** Nothing enters a sealed stage except by promotion, and a stage names the ways around its conditions that are still open. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { isIndexSet } from '../../protocol/contract/records/packages.js'
import type { Place } from '../formats/script.js'
import { stagedScripts } from '../formats/scripts.js'
import { ADMIN_PASSWORD } from '../support/fleet.js'
import { StagedFleet } from './staged-fleet.js'

const SEALED = /belongs to the sealed stage \w+, so versions enter it only by promotion.*cairn release promote/

describe('a sealed stage', () => {
  let staged: StagedFleet
  before(async () => {
    staged = await StagedFleet.open({ nodes: 1 })
    const formats = stagedScripts.map(({ format }) => format)
    await staged.stages('s', formats, '--sealed')
  })
  after(() => staged?.fleet.close())

  /** The status and the text of the reply to an administrator. */
  const send = async (method: string, path: string, body?: string, url = staged.fleet.primaryUrl) => {
    const headers = { authorization: staged.fleet.admin, 'content-type': 'application/json' }
    const reply = await fetch(url + path, { method, headers, ...(body !== undefined && { body }) })
    return `${reply.status} ${await reply.text()}`
  }
  const assertSealed = (reply: string) => assert.match(reply, new RegExp(`^403 .*${SEALED.source}`, 's'))

  for (const { format, writes } of stagedScripts)
    it(`refuses what the script of ${format} publishes`, async () => {
      const { fleet } = staged
      const repository = `${fleet.primaryUrl}/repository/${format}-s2`
      const statuses: number[] = []
      const place: Place = {
        writeTo: repository,
        readFrom: repository,
        send: async (url, init = {}) => {
          const reply = await fetch(url, init as RequestInit)
          statuses.push(reply.status)
          return reply
        },
        authorization: fleet.admin,
        user: { name: 'admin', password: ADMIN_PASSWORD },
      }
      // The steps expect that their publishes succeed, and later ones would wait for those, so the first failure ends the script.
      await assert.rejects(async () => {
        for (const step of writes) await step.run(place)
      })
      assert.ok(statuses.includes(403), String(statuses))
      const page = await fleet.api('GET', `/api/v1/repositories/${format}-s2/artifacts`)
      const files = (page as { items: { package: string }[] }).items.filter((file) => !isIndexSet(file.package))
      assert.deepEqual(files, [])
    })

  it('refuses moved tags, mounts, restores and SBOMs, also at a node, and allows deleting and rolling back', async () => {
    const { admin, fleet } = staged
    for (const version of ['1.0.0', '1.1.0', '1.2.0']) {
      await staged.npm('npm-s1', 'web', version)
      await admin.run(`release promote npm-s1/web@${version}`)
    }
    await staged.fleet.settled()
    for (const url of [fleet.primaryUrl, ...fleet.nodeUrls])
      assertSealed(await send('PUT', '/repository/npm-s2/-/package/web/dist-tags/latest', '"1.0.0"', url))
    await admin.run('release rollback s2')
    const file = (version: string) => `/api/v1/repositories/npm-s2/artifacts/web/-/web-${version}.tgz`
    assertSealed(await send('POST', `${file('1.2.0')}/restore`))
    assert.match(await send('DELETE', file('1.1.0')), /^204/)
    assert.equal(await staged.npmState('npm-s2', 'web'), '1.0.0 latest=1.0.0')

    const digest = await staged.image('oci-s1', 'shop', ['1'], ['layer'])
    const manifest = (await staged.get(`oci-s1/v2/shop/manifests/${digest}`)).text
    const layer = JSON.parse(manifest).layers[0].digest
    assertSealed(await send('POST', `/v2/oci-s2/shop/blobs/uploads/?mount=${layer}&from=oci-s1/shop`))
    await admin.run('release promote oci-s1/shop:1')
    await assert.rejects(staged.send('PUT', 'oci-s2/v2/shop/manifests/latest', manifest), SEALED)
    assert.equal(await staged.imageState('oci-s2', 'shop', 'latest'), '404')
  })

  it('refuses uploads in a repository that was created again', async () => {
    const { admin, fleet } = staged
    await staged.stages('v', ['generic'], '--sealed')
    await fleet.api('DELETE', '/api/v1/repositories/generic-v2')
    await admin.run('repo create generic-v2 --format generic')
    assertSealed(await send('PUT', '/repository/generic-v2/a.txt', 'a'))
    assert.match(await admin.run('stage list --json'), /generic-v2 was deleted and created again/)
    await admin.run('stage update v2 --no-sealed --repositories generic-v2')
    assert.match(await send('PUT', '/repository/generic-v2/a.txt', 'a'), /^201/)
  })

  it('gives no lease, and cannot be sealed while a node has one', async () => {
    const { admin, fleet } = staged
    const lease = (repository: string) => ({ repository, node: 'node-1', names: ['own-*'], days: 1 })
    assertSealed(await send('POST', '/api/v1/leases', JSON.stringify(lease('npm-s2'))))
    await staged.stages('l', ['npm'])
    await fleet.api('POST', '/api/v1/leases', lease('npm-l2'))
    assert.match(await admin.refused('stage update l2 --sealed'), /end lease .* before you seal the stage/)
    assert.match(await admin.refused('stage update l1 --sealed'), /l1 is a first stage, so it cannot be sealed/)
  })

  it('refuses to approve a version that was published and quarantined before the stage was sealed', async () => {
    const { admin, fleet } = staged
    await staged.stages('q', ['npm'])
    await fleet.api('PATCH', '/api/v1/repositories/npm-q2', { quarantine_new_versions: true })
    await staged.npm('npm-q2', 'early', '1.0.0')
    await admin.run('stage update q2 --sealed')
    assert.match(await admin.refused('quarantine approve npm-q2 early@1.0.0'), SEALED)
    await admin.run('quarantine reject npm-q2 early@1.0.0 --reason unwanted')
  })

  it('needs new approvals for a release that was rolled back', async () => {
    const { admin } = staged
    await staged.stages('a', ['npm'], '--sealed --approvals 1')
    const ann = await staged.user('ann', { 'npm-a*': ['read', 'write'] })
    await staged.npm('npm-a1', 'web', '1.0.0')
    await admin.run('release create again npm-a1/web@1.0.0')
    await ann.run('release approve again')
    await admin.run('release promote again')
    await admin.run('release rollback a2')
    assert.match(await admin.refused('release promote again'), /0 of 1 approval/)
    await ann.run('release approve again')
    await admin.run('release promote again')
  })

  it('names direct publishes, open earlier stages and mixed virtual repositories as gaps', async () => {
    const { admin, fleet } = staged
    await staged.stages('g', ['npm'])
    const gapsAfter = async (line: string): Promise<string> => (await admin.json(line)).gaps.join('\n')
    assert.equal(await gapsAfter('stage update g2 --approvals 0'), '')
    const open = await gapsAfter('stage create g3 --after g2 --approvals 1')
    assert.match(open, /^g3 is not sealed.*\ng2 is not sealed.*without having been promoted from g1$/)
    await admin.run('stage update g2 --sealed')
    assert.equal(await gapsAfter('stage update g3 --sealed'), '')
    const virtual = { key: 'mixed', format: 'npm', repo_type: 'virtual', members: ['npm-g3', 'npm-g1'] }
    await fleet.api('POST', '/api/v1/repositories', virtual)
    assert.match(await admin.run('stage update g3 --sealed'), /Gap: mixed serves npm-g3 together with npm-g1/)
  })
})
