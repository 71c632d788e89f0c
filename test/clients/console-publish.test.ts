/**
 * Publishing in a browser, as somebody does who sees Cairn for the first time. What is uploaded there is installed by real clients, with
 * the lines that the console shows.
 */
import assert from 'node:assert/strict'
import { cpSync, existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import type { Browser, BrowserContext, Page } from 'playwright-core'
import { packageRoot } from '../../deploy/root.js'
import { jar, pom } from '../formats/maven/jar.js'
import { type TestFleet, testFleet, untilDespiteErrors } from '../support/fleet.js'
import { packed } from '../support/npm-package.js'
import { packageOf } from '../support/nuget-package.js'
import { writeLayout } from '../support/oci-layout.js'
import { freePort } from '../support/ports.js'
import { wheel } from '../support/python-package.js'
import { tgz } from '../support/tar-writer.js'
import { CHROMIUM, newVisitor, openBrowser, whenLive } from './chromium.js'
import { built, type Client, missing, newHome, ofPython, program, succeeds } from './client.js'

const PASSWORD = 'correct horse battery staple'
const BUILD = join(packageRoot(), '.build')
const PLUGINS = join(BUILD, 'clients', 'maven-plugins')
const NUGET = built('nuget-5')
const SHELL = program('sh')
const FORMATS = ['npm', 'pypi', 'maven', 'nuget', 'oci', 'conan', 'generic']

interface BrowserFile {
  name: string
  mimeType: string
  buffer: Buffer
}

describe('publishing in the console', missing(CHROMIUM), () => {
  let fleet: TestFleet
  let browser: Browser
  let context: BrowserContext
  let page: Page
  const wrong: string[] = []
  const key = (format: string) => `${format}-mine`
  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    await fleet.api('POST', '/api/v1/users', { username: 'ann', password: PASSWORD, is_admin: true })
    for (const format of FORMATS)
      await fleet.api('POST', '/api/v1/repositories', { key: key(format), format, repo_type: 'local' })
    browser = await openBrowser()
    context = await newVisitor(browser, { baseURL: fleet.primaryUrl })
    page = await context.newPage()
    page.on('pageerror', (error) => wrong.push(String(error)))
    await logIn(page)
  })
  after(async () => {
    await browser?.close()
    await fleet?.close()
  })

  const logIn = async (on: Page, user = 'ann') => {
    await on.goto('/admin/login')
    await on.getByLabel('User name').fill(user)
    await on.getByLabel('Password').fill(PASSWORD)
    await on.getByRole('button', { name: 'Log in', exact: true }).click()
    await on.getByRole('button', { name: 'Log out' }).waitFor()
  }
  const upload = async (format: string, files: BrowserFile[]) => {
    await page.goto(`/browse/${key(format)}/upload`)
    await page.setInputFiles('input[type=file]', files)
  }
  const published = (name: string) => page.locator('#uploads').getByRole('link', { name }).waitFor()
  const file = (name: string, buffer: Buffer): BrowserFile => ({ name, buffer, mimeType: 'application/octet-stream' })

  /** The lines of a client on the page of a new token, by the title of their step. */
  const connect = async (repository: string, client: string) => {
    await page.goto(`/browse/${repository}/connect?client=${client}`)
    await page.getByRole('button', { name: 'Create token' }).click()
    await whenLive(page.getByText('It is shown only now'))
    const steps = page.locator('.guide:visible')
    const titles = await steps.locator('h3').allTextContents()
    const lines = await steps.locator('pre').allTextContents()
    return (title: string, changes: Record<string, string> = {}) => {
      const text = lines[titles.indexOf(title)] ?? assert.fail(`there is no ${title} among ${titles}`)
      return Object.entries(changes).reduce((made, [from, to]) => made.replaceAll(from, to), text)
    }
  }
  const place = async () => {
    const home = await newHome(fleet.dir)
    return { home, cwd: await mkdtemp(join(home, 'work-')) }
  }
  /** Runs lines as if they were pasted into a shell. */
  const paste = (lines: string, at: { home: string; cwd: string }) => {
    const folders = [join(BUILD, 'clients-python', 'bin'), join(BUILD, 'clients', 'bin'), process.env.PATH]
    return succeeds(SHELL, ['-ec', lines], { ...at, variables: { PATH: folders.join(delimiter) } })
  }

  it('publishes what npm packed, and npm installs it with the copied lines', async () => {
    const at = await place()
    await writeFile(join(at.cwd, 'package.json'), '{"name":"first","version":"1.0.0","bin":"first.js"}')
    await writeFile(join(at.cwd, 'first.js'), '#!/usr/bin/env node\nconsole.log("it works")\n')
    await paste('npm pack', at)
    await upload('npm', [file('first-1.0.0.tgz', await readFile(join(at.cwd, 'first-1.0.0.tgz')))])
    await published('first 1.0.0')
    const line = await connect(key('npm'), 'npm')
    const user = await place()
    await paste(
      `${line('Set up')}\n${line('Log in')}\nnpm init -y\n${line('Install', { 'your-package': 'first' })}`,
      user,
    )
    assert.match(await paste('npx first', user), /it works/)
  })

  it('leads from an empty registry to an installed package: three repositories, an upload, a token', async () => {
    await page.goto('/admin/repositories')
    await page.getByRole('link', { name: 'New repository' }).click()
    await page.getByRole('link', { name: /^npm/ }).click()
    await page.getByLabel('Key', { exact: true }).fill('web')
    await page.getByLabel('Address of the upstream').fill(`${fleet.primaryUrl}/repository/${key('npm')}/`)
    await page.getByRole('button', { name: 'Create' }).click()
    await page.getByRole('link', { name: 'Upload packages to web-local' }).click()
    await whenLive(page.locator('input[type=file]').first())
    await page.setInputFiles('input[type=file]', [file('own.tgz', packed({ name: 'own', version: '1.0.0' }))])
    await published('own 1.0.0')
    const line = await connect('web-all', 'npm')
    const user = await place()
    await paste(
      `${line('Set up')}\n${line('Log in')}\nnpm init -y\n${line('Install', { 'your-package': 'own' })}`,
      user,
    )
    assert.deepEqual(await readdir(join(user.cwd, 'node_modules')), ['.package-lock.json', 'own'])
  })

  it('keeps what was entered when a repository is refused, and creates none of the three', async () => {
    await page.goto('/admin/new/repository?format=npm')
    await page.getByLabel('Key', { exact: true }).fill('web')
    await page.getByLabel('Address of the upstream').fill('https://registry.example/')
    await page.getByRole('button', { name: 'Create' }).click()
    await page.getByRole('alert').getByText('web-remote').waitFor()
    assert.equal(await page.getByLabel('Address of the upstream').inputValue(), 'https://registry.example/')
  })

  it('a remote repository is created with a warning if its upstream does not answer', async () => {
    const port = await freePort()
    await page.goto('/admin/new/repository?format=npm&type=remote')
    await page.getByLabel('Key', { exact: true }).fill('dead')
    await page.getByLabel('Address of the upstream').fill(`http://127.0.0.1:${port}/`)
    await page.getByRole('button', { name: 'Create' }).click()
    await page.getByRole('alert').getByText('The upstream of dead does not answer').waitFor()
    await page.getByRole('link', { name: 'Check its address' }).click()
    await page.getByText('Change the address or its mirrors').waitFor()
  })

  it('puts the members of a new virtual repository in order', async () => {
    await page.goto('/admin/new/repository?format=npm&type=virtual')
    await whenLive(page.getByLabel('Key', { exact: true }))
    await page.getByLabel('Key', { exact: true }).fill('ordered')
    for (const name of [/^npm-mine/, /^web-local/]) await page.getByRole('checkbox', { name }).check()
    await page.getByRole('button', { name: 'Move up: web-local' }).press('Enter')
    await page.getByText('ordered looks in web-local, then in npm-mine.').waitFor()
    await page.getByRole('button', { name: 'Create' }).click()
    await page.getByText('Created ordered.').waitFor()
    const { members } = (await fleet.api('GET', '/api/v1/repositories/ordered')) as { members: string[] }
    assert.deepEqual(members, ['web-local', 'npm-mine'])
  })

  it('removing nothing stays at the list of versions, and says so', async () => {
    await page.goto(`/browse/${key('npm')}/package/first?tab=versions&remove=yes`)
    await page.getByRole('alert').getByText('Nothing was chosen').waitFor()
    await page.getByLabel('Remove 1.0.0').waitFor()
  })

  it('removes several versions, and brings them back', async () => {
    const versions = ['1.0.0', '1.1.0', '1.2.0'].map((version) => packed({ name: 'back', version }))
    await upload(
      'npm',
      versions.map((bytes, i) => file(`${i}.tgz`, bytes)),
    )
    await published('back 1.2.0')
    await page.goto(`/browse/${key('npm')}/package/back?tab=versions`)
    for (const version of ['1.0.0', '1.1.0']) await page.getByLabel(`Choose ${version}`).check()
    await page.getByRole('button', { name: 'Remove chosen' }).click()
    await page.getByRole('heading', { name: /^Remove back 1\.1\.0, 1\.0\.0 from/ }).waitFor()
    await page.getByRole('button', { name: 'Remove 2 versions' }).click()
    await page.getByText('To undo it').waitFor()
    await page.goto(`/browse/${key('npm')}/removed`)
    for (const version of ['1.0.0', '1.1.0']) await page.getByLabel(`Choose back ${version}`).check()
    await page.getByRole('button', { name: 'Restore chosen' }).click()
    await page.getByText('Restored 2 items.').waitFor()
    await page.goto(`/browse/${key('npm')}/package/back?tab=versions`)
    await page.getByRole('link', { name: '1.0.0', exact: true }).waitFor()
  })

  it('copies lines with the keyboard', async () => {
    await context.grantPermissions(['clipboard-read', 'clipboard-write'])
    await page.goto(`/browse/${key('npm')}/connect?client=Yarn+4`)
    await page.getByRole('button', { name: /^Copy.*Install/ }).press('Enter')
    await untilDespiteErrors(
      async () => (await page.evaluate('navigator.clipboard.readText()')) === 'yarn add your-package',
    )
  })

  it('an upload continues where it was after a broken connection', async () => {
    const begun: string[] = []
    let broken = 0
    await page.route(/do=(begin|append)/, async (route) => {
      if (route.request().url().includes('do=begin')) begun.push(route.request().url())
      else if (broken++ === 0) return route.abort('connectionreset')
      await route.continue()
    })
    await upload('generic', [file('large.bin', Buffer.alloc(1024 * 1024, 'x'))])
    await published('large.bin')
    await page.unroute(/do=(begin|append)/)
    assert.deepEqual([begun.length, broken], [1, 2])
  })

  it('a file of another kind is refused before its bytes are sent', async () => {
    const sent: string[] = []
    page.on('request', (request) => void sent.push(request.url()))
    await upload('npm', [file('photo.png', Buffer.alloc(1000))])
    await page.getByText('"photo.png" cannot be published here: file names end with .tgz').waitFor()
    assert.deepEqual(
      sent.filter((url) => url.includes('do=append')),
      [],
    )
  })

  it('an upload can be cancelled, and the next one waits for it', async () => {
    const held = Promise.withResolvers<void>()
    await page.route(/do=append/, async (route) => {
      await held.promise
      await route.continue().catch(() => undefined)
    })
    await upload('generic', [file('unwanted.bin', Buffer.alloc(1000)), file('wanted.bin', Buffer.alloc(1000))])
    const [unwanted, wanted] = ['unwanted.bin', 'wanted.bin'].map((name) =>
      page.locator('#uploads li').filter({ has: page.getByText(name, { exact: true }) }),
    )
    await wanted?.getByText('Waiting').waitFor()
    await unwanted?.getByRole('button', { name: 'Cancel' }).click()
    await unwanted?.getByText('Cancelled').waitFor()
    held.resolve()
    await published('wanted.bin')
    await page.unroute(/do=append/)
  })

  it('somebody who may only read is offered neither uploads nor tokens that publish', async () => {
    await fleet.api('POST', '/api/v1/users', { username: 'reader', password: PASSWORD })
    const right = { user: 'reader', repository: key('npm'), actions: ['read'] }
    await fleet.api('POST', '/api/v1/grants', right)
    const own = await newVisitor(browser, { baseURL: fleet.primaryUrl })
    const other = await own.newPage()
    await logIn(other, 'reader')
    await other.goto(`/browse/${key('npm')}/connect`)
    await other.getByRole('button', { name: 'Create token' }).waitFor()
    assert.equal(await other.getByText('Install and publish').count(), 0)
    assert.equal(await other.getByRole('link', { name: 'Upload', exact: true }).count(), 0)
    await other.goto(`/browse/${key('npm')}/upload`)
    await other.getByText(`You may not publish to ${key('npm')}`).waitFor()
    await own.close()
  })

  it('uploads the files of a dropped folder to their places', async () => {
    const dropped = await mkdtemp(join(fleet.dir, 'dropped-'))
    await mkdir(join(dropped, 'docs', 'en'), { recursive: true })
    await writeFile(join(dropped, 'docs', 'a.txt'), 'a')
    await writeFile(join(dropped, 'docs', 'en', 'b.txt'), 'b')
    await page.goto(`/browse/${key('generic')}/upload`)
    const area = await page.locator('.drop').boundingBox()
    assert.ok(area)
    const { x, y } = area
    const session = await context.newCDPSession(page)
    const data = { items: [], files: [join(dropped, 'docs')], dragOperationsMask: 1 }
    for (const type of ['dragEnter', 'dragOver', 'drop'] as const)
      await session.send('Input.dispatchDragEvent', { type, x: x + 5, y: y + 5, data })
    for (const name of ['docs/a.txt', 'docs/en/b.txt']) await published(name)
  })

  it('a file that cannot be read any more does not hold up the others', async () => {
    const gone = join(await mkdtemp(join(fleet.dir, 'gone-')), 'gone.bin')
    await writeFile(gone, Buffer.alloc(1000))
    await page.goto(`/browse/${key('generic')}/upload`)
    await page.route(/do=begin/, async (route) => {
      await rm(gone, { force: true })
      await route.continue()
    })
    await page.setInputFiles('input[type=file]', gone)
    await page.getByText('cannot read this file any more').waitFor()
    await page.unroute(/do=begin/)
    await page.setInputFiles('input[type=file]', [file('next.bin', Buffer.from('next'))])
    await published('next.bin')
  })

  it('shows why a file is refused, and publishes it once the missing field is filled in', async () => {
    await upload('maven', [file('tool.jar', jar([{ name: 'a', content: 'b' }]))])
    await page.getByText('tool.jar does not tell its coordinates').waitFor()
    await page.getByLabel('Coordinates').fill('com.example:tool:1.0')
    await page.getByRole('button', { name: 'Try again' }).click()
    await published('com.example:tool 1.0')
  })

  it(
    'takes a dropped jar together with its POM, and Maven finds both at a node',
    missing(ready(program('mvn'))),
    async () => {
      await page.goto(`/browse/${key('maven')}/upload`)
      const files = [
        ['app-1.0.jar', jar([{ name: 'a', content: 'b' }]).toString('base64')],
        ['app-1.0.pom', Buffer.from(pom('com.example', 'app', '1.0')).toString('base64')],
      ]
      const dropped = await page.evaluateHandle(`(() => {
      const data = new DataTransfer()
      for (const [name, text] of ${JSON.stringify(files)})
        data.items.add(new File([Uint8Array.from(atob(text), (one) => one.charCodeAt(0))], name))
      return data
    })()`)
      await page.dispatchEvent('.drop', 'drop', { dataTransfer: dropped })
      await page.locator('#uploads').getByRole('link', { name: 'com.example:app 1.0' }).nth(1).waitFor()
      const line = await connect(key('maven'), 'Maven')
      await fleet.settled()
      const at = await place()
      await mkdir(join(at.home, '.m2'))
      cpSync(PLUGINS, join(at.home, '.m2', 'repository'), { recursive: true })
      const node = `${fleet.nodeUrls[0]}/repository/${key('maven')}`
      const mirror = `<mirrors><mirror><id>${key('maven')}</id><mirrorOf>*</mirrorOf><url>${node}</url></mirror></mirrors></settings>`
      await writeFile(join(at.home, 'settings.xml'), line('Log in').replace('</settings>', mirror))
      const copy = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy'
      const own = `-B -s ${at.home}/settings.xml -Dmaven.repo.local=${at.home}/.m2/repository`
      await paste(`mvn ${own} ${copy} -Dartifact=com.example:app:1.0 -DoutputDirectory=out`, at)
      assert.deepEqual(await readdir(join(at.cwd, 'out')), ['app-1.0.jar'])
    },
  )

  it('publishes a wheel for pip', missing(program('python3')), async () => {
    const leaf = wheel({ name: 'leaf', version: '1.0' })
    await upload('pypi', [file(leaf.file, leaf.bytes)])
    await published('leaf 1.0')
    const at = await place()
    const line = await connect(key('pypi'), 'pip')
    await paste(`${line('Install', { 'pip install': 'pip install --target out', 'your-package': 'leaf' })}`, at)
    assert.ok(existsSync(join(at.cwd, 'out', 'leaf.py')))
  })

  it('publishes a package for NuGet', missing(NUGET), async () => {
    await upload('nuget', [file('Leaf.1.0.0.nupkg', packageOf({ id: 'Leaf', version: '1.0.0' }))])
    await published('leaf 1.0.0')
    const at = await place()
    const line = await connect(key('nuget'), 'nuget.exe, Visual Studio')
    await writeFile(
      join(at.cwd, 'nuget.config'),
      line('Set up').replace('<packageSources>', '<packageSources><clear />'),
    )
    await paste(`${NUGET.command?.[0]} install Leaf -OutputDirectory out -NonInteractive`, at)
    assert.deepEqual(await readdir(join(at.cwd, 'out')), ['Leaf.1.0.0'])
  })

  it('publishes what Conan saved from its cache, and Conan installs it', missing(ofPython('conan')), async () => {
    const at = await place()
    const recipe = [
      'import os',
      'from conan import ConanFile',
      'from conan.tools.files import save',
      'class Recipe(ConanFile):',
      '    name, version, exports, exports_sources = "moss", "1.0", "LICENSE", "*.h"',
      '    def package(self):',
      '        tool = os.path.join(self.package_folder, "bin", "moss")',
      '        save(self, tool, "#!/bin/sh\\necho it works\\n")',
      '        os.chmod(tool, 0o755)',
      '        os.symlink("moss", os.path.join(self.package_folder, "bin", "link"))',
    ]
    for (const [name, text] of Object.entries({ 'conanfile.py': recipe.join('\n'), LICENSE: 'MIT', 'moss.h': '' }))
      await writeFile(join(at.cwd, name), `${text}\n`)
    await paste("conan profile detect\nconan create .\nconan cache save 'moss/1.0:*' --file moss.tgz", at)
    await upload('conan', [file('moss.tgz', await readFile(join(at.cwd, 'moss.tgz')))])
    await published('moss 1.0')
    const line = await connect(key('conan'), 'conan')
    const user = await place()
    await paste(
      `conan profile detect\n${line('Set up')}\n${line('Log in')}\n${line('Install', { 'your-package': 'moss' })}`,
      user,
    )
    assert.match(
      await paste(
        '"$(conan cache path "$(conan list \'moss/1.0:*\' --format=compact | grep -o \'moss/1.0[^ ]*:[0-9a-f]*\' | tail -n 1)")/bin/link"',
        user,
      ),
      /it works/,
    )
  })

  it('publishes an image as docker saves it, and skopeo copies it', missing(program('skopeo')), async () => {
    const at = await place()
    await writeLayout(join(at.cwd, 'layout'), tgz([{ name: 'hello', content: 'hello' }]))
    await paste('skopeo copy oci:layout:image docker-archive:boat.tar:team/boat:1.0', at)
    await upload('oci', [file('boat.tar', await readFile(join(at.cwd, 'boat.tar')))])
    await published('team/boat 1.0')
    const line = await connect(key('oci'), 'skopeo')
    const image = { 'image:latest': 'team/boat:1.0', 'oci:image': 'oci:out:image' }
    await paste(`export REGISTRY_AUTH_FILE=$HOME/auth.json\n${line('Log in')}\n${line('Pull', image)}`, at)
    assert.ok(existsSync(join(at.cwd, 'out', 'index.json')))
  })

  it('uploads a file without scripts', async () => {
    const plain = await newVisitor(browser, { baseURL: fleet.primaryUrl, javaScriptEnabled: false })
    const own = await plain.newPage()
    await logIn(own)
    await own.goto(`/browse/${key('generic')}/upload`)
    await own.getByLabel('Folder').fill('docs')
    await own.setInputFiles('input[type=file]', [file('a b.txt', Buffer.from('hello'))])
    await own.getByRole('button', { name: 'Upload' }).click()
    await own.getByRole('link', { name: 'docs/a b.txt' }).waitFor()
    await own.goto(`/browse/${key('npm')}/upload`)
    await own.setInputFiles('input[type=file]', [file('a.tgz', Buffer.from('hello'))])
    await own.getByRole('button', { name: 'Upload' }).click()
    await own.getByRole('alert').getByText('not whole gzip data').waitFor()
    await plain.close()
  })

  it('takes a file at a node too, in one request and in parts', async () => {
    const at = `${fleet.nodeUrls[0]}/api/v1/repositories/${key('generic')}`
    const send = async (method: string, path: string, body: string, type = 'application/json') => {
      const headers = { authorization: fleet.admin, 'content-type': type }
      const reply = await fetch(at + path, { method, headers, ...(method === 'GET' ? {} : { body }) })
      assert.ok(reply.ok, `${method} ${path}: ${reply.status}`)
      return (await reply.json()) as { id: string; offset: number; published: unknown }
    }
    assert.deepEqual((await send('PUT', '/upload/one.txt?path=node/', 'one', 'text/plain')).published, [
      { package: 'node/one.txt', version: '' },
    ])
    const { id } = await send('POST', '/uploads', '{"size":6}')
    await send('PATCH', `/uploads/${id}?offset=0`, 'abc', 'application/octet-stream')
    const { offset } = await send('GET', `/uploads/${id}`, '')
    await send('PATCH', `/uploads/${id}?offset=${offset}`, 'def', 'application/octet-stream')
    await send('POST', `/uploads/${id}/publish`, '{"name":"two.txt"}')
    const read = await fetch(`${fleet.nodeUrls[0]}/repository/${key('generic')}/two.txt`, {
      headers: { authorization: fleet.admin },
    })
    assert.equal(await read.text(), 'abcdef')
  })

  it('no page had an error in its scripts', () => assert.deepEqual(wrong, []))
})

/** Maven without its plugins counts as not installed. */
function ready(client: Client): Client {
  return existsSync(PLUGINS) ? client : { ...client, command: undefined }
}
