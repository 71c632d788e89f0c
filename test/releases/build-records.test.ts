/** Build records in a fleet: from `cairn run`, from tokens of CI systems, from `cairn build record`, and from Artifactory's clients. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { fileURLToPath } from 'node:url'
import pg from 'pg'
import { BuildTable } from '../../primary/delivery/builds/build-table.js'
import { headOf } from '../../primary/delivery/builds/identity.js'
import {
  buildDetailsShape,
  buildInputList,
  buildList,
  buildOutputList,
  versionBuildsShape,
} from '../../protocol/rest/shapes/builds.js'
import { untilCurrent } from '../advisories/current.js'
import { publishNpm } from '../advisories/osv.js'
import { cairn } from '../deploy/scripted.js'
import { consoleSession } from '../support/console-session.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet } from '../support/fleet.js'
import { type TestIssuer, testIssuer } from '../support/issuer.js'
import { publishDocument } from '../support/npm-package.js'
import { digestOf, IMAGE } from '../support/oci-registry.js'
import { newDatabase } from '../support/shared-postgres.js'

const PROGRAM = fileURLToPath(new URL('../../deploy/cairn.js', import.meta.url))
const PASSWORD = 'a password of the builders, 2026'
const COMMIT = '0123456789abcdef0123456789abcdef01234567'
const sha256 = (bytes: string | Uint8Array) => createHash('sha256').update(bytes).digest('hex')
const pipeline = (number: number) => ({
  GITLAB_CI: 'true',
  CI_PROJECT_PATH: 'shop/web',
  CI_PROJECT_URL: 'https://runner:hunter2@git.example/shop/web',
  CI_PIPELINE_ID: String(number),
  CI_COMMIT_SHA: COMMIT,
  CI_JOB_NAME: 'package',
  CI_JOB_TOKEN: 'hunter2',
})

describe('build records', () => {
  let fleet: TestFleet
  let issuer: TestIssuer
  let databaseUrl: string | undefined
  let joinKey: string
  const tokens = { admin: '', ci: '', eve: '', nobody: '' }

  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1/${path}`, body)
  const send = (token: string, method: string, path: string, body?: object | string, type = 'application/json') =>
    fetch(fleet.primaryUrl + path, {
      method,
      headers: { 'content-type': type, ...(token && { authorization: `Bearer ${token}` }) },
      body: typeof body === 'object' ? JSON.stringify(body) : (body ?? null),
    })
  const get = async (path: string, token = tokens.admin) => (await send(token, 'GET', `/api/v1/${path}`)).json()
  const report = (token: string, body: object) => send(token, 'POST', '/api/v1/builds', body)
  const publish = async (token: string, key: string, name: string) => {
    const reply = await send(token, 'PUT', `/repository/${key}/${name}`, publishDocument({ name, version: '1.0.0' }))
    assert.equal(reply.status, 201, await reply.text())
  }
  const builds = async (query = '', token = tokens.admin) => buildList.parse(await get(`builds?${query}`, token)).items
  const newest = async () => {
    const path = `builds/${(await builds())[0]?.id}`
    const build = buildDetailsShape.parse(await get(path))
    const { items: inputs } = buildInputList.parse(await get(`${path}/inputs`))
    return { ...build, inputs, files: buildOutputList.parse(await get(`${path}/outputs`)).items }
  }
  const ofVersion = async (key: string, name: string, version: string, token = tokens.admin) =>
    versionBuildsShape.parse(await get(`repositories/${key}/version/builds?package=${name}&version=${version}`, token))
  const labels = (all: { repository: string; package: string; version: string }[]) =>
    all.map((one) => `${one.repository} ${one.package}@${one.version}`)
  const command = (token: string, words: string[], more: object = {}) =>
    cairn(words, { folder: fleet.dir, environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: token, ...more } })
  const run = async (variables: object, ...words: string[]) => {
    const machine = {
      PATH: process.env.PATH,
      HOME: await mkdtemp(join(fleet.dir, 'home-')),
      npm_config_update_notifier: 'false',
      CAIRN_JOIN: joinKey,
      CAIRN_MDNS: 'no',
    }
    return command(tokens.ci, ['run', ...words], { ...machine, ...variables })
  }
  const script = (text: string) => [process.execPath, '--input-type=module', '-e', text]
  const exchanged = async (claims: object) => {
    const token = await issuer.sign({ sub: 'job', aud: '127.0.0.1', repository_owner: 'acme', ...claims })
    return ((await api('POST', 'auth/oidc/exchange', { token })) as { access_token: string }).access_token
  }

  before(async () => {
    databaseUrl = await newDatabase()
    fleet = await testFleet({ primary: { upstreamAllow: ['127.0.0.1'], databaseUrl } })
    issuer = await testIssuer()
    const create = (key: string, more: object = {}) => api('POST', 'repositories', { key, format: 'npm', ...more })
    await create('outside', { is_public: true })
    await create('own')
    await create('files', { format: 'generic' })
    await create('images', { format: 'oci' })
    await create('cache', { repo_type: 'remote', upstream_url: `${fleet.primaryUrl}/repository/outside/` })
    await create('all', { repo_type: 'virtual' })
    for (const member of ['own', 'cache']) await api('POST', 'repositories/all/members', { member_key: member })
    tokens.admin = fleet.admin.slice('Bearer '.length)
    for (const username of ['ci', 'eve'] as const) {
      await api('POST', 'users', { username, password: PASSWORD })
      const reply = await api('POST', 'auth/login', { username, password: PASSWORD })
      tokens[username] = (reply as { access_token: string }).access_token
    }
    await api('POST', 'grants', { user: 'ci', repository: '*', actions: ['read', 'write'] })
    await api('POST', 'grants', { user: 'eve', repository: 'own', actions: ['read', 'write'] })
    const rule = { issuer: issuer.url, allow_http: true, claims: { repository_owner: 'acme' } }
    await api('PUT', 'trust-rules/acme', { ...rule, account: 'ci', scopes: ['read', 'write'] })
    await publishNpm(fleet, 'outside', 'left', '1.0.0')
    joinKey = ((await api('POST', 'edge-nodes', { name: 'ci', ephemeral: {} })) as { join_token: string }).join_token
  })
  after(async () => {
    await fleet?.close()
    await issuer?.close()
  })

  it('joins what npm installs and publishes in the steps of one CI run, without arguments or credentials', async () => {
    const folder = await mkdtemp(join(fleet.dir, 'web-'))
    const manifest = { name: 'web', version: '1.0.0', dependencies: { left: '1.0.0' } }
    await writeFile(join(folder, 'package.json'), JSON.stringify(manifest))
    const npm = (key: string, ...words: string[]) =>
      run(pipeline(7), '--repository', key, '--', 'npm', '--silent', '--otp=hunter2', ...words)
    const installed = await npm('all', 'install', '--no-audit', '--prefix', folder)
    assert.match(installed.err, /Recorded in build 1: 1 input, 0 outputs\n$/)
    const published = await npm('own', 'publish', folder)
    assert.match(published.err, /Recorded in build 1: 0 inputs, 1 output\n$/)
    assert.equal((await run(pipeline(7), 'sh', '-c', 'exit 3')).code, 3)

    const build = await newest()
    const tarball = await (await send('', 'GET', '/repository/outside/left/-/left-1.0.0.tgz')).arrayBuffer()
    assert.deepEqual(labels(build.inputs), ['cache left@1.0.0'])
    assert.equal(build.inputs[0]?.sha256, sha256(new Uint8Array(tarball)))
    assert.deepEqual([labels(build.files), build.files[0]?.is_verified], [['own web@1.0.0'], true])
    assert.deepEqual(
      [build.name, build.number, build.source, build.commit, build.verified, build.exit_code],
      ['shop/web', '7', 'https://git.example/shop/web', COMMIT, [], 3],
    )
    assert.deepEqual(
      build.steps.map(({ name, exit_code }) => `${name} ${exit_code}`),
      ['package: npm 0', 'package: npm 0', 'package: sh 3'],
    )
    assert.doesNotMatch(JSON.stringify(build), /hunter2/)
    await writeFile(join(fleet.dir, 'package-lock.json'), await readFile(join(folder, 'package-lock.json')))
  })

  it('links the build from its input and from its output, in REST, on pages and in commands', async () => {
    assert.equal((await ofVersion('all', 'left', '1.0.0')).used_by[0]?.id, '1')
    assert.equal((await ofVersion('own', 'web', '1.0.0')).built_by[0]?.id, '1')
    assert.deepEqual((await ofVersion('outside', 'left', '1.0.0')).used_by, [])
    const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    assert.match((await session.get('/browse/own/package/web')).text, /Built by.*\/admin\/builds\/1">shop\/web #7/)
    assert.match((await session.get('/browse/cache/package/left')).text, /Used by builds.*\/admin\/builds\/1"/)
    assert.match((await session.get('/admin/builds/1')).text, /Outputs.*package\/web.*Inputs.*package\/left/s)
    assert.match((await session.get('/admin/builds?commit=0123')).text, /shop\/web #7.*failed/)
    assert.match((await command(tokens.ci, ['build', 'list'])).out, /^1 +shop\/web +7 +0123456789ab +ci .* 3 +web@1/m)
    assert.match((await command(tokens.ci, ['build', 'show', '1'])).out, /^web@1\.0\.0 +own .*^left@1\.0\.0 +cache /ms)
  })

  it('lists the builds that took a version in with what they gave out, for those who may see them', async () => {
    await untilCurrent(fleet)
    const { out } = await command(tokens.admin, ['who-uses', 'left@1.0.0'])
    assert.match(out, /^1 +shop\/web +7 .* left@1\.0\.0 +web@1\.0\.0$/m)
    assert.doesNotMatch((await command(tokens.admin, ['who-uses', 'left@2.0.0'])).out, /BUILD/)
    assert.doesNotMatch((await command(tokens.eve, ['who-uses', 'left@1.0.0'])).out, /BUILD/)
    const session = await consoleSession(fleet.primaryUrl, 'admin', ADMIN_PASSWORD)
    assert.match((await session.get('/admin/who-uses?q=left')).text, /Builds that used it.*shop\/web #7/s)
  })

  it('shows a build to those who see one of its outputs, and of its inputs only what they may see', async () => {
    assert.deepEqual(await builds('', tokens.nobody), [])
    for (const path of ['1', '1/inputs', '1/outputs', 'one'])
      assert.equal((await send('', 'GET', `/api/v1/builds/${path}`)).status, 404, path)
    assert.equal((await builds('', tokens.eve))[0]?.id, '1')
    assert.deepEqual(await get('builds/1/inputs', tokens.eve), { items: [], next: null })
  })

  it('keeps the publishes of parallel builds of one account apart', async () => {
    const put = `await fetch(process.env.CAIRN_URL + '/repository/files/of-8',
      { method: 'PUT', body: '8', headers: { authorization: 'Bearer ' + process.env.CAIRN_TOKEN } })`
    const file = join(fleet.dir, 'of-9')
    await writeFile(file, '9')
    // `cairn upload` publishes through REST.
    const upload = ['sh', '-c', '"$@" >/dev/null', 'sh', process.execPath, PROGRAM, 'upload', 'files', file]
    await Promise.all([run(pipeline(8), ...script(put)), run(pipeline(9), ...upload)])
    const found = (await builds('limit=2')).map(({ number, outputs }) => `${number}: ${labels(outputs)}`)
    assert.deepEqual(found.sort(), ['8: files of-8@', '9: files of-9@'])
  })

  it('records a publish with a token from the exchange under the verified claims, which no report changes', async () => {
    const claims = { repository: 'acme/tool', workflow: 'release', run_id: '4711', run_number: '12', sha: COMMIT }
    await publish(await exchanged(claims), 'own', 'tool')
    const other = await exchanged({ ...claims, repository: 'acme/other', run_id: '4712' })
    await report(await exchanged(claims), { commit: 'another', ref: 'main' })
    const { id, name, commit, ref, verified, issuer: signer, files } = await newest()
    assert.deepEqual([name, commit, ref, signer], ['acme/tool/release', COMMIT, 'main', issuer.url])
    assert.deepEqual(verified, ['system', 'name', 'number', 'url', 'source', 'commit'])
    assert.deepEqual(labels(files), ['own tool@1.0.0'])

    const outputs = [{ repository: 'own', package: 'tool', version: '1.0.0' }]
    assert.equal((await report(other, { outputs })).status, 409)
    const { url, number } = await newest()
    for (const token of [other, tokens.ci, tokens.eve])
      assert.notEqual(((await (await report(token, { name, number, url })).json()) as { id: string }).id, id)
  })

  it('takes lock files as inputs and own versions as outputs, and refuses the versions of others', async () => {
    await publish(tokens.ci, 'own', 'plain')
    const config = {
      mediaType: 'application/vnd.oci.image.config.v1+json',
      digest: digestOf(Buffer.from('{}')),
      size: 2,
    }
    const image = { schemaVersion: 2, mediaType: IMAGE, config, layers: [] }
    await send(tokens.ci, 'POST', `/v2/images/app/blobs/uploads/?digest=${config.digest}`, '{}')
    await send(tokens.ci, 'PUT', '/v2/images/app/manifests/v1', image, IMAGE)
    const record = (token: string, ...words: string[]) =>
      command(token, ['build', 'record', '--name', 'plain', ...words])

    const count = (await builds()).length
    for (const output of ['own/plain@1.0.0', 'own/absent@1.0.0'])
      assert.match((await record(tokens.eve, '--output', output)).err, /You have not published \w+.1\.0\.0 to own/)
    assert.equal((await builds()).length, count)

    const named = ['--output', 'own/plain@1.0.0', '--output', 'images/app:v1', '--lock-file', 'all:package-lock.json']
    assert.match((await record(tokens.ci, ...named)).out, /1 input, 2 outputs\n$/)
    const { inputs, files } = await newest()
    assert.deepEqual(labels(inputs), ['cache left@1.0.0'])
    assert.deepEqual(labels(files), ['own plain@1.0.0', `images app@sha256:${sha256(JSON.stringify(image))}`])
    assert.equal(files[0]?.is_verified, false)
    assert.equal((await ofVersion('images', 'app', 'v1')).built_by[0]?.name, 'plain')
  })

  it("accepts Artifactory's build-info, and leaves out its environment and the artifacts of others", async () => {
    await send(tokens.ci, 'PUT', '/repository/files/mine.jar', 'mine')
    await send(tokens.admin, 'PUT', '/repository/files/theirs.jar', 'theirs')
    const sha1 = createHash('sha1').update('small').digest('hex')
    const headers = { authorization: `Bearer ${tokens.ci}`, 'x-checksum-sha1': sha1 }
    await fetch(`${fleet.primaryUrl}/artifactory/files/a/small.bin`, { method: 'PUT', headers, body: 'small' })
    const [mine, theirs] = [{ sha256: sha256('mine') }, { sha256: sha256('theirs') }]
    const info = {
      name: 'legacy',
      number: '28',
      started: '2026-09-30T12:00:19.893+0300',
      durationMillis: 2000,
      properties: { 'buildInfo.env.TOKEN': 'hunter2' },
      vcs: [{ url: 'https://me:hunter2@git.example/legacy.git', revision: COMMIT }],
      modules: [
        { id: 'a', artifacts: [mine, theirs, { path: 'a/small.bin', sha1 }], dependencies: [theirs, { sha1: 'only' }] },
      ],
    }
    const put = (token: string) =>
      send(token, 'PUT', '/artifactory/api/build?project=x', info, 'application/vnd.org.jfrog.artifactory+json')
    assert.deepEqual([(await put('')).status, (await put(tokens.ci)).status], [401, 204])
    const build = await newest()
    assert.deepEqual(
      [labels(build.files), labels(build.inputs)],
      [['files mine.jar@', 'files a/small.bin@'], ['files theirs.jar@']],
    )
    assert.match(await (await send('', 'GET', '/artifactory/api/system/version')).text(), /"version":"6/)
    assert.deepEqual([build.left_out, build.ended_at], [2, '2026-09-30T09:00:21.893Z'])
    assert.doesNotMatch(JSON.stringify(build), /hunter2/)
  })

  it('makes a release of the outputs of a build, which stays their builder in later stages', async () => {
    await api('POST', 'stages', { name: 'dev', repositories: ['own', 'images'] })
    await api('POST', 'stages', { name: 'live', after: 'dev' })
    const { id = '' } = (await builds('name=plain'))[0] ?? {}
    const created = await command(tokens.admin, ['release', 'create', 'first', '--build', id])
    assert.match(created.out + created.err, /own +plain +1\.0\.0.*images +app +v1/s)
    assert.equal((await command(tokens.admin, ['release', 'promote', 'first'])).code, 0)
    const { items } = (await get('repositories')) as { items: { key: string; format: string }[] }
    const { key = '' } = items.find((one) => one.format === 'npm' && one.key.endsWith('live')) ?? {}
    await api('PATCH', `repositories/${key}`, { is_public: true })
    for (const token of [tokens.admin, tokens.nobody])
      assert.equal((await ofVersion(key, 'plain', '1.0.0', token)).built_by[0]?.id, id)
    assert.deepEqual(labels((await builds('', tokens.nobody)).flatMap(({ outputs }) => outputs)), [
      `${key} plain@1.0.0`,
    ])
    const claim = await report(tokens.admin, { outputs: [{ repository: key, package: 'plain', version: '1.0.0' }] })
    assert.equal(claim.status, 403)
  })

  it('makes no release of a file that was replaced after its build', async () => {
    await api('PATCH', 'repositories/files', { allow_redeploy: true })
    assert.equal((await send(tokens.admin, 'PUT', '/repository/files/mine.jar', 'other')).ok, true)
    const { id = '' } = (await builds('name=legacy'))[0] ?? {}
    const { err } = await command(tokens.admin, ['release', 'create', 'second', '--build', id])
    assert.match(err, /files\/mine\.jar was replaced after the build/)
  })

  it('names a build after the subject of a token that knows no run, and takes inputs from a snapshot', async () => {
    const pod = await exchanged({ sub: 'system:serviceaccount:ci:pod' })
    const taken = await command(tokens.admin, ['repo', 'snapshot', 'outside', 'then', '--json'])
    const { key } = JSON.parse(taken.out) as { key: string }
    await report(pod, { inputs: [{ repository: key, path: 'left/-/left-1.0.0.tgz' }] })
    const { name, verified, inputs } = await newest()
    assert.deepEqual(
      [name, verified, labels(inputs)],
      ['system:serviceaccount:ci:pod', ['name'], [`${key} left@1.0.0`]],
    )
  })

  it('says that a build was not recorded, and keeps its exit code, without a token or without the primary', async () => {
    const anonymous = await run({ ...pipeline(10), CAIRN_TOKEN: undefined }, ...script('process.exit(4)'))
    assert.deepEqual([anonymous.code, /not recorded: that needs CAIRN_TOKEN/.test(anonymous.err)], [4, true])
    // The command waits for the answer of this server, which stops the primary first.
    const server = createServer((_, reply) => void fleet.stopPrimary().then(() => reply.end()))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const cutOff = await run(pipeline(11), ...script(`await fetch('${url}'); process.exit(5)`))
    server.close()
    await fleet.startPrimary()
    assert.deepEqual([cutOff.code, /The build was not recorded: /.test(cutOff.err)], [5, true])
  })

  it('pages the builds that have a version as an input, with cursors that name only visible builds', async () => {
    await publish(tokens.ci, 'own', 'popular')
    const inputs = [{ repository: 'own', package: 'popular', version: '1.0.0' }]
    const own: string[] = []
    for (let number = 0; number < 12; number++) {
      const body = { name: 'user', number: String(number), inputs }
      own.unshift(((await (await report(tokens.eve, body)).json()) as { id: string }).id)
      await report(tokens.ci, body)
    }
    const page = async (query: string) => {
      const { used_by, next, has_more } = await ofVersion('own', 'popular', `1.0.0${query}`, tokens.eve)
      return [used_by.map(({ id }) => id), next, has_more]
    }
    assert.deepEqual(await page(''), [own.slice(0, 10), own[9], true])
    assert.deepEqual(await page(`&after=${own[9]}`), [own.slice(10), null, false])
    assert.deepEqual(await page('&limit=12'), [own, null, false])
  })

  it('bounds the size, number and age of records, and keeps those whose outputs exist', async (t) => {
    const pool = new pg.Pool({ connectionString: databaseUrl })
    t.after(() => pool.end())
    let nowMs = Date.now()
    const table = new BuildTable(pool, () => nowMs, { inputs: 1, steps: 1, perOwner: 2 })
    const user = { id: 'old', name: 'old', email: '', admin: false, disabled: false, groups: [], createdAt: '' }
    const input = (name: string) => ({ scope: '', package: name, version: '1', name, label: '1', key: name })
    const inputs = ['a', 'b'].map((name) => ({ ...input(name), path: null, digest: null }))
    const add = (number: string, key = 'step') =>
      table.add(headOf({ user, token: undefined }, { name: 'old', number }), {
        step: { key },
        inputs,
        outputs: [],
        leftOut: 0,
      })
    for (const number of ['1', '2', '3']) assert.equal((await add(number)).leftOut, 1)
    await assert.rejects(add('3', 'another step'), /at most 1 steps/)
    assert.deepEqual(
      (await builds('name=old')).map(({ number }) => number),
      ['3', '2'],
    )

    assert.equal((await send(tokens.admin, 'DELETE', '/repository/files/of-8')).ok, true)
    nowMs += 91 * 86_400_000
    await table.prune()
    const left = (await builds()).map(({ name, number }) => `${name} ${number}`)
    assert.deepEqual(left, ['legacy 28', 'plain null', 'acme/tool/release 12', 'shop/web 9', 'shop/web 7'])
    assert.equal((await pool.query('select from build_input')).rowCount, 2)
    assert.equal((await command(tokens.admin, ['build', 'remove', '1'])).code, 0)
    assert.deepEqual((await ofVersion('own', 'web', '1.0.0')).built_by, [])
  })
})
