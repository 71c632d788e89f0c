/** People who approve a quarantined version, or tick one for a release, are shown its findings and decide about the files that they saw. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { affected, archiveOf, imported, osv, wholeEcosystems } from '../advisories/osv.js'
import { cairn } from '../deploy/scripted.js'
import { type ConsoleSession, consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, until } from '../support/fleet.js'
import { installing, pluginSource } from '../support/plugin.js'
import { wheel } from '../support/python-package.js'
import { bytes, scriptedUpstream } from '../support/upstream.js'
import { StagedFleet } from './staged-fleet.js'

const WITH_MALWARE = { dependencies: { leech: '1.0.0' } }

describe('findings for people who decide about a version', () => {
  let staged: StagedFleet
  let session: ConsoleSession
  before(async () => {
    staged = await StagedFleet.open({ primary: { readImages: true, upstreamAllow: ['127.0.0.1'] } })
    session = await consoleSession(staged.fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const malware = osv('MAL-0000-1', affected('npm', 'leech', 'introduced:0'))
    await imported(staged.fleet, 'test', archiveOf([...wholeEcosystems('npm', 'PyPI'), malware]))
    await staged.admin.run('repo create reviewed --format npm --quarantine --redeploy')
  })
  after(() => staged?.fleet.close())

  const review = async (name: string) =>
    (await session.get(`/browse/reviewed/quarantine?package=${name}&version=1.0.0`)).text
  const approve = (label: string) => {
    const environment = { CAIRN_URL: staged.fleet.primaryUrl, CAIRN_TOKEN: staged.admin.token }
    return cairn(['quarantine', 'approve', 'reviewed', label], { folder: staged.fleet.dir, environment })
  }

  it('the quarantine shows the malware that a version needs, and the command that approves it warns', async () => {
    await staged.npm('reviewed', 'host', '1.0.0', WITH_MALWARE)
    await until(async () => /This version depends on malware.*MAL-0000-1.*>Approve</s.test(await review('host')))
    assert.match((await session.get('/browse/reviewed/quarantine')).text, /host@1\.0\.0.*1 malware/s)
    const { code, err } = await approve('host@1.0.0')
    assert.equal(code, 0)
    assert.match(err, /Warning: advisories or blocks affect host@1\.0\.0/)
  })

  it('the review names the advisories and the block of the version itself', async () => {
    await staged.npm('reviewed', 'late', '1.0.0')
    await imported(staged.fleet, 'notices', osv('MAL-0000-2', affected('npm', 'late', 'introduced:0')))
    await staged.admin.run('rule block late@1.0.0 --format npm --reason unwanted')
    await until(async () => /An approval does not lift the block.*MAL-0000-2/s.test(await review('late')))
  })

  it('an approval with a fingerprint is refused if the version was replaced after it was listed', async () => {
    const listed = async () => {
      const items = JSON.parse(await staged.admin.run('quarantine list reviewed --json')) as Record<string, string>[]
      return items.find(({ label }) => label === 'moss@1.0.0')?.fingerprint
    }
    const command = 'quarantine approve reviewed moss@1.0.0'
    await staged.npm('reviewed', 'moss', '1.0.0')
    const seen = await listed()
    await staged.npm('reviewed', 'moss', '1.0.0', { description: 'Other bytes' })
    assert.match(await staged.admin.refused(`${command} --fingerprint ${seen}`), /^5 .*has got other files meanwhile/)
    assert.match(await staged.admin.refused(`${command} late@1.0.0 --fingerprint ${seen}`), /belongs to one version/)
    assert.equal(await staged.admin.run(`${command} --fingerprint ${await listed()}`), 'Approved moss@1.0.0\n')
  })

  it('a clean version of an upstream is unknown once a further file of it is quarantined', async (t) => {
    const upstream = await scriptedUpstream()
    t.after(() => upstream.close())
    const project = { name: 'fern', version: '1.0' }
    const [first, added] = [
      wheel(project),
      wheel({ ...project, summary: 'New' }, { file: 'fern-1.0-cp312-none-any.whl' }),
    ]
    const links = [first, added].map(({ file }) => `<a href="/${file}">${file}</a>`).join('')
    upstream.answer('/simple/fern/', bytes(Buffer.from(links), { 'content-type': 'text/html' }))
    for (const one of [first, added]) upstream.answer(`/${one.file}`, bytes(one.bytes))
    await staged.admin.run(`repo create wheels --format pypi --type remote --upstream ${upstream.url}`)
    assert.equal((await staged.get(`wheels/fern/1.0/${first.file}`)).status, 200)
    assert.match(await staged.admin.run('assess wheels fern 1.0'), /^Clean/)
    const source = pluginSource({ name: 'wary' }, `export function validate() { return { hold: 'look at it' } }`)
    await staged.fleet.api('POST', '/api/v1/plugins', installing(source, { repositories: ['wheels'] }))
    assert.equal((await staged.get(`wheels/fern/1.0/${added.file}`)).status, 403)
    assert.match(await staged.admin.refused('assess wheels fern 1.0'), /^9 .*not examined while they are quarantined/s)
  })

  it('the board of stages marks a version that needs malware', async () => {
    await staged.stages('b', ['npm'], '--advisories-from critical')
    await staged.npm('npm-b1', 'host', '1.0.0', WITH_MALWARE)
    const marked = /value="npm-b1\/host@1\.0\.0">(?:(?!<\/label>).)*1 malware/s
    await until(async () => marked.test((await session.get('/admin/stages')).text), 60_000)
  })

  it('a promotion of a deleted version does not advise accepting gaps', async () => {
    await staged.npm('npm-b1', 'gone', '1.0.0')
    await staged.admin.run('release create gone npm-b1/gone@1.0.0')
    await staged.admin.run('rm npm-b1/gone/-/gone-1.0.0.tgz')
    const refusal = await staged.admin.refused('release promote gone')
    assert.match(refusal, /It is not known.*is no longer in npm-b1/)
    assert.doesNotMatch(refusal, /--accept-gaps/)
  })
})
