/**
 * A user logs in with a directory password in a real browser. An administrator tests the directory and compares the accounts, and then the
 * directory stops.
 */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { cairn } from '../deploy/scripted.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'
import { keepSecrets } from '../support/heard.js'
import { dnOf, GROUPS, READER, SLAPD, settingsFor, type TestSlapd, testSlapd } from '../support/slapd.js'
import { CHROMIUM, openBrowser, visit } from './chromium.js'
import { missing } from './client.js'

const PASSWORD = 'correct horse'
const SKIP = missing(SLAPD).skip ? missing(SLAPD) : missing(CHROMIUM)

describe('log-in with the password of a directory', SKIP, () => {
  let fleet: TestFleet
  let corp: TestSlapd
  let browser: Browser
  before(async () => {
    keepSecrets({ password: PASSWORD, ...READER })
    corp = await testSlapd({
      people: ['ann', 'bob'].map((uid) => ({ uid, password: PASSWORD, more: [`mail: ${uid}@corp.test`] })),
      groups: { 'cn=dev': [dnOf('ann'), dnOf('bob')], 'cn=all': [`cn=dev,${GROUPS}`] },
    })
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    browser = await openBrowser()
  })
  after(async () => {
    await browser?.close()
    await fleet?.close()
    await corp?.close()
  })

  const run = (...args: string[]) => {
    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') }
    return cairn(args, { folder: fleet.dir, environment })
  }
  /** What somebody sees after logging in with this password. */
  const logIn = (user: string, password: string, work: (page: Page) => Promise<void>) =>
    visit(browser, async (page) => {
      await page.goto(`${fleet.primaryUrl}/admin/login?next=/admin/account`)
      await page.locator('input[name=username]').fill(user)
      await page.locator('input[name=password]').fill(password)
      await page.getByRole('button', { name: 'Log in' }).click()
      await work(page)
    })
  const alert = (page: Page) => page.getByRole('alert').textContent()
  const asBob = (url: string) =>
    fetch(`${url}/api/v1/auth/me`, { headers: { authorization: `Basic ${btoa(`bob:${PASSWORD}`)}` } })

  it('the directory is set up from a file, if it works', async () => {
    const settings = { ...settingsFor(corp), group_base: GROUPS }
    const file = join(fleet.dir, 'corp.json')
    await writeFile(file, JSON.stringify({ ...settings, bind_password: 'wrong' }))
    const refused = await run('provider', 'add', 'corp', '--kind', 'ldap', '--settings', file)
    assert.match(refused.err, /refuses cn=reader/)
    await writeFile(file, JSON.stringify(settings))
    assert.equal((await run('provider', 'add', 'corp', '--kind', 'ldap', '--settings', file)).code, 0)
    assert.equal((await run('provider', 'show', 'corp')).out.includes(READER.bind_password), false)
    const { out } = await run('provider', 'test', 'corp', '--user', 'ann')
    assert.match(out, /ann@corp\.test/)
    assert.match((await run('provider', 'test', 'corp', '--user', 'nobody')).err, /No user named nobody was found/)
  })

  it('the user arrives at the requested page, with the groups of the directory', async () => {
    await logIn('ann', PASSWORD, async (page) => {
      await page.waitForURL(`${fleet.primaryUrl}/admin/account`)
      assert.match((await page.textContent('body')) ?? '', /ann/)
    })
    const { groups } = (await fleet.api('GET', '/api/v1/users/ann')) as { groups: string[] }
    assert.deepEqual(groups, ['all', 'dev'])
  })

  it('a refused log-in gives the same message for all users', async () => {
    const words: (string | null)[] = []
    for (const [user, password] of [
      ['ann', 'wrong'],
      ['nobody', PASSWORD],
      ['*', PASSWORD],
    ] as const)
      await logIn(user, password, async (page) => void words.push(await alert(page)))
    assert.deepEqual(words, Array(3).fill('User name or password is wrong.'))
  })

  it('the session ends at once, also at a node, when the user is removed from the directory', async () => {
    await logIn('bob', PASSWORD, async (page) => {
      await page.waitForURL(`${fleet.primaryUrl}/admin/account`)
      const node = fleet.nodeUrls[0] ?? ''
      await fleet.settled()
      assert.deepEqual([(await asBob(fleet.primaryUrl)).status, (await asBob(node)).status], [200, 200])
      await corp.change((root) => root.del(dnOf('bob')))
      const { out } = await run('provider', 'sync', 'corp')
      assert.equal(out, 'deactivated bob\nCompared 2 accounts\n')
      await page.reload()
      await page.waitForURL(`${fleet.primaryUrl}/admin/login**`)
      assert.equal((await asBob(fleet.primaryUrl)).status, 401)
    })
  })

  it('local accounts still work when the directory is down', async () => {
    await corp.kill()
    await logIn('ann', PASSWORD, async (page) => assert.match((await alert(page)) ?? '', /is unavailable/))
    await logIn('admin', ADMIN_PASSWORD, (page) => page.waitForURL(`${fleet.primaryUrl}/admin/account`))
    assert.match((await run('provider', 'test', 'corp')).err, /refuses connections/)
    await corp.start()
  })
})
