/**
 * The whole move, with a real Verdaccio and a real distribution: npm and skopeo are configured once, for the old registries, and install
 * and publish before, during and after the switch. A port that can be pointed elsewhere stands for the DNS name.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { it, type TestContext } from 'node:test'
import { gzipSync } from 'node:zlib'
import { installed, missing, newHome, program, succeeds } from '../clients/client.js'
import { cairn } from '../deploy/scripted.js'
import { ADMIN_PASSWORD, untilDespiteErrors } from '../support/fleet.js'
import { importFolder, importingFleet } from '../support/importing.js'
import { writeLayout } from '../support/oci-layout.js'
import { freePort } from '../support/ports.js'

const VERDACCIO = installed('verdaccio', '../verdaccio/node_modules/verdaccio/bin/verdaccio')
const [DISTRIBUTION, SKOPEO, NPM] = [program('docker-registry'), program('skopeo'), program('npm')]
const PASSWORD = 'the password that ann has had for years'

/** `port`: where connections go from now on. */
async function movableName(t: TestContext, port: number): Promise<{ host: string; port: number }> {
  const server = createServer((client) => pipeline(client, connect(name.port, '127.0.0.1'), client, () => undefined))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => void server.close())
  const name = { host: `127.0.0.1:${(server.address() as AddressInfo).port}`, port }
  return name
}

/** Returns the function that ends the server. */
async function serve(
  t: TestContext,
  [command = '', ...args]: string[],
  ready: string,
): Promise<() => Promise<unknown>> {
  const child = spawn(command, args, { stdio: 'ignore', env: { PATH: process.env.PATH } })
  const ended = once(child, 'close')
  const stop = async () => child.kill('SIGKILL') && ended
  t.after(stop)
  await untilDespiteErrors(async () => (await fetch(ready)).ok)
  return stop
}

async function newCairn(t: TestContext) {
  const fleet = await importingFleet()
  t.after(() => fleet.close().catch(() => undefined))
  const environment = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.slice('Bearer '.length) }
  const run = async (...args: string[]) => {
    const { code, out, err } = await cairn(['import', ...args], { folder: fleet.dir, environment })
    assert.equal(code, 0, out + err)
    return out
  }
  return { fleet, run, port: Number(new URL(fleet.primaryUrl).port), home: await newHome(fleet.dir) }
}

it('npm keeps its .npmrc and its lock file when Cairn replaces Verdaccio', missing(VERDACCIO), async (t) => {
  const { fleet, run, port, home } = await newCairn(t)
  const [folder, name] = [join(importFolder(fleet), 'verdaccio'), await movableName(t, await freePort())]
  await mkdir(folder, { recursive: true })
  const settings = {
    storage: './storage',
    auth: { htpasswd: { file: './htpasswd', rounds: 4 } },
    packages: { '**': { access: '$authenticated', publish: '$authenticated' } },
    middlewares: { audit: { enabled: false } },
    log: { type: 'stdout', level: 'fatal' },
  }
  await writeFile(join(folder, 'config.yaml'), JSON.stringify(settings))
  const options = ['--config', join(folder, 'config.yaml'), '--listen', `127.0.0.1:${name.port}`]
  const url = `http://${name.host}/`
  const stopOld = await serve(t, [process.execPath, VERDACCIO.command?.at(-1) ?? '', ...options], `${url}-/ping`)
  const account = JSON.stringify({ name: 'ann', password: PASSWORD })
  const headers = { 'content-type': 'application/json' }
  assert.ok((await fetch(`${url}-/user/org.couchdb.user:ann`, { method: 'PUT', headers, body: account })).ok)
  const auth = Buffer.from(`ann:${PASSWORD}`).toString('base64')
  await writeFile(
    join(home, '.npmrc'),
    `registry=${url}\n//${name.host}/:_auth=${auth}\nupdate-notifier=false\naudit=false\n`,
  )
  const [library, application] = [join(home, 'library'), join(home, 'application')]
  await Promise.all([mkdir(library), mkdir(application)])
  await writeFile(join(application, 'package.json'), '{}')
  const publish = async (version: string) => {
    await writeFile(join(library, 'package.json'), JSON.stringify({ name: '@acme/ui', version }))
    await succeeds(NPM, ['publish'], { cwd: library, home })
  }
  const install = (...args: string[]) =>
    succeeds(NPM, [...args, `--cache=${join(home, randomBytes(4).toString('hex'))}`], { cwd: application, home })

  await publish('1.0.0')
  await run('verdaccio', '--name', 'old', '--yes')
  await publish('1.1.0')
  await install('install', '@acme/ui')
  await run('round', 'old', '--last')
  await stopOld()
  name.port = port
  await install('ci')
  assert.match(await readFile(join(application, 'node_modules/@acme/ui/package.json'), 'utf8'), /1\.1\.0/)
  await publish('1.2.0')
  assert.match(await run('since', 'old'), /^\S+ +\S+ +@acme\/ui\/-\/ui-1\.2\.0\.tgz\n$/)
})

const skip = missing(DISTRIBUTION).skip || missing(SKOPEO).skip

it('skopeo keeps its image names and digests when Cairn replaces distribution', { skip }, async (t) => {
  const { fleet, run, port, home } = await newCairn(t)
  const name = await movableName(t, await freePort())
  const old = `http://127.0.0.1:${name.port}/`
  const storage = { filesystem: { rootdirectory: join(home, 'images') }, delete: { enabled: true } }
  await writeFile(
    join(home, 'config.yml'),
    JSON.stringify({ version: 0.1, storage, http: { addr: new URL(old).host } }),
  )
  const stopOld = await serve(t, ['docker-registry', 'serve', join(home, 'config.yml')], `${old}v2/`)
  const login = `admin:${ADMIN_PASSWORD}`
  const copy = (from: string, to: string) => {
    const options = [
      '--src-tls-verify=false',
      '--dest-tls-verify=false',
      `--src-creds=${login}`,
      `--dest-creds=${login}`,
    ]
    return succeeds(SKOPEO, ['--insecure-policy', 'copy', '--all', ...options, from, to], { cwd: home, home })
  }
  const image = (tagged: string) => `docker://${name.host}/team/${tagged}`
  const push = async (tag: string) => {
    const layout = join(home, randomBytes(4).toString('hex'))
    await writeLayout(layout, gzipSync(randomBytes(1000)), ['amd64', 'arm64'])
    await copy(`oci:${layout}`, image(tag))
  }
  const pull = async (tag: string) => {
    const folder = join(home, randomBytes(4).toString('hex'))
    await copy(image(tag), `dir:${folder}`)
    return readFile(join(folder, 'manifest.json'), 'utf8')
  }

  const skopeo = (action: string, tagged: string) =>
    succeeds(SKOPEO, [action, '--tls-verify=false', `--creds=${login}`, image(tagged)], { cwd: home, home })
  const state = async () => {
    const manifests = []
    for (const tagged of ['app:stable', 'app:previous', 'app:again', 'fresh:1']) manifests.push(await pull(tagged))
    await assert.rejects(pull('retired:1'), /unknown/)
    return { manifests, tags: JSON.parse(await skopeo('list-tags', 'app')).Tags.sort() }
  }

  for (const tagged of ['app:stable', 'app:doomed', 'app:again', 'retired:1']) await push(tagged)
  const first = await pull('app:stable')
  await run(old, '--name', 'old')
  await run('apply', join(fleet.dir, 'old.yaml'))
  await fleet.api('PATCH', '/api/v1/repositories/oci-local', { immutable_tags: ['*'] })
  await copy(image('app:stable'), image('app:previous'))
  await push('app:stable')
  for (const tagged of ['app:doomed', 'app:again', 'retired:1']) await skopeo('delete', tagged)
  await run('round', 'old')
  await push('app:again')
  // This image shares its layers with another one, from which the client mounts them.
  await copy(image('app:stable'), image('fresh:1'))
  const atSource = await state()
  assert.deepEqual([atSource.manifests.indexOf(first), atSource.tags], [1, ['again', 'previous', 'stable']])
  await run('round', 'old', '--last')
  // The old registry has no accounts, and lets everybody pull and push.
  await fleet.api('PATCH', '/api/v1/repositories/oci-local', { is_public: true })
  await run('accept', 'old', 'oci-local/:publish/anonymous')
  await run('verify', 'old')
  await stopOld()
  name.port = port
  assert.deepEqual(await state(), atSource)
  await push('app:next')
  assert.ok(!atSource.manifests.includes(await pull('app:next')))
  await assert.rejects(push('app:stable'), /immutable/)
})
