/** Release pipelines of the real `jf`, at a node: package clients, copies, moves, and the files and promotions of builds. */
import assert from 'node:assert/strict'
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until } from '../support/fleet.js'
import { WRAPPED_FILES } from '../support/package-files.js'
import { fails, missing, newHome, program, type RunOptions, run } from './client.js'
import { JF, QUIET_JF } from './jfrog.js'

const POM =
  '<project><modelVersion>4.0.0</modelVersion><groupId>acme</groupId><artifactId>app</artifactId><version>1.0</version></project>'

const repositoriesOf = (paths: string[]) => paths.map((path) => path.split('/')[0])

describe('release pipelines with jf', missing(JF), () => {
  let fleet: TestFleet
  let options: RunOptions
  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1/${path}`, body)
  const create = (key: string, format = 'generic', more: object = {}) =>
    api('POST', 'repositories', { key, format, ...more })
  const within = (folder: string) => ({ ...options, cwd: join(options.cwd, folder) })
  /** Fails also for an error that jf only prints. */
  const jf = async (line: string, where = options) => {
    await fleet.settled()
    const { code, output, stdout } = await run(JF, line.split(' '), where)
    assert.ok(code === 0 && !/\[(?:Error|Warn)\]/.test(output), `jf ${line}\n${output}`)
    return stdout
  }
  const refused = (line: string) => fleet.settled().then(() => fails(JF, line.split(' '), options))
  const write = async (files: Record<string, string | Buffer>) => {
    for (const [path, content] of Object.entries(files)) {
      await mkdir(dirname(join(options.cwd, path)), { recursive: true })
      await writeFile(join(options.cwd, path), content)
    }
  }
  const found = async (line: string): Promise<string[]> =>
    (JSON.parse(await jf(`rt search ${line}`)) as { path: string }[]).map(({ path }) => path).sort()
  const get = async (path: string) => {
    const reply = await fetch(`${fleet.primaryUrl}/repository/${path}`, { headers: { authorization: fleet.admin } })
    return reply.ok ? reply.text() : reply.status
  }

  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    const url = fleet.nodeUrls[0] ?? ''
    const { items } = (await api('GET', 'edge-nodes')) as { items: { id: string }[] }
    await api('PATCH', `edge-nodes/${items[0]?.id}`, { repositories: ['*'] })
    await create('dev')
    await create('prod', 'generic', { allow_redeploy: true })
    await create('npm-dev', 'npm')
    await create('modules', 'go')
    const { value: token } = (await api('POST', 'auth/tokens', { name: 'ci', scopes: ['*'] })) as { value: string }
    await until(
      async () =>
        (await fetch(`${url}/repository/modules/`, { headers: { authorization: `Bearer ${token}` } })).status !== 401,
    )
    const home = await newHome(fleet.dir)
    const variables = {
      ...QUIET_JF,
      npm_config_registry: `${url}/artifactory/api/npm/npm-dev`,
      npm_config_update_notifier: 'false',
      npm_config_audit: 'false',
      GOPROXY: 'off',
      GOSUMDB: 'off',
      GOTOOLCHAIN: 'local',
    }
    options = { home, cwd: home, variables }
    await jf(
      `config add cairn --artifactory-url ${url}/artifactory --user admin --access-token ${token} --interactive=false`,
    )
    await write({ 'in/a.txt': 'a', 'in/b.log': 'bb', 'in/sub/c.txt': 'ccc' })
  })
  after(() => fleet.close())

  it('jf npm publishes and installs', async () => {
    await write({
      'widget/package.json': '{"name":"widget","version":"1.0.0"}',
      'shop/package.json': '{"name":"shop","version":"1.0.0","dependencies":{"widget":"1.0.0"}}',
    })
    await jf(
      'npm-config --global --repo-resolve npm-dev --repo-deploy npm-dev --server-id-resolve cairn --server-id-deploy cairn',
    )
    await jf('npm publish --build-name widget --build-number 1', within('widget'))
    await jf('rt build-publish widget 1', within('widget'))
    await jf('npm install', within('shop'))
    assert.ok((await readdir(join(options.cwd, 'shop/node_modules'))).includes('widget'))
  })

  it('jf go-publish publishes a module', missing(program('go')), async () => {
    await write({ 'lib/go.mod': 'module example.test/lib\n\ngo 1.22\n', 'lib/lib.go': 'package lib\n' })
    await jf('go-config --repo-deploy modules --server-id-deploy cairn', within('lib'))
    await jf('go-publish v1.2.0 --build-name lib --build-number 1', within('lib'))
    assert.equal(await get('modules/example.test/lib/@v/list'), 'v1.2.0\n')
  })

  it('jf go-publish can be repeated, and its build promotes only its own version', missing(program('go')), async () => {
    await create('released-modules', 'go')
    await jf('go-publish v1.3.0', within('lib'))
    await jf('go-publish v1.3.0', within('lib'))
    await jf('go-publish v1.4.0 --build-name lib --build-number 2', within('lib'))
    await jf('rt build-publish lib 2')
    assert.equal((await found('modules/* --build lib/2')).length, 2)
    await jf('rt build-promote lib 2 released-modules')
    assert.equal(await get('released-modules/example.test/lib/@v/list'), 'v1.4.0\n')
    assert.equal(await get('modules/example.test/lib/@v/list'), 'v1.2.0\nv1.3.0\n')
  })

  it('copies files and folders with their properties, also to other paths and over a file', async () => {
    await jf('rt upload in/(*) dev/app/{1} --target-props os=linux')
    await jf('rt copy dev/app/*.txt prod/ --dry-run')
    assert.deepEqual(await found('prod/'), [])
    await jf('rt copy dev/app/*.txt prod/')
    assert.deepEqual(await found('prod/ --props os=linux'), ['prod/app/a.txt', 'prod/app/sub/c.txt'])
    await jf('rt copy dev/app/(*) prod/v1/{1}')
    assert.deepEqual(await found('prod/v1/'), ['prod/v1/a.txt', 'prod/v1/b.log', 'prod/v1/sub/c.txt'])
    await jf('rt copy dev/app/a.txt prod/latest --flat')
    await jf('rt copy dev/app/b.log prod/latest --flat')
    assert.equal(await get('prod/latest'), 'bb')
    assert.match(await refused('rt copy prod/latest dev/app/a.txt --flat'), /is in dev with other bytes/)
  })

  it('copies whole folders', async () => {
    await create('whole')
    await jf('rt copy dev/* whole/')
    await jf('rt copy dev/app/ whole/new/')
    assert.deepEqual(await found('whole/*c.txt'), ['whole/app/sub/c.txt', 'whole/new/app/sub/c.txt'])
  })

  it('jf moves a folder, and leaves an excluded file', async () => {
    await create('archive')
    await jf('rt move dev/app/* archive/ --exclusions *.log')
    assert.deepEqual(await found('dev/app/'), ['dev/app/b.log'])
    assert.deepEqual(await found('archive/'), ['archive/app/a.txt', 'archive/app/sub/c.txt'])
  })

  it('jf moves the files of a Maven version together, although it names them one by one', async () => {
    for (const key of ['jars-dev', 'jars-prod']) await create(key, 'maven')
    await write({ 'mvn/app-1.0.pom': POM, 'mvn/app-1.0.jar': 'jar' })
    await jf('rt upload mvn/(*) jars-dev/acme/app/1.0/{1} --threads 1')
    assert.match(await refused('rt copy jars-dev/acme/app/1.0/app-1.0.jar jars-prod/x.jar --flat'), /keep their paths/)
    await jf('rt move jars-dev/acme/app/1.0/* jars-prod/')
    assert.equal(await get('jars-dev/acme/app/1.0/app-1.0.jar'), 404)
    assert.equal(await get('jars-prod/acme/app/1.0/app-1.0.jar'), 'jar')
    assert.match(String(await get('jars-prod/acme/app/maven-metadata.xml')), /<version>1\.0</)
  })

  it('finds and downloads the files of a build, also of the latest one and after it was promoted', async () => {
    for (const number of [1, 2]) {
      await write({ 'out/x.bin': `x${number}`, 'out/y.bin': `y${number}` })
      await jf(`rt upload out/(*) dev/${number}/{1} --build-name shop/web --build-number ${number}`)
      await jf(`rt build-publish shop/web ${number}`)
    }
    assert.deepEqual(await found('--build shop\\/web/1'), ['dev/1/x.bin', 'dev/1/y.bin'])
    assert.deepEqual(await found('dev/*x.bin --build shop\\/web'), ['dev/2/x.bin'])
    assert.deepEqual(await found('dev/ --build shop\\/web/3'), [])
    assert.match(await refused('rt build-promote shop/web 3 prod'), /There is no build shop\/web\/3/)
    for (let time = 0; time < 2; time++)
      await jf('rt build-promote shop/web 1 prod --status released --props qa=passed')
    assert.deepEqual(await found('*/1/* --props qa=passed'), ['prod/1/x.bin', 'prod/1/y.bin'])
    assert.equal(await get('dev/1/x.bin'), 404)
    await jf('rt download * got/ --flat --build shop\\/web/1')
    assert.deepEqual(await readdir(join(options.cwd, 'got')), ['x.bin', 'y.bin'])
  })

  for (const { format, file, bytes } of WRAPPED_FILES)
    it(`promotes a build with a ${format} package`, async () => {
      for (const key of ['in', 'out']) await create(`${key}-${format}`, format)
      await write({ [file]: bytes })
      await jf(`rt upload ${file} in-${format}/ --build-name ${format} --build-number 1`)
      await jf(`rt build-publish ${format} 1`)
      await jf(`rt build-promote ${format} 1 out-${format}`)
      assert.deepEqual(await found(`*-${format}/*${file.slice(file.lastIndexOf('.'))}`).then(repositoriesOf), [
        `out-${format}`,
      ])
    })

  it('a search for a build is refused if jf would drop files whose SHA-1 is unknown', async () => {
    assert.match(await refused('rt search --build cargo/1'), /SHA-1 is not recorded/)
  })

  it('a build enters the next stage as a release, once it meets the conditions, and cannot skip a stage', async () => {
    await api('POST', 'stages', { name: 'dev', repositories: ['npm-dev'] })
    await api('POST', 'stages', { name: 'qa', after: 'dev', sealed: true, approvals: 1 })
    await api('POST', 'stages', { name: 'live', after: 'qa', sealed: true })
    assert.match(await refused('rt build-promote widget 1 npm-live --copy'), /sealed stage live/)
    const [, release] =
      /(widget-\S+) cannot enter qa: .*approv/.exec(await refused('rt build-promote widget 1 npm-qa')) ?? []
    assert.equal(typeof (await get('npm-dev/widget')), 'string')
    const login = { username: 'olga', password: `${ADMIN_PASSWORD}!` }
    await api('POST', 'users', { ...login, is_admin: true })
    const { access_token } = (await api('POST', 'auth/login', login)) as { access_token: string }
    const headers = { authorization: `Bearer ${access_token}`, 'content-type': 'application/json' }
    await fetch(`${fleet.primaryUrl}/api/v1/releases/${release}/approvals`, { method: 'POST', headers, body: '{}' })
    await jf('rt build-promote widget 1 npm-qa --copy')
    await jf('rt build-promote widget 1 npm-live')
    assert.deepEqual(repositoriesOf(await found('npm-*/*.tgz')), ['npm-dev', 'npm-live'])
  })
})
