/**
 * Building with an official release of uWebSockets.js. The archives are made here, in the layout of its Git tags. Their binaries are
 * placeholders, so this shows which files reach the program, not that a release works with Cairn.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { it, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import { packageRoot } from '../../deploy/root.js'

const run = promisify(execFile)
const RELEASE = {
  'package.json': JSON.stringify({
    name: 'uWebSockets.js',
    version: '20.60.0',
    exports: { '.': { import: './ESM_wrapper.mjs', require: './uws.js' } },
  }),
  'ESM_wrapper.mjs': "export { default } from './uws.js'",
  'uws.js': "module.exports = 'official'",
  'uws_linux_x64_137.node': '',
  'uws_linux_arm64_137.node': '',
}

it('a build contains the official release in place of the republished one, and its bill of materials says so', async (t) => {
  const { root, node, archive } = await projectWith(t, RELEASE)
  const server = createServer((_, reply) => reply.end(archive)).listen(0, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/v20.60.0.tar.gz`
  await node('deploy/packaging/official-uws.mjs', url, createHash('sha256').update(archive).digest('hex'))
  await node('deploy/packaging/complete.mjs')

  assert.deepEqual((await readdir(join(root, 'dist/node_modules/uWebSockets.js'))).sort(), Object.keys(RELEASE).sort())
  await writeFile(join(root, 'dist/program.mjs'), "import library from 'uWebSockets.js'\nconsole.log(library)")
  assert.equal((await node('dist/program.mjs')).stdout, 'official\n')
  const { components } = JSON.parse(await readFile(join(root, 'dist/about/bill.cdx.json'), 'utf8'))
  const { purl, hashes } = components.find(({ name }: { name: string }) => name === 'uWebSockets.js')
  assert.equal(purl, 'pkg:github/unetworking/uwebsockets.js@v20.60.0')
  assert.equal(hashes[0].content, createHash('sha512').update(archive).digest('hex'))
})

it('an archive with another checksum, or without a binary for the image, is refused and replaces nothing', async (t) => {
  const { 'uws_linux_x64_137.node': _, ...tooOld } = RELEASE
  const { root, node } = await projectWith(t, tooOld)
  const install = (...more: string[]) => node('deploy/packaging/official-uws.mjs', 'uws.tar.gz', ...more)
  await assert.rejects(install('0'.repeat(64)), /has the SHA-256 \w{64}, not 0{64}/)
  await assert.rejects(install(''), /has no uws_linux_x64_137\.node/)
  assert.deepEqual(await readdir(join(root, 'node_modules/uWebSockets.js')), ['uws_linux_x64_115.node'])
})

/** The least of a built clone that the scripts need, with `release` in the archive uws.tar.gz. */
async function projectWith(t: TestContext, release: Record<string, string>) {
  const root = await mkdtemp(join(tmpdir(), 'cairn-uws-'))
  t.after(() => rm(root, { recursive: true }))
  const files = {
    'package.json': '{"name":"cairn","version":"1.0.0","dependencies":{}}',
    'package-lock.json': '{"packages":{"node_modules/uWebSockets.js":{"integrity":"sha512-AAAA"}}}',
    'dist/bundled.json': '[]',
    'node_modules/classic-level/package.json': '{"name":"classic-level","version":"1.0.0"}',
    'node_modules/node-gyp-build/package.json': '{"name":"node-gyp-build","version":"1.0.0"}',
    'node_modules/uWebSockets.js/uws_linux_x64_115.node': '',
    ...Object.fromEntries(Object.entries(release).map(([name, text]) => [`uWebSockets.js-20.60.0/${name}`, text])),
  }
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(root, path)), { recursive: true })
    await writeFile(join(root, path), text)
  }
  await cp(join(packageRoot(), 'deploy/packaging'), join(root, 'deploy/packaging'), { recursive: true })
  await run('tar', ['-czf', 'uws.tar.gz', 'uWebSockets.js-20.60.0'], { cwd: root })
  const node = (...args: string[]) => run(process.execPath, args, { cwd: root })
  return { root, node, archive: await readFile(join(root, 'uws.tar.gz')) }
}
