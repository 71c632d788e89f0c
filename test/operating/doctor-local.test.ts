/** `cairn doctor` on the machine of a primary or node: one that does not start, one that runs, and the support bundle. */

import assert from 'node:assert/strict'
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { censor } from '../../deploy/doctor/censor.js'
import { built } from '../../deploy/root.js'
import { cairn } from '../deploy/scripted.js'
import { selfSigned } from '../support/certificate.js'
import { untilDespiteErrors } from '../support/fleet.js'
import { freePort } from '../support/ports.js'
import { type TestDatabase, testDatabase } from '../support/postgres.js'
import { S3Service, s3Missing } from '../support/s3-service.js'
import { withDatabase } from '../support/shared-postgres.js'
import { mountable, smallDisk } from '../support/small-disk.js'
import { scriptedUpstream } from '../support/upstream.js'
import { doctor, finds } from './doctor-run.js'

type Variables = Record<string, string>

let folder: string
let database: TestDatabase
let ports: Variables
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'cairn-doctor-'))
  database = await testDatabase()
  ports = { CAIRN_PORT: String(await freePort()), CAIRN_FLEET_PORT: String(await freePort()) }
})
after(async () => {
  await database?.close().catch(() => undefined)
  await rm(folder, { recursive: true, force: true })
})

function examine(variables: Variables, ...args: string[]) {
  return doctor(args, { folder, environment: { CAIRN_DATA: 'new', ...ports, ...variables } })
}

describe('the doctor of a part that does not run', () => {
  it('lists all obstacles at once, and changes nothing', async () => {
    const squatter = await scriptedUpstream()
    await selfSigned(join(folder, 'old.key'), join(folder, 'old.pem'), 'old', { isOver: true })
    await writeFile(join(folder, 'no-folder'), '')
    const before = await readdir(folder)
    const run = await examine({
      CAIRN_PORT: String(squatter.port),
      CAIRN_TLS_KEY: 'old.key',
      CAIRN_TLS_CERT: 'old.pem',
      CAIRN_PUBLIC_URLS: 'https://registry.example',
      // Otherwise the doctor would look that name up.
      CAIRN_TUNNELS: 'no',
      CAIRN_DATABASE_URL: `postgres://cairn:planted@127.0.0.1:${await freePort()}/cairn`,
      CAIRN_UPSTREAM_CA: 'no-folder',
      CAIRN_BACKUP: 'no-folder',
    }).finally(() => squatter.close())
    assert.equal(run.code, 6)
    finds(run, 'process', 'failure', /No primary runs/)
    finds(run, 'ports', 'failure', /is already in use/)
    finds(run, 'certificates', 'failure', /has expired/)
    finds(run, 'certificates', 'warning', /not made for registry.example/)
    finds(run, 'database', 'failure', /ECONNREFUSED/)
    finds(run, 'upstreams', 'failure', /holds no certificate/)
    finds(run, 'backups', 'failure', /cannot be read/)
    assert.deepEqual([await readdir(folder), squatter.asked], [before, []])
  })

  it('prints the gravest findings first, each with what to do', async () => {
    const { out } = await cairn(['doctor', '--data', 'new'], { folder, environment: ports })
    assert.match(out, /^FAILURE +process +No primary runs on .*\n +-> Fix .*\n[\s\S]*^ok +database +The programs/m)
  })

  it('reports a wrong setting', async () => {
    const run = await examine({ CAIRN_CACHE_BITES: '1' })
    finds(run, 'settings', 'failure', /did you mean CAIRN_CACHE_BYTES/)
    assert.equal(run.code, 1)
  })

  it('reports a key that does not belong to the certificate', async () => {
    await selfSigned(join(folder, 'other.key'), join(folder, 'other.pem'))
    const run = await examine({ CAIRN_TLS_KEY: 'other.key', CAIRN_TLS_CERT: 'old.pem' })
    finds(run, 'certificates', 'failure', /KEY_VALUES_MISMATCH/)
  })

  it('quotes what Postgres says about a database that does not exist', async () => {
    finds(
      await examine({ CAIRN_DATABASE_URL: withDatabase(database.url, 'absent') }),
      'database',
      'failure',
      /"absent" does not exist/,
    )
  })

  it('reports a bucket that refuses the credentials', s3Missing, async () => {
    const s3 = await S3Service.start()
    process.env.AWS_SECRET_ACCESS_KEY = 'not the one'
    const run = await examine({ CAIRN_STORAGE: s3.url('a'), CAIRN_STORAGE_ALLOW: '127.0.0.1' }).finally(() =>
      s3.close(),
    )
    finds(run, 'bucket', 'failure', /SignatureDoesNotMatch/)
  })

  it('reports a full disk', { skip: !mountable() && 'no file system can be mounted here' }, async () => {
    const disk = await smallDisk(join(folder, 'small'), 32 * 1024 * 1024)
    try {
      finds(await examine({ CAIRN_DATA: 'small/data' }), 'disk', 'ok', /free/)
      await writeFile(join(disk, 'filler'), Buffer.alloc(31 * 1024 * 1024))
      finds(await examine({ CAIRN_DATA: 'small/data' }), 'disk', 'failure', /The disk is full/)
    } finally {
      execFileSync('umount', [disk])
    }
  })

  it('reports data of another part, and a node that cannot join', async () => {
    await mkdir(join(folder, 'taken'))
    await writeFile(join(folder, 'taken', 'version'), 'cairn primary 1\n')
    const run = await examine({ CAIRN_DATA: 'taken' }, '--for', 'node')
    finds(run, 'data', 'failure', /holds the data of a primary/)
    finds(run, 'primary', 'failure', /has not joined/)
  })

  it('names the address at which a node with the shared secret finds no primary', async () => {
    const address = `127.0.0.1:${await freePort()}`
    const run = await examine({ CAIRN_JOIN_SECRET: 's'.repeat(32), CAIRN_FLEET_URL: address }, '--for', 'node')
    finds(run, 'primary', 'failure', new RegExp(`${address} cannot be reached`))
  })
})

describe('the doctor of a part that runs on this machine', () => {
  const running: (() => Promise<unknown>)[] = []
  const stopAll = () => Promise.all(running.splice(0).map((stop) => stop()))
  let variables: Variables
  after(stopAll)

  function start(part: string, env: Variables, ...nodeOptions: string[]): void {
    const args = [...nodeOptions, built('deploy/cairn.js'), part]
    const child = spawn(process.execPath, args, { cwd: folder, env, stdio: 'ignore' })
    const ended = once(child, 'exit')
    running.push(async () => child.kill() && ended)
  }

  it('needs no login, and no certificate for the loopback', async () => {
    await selfSigned(join(folder, 'own.key'), join(folder, 'own.pem'), 'own', { host: 'registry.example' })
    variables = {
      ...ports,
      CAIRN_DATA: 'primary',
      CAIRN_DATABASE_URL: database.url,
      CAIRN_TLS_KEY: 'own.key',
      CAIRN_TLS_CERT: 'own.pem',
      CAIRN_ADMIN_PASSWORD: 'planted "password" of the admin',
      CAIRN_SMTP_URL: 'smtp://mailer:planted%2Fmail@mail.example:587',
      CAIRN_PUBLIC_URLS: 'https://registry.example',
      AWS_SECRET_ACCESS_KEY: 'planted-aws-secret',
    }
    start('primary', variables)
    // The doctor of a part that does not run yet tries its ports, which could keep the part from starting.
    await untilDespiteErrors(async () => (await stat(join(folder, 'primary', 'local-admin-token'))).isFile())
    await untilDespiteErrors(async () => (await examine(variables)).code === 0)
    finds(await examine(variables), 'certificates', 'ok', /valid until/)
  })

  it('writes a support bundle without the secrets that were planted', async () => {
    const token = (await readFile(join(folder, 'primary', 'local-admin-token'), 'utf8')).trim()
    const upstream = `https://user:planted@upstream.example/planted-path?key=planted`
    const secrets = [token, variables.CAIRN_ADMIN_PASSWORD, 'planted/mail', variables.AWS_SECRET_ACCESS_KEY, upstream]
    const lines = [...secrets, database.url].map((secret) => JSON.stringify({ msg: `failed with ${secret} today` }))
    await mkdir(join(folder, 'logs'))
    await writeFile(join(folder, 'logs', 'primary.log'), `The password is planted\n${lines.join('\n')}\n`)
    await examine(variables, '--bundle', 'bundle.json')
    const text = await readFile(join(folder, 'bundle.json'), 'utf8')
    assert.doesNotMatch(
      text,
      new RegExp(`planted|${token}|PRIVATE KEY|${/:([^:@/]+)@/.exec(database.url)?.[1] ?? 'planted'}`),
    )
    const { settings, health, log, metrics, findings, jobs } = JSON.parse(text)
    assert.deepEqual([settings.CAIRN_PORT, health.part, log.length], [ports.CAIRN_PORT, 'primary', lines.length])
    assert.ok(findings.length > 5 && Array.isArray(jobs) && metrics.includes('cairn_database_up{part="primary"} 1'))
    assert.equal((await stat(join(folder, 'bundle.json'))).mode & 0o777, 0o600)
  })

  it('checks a node before and after its start, and notices its wrong clock', async () => {
    const env = { CAIRN_URL: `https://127.0.0.1:${ports.CAIRN_PORT}`, NODE_TLS_REJECT_UNAUTHORIZED: '0' }
    const CAIRN_TOKEN = (await readFile(join(folder, 'primary', 'local-admin-token'), 'utf8')).trim()
    const args = [built('deploy/cairn.js'), 'node', 'create', '--json']
    const made = execFileSync(process.execPath, args, { env: { ...env, CAIRN_TOKEN }, stdio: 'pipe' })
    const node = {
      CAIRN_DATA: 'node',
      CAIRN_PORT: String(await freePort()),
      CAIRN_JOIN: JSON.parse(String(made)).join_token,
    }
    finds(await examine(node), 'primary', 'ok', /The primary answers at/)
    start('node', node, '--import', 'data:text/javascript,const now = Date.now; Date.now = () => now() - 600000')
    const isSkewed = ({ text }: { text: string }) => /this node and the primary differ by \d+ minutes/.test(text)
    await untilDespiteErrors(async () => (await fetch(`http://127.0.0.1:${node.CAIRN_PORT}/ready`)).ok)
    await untilDespiteErrors(async () => (await examine(node)).findings.some(isSkewed))
    await stopAll()
    finds(await examine(node), 'primary', 'warning', /cannot be reached/)
  })

  it('reports a database whose keys are in another folder', async () => {
    finds(await examine({ CAIRN_DATABASE_URL: database.url }), 'database', 'failure', /keys are not in/)
    finds(await examine(variables), 'database', 'ok', /answers/)
  })

  it('names the lost keys like the start that failed, although that start has left new ones', async () => {
    // The address of this bucket is not allowed, so a start that gets as far as the bucket fails with another error.
    const env = {
      ...variables,
      CAIRN_DATA: 'failed',
      CAIRN_STORAGE: `s3://files/a?endpoint=http://127.0.0.1:${await freePort()}`,
      AWS_ACCESS_KEY_ID: 'unused',
      AWS_EC2_METADATA_DISABLED: 'true',
    }
    const { stderr } = spawnSync(process.execPath, [built('deploy/cairn.js'), 'primary'], { cwd: folder, env })
    assert.match(String(stderr), /keys are not in/)
    finds(await examine({ ...variables, CAIRN_DATA: 'failed' }), 'database', 'failure', /keys are not in/)
  })
})

it('the censor keeps hosts and the names of metrics', () => {
  const text = 'cairn_upstream_received_bytes_total{host="https://a.example"} at http://b.example:80/.'
  assert.equal(censor(['yes'])(text), text)
})
