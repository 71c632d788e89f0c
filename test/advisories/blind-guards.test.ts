/**
 * A guard that cannot look never answers "clean". Every place that reports on advisories is asked about a version under every way of being
 * blind, and must answer "unknown". The first row has no blindness, and shows that each place can answer "clean" at all.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { doctorShape } from '../../protocol/rest/shapes/doctor.js'
import { guardList } from '../../protocol/rest/shapes/protection.js'
import { cairn } from '../deploy/scripted.js'
import { StagedFleet } from '../releases/staged-fleet.js'
import { type ConsoleSession, consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, until } from '../support/fleet.js'
import { installing, pluginSource } from '../support/plugin.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { loseBlob } from '../support/stored-blobs.js'
import { tar } from '../support/tar-writer.js'
import { zip } from '../support/zip-writer.js'
import { affected, archiveOf, imported, type OsvDocument, osv, rated, wholeEcosystems } from './osv.js'

type Answer = 'found' | 'clean' | 'unknown'

interface Subject {
  format: 'npm' | 'maven' | 'oci'
  name: string
  version: string
}

interface Blindness {
  /** The only source of advisories. undefined: there is none. */
  source: Buffer | OsvDocument | undefined
  /** What an administrator has declared about the source. */
  declared?: Record<string, string>
  /** What happens while the primary is stopped, before it is asked. */
  fault?: 'stale list' | 'lost list' | 'reading off'
  subject: Subject
  places: readonly Place[]
  answer?: Answer
}

const PLAIN: Subject = { format: 'npm', name: 'plain', version: '1.0.0' }
const war = (name: string): Subject => ({ format: 'maven', name: `g:${name}`, version: '1.0' })
const image = (name: string): Subject => ({ format: 'oci', name, version: 'v1' })
const complete = (...more: OsvDocument[]): Buffer => archiveOf([...wholeEcosystems('npm', 'Maven'), ...more])
const notice = (at: number): OsvDocument => osv(`MAL-0000-${at}`, affected('npm', `other-${at}`, 'introduced:0'))
const npmLayer = (name: string): string =>
  String(tar([{ name: `app/node_modules/${name}/package.json`, content: JSON.stringify({ name, version: '1.0.0' }) }]))

const ABOUT_A_VERSION = ['cairn assess', 'promotion', 'release', "the version's page", 'search'] as const
const ABOUT_SOURCES = [...ABOUT_A_VERSION, 'npm audit', 'the list of advisories', 'the overview', 'the doctor'] as const
const ABOUT_CONTENTS = [
  ...ABOUT_A_VERSION,
  'the SBOM',
  'who-uses',
  'the overview of contents',
  'the doctor on contents',
] as const
type Place = (typeof ABOUT_SOURCES)[number] | (typeof ABOUT_CONTENTS)[number]

/** The list of advisories always names images as a gap. */
const ABOUT_A_WAR = [...ABOUT_CONTENTS, 'the list of advisories'] as const

/** An SBOM reads its version even then. */
const WHILE_NOT_READING = ABOUT_CONTENTS.filter((place) => place !== 'the SBOM')

const WAYS: Record<string, Blindness> = {
  nothing: { source: complete(), subject: PLAIN, places: [...ABOUT_SOURCES, 'the SBOM'], answer: 'clean' },
  'nothing, in a war': { source: complete(), subject: war('whole'), places: ABOUT_A_WAR, answer: 'clean' },
  'nothing, in an image': { source: complete(), subject: image('whole'), places: ABOUT_CONTENTS, answer: 'clean' },
  'no source': { source: undefined, subject: PLAIN, places: ABOUT_SOURCES },
  'a single notice about another package': { source: notice(1), subject: PLAIN, places: ABOUT_SOURCES },
  'a small archive that was made by hand': {
    source: archiveOf([notice(1), osv('TEST-1', affected('npm', 'other', 'introduced:0'), rated('HIGH'))]),
    subject: PLAIN,
    places: ABOUT_SOURCES,
  },
  'an archive of malware alone': {
    source: archiveOf(Array.from({ length: 300 }, (_, at) => notice(at))),
    subject: PLAIN,
    places: ABOUT_SOURCES,
  },
  'the archive of another ecosystem': {
    source: archiveOf(wholeEcosystems('Maven')),
    subject: PLAIN,
    places: ABOUT_SOURCES,
  },
  'an archive that an administrator has declared incomplete': {
    source: complete(),
    declared: { npm: 'none' },
    subject: PLAIN,
    places: ABOUT_SOURCES,
  },
  'a list that is stale': { source: complete(), fault: 'stale list', subject: PLAIN, places: ABOUT_SOURCES },
  'a list that cannot be read': { source: complete(), fault: 'lost list', subject: PLAIN, places: ABOUT_SOURCES },
  'an advisory without a rating': {
    source: complete(osv('TEST-1', affected('npm', 'plain', 'introduced:0'))),
    subject: PLAIN,
    places: ['cairn assess', 'promotion', 'the list of advisories'],
  },
  'an advisory whose range cannot be evaluated': {
    source: complete(osv('TEST-1', affected('npm', 'plain', 'introduced:yesterday'), rated('CRITICAL'))),
    subject: PLAIN,
    places: ABOUT_A_VERSION,
  },
  'a jar that does not tell its group': {
    source: complete(osv('TEST-1', affected('Maven', 'org.acme:beans', 'introduced:0'), rated('CRITICAL'))),
    subject: war('nameless'),
    places: [...ABOUT_A_VERSION, 'the list of advisories'],
  },
  'an image of a distribution that no source covers': {
    source: complete(),
    subject: image('debian'),
    places: ABOUT_A_VERSION,
  },
  'reading that is switched off, in a war': {
    source: complete(),
    fault: 'reading off',
    subject: war('unread'),
    places: [...WHILE_NOT_READING, 'the list of advisories'],
  },
  'reading that is switched off, in an image': {
    source: complete(),
    fault: 'reading off',
    subject: image('unread'),
    places: WHILE_NOT_READING,
  },
  'a damaged jar in a war': { source: complete(), subject: war('damaged'), places: ABOUT_A_WAR },
  'a layer that is no archive': { source: complete(), subject: image('damaged'), places: ABOUT_CONTENTS },
}

describe('a guard that cannot look', () => {
  let staged: StagedFleet
  let session: ConsoleSession
  let database: TestDatabase
  let runningWith: Blindness['fault']

  const keyOf = ({ format }: Subject): string => `${format}-s1`
  const labelOf = (one: Subject): string => `${keyOf(one)}/${one.name}${one.format === 'oci' ? ':' : '@'}${one.version}`
  const run = (...words: string[]) =>
    cairn(words, {
      folder: staged.fleet.dir,
      environment: { CAIRN_URL: staged.fleet.primaryUrl, CAIRN_TOKEN: staged.admin.token },
    })
  const byExitCode = ({ code }: { code: number }): Answer | undefined =>
    (({ 0: 'clean', 8: 'found', 9: 'unknown' }) as const)[code]
  const onPage = async (path: string): Promise<Answer> => {
    const { status, text } = await session.get(path)
    assert.equal(status, 200, path)
    return /"tag good"[^<>]*>none known/.test(text) ? 'clean' : 'unknown'
  }
  const inOverview = async (guard: string, subject: Subject): Promise<Answer> => {
    const { items } = guardList.parse(await staged.fleet.api('GET', `/api/v1/protection?repository=${keyOf(subject)}`))
    return items.find((one) => one.guard === guard)?.gaps.length === 0 ? 'clean' : 'unknown'
  }
  const byDoctor = async (complaint: RegExp): Promise<Answer> => {
    const { findings } = doctorShape.parse(await staged.fleet.api('GET', '/api/v1/doctor'))
    return findings.some(({ check, text }) => check === 'protection' && complaint.test(text)) ? 'unknown' : 'clean'
  }
  const releaseOf = (subject: Subject): string => `${subject.format}-${subject.name.replace(':', '-')}`

  const PLACES: Record<Place, (subject: Subject) => Promise<Answer | undefined>> = {
    'cairn assess': async (one) =>
      byExitCode(await run('assess', keyOf(one), one.name, one.version, '--from', 'critical')),
    promotion: async (one) => {
      const { out } = await run('release', 'promote', releaseOf(one), '--dry-run', '--json')
      const [condition] = (JSON.parse(out) as { conditions: { outcome: Answer }[] }).conditions
      return condition?.outcome
    },
    release: async (one) => (await staged.admin.json(`release show ${releaseOf(one)}`)).versions[0].outcome,
    "the version's page": (one) => onPage(`/browse/${keyOf(one)}/package/${one.name}?version=${one.version}`),
    search: async (one) => {
      const query = new URLSearchParams({ q: one.name.replace('g:', ''), repository: keyOf(one) })
      const results = async () => (await session.get(`/search?${query}`)).text
      await until(async () => (await results()).includes(`/browse/${keyOf(one)}/package/`))
      return />unknown</.test(await results()) ? 'unknown' : 'clean'
    },
    'npm audit': async (one) => {
      const url = `${staged.fleet.primaryUrl}/repository/${keyOf(one)}/-/npm/v1/security/advisories/bulk`
      const reply = await fetch(url, { method: 'POST', body: JSON.stringify({ [one.name]: [one.version] }) })
      const report = await reply.text()
      return !reply.ok ? 'unknown' : report === '{}' ? 'clean' : 'found'
    },
    'the list of advisories': async (one) =>
      byExitCode(await run('advisory', 'list', '--repository', keyOf(one), '--severity', 'critical', '--exit-code')),
    'the overview': (one) => inOverview('vulnerabilities', one),
    'the overview of contents': (one) => inOverview('inventory', one),
    'the doctor': ({ format }) => byDoctor(new RegExp(`\\b${format}\\b`)),
    'the doctor on contents': () => byDoctor(/not read whole|CAIRN_READ_IMAGES/),
    'the SBOM': async (one) =>
      (await run('sbom', 'get', keyOf(one), one.name, one.version)).code === 0 ? 'clean' : 'unknown',
    'who-uses': async () => byExitCode(await run('who-uses', 'absent@1.0.0', '--format', 'npm', '--exit-code')),
  }

  /** Who-uses and the overview speak about all versions, so each subject is stored when its row begins, the damaged ones last. */
  const stored = new Set<string>()
  async function store(subject: Subject): Promise<void> {
    const label = labelOf(subject)
    if (stored.has(label)) return
    stored.add(label)
    const name = subject.name.replace('g:', '')
    if (subject.format === 'npm') await staged.npm(keyOf(subject), name, subject.version)
    if (subject.format === 'maven') await staged.send('PUT', `maven-s1/g/${name}/1.0/${name}-1.0.war`, warOf(name))
    if (subject.format === 'oci') await staged.image('oci-s1', name, [subject.version], layersOf(name))
    await staged.admin.run(`release create ${releaseOf(subject)} ${label}`)
    // Pages show what has been read in the background.
    const isWaiting = async () => /not been read yet|being read/.test((await run('who-uses', 'absent@1.0.0')).out)
    await until(async () => !(await isWaiting()))
  }

  async function restartWith(fault: Blindness['fault']): Promise<void> {
    const { fleet } = staged
    const isSource = `kind = 'access' and name = 'advisorySource' and until is null`
    await fleet.stopPrimary()
    if (fault === 'stale list') {
      const outdated = { url: `${fleet.primaryUrl}/absent.zip`, confirmed: '2020-01-01T00:00:00.000Z' }
      await database.pool.query(`update record set value = (value::jsonb || $1)::text where ${isSource}`, [outdated])
    }
    if (fault === 'lost list') {
      const sql = `select value::json #>> '{list,blob,digest}' as digest from record where ${isSource}`
      const { rows } = await database.pool.query<{ digest: string }>(sql)
      await loseBlob(join(fleet.dir, 'primary/store'), rows[0]?.digest ?? assert.fail())
    }
    await fleet.startPrimary({ readImages: fault !== 'reading off' })
  }

  before(async () => {
    database = await testDatabase()
    staged = await StagedFleet.open({ nodes: 0, primary: { databaseUrl: database.url, readImages: true } })
    session = await consoleSession(staged.fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    await staged.stages('s', ['npm', 'maven', 'oci'], '--advisories-from critical')
  })
  after(async () => {
    await staged?.fleet.close()
    await database?.close()
  })

  for (const [way, { source, declared, fault, subject, places, answer = 'unknown' }] of Object.entries(WAYS))
    it(`answers ${answer} everywhere when it is blinded by ${way}`, async () => {
      await run('advisory', 'remove', 'only')
      if (source) await imported(staged.fleet, 'only', source)
      if (declared) await staged.fleet.api('PUT', '/api/v1/advisory-sources/only/coverage', { declared })
      if (fault ? fault !== runningWith : runningWith === 'reading off') await restartWith(fault)
      runningWith = fault
      await store(subject)
      const answers: [Place, Answer | undefined][] = []
      for (const place of places) answers.push([place, await PLACES[place](subject)])
      assert.deepEqual(Object.fromEntries(answers), Object.fromEntries(places.map((place) => [place, answer])))
    })

  const THROWS = `throw new Error('broken')`
  const CONDITIONS: Record<string, { option: string; plugin?: { code: string; choices: object } }> = {
    'provenance without a signature policy': { option: '--provenance' },
    'a signature without a signature policy': { option: '--signed' },
    'a plugin that throws': { option: '--validators', plugin: { code: THROWS, choices: {} } },
    'a plugin that throws, and lets publishes pass when it does': {
      option: '--validators',
      plugin: { code: THROWS, choices: { when_broken: 'pass' } },
    },
    'a plugin that would refuse, but only reports': {
      option: '--validators',
      plugin: { code: `return { refuse: 'no' }`, choices: { only_reports: true } },
    },
  }

  for (const [at, [way, { option, plugin }]] of Object.entries(CONDITIONS).entries())
    it(`a stage's condition is not met by ${way}`, async () => {
      const name = `c${at}x`
      if (plugin) {
        const source = pluginSource({ name }, `export function validate() { ${plugin.code} }`)
        await staged.fleet.api(
          'POST',
          '/api/v1/plugins',
          installing(source, { repositories: ['maven-s2'], ...plugin.choices }),
        )
      }
      await staged.stages(name, ['npm'], plugin ? `${option} ${name}` : option)
      await staged.npm(`npm-${name}1`, 'plain', '1.0.0')
      const { code, out } = await run('release', 'promote', `npm-${name}1/plain@1.0.0`, '--dry-run', '--json')
      const [condition] = (JSON.parse(out) as { conditions: { state: string }[] }).conditions
      assert.match(condition?.state ?? '', /^(?:unknown|unmet)$/)
      assert.notEqual(code, 0)
    })
})

function warOf(name: string): Buffer {
  const properties = {
    name: 'META-INF/maven/org.acme/logs/pom.properties',
    content: 'groupId=org.acme\nartifactId=logs\nversion=1.0\n',
  }
  const libraries: Record<string, { name: string; content: string | Buffer }> = {
    whole: { name: 'WEB-INF/lib/logs-1.0.jar', content: zip([properties]) },
    unread: { name: 'WEB-INF/lib/unread-1.0.jar', content: zip([properties]) },
    nameless: {
      name: 'WEB-INF/lib/beans-5.3.17.jar',
      content: zip([{ name: 'org/acme/Bean.class', content: 'code' }]),
    },
    damaged: { name: 'WEB-INF/lib/logs-1.0.jar', content: zip([properties]).subarray(0, 60) },
  }
  return zip([libraries[name] ?? assert.fail(name)])
}

function layersOf(name: string): string[] {
  const system = [
    { name: 'etc/os-release', content: 'ID=debian\nVERSION_ID="12"\n' },
    {
      name: 'var/lib/dpkg/status',
      content: 'Package: tool\nStatus: install ok installed\nVersion: 1.0-1\nArchitecture: all\n\n',
    },
  ]
  const more: Record<string, string[]> = {
    whole: [],
    unread: [npmLayer('twig')],
    debian: [String(tar(system))],
    damaged: ['no archive'],
  }
  return [npmLayer('leaf'), ...(more[name] ?? assert.fail(name))]
}
