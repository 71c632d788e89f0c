/** The board of stages, and versions that are named without their repository. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, until } from '../support/fleet.js'
import { StagedFleet } from './staged-fleet.js'

describe('the board of stages', () => {
  let staged: StagedFleet
  let session: Awaited<ReturnType<typeof consoleSession>>
  let presetPage: string
  let withoutTicks: string
  before(async () => {
    staged = await StagedFleet.open()
    session = await consoleSession(staged.fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    for (const format of ['npm', 'oci', 'generic'])
      await staged.admin.run(`repo create ${format}-dev --format ${format}`)
    await staged.npm('npm-dev', '@acme/grid', '1.1.0')
    await staged.image('oci-dev', 'shop', ['1.4'], ['layer'])
    await staged.send('PUT', 'generic-dev/docs/manual.pdf', 'text')
    const preset = {
      do: 'preset',
      repositories: ['npm-dev', 'oci-dev', 'generic-dev'],
      approvals: '1',
      advisories_from: '',
    }
    await staged.admin.run('repo create npm-both --format npm --type virtual --member npm-dev')
    presetPage = (await session.get('/admin/stages')).text
    withoutTicks = (await session.post('/admin/stages', { ...preset, repositories: [] })).text
    assert.equal((await session.post('/admin/stages', preset)).status, 303)
  })
  after(() => staged?.fleet.close())

  it('the preset offers the local repositories to tick, and suggests a condition on advisories', () => {
    const form = presetPage.slice(presetPage.indexOf('Start with dev, staging and production'))
    assert.match(form, /type="checkbox" name="repositories" value="npm-dev".*value="critical" selected/s)
    assert.doesNotMatch(form, /npm-both/)
    assert.match(withoutTicks, /Name the repositories of the stage/)
  })

  it('the preset seals staging and production', async () => {
    assert.match(
      await staged.admin.run('stage list'),
      /dev .* no .*\nstaging .* yes .*\nproduction .* yes +approvals: 1/,
    )
  })

  it('each version that it offers becomes a release, which the page of the package then names', async () => {
    const onBoard = async () => {
      const { text } = await session.get('/admin/stages')
      return [...text.matchAll(/name="versions" value="([^"]*)"/g)].map(([, value = '']) => value)
    }
    // The catalogue follows a publish after a moment.
    await until(async () => (await onBoard()).length === 3, 60_000)
    const offered = await onBoard()
    for (const [i, versions] of offered.entries()) {
      const reply = await session.post('/admin/stages', { do: 'release', of: 'dev', name: `ticked-${i}`, versions })
      assert.equal(reply.status, 303, reply.text)
    }
    await staged.admin.run('release promote ticked-0')
    assert.match((await session.get('/admin/stages')).text, />ticked-0<\/a> <small>also in staging/)
    const page = await session.get('/browse/npm-dev/package/@acme/grid')
    assert.match(page.text, /<h2>Releases<\/h2>.*>dev<.*>ticked-0<\/a> <small>in staging/s)
    assert.match((await session.get('/browse/oci-dev/package/shop')).text, />ticked-1</)
    assert.match((await session.post('/admin/stages', { do: 'release', of: 'dev' })).text, /Tick the versions/)
  })

  it('a version needs no repository in front unless several have it', async () => {
    const { admin } = staged
    const { versions } = await admin.json('release create bare @acme/grid@1.1.0 shop:1.4')
    assert.deepEqual(
      versions.map(({ repository }: { repository: string }) => repository),
      ['npm-dev', 'oci-dev'],
    )
    assert.match(await admin.run('release promote shop:1.4'), /Promoted .* to staging/)
    await staged.npm('npm-dev', 'web', '2.0.0')
    await staged.image('oci-dev', 'web', ['2.0.0'], ['web'])
    assert.match(
      await admin.refused('release create twice web@2.0.0'),
      /write npm-dev\/web@2.0.0 or oci-dev\/web@2.0.0/,
    )
    assert.match(await admin.refused('release create none web@9.0.0'), /^3 .*There is no web@9.0.0/)
  })
})
