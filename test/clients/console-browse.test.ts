/** Finding, understanding and installing packages with a browser, at the primary and at a node that has lost it. */
import assert from 'node:assert/strict'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import type { Browser, Locator } from 'playwright-core'
import { type TestFleet, testFleet, until, untilDespiteErrors } from '../support/fleet.js'
import { packed, publishDocument } from '../support/npm-package.js'
import { tgz } from '../support/tar-writer.js'
import { CHROMIUM, newVisitor, openBrowser, visit, whenLive } from './chromium.js'
import { fails, missing, newHome, program, succeeds } from './client.js'
import { cutOff } from './nodes.js'

const SHELL = program('sh')
const README = `# leaf <img src=x onerror="document.title='broken in'">
<script>document.title = 'broken in'</script>
<div hx-get="/admin/jobs" hx-trigger="load" id="content">text of a div</div>

[a link](https://example.test/leaf) [a trap](javascript:document.title='broken in')
![a badge](https://example.test/badge.svg)
[a guide](./docs/README.md#use) [outside](../../etc/passwd) ![a picture](/docs/none.png) [a part](#use)
`

describe('browsing packages', missing(CHROMIUM), () => {
  let fleet: TestFleet
  let browser: Browser

  const put = async (path: string, body: string | Uint8Array, type = 'application/octet-stream') => {
    const headers = { authorization: fleet.admin, 'content-type': type }
    const reply = await fetch(`${fleet.primaryUrl}/repository/${path}`, { method: 'PUT', headers, body })
    assert.equal(reply.status, 201, await reply.text())
  }
  before(async () => {
    browser = await openBrowser()
    fleet = await testFleet({ nodes: 1 })
    const api = '/api/v1/repositories'
    await fleet.api('POST', api, { key: 'packages', format: 'npm', is_public: true })
    await fleet.api('POST', api, { key: 'files', format: 'generic', is_public: true })
    await fleet.api('POST', api, { key: 'plans', format: 'generic' })
    for (const version of ['0.9.0', '1.0.0']) {
      const manifest = { name: 'leaf', version, description: 'A <b>leaf</b>', license: 'MIT' }
      const tarball = packed(manifest, [{ name: 'package/docs/README.md', content: README }])
      const document = publishDocument(manifest, {
        tarball,
        edit: ({ versions }) => Object.assign(versions[version] ?? {}, { readme: README }),
      })
      await put('packages/leaf', JSON.stringify(document), 'application/json')
    }
    for (const [version, range, fourth] of [
      ['1.0.0', '^0.9.0', '<b>4</b>'],
      ['1.1.0', '^1.0.0', '<i>four</i>'],
    ] as const) {
      const bush = { name: 'bush', version, dependencies: { leaf: range } }
      const tarball = packed(bush, [{ name: 'package/main.js', content: `1\n2\n3\n${fourth}\n5\n` }])
      await put('packages/bush', JSON.stringify(publishDocument(bush, { tarball })), 'application/json')
    }
    const tree = { name: '@acme/tree', version: '2.0.0', dependencies: { leaf: '^1.0.0' } }
    await put('packages/@acme%2ftree', JSON.stringify(publishDocument(tree)), 'application/json')
    await fleet.api('PATCH', `${api}/packages`, { blocked: [{ name: 'leaf', versions: '<1.0.0', reason: 'it falls' }] })
    const lines = Array.from({ length: 1500 }, (_, i) => `line ${i + 1}`).join('\n')
    await put('files/docs/deep/notes.txt', lines)
    await put('files/docs/app.tgz', tgz([{ name: 'app/main.c', content: 'int main() {}\n' }]))
    await put('plans/secret.txt', 'a plan')
    // Lists, searches and dependents come from the catalogue of each machine, which follows a publish a little later.
    await fleet.settled()
    for (const url of [fleet.primaryUrl, ...fleet.nodeUrls])
      for (const name of ['leaf', '@acme/tree'])
        await until(async () =>
          (await (await fetch(`${url}/api/v1/search/packages?q=${name}`)).text()).includes(`"package":"${name}"`),
        )
  })
  after(async () => {
    await browser?.close()
    await fleet?.close()
  })

  it('a package says what it is, its README stays text, and its command installs it as pasted', () =>
    visit(browser, async (page) => {
      await page.goto(`${fleet.primaryUrl}/browse/packages?sort=published&descending=true`)
      await page.getByRole('link', { name: 'leaf', exact: true }).click()
      const readme = page.getByRole('article', { name: 'README' })
      assert.match(await textOf(readme), /leaf[\s\S]*text of a div[\s\S]*a link[\s\S]*a badge/)
      assert.equal(await readme.locator('script, img, form, [id]:not([id^=readme-]), [hx-get], [onerror]').count(), 0)
      const links = await readme.locator('a').all()
      assert.deepEqual(await Promise.all(links.map((link) => link.getAttribute('href'))), [
        'https://example.test/leaf',
        'https://example.test/badge.svg',
        '/browse/packages/contents/leaf/-/leaf-1.0.0.tgz?entry=package%2Fdocs%2FREADME.md',
        '#readme-use',
      ])
      assert.match(await page.title(), /^leaf/)
      assert.match(await textOf(page.locator('.version-menu summary')), /1\.0\.0 +latest/)
      assert.equal(await textOf(page.locator('.lead')), 'A <b>leaf</b>')

      const command = await textOf(page.getByLabel('Install with npm', { exact: true }))
      const home = await newHome(fleet.dir)
      const cwd = await mkdtemp(join(fleet.dir, 'project-'))
      await writeFile(join(cwd, 'package.json'), '{"name":"project","version":"1.0.0"}')
      await succeeds(SHELL, ['-c', command], { cwd, home })
      await succeeds(SHELL, ['-c', 'test -f node_modules/leaf/package.json'], { cwd, home })

      await page.getByRole('link', { name: 'Dependencies' }).click()
      await page.getByRole('link', { name: '@acme/tree' }).click()
      await page.getByRole('link', { name: 'Dependencies' }).click()
      await page.getByRole('link', { name: 'leaf', exact: true }).click()
      await page.waitForURL('**/browse/packages/package/leaf')
    }))

  it('the client that was used last is open on other packages and on the page Connect', () =>
    visit(browser, async (page) => {
      await page.goto(`${fleet.primaryUrl}/browse/packages/package/leaf`)
      await page.getByRole('radio', { name: 'pnpm' }).check()
      await page.goto(`${fleet.primaryUrl}/browse/packages/package/bush`)
      assert.match(await textOf(page.locator('.guide:visible pre')), /^pnpm add bush@1\.1\.0 /)
      await page.goto(`${fleet.primaryUrl}/browse/packages/connect`)
      assert.match(await textOf(page.locator('.guide:visible')), /pnpm add your-package/)
      await page.goto(`${fleet.primaryUrl}/browse/packages/connect?client=Bun`)
      assert.match(await textOf(page.locator('.guide:visible')), /bun add your-package/)
    }))

  it('two versions are compared file by file and line by line', () =>
    visit(browser, async (page) => {
      await page.goto(`${fleet.primaryUrl}/browse/packages/package/bush?tab=versions`)
      for (const version of ['1.0.0', '1.1.0']) await page.getByLabel(`Choose ${version}`).check()
      await page.getByRole('button', { name: 'Compare chosen' }).click()
      await page.waitForURL('**/compare/**')
      assert.match(await textOf(page.locator('main')), /leafchanged\^0\.9\.0\^1\.0\.0/)
      await page.getByRole('link', { name: 'package/main.js' }).click()
      const lines = page.getByLabel('Changed lines')
      assert.match(await textOf(lines), /4- <b>4<\/b>\n4\+ <i>four<\/i>\n/)
      await lines.getByRole('link', { name: '4', exact: true }).first().click()
      assert.equal(await textOf(page.locator('code:target')), '4<b>4</b>\n')
    }))

  it("npm's message about a blocked version leads to a page that says which rule decides, and who can change it", () =>
    visit(browser, async (page) => {
      const home = await newHome(fleet.dir)
      const url = `${fleet.primaryUrl}/repository/packages/leaf/-/leaf-0.9.0.tgz`
      const said = await fails(
        SHELL,
        ['-c', `npm install ${url} --registry ${fleet.primaryUrl}/repository/packages/`],
        { cwd: home, home },
      )
      const [link = ''] = /http:\S+\/why\/\S+/.exec(said) ?? assert.fail(said)
      await page.goto(link)
      const text = await textOf(page.locator('main'))
      assert.match(text, /cannot get it\. leaf@0\.9\.0 is blocked in packages: it falls/)
      assert.match(text, /Decided by\s*a rule of the repository/)
      assert.match(text, /Settings last changed\s*2\d{3}-/)
      assert.match(text, /The administrators of packages/)
    }))

  it('a refused version is crossed out in the list, and leads to the reason', () =>
    visit(browser, async (page) => {
      await page.goto(`${fleet.primaryUrl}/browse/packages/package/leaf?tab=versions`)
      const refused = page.getByRole('row').filter({ has: page.locator('s') })
      assert.match(await textOf(refused), /0\.9\.0 blocked leaf@0\.9\.0 is blocked in packages: it falls/)
      await refused.getByRole('link').click()
      assert.match(await textOf(page.locator('main')), /You cannot get it\. leaf@0\.9\.0 is blocked/)
    }))

  it('folders open in place, and an archive and a text show what is in them, line by line', () =>
    visit(browser, async (page) => {
      await page.goto(`${fleet.primaryUrl}/browse/files/files`)
      await whenLive(page.getByLabel('Contents of docs/'))
      await page.getByLabel('Contents of docs/').click()
      await page.getByLabel('Contents of deep/').click()
      await page.getByRole('link', { name: 'notes.txt' }).click()
      await page.getByRole('link', { name: 'Look inside' }).click()
      await page.getByRole('link', { name: 'From line 1001' }).first().click()
      await page.getByRole('link', { name: '1200', exact: true }).click()
      await page.reload()
      assert.equal(await textOf(page.locator('code:target')), '1200line 1200\n')

      await page.goto(`${fleet.primaryUrl}/browse/files/contents/docs/app.tgz`)
      await page.getByRole('link', { name: 'app/' }).click()
      await page.getByRole('link', { name: 'main.c' }).click()
      assert.match(await textOf(page.locator('.lines')), /int main\(\) \{\}/)
    }))

  it('folders, archives and tabs are pages of their own for browsers without scripts', async () => {
    const context = await newVisitor(browser, { javaScriptEnabled: false })
    const page = await context.newPage()
    await page.goto(`${fleet.primaryUrl}/browse/files/files`)
    for (const name of ['docs/', 'deep/', 'notes.txt']) await page.getByRole('link', { name, exact: true }).click()
    const arrival = page.waitForEvent('download')
    await page.getByRole('link', { name: 'Download' }).click()
    assert.equal((await arrival).suggestedFilename(), 'notes.txt')
    await page.goto(`${fleet.primaryUrl}/browse/packages/package/leaf`)
    await page.getByRole('radio', { name: 'Bun' }).check()
    assert.match(await textOf(page.locator('.guide:visible pre')), /^bun add leaf@1\.0\.0 /)
    await context.close()
  })

  it('a node that is cut off from the primary shows public packages, and private ones after a log-in', async () => {
    const [node = ''] = fleet.nodeUrls
    const draft = { name: 'reading', scopes: ['read'] }
    const { value: token } = (await fleet.api('POST', '/api/v1/auth/tokens', draft)) as { value: string }
    const authorization = `Basic ${Buffer.from(`admin:${token}`).toString('base64')}`
    const shows = async (path: string) => (await fetch(node + path, { headers: { authorization } })).status === 200
    await untilDespiteErrors(() => shows('/browse/plans/files/secret.txt'))
    await untilDespiteErrors(() => shows('/browse/packages/package/leaf'))
    await cutOff(fleet)
    try {
      await visit(browser, async (page) => {
        await page.goto(node)
        await page.getByLabel('Search packages').fill('tree')
        await page.keyboard.press('Enter')
        await page.waitForURL(({ pathname }) => pathname === '/search')
        await page.getByRole('link', { name: '@acme/tree' }).click()
        await page.waitForURL('**/package/**')
        assert.match(await textOf(page.getByRole('status').first()), /^Node node-1\. Its records are /)
        const command = await textOf(page.getByLabel('Install with npm', { exact: true }))
        assert.ok(command.includes(`${node}/repository/packages/`), command)
        assert.equal((await page.goto(`${node}/browse/plans`))?.status(), 404)
        await page.goto(`${node}/browse/packages/compare/bush`)
        assert.match(await textOf(page.locator('main')), /leafchanged\^0\.9\.0\^1\.0\.0.*Files/s)
      })
      const context = await newVisitor(browser, { httpCredentials: { username: 'admin', password: token } })
      const page = await context.newPage()
      await page.goto(`${node}/browse/plans`)
      await page.getByRole('link', { name: 'Log in' }).click()
      await page.waitForURL(`${node}/browse/plans`)
      await page.getByRole('link', { name: 'secret.txt' }).click()
      await page.waitForURL('**/secret.txt')
      assert.match(await textOf(page.locator('header')), /admin/)
      await context.close()
    } finally {
      await fleet.startPrimary()
    }
  })
})

async function textOf(element: Locator): Promise<string> {
  // An element of a page that is still arriving may have only a part of its text.
  await element.waitFor({ state: 'attached' })
  await element.page().waitForLoadState()
  return (await element.textContent()) ?? ''
}
