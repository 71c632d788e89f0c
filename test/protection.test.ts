/** The area Protection: the one-step start, the overview of the guards with their gaps, and the inbox, by command and in the console. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, describe, it } from 'node:test'
import { doctorShape } from '../protocol/rest/shapes/doctor.js'
import { type GuardRow, guardList, inboxList } from '../protocol/rest/shapes/protection.js'
import { affected, archiveOf, downloadNpm, imported, osv, wholeEcosystems } from './advisories/osv.js'
import { cairn } from './deploy/scripted.js'
import { type Commands, StagedFleet } from './releases/staged-fleet.js'
import { type ConsoleSession, consoleSession } from './support/console-session.js'
import { ADMIN_PASSWORD, until } from './support/fleet.js'
import { publishDocument } from './support/npm-package.js'
import { installing, pluginSource } from './support/plugin.js'
import { zip } from './support/zip-writer.js'

/** What a primary answers to a request that its version does not have. */
const UNKNOWN_ROUTE = JSON.stringify({ detail: 'There is nothing at this address', code: 'missing' })
const DAMAGED_WAR = zip([{ name: 'WEB-INF/lib/broken.jar', content: 'PK\x03\x04 and nothing more' }])
const LONG_AGO = { 'last-modified': 'Mon, 01 Jan 2024 00:00:00 GMT' }
const DATABASE = JSON.stringify({
  schemaVersion: 2,
  mediaType: 'application/vnd.oci.image.manifest.v1+json',
  config: { mediaType: 'application/vnd.aquasec.trivy.config.v1+json', digest: `sha256:${'0'.repeat(64)}`, size: 2 },
  layers: [],
})

describe('the area Protection', () => {
  let staged: StagedFleet
  let admin: Commands
  let session: ConsoleSession
  let mirror: Server
  let mirrorUrl: string

  const create = (key: string, format: string, more: object = {}) =>
    staged.fleet.api('POST', '/api/v1/repositories', { key, format, is_public: true, ...more })
  const guard = async (name: GuardRow['guard'], options = ''): Promise<GuardRow> => {
    const { items } = guardList.parse({ items: await admin.json(`protection${options}`) })
    return items.find((one) => one.guard === name) ?? assert.fail(`There is no row ${name}`)
  }
  const gapsOf = async (name: GuardRow['guard'], options = ''): Promise<string> =>
    (await guard(name, options)).gaps.map(({ reason }) => reason).join('\n')
  const inboxOf = async (who: Commands): Promise<string[]> =>
    inboxList.parse(await who.json('protection inbox')).items.map(({ text }) => text)

  const diagnoses = async (): Promise<string> => {
    const { findings } = doctorShape.parse(await staged.fleet.api('GET', '/api/v1/doctor'))
    return findings.flatMap(({ check, state, text }) => (check === 'protection' ? `${state} ${text}` : [])).join('\n')
  }
  const stoppedBy = async (name: GuardRow['guard']): Promise<string[]> =>
    (await guard(name)).stopped.map(({ what, repository }) => `${what} in ${repository}`)

  before(async () => {
    // The mirror has only the archives of npm and Rust, so the sources of all other formats fail.
    const archive = archiveOf([
      ...wholeEcosystems('npm'),
      osv('MAL-0000-1', affected('npm', 'worm', 'introduced:1.1.0')),
    ])
    const files: Record<string, Buffer | string> = {
      '/osv/npm/all.zip': archive,
      '/a/b/1.0/b-1.0.jar': 'undated',
      '/a/b/2.0/b-2.0.jar': 'dated',
      '/v2/aquasecurity/trivy-db/manifests/2': DATABASE,
      '/osv/ecosystems.txt': 'Go\ncrates.example\nnpm\n',
      '/osv/crates.example/all.zip': archiveOf(wholeEcosystems('crates.example')),
    }
    mirror = createServer(({ url = '' }, reply) =>
      reply.writeHead(files[url] ? 200 : 404, /2\.0|trivy/.test(url) ? LONG_AGO : {}).end(files[url] ?? UNKNOWN_ROUTE),
    )
    await once(mirror.listen(0, '127.0.0.1'), 'listening')
    mirrorUrl = `http://127.0.0.1:${(mirror.address() as AddressInfo).port}`
    staged = await StagedFleet.open({ nodes: 0, primary: { upstreamAllow: ['127.0.0.1'], readImages: true } })
    admin = staged.admin
    session = await consoleSession(staged.fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    await create('own', 'npm')
    await create('jars', 'maven')
    await create('crabs', 'cargo')
    await create('public', 'npm', { repo_type: 'remote', upstream_url: mirrorUrl })
    await create('hub', 'oci', { repo_type: 'remote', upstream_url: mirrorUrl })
  })
  after(async () => {
    mirror?.close().closeAllConnections()
    await staged?.fleet.close()
  })

  it('an empty registry shows the first steps, and says that nothing is on', async () => {
    assert.match((await session.get('/')).text, /First steps.*href="\/admin\/protection\/start"/s)
    assert.match(await admin.run('protection'), /^Malware: off\n.*Not covered: No source of advisories covers .*npm/ms)
    assert.equal((await guard('minimum_age')).state, 'off')
    assert.equal(await admin.run('protection inbox'), 'Nothing waits for you\n')
  })

  it('the doctor is silent while no guard is chosen, and warns of one that has no advisories', async () => {
    assert.equal(await diagnoses(), '')
    await admin.run('advisory policy --block-from high')
    assert.match(await diagnoses(), /^warning No source of advisories covers .*npm/)
    await admin.run('advisory policy --block-from malware')
  })

  it('the form of the start keeps what was typed after a mistake, and changes nothing', async () => {
    const fields = { do: 'start', days: '3', own: '@acme/*', url: 'ftp://mirror.example' }
    const { status, text } = await session.post('/admin/protection/start', fields)
    assert.equal(status, 400)
    assert.match(text, /“Mirror of the advisories” must be an http or https URL.*value="@acme\/\*"/s)
    assert.equal((await guard('minimum_age')).state, 'off')
    assert.match(
      await admin.refused(`protection start --distribution Slackware --advisories-url ${mirrorUrl}/osv`),
      /choose from Debian/,
    )
  })

  it("a repository's form refuses a minimum age that is no number, instead of removing it", async () => {
    const { status, text } = await session.post('/browse/public/rules', { do: 'minimum-age', days: 'seven' })
    assert.equal(status, 400)
    assert.match(text, /“Days to wait” must be a number.*value="seven"/s)
  })

  it('a start that only reports enforces no minimum age', async () => {
    await admin.run(`protection start --only-report --advisories-url ${mirrorUrl}/osv`)
    assert.equal((await guard('minimum_age')).state, 'reports')
    assert.equal((await admin.json('safeguards show')).minimum_age_days, 0)
  })

  it('one step blocks malware and sets a minimum age, and a second one keeps both', async () => {
    assert.match(await admin.run(`protection start --own @acme/* --advisories-url ${mirrorUrl}/osv`), /wait 3 days/)
    await until(async () => (await guard('malware')).repositories.includes('public'))
    assert.doesNotMatch((await session.get('/admin/audit')).text, /started protection start/)
    const age = await guard('minimum_age')
    assert.deepEqual([age.state, age.repositories], ['on', ['hub', 'public']])
    assert.match(age.summary, /^New versions from other registries wait 3 days, except for @acme\/\*\.$/)
    assert.match(await gapsOf('minimum_age'), /Most oci upstreams tell no dates/)
    assert.equal((await guard('vulnerabilities')).state, 'reports')
    assert.match(await gapsOf('malware'), /No source of advisories covers .*maven/)
    assert.doesNotMatch(await gapsOf('malware', ' --repository public'), /No source/)
    assert.match(
      await admin.run(`protection start --minimum-age 9 --advisories-url ${mirrorUrl}/osv`),
      /sources of advisories stay.*3 days stays/s,
    )
  })

  it("the start finds the advisories about Rust by OSV's list of ecosystems", async () => {
    await until(async () => (await guard('vulnerabilities')).repositories.includes('crabs'))
    assert.match(await diagnoses(), /^advice No source of advisories covers .*maven/)
  })

  it('malware that was downloaded before its notice is in the inbox, and later refusals are in the overview', async () => {
    await staged.npm('own', 'leech', '1.0.0')
    assert.equal(await downloadNpm(staged.fleet.primaryUrl, 'own', 'leech', '1.0.0'), '200')
    await imported(staged.fleet, 'notices', osv('MAL-0000-2', affected('npm', 'leech', '', { versions: ['1.0.0'] })))
    const item = 'The malware MAL-0000-2 was downloaded once as leech@1.0.0.'
    await until(async () => (await inboxOf(admin)).includes(item))
    assert.match(await downloadNpm(staged.fleet.primaryUrl, 'own', 'leech', '1.0.0'), /^403/)
    await until(async () => (await guard('malware')).stopped.some(({ what }) => what === 'leech@1.0.0'))
  })

  it('the inbox shows each item only to those who can act on it', async () => {
    await admin.run('safeguards set --nothing-newer-than 2026-01-01')
    await admin.run('repo create reviewed --format npm --public --quarantine')
    await staged.npm('reviewed', 'moss', '1.0.0')
    await staged.stages('s', ['npm'], '--approvals 1')
    await staged.npm('npm-s1', 'fern', '1.0.0')
    await admin.run('release create spring npm-s1/fern@1.0.0')
    const reviewer = await staged.user('rita', { reviewed: ['admin'] })
    const approver = await staged.user('abel', { 'npm-s*': ['read', 'write'] })
    assert.deepEqual(await inboxOf(reviewer), ['moss@1.0.0 waits for a review in reviewed.'])
    assert.deepEqual(await inboxOf(approver), ['The release spring waits for your approval to enter s2.'])
    assert.deepEqual(await inboxOf(await staged.user('nina', {})), [])
    assert.match((await inboxOf(admin)).join('\n'), /emergency stop is still on: .* UTC, except for @acme\/\*\.$/m)
    assert.match(
      (await session.get('/')).text,
      /Danger: malware in use.*MAL-0000-2.*Waiting for you.*emergency stop is still on.*moss@1\.0\.0/s,
    )
    assert.match((await session.get('/browse/reviewed/rules')).text, /"tag bad">quarantined</)
    assert.match(await reviewer.refused('protection'), /^4 /)
  })

  it('the inbox, the board and the list of releases mark a release whose version has become malware or was blocked', async () => {
    const approver = await staged.user('adam', { 'npm-s*': ['read', 'write'] })
    for (const name of ['tick', 'flea']) {
      await staged.npm('npm-s1', name, '1.0.0')
      await admin.run(`release create with-${name} npm-s1/${name}@1.0.0`)
    }
    await admin.run('rule block tick@1.0.0 --repository npm-s1 --reason bites')
    await imported(staged.fleet, 'notices', osv('MAL-0000-3', affected('npm', 'flea', '', { versions: ['1.0.0'] })))
    await until(async () => /with-flea cannot enter s2 .*MAL-0000-3/.test((await inboxOf(approver)).join()))
    assert.deepEqual((await inboxOf(approver)).slice(1), [
      'The release with-tick cannot enter s2 even with your approval: tick@1.0.0 is blocked in npm-s1: bites.',
      'The release spring waits for your approval to enter s2.',
    ])
    for (const path of ['/admin/stages', '/admin/releases']) {
      const marked = (await session.get(path)).text.matchAll(/>([\w-]+)<\/a> <span class="tag bad">1 version withheld/g)
      assert.deepEqual(
        [...marked].map(([, name]) => name),
        ['with-flea', 'with-tick'],
        path,
      )
    }
    assert.match(await admin.run('release list'), /WITHHELD\nwith-flea +s1 +1 .* 1$/m)
  })

  it('the overview names a stage that is not sealed, and leads to the versions that were not read whole', async () => {
    assert.match(await gapsOf('stages'), /s2 is not sealed/)
    await staged.send('PUT', 'jars/g/web/1.0/web-1.0.war', DAMAGED_WAR)
    await until(async () => /jars: 1 version not read whole/.test(await gapsOf('inventory')))
    assert.match((await session.get('/admin/protection/unread/jars')).text, /g:web.*WEB-INF\/lib\/broken\.jar/s)
  })

  it('the overview lists refused publishes and promotions under the guard that refused them', async () => {
    const source = pluginSource({ name: 'never' }, `export function validate() { return { refuse: 'no' } }`)
    await staged.fleet.api('POST', '/api/v1/plugins', installing(source, { repositories: ['own'] }))
    await assert.rejects(
      staged.fleet.api('PUT', '/repository/own/weed', publishDocument({ name: 'weed', version: '1.0.0' })),
      /403/,
    )
    assert.deepEqual(await stoppedBy('plugins'), ['weed@1.0.0 in own'])
    assert.deepEqual((await guard('plugins')).observed, [{ repository: 'own', judged: 1, passed_without_data: 0 }])

    await create('signed', 'npm')
    await staged.fleet.api('PUT', '/repository/signed/early', publishDocument({ name: 'early', version: '1.0.0' }))
    const signers = [{ issuer: 'https://ci.example', source: 'https://git.example/acme/*' }]
    await staged.fleet.api('PUT', '/api/v1/repositories/signed/signature-policy', { signers })
    await assert.rejects(
      staged.fleet.api('PUT', '/repository/signed/bare', publishDocument({ name: 'bare', version: '1.0.0' })),
      /403/,
    )
    assert.deepEqual(await stoppedBy('signatures'), ['bare@1.0.0 in signed'])
    assert.match(await diagnoses(), /warning There is no trust root/)
    await until(async () => /signed: 1 version without a valid signature can be/.test(await gapsOf('signatures')))

    await admin.refused('release promote spring --dry-run')
    assert.deepEqual(await stoppedBy('stages'), [])
    await admin.refused('release promote spring')
    assert.deepEqual(await stoppedBy('stages'), ['the release spring in npm-s2'])
  })

  it('the overview lists reserved names that were kept from an upstream, but not the missing files of own packages', async () => {
    await create('central', 'maven', { repo_type: 'remote', upstream_url: mirrorUrl })
    assert.match(await gapsOf('reserved_names'), /Your own names @acme\/\* are not reserved/)
    await create('all-jars', 'maven', { repo_type: 'virtual', members: ['jars', 'central'] })
    for (const [format, name] of [
      ['npm', '@acme/*'],
      ['maven', 'g:*'],
      ['oci', 'acme/*'],
    ])
      await staged.fleet.api('POST', '/api/v1/rules/reserved-names', { format, name })
    assert.equal(await gapsOf('reserved_names'), '')
    const absent = [
      'public/@acme%2fghost',
      'public/other',
      'all-jars/g/ghost/1/ghost-1.pom',
      'all-jars/g/web/1.0/web-1.0-sources.jar',
    ]
    for (const path of absent) assert.equal((await staged.get(path)).status, 404, path)
    assert.equal((await fetch(`${staged.fleet.primaryUrl}/v2/hub/acme/ghost/manifests/latest`)).status, 404)
    assert.deepEqual((await stoppedBy('reserved_names')).sort(), [
      '@acme/ghost in public',
      'acme/ghost in hub',
      'g:ghost in all-jars',
    ])
  })

  it('the overview counts the versions that passed the minimum age without a date, whatever their format', async () => {
    await admin.run('safeguards set --thaw')
    const download = async (version: string) => {
      const reply = await fetch(`${staged.fleet.primaryUrl}/repository/central/a/b/${version}/b-${version}.jar`)
      assert.equal(reply.status, 200, await reply.text())
    }
    const counts = async (name: GuardRow['guard']) => (await guard(name, ' --repository central')).observed
    await download('2.0')
    assert.deepEqual(await counts('minimum_age'), [{ repository: 'central', judged: 1, passed_without_data: 0 }])
    assert.equal(await gapsOf('minimum_age', ' --repository central'), '')
    await download('1.0')
    assert.equal(
      await gapsOf('minimum_age', ' --repository central'),
      'central: 1 of 2 versions came without a date, and did not have to wait.',
    )
    assert.deepEqual(await counts('malware'), [{ repository: 'central', judged: 0, passed_without_data: 2 }])
    assert.match(await admin.run('protection --repository central'), /Judged: 1 in central; 1 passed for lack of data/)
    assert.match(
      (await session.get('/admin/protection?repository=central')).text,
      /Judged 1 version; 1 passed for lack of data/,
    )
  })

  it('the overview does not count a licence that is not recognised as judged', async () => {
    await create('licensed', 'npm')
    for (const [name, license] of Object.entries({ plain: 'MIT', vague: 'SEE LICENSE IN LICENSE.txt' }))
      await staged.fleet.api(
        'PUT',
        `/repository/licensed/${name}`,
        publishDocument({ name, version: '1.0.0', license }),
      )
    await admin.run('rule block --licence AGPL-* --reason no --repository licensed')
    const { observed } = await guard('blocks', ' --repository licensed')
    assert.deepEqual(observed, [{ repository: 'licensed', judged: 1, passed_without_data: 1 }])
  })

  it("the overview names a scanner's database that the minimum age keeps old, until it has an exception", async () => {
    const reply = await fetch(`${staged.fleet.primaryUrl}/v2/hub/aquasecurity/trivy-db/manifests/2`)
    assert.equal(reply.status, 200, await reply.text())
    const gaps = await gapsOf('minimum_age', ' --repository hub')
    assert.match(gaps, /^Scanners get an old database from aquasecurity\/trivy-db in hub, [^\n]*$/)
    await admin.run('safeguards set --except @acme/* --except aquasecurity/trivy-db')
    assert.equal(await gapsOf('minimum_age', ' --repository hub'), '')
  })

  it('a command says that a primary which does not know it must be upgraded', async () => {
    const { code, err } = await cairn(['protection'], {
      folder: staged.fleet.dir,
      environment: { CAIRN_URL: mirrorUrl, CAIRN_TOKEN: admin.token },
    })
    assert.notEqual(code, 0)
    assert.match(err, /The primary is older than this command, and must be upgraded: .* GET \/api\/v1\/protection\n/)
  })

  it('every link of the overview leads to a page', async () => {
    const { text } = await session.get('/admin/protection')
    const links = text.slice(text.indexOf('<main')).matchAll(/href="(\/(?:admin|advisories|browse|docs)[^"]*)"/g)
    for (const path of new Set([...links].map(([, href = '']) => href.replaceAll('&amp;', '&'))))
      assert.equal((await session.get(path)).status, 200, path)
  })
})
