/**
 * Every page of the console in a real browser: WCAG 2.2 AA in both colour schemes, weight, content security policy, and no scrolling to the
 * side on a phone. Pages come from their registry. For a path with parameters, the test follows the first link that leads there, so such a
 * page must be linked from another one.
 */

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { pages } from '../../admin/pages/index.js'
import { packageRoot } from '../../deploy/root.js'
import { endpointMatcher } from '../../protocol/rest/api/match.js'
import { affected, osv } from '../advisories/osv.js'
import { importAll } from '../import/command.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'
import { reportingNode } from '../support/generated-sites.js'
import { publishDocument } from '../support/npm-package.js'
import { installing } from '../support/plugin.js'
import { openReceiver, type Receiver } from '../support/receiver.js'
import { CHROMIUM, newVisitor, openBrowser } from './chromium.js'
import { missing } from './client.js'

const MOST_BYTES = 150_000
const RULES = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22a', 'wcag22aa']
/** Downloads, and pages about things that this test does not set up. */
const ABSENT = [
  '/browse/{repository}/download/{path*}',
  '/browse/{repository}/sbom',
  '/admin/releases/{name}/sbom',
  '/admin/identity-providers/{name}',
  '/admin/nodes/lock-files/{name}',
  '/admin/trust-rules/{name}',
  // Only a list that is too long for the tab Rules leads there.
  '/browse/{repository}/withheld',
  // Only malware inside a served version leads there.
  '/admin/protection/block',
  // Only a version that was not read whole leads there, so the test opens it by its address.
  '/admin/protection/unread/{key}',
]

/** The contents, the search, and pages with code, tables and long lists. */
const MANUAL = ['/docs', '/docs?q=backup', '/docs/clients/maven', '/docs/people/rights', '/docs/reference/settings']

/** These run in the browser. Colours are all that differs between the schemes. */
const STRUCTURE = `axe.run({ runOnly: ${JSON.stringify(RULES)}, rules: { 'color-contrast': { enabled: false } }, resultTypes: ['violations'] }).then(found)`
const COLOURS = `axe.run({ runOnly: { type: 'rule', values: ['color-contrast', 'link-in-text-block'] }, resultTypes: ['violations'] }).then(found)`
/** The distinct styles of the visible texts and fields of a page, each with the backgrounds behind it. */
const TEXT_STYLES = `(() => {
  const styles = new Set()
  const visit = (element, outer) => {
    const { color, backgroundColor, opacity, fontSize, fontWeight, textDecorationLine } = getComputedStyle(element)
    const behind = backgroundColor === 'rgba(0, 0, 0, 0)' && opacity === '1' ? outer : [outer, backgroundColor, opacity].join()
    const hasText = element.value || [...element.childNodes].some((node) => node.nodeValue?.trim())
    if (hasText && element.checkVisibility({ visibilityProperty: true, opacityProperty: true }))
      styles.add([element.matches('a'), color, fontSize, fontWeight, textDecorationLine, behind].join())
    for (const child of element.children) visit(child, behind)
  }
  visit(document.documentElement, '')
  return [...styles]
})()`
const FOUND = `globalThis.found = ({ violations }) => violations.flatMap(({ id, nodes }) => nodes.map(({ target, failureSummary }) => id + ' ' + target + ' ' + failureSummary.replace(/\\s+/g, ' ')))`
const WEIGHT = `[...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')].reduce((sum, { decodedBodySize }) => sum + decodedBodySize, 0)`
/** Links as the server sent them, since scripts may replace some. Runs in the browser, too. */
const linksIn = (text: string) =>
  `[...new DOMParser().parseFromString(${JSON.stringify(text)}, 'text/html').querySelectorAll('a[href^="/"]:not([download])')].map((link) => link.getAttribute('href').split('#')[0])`
const TOO_WIDE = 'document.documentElement.scrollWidth - document.documentElement.clientWidth'

describe('every page of the console', missing(CHROMIUM), () => {
  let fleet: TestFleet
  let browser: Browser
  let receiver: Receiver
  before(async () => {
    receiver = await openReceiver()
    fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
    const { api } = fleet
    await api('POST', '/api/v1/projects', { key: 'garden', name: 'Garden' })
    await api('POST', '/api/v1/projects/garden/service-accounts', { username: 'robot' })
    await api('POST', '/api/v1/groups', { name: 'gardeners' })
    const shed = await reportingNode(fleet, 'shed')
    const counts = {
      requests: 30,
      cache_files: 1,
      cache_bytes: 9,
      primary_ms: 60_000,
      within_2000: 30,
      from_primary: 4,
    }
    await shed.report([{ startMs: Date.now(), counts, senders: [] }]).finally(shed.close)
    await api('POST', '/api/v1/repositories', { key: 'web', name: 'web', format: 'npm', repo_type: 'local' })
    await api('POST', '/api/v1/repositories', {
      key: 'world',
      name: 'world',
      format: 'npm',
      repo_type: 'remote',
      upstream_url: 'https://registry.example/',
    })
    for (const version of ['1.0.0', '1.1.0'])
      await api('PUT', '/repository/web/gate', publishDocument({ name: 'gate', version, license: 'MIT' }))
    await api('POST', '/api/v1/advisory-sources/files/files', osv('TEST-1', affected('npm', 'gate', 'introduced:0')))
    await api('POST', '/api/v1/repositories', { key: 'charts', format: 'helm', is_public: true })
    await importAll(fleet, 'old', [`${fleet.primaryUrl}/repository/charts/`])
    await api('POST', '/api/v1/caches', { key: 'compost' })
    await api('POST', '/api/v1/caches/compost/purge', { node: 'primary' })
    await api('POST', '/api/v1/stages', { name: 'dev', repositories: ['web'] })
    await api('POST', '/api/v1/stages', { name: 'live', after: 'dev', approvals: 1 })
    await api('POST', '/api/v1/releases', { name: 'gate-1', versions: ['web/gate@1.0.0'] })
    const gate = { repository: 'web', package: 'gate' }
    await api('POST', '/api/v1/builds', {
      name: 'garden/gate',
      number: '1',
      url: 'https://ci.example/garden/gate/runs/1',
      commit: 'c0ffee'.repeat(7),
      inputs: [{ ...gate, version: '1.0.0' }],
      outputs: [{ ...gate, version: '1.1.0' }],
    })
    await api('POST', '/api/v1/rules/blocks', { repository: 'web', name: 'gate', reason: 'Old', only_reports: true })
    await api('POST', '/api/v1/jobs', { kind: 'garbage' })
    await api('POST', '/api/v1/webhooks', { name: 'chat', url: receiver.url })
    await api('POST', '/api/v1/webhooks/chat/test')
    await api(
      'POST',
      '/api/v1/plugins',
      installing(await readFile(join(packageRoot(), 'deploy/plugins/licence-gate.js'), 'utf8')),
    )
    browser = await openBrowser()
  })
  after(async () => {
    await browser?.close()
    await fleet?.close()
    await receiver?.close()
  })

  it('every page of the console is accessible, small, and fits a phone', async () => {
    const context = await newVisitor(browser, { baseURL: fleet.primaryUrl })
    const axe = createRequire(import.meta.url).resolve('axe-core/axe.min.js')
    await context.addInitScript({ content: `${await readFile(axe, 'utf8')};${FOUND}` })
    const page = await context.newPage()
    const faults: string[] = []
    page.on('console', (message) => {
      if (/Content Security Policy|Refused/.test(message.text())) faults.push(`${page.url()}: ${message.text()}`)
    })
    page.on('pageerror', (error) => faults.push(`${page.url()}: ${error}`))

    const matcher = endpointMatcher(pages.map(({ path }) => ({ method: 'GET', path, pattern: path })))
    const patternOf = (url: string) => {
      const found = matcher.match('GET', decodeURI(url.split('?')[0] ?? ''))
      return found?.kind === 'found' ? found.route.endpoint.pattern : undefined
    }
    const styles = new Set<string>()
    const known = new Set<string | undefined>([undefined])
    const file = '/browse/web/files/gate/-/gate-1.1.0.tgz'
    const waiting = [
      '/admin/login',
      '/',
      '/search?q=gate',
      '/admin/account',
      file,
      '/admin/protection/unread/web',
      ...MANUAL,
    ]
    const add = (url: string) => {
      const pattern = patternOf(url)
      if (known.has(pattern)) return
      known.add(pattern)
      waiting.push(url)
    }
    for (const { path } of pages) if (!path.includes('{')) add(path)
    for (let url = waiting.shift(); url !== undefined; url = waiting.shift()) {
      const reply = await context.request.get(url)
      if (!reply.headers()['content-type']?.startsWith('text/html')) continue
      faults.push(...(await inspect(page, url, styles)))
      for (const link of (await page.evaluate(linksIn(await reply.text()))) as string[]) add(link)
      if (url === '/admin/login') await logIn(page)
    }
    const unseen = pages.map(({ path }) => path).filter((path) => !known.has(path) && !ABSENT.includes(path))
    assert.deepEqual(faults.slice(0, 30), [], `${faults.length} faults`)
    assert.deepEqual(unseen, [], 'no link leads to these pages')
    await context.close()
  })
})

/** Contrast is expensive to measure, so that is done on pages with a style of text that is not among the `styles` of earlier pages. */
async function inspect(page: Page, url: string, styles: Set<string>): Promise<string[]> {
  await page.setViewportSize({ width: 1280, height: 800 })
  await page.emulateMedia({ colorScheme: 'light', reducedMotion: 'reduce' })
  const status = (await page.goto(url))?.status()
  const faults = (await page.evaluate(STRUCTURE)) as string[]
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme })
    const seen = styles.size
    for (const style of (await page.evaluate(TEXT_STYLES)) as string[]) styles.add(`${colorScheme} ${style}`)
    if (styles.size === seen) continue
    faults.push(...((await page.evaluate(COLOURS)) as string[]).map((fault) => `${colorScheme}: ${fault}`))
  }
  const bytes = Number(await page.evaluate(WEIGHT))
  if (bytes > MOST_BYTES) faults.push(`weighs ${bytes} bytes`)
  await page.setViewportSize({ width: 360, height: 700 })
  const tooWide = Number(await page.evaluate(TOO_WIDE))
  if (tooWide > 0) faults.push(`is ${tooWide} pixels too wide for a phone`)
  if (status !== 200) faults.push(`answers ${status}`)
  return faults.map((fault) => `${url}: ${fault}`)
}

async function logIn(page: Page): Promise<void> {
  await page.getByLabel('User name').fill('admin')
  await page.getByLabel('Password').fill(ADMIN_PASSWORD)
  await page.getByRole('button', { name: 'Log in', exact: true }).click()
  await page.getByRole('button', { name: 'Log out' }).waitFor()
}
