/**
 * The administrator's tasks at the console, in a real browser: granting rights and explaining them, and their use by a program and by
 * nobody else.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'
import { keepSecrets } from '../support/heard.js'
import { CHROMIUM, newVisitor, openBrowser, whenLive } from './chromium.js'
import { missing } from './client.js'

const PASSWORD = 'correct horse battery staple'

/** Counts elements that a page must not have. Runs in the browser. */
const FAULTS = `(() => {
  const all = (selector) => [...document.querySelectorAll(selector)]
  return {
    wide: document.documentElement.scrollWidth - document.documentElement.clientWidth,
    nameless: all('main input:not([type=hidden]), main select').filter((field) => field.labels.length === 0).length,
    headless: all('main table').filter((table) => !table.querySelector('thead th[scope]')).length,
    twice: all('[id]').length - new Set(all('[id]').map(({ id }) => id)).size,
  }
})()`

describe('administration in a browser', missing(CHROMIUM), () => {
  let fleet: TestFleet
  let browser: Browser
  before(async () => {
    fleet = await testFleet()
    await fleet.api('POST', '/api/v1/users', { username: 'ann', password: PASSWORD })
    browser = await openBrowser()
  })
  after(async () => {
    await browser?.close()
    await fleet?.close()
  })

  /** A new browser, logged in. `wrong` collects the errors in its console. */
  const opened = async (
    username: string,
    password: string,
    options: { javaScriptEnabled?: boolean; width?: number },
  ) => {
    const { javaScriptEnabled = true, width = 1100 } = options
    const viewport = { width, height: 800 }
    const context = await newVisitor(browser, { baseURL: fleet.primaryUrl, javaScriptEnabled, viewport })
    const page = await context.newPage()
    const wrong: string[] = []
    // A refused form is answered with 400, which the browser logs.
    page.on(
      'console',
      (message) => message.type() === 'error' && !/status of 4/.test(message.text()) && wrong.push(message.text()),
    )
    page.on('pageerror', (error) => wrong.push(String(error)))
    await page.goto('/admin/login')
    await page.getByLabel('User name', { exact: true }).fill(username)
    await page.getByLabel('Password', { exact: true }).fill(password)
    await press(page, 'Log in')
    await page.getByRole('link', { name: `Your account, ${username}` }).waitFor()
    return { page, wrong }
  }
  const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()
  const follow = (page: Page, name: string) => page.getByRole('main').getByRole('link', { name, exact: true }).click()
  const enter = async (page: Page, area: string) => {
    // On a narrow screen the navigation is behind a button.
    const menu = page.getByRole('button', { name: 'Menu', exact: true })
    if (await menu.isVisible()) await menu.click()
    await page.getByRole('navigation', { name: 'Areas' }).getByRole('link', { name: area, exact: true }).first().click()
    // A pointer that rests on the area would keep its list of pages open, above the page.
    await page.mouse.move(0, 0)
  }
  const openAccount = async (page: Page) => {
    await page.getByRole('link', { name: /^Your account/ }).click()
    await page.mouse.move(0, 0)
  }
  const told = (page: Page, words: string) => page.getByRole('status').getByText(words).waitFor()

  for (const javaScriptEnabled of [true, false])
    it(`a group gets a right in a project's repository, ${javaScriptEnabled ? 'with' : 'without'} scripts, and a member's token works there and nowhere else`, async () => {
      const mark = javaScriptEnabled ? 'a' : 'b'
      const [group, project, own, other] = [
        `builders-${mark}`,
        `garden-${mark}`,
        `garden-${mark}-files`,
        `other-${mark}`,
      ]
      const { page, wrong } = await opened('admin', ADMIN_PASSWORD, { javaScriptEnabled })

      await enter(page, 'People and access')
      await follow(page, 'Groups')
      await follow(page, 'New group')
      await page.getByLabel('Name', { exact: true }).fill(group)
      await press(page, 'Create group')
      await told(page, `Created the group ${group}.`)
      await page.getByText('Add members').click()
      await page.getByLabel('Users', { exact: true }).fill('nobody-here')
      await press(page, 'Add to group')
      await page.getByRole('alert').getByText('There is no user nobody-here').waitFor()
      assert.equal(await page.getByLabel('Users', { exact: true }).inputValue(), 'nobody-here')
      await page.getByLabel('Users', { exact: true }).fill('ann')
      await press(page, 'Add to group')
      await page.getByRole('rowheader', { name: 'ann' }).waitFor()

      await fleet.api('POST', '/api/v1/projects', { key: project })
      await fleet.api('POST', '/api/v1/repositories', { key: own, format: 'generic', project })
      await fleet.api('POST', '/api/v1/repositories', { key: other, format: 'generic' })

      await page.goto('/')
      await enter(page, 'People and access')
      await follow(page, 'Give access')
      await page.getByLabel('Who', { exact: true }).fill(`${group}x`)
      await page.getByLabel('Repository', { exact: true }).fill(`${project}-*`)
      await press(page, 'Save')
      await page.getByRole('alert').getByText(`There is no user or group ${group}x`).waitFor()
      assert.equal(await page.getByLabel('Repository', { exact: true }).inputValue(), `${project}-*`)
      if (javaScriptEnabled) await whenLive(page.getByLabel('Who', { exact: true }))
      await page.getByLabel('Who', { exact: true }).fill(group)
      if (javaScriptEnabled) {
        await page.getByText(`${group} may read and publish in repositories like ${project}-*.`).waitFor()
        await page.locator(`datalist option[value="${group}"]`).waitFor({ state: 'attached' })
      }
      await press(page, 'Save')
      await told(page, `The group ${group} may read and publish in ${project}-*.`)

      await page.goto(`/browse/${own}`)
      await follow(page, 'Access')
      await page.getByRole('row', { name: /^ann read and publish through the group builders/ }).waitFor()
      assert.deepEqual(wrong, [])

      const ann = await opened('ann', PASSWORD, { javaScriptEnabled, width: 390 })
      assert.equal(await ann.page.locator('a[href="/admin/grants"], a[href="/admin/users"]').count(), 0)
      await openAccount(ann.page)
      await follow(ann.page, 'Your rights')
      await ann.page.getByText(`You may read and publish in ${own}.`).waitFor()
      await follow(ann.page, 'Tokens')
      await follow(ann.page, 'New token')
      await ann.page.getByLabel('Name', { exact: true }).fill('for a program')
      await ann.page.getByLabel('Only in these repositories').fill(own)
      await press(ann.page, 'Create token')
      const value = (await ann.page.locator('.once').textContent()) ?? ''
      keepSecrets({ token: value })
      const asks = async (method: string, path: string, body?: string) => {
        const headers = { authorization: `Bearer ${value}` }
        return (await fetch(fleet.primaryUrl + path, { method, headers, ...(body === undefined ? {} : { body }) }))
          .status
      }
      assert.equal(await asks('PUT', `/repository/${own}/hello.txt`, 'hello'), 201)
      assert.equal(await asks('GET', `/repository/${own}/hello.txt`), 200)
      assert.equal(await asks('PUT', `/repository/${other}/hello.txt`, 'hello'), 404)
      assert.equal(await asks('DELETE', `/repository/${own}/hello.txt`), 403)
      assert.equal(await asks('GET', '/api/v1/users'), 403)
      await ann.page.getByRole('link', { name: 'I have copied it' }).click()
      await ann.page.getByRole('button', { name: 'Revoke for a program' }).first().click()
      await told(ann.page, 'Revoked the token for a program.')
      assert.equal(await asks('GET', `/repository/${own}/hello.txt`), 401)
      assert.deepEqual(ann.wrong, [])
      await page.context().close()
      await ann.page.context().close()
    })

  it('filters a list while the user types, and keeps the filter in the URL', async () => {
    for (const username of ['zoe', 'zora']) await fleet.api('POST', '/api/v1/users', { username })
    const { page, wrong } = await opened('admin', ADMIN_PASSWORD, {})
    await page.goto('/admin/users')
    await whenLive(page.getByRole('rowheader', { name: 'ann' }))
    // The reply for the first letter never arrives, and must not hold up the later ones.
    const isFirst = (url: URL) => url.searchParams.get('prefix') === 'z'
    const field = page.getByLabel('User name begins with')
    await page.route(isFirst, () => undefined)
    await Promise.all([page.waitForRequest((request) => isFirst(new URL(request.url()))), field.press('z')])
    await field.pressSequentially('or')
    await page.getByRole('rowheader', { name: 'ann' }).waitFor({ state: 'detached' })
    await page.getByRole('rowheader', { name: 'zoe' }).waitFor({ state: 'detached' })
    await page.getByRole('rowheader', { name: 'zora' }).waitFor()
    assert.equal(await page.evaluate('document.activeElement.name'), 'prefix', 'typing goes on')
    await page.waitForURL('**/admin/users?prefix=zor')
    await page.reload()
    assert.equal(await page.getByRole('rowheader').count(), 1)
    assert.deepEqual(wrong, [])
    await page.context().close()
  })

  it('fits a phone, has a label for each field, and can be used with the keyboard', async () => {
    const { page } = await opened('admin', ADMIN_PASSWORD, { width: 390 })
    const paths = ['users', 'users/ann', 'groups', 'roles', 'projects', 'grants', 'rights', 'tokens', 'account']
    for (const path of [
      ...paths,
      'grants?new=yes',
      'tokens?new=yes',
      'nodes',
      'leases?new=yes',
      'identity-providers',
      'audit?verify=yes',
    ]) {
      await page.goto(`/admin/${path}`)
      const found = await page.evaluate(FAULTS)
      assert.deepEqual(found, { wide: 0, nameless: 0, headless: 0, twice: 0 }, path)
    }
    await page.goto('/admin/groups?new=yes')
    const focused = () => page.evaluate('document.activeElement.name')
    for (let i = 0; i < 40 && (await focused()) !== 'name'; i++) await page.keyboard.press('Tab')
    await page.keyboard.type('by keyboard')
    await page.keyboard.press('Enter')
    await told(page, 'Created the group by keyboard.')
    await page.context().close()
  })
})
