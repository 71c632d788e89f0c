/** A bad day as people see it: the counts by severity, malware in served images, the search for log4j, and the pages of those packages. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import pg from 'pg'
import { inboxList } from '../protocol/rest/shapes/protection.js'
import { countedVersionList, severityCountsShape } from '../protocol/rest/shapes/severities.js'
import { COUNTED_SEVERITIES, SEVERITY_TITLES } from '../protocol/rest/shapes/severity-words.js'
import { whoUsesShape } from '../protocol/rest/shapes/who-uses.js'
import { currentAnswer, untilCurrent } from './advisories/current.js'
import { affected, imported, osv } from './advisories/osv.js'
import { type Commands, StagedFleet } from './releases/staged-fleet.js'
import { type ConsoleSession, consoleSession } from './support/console-session.js'
import { fillEndangeredShop, LOG4J } from './support/endangered-shop.js'
import { ADMIN_PASSWORD, until } from './support/fleet.js'
import { commitBody } from './support/hub.js'
import { newDatabase } from './support/shared-postgres.js'

/** Three images have the malware and one only log4j. Nothing covers the image with Debian's packages, or the plain file. */
const COUNTS = { malware: 3, critical: 1, high: 3, moderate: 1, low: 1, unrated: 1, unexamined: 2 }
const DAY_MS = 86_400_000

const wordsOf = (page: string) =>
  page
    .slice(Math.max(0, page.indexOf('<main')))
    .replace(/<[^<>]*>/g, ' ')
    .replace(/\s+/g, ' ')

/** The address of the first link whose text begins like this. */
function linkIn(page: string, text: string): string {
  const links = [...page.matchAll(/<a [^<>]*?href="([^"]*)"[^<>]*>([^<]*)/g)]
  const [, href] = links.find(([, , words]) => words?.startsWith(text)) ?? []
  return href?.replace(/&(?:amp|#38);/g, '&') ?? assert.fail(`There is no link ${text} in ${wordsOf(page)}`)
}

describe('a registry with malware and log4j in its images', () => {
  let staged: StagedFleet
  let admin: Commands
  let session: ConsoleSession
  let database: pg.Client

  const page = async (path: string, by = session) => {
    const { status, text } = await by.get(path)
    assert.equal(status, 200, text)
    return text
  }
  const logIn = (name: string) => consoleSession(staged.fleet.primaryUrl, name, ADMIN_PASSWORD)
  const counted = async (who = admin, options = '') =>
    currentAnswer(
      async () => severityCountsShape.parse(await who.json(`protection counts${options}`)),
      ({ is_current }) => !is_current,
    )
  const listed = async (severity: string, who = admin) =>
    countedVersionList.parse(await who.json(`protection versions ${severity}`))
  const uses = (question: string, who = admin) =>
    currentAnswer(async () => whoUsesShape.parse(await who.json(`who-uses ${question}`)))
  const malwareItem = async () => inboxList.parse(await admin.json('protection inbox')).items[0]

  before(async () => {
    const databaseUrl = (await newDatabase()) ?? assert.fail('the run has no shared database server')
    staged = await StagedFleet.open({ nodes: 0, primary: { readImages: true, databaseUrl } })
    database = new pg.Client(databaseUrl)
    await database.connect()
    admin = staged.admin
    session = await logIn('admin')
    await fillEndangeredShop(staged)
    await untilCurrent(staged.fleet)
    await until(async () => (await malwareItem())?.advisory !== undefined)
  })
  after(async () => {
    await database?.end()
    await staged?.fleet.close()
  })

  it('REST, the command, the metrics and the page have the same counts by severity', async () => {
    assert.deepEqual((await counted()).counts, COUNTS)
    assert.match(await admin.run('protection'), /^MALWARE +CRITICAL .* NOT EXAMINED\n3 +1 +3 +1 +1 +1 +2$/m)
    const scrape = async (headers = {}) => (await fetch(`${staged.fleet.primaryUrl}/metrics`, { headers })).text()
    assert.doesNotMatch(await scrape(), /cairn_versions_by_severity/, 'only auditors may know the counts')
    const metrics = await scrape({ authorization: staged.fleet.admin })
    const samples = metrics.matchAll(/^cairn_versions_by_severity\{severity="(\w+)".* (\d+)$/gm)
    assert.deepEqual(Object.fromEntries([...samples].map(([, name, value]) => [name, Number(value)])), COUNTS)
    assert.match(
      wordsOf(await page('/admin/protection')),
      /Malware 3 Critical 1 High 3 Moderate 1 Low 1 Not rated 1 Not examined 2 .* Guards /,
    )
  })

  it('each count by severity leads to a list of as many versions', async () => {
    const overview = await page('/admin/protection')
    for (const severity of COUNTED_SEVERITIES) {
      const { items, repositories } = await listed(severity)
      assert.equal(items.length + (repositories[0]?.versions ?? 0), COUNTS[severity], severity)
      const list = await page(linkIn(overview.slice(overview.indexOf('"severities"')), SEVERITY_TITLES[severity]))
      assert.equal(list.match(/<th scope="row">/g)?.length, COUNTS[severity], severity)
    }
    assert.match(
      await admin.run('protection versions critical'),
      /shop\/web:1\.1 .* served +GHSA-jfh8.* in org\.apache/,
    )
    assert.match(await admin.run('protection versions high'), /basket@1\.0\.0 +npm-local +served +TEST-basket$/m)
    assert.match(
      await admin.run('protection versions unexamined'),
      /files +1 +No database of advisories names generic.*shop\/base:12 .*No source of advisories covers/s,
    )
    assert.equal((await session.get('/admin/protection/severities/grave')).status, 400)
  })

  it('the versions of one severity come in pages without loss', async () => {
    const seen: string[] = []
    for (let next: string | null = ''; next !== null;) {
      const path: string = `/api/v1/protection/severities/high?limit=1${next && `&after=${next}`}`
      const part = countedVersionList.parse(await staged.fleet.api('GET', path))
      seen.push(...part.items.map((one) => `${one.package}@${one.version}`))
      next = part.next
    }
    assert.deepEqual(seen.sort(), ['basket@1.0.0', 'basket@1.1.0', 'log4j-salaries@1.0.0'])
  })

  it('counts and lists by severity leave out what the auditor is denied', async () => {
    const eve = await staged.user('eve', { '*': ['audit'] })
    const denial = { user: 'eve', effect: 'deny', actions: ['read', 'audit'] }
    await staged.fleet.api('POST', '/api/v1/grants', { ...denial, repository: 'payroll' })
    await staged.fleet.api('POST', '/api/v1/grants', { ...denial, repository: 'npm-local', path: 'basket/*' })
    const { counts, days, left_out } = await counted(eve)
    assert.deepEqual(counts, { ...COUNTS, high: 0, moderate: 0, low: 0, unrated: 0 })
    assert.deepEqual([days.at(-1)?.counts, left_out], [counts, ['npm-local']])
    assert.deepEqual((await listed('high', eve)).items, [])
    assert.equal((await counted(admin, ' --repository payroll')).counts?.high, 1)
    assert.match(await (await staged.user('nina', {})).refused('protection counts'), /^4 /)
  })

  it('the trend of the severities keeps 90 days, and a day without a count is a gap', async () => {
    const today = Date.parse((await counted()).days.at(-1)?.day ?? '')
    const dayOf = (ago: number) => new Date(today - ago * DAY_MS).toISOString().slice(0, 10)
    for (const ago of [2, 90])
      await database.query(
        `insert into severity_day select $1, scope, counted_at, counts[:6], reason from severity_day where day = $2`,
        [dayOf(ago), dayOf(0)],
      )
    await staged.npm('npm-local', 'coupons', '1.0.1')
    const { days } = await counted()
    assert.deepEqual(
      days.map(({ day, counts }) => [day, counts.malware, counts.low]),
      [
        [dayOf(2), 0, 1],
        [dayOf(0), 3, 2],
      ],
    )
    assert.equal((await database.query('select from severity_day where day = $1', [dayOf(90)])).rowCount, 0)
    const words = wordsOf(await page('/admin/protection'))
    assert.match(words, /Malware 3 3 more since .* Critical 1 as on /)
    assert.deepEqual([words.includes(dayOf(2)), words.includes(dayOf(1))], [true, false])
  })

  it('a version leaves the counts by severity when it is removed', async () => {
    await admin.run('repo delete payroll --yes')
    await staged.send('DELETE', 'images/v2/shop/web/manifests/1.1')
    const [image] = (await listed('critical')).items
    await staged.send('DELETE', `images/v2/shop/web/manifests/${image?.version}`)
    const { counts } = await counted()
    assert.deepEqual([counts?.critical, counts?.high, (await listed('critical')).items], [0, 2, []])
  })

  it('who-uses offers log4j-core for a part of its name, another case or a typo, and gives no all-clear', async () => {
    for (const typed of [
      'log4j',
      'Log4J',
      'log4j-core',
      'lgo4j',
      'log4j_croe',
      'log4j\tcore',
      'log4j:2.14.1',
      'log4j-core-2.14.1.jar',
    ]) {
      const { outcome, similar } = await uses(typed)
      assert.deepEqual([outcome, similar[0]?.q, similar[0]?.inside], ['unknown', LOG4J, ['shop/web']], typed)
    }
    assert.match(
      await admin.refused('who-uses log4j@2.14.1 --exit-code'),
      /^9 SIMILAR NAME .*\norg\.apache\.logging\.log4j:log4j-core@2\.14\.1 +maven +inside shop\/web\n/,
    )
  })

  it('who-uses gives an all-clear for an exact name although similar ones are in use', async () => {
    await staged.npm('npm-local', 'basket-icons', '9.0.0')
    await imported(staged.fleet, 'notices', osv('MAL-2026-2', affected('npm', 'chekcout', 'introduced:0')))
    const outcomes = async (...questions: string[]) => {
      const all = []
      for (const question of questions) all.push((await uses(`${question} --format npm`)).outcome)
      return all
    }
    await until(async () => (await outcomes('absent'))[0] === 'clean')
    assert.deepEqual(await outcomes('basket@9.0.0', 'chekcout', 'icons --exact'), ['clean', 'clean', 'clean'])
    assert.deepEqual(await outcomes('checkuot', 'icons'), ['unknown', 'unknown'])
  })

  it('similar names include no package that the caller may not read', async () => {
    await staged.fleet.api('POST', '/api/v1/repositories', { key: 'secret', format: 'npm' })
    for (const name of ['merger-plans', 'merger-party']) await staged.npm('secret', name, '1.0.0')
    const otto = await staged.user('otto', {})
    const namesFor = async (who: Commands) => (await uses('merger', who)).similar.map((one) => one.package)
    assert.deepEqual(await namesFor(admin), ['merger-party', 'merger-plans'])
    assert.doesNotMatch(JSON.stringify(await uses('merger', otto)), /merger-|similar names/)
    const grant = { user: 'otto', repository: 'secret', actions: ['read'], path: 'merger-party/*' }
    await staged.fleet.api('POST', '/api/v1/grants', grant)
    assert.deepEqual(await namesFor(otto), ['merger-party'])
    assert.doesNotMatch(await page('/search?q=mergre', await logIn('otto')), /merger-plans/)
  })

  it('the images with log4j are one click from the search box, and three from the home page', async () => {
    const answer = /Found 3 images\..*Images that contain it .*shop\/web 1\.0, 1\.0-amd64 /
    assert.match(wordsOf(await page(linkIn(await page('/search?q=log4j'), LOG4J))), answer)
    const asking = linkIn(await page(linkIn(await page('/'), 'Protection')), 'Who uses it?').replace(/\?.*/, '')
    const offered = await page(`${asking}?q=log4j`)
    assert.doesNotMatch(offered, /stores it now/)
    assert.match(wordsOf(await page(linkIn(offered, LOG4J))), answer)
  })

  it('the tab Tags has every tag that clients list, also those of the platforms of an index', async () => {
    const { tags } = JSON.parse((await staged.get('images/v2/shop/web/tags/list')).text) as { tags: string[] }
    const tab = await page('/browse/images/package/shop/web?tab=versions')
    const rows = [...tab.matchAll(/<th scope="row">.*?<a [^>]*>([^<]*)/g)].map(([, tag]) => tag)
    assert.deepEqual([rows.sort(), tags.length], [tags.sort(), 3])
    assert.match(wordsOf(await page(linkIn(tab, '1.0-arm64'))), /Version 1\.0-arm64 .*contains malware/)
  })

  it("the list of a repository's packages shows their advisories", async () => {
    await admin.run('repo create npm-all --format npm --type virtual --member npm-local')
    for (const key of ['npm-local', 'npm-all'])
      assert.match(wordsOf(await page(`/browse/${key}`)), / basket .*1\.1\.0 1 high .* catalogue .*none known/, key)
    assert.match(wordsOf(await page('/browse/images')), /shop\/web .*1 malware/)
  })

  it('the page of a model is headed by its branch, and not by the id of its commit', async () => {
    await admin.run('repo create models --format huggingface')
    await staged.send('POST', 'models/api/models/acme/tiny/commit/main', commitBody({ 'config.json': '{}' }))
    const words = wordsOf(await page('/browse/models/package/acme/tiny'))
    assert.match(words.slice(0, words.indexOf('Overview')), /^(?!.*[0-9a-f]{40}).*Version main /)
  })

  it('malware in served images comes first, as a danger that names tags and no digests', async () => {
    await admin.run('safeguards set --nothing-newer-than 2026-01-01')
    const text = 'MAL-2026-1 is still served inside shop/web:1.0 and 1 untagged image of shop/web'
    for (const path of ['/', '/admin/protection', '/admin/protection/inbox']) {
      const [danger = ''] = /<section class="danger".*?<\/section>/s.exec(await page(path)) ?? []
      assert.equal(wordsOf(danger).trim(), `Danger: malware in use The malware ${text}. Block Who uses it?`)
      assert.match(wordsOf(await page(path)), /Danger: .*emergency stop is still on/)
    }
    assert.doesNotMatch(await admin.run('protection'), /Nobody gets known malware/)
  })

  it('only those who may block get the button beside the malware', async () => {
    await staged.user('aida', { '*': ['audit'] })
    const auditor = await logIn('aida')
    const image = '/browse/images/package/shop/web'
    assert.doesNotMatch((await page('/', auditor)) + (await page(image, auditor)), /way stop/)
    assert.doesNotMatch(await page('/admin/protection/block?advisory=MAL-2026-1', auditor), /Block everywhere/)
    assert.match(
      await page(linkIn(await page(image), 'Block this version')),
      /value="shop\/web".*value="1\.0".*value="It contains the malware MAL-2026-1"/s,
    )
  })

  it('the button beside the malware blocks its images with all their platforms, and the danger ends', async () => {
    const path = linkIn(await page('/admin/protection'), 'Block')
    const of = [...(await page(path)).matchAll(/name="of" value="([^"]+)"/g)].map(([, value = '']) => value)
    assert.equal((await session.post(path, { do: 'block', reason: 'x' })).status, 400)
    assert.equal((await session.post(path, { do: 'block', reason: 'It has a worm', of })).status, 303)
    for (const tag of ['1.0', '1.0-amd64', '1.0-arm64'])
      assert.equal(await staged.imageState('images', 'shop/web', tag), '403', tag)
    assert.deepEqual(
      (await listed('malware')).items.map(({ refusal }) => refusal?.rule),
      ['blocked', 'blocked', 'blocked'],
    )
    assert.doesNotMatch(await page('/'), /still served|way stop/)
    assert.match(wordsOf(await page('/browse/images/package/shop/web?tab=versions')), /1\.0-amd64 blocked/)
  })
})
