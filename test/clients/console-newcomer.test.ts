/**
 * Somebody new asks a fleet with a generated past what an administrator is asked, and may click three times for each answer. With
 * CAIRN_PICTURES=admin/pictures, the test also renews the pictures of the README.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import pg from 'pg'
import type { Browser, Page } from 'playwright-core'
import { saveDay } from '../../primary/protection/severities/day-table.js'
import { diskShape } from '../../protocol/rest/shapes/disk.js'
import { dateWords } from '../../protocol/rest/shapes/forecast.js'
import { untilCurrent } from '../advisories/current.js'
import { StagedFleet } from '../releases/staged-fleet.js'
import { fillEndangeredShop, LOG4J } from '../support/endangered-shop.js'
import { ADMIN_PASSWORD, until } from '../support/fleet.js'
import { DAY_MS, generateSites, type ReportingNode } from '../support/generated-sites.js'
import { newDatabase } from '../support/shared-postgres.js'
import { generateUsageHistory } from '../support/usage-history.js'
import { CHROMIUM, newVisitor, openBrowser, whenLive } from './chromium.js'
import { missing } from './client.js'

const PICTURES = {
  sites: '/admin/sites',
  protection: '/admin/protection',
  storage: '/admin/usage',
  site: '/admin/sites/Lisbon',
}

describe('a newcomer in the console', missing(CHROMIUM), () => {
  let staged: StagedFleet
  let nodes: ReportingNode[] = []
  let browser: Browser
  let page: Page

  /** Begins at the home page, and follows the links with these names. */
  const afterClicking = async (...links: [] | [string] | [string, string] | [string, string, string]) => {
    for (const node of nodes) await node.beat()
    await page.goto('/')
    for (const name of links) {
      const before = page.url()
      await page.getByRole('link', { name, exact: true }).first().click()
      await page.waitForURL((url) => url.href !== before)
    }
    return (await page.locator('main').innerText()).replace(/\s+/g, ' ')
  }

  before(async () => {
    const databaseUrl = (await newDatabase()) ?? assert.fail('npm test provides the database server')
    staged = await StagedFleet.open({ nodes: 0, primary: { databaseUrl, readImages: true } })
    const { fleet } = staged
    await fillEndangeredShop(staged)
    await untilCurrent(fleet)
    await generateSeverities(databaseUrl)
    await until(async () => /still served/.test(await staged.admin.run('protection inbox')))
    await generateUsageHistory(fleet, databaseUrl)
    nodes = await generateSites(fleet, databaseUrl)
    browser = await openBrowser()
    const viewport = { width: 1280, height: 800 }
    page = await (await newVisitor(browser, { baseURL: fleet.primaryUrl, viewport, deviceScaleFactor: 1.25 })).newPage()
    const form = { username: 'admin', password: ADMIN_PASSWORD }
    await page.request.post('/admin/login', { form, headers: { origin: fleet.primaryUrl } })
  })
  after(async () => {
    await browser?.close()
    for (const node of nodes) await node.close()
    await staged?.fleet.close()
  })

  it('one click shows which site is slow and why, what the nodes saved, and that Lisbon was cut off on Tuesday', async () => {
    const text = await afterClicking('Nodes')
    assert.match(text, /Sydney: Slow .* waiting was for files from the primary, .* The cache is full/)
    assert.match(text, /Saved \d+ GiB \d+ % of what clients received/)
    assert.match(text, /Lisbon lisbon-1 Cut off Tue /)
  })

  it('two clicks show the day on which the disk will be full', async () => {
    const text = await afterClicking('Operations', 'Storage')
    const fullMs = Date.parse(diskShape.parse(await staged.fleet.api('GET', '/api/v1/disk')).full_at ?? '')
    // Other programs change the free space meanwhile.
    const days = [-2, -1, 0, 1, 2].map((off) => dateWords(new Date(fullMs + off * DAY_MS).toISOString()))
    assert.match(text, new RegExp(`When is the disk full\\? (${days.join('|')})`))
  })

  it('typing log4j and one click show the images that contain it', async () => {
    await afterClicking()
    await whenLive(page.locator('#search input'))
    await page.locator('#search input').fill('log4j')
    await page.getByRole('link', { name: LOG4J }).click()
    await page.getByRole('row', { name: /shop\/web 1\.1/ }).waitFor()
  })

  it('pages with charts fit a phone, and each chart has its figures as a table', async () => {
    for (const [name, path] of Object.entries(PICTURES)) {
      await afterClicking()
      await page.goto(path)
      const folder = process.env.CAIRN_PICTURES
      if (folder) await page.screenshot({ path: join(folder, `${name}.png`) })
      assert.equal(await page.locator('.chart-figures table').count(), await page.locator('svg.drawing').count(), path)
      await page.setViewportSize({ width: 360, height: 700 })
      assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 360, path)
      await page.setViewportSize({ width: 1280, height: 800 })
    }
  })
})

/** Gives the images a month in which findings came and were mended. The primary counts today by itself. */
async function generateSeverities(databaseUrl: string): Promise<void> {
  const pool = new pg.Pool({ connectionString: databaseUrl })
  try {
    const { rows } = await pool.query<{ scope: string }>(
      "select value::json ->> 'scope' as scope from record where kind = 'repository' and name = 'images'",
    )
    for (let ago = 29; ago > 0; ago--) {
      const byRank = [
        1 + Math.floor(ago / 12),
        1,
        1 + (Math.floor(ago / 5) % 2),
        1 + Math.floor(ago / 8),
        3 + Math.floor(ago / 6),
        ago > 9 ? 4 : 1,
        0,
      ]
      await saveDay(pool, [{ scope: rows[0]?.scope ?? '', byRank, reason: undefined }], Date.now() - ago * DAY_MS)
    }
  } finally {
    await pool.end()
  }
}
