/** The search of the console in a real browser: while typing, by keyboard alone, and without scripts. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { CHROMIUM, newVisitor, openBrowser, whenLive } from './chromium.js'
import { missing } from './client.js'

const EVIL = '<img src=x onerror=alert(1)> & "quoted"'

describe('searching in a browser', missing(CHROMIUM), () => {
  let fleet: TestFleet
  let browser: Browser
  before(async () => {
    fleet = await testFleet()
    for (const [key, is_public] of [
      ['web', true],
      ['web-secret', false],
    ] as const)
      await fleet.api('POST', '/api/v1/repositories', { key, name: key, format: 'npm', repo_type: 'local', is_public })
    for (const [repository, name, description] of [
      ['web', 'garden-gate', EVIL],
      ['web', 'garden-wall', 'Made of stone'],
      ['web-secret', 'garden-key', 'Hidden under a stone'],
    ] as const)
      await fleet.api(
        'PUT',
        `/repository/${repository}/${name}`,
        publishDocument({ name, version: '1.0.0', description }),
      )
    browser = await openBrowser()
    const found = () => fleet.api('GET', '/api/v1/search/packages?q=garden') as Promise<{ items: unknown[] }>
    await until(async () => (await found()).items.length === 3)
  })
  after(async () => {
    await browser?.close()
    await fleet?.close()
  })

  const visiting = async (javaScriptEnabled: boolean, work: (page: Page) => Promise<void>) => {
    const context = await newVisitor(browser, { baseURL: fleet.primaryUrl, javaScriptEnabled })
    const page = await context.newPage()
    const wrong: string[] = []
    page.on('console', (message) => {
      if (message.type() === 'error' && !/status of 4/.test(message.text())) wrong.push(message.text())
    })
    page.on('pageerror', (error) => wrong.push(String(error)))
    await work(page)
    assert.deepEqual(wrong, [])
    await context.close()
  }
  const results = (page: Page) => page.locator('.found a').allTextContents()

  it('leads from any page to a package by keyboard alone, with an address for each search', async () => {
    await visiting(true, async (page) => {
      await page.goto('/admin/login')
      await page.getByLabel('User name').blur()
      await page.keyboard.press('/')
      await page.keyboard.type('garden')
      await page.keyboard.press('Enter')
      await whenLive(page.getByRole('link', { name: 'garden-gate' }))
      assert.deepEqual(await results(page), ['garden-gate', 'garden-wall'])

      await page.keyboard.press('/')
      await page.keyboard.type('stone')
      await page.getByRole('link', { name: 'garden-gate' }).waitFor({ state: 'detached' })
      // Slow typing leads to searches for the first letters. Empty filters are left out of the address.
      await page.waitForURL(({ search }) => search === '?q=stone')
      await page.reload()
      assert.deepEqual(await results(page), ['garden-wall'])

      await page.keyboard.press('/')
      await page.keyboard.press('ArrowDown')
      assert.equal(await page.evaluate('document.activeElement.textContent'), 'garden-wall')
      await page.keyboard.press('ArrowUp')
      assert.equal(await page.evaluate('document.activeElement.name'), 'q')
      await page.keyboard.press('ArrowDown')
      await page.keyboard.press('Enter')
      await page.waitForURL('**/browse/web/package/garden-wall?version=1.0.0')
    })
  })

  it('leads old links to Nexus and Artifactory to the same file, and back there after a log-in', async () => {
    await visiting(true, async (page) => {
      const file = 'garden-gate/-/garden-gate-1.0.0.tgz'
      for (const old of [
        `/#browse/browse:web:${encodeURIComponent(file)}`,
        `/webapp/#/artifacts/browse/tree/General/web/${file}`,
        `/ui/native/web/${file}`,
        `/ui/repos/tree/General/web%2F${encodeURIComponent(file)}`,
      ]) {
        await page.goto('about:blank')
        await page.goto(old)
        await page.waitForURL(`**/browse/web/files/${file}`)
        await page.getByRole('heading', { name: 'Checksums' }).waitFor()
      }
      await page.goto('/search?q=garden&format=npm')
      await page.getByRole('link', { name: 'Log in', exact: true }).click()
      await page.getByLabel('User name').fill('admin')
      await page.getByLabel('Password').fill(ADMIN_PASSWORD)
      await page.getByRole('button', { name: 'Log in', exact: true }).click()
      await page.waitForURL('**/search?q=garden&format=npm')
      assert.deepEqual((await results(page)).toSorted(), ['garden-gate', 'garden-key', 'garden-wall'])
    })
  })

  it('works without scripts, shows descriptions as text, and finds repositories and pages', async () => {
    await visiting(false, async (page) => {
      await page.goto('/search?q=garden-g')
      assert.deepEqual(await results(page), ['garden-gate'])
      assert.ok((await page.locator('.found').textContent())?.includes(EVIL))
      await page.getByLabel('Search packages').fill('web')
      await page.getByRole('button', { name: 'Search', exact: true }).click()
      await page.waitForURL(({ searchParams }) => searchParams.get('q') === 'web')
      assert.deepEqual(await page.locator('.elsewhere a').allTextContents(), ['Repository web'])
      await page.getByLabel('Search packages').fill('no-such-thing')
      await page.getByRole('button', { name: 'Search', exact: true }).click()
      await page.getByText('No package that you may see matches no-such-thing.').waitFor()
      await page.getByRole('heading', { name: 'What you can search for' }).waitFor()
    })
  })
})
