/** `cairn verify` of a lock file against a real primary and node, and with the proofs that it kept, against nobody. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { cairn } from './deploy/scripted.js'
import { type TestFleet, testFleet, until } from './support/fleet.js'
import { moduleUrl, moduleZip } from './support/go-module.js'
import { packed, publishDocument } from './support/npm-package.js'
import { untilSigned } from './support/signed-head.js'

const PACKAGES = 12

describe('a lock file', () => {
  let fleet: TestFleet
  let logKey: string
  const integrity = (name: string) =>
    `sha512-${createHash('sha512')
      .update(packed({ name, version: '1.0.0' }))
      .digest('base64')}`
  const names = Array.from({ length: PACKAGES }, (_, i) => `p${i}`)
  const run = (...args: string[]) => cairn(args, { folder: fleet.dir, environment: { CAIRN_URL: fleet.primaryUrl } })
  const writeLock = (file: string, hashes: Record<string, string>) => {
    const packages = Object.entries(hashes).map(([name, hash]) => [
      `node_modules/${name}`,
      { version: '1.0.0', integrity: hash },
    ])
    return writeFile(
      join(fleet.dir, file),
      JSON.stringify({ lockfileVersion: 3, packages: Object.fromEntries(packages) }),
    )
  }
  const right = () => Object.fromEntries(names.map((name) => [name, integrity(name)]))

  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    await fleet.api('POST', '/api/v1/repositories', { key: 'pkgs', format: 'npm', is_public: true })
    await fleet.api('POST', '/api/v1/repositories', { key: 'mods', format: 'go', is_public: true })
    for (const name of names)
      await fleet.api('PUT', `/repository/pkgs/${name}`, publishDocument({ name, version: '1.0.0' }))
    await writeLock('package-lock.json', right())
    await writeLock('package-lock.tampered.json', { ...right(), p3: integrity('other') })
    await writeLock('package-lock.more.json', { ...right(), unheard: integrity('unheard') })
    await untilSigned(fleet)
    logKey = ((await (await fetch(`${fleet.primaryUrl}/api/v1/log`)).json()) as { key: string }).key
  })
  after(() => fleet.close())

  it('is verified as a whole: what was published with these hashes is proved by one checkpoint', async () => {
    const args = [
      'verify',
      'package-lock.json',
      '--repository',
      'pkgs',
      '--log-key',
      logKey,
      '--save-proof',
      'lock.proof',
    ]
    const { code, out, err } = await run(...args)
    assert.deepEqual([code, err], [0, ''])
    assert.match(out, /^All 12 versions were published as the lock file says: proved by a log of \d+ changes/)
    const kept = JSON.parse(await readFile(join(fleet.dir, 'lock.proof'), 'utf8')) as { entries: unknown[] }
    // That the repository has its name is proved once.
    assert.equal(kept.entries.length, PACKAGES + 1)
  })

  it('is verified by a node as well', async () => {
    const url = fleet.nodeUrls[0] ?? ''
    await until(async () => (await fetch(`${url}/repository/pkgs/p11`)).status === 200)
    const { code, out } = await run(
      'verify',
      'package-lock.json',
      '--repository',
      'pkgs',
      '--url',
      url,
      '--log-key',
      logKey,
    )
    assert.deepEqual([code, /^All 12 versions/.test(out)], [0, true], out)
  })

  it('with another hash than was published is found out, online and with nobody to ask', async () => {
    await fleet.stopPrimary()
    const offline = ['--proof', 'lock.proof', '--log-key', logKey]
    try {
      const { code, out } = await run('verify', 'package-lock.json', ...offline)
      assert.deepEqual([code, /^All 12 versions/.test(out)], [0, true], out)
      const tampered = await run('verify', 'package-lock.tampered.json', ...offline)
      assert.equal(tampered.code, 7)
      assert.match(
        tampered.out,
        /^p3 1\.0\.0: p3\/-\/p3-1\.0\.0\.tgz: Other bytes were published than the lock file says/m,
      )
      assert.match(tampered.out, /^11 of 12 versions/m)
      assert.equal((await run('verify', 'package-lock.more.json', ...offline)).code, 3)
      assert.match((await run('verify', 'package-lock.json', '--proof', 'lock.proof')).err, /--log-key/)
    } finally {
      await fleet.startPrimary()
    }
    const { code, out } = await run('verify', 'package-lock.tampered.json', '--repository', 'pkgs')
    assert.deepEqual([code, /^p3 1\.0\.0: /m.test(out)], [7, true], out)
  })

  it('that names what was never published is found out', async () => {
    const { code, out, err } = await run('verify', 'package-lock.more.json', '--repository', 'pkgs')
    assert.equal(code, 3)
    assert.match(out, /^unheard 1\.0\.0: pkgs does not list it$/m)
    assert.match(err, /Not all of what the lock file names was published/)
  })

  it('is not proved by proofs that somebody changed, nor by another fleet', async () => {
    const kept = await readFile(join(fleet.dir, 'lock.proof'), 'utf8')
    const proofs = JSON.parse(kept) as { entries: { body: string }[] }
    for (const entry of proofs.entries) {
      const body = Buffer.from(entry.body, 'base64')
        .toString()
        .replace(/"sha512":"[0-9a-f]{4}/, '"sha512":"0000')
      entry.body = Buffer.from(body).toString('base64')
    }
    await writeFile(join(fleet.dir, 'forged.proof'), JSON.stringify(proofs))
    const { code, err } = await run('verify', 'package-lock.json', '--proof', 'forged.proof', '--log-key', logKey)
    assert.deepEqual([code, err], [7, 'cairn: The proof does not lead to the checkpoint\n'])
  })

  it('of Go has hashes of what is in the files: those of published modules are in the log, too', async () => {
    const version = { module: 'example.com/m', version: 'v1.0.0' }
    const reply = await fetch(`${fleet.primaryUrl}/repository/mods${moduleUrl(version.module, 'v1.0.0.zip')}`, {
      method: 'PUT',
      headers: { authorization: fleet.admin },
      body: moduleZip(version),
    })
    assert.equal(reply.status, 201)
    const { sum, go_mod_sum: goModSum } = (await reply.json()) as { sum: string; go_mod_sum: string }
    const lines = [`example.com/m v1.0.0 ${sum}`, `example.com/m v1.0.0/go.mod ${goModSum}`]
    await writeFile(join(fleet.dir, 'go.sum'), `${lines.join('\n')}\n`)
    await untilSigned(fleet)
    const args = ['verify', 'go.sum', '--repository', 'mods', '--log-key', logKey]
    const { code, out, err } = await run(...args)
    assert.deepEqual([code, err], [0, ''], out)
    await writeFile(join(fleet.dir, 'go.sum'), `${lines.join('\n').replace(/h1:..../, 'h1:AAAA')}\n`)
    assert.equal((await run(...args)).code, 7)
  })
})
