/** Chromium for tests of pages. Its deadlines tell only a hang, on the slowest machine too. */
import assert from 'node:assert/strict'
import {
  type Browser,
  type BrowserContext,
  type BrowserContextOptions,
  chromium,
  type Locator,
  type Page,
} from 'playwright-core'
import { program } from './client.js'

const HEADLESS_SHELL = program('chromium-headless-shell')
/** The shell is the same engine without the windows of a browser, and needs less processor time. */
export const CHROMIUM = HEADLESS_SHELL.command ? HEADLESS_SHELL : program('chromium')
const DEADLINE_MS = 600_000

export async function openBrowser(): Promise<Browser> {
  const [executablePath] = CHROMIUM.command ?? assert.fail('chromium is not installed; .ci/install installs it')
  const args = ['--no-sandbox', '--disable-gpu']
  return chromium.launch({ executablePath, args, timeout: DEADLINE_MS })
}

/** A visitor of their own: nothing is shared with others but the process. */
export async function newVisitor(browser: Browser, options: BrowserContextOptions = {}): Promise<BrowserContext> {
  const context = await browser.newContext(options)
  context.setDefaultTimeout(DEADLINE_MS)
  return context
}

/** A new visitor does this. Fails if the page contains something that its own policy refuses. */
export async function visit(browser: Browser, work: (page: Page) => Promise<void>): Promise<void> {
  const context = await newVisitor(browser)
  const page = await context.newPage()
  const refused: string[] = []
  page.on('console', (message) => {
    if (message.type() === 'error' && /Content Security Policy|Refused/.test(message.text()))
      refused.push(message.text())
  })
  try {
    await work(page)
    assert.deepEqual(refused, [])
  } finally {
    await context.close()
  }
}

/**
 * Waits until the page with this element is complete and reacts to input. A click returns as soon as the next page begins to arrive, and htmx
 * starts in a timer, which may fire after the load event. The visitor must have scripts.
 */
export async function whenLive(element: Locator): Promise<void> {
  await element.waitFor({ state: 'attached' })
  await element.page().waitForLoadState()
  await element.page().evaluate('new Promise((resolve) => setTimeout(resolve))')
}
