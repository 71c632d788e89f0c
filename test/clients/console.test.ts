/** Log-in to the console in a real browser. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { Secret, TOTP } from 'otpauth'
import type { Browser, Page } from 'playwright-core'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { CHROMIUM, newVisitor, openBrowser } from './chromium.js'
import { missing } from './client.js'

const PASSWORD = 'correct horse battery staple'

describe('the console in a browser', missing(CHROMIUM), () => {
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

  /** A page in a new browser. `wrong` collects the errors in its console. */
  const opened = async (path: string, options: { javaScriptEnabled?: boolean; baseURL?: string } = {}) => {
    const context = await newVisitor(browser, { baseURL: fleet.primaryUrl, ...options })
    const page = await context.newPage()
    const wrong: string[] = []
    page.on('console', (message) => message.type() === 'error' && wrong.push(message.text()))
    page.on('pageerror', (error) => wrong.push(String(error)))
    await page.goto(path)
    return { page, context, wrong }
  }
  const logIn = async (page: Page, password = PASSWORD, username = 'ann') => {
    await page.getByLabel('User name').fill(username)
    await page.getByLabel('Password').fill(password)
    await page.getByRole('button', { name: 'Log in', exact: true }).click()
  }
  const press = (page: Page, name: string) => page.getByRole('button', { name }).click()

  for (const javaScriptEnabled of [true, false])
    it(`logs in and out, ${javaScriptEnabled ? 'with' : 'without'} scripts`, async () => {
      const { page, context, wrong } = await opened('/admin/account', { javaScriptEnabled })
      assert.equal(new URL(page.url()).pathname, '/admin/login', 'an anonymous user is asked to log in')
      await logIn(page)
      await page.getByRole('link', { name: 'Your account, ann' }).waitFor()
      assert.equal(new URL(page.url()).pathname, '/admin/account', 'the user arrives at the requested page')
      const [cookie] = await context.cookies()
      assert.deepEqual([cookie?.httpOnly, cookie?.sameSite], [true, 'Lax'])
      await press(page, 'Log out')
      await page.getByRole('heading', { name: 'Log in' }).waitFor()
      assert.deepEqual(await context.cookies(), [])
      assert.deepEqual(wrong, [])
      await context.close()
    })

  it('shows the error when a log-in fails', async () => {
    const { page, context } = await opened('/admin/login')
    await logIn(page, 'not the password')
    await page.getByRole('alert').getByText('User name or password is wrong').waitFor()
    assert.equal(await page.getByLabel('User name').inputValue(), 'ann')
    assert.deepEqual(await context.cookies(), [])
    await context.close()
  })

  it('ignores requests from a page of another origin', async () => {
    const { page, context } = await opened('/admin/login')
    await logIn(page)
    await page.getByRole('link', { name: 'Your account, ann' }).waitFor()
    // The same machine under another name is another site, so the browser sends no cookie with a form from there.
    const evil = await context.newPage()
    const target = `${fleet.primaryUrl}/admin/logout`
    await evil.route('http://evil.test/', (route) =>
      route.fulfill({
        contentType: 'text/html',
        body: `<form method="post" action="${target}"><input name="csrf" value="guess"></form>`,
      }),
    )
    await evil.goto('http://evil.test/')
    const [answer] = await Promise.all([evil.waitForResponse(target), evil.evaluate('document.forms[0].submit()')])
    assert.equal(answer.status(), 403)
    await page.reload()
    await page.getByRole('link', { name: 'Your account, ann' }).waitFor()
    await context.close()
  })

  it('sets up an authenticator, and asks for its code from then on', async () => {
    const { page, context, wrong } = await opened('/admin/login')
    await logIn(page)
    await page.getByRole('link', { name: 'Account' }).click()
    await press(page, 'Set up an authenticator')
    const key = ((await page.locator('.secret').textContent()) ?? '').replaceAll(' ', '')
    const code = (steps: number) =>
      TOTP.generate({ secret: Secret.fromBase32(key), timestamp: Date.now() + steps * 30_000 })
    await page.getByLabel('Code').fill(code(0))
    await press(page, 'Turn on')
    assert.equal(((await page.locator('pre').textContent()) ?? '').trim().split('\n').length, 10)
    await press(page, 'Log out')
    await logIn(page)
    await page.getByLabel('Code').fill('000000')
    await press(page, 'Continue')
    await page.getByRole('alert').getByText('The code is wrong').waitFor()
    await page.getByLabel('Code').fill(code(1))
    await press(page, 'Continue')
    await page.getByRole('link', { name: 'Your account, ann' }).waitFor()
    assert.deepEqual(
      wrong.filter((text) => !text.includes('403')),
      [],
    )
    await context.close()
  })

  it('accepts a passkey instead of the password or the code, until the passkey is removed', async () => {
    await fleet.api('POST', '/api/v1/users', { username: 'bob', password: PASSWORD })
    const baseURL = fleet.primaryUrl.replace('127.0.0.1', 'localhost')
    const { page, context, wrong } = await opened('/admin/account', { baseURL })
    const devices = await context.newCDPSession(page)
    await devices.send('WebAuthn.enable')
    const options = {
      protocol: 'ctap2',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
    } as const
    await devices.send('WebAuthn.addVirtualAuthenticator', { options })
    await logIn(page, PASSWORD, 'bob')
    await page.getByLabel('Name', { exact: true }).fill('of the <laptop>')
    await press(page, 'Add a passkey')
    await page.getByRole('heading', { name: 'Recovery codes' }).waitFor()
    await page.getByRole('link', { name: 'I have saved these codes' }).click()
    await page.getByRole('row', { name: 'of the <laptop>' }).getByText('never').waitFor()
    await press(page, 'Add a passkey')
    await page.getByRole('status').getByText('already has a passkey').waitFor()
    await press(page, 'Log out')

    await press(page, 'Log in with a passkey')
    await page.getByRole('link', { name: 'Your account, bob' }).waitFor()
    await press(page, 'Log out')
    await logIn(page, PASSWORD, 'bob')
    await page.getByRole('heading', { name: 'Second factor' }).waitFor()
    await press(page, 'Log in with a passkey')
    await page.getByRole('link', { name: 'Your account, bob' }).waitFor()

    await page.getByRole('link', { name: 'Account' }).click()
    await page.getByRole('row', { name: 'of the <laptop>' }).getByRole('button', { name: 'Remove' }).click()
    await page.getByRole('heading', { name: 'Log in' }).waitFor()
    await press(page, 'Log in with a passkey')
    await page.getByRole('alert').getByText('The passkey was not accepted').waitFor()
    await logIn(page, PASSWORD, 'bob')
    await page.getByRole('link', { name: 'Your account, bob' }).waitFor()

    await page.getByRole('link', { name: 'Account' }).click()
    await press(page, 'Add a passkey')
    await page.getByRole('link', { name: 'I have saved these codes' }).click()
    const known = (await fleet.api('GET', '/api/v1/users/bob/passkeys')) as { items: { id: string; name: string }[] }
    assert.deepEqual(
      known.items.map(({ name }) => name),
      ['passkey'],
    )
    await fleet.api('DELETE', `/api/v1/users/bob/passkeys/${known.items[0]?.id}`)
    await page.reload()
    assert.equal(await page.getByRole('row', { name: 'never' }).count(), 0)
    assert.deepEqual(
      wrong.filter((text) => !text.includes('403')),
      [],
    )
    await context.close()
    const { items } = (await fleet.api('GET', '/api/v1/admin/audit?limit=50')) as { items: Record<string, unknown>[] }
    const told = items.map(({ action, username, outcome }) => `${action} ${username} ${outcome}`)
    for (const line of ['passkey.add bob ok', 'passkey.remove bob ok', 'console.login anonymous passkey_refused'])
      assert.ok(told.includes(line), line)
  })

  it('offers no passkeys at an IP address, where browsers do not support them', async () => {
    const { page, context } = await opened('/admin/login')
    assert.equal(await page.getByRole('button', { name: 'Log in with a passkey' }).isVisible(), false)
    await context.close()
  })
})
