/**
 * What a developer does in the browser, as a program, since that browser has to run in the office's network:
 *
 *     office-browser.js PROXY line                   prints the line that installs the small client
 *     office-browser.js PROXY approve SUBJECT CODE   logs in with OpenID Connect, approves the code, and prints the question
 */
import type { Page } from 'playwright-core'
import { newVisitor, openBrowser } from './chromium.js'

const CONSOLE = 'https://primary.example'

async function installLine(page: Page): Promise<string | null> {
  await page.goto(CONSOLE)
  await page.getByRole('link', { name: 'Command line' }).last().click()
  return page.locator('pre', { hasText: 'node -e' }).first().textContent()
}

async function approve(page: Page, subject: string, code: string): Promise<string | null> {
  await page.goto(`${CONSOLE}/admin/connect`)
  await page.getByRole('link', { name: 'Log in with Corp' }).click()
  await page.locator('input[name=subject]').fill(subject)
  await page.getByRole('button', { name: 'Log in' }).click()
  await page.getByLabel('Code').fill(code)
  await page.getByRole('button', { name: 'Continue' }).click()
  const button = page.getByRole('button', { name: 'Approve' })
  await button.waitFor()
  const question = await page.locator('main').textContent()
  await button.click()
  await page.getByText('The machine is approved').waitFor()
  return question
}

const [address = '', task, subject = '', code = ''] = process.argv.slice(2)
const { origin: server, username, password } = new URL(address)
const browser = await openBrowser()
try {
  // Chromium has a store of authorities of its own. The identity provider is on the loopback address of the proxy's machine.
  const visitor = await newVisitor(browser, {
    proxy: { server, username, password, bypass: '<-loopback>' },
    ignoreHTTPSErrors: true,
  })
  visitor.setDefaultTimeout(120_000)
  const page = await visitor.newPage()
  console.log(await (task === 'line' ? installLine(page) : approve(page, subject, code)))
} finally {
  await browser.close()
}
