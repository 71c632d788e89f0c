/**
 * The Compose files and the manual's commands for them, in a clone (clone.ts), with npm and Docker as clients. The tests of each suite build
 * on each other. CAIRN_TEST_OLD_RELEASE names a clone of an earlier release with its image in `cairn.tar`, tagged `cairn`: the test of
 * upgrades then starts from there.
 */
import assert from 'node:assert/strict'
import { cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { newHome, program, run, succeeds } from '../clients/client.js'
import { untilDespiteErrors } from '../support/fleet.js'
import { manualBlock } from '../support/manual-blocks.js'
import { packed } from '../support/npm-package.js'
import { tgz } from '../support/tar-writer.js'
import { CLONE, inClone, makeClone } from './clone.js'
import { configurationOf } from './configuration.js'
import {
  asAdmin,
  awaitContainer,
  awaitReady,
  createRepositories,
  docker,
  engineMissing,
  inspect,
  ofConda,
  PAUSE_BACKUPS,
  request,
  scratch,
  tryDocker,
  withEngine,
} from './engine.js'
import { paste } from './paste.js'
import { buildPostgres, buildServices } from './stand-ins.js'

const OLD = process.env.CAIRN_TEST_OLD_RELEASE
const PASSWORD = 'a password for Compose, 2026'
const URLS = { primary: 'http://localhost:8080', 'node-1': 'http://localhost:8081', 'node-2': 'http://localhost:8082' }
const BASIC = join(CLONE, 'deploy', 'compose.yaml')
const SERVICES = join(CLONE, 'deploy', 'compose.services.yaml')
const SETTINGS = join(CLONE, 'deploy', '.env')
const CONFIGURATION = join(scratch, 'registry.yaml')
const AUTHORITY = join(scratch, 'root.crt')

describe('Compose', engineMissing, () => {
  before(async () => {
    await makeClone()
    await tryDocker('rmi', '--no-prune', 'cairn')
    await buildPostgres()
  })

  it('an installation keeps the names of its volumes, whether its folder or -p has named it', async () => {
    const moved = join(scratch, 'registry', 'compose.yaml')
    await cp(BASIC, moved)
    for (const [project, file, ...options] of [
      ['deploy', BASIC],
      ['registry', moved],
      ['mine', BASIC, '-p', 'mine'],
    ] as const) {
      const { volumes } = JSON.parse(await composeOf([file])(...options, 'config', '--format', 'json'))
      for (const name of ['postgres', 'primary', 'node-1', 'node-2'])
        assert.equal(volumes[name].name, `${project}_${name}`)
    }
  })

  it("the manual's settings for a new installation do not rename an existing one", async (t) => {
    await docker('volume', 'create', 'deploy_primary')
    t.after(() => docker('volume', 'rm', 'deploy_primary'))
    assert.match(await paste(manualBlock('install: Compose 1'), inClone()), /installed here already/)
    await assert.rejects(readFile(SETTINGS), { code: 'ENOENT' })
  })

  describe('with a primary and two nodes', () => {
    const own = {
      CAIRN_DATABASE_PASSWORD: 'p@ss/w#rd: 100%',
      BACKUP_FOLDER: join(scratch, 'backups'),
      CONFIGURATION,
      PRIMARY_ENV_FILE: join(scratch, 'primary.env'),
    }
    const compose = composeOf([BASIC], own)
    const pasted = (lines: string) => paste(lines, inClone({ CAIRN_ADMIN_PASSWORD: PASSWORD, ...own }))
    before(async () => {
      await writeFile(CONFIGURATION, configurationOf('from-git'))
      await writeFile(own.PRIMARY_ENV_FILE, 'DEPLOY_PASSWORD=seven-quiet-herons-2026\n')
      await pasted(manualBlock('install: Compose 1'))
      await pasted(manualBlock('install: Compose 2'))
      await prepare()
      await compose('exec', '-T', 'primary', 'sh', '-c', PAUSE_BACKUPS)
    })
    after(async () => {
      await down(compose)
      await rm(SETTINGS)
    })

    it("the manual's settings never overwrite the passwords of an installation", async () => {
      await assert.rejects(pasted(manualBlock('install: Compose 1')), /cannot overwrite/)
    })

    it('serves at one node the package that npm has published at the other', async () => {
      await publish('first', URLS['node-1'])
      await install('first', URLS['node-2'])
    })

    it('serves at a node the image that Docker has pushed to the primary', async () => {
      await writeFile(join(scratch, 'layer.tgz'), tgz([{ name: 'hello', content: 'hello' }]))
      const [pushed, pulled] = ['localhost:8080/oci-local/hello:1', 'localhost:8082/oci-local/hello:1']
      const id = await docker('import', 'layer.tgz', pushed)
      await docker('login', 'localhost:8080', '-u', 'admin', '-p', PASSWORD)
      await docker('push', pushed)
      await docker('rmi', pushed)
      await untilDespiteErrors(async () => (await docker('pull', pulled)) !== '')
      assert.equal(await inspect(pulled, '.Id'), id)
    })

    for (const service of ['postgres', 'primary', 'node-1'])
      it(`serves while ${service} is killed, restarts it, and accepts packages again`, async () => {
        const container = `cairn-${service}-1`
        const restarts = await inspect(container, '.RestartCount')
        const pid = Number(await inspect(container, '.State.Pid'))
        assert.ok(pid > 1, `${service} does not run`)
        // `docker kill` would count as a stop by the operator, after which nothing restarts.
        process.kill(pid, 'SIGKILL')
        await install('first', URLS['node-2'])
        await untilDespiteErrors(async () => (await inspect(container, '.RestartCount')) !== restarts)
        await awaitWrites(URLS['node-1'])
        await publish(`after-${service}`, URLS['node-1'])
        await install(`after-${service}`, URLS['node-2'])
      })

    it('applies the configuration at the start, and a changed one at a restart', async () => {
      const has = async (key: string) =>
        (await request(`${URLS.primary}/api/v1/repositories/${key}`, { headers: asAdmin(PASSWORD) })).ok
      assert.deepEqual([await has('from-git'), await has('added')], [true, false])
      // Git replaces a file instead of writing into it.
      await rm(CONFIGURATION)
      await writeFile(CONFIGURATION, configurationOf('from-git', 'added'))
      await pasted(manualBlock('compose: A configuration file 1'))
      await awaitContainer('cairn-primary-1', () => has('added'))
    })

    it('keeps packages and nodes when all containers are replaced, and a node without its volume joins again', async () => {
      await compose('down')
      await docker('volume', 'rm', 'cairn_node-2')
      await up(compose)
      for (const node of [URLS['node-1'], URLS['node-2']]) await install('first', node)
      assert.deepEqual(
        (await nodeNames(compose)).filter((name) => name === 'node-1'),
        ['node-1'],
      )
    })

    it('lets a node join from outside its network', async (t) => {
      const token = (await pasted(manualBlock('compose: A node in an office 1'))).trim()
      t.after(() => docker('rm', '--force', '--volumes', 'office'))
      const url = 'http://localhost:8083'
      await docker(
        'run',
        '-d',
        '--name',
        'office',
        '-p',
        '8083:8080',
        'cairn',
        'node',
        '--join',
        token,
        '--public-urls',
        url,
      )
      await awaitReady('office', url)
      await install('first', url)
    })

    it('restores a backup from its folder after all volumes are lost', async () => {
      const [key = ''] = (await pasted(manualBlock('compose: Backups 1'))).split('\n')
      await writeFile(join(CLONE, 'recovery.key'), key)
      await compose('down', '--volumes', '--timeout', '0')
      await pasted(manualBlock('compose: Backups 2'))
      await install('first', URLS['node-1'])
    })
  })

  describe('with S3, Prometheus and a proxy', () => {
    const compose = composeOf([BASIC, SERVICES])
    before(async () => {
      await buildServices()
      await up(compose)
      await untilDespiteErrors(
        async () => (await compose('cp', 'proxy:/data/caddy/pki/authorities/local/root.crt', AUTHORITY)) !== undefined,
      )
    })
    after(() => down(compose))

    it('serves npm over TLS, and keeps the files in the bucket', async () => {
      const curl = () => run(program('curl'), ['-f', '--cacert', AUTHORITY, 'https://localhost/ready'], withEngine())
      await untilDespiteErrors(async () => (await curl()).code === 0)
      await publish('secure', 'https://localhost')
      assert.match(await install('secure', 'https://localhost'), /^https:\/\/localhost\/repository\//)
      const size = `${packed({ name: 'secure', version: '1.0.0' }).length}c`
      assert.notEqual(
        await compose('exec', '-T', 's3', 'find', '/buckets/cairn/files', '-type', 'f', '-size', size),
        '',
      )
    })

    it('lets Prometheus scrape all parts and evaluate the alert rules', async () => {
      const ask = async (path: string) =>
        JSON.parse(await (await request(`http://127.0.0.1:9090/api/v1/${path}`)).text()).data
      await untilDespiteErrors(async () => (await ask('query?query=up==1')).result.length === 3)
      assert.match(JSON.stringify(await ask('rules')), /"name":"CairnDown"/)
    })
  })

  it('upgrades from an earlier release with its volumes', {
    skip: !OLD && 'CAIRN_TEST_OLD_RELEASE is not set',
  }, async (t) => {
    const compose = composeOf([BASIC])
    t.after(() => down(compose))
    await docker('load', '--input', join(OLD ?? '', 'cairn.tar'))
    await up(composeOf([join(OLD ?? '', 'deploy', 'compose.yaml')]))
    await publish('old', URLS['node-1'])
    await install('old', URLS['node-2'])
    await docker('tag', 'cairn:test', 'cairn')
    await up(compose)
    for (const service of Object.keys(URLS))
      assert.equal(await inspect(`deploy-${service}-1`, '.Image'), await inspect('cairn:test', '.Id'))
    for (const url of Object.values(URLS)) await install('old', url)
    await publish('new', URLS['node-2'])
    await install('new', URLS['node-1'])
    assert.deepEqual(await nodeNames(compose), ['node-1', 'node-2'])
    await compose('rm', '--stop', '--force', 'node-2')
    await docker('volume', 'rm', 'deploy_node-2')
    await up(compose)
    await install('old', URLS['node-2'])
  })
})

type Compose = (...args: string[]) => Promise<string>

function composeOf(files: string[], variables: Record<string, string> = {}): Compose {
  const secrets = {
    CAIRN_ADMIN_PASSWORD: PASSWORD,
    CAIRN_DATABASE_PASSWORD: 'plain',
    S3_PASSWORD: 'of the bucket',
    ...variables,
  }
  return (...args) =>
    succeeds(ofConda('docker-compose'), [...files.flatMap((file) => ['-f', file]), ...args], withEngine(secrets))
}

async function up(compose: Compose): Promise<void> {
  await compose('up', '--no-build', '--wait').catch(async (cause) => {
    throw new Error(await compose('logs', '--tail', '20'), { cause })
  })
  await prepare()
}

/** Creates the repositories, and waits until every part accepts packages. */
async function prepare(): Promise<void> {
  await untilDespiteErrors(async () => (await request(`${URLS.primary}/ready`)).ok)
  await createRepositories(URLS.primary, PASSWORD, ['generic', 'npm', 'oci'])
  for (const url of Object.values(URLS)) await awaitWrites(url)
}

function down(compose: Compose): Promise<unknown> {
  return compose('down', '--volumes', '--timeout', '0').catch(() => undefined)
}

/** A node is ready before it has reached the primary. */
function awaitWrites(url: string): Promise<void> {
  const put = { method: 'PUT', body: 'probe', headers: asAdmin(PASSWORD) }
  return untilDespiteErrors(
    async () => (await request(`${url}/repository/generic-local/${crypto.randomUUID()}`, put)).ok,
  )
}

async function nodeNames(compose: Compose): Promise<string[]> {
  const script = 'CAIRN_TOKEN=$(cat /data/part/local-admin-token) cairn node list'
  return (await compose('exec', '-T', 'primary', 'sh', '-c', script)).match(/\bnode-\d\b/g)?.sort() ?? []
}

async function npm(url: string, args: string[]): Promise<string> {
  const home = await newHome(scratch)
  const registry = `${url}/repository/npm-local/`
  const secret = asAdmin(PASSWORD).authorization.replace('Basic ', '')
  const credentials = args[0] === 'publish' ? `${registry.replace(/^\w+:/, '')}:_auth=${secret}\n` : ''
  await writeFile(join(home, '.npmrc'), `registry=${registry}\naudit=false\n${credentials}`)
  const cwd = join(home, 'project')
  await mkdir(cwd)
  await writeFile(join(cwd, 'package.json'), '{}')
  await succeeds(program('npm'), args, { cwd, home, variables: { NODE_EXTRA_CA_CERTS: AUTHORITY } })
  return cwd
}

async function publish(name: string, url: string): Promise<void> {
  const file = join(scratch, `${name}.tgz`)
  await writeFile(file, packed({ name, version: '1.0.0' }))
  await npm(url, ['publish', file])
}

/** Waits until the part knows the package. Returns the URL from which npm has fetched it. */
async function install(name: string, url: string): Promise<string> {
  if (url.startsWith('http:'))
    await untilDespiteErrors(async () => (await request(`${url}/repository/npm-local/${name}`)).ok)
  const project = await npm(url, ['install', name])
  assert.equal(await readFile(join(project, 'node_modules', name, 'README.md'), 'utf8'), `# ${name}\n`)
  return JSON.parse(await readFile(join(project, 'package-lock.json'), 'utf8')).packages[`node_modules/${name}`]
    .resolved
}
