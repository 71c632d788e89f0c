/** Verifies an import from the folder of a real Verdaccio, with a closed scope and an uplink, and replays that server's own log. */
import assert from 'node:assert/strict'
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { installed } from '../clients/client.js'
import { type TestFleet, untilDespiteErrors } from '../support/fleet.js'
import { importFolder, importingFleet, TestImport } from '../support/importing.js'
import { packed, publishDocument } from '../support/npm-package.js'
import { freePort } from '../support/ports.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'
import { basic } from './people-world.js'
import { hash } from './products/server.js'
import { assertFindings, startServer, verified } from './verifying.js'

const VERDACCIO = installed('verdaccio', '../verdaccio/node_modules/verdaccio/bin/verdaccio')
const PASSWORD = 'pässword: long one'
const skip = !VERDACCIO.command && 'verdaccio is not installed; .ci/registries installs it'

describe('verifying an import from Verdaccio', { skip }, () => {
  let fleet: TestFleet
  let uplink: ScriptedUpstream
  let stop: () => Promise<unknown>
  let [url, live] = ['', '']
  const put = async (path: string, body: unknown, authorization = basic('ann', PASSWORD)) => {
    const headers = { 'content-type': 'application/json', ...(authorization && { authorization }) }
    const reply = await fetch(url + path, { method: 'PUT', body: JSON.stringify(body), headers })
    assert.ok(reply.ok, `${path}: ${reply.status}`)
  }
  const publish = (name: string, version: string) => put(name.replace('/', '%2f'), publishDocument({ name, version }))
  const verify = (...args: string[]) =>
    verified(fleet, 'old', ['--address', url, '--user', 'ann', '--user', 'bob', ...args], `${PASSWORD}\n${PASSWORD}\n`)

  before(async () => {
    ;[fleet, uplink] = [await importingFleet(), await scriptedUpstream()]
    ;[url, live] = [`http://127.0.0.1:${await freePort()}/`, join(fleet.dir, 'live')]
    const cached = { name: 'cached', version: '1.0.0' }
    const tarball = packed(cached)
    const dist = { tarball: `${uplink.url}cached/-/cached-1.0.0.tgz`, shasum: hash('sha1', tarball), signatures: [] }
    const packument = { name: 'cached', 'dist-tags': { latest: '1.0.0' }, versions: { '1.0.0': { ...cached, dist } } }
    uplink.answer('/cached', bytes(Buffer.from(JSON.stringify(packument)), { 'content-type': 'application/json' }))
    uplink.answer('/cached/-/cached-1.0.0.tgz', bytes(tarball))
    const settings = {
      storage: './storage',
      auth: { htpasswd: { file: './htpasswd', algorithm: 'bcrypt', rounds: 4 } },
      uplinks: { public: { url: uplink.url } },
      packages: {
        '@acme/*': { access: 'ann', publish: 'ann' },
        '**': { access: '$all', publish: '$authenticated', proxy: 'public' },
      },
      middlewares: { audit: { enabled: false } },
      web: { gravatar: false },
      log: { type: 'stdout', format: 'pretty', level: 'http' },
    }
    await mkdir(live)
    await writeFile(join(live, 'config.yaml'), JSON.stringify(settings))
    const command = [process.execPath, VERDACCIO.command?.at(-1) ?? '', '-c', join(live, 'config.yaml'), '-l', url]
    stop = await startServer(command, `${url}-/ping`, join(fleet.dir, 'live.log'))
    for (const name of ['ann', 'bob']) await put(`-/user/org.couchdb.user:${name}`, { name, password: PASSWORD }, '')
    await publish('@acme/ui', '1.0.0')
    for (const version of ['1.0.0', '2.0.0']) await publish('tool', version)
    for (const path of ['cached', 'cached/-/cached-1.0.0.tgz', 'absent']) await (await fetch(url + path)).arrayBuffer()
    await untilDespiteErrors(async () => (await readFile(join(fleet.dir, 'live.log'))).includes("'GET /absent'"))
    await cp(join(fleet.dir, 'live.log'), join(fleet.dir, 'access.log'))
    await cp(live, join(importFolder(fleet), 'copy'), { recursive: true })
    await new TestImport(fleet, 'old').run({ address: 'copy' })
  })
  after(() => Promise.allSettled([stop(), uplink.close(), fleet.close()]))

  it("nothing differs from Verdaccio for any user, also in the reads of Verdaccio's log", async () => {
    const stored = () => readFile(join(live, 'storage', '.verdaccio-db.json'), 'utf8')
    const [earlier, result] = [await stored(), await verify('--log', 'access.log')]
    assertFindings(result, 0)
    assert.deepEqual([result.counts.files, result.counts.publish_rights, result.counts.logged_reads], [3, 9, 3])
    assert.equal(await stored(), earlier)
  })

  it("Verdaccio's folder alone, a wrong password and a scope that no user may read give no all-clear", async () => {
    assertFindings(await verified(fleet, 'old'), 9, [/^gap .*--address/])
    assertFindings(await verified(fleet, 'old', ['--address', url, '--user', 'ann'], 'wrong'), 9, [
      /^gap -: The source refuses the credentials of ann/,
      /^gap verdaccio\S+@acme\/ui.*None of the users may read/,
    ])
  })

  it('a password that only Cairn accepts is a difference', async () => {
    await fleet.api('POST', '/api/v1/users', { username: 'leaver', password: PASSWORD })
    const { code, findings } = await verified(fleet, 'old', ['--address', url, '--user', 'leaver'], PASSWORD)
    assert.equal(code, 8)
    assert.match(findings.join(), /login -: Cairn accepts the credentials of leaver/)
  })

  it('a moved tag, a deprecation, other bytes and new packages are found although the copied folder lacks them', async () => {
    const tool = (await (await fetch(`${url}tool?write=true`)).json()) as { versions: Record<string, object> }
    Object.assign(tool.versions['2.0.0'] ?? {}, { deprecated: 'Use 1' })
    await put('tool', tool)
    await put('-/package/tool/dist-tags/latest', '1.0.0')
    await writeFile(join(live, 'storage', 'tool', 'tool-1.0.0.tgz'), 'other bytes')
    await publish('@acme/ui', '1.1.0')
    await publish('@acme/late', '1.0.0')
    await fleet.api('PATCH', '/api/v1/repositories/verdaccio', { publish_to: null })
    assertFindings(await verify(), 8, [
      /^index verdaccio\/tool: The deprecation of 2.0.0 is "Use 1" at the source, and absent at Cairn/,
      /^index verdaccio\/tool: The tag latest is 1.0.0 at the source, and 2.0.0 at Cairn/,
      /^bytes verdaccio\/tool\/-\/tool-1.0.0.tgz/,
      /^index verdaccio\/@acme\/ui: .*1.1.0/,
      /^only_source verdaccio\/@acme\/late:/,
      /^repository verdaccio\/:publish_to:/,
      /^publish verdaccio\/:publish\/(?:ann|bob): .* at the source, but not at Cairn/,
    ])
  })

  it('a Verdaccio that is down gives no all-clear', async () => {
    await stop()
    assertFindings(await verify(), 9, [/^gap -: The comparison ended early.*cannot be reached/])
  })
})
