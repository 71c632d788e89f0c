/** The two home pages of the primary in a real browser: what they show, and that they stay up to date while they are open. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { chooseEngine } from '../../protocol/http/engine/choice.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { CHROMIUM, openBrowser, visit } from './chromium.js'
import { missing } from './client.js'

const PASSWORD = 'correct horse battery staple'

const { engine, reason } = await chooseEngine('auto', { name: 'uws', reason: 'under test' })
const OPTIONS = { node: missing(CHROMIUM), uws: engine.name === 'uws' ? missing(CHROMIUM) : { skip: reason } }

for (const httpEngine of ['node', 'uws'] as const)
  describe(`the home page in a browser, with the engine ${httpEngine}`, OPTIONS[httpEngine], () => {
    let fleet: TestFleet
    let browser: Browser
    before(async () => {
      fleet = await testFleet({ nodes: 1, primary: { httpEngine } })
      await create('shown', '<b>bold</b> & more')
      browser = await openBrowser()
    })
    after(async () => {
      await browser?.close()
      await fleet?.close()
    })

    const create = (key: string, description = '') =>
      fleet.api('POST', '/api/v1/repositories', {
        key,
        name: key,
        format: 'npm',
        repo_type: 'local',
        is_public: true,
        description,
      })
    const link = (page: Page, name: string) => page.locator('main').getByRole('link', { name, exact: true })

    it('the home page shows repositories and new packages, and updates itself while it is open', async () => {
      await visit(browser, async (page) => {
        await page.goto(fleet.primaryUrl)
        await page.getByText('<b>bold</b> & more').waitFor()
        const document = publishDocument({ name: 'new-here', version: '1.2.3' })
        await fleet.api('PUT', '/repository/shown/new-here', document)
        await link(page, 'new-here').waitFor()
      })
    })

    it('the operators’ page keeps sections open when it updates itself, and says when the session has ended', async () => {
      await fleet.api('POST', '/api/v1/users', { username: 'ann', password: PASSWORD })
      await visit(browser, async (page) => {
        await page.goto(`${fleet.primaryUrl}/admin/login?next=/admin/operations`)
        await page.getByLabel('User name').fill('ann')
        await page.getByLabel('Password').fill(PASSWORD)
        await page.getByRole('button', { name: 'Log in', exact: true }).click()
        await page.getByText('Figures').first().click()
        await page.getByRole('rowheader', { name: 'node-1' }).waitFor()
        await fleet.api('POST', '/api/v1/edge-nodes', { name: 'while-open' })
        await page.getByRole('rowheader', { name: 'while-open' }).waitFor()
        assert.equal(await page.locator('#live details').first().getAttribute('open'), '')
        await fleet.api('PATCH', '/api/v1/users/ann', { is_disabled: true })
        await page.getByRole('alert').getByText('Your session has ended').waitFor()
        assert.equal(
          await page.getByRole('link', { name: 'Log in again' }).getAttribute('href'),
          '/admin/login?next=%2Fadmin%2Foperations',
        )
      })
    })
  })
