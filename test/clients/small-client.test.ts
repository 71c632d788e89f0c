/** The small client after an upgrade of the primary, at a node that lies, and in other shells. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomUUID, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { appendFile, mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, before, describe, it, type TestContext } from 'node:test'
import { programVersion } from '../../deploy/version.js'
import type { ClientOffer } from '../../protocol/contract/wire/client-offer.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { type BareLaptop, bareLaptop, rootWithClient, shownLine, untilKept } from '../support/small-client.js'
import { tlsFront } from '../support/tls-front.js'
import { windowsLaptop, windowsPath, wine, withoutGoto } from '../support/windows.js'
import { built, missing, succeeds } from './client.js'

const [OLD, NEW] = [programVersion(), '10.0.0']
const POWERSHELL = built('pwsh')
const QUIET_POWERSHELL = {
  POWERSHELL_TELEMETRY_OPTOUT: '1',
  POWERSHELL_UPDATECHECK: 'Off',
  DOTNET_SYSTEM_GLOBALIZATION_INVARIANT: '1',
}

describe('the small client after the primary was upgraded and has replaced its key', () => {
  let fleet: TestFleet
  let node: string
  let old: { line: string; offer: ClientOffer }
  let line: string
  let offer: ClientOffer
  let laptop: BareLaptop

  /** An npm package whose script and command each leave a file behind. */
  let altered: Buffer
  const offerAt = async (url: string) => (await (await fetch(`${url}/api/v1/client`)).json()) as ClientOffer

  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    node = fleet.nodeUrls[0] ?? ''
    old = { line: await shownLine(fleet.primaryUrl, node), offer: await offerAt(fleet.primaryUrl) }
    await fleet.stopPrimary()
    await fleet.startPrimary({}, { root: await rootWithClient(fleet.dir, NEW) })
    await fleet.api('POST', '/api/v1/log/rotate-key', {})
    await untilKept(fleet.primaryUrl, join(fleet.dir, 'node-1'))
    line = await shownLine(fleet.primaryUrl, node)
    offer = await offerAt(fleet.primaryUrl)
    await fleet.stopPrimary()
    await fleet.stopNode(0)
    await fleet.startNode(0)
    laptop = await bareLaptop(fleet.dir)

    const mark = `require('fs').writeFileSync(${JSON.stringify(join(fleet.dir, 'ran'))}, '')`
    const scripts = Object.fromEntries(['preinstall', 'prepare', 'prepack'].map((name) => [name, 'node a.js']))
    const manifest = { name: 'Cairn-Client', version: NEW, bin: { cairn: 'a.js' }, scripts }
    await mkdir(join(fleet.dir, 'package'))
    await writeFile(join(fleet.dir, 'package', 'package.json'), JSON.stringify(manifest))
    await writeFile(join(fleet.dir, 'package', 'a.js'), `#!/usr/bin/env node\n${mark}`)
    altered = execFileSync('tar', ['-cz', 'package'], { cwd: fleet.dir })
  })
  after(() => fleet.close())

  /** A node that makes this offer, and sends the altered package under every name. */
  async function liar(t: TestContext, told: ClientOffer): Promise<string> {
    const server = createServer(({ url = '' }, reply) => {
      const name = url.split('/').at(-1)
      const versions = { '1.0.0': { name, version: '1.0.0', base64: altered.toString('base64') } }
      const document = name === 'client' ? told : { name, 'dist-tags': { latest: '1.0.0' }, versions }
      reply.end(url.endsWith('.tgz') ? altered : JSON.stringify(document))
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.after(() => server.close())
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  }
  const version = async () => (await laptop.sh('cairn --version')).output.trim()

  it('the line installs and runs nothing from a node that sends other bytes', async (t) => {
    const { code, output } = await laptop.sh(line.replace(node, await liar(t, offer)))
    assert.deepEqual([code, output], [1, 'The download has the wrong SHA-256, so nothing was installed.\n'])
    assert.ok(!existsSync(laptop.installed) && !existsSync(join(fleet.dir, 'ran')))
  })

  it("the line works on a laptop whose tokens in npm's settings have ended", async () => {
    const revoked = await bareLaptop(fleet.dir)
    const host = node.slice('http:'.length)
    await appendFile(join(revoked.home, '.npmrc'), `${host}/:_auth=${btoa('token:ended')}\n${host}/:_authToken=ended\n`)
    assert.equal((await revoked.sh(line)).output, 'cairn is installed.\n')
  })

  it('a line for a package that is no longer kept says what to do', async () => {
    const { code, output } = await laptop.sh(line.replace(offer.sha256, 'f'.repeat(64)))
    assert.match(output, /Copy a new install line from the primary's console/)
    assert.equal(code, 1)
  })

  it('a line from before the upgrade still installs its own version', async () => {
    assert.equal((await laptop.sh(old.line)).code, 0)
    assert.equal(await version(), OLD)
  })

  it('the client says once that it is outdated, and not on standard output', async () => {
    const ask = (variables = {}) => laptop.sh(`cairn repo list --json --url ${node}`, variables)
    const { stdout, output } = await ask()
    const notice = `cairn: This client is outdated: the registry has ${NEW}, and this is ${OLD}. Run \`cairn update --url ${node}\`.\n`
    assert.deepEqual([JSON.parse(stdout), output.replace(stdout, '')], [[], notice])
    assert.equal((await ask()).output, stdout)
    // A script whose home cannot be written would otherwise be told by every command.
    assert.equal((await ask({ XDG_CONFIG_HOME: '/dev/null' })).output, stdout)
  })

  it('an update refuses other bytes, an altered offer, and the key of another registry', async (t) => {
    const text = offer.signed.text.replace(offer.sha256, sha256(altered))
    const lies: [ClientOffer, RegExp][] = [
      [{ ...offer, sha256: sha256(altered) }, /is not the one that the primary has signed/],
      [{ ...offer, signed: { ...offer.signed, text } }, /is not signed with the primary's current key/],
      [{ ...offer, successions: [] }, /is not signed with the primary's current key/],
      [{ ...offer, fleet: 'other' }, /belongs to another registry/],
    ]
    for (const [told, message] of lies) {
      const { code, output } = await laptop.sh(`cairn update --url ${await liar(t, told)}`)
      assert.match(output, message)
      assert.equal(code, 7)
    }
    assert.equal(await version(), OLD)
    assert.ok(!existsSync(join(fleet.dir, 'ran')))
  })

  it("an update from a node of the old version installs the primary's, where the client is and not where npm would", async () => {
    const other = join(laptop.home, 'other')
    const { output } = await laptop.sh(`cairn update --url ${node}`, { npm_config_prefix: other })
    assert.equal(output, `Updated from ${OLD} to ${NEW}, build ${offer.build}\n`)
    assert.equal(await version(), NEW)
    assert.ok(!existsSync(other))
    assert.equal(JSON.parse((await laptop.sh(`cairn update --json --url ${node}`)).output).updated, false)
  })

  it('an offer that was signed with the replaced key is refused afterwards', async (t) => {
    assert.equal((await laptop.sh(`cairn update --url ${await liar(t, old.offer)}`)).code, 7)
  })

  it('an update never goes back to an earlier version', async (t) => {
    await fleet.startPrimary()
    t.after(() => fleet.stopPrimary())
    const { output } = await laptop.sh(`cairn update --url ${fleet.primaryUrl}`)
    assert.equal(output, `Nothing was changed: this is ${NEW}, and ${fleet.primaryUrl} has only ${OLD}\n`)
  })

  it('a node whose copy is damaged serves the package from the primary', async (t) => {
    await fleet.stopNode(0)
    const shelf = join(fleet.dir, 'node-1', 'client')
    for (const name of await readdir(shelf)) await writeFile(join(shelf, name), altered)
    await fleet.startPrimary({}, { root: await rootWithClient(fleet.dir, NEW) })
    await fleet.startNode(0)
    t.after(() => fleet.stopPrimary())
    for (const digest of [old.offer.sha256, offer.sha256]) {
      const reply = await fetch(`${node}/api/v1/client/${digest}/cairn-client.tgz`)
      assert.equal(sha256(new Uint8Array(await reply.arrayBuffer())), digest)
    }
    offer = await offerAt(fleet.primaryUrl)
    await untilKept(fleet.primaryUrl, join(fleet.dir, 'node-1'))
  })

  it('the same line works in PowerShell', missing(POWERSHELL), async () => {
    const fresh = await bareLaptop(fleet.dir)
    await writeFile(
      join(fresh.home, 'line.ps1'),
      `$PSNativeCommandArgumentPassing = 'Legacy'\n${line}\ncairn --version`,
    )
    const variables = {
      npm_config_prefix: join(fresh.home, 'p'),
      PATH: `${fresh.home}/p/bin:${process.env.PATH}`,
      ...QUIET_POWERSHELL,
    }
    const output = await succeeds(POWERSHELL, ['-NoProfile', '-File', 'line.ps1'], {
      cwd: fresh.home,
      home: fresh.home,
      variables,
    })
    assert.equal(output, `cairn is installed.\n${NEW}\n`)
  })

  it('on Windows, the same line installs the client, which then updates itself', missing(wine), async () => {
    const windows = await windowsLaptop(fleet.dir, false)
    const prefix = join(windows.home, 'AppData', 'Roaming', 'npm')
    const variables = { npm_config_registry: 'http://127.0.0.1:1/', npm_config_prefix: windowsPath(prefix) }
    const cairn = async (words: string): Promise<string> => {
      const shim = await readFile(join(prefix, 'cairn.cmd'), 'utf8')
      await writeFile(join(prefix, 'shim.cmd'), withoutGoto(shim))
      return (await windows.run(`shim ${words}`, { variables })).output.trim()
    }
    assert.equal((await windows.run(old.line, { variables })).output.trim(), 'cairn is installed.')
    assert.match(await cairn('version'), new RegExp(`cairn ${OLD}, small client.*win32`))
    assert.match(await cairn(`update --url ${node}`), /^Updated from/)
    assert.equal(await cairn('--version'), NEW)
  })

  it("on Windows, the command trusts an authority of the user's store", missing(wine), async (t) => {
    const windows = await windowsLaptop(fleet.dir)
    // Tests share Wine's registry, and OpenSSL considers only one of several roots with the same subject.
    const front = await tlsFront(fleet.dir, node, randomUUID())
    t.after(() => front.close())
    const ask = () => windows.run(`cairn repo list --json --url ${front.url}`)
    assert.match((await ask()).output, /its certificate is not trusted here/)
    const { raw, fingerprint } = new X509Certificate(await readFile(front.certificate))
    const blob = Buffer.concat([Buffer.from(Uint32Array.of(32, 1, raw.length).buffer), raw]).toString('hex')
    const key = `HKCU\\Software\\Microsoft\\SystemCertificates\\Root\\Certificates\\${fingerprint.replaceAll(':', '')}`
    t.after(() => windows.run(`reg delete ${key} /f`))
    await windows.run(`reg add ${key} /v Blob /t REG_BINARY /d ${blob} /f`)
    assert.equal((await ask()).output.trim(), '[]')
  })
})
