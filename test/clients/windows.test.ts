/** A Windows laptop under Wine, with the real npm. Its registry has a certificate for which only the user's store vouches. */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { writeFiles } from '../deploy/connect/laptop.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { freePort } from '../support/ports.js'
import { type TlsFront, tlsFront } from '../support/tls-front.js'
import { type WindowsLaptop, type WindowsRunOptions, windowsLaptop, windowsPath, wine } from '../support/windows.js'
import { missing } from './client.js'

const PROJECT = JSON.stringify({ name: 'app', version: '1.0.0', dependencies: { hello: '1.0.0' } })

describe('a Windows laptop', missing(wine), () => {
  let folder: string
  let fleet: TestFleet
  let front: TlsFront
  let laptop: WindowsLaptop
  let storeKey: string
  const typed = async (line: string, options?: WindowsRunOptions): Promise<string> => {
    const { code, output } = await laptop.run(line, options)
    assert.equal(code, 0, `${line}\n${output}`)
    return output
  }
  const project = async (name: string): Promise<string> => {
    await writeFiles(laptop.home, { [`${name}/package.json`]: PROJECT })
    return join(laptop.home, name)
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-windows-'))
    const port = await freePort()
    front = await tlsFront(folder, `http://127.0.0.1:${port}`)
    fleet = await testFleet({ nodes: 0, primary: { port, publicUrls: [front.url] } })
    await fleet.api('POST', '/api/v1/repositories', { key: 'files', format: 'generic' })
    await fleet.api('POST', '/api/v1/repositories', { key: 'npm-local', format: 'npm' })
    const all = { key: 'npm-all', format: 'npm', repo_type: 'virtual', members: ['npm-local'] }
    await fleet.api('POST', '/api/v1/repositories', all)
    const body = JSON.stringify(publishDocument({ name: 'hello', version: '1.0.0' }))
    const headers = { authorization: fleet.admin, 'content-type': 'application/json' }
    assert.ok((await fetch(`${fleet.primaryUrl}/repository/npm-local/hello`, { method: 'PUT', body, headers })).ok)

    laptop = await windowsLaptop(folder)
    const { raw, fingerprint } = new X509Certificate(await readFile(front.certificate))
    const blob = Buffer.concat([Buffer.from(Uint32Array.of(32, 1, raw.length).buffer), raw]).toString('hex')
    storeKey = `HKCU\\Software\\Microsoft\\SystemCertificates\\Root\\Certificates\\${fingerprint.replaceAll(':', '')}`
    await typed(`reg add ${storeKey} /v Blob /t REG_BINARY /d ${blob} /f`)
    // PowerShell 5.1 may put a byte order mark before what it pipes.
    await typed(`cairn login --url ${front.url} --username admin --password-stdin`, {
      input: `\uFEFF${ADMIN_PASSWORD}\r\n`,
    })
  })
  after(async () => {
    await laptop.run(`reg delete ${storeKey} /f`)
    await front.close()
    await fleet.close()
    await rm(folder, { recursive: true, force: true })
  })

  it('is connected, installs with npm, passes the check, and gets its settings back', async () => {
    const [npmrc, own] = [join(laptop.home, '.npmrc'), join(laptop.home, 'AppData', 'Roaming', 'cairn')]
    const original = '; Zoë\r\nsave-exact=true\r\n'
    await writeFiles(laptop.home, { '.npmrc': original })
    assert.match(await typed(`cairn connect --url ${front.url} --yes`), /Connected npm to primary/)
    assert.match(await readFile(npmrc, 'utf8'), /^cafile=Z:\/.*Zoë Smith\/AppData\/Roaming\/cairn\/authorities.pem\r$/m)

    const cwd = await project('app')
    await typed('npm install', { cwd })
    assert.ok(existsSync(join(cwd, 'node_modules', 'hello', 'package.json')))
    assert.match(await typed('cairn connect --check', { cwd }), /^npm .*npm-all.* ok/m)

    await typed('cairn connect --undo --yes')
    assert.equal(await readFile(npmrc, 'utf8'), original)
    assert.deepEqual(await readdir(own), ['credentials.json'])
    assert.ok(!existsSync(join(laptop.home, '.config')))
  })

  it('writes the file that npm reads if HOME is on another drive, and says so if that drive is away', async () => {
    const connecting = `cairn connect --url ${front.url} --yes`
    const away = await laptop.run(connecting, { variables: { HOME: 'H:\\' } })
    assert.match(away.output, /npm is left alone\. H:\\\.npmrc cannot be changed/)
    const variables = { HOME: windowsPath(await project('share')) }
    await typed(connecting, { variables })
    assert.equal((await typed('npm view hello version', { variables })).trim(), '1.0.0')
    await typed('cairn connect --undo --yes')
  })

  it('runs npm.cmd beside a temporary node, although a variable in capitals names another registry', async () => {
    const draft = { name: 'ci', ephemeral: { uses: 1 } }
    const { join_token: key } = (await fleet.api('POST', '/api/v1/edge-nodes', draft)) as { join_token: string }
    const cwd = await project('build')
    const variables = {
      CAIRN_JOIN: key,
      CAIRN_URL: front.url,
      CAIRN_MDNS: 'no',
      NPM_CONFIG_REGISTRY: 'http://127.0.0.1:1/',
    }
    await typed('cairn run -- npm install --fetch-retries=0', { cwd, variables })
    assert.ok(existsSync(join(cwd, 'node_modules', 'hello', 'package.json')))
  })

  it('uploads and downloads files by paths with backslashes', async () => {
    await writeFiles(laptop.home, { 'my files/größe.txt': 'one\r\n', 'größe.txt': 'old' })
    await typed(`cairn put ".\\my files\\größe.txt" files\\a\\ --url ${front.url}`)
    await typed(`cairn get files/a/größe.txt -o . --url ${front.url}`)
    assert.equal(await readFile(join(laptop.home, 'größe.txt'), 'utf8'), 'one\r\n')
  })
})
