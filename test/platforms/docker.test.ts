/** The image, run with the least that a strict platform grants. The tests build on each other. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { chmod, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { before, describe, it } from 'node:test'
import { programCommit } from '../../deploy/version.js'
import { built, succeeds } from '../clients/client.js'
import { selfSigned } from '../support/certificate.js'
import {
  asAdmin,
  awaitContainer,
  awaitReady,
  createRepositories,
  docker,
  engineMissing,
  IMAGES,
  inspect,
  request,
  scratch,
  tryDocker,
  withEngine,
} from './engine.js'

const STRICT = ['--read-only', '--cap-drop', 'ALL', '--security-opt', 'no-new-privileges', '--network', 'fleet']
const PRIMARY = 'http://127.0.0.1:8080'
const NODE = 'http://127.0.0.1:8081'
const FILE = '/repository/generic-local/kept.txt'

const shell = (image: string, script: string) => docker('run', '--rm', '--entrypoint', 'sh', image, '-ec', script)
const inPrimary = (script: string) => docker('exec', 'primary', 'sh', '-ec', script)
const textAt = async (url: string) => (await request(url)).text()
const awaitHealthy = (container: string) =>
  awaitContainer(container, async () => (await inspect(container, '.State.Health.Status')) === 'healthy')

describe('the image', engineMissing, () => {
  let password: string

  before(async () => {
    await docker('load', '--input', join(IMAGES, 'cairn.tar'))
    await docker('network', 'create', 'fleet')
    const options = ['-v', 'cairn:/data', '-p', '8080:8080', '-e', 'CAIRN_FLEET_URL=primary']
    await docker('run', '-d', '--name', 'primary', ...STRICT, ...options, 'cairn:test')
    await awaitContainer('primary', async () => {
      password = /admin is (\S+)/.exec((await tryDocker('logs', 'primary')).output)?.[1] ?? ''
      return password !== ''
    })
  })

  it('adds at most 180 MB to its base', async () => {
    const layers = (await docker('history', '--human=false', '--format', '{{.Size}}', 'cairn:test')).split('\n')
    const bytes = layers.slice(0, -1).reduce((sum, size) => sum + Number(size), 0)
    assert.ok(bytes > 0 && bytes <= 180e6, `${bytes} bytes`)
  })

  it('the image has no npm, compiler, source maps or settings of the builder, and its user can change nothing of the program', async () => {
    const unwanted =
      "-name npm -o -name gcc -o -name esbuild -o -name '*.js.map' -o -name .npmrc -o -writable ! -type l"
    assert.equal(await shell('cairn:test', `id -un; find /cairn /opt /usr/bin /usr/local ${unwanted}`), 'node')
  })

  it('names its commit', async () => {
    assert.equal(
      JSON.parse(await docker('run', '--rm', 'cairn:test', 'version', '--json')).commit,
      programCommit() ?? null,
    )
  })

  it('ends with the exit code of the command', async () => {
    assert.equal((await tryDocker('run', '--rm', 'cairn:test', 'no-such-command')).code, 2)
  })

  it('runs a healthy primary on a read-only root', async () => {
    await awaitHealthy('primary')
    await createRepositories(PRIMARY, password, ['generic'])
    const reply = await request(PRIMARY + FILE, { method: 'PUT', body: 'kept', headers: asAdmin(password) })
    assert.equal(reply.status, 201)
    assert.match(await textAt(`${PRIMARY}/admin/login`), /<form/)
    assert.match(await textAt(`${PRIMARY}/docs/clients/npm`), /<h1 id="npm">/)
  })

  it('runs a node on uWebSockets.js from the target without Postgres', async () => {
    const token = await inPrimary('CAIRN_TOKEN=$(cat /data/part/local-admin-token) cairn node create edge')
    const options = ['-p', '8081:8080', '-e', `CAIRN_JOIN=${token}`, '-e', 'CAIRN_HTTP_ENGINE=uws']
    await docker('run', '-d', '--name', 'edge', ...STRICT, ...options, 'cairn:without-postgres', 'node')
    await awaitContainer('edge', async () => (await textAt(NODE + FILE)) === 'kept')
    await docker('stop', '--time', '120', 'edge')
    assert.equal(await inspect('edge', '.State.ExitCode'), '0')
  })

  it('asks for a database where the target has no Postgres', async () => {
    const { code, output } = await tryDocker('run', '--rm', 'cairn:without-postgres')
    assert.notEqual(code, 0)
    assert.match(output, /set CAIRN_DATABASE_URL/)
  })

  it('collects orphans without --init', async () => {
    const orphan = await inPrimary('sleep 1000 >/dev/null 2>&1 & echo $!')
    await inPrimary(`kill ${orphan}`)
    await awaitContainer('primary', async () => (await inPrimary(`[ -e /proc/${orphan} ] || echo gone`)) === 'gone')
  })

  it('stops cleanly at SIGTERM', async () => {
    await docker('stop', '--time', '120', 'primary')
    assert.equal(await inspect('primary', '.State.ExitCode'), '0')
    const left = await docker(
      'run',
      '--rm',
      '-v',
      'cairn:/data',
      '--entrypoint',
      'find',
      'cairn:test',
      '/data',
      '-name',
      '*.pid',
    )
    assert.equal(left, '')
  })

  it('starts on its data after a kill, whichever of its own processes has the old id', async () => {
    await docker('start', 'primary')
    await awaitReady('primary', PRIMARY)
    await inPrimary('echo 1 >/data/part.pid')
    await docker('kill', 'primary')
    await docker('wait', 'primary')
    await docker('start', 'primary')
    await awaitReady('primary', PRIMARY)
    assert.equal(await textAt(PRIMARY + FILE), 'kept')
    await docker('stop', '--time', '120', 'primary')
  })

  it('a container is healthy with TLS and with --init', async () => {
    await selfSigned(join(scratch, 'key.pem'), join(scratch, 'certificate.pem'))
    await chmod(join(scratch, 'key.pem'), 0o644)
    await chmod(join(scratch, 'certificate.pem'), 0o644)
    const files = ['key', 'certificate'].flatMap((name) => ['-v', `${join(scratch, name)}.pem:/${name}.pem:ro`])
    const tls = ['-e', 'CAIRN_TLS_KEY=/key.pem', '-e', 'CAIRN_TLS_CERT=/certificate.pem']
    await docker('run', '-d', '--name', 'secure', '--init', '-v', 'cairn:/data', ...files, ...tls, 'cairn:test')
    await awaitHealthy('secure')
  })

  it("the doctor warns when nodes would be sent to a container's id", async () => {
    const { output } = await tryDocker('exec', 'secure', 'cairn', 'doctor')
    assert.match(output, /Nodes are sent to [0-9a-f]{12}:9080, the id of a container[\s\S]*CAIRN_FLEET_URL/)
  })

  it('the image has a bill of materials in which syft finds the bundled packages, Node, Postgres and those of Debian', async () => {
    await docker('cp', 'primary:/cairn/about/bill.cdx.json', scratch)
    const options = withEngine({ SYFT_CHECK_FOR_APP_UPDATE: 'false' })
    const read = await succeeds(built('syft'), ['convert', 'bill.cdx.json', '-o', 'purls'], options)
    for (const name of ['npm/pg', 'npm/libp2p', 'generic/node', 'generic/postgresql', 'deb/debian/libc6'])
      assert.ok(read.includes(`pkg:${name}@`), name)
    assert.doesNotMatch(await shell('cairn:without-postgres', 'cat about/bill.cdx.json'), /generic\/postgresql/)
  })

  it('the image has provenance that names the commit and the digests of the program', async () => {
    await docker('cp', 'primary:/cairn/dist/deploy/cairn.js', scratch)
    const sha256 = createHash('sha256')
      .update(await readFile(join(scratch, 'cairn.js')))
      .digest('hex')
    const { subject, predicate } = JSON.parse(await shell('cairn:test', 'cat about/provenance.json'))
    assert.deepEqual(subject.find(({ name }: { name: string }) => name.endsWith('/cairn.js')).digest, { sha256 })
    assert.equal(predicate.buildDefinition.resolvedDependencies[0].digest.gitCommit, programCommit())
  })
})
