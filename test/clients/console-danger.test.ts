/** A newcomer on a bad day, on a phone: finding log4j by typing its name, and blocking the images with malware. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { untilCurrent } from '../advisories/current.js'
import { StagedFleet } from '../releases/staged-fleet.js'
import { fillEndangeredShop, LOG4J } from '../support/endangered-shop.js'
import { ADMIN_PASSWORD, until } from '../support/fleet.js'
import { CHROMIUM, openBrowser, visit, whenLive } from './chromium.js'
import { missing } from './client.js'

const PHONE = { width: 390, height: 700 }

describe('the console on a bad day', missing(CHROMIUM), () => {
  let staged: StagedFleet
  let browser: Browser

  const openHome = async (page: Page) => {
    const { primaryUrl: url } = staged.fleet
    const form = { username: 'admin', password: ADMIN_PASSWORD }
    await page.request.post(`${url}/admin/login`, { form, headers: { origin: url } })
    await page.setViewportSize(PHONE)
    await page.goto(url)
  }

  before(async () => {
    browser = await openBrowser()
    staged = await StagedFleet.open({ nodes: 0, primary: { readImages: true } })
    await fillEndangeredShop(staged)
    await untilCurrent(staged.fleet)
    await until(async () => /still served/.test(await staged.admin.run('protection inbox')))
  })
  after(async () => {
    await browser?.close()
    await staged?.fleet.close()
  })

  it('typing log4j on the home page and one click show the images that contain it', () =>
    visit(browser, async (page) => {
      await openHome(page)
      const box = page.locator('#search input')
      await whenLive(box)
      await box.fill('Log4J')
      await page.getByRole('link', { name: LOG4J }).click()
      const images = page.locator('section', { has: page.getByRole('heading', { name: 'Images that contain it' }) })
      assert.match(await images.innerText(), /shop\/web 1\.1.*log4j-core 2\.14\.1/s)
    }))

  it("malware and its button fit on a phone's first screen, and two clicks block the images", () =>
    visit(browser, async (page) => {
      await openHome(page)
      const danger = page.getByRole('region', { name: 'Danger: malware in use' })
      const { x, y, width, height } = (await danger.boundingBox()) ?? assert.fail('The danger is not shown')
      assert.ok(x + width <= PHONE.width && y + height <= PHONE.height, `It ends at ${x + width}, ${y + height}`)
      await danger.getByRole('link', { name: /^Block/ }).click()
      await page.getByRole('button', { name: 'Block everywhere' }).click()
      await page.getByText('Blocked 4 versions everywhere.').waitFor()
      assert.equal(await staged.imageState('images', 'shop/web', '1.0'), '403')
      assert.equal(await danger.count(), 0)
    }))
})
