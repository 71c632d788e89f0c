/** The manual's commands for Docker, pasted in a clone (clone.ts). The tests build on each other. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { manualBlock } from '../support/manual-blocks.js'
import { tgz } from '../support/tar-writer.js'
import { CLONE, inClone, makeClone } from './clone.js'
import {
  asAdmin,
  awaitContainer,
  awaitReady,
  createRepositories,
  docker,
  engineMissing,
  request,
  tryDocker,
} from './engine.js'
import { FIRST_PASSWORD, paste, pasteUntil } from './paste.js'

const [PRIMARY, NODE] = ['http://localhost:8080', 'http://localhost:8081']
const FILE = '/repository/generic-local/kept.txt'

describe("the manual's commands for Docker", engineMissing, () => {
  before(makeClone)
  after(() => remove('cairn', 'cairn-node'))

  it('build the image, and run a primary that shows its password', async () => {
    await paste(manualBlock('install: Docker 1'), inClone())
    const password = await pasteUntil(FIRST_PASSWORD, manualBlock('install: Docker 2'), inClone())
    await awaitReady('cairn', PRIMARY)
    await createRepositories(PRIMARY, password, ['generic'])
    assert.equal(
      (await request(PRIMARY + FILE, { method: 'PUT', body: 'kept', headers: asAdmin(password) })).status,
      201,
    )
    assert.match((await tryDocker('exec', 'cairn', 'cairn', 'doctor')).output, /:9080, where this primary answers/)
  })

  it('run a node that joins, and joins again after it has lost its volume', async () => {
    await runNode()
    await remove('cairn-node')
    await runNode()
  })

  it('build the image with an archive in the layout of an official release of uWebSockets.js', async () => {
    const names = ['uws.js', 'ESM_wrapper.mjs', 'uws_linux_x64_137.node', 'uws_linux_arm64_137.node']
    const archive = tgz([
      { name: 'release/package.json', content: '{"name":"uWebSockets.js","version":"20.60.0"}' },
      ...names.map((name) => ({ name: `release/${name}`, content: '' })),
    ])
    await writeFile(join(CLONE, 'deploy', 'uws.tar.gz'), archive)
    const lines = manualBlock('install: uWebSockets.js 1')
      .replace(/https:\S+/, 'deploy/uws.tar.gz')
      .replace('DIGEST', createHash('sha256').update(archive).digest('hex'))
    await paste(lines, inClone())
    const bill = await docker('run', '--rm', '--entrypoint', 'cat', 'cairn', 'about/bill.cdx.json')
    assert.ok(bill.includes('uwebsockets.js@v20.60.0'))
  })
})

async function runNode(): Promise<void> {
  await paste(manualBlock('install: Docker 3'), inClone())
  await awaitContainer('cairn-node', async () => (await (await request(NODE + FILE)).text()) === 'kept')
}

/** Removes containers, and the volumes of the same names. */
async function remove(...names: string[]): Promise<void> {
  await tryDocker('rm', '--force', ...names)
  await docker('volume', 'rm', '--force', ...names)
}
