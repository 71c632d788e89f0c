/** The manual as it is served: rendering, search, and the links that lead to it from the console, from refusals and from `cairn help`. */
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { CONSOLE_HELP, helpPageOf } from '../../admin/docs/console-help.js'
import { readContents, readSource } from '../../admin/docs/contents.js'
import { manualSite } from '../../admin/docs/manual-site.js'
import { renderManualPage } from '../../admin/docs/render.js'
import { searchManual } from '../../admin/docs/search.js'
import { html } from '../../admin/html.js'
import { pages } from '../../admin/pages/index.js'
import { COMMAND_PAGES, pageOfCommand, wordsOf } from '../../deploy/command-pages.js'
import { program } from '../../deploy/program.js'
import { packageRoot } from '../../deploy/root.js'
import { REFUSING } from '../../protocol/format/reason.js'
import { manualPath, REFUSAL_PAGES } from '../../protocol/runtime/manual.js'
import { cutOff } from '../clients/nodes.js'
import { cairn } from '../deploy/scripted.js'
import { type TestFleet, testFleet, untilDespiteErrors } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'

const BROWSER = { accept: 'text/html' }
const entries = async () => (await readContents()).flatMap((chapter) => chapter.entries)

describe('the contents of the manual', () => {
  it('list every page once, under its own title', async () => {
    const files = readdirSync(join(packageRoot(), 'admin/manual'), { recursive: true, encoding: 'utf8' })
    const names = files.filter((file) => file.endsWith('.md') && file !== 'README.md').map((file) => file.slice(0, -3))
    const titled = await Promise.all(names.map(async (name) => `${name} ${(await readSource(name)).split('\n')[0]}`))
    assert.deepEqual((await entries()).map(({ name, title }) => `${name} # ${title}`).sort(), titled.sort())
  })

  it('have every page and heading that the manual, the console, refusals and commands link to', async () => {
    const site = manualSite()
    const shown = new Map<string, string>()
    for (const path of [manualPath(), ...(await entries()).map(({ name }) => manualPath(name))])
      shown.set(path, html`${(await site({ path, query: '' })).content}`.text)
    const links = [
      ...[...Object.values(CONSOLE_HELP), ...Object.keys(REFUSAL_PAGES), ...Object.keys(COMMAND_PAGES)].map(manualPath),
      ...[...shown].flatMap(([path, text]) =>
        [...text.matchAll(/href="(?!https?:)([^"]*)"/g)].map(([, link = '']) => link.replace(/^#/, `${path}#`)),
      ),
    ]
    const broken = [...new Set(links)].filter((link) => {
      const [path = '', anchor] = decodeURI(link).split('#')
      return !shown.get(path)?.includes(anchor === undefined ? '' : ` id="${anchor}"`)
    })
    assert.deepEqual(broken, [])
  })

  it('have a page for every page of the console, every command and every rule', () => {
    const { commands } = program({ environment: {} } as never)
    const names = commands.flatMap((command) => [command, ...command.commands]).map((one) => wordsOf(one).join(' '))
    const faults = [
      ...pages.map(({ path }) => path).filter((path) => helpPageOf(path) === undefined),
      ...commands.filter((command) => pageOfCommand(command) === undefined).map((command) => command.name()),
      ...Object.values(COMMAND_PAGES).flatMap((listed) => listed.filter((name) => !names.includes(name))),
      ...REFUSING.filter((rule) => !Object.values(REFUSAL_PAGES).flat().includes(rule)),
    ]
    assert.deepEqual(faults, [])
  })

  it('name each command on the page that its help links to', async () => {
    const unnamed: string[] = []
    for (const [page, names] of Object.entries(COMMAND_PAGES)) {
      const text = (await readSource(page)).replace(/\s+/g, ' ')
      unnamed.push(...names.filter((name) => !text.includes(`cairn ${name}`)).map((name) => `${page}: ${name}`))
    }
    assert.deepEqual(unnamed, [])
  })
})

describe('a page of the manual', () => {
  const rendered = (source: string) => renderManualPage('clients/npm', source).body.text

  it('has the anchors that GitHub gives its headings', () => {
    const text = rendered('# A\n## Tell me when …\n## `--data` & CAIRN_PORT\n## Limits\n## Limits')
    const anchors = [...text.matchAll(/id="([^"]*)"/g)].map(([, anchor]) => anchor)
    assert.deepEqual(anchors, ['a', 'tell-me-when-', '--data--cairn_port', 'limits', 'limits-1'])
  })

  it('links to other pages by their addresses', () => {
    const text = rendered('[a](go.md) [b](../nodes/leases.md#limits) [c](../README.md) [d](https://a.example/b.md)')
    const links = [...text.matchAll(/href="([^"]*)"/g)].map(([, link]) => link)
    assert.deepEqual(links, ['/docs/clients/go', '/docs/nodes/leases#limits', '/docs', 'https://a.example/b.md'])
  })

  it('colours code, hides comments, and shows other HTML as text', () => {
    assert.match(rendered('```js\nconst a = 1\n```'), /<span class="k">const<\/span>/)
    assert.equal(rendered('<!-- client -->\n\nUse <name>'), '<p>Use &#60;name&#62;</p>\n')
  })
})

describe('the search of the manual', () => {
  const sources = {
    Rules: '# Rules\nSet `--minimum-age 3`. A backup has the rules.\n## Policies\nThe minimum is one day.',
    Restore: '# Restore\nStart again.\n## Old backups\nSet `CAIRN_PORT` to <b> first.',
    Backup: '# Backup\nCopy everything.',
  }
  const manual = Object.entries(sources).map(([title, text]) => ({ name: title, title, ...renderManualPage('', text) }))
  const found = (query: string) =>
    searchManual(manual, query).map(({ page, section }) => `${page.name}#${section.anchor}`)

  it('ranks titles above headings, and headings above text, whatever the ending of the word', () => {
    for (const query of ['backup', 'Backups', 'how do I backup?'])
      assert.deepEqual(found(query), ['Backup#', 'Restore#old-backups', 'Rules#'])
    assert.deepEqual(found('policy'), ['Rules#policies'])
  })

  it('finds flags and variables as they are written, and prefers sections with all terms', () => {
    assert.deepEqual(found('--minimum-age'), ['Rules#'])
    assert.deepEqual(found('CAIRN_PORT backup'), ['Restore#old-backups'])
    for (const query of ['ackup', '.*', '']) assert.deepEqual(found(query), [])
  })

  it('ranks terms that follow each other above more matches that lie apart', () => {
    const texts = { Apart: 'Join a group. A token is a token, like any token.', Together: 'Create join tokens.' }
    const both = Object.entries(texts).map(([name, text]) => ({
      name,
      title: name,
      ...renderManualPage('', `# A\n${text}`),
    }))
    assert.equal(searchManual(both, 'join token')[0]?.page.name, 'Together')
  })

  it('ignores what follows the first terms of a query', () => {
    assert.deepEqual(found('q1 q2 q3 q4 q5 q6 q7 q8 backup'), [])
  })

  it('marks the match in a snippet that stays text', () => {
    assert.equal(
      searchManual(manual, 'cairn_port')[0]?.snippet.text,
      'Set <mark>CAIRN_PORT</mark> to &#60;b&#62; first. ',
    )
  })
})

describe('the manual of a fleet without anonymous access', () => {
  let fleet: TestFleet
  let servers: string[]
  const get = async (url: string, headers: Record<string, string> = BROWSER) => {
    const reply = await fetch(url, { headers })
    return { status: reply.status, url: reply.url, text: await reply.text() }
  }
  const put = (path: string, body: string) =>
    fetch(fleet.primaryUrl + path, {
      method: 'PUT',
      body,
      headers: { authorization: fleet.admin, 'content-type': 'application/json' },
    })
  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { anonymous: false }, node: { anonymous: false } })
    servers = [fleet.primaryUrl, ...fleet.nodeUrls]
    await fleet.api('POST', '/api/v1/repositories', { key: 'web', format: 'npm' })
  })
  after(() => fleet.close())

  it('the manual is shown without a log-in, and says nothing about the registry', async () => {
    for (const server of servers)
      for (const path of ['/docs', '/docs/clients/npm', '/docs?q=backup']) {
        const { status, text } = await get(server + path)
        assert.equal(status, 200)
        assert.doesNotMatch(text, /\/browse\/web|Its records are/)
      }
  })

  it('a link that ends with the punctuation of a client’s sentence leads to its page', async () => {
    for (const end of [';', ').']) {
      const reply = await fetch(`${fleet.primaryUrl}/docs/protection/rules${end}`, { redirect: 'manual' })
      await reply.body?.cancel()
      assert.deepEqual([reply.status, reply.headers.get('location')], [302, '/docs/protection/rules'])
    }
  })

  it('/docs has only the listed pages, and suggests others for an unknown one', async () => {
    for (const path of ['README', '..%2F..%2FREADME', 'clients/..%2FREADME.md'])
      assert.equal((await get(`${fleet.primaryUrl}/docs/${path}`)).status, 404)
    const { status, text } = await get(`${fleet.primaryUrl}/docs/old/webhooks`)
    assert.equal(status, 404)
    assert.match(text, /class="hits"><li><a href="\/docs\/operating\/webhooks"/)
    assert.equal((await get(`${fleet.primaryUrl}/docs/clients/npm.md`)).url, `${fleet.primaryUrl}/docs/clients/npm`)
  })

  it('the pages of the console link to the manual', async () => {
    const { text } = await get(`${fleet.primaryUrl}/admin/login`)
    assert.match(text, /<a href="\/docs">Manual<\/a>/)
    assert.match(text, /class="help" href="\/docs\/people\/logging-in"/)
  })

  it('the refusal that a package client prints links to the manual', async () => {
    const publish = (readme: string) =>
      put('/repository/web/gate', JSON.stringify(publishDocument({ name: 'gate', version: '1.0.0', readme })))
    await publish('first')
    const reply = await publish('second')
    const sentence = `You cannot publish over the previously published versions: 1.0.0. See ${fleet.primaryUrl}/docs/repositories/repositories`
    assert.deepEqual(await reply.json(), { error: sentence, code: 'version_taken' })
    assert.equal(reply.statusText, sentence)
  })

  it('a problem document links to the manual, and `cairn` prints the link', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'small', format: 'generic', quota_bytes: 1 })
    const link = `${fleet.primaryUrl}/docs/repositories/quotas`
    const reply = await put('/repository/small/a.txt', 'too long')
    const { detail, documentation_url } = (await reply.json()) as Record<string, string>
    assert.equal(documentation_url, link)
    assert.equal(reply.statusText, `${detail}. See ${link}`)
    const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.replace('Bearer ', '') }
    const file = join(packageRoot(), 'LICENSE')
    const { err } = await cairn(['put', file, 'small/a.txt'], { folder: fleet.dir, environment })
    assert.ok(err.endsWith(`\nSee ${link}\n`), err)
  })

  it('the help of a command links to the manual at the configured registry', async () => {
    const scene = { folder: fleet.dir, environment: { CAIRN_URL: 'https://cairn.example' } }
    const lastLine = async (...args: string[]) => (await cairn(args, scene)).out.trimEnd().split('\n').at(-1)
    assert.equal(await lastLine('help'), 'Manual: https://cairn.example/docs')
    assert.equal(await lastLine('help', 'backup', 'list'), 'Manual: https://cairn.example/docs/operating/backup')
    assert.equal(await lastLine('backup', 'restore', '-h'), 'Manual: https://cairn.example/docs/operating/restore')
  })

  it('leaves /docs to a repository at the root of the host, unless that refuses a browser', async () => {
    await fleet.api('POST', '/api/v1/repositories', { key: 'site', format: 'generic', hosts: ['*'] })
    assert.equal((await put('/docs/clients/go', 'mine')).status, 201)
    const admin = { authorization: fleet.admin }
    const at = (path: string, headers: Record<string, string>) => get(fleet.primaryUrl + path, headers)
    assert.equal((await at('/docs/clients/go', { ...admin, ...BROWSER })).text, 'mine')
    assert.equal((await at('/docs/clients/npm', admin)).status, 404)
    assert.equal((await at('/docs/private.html', BROWSER)).status, 401)
    assert.match((await at('/docs/clients/npm', BROWSER)).text, /<h1 id="npm">/)
    await fleet.api('DELETE', '/api/v1/repositories/site')
    for (const server of servers) await untilDespiteErrors(async () => (await get(`${server}/docs`, {})).status === 200)
  })

  it('the manual is shown by a node that is cut off, also with credentials that it cannot check', async () => {
    await cutOff(fleet)
    const headers = { authorization: `Basic ${btoa('somebody:unknown')}` }
    assert.match((await get(`${fleet.nodeUrls[0]}/docs/nodes/leases`, headers)).text, /<h1 id="leases">/)
  })
})
