/** A user signs on in a real browser at a real SAML identity provider. A log-out on either side ends the session on the other. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import type { Browser, Page } from 'playwright-core'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { type TestSamlProvider, testSamlProvider } from '../support/saml-provider.js'
import { CHROMIUM, openBrowser, visit } from './chromium.js'
import { missing } from './client.js'

describe('signing on with SAML in a browser', missing(CHROMIUM), () => {
  let fleet: TestFleet
  let corp: TestSamlProvider
  let browser: Browser
  before(async () => {
    fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'] } })
    corp = await testSamlProvider(fleet.primaryUrl)
    await fleet.api('POST', '/api/v1/identity-providers', {
      key: 'corp',
      kind: 'saml',
      title: 'Corp',
      settings: { issuer: corp.issuer, metadata_url: `${corp.url}/metadata`, allow_http: true },
    })
    const metadata = await (await fetch(`${fleet.primaryUrl}/admin/login/corp/metadata`)).text()
    const [, certificate = ''] = /use="signing".*?X509Certificate>([^<]+)</s.exec(metadata) ?? []
    corp.trust(certificate.replace(/\s/g, ''))
    browser = await openBrowser()
  })
  after(async () => {
    await browser?.close()
    await fleet.close()
    await corp.close()
  })

  const signOn = async (page: Page, nameId: string) => {
    await page.goto(`${fleet.primaryUrl}/admin/login?next=/admin/account`)
    await page.getByRole('link', { name: 'Log in with Corp' }).click()
    await page.locator('input[name=nameId]').fill(nameId)
    await page.getByRole('button', { name: 'Log in' }).click()
    await page.waitForURL(`${fleet.primaryUrl}/admin/account`)
  }

  it('the user arrives at the requested page, with the name and groups from the provider', async () => {
    corp.people.set('s-ann', { uid: 'ann', mail: 'ann@corp.test', groups: ['dev', 'ops'] })
    await visit(browser, async (page) => {
      await signOn(page, 's-ann')
      assert.match((await page.textContent('body')) ?? '', /ann/)
    })
    const user = (await fleet.api('GET', '/api/v1/users/ann')) as { email: string; groups: string[] }
    assert.deepEqual([user.email, user.groups], ['ann@corp.test', ['dev', 'ops']])
  })

  it('a log-out here also logs out at the provider', async () => {
    corp.people.set('s-bob', { uid: 'bob' })
    await visit(browser, async (page) => {
      await signOn(page, 's-bob')
      assert.equal(corp.isLoggedIn('s-bob'), true)
      const atProvider = page.waitForRequest((request) => request.url().startsWith(`${corp.url}/slo?SAMLRequest=`))
      await page
        .getByRole('button', { name: /log out/i })
        .first()
        .click()
      await atProvider
      await until(async () => !corp.isLoggedIn('s-bob'))
      await page.waitForURL(`${fleet.primaryUrl}/admin/login`)
    })
    assert.equal(corp.isLoggedIn('s-bob'), false)
  })

  for (const by of ['address', 'form'])
    it(`the session ends when the provider reports a log-out by ${by}`, async () => {
      corp.people.set('s-cal', { uid: 'cal' })
      await visit(browser, async (page) => {
        await signOn(page, 's-cal')
        await page.goto(`${corp.url}/slo?by=${by}`)
        await page.getByText('done').waitFor()
        assert.equal(corp.isLoggedIn('s-cal'), false)
        await page.goto(`${fleet.primaryUrl}/admin/account`)
        await page.waitForURL(`${fleet.primaryUrl}/admin/login**`)
      })
    })
})
