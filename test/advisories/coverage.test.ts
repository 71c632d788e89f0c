/** What a source covers: by ecosystem, topic and release, over time, and as REST, the console and the command show it. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { formats } from '../../formats/index.js'
import { readOsv } from '../../primary/protection/advisories/osv.js'
import { sourceWarning } from '../../primary/protection/advisories/source-state.js'
import { osvRelease } from '../../primary/protection/inventory/system.js'
import type { AdvisorySourceRecord, ImportedList } from '../../protocol/contract/records/advisories.js'
import type { Digest } from '../../protocol/contract/records/files.js'
import { subjectOf, verdictOn } from '../../protocol/registry/advisories/affects.js'
import { DeliveryTally, publishedAt } from '../../protocol/registry/advisories/archives.js'
import { type CoverageQuestion, coverageOf } from '../../protocol/registry/advisories/coverage.js'
import { advisoryRecipes } from '../../protocol/registry/advisories/recipes.js'
import { advisoryShape, heldAdvisoryList } from '../../protocol/rest/shapes/advisories.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import { cairn } from '../deploy/scripted.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until } from '../support/fleet.js'
import { moduleZip } from '../support/go-module.js'
import { currentAnswer } from './current.js'
import { affected, imported, type OsvDocument, osv, publishNpm, rated, upload, wholeEcosystems } from './osv.js'

const AT = '2026-03-01T00:00:00.000Z'
const DAY_MS = 86_400_000
const formatOf = (name: string) => formats.find((format) => format.name === name) ?? assert.fail(name)
const read = (document: OsvDocument) => readOsv(document, formats) ?? assert.fail(document.id)

function listOf(documents: readonly OsvDocument[], url = 'https://osv.example/some.zip'): ImportedList {
  const tally = new DeliveryTally()
  const advisories = documents.map(read)
  for (const advisory of advisories) tally.add(advisory)
  const named = Object.fromEntries(advisories.map(({ affected }) => [affected[0]?.format, documents.length]))
  const counts = { advisories: documents.length, malware: 0, withdrawn: 0, partial: 0, named, exclusive: named }
  const blob = { digest: 'a' as Digest, size: 0, root: '', hashes: {} }
  return { blob, at: AT, counts, hasArchive: true, archives: tally.archives(AT, publishedAt(url, formats)) }
}

/** The sentence of the answer, which begins with "Compared" if the format is covered. */
function answer(
  source: Omit<AdvisorySourceRecord, 'id'>,
  format: string,
  question?: CoverageQuestion,
  days = 0,
  failing: string[] = [],
): string {
  const metadata = { accessAll: () => [{ id: 'one', ...source }] } as unknown as Metadata
  const parts = { metadata, lists: { listOf: () => source.list, failing }, nowMs: () => Date.parse(AT) + days * DAY_MS }
  const coverage = coverageOf(parts, formatOf(format), question)
  return coverage.gap ? coverage.gap.reason : coverage.examined
}

describe('the coverage of a source', () => {
  const whole = wholeEcosystems('npm')
  const vulnerabilities = whole.slice(1)

  it('needs an archive of the ecosystem, and tells the age of its data', () => {
    assert.equal(
      answer({ list: listOf(whole) }, 'npm'),
      'Compared with the advisories about npm as of 2026-03-01 (the newest is of 2026-01-01)',
    )
    assert.match(answer({ list: listOf(whole) }, 'pypi'), /^No source of advisories covers pypi/)
    assert.match(answer({ list: listOf(whole.slice(0, 50)) }, 'npm'), /^No source/)
    assert.match(answer({ list: listOf(whole.slice(0, 2), 'https://osv.example/npm/all.zip') }, 'npm'), /^Compared/)
    assert.match(answer({ list: listOf(whole.slice(0, 1), 'https://osv.example/npm/all.zip') }, 'npm'), /^No source/)
    assert.match(answer({ list: listOf(whole) }, 'helm'), /^No database of advisories names helm/)
  })

  it('tells malware from vulnerabilities', () => {
    const malware = listOf(vulnerabilities.map((one) => ({ ...one, id: `MAL-${one.id}` })))
    assert.match(answer({ list: malware }, 'npm', { least: 'malware' }), /^Compared/)
    assert.match(answer({ list: malware }, 'npm', { least: 'critical' }), /cover only malware in npm/)
    assert.match(answer({ list: listOf(vulnerabilities) }, 'npm', { least: 'malware' }), /cover only vulnerabilities/)
    assert.match(answer({ list: listOf(vulnerabilities) }, 'npm'), /^Compared.*do not cover malware/)
  })

  it('ends when a URL has not been confirmed for a week, and while a list cannot be read', () => {
    const source = { id: 'one', list: listOf(whole), url: 'https://osv.example/some.zip', confirmed: AT }
    assert.match(answer(source, 'npm', {}, 7), /^Compared/)
    assert.match(answer(source, 'npm', {}, 8), /have not been updated since 2026-03-01/)
    assert.match(sourceWarning(source, Date.parse(AT) + 8 * DAY_MS) ?? '', /not been updated for more than 7 days/)
    assert.match(answer({ list: source.list }, 'npm', {}, 400), /^Compared.* as of 2026-03-01/)
    assert.match(answer(source, 'npm', {}, 0, ['one']), /cannot be read/)
  })

  it('is estimated for the list of an earlier version, which asks for a new import', () => {
    const earlier = (documents: OsvDocument[]) => {
      const { archives: _, ...list } = listOf(documents)
      return { id: 'one', list }
    }
    assert.match(answer(earlier(whole), 'npm'), /^Compared/)
    assert.match(answer(earlier(whole.slice(0, 3)), 'npm'), /^No source/)
    assert.match(answer(earlier(wholeEcosystems('Debian:12')), 'debian'), /may have to be imported again/)
    assert.match(sourceWarning(earlier(whole), 0) ?? '', /Import its files again/)
  })

  it("recognises the address of each recipe as that of its ecosystem's archive", () => {
    const recipes = advisoryRecipes(formats)
    assert.deepEqual(
      recipes.slice(0, 2).map(({ name }) => name),
      ['osv-npm', 'osv-pypi'],
    )
    for (const { url, format, ecosystem } of recipes)
      assert.equal(publishedAt(url, formats), formatOf(format).advisories?.distribution ? ecosystem : format)
  })

  const SYSTEMS = [
    ['debian', '12', 'debian', 'Debian:12'],
    ['debian', '13', 'debian', 'Debian:13'],
    ['ubuntu', '24.04', 'debian', 'Ubuntu:24.04:LTS'],
    ['alpine', '3.20.3', 'alpine', 'Alpine:v3.20'],
    ['alpine', '3.2.0', 'alpine', 'Alpine:v3.2'],
    ['almalinux', '9.4', 'rpm', 'AlmaLinux:9'],
    ['rocky', '9.4', 'rpm', 'Rocky Linux:9'],
    ['rhel', '9.4', 'rpm', 'Red Hat:enterprise_linux:9::baseos'],
    ['sles', '15.6', 'rpm', 'SUSE:Linux Enterprise Module for Basesystem 15 SP6'],
    ['sles', '15', 'rpm', 'SUSE:Linux Enterprise Server 15'],
    ['opensuse-leap', '15.6', 'rpm', 'openSUSE:Leap 15.6'],
    ['fedora', '40', 'rpm', undefined],
  ] as const
  for (const [, , , ecosystem] of SYSTEMS)
    if (ecosystem)
      it(`is only that one system for an archive of ${ecosystem}`, () => {
        const list = listOf(wholeEcosystems(ecosystem))
        const covered = SYSTEMS.filter(([id, version, format]) =>
          answer({ list }, format, { releases: [osvRelease({ id, version }) ?? assert.fail(id)] }).startsWith(
            'Compared',
          ),
        )
        assert.deepEqual(
          covered.map((system) => system[3]),
          [ecosystem],
        )
      })

  it('is unknown for an RPM package that may be of several distributions', () => {
    const source = { list: listOf(wholeEcosystems('AlmaLinux:9')) }
    assert.match(
      answer(source, 'rpm', subjectOf(formatOf('rpm'), { package: 'fern', version: '1-1.el9' })),
      /covers Rocky Linux 9/,
    )
    assert.match(answer(source, 'rpm'), /not known for which distribution/)
    assert.match(answer(source, 'rpm', { releases: ['*'] }), /^Compared with the advisories about AlmaLinux/)
  })
})

it("matches Alpine's advisories by origin and release, in the order of apk", () => {
  const advisory = read(osv('TEST-1', affected('Alpine:v3.20', 'fern', 'introduced:0 fixed:3.3.1-r10')))
  const verdict = (version: string, release: string) => {
    const subject = subjectOf(formatOf('alpine'), { package: 'libfern3', version, meta: 'fern' })
    return verdictOn(advisory, formatOf('alpine'), { ...subject, releases: [release] })
  }
  for (const version of ['3.3.1-r9', '3.3.1_rc1-r20']) assert.equal(verdict(version, 'Alpine:v3.20'), 'affected')
  for (const version of ['3.3.1-r10', '3.3.1_p1-r0']) assert.equal(verdict(version, 'Alpine:v3.20'), 'clear')
  assert.equal(verdict('3.3.1-r9', 'Alpine:v3.21'), 'clear')
})

describe('what a registry says about its advisories', () => {
  let fleet: TestFleet
  before(async () => {
    fleet = await testFleet({ primary: { readImages: true } })
    await fleet.api('POST', '/api/v1/repositories', { key: 'own', format: 'npm', is_public: true })
    await publishNpm(fleet, 'own', 'sieve', '1.0.0')
    const question = '/api/v1/who-uses?q=absent'
    await until(async () => !/not been read yet|being read/.test(JSON.stringify(await fleet.api('GET', question))))
  })
  after(() => fleet?.close())

  const command = (words: string) =>
    cairn(['advisory', ...words.split(' ')], {
      folder: fleet.dir,
      environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') },
    })
  const list = async (query = '') =>
    heldAdvisoryList.parse(await currentAnswer(() => fleet.api('GET', `/api/v1/advisories?${query}`)))

  it('lets an administrator declare and deny what a source covers', async () => {
    assert.deepEqual(
      (await imported(fleet, 'few', osv('TEST-far', affected('npm', 'far', 'introduced:0')))).coverage,
      [],
    )
    const unknown = await currentAnswer(() => command('list --exit-code'))
    assert.deepEqual([unknown.code, unknown.err], [9, 'Gap: No source of advisories covers npm.\n'])
    assert.match(
      (await command('cover few NPM=all almalinux=malware')).out,
      /covers AlmaLinux \(only malware, declared\), npm \(declared\)/,
    )
    const clean = await currentAnswer(() => command('list --exit-code'))
    assert.match(`${clean.code} ${clean.err}`, /^0 Clean.*Compared with the advisories about npm/)
    assert.match((await command('cover few hex=all')).err, /no ecosystem named hex; choose from .*npm/)
    assert.equal((await command('cover few npm=most')).code, 2)
    await imported(fleet, 'few', wholeEcosystems('npm'))
    await command('cover few npm=none')
    assert.equal((await list()).outcome, 'unknown')
    assert.match((await command('cover few')).out, /few covers npm\n/)
    assert.equal((await list()).outcome, 'clean')
  })

  it('counts the unrated advisories that a severity hides, and reports a rating that it does not know', async () => {
    const report = await imported(
      fleet,
      'few',
      osv('TEST-odd', affected('npm', 'sieve', 'introduced:0'), rated('severe')),
    )
    assert.match(`${report.unrated} ${report.problems}`, /^1 The severity .severe. is not known/)
    const { outcome, unrated, gaps, total } = await list('severity=critical')
    assert.deepEqual([outcome, unrated, gaps.map(({ kind }) => kind), total], ['unknown', 1, ['unrated'], 0])
    const codes = [
      '--severity high --exit-code',
      '--severity malware --exit-code',
      '--severity high',
      '--exit-code',
    ].map((options) => currentAnswer(() => command(`list ${options}`)))
    assert.deepEqual(
      (await Promise.all(codes)).map(({ code }) => code),
      [9, 0, 0, 8],
    )
    const page = async (severity: string) => (await fetch(`${fleet.primaryUrl}/advisories?severity=${severity}`)).text()
    assert.match(
      await page('critical'),
      /hides 1 more advisory that nobody has rated.*not everything could be checked/s,
    )
    assert.match(await page('unrated'), /TEST-odd.*href="\/browse\/own\/package\/sieve[^>]*>sieve 1\.0\.0/s)
  })

  it('takes no archive for complete that has many unreadable documents', async () => {
    const broken = Array.from({ length: 20 }, () => ({}))
    assert.deepEqual((await imported(fleet, 'torn', [...wholeEcosystems('PyPI'), ...broken])).coverage, [])
  })

  it('names the line of a file that is not JSON', async () => {
    assert.match(await (await upload(fleet, 'few', Buffer.from('{\n"id": "TEST-1",\n}'))).text(), /line 3, column 1/)
  })

  it('leads from a CVE to all errata, without letting its exception cover them', async () => {
    const erratum = (id: string, more: object) =>
      osv(id, affected('npm', 'sieve', 'introduced:0'), { ...more, ...rated('HIGH') })
    await imported(fleet, 'errata', [
      erratum('TEST-A', { related: ['CVE-0000-1'] }),
      erratum('TEST-B', { upstream: ['CVE-0000-1', 'CVE-0000-2'] }),
    ])
    await imported(fleet, 'few', osv('TEST-C', affected('npm', 'far', 'introduced:0'), { aliases: ['CVE-0000-1'] }))
    const { id, referred_to_by } = advisoryShape.parse(await fleet.api('GET', '/api/v1/advisories/cve-0000-1'))
    assert.deepEqual([id, referred_to_by], ['TEST-C', ['TEST-A', 'TEST-B']])
    await command('policy --block-from high')
    await command(`allow CVE-0000-1 --reason unused --until ${new Date(Date.now() + DAY_MS).toISOString()}`)
    assert.match((await command('versions CVE-0000-1')).out, /own +sieve +1\.0\.0 +blocked/)
    assert.deepEqual(
      (await list('severity=high')).items.map(({ blocked }) => blocked),
      [1, 1],
    )
  })

  it('blocks a Go module in every spelling, and lists each', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'mods', format: 'go', is_public: true })
    const spellings = { Fern: '!fern', fern: 'fern', fErn: 'f!ern' }
    const url = (escaped: string) => `${fleet.primaryUrl}/repository/mods/example.com/${escaped}/@v/v1.0.0.zip`
    for (const [name, escaped] of Object.entries(spellings)) {
      const body = new Uint8Array(moduleZip({ module: `example.com/${name}`, version: 'v1.0.0' }))
      assert.ok((await fetch(url(escaped), { method: 'PUT', headers: { authorization: fleet.admin }, body })).ok)
    }
    await imported(fleet, 'go', osv('TEST-go', affected('Go', 'example.com/other', 'introduced:0')))
    assert.equal(
      (await imported(fleet, 'go', osv('MAL-0000-9', affected('Go', 'example.com/Fern', 'introduced:0')))).blocked,
      3,
    )
    for (const escaped of Object.values(spellings)) assert.equal((await fetch(url(escaped))).status, 403)
  })

  it('offers recipes for a new source in the console, and keeps what was typed', async () => {
    const admin = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    const form = '/admin/advisories?new=yes&recipe=osv-rocky-linux'
    assert.match(
      (await admin.get(form)).text,
      /class="choices".*value="osv-rocky-linux".*value="https:[^"]*\/Rocky%20Linux\/all\.zip"/s,
    )
    for (const name of ['Not A Name', '']) {
      const { text } = await admin.post(form, { do: 'create', name, url: 'ftp://typed.example/all.zip' })
      assert.match(text, new RegExp(`role="alert".*value="${name}".*value="ftp://typed.example/all.zip"`, 's'))
    }
    const { location } = await admin.post('/admin/advisories', { do: 'cover', of: 'go', declared: 'go = malware' })
    assert.match((await admin.get(location)).text, /go \(only malware, declared\)/)
  })
})
