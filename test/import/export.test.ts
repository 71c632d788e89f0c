/** `cairn export` from one fleet, and the import of its folder into another. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { cp, mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { writePatch } from '../../deploy/transfer/export-patch.js'
import type { ImportStatus } from '../../protocol/rest/shapes/imports.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { type ExportLine, lineShape, MANIFEST_NAME } from '../../protocol/stores/export/manifest.js'
import { missing, newHome, program, succeeds } from '../clients/client.js'
import { pom } from '../formats/maven/jar.js'
import type { Place } from '../formats/script.js'
import { scripts } from '../formats/scripts.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, untilDespiteErrors } from '../support/fleet.js'
import { packed } from '../support/npm-package.js'
import { writeLayout } from '../support/oci-layout.js'
import { tgz } from '../support/tar-writer.js'
import { artifactsOf, cairn, download, importAll, writeFiles } from './command.js'

const SKOPEO = program('skopeo')
const SITE = { preset: 'cypress', moving_paths: 'latest/*', upstream_hosts: 'releases.example' }

describe('cairn export', () => {
  let from: TestFleet
  let to: TestFleet
  let trust: string[]
  before(async () => {
    from = await testFleet()
    await mkdir(join(from.dir, 'out'))
    to = await testFleet({ primary: { importFolder: join(from.dir, 'out') } })
    trust = ['--option', `trust=${((await from.api('GET', '/api/v1/log')) as { key: string }).key}`]
  })
  after(() => Promise.allSettled([from?.close(), to?.close()]))

  const at = (...path: string[]) => join(from.dir, 'out', ...path)
  const create = (key: string, format = 'generic') =>
    from.api('POST', '/api/v1/repositories', { key, format, repo_type: 'local', is_public: false })
  const send = async (method: string, path: string, body?: string | Buffer) => {
    const init = { method, headers: { authorization: from.admin }, body } as RequestInit
    const reply = await fetch(from.primaryUrl + path, init)
    assert.ok(reply.ok, `${path}: ${await reply.text()}`)
  }
  const put = (path: string, body: string | Buffer) => send('PUT', `/repository/${path}`, body)
  const exported = async (name: string, ...args: string[]) => {
    const { code, err } = await cairn(from, ['export', at(name), ...args])
    assert.equal(code, 0, err)
    return linesIn(at(name))
  }
  const refusal = async (name: string, ...args: string[]) => {
    const { code, out, err } = await cairn(to, ['import', 'plan', name, '--yes', ...args])
    assert.notEqual(code, 0)
    return out + err
  }

  describe('of all formats', () => {
    const placeAt = (fleet: TestFleet, format: string): Place => ({
      writeTo: `${fleet.primaryUrl}/repository/${format}-own`,
      readFrom: `${fleet.primaryUrl}/repository/${format}-own-all`,
      send: (url, init = {}) => fetch(url, init as RequestInit),
      authorization: fleet.admin,
      user: { name: 'admin', password: ADMIN_PASSWORD },
    })
    before(async () => {
      for (const { format, writes } of scripts) {
        const [key, common] = [`${format}-own`, { format, is_public: true }]
        await from.api('POST', '/api/v1/repositories', { ...common, key, repo_type: 'local' })
        await from.api('POST', '/api/v1/repositories', {
          ...common,
          key: `${key}-all`,
          repo_type: 'virtual',
          members: [key],
        })
        for (const step of writes) await step.run(placeAt(from, format))
      }
      await from.api('POST', '/api/v1/repositories', {
        key: 'terraform-own-mirror',
        format: 'terraform',
        repo_type: 'remote',
        upstream_url: `${from.primaryUrl}/repository/terraform-own`,
        settings: { registry_hosts: 'registry.example' },
      })
      const site = { format: 'generic', repo_type: 'remote', upstream_url: from.primaryUrl, settings: SITE }
      await from.api('POST', '/api/v1/repositories', { key: 'generic-own-site', allow_redeploy: true, ...site })
      await exported('all', '*-own*')
      await importAll(to, 'all', ['all', ...trust])
    })

    it('gives the same versions, files, dates, tags and notes after an import', async () => {
      assert.equal((await cairn(to, ['export', at('again'), '*-own*'])).code, 0)
      const contents = async (name: string) =>
        (await linesIn(at(name))).flatMap((line): object[] => {
          if (line.kind !== 'version') return line.kind === 'package' ? [line] : []
          return [/\/(?:_|-\/)blobs$/.test(line.package) ? { ...line, published_at: '' } : line]
        })
      const original = await contents('all')
      assert.equal(new Set(original.map((line) => 'repository' in line && line.repository)).size, scripts.length)
      assert.deepEqual(await contents('again'), original)
    })

    it('a remote repository keeps its settings through export and import', async () => {
      const settingsOf = async (key: string) =>
        ((await to.api('GET', `/api/v1/repositories/${key}`)) as { settings: object }).settings
      assert.deepEqual(await settingsOf('terraform-own-mirror'), { registry_hosts: 'registry.example' })
      assert.deepEqual(await settingsOf('generic-own-site'), SITE)
      const site = (await to.api('GET', '/api/v1/repositories/generic-own-site')) as { allow_redeploy: boolean }
      assert.equal(site.allow_redeploy, true)
    })

    it('an import counts the files of an export, and not its versions', async () => {
      const { length } = (await linesIn(at('all'))).flatMap((line) => (line.kind === 'version' ? line.files : []))
      const { survey, rounds, repositories } = (await to.api('GET', '/api/v1/imports/all')) as ImportStatus
      const copied = repositories.reduce((sum, one) => sum + one.copied.files, 0)
      assert.deepEqual([survey?.files, rounds[0]?.files, copied], [length, length, length])
    })

    for (const { format, reads } of scripts)
      it(`answers the clients of ${format} as before after an import`, async () => {
        // Indexes over a whole repository follow its packages by about a second.
        for (const step of reads) await untilDespiteErrors(() => step.run(placeAt(to, format)).then(() => true))
      })
  })

  it('writes a Maven tree with metadata and checksums', async () => {
    await create('tree', 'maven')
    for (const version of ['1.0', '1.1'])
      await put(`tree/org/example/a/${version}/a-${version}.pom`, pom('org.example', 'a', version))
    await put('tree/org/example/a/1.1/a-1.1.jar', 'abc')
    await put('tree/org/example/b/1/b-1.pom', pom('org.example', 'b', '1'))
    await exported('tree', 'tree', '--package', 'org.example:a')
    const text = (path: string) => readFile(at('tree/tree/org/example', path), 'utf8')
    assert.match(await text('a/maven-metadata.xml'), /<release>1\.1<\/release>/)
    // The test vector of FIPS 180.
    assert.equal(await text('a/1.1/a-1.1.jar.sha1'), 'a9993e364706816aba3e25717850c26c9cd0d89d')
    assert.deepEqual(await readdir(at('tree/tree/org/example')), ['a'])
  })

  it('writes image layouts that skopeo reads, and keeps a shared layer once', missing(SKOPEO), async () => {
    await create('images', 'oci')
    const layer = tgz([{ name: 'a', content: randomBytes(1_100_000) }])
    const digest = await writeLayout(at('made'), layer, ['amd64', 'arm64'])
    const options = { cwd: from.dir, home: await newHome(from.dir) }
    const copy = ['--insecure-policy', 'copy', '--all']
    for (const name of ['shop/web', 'shop/db']) {
      const image = `docker://${new URL(from.primaryUrl).host}/images/${name}:1.0`
      const login = ['--dest-tls-verify=false', '--dest-creds', `admin:${ADMIN_PASSWORD}`]
      await succeeds(SKOPEO, [...copy, ...login, `oci:${at('made')}:image`, image], options)
    }
    await exported('images', 'images', '--package', 'shop/*')
    await succeeds(SKOPEO, [...copy, `oci:${at('images/images/shop/web')}:1.0`, `dir:${at('copied')}`], options)
    assert.equal(`sha256:${sha256(await readFile(at('copied/manifest.json')))}`, digest)
    assert.equal((await stat(at('images/images/shop/db/blobs/sha256', sha256(layer)))).nlink, 2)
  })

  it('leaves out what the caller may not read, and what is blocked', async () => {
    await create('parts')
    await create('secret')
    for (const path of ['parts/open/a', 'parts/open/bad', 'parts/closed/b', 'secret/c']) await put(path, path)
    await from.api('PATCH', '/api/v1/repositories/parts', { blocked: [{ name: 'open/bad', reason: 'Malware' }] })
    const draft = { name: 'narrow', scopes: ['read:parts/open/'] }
    const { value: token } = (await from.api('POST', '/api/v1/auth/tokens', draft)) as { value: string }
    const { out } = await cairn(from, ['export', at('narrow'), 'parts', '--json'], { token })
    assert.deepEqual([JSON.parse(out).files, JSON.parse(out).withheld], [1, 1])
    assert.doesNotMatch(await readFile(at('narrow', MANIFEST_NAME), 'utf8'), /closed|secret|open\/bad/)
    assert.equal((await cairn(from, ['export', at('hidden'), 'secret'], { token })).code, 3)
  })

  it('keeps a branch whose newest commit is blocked at the commit that clients get', async () => {
    await create('models', 'huggingface')
    for (const file of ['good', 'bad']) await put(`models/acme/moss/resolve/main/${file}`, file)
    const { sha: versions } = JSON.parse(await download(from, 'models/api/models/acme/moss'))
    await from.api('PATCH', '/api/v1/repositories/models', {
      blocked: [{ name: 'acme/moss', versions, reason: 'Malware' }],
    })
    const lists = (await exported('rewound', 'models')).flatMap((line) =>
      line.kind === 'document' ? [line.place, line.text] : [],
    )
    assert.deepEqual(lists, ['acme/moss/-/refs/main', `${sha256('good')} good\n`])
  })

  it('carries names that no disk can hold', async () => {
    await create('odd')
    const paths = ['a', 'a/b', 'a.part', 'ü ?#%/x', 'n'.repeat(255)]
    for (const path of paths) await put(`odd/${path.split('/').map(encodeURIComponent).join('/')}`, path)
    await exported('odd', 'odd')
    await importAll(to, 'odd', ['odd', ...trust])
    const found = (await artifactsOf(to, 'odd')).map(({ path, digest }) => [path, digest])
    assert.deepEqual(found.sort(), paths.map((path) => [path, sha256(path)]).sort())
  })

  it('rejects a manifest whose paths leave the folder', () => {
    const file = { size: 1, sha256: sha256(''), hashes: {} }
    const line = {
      kind: 'version',
      repository: 'r',
      package: 'p',
      version: '',
      published_at: '2026-01-01T00:00:00Z',
      entry: '',
    }
    const accepts = (path: object, repository = 'r') =>
      lineShape.safeParse({ ...line, repository, files: [{ ...file, ...path }] }).success
    assert.ok(accepts({ path: 'a/b' }))
    for (const path of ['../a', '/a', 'a/../../b'])
      assert.ok(!accepts({ path }) && !accepts({ path: 'a', place: path }))
    assert.ok(!accepts({ path: 'a' }, '..'))
  })

  it('continues an interrupted export without fetching a file twice, and writes into no other folder', async () => {
    await create('resumed')
    for (const name of ['a', 'b']) await put(`resumed/${name}`, name.repeat(100))
    await exported('resumed', 'resumed')
    assert.equal((await cairn(from, ['export', at('resumed'), 'resumed'])).code, 5)
    assert.equal((await cairn(from, ['export', at(), 'resumed'])).code, 5)
    await mkdir(at('resumed/.cairn/unfinished'), { recursive: true })
    await rename(at('resumed', MANIFEST_NAME), at('resumed/.cairn/unfinished', MANIFEST_NAME))
    await rm(at('resumed/resumed/b'))
    await writeFile(at('resumed/.cairn/unfinished', `${sha256('b'.repeat(100))}.part`), 'b'.repeat(40))
    assert.match(await refusal('resumed', ...trust), /was interrupted/)
    const { ino } = await stat(at('resumed/resumed/a'))
    await exported('resumed', 'resumed')
    assert.equal((await stat(at('resumed/resumed/a'))).ino, ino)
    assert.equal(await readFile(at('resumed/resumed/b'), 'utf8'), 'b'.repeat(100))
    assert.ok(!existsSync(at('resumed/.cairn')))
  })

  it('an export is refused without the right key, with a changed byte, or without a file', async () => {
    await create('signed')
    for (const name of ['a', 'b']) await put(`signed/${name}`, name)
    await exported('signed', 'signed')
    const changed = async (name: string, change: (folder: string) => Promise<void>) => {
      await cp(at('signed'), at(name), { recursive: true })
      await change(at(name))
      return refusal(name, ...trust)
    }
    const rewrite = (edit: (text: string) => string) => async (folder: string) =>
      writeFile(join(folder, MANIFEST_NAME), edit(await readFile(join(folder, MANIFEST_NAME), 'utf8')))
    const redated = (text: string) => text.replace(/"published_at":"\d{4}/, '"published_at":"1999')
    const resealed = (text: string) => {
      const start = text.indexOf('{"kind":"signature"')
      const body = redated(text.slice(0, start))
      return body + text.slice(start).replace(/[0-9a-f]{64}/, sha256(body))
    }
    const { key: other } = (await to.api('GET', '/api/v1/log')) as { key: string }
    assert.match(await refusal('signed'), /option trust=KEY/)
    assert.match(await refusal('signed', '--option', `trust=${other}`), /another registry/)
    assert.match(
      await changed('byte', (folder) => writeFile(join(folder, 'signed/b'), 'c')),
      /signed\/b has other bytes/,
    )
    assert.match(await changed('lost', (folder) => rm(join(folder, 'signed/b'))), /signed\/b is missing/)
    assert.match(await changed('dated', rewrite(redated)), /changed after it was signed/)
    assert.match(await changed('sealed', rewrite(resealed)), /not signed by the trusted key/)
    assert.match(
      await changed(
        'cut',
        rewrite((text) => text.replace(/[^\n]*\n$/, '')),
      ),
      /incomplete/,
    )
    await assert.rejects(artifactsOf(to, 'signed'), /404/)
  })

  it('carries new versions, tags and removals in increments, and notices one that is missing or old', async () => {
    await create('gap', 'npm')
    const publish = (version: string) =>
      send('PUT', `/api/v1/repositories/gap/upload/moss-${version}.tgz`, packed({ name: 'moss', version }))
    const tag = (method: string, name: string, version?: string) =>
      send(method, `/repository/gap/-/package/moss/dist-tags/${name}`, JSON.stringify(version))
    await publish('1.0.0')
    await publish('1.1.0')
    await tag('PUT', 'beta', '1.1.0')
    const [head] = await exported('week-1', 'gap')
    await publish('2.0.0')
    await tag('DELETE', 'beta')
    assert.deepEqual(versionsIn(await exported('week-2', 'gap', '--since', at('week-1'))), ['2.0.0'])
    const [oldest] = await artifactsOf(from, 'gap')
    await from.api('DELETE', `/api/v1/repositories/gap/artifacts/${oldest?.path}`)
    await from.api('POST', '/api/v1/log/rotate-key', {})
    assert.deepEqual(versionsIn(await exported('week-3', 'gap', '--since', at('week-2'))), [])
    const moment = head?.kind === 'export' ? head.at : ''
    assert.deepEqual(versionsIn(await exported('lately', 'gap', '--since', moment)), ['2.0.0'])

    await importAll(to, 'week-1', ['week-1', ...trust])
    assert.match(await refusal('week-3', ...trust), /An export is missing/)
    await importAll(to, 'week-2', ['week-2', ...trust])
    await importAll(to, 'week-3', ['week-3', ...trust])
    assert.match(await refusal('week-1', ...trust), /is older than/)
    const packument = JSON.parse(await download(to, 'gap/moss'))
    assert.deepEqual(Object.keys(packument.versions), ['1.1.0', '2.0.0'])
    assert.deepEqual(packument['dist-tags'], { latest: '2.0.0' })
  })

  describe('with deltas', () => {
    const COMMON = randomBytes(1_100_000)
    const build = (number: number) =>
      tgz([
        { name: 'a', content: COMMON },
        { name: 'b', content: `build ${number}` },
      ])
    const publish = (key: string, number: number) => put(`${key}/app-${number}.tgz`, build(number))
    const next = (key: string, week: number, ...args: string[]) =>
      exported(`${key}-${week}`, key, ...(week === 1 ? ['--deltas'] : ['--since', at(`${key}-${week - 1}`)]), ...args)
    const carry = (name: string) => importAll(to, name, [name, ...trust])
    const digestsAt = async (fleet: TestFleet, key: string) =>
      (await artifactsOf(fleet, key)).map(({ path, digest }) => `${path} ${digest}`).sort()
    const assertArrived = async (key: string) => assert.deepEqual(await digestsAt(to, key), await digestsAt(from, key))
    const patchesOf = async (name: string) =>
      (await readdir(at(name, '.cairn/patches'))).map((patch) => at(name, '.cairn/patches', patch))
    const basesIn = (lines: ExportLine[]) =>
      lines.flatMap((line) => (line.kind === 'version' ? line.files.flatMap(({ base }) => base?.path ?? []) : []))
    const begin = async (key: string) => {
      await create(key)
      await publish(key, 1)
      await next(key, 1)
      await carry(`${key}-1`)
    }

    it('patches have bases in any earlier export or in the same one, and known bytes do not travel', async () => {
      await create('chain')
      for (const number of [1, 2, 3]) await publish('chain', number)
      const [head] = await next('chain', 1)
      // Earlier releases accept only layout 1.
      assert.equal(head?.kind === 'export' && head.layout, 2)
      assert.deepEqual(await readdir(at('chain-1/chain')), ['app-1.tgz'])
      await next('chain', 2)
      await carry('chain-1')
      await carry('chain-2')
      await rm(at('chain-1'), { recursive: true })
      assert.deepEqual(await readdir(at('chain-2')), [MANIFEST_NAME])
      await publish('chain', 4)
      await put('chain/copy.tgz', build(2))
      await put('chain/app-5.tgz', randomBytes(COMMON.length))
      const { out } = await cairn(from, ['export', at('chain-3'), 'chain', '--since', at('chain-2')])
      assert.match(out, /Deltas saved 2\.\d.*patches 1, files that cross only once 1/)
      assert.deepEqual(await readdir(at('chain-3/chain')), ['app-5.tgz'])
      await carry('chain-3')
      await assertArrived('chain')
    })

    it('an increment without --deltas has ordinary files, and mentions the flag', async () => {
      await create('plain')
      await publish('plain', 1)
      await exported('plain-1', 'plain')
      await publish('plain', 2)
      const { out } = await cairn(from, ['export', at('plain-2'), 'plain', '--since', at('plain-1')])
      assert.match(out, /--deltas may replace/)
      assert.equal(sha256(await readFile(at('plain-2/plain/app-2.tgz'))), sha256(build(2)))
      assert.match(await readFile(at('plain-2', MANIFEST_NAME), 'utf8'), /"layout":1/)
      await publish('plain', 3)
      assert.deepEqual(basesIn(await next('plain', 3, '--deltas')), ['app-2.tgz'])
    })

    it('a file that never crossed, or that the exporter may not download, is no base', async () => {
      const block = (name: string) =>
        from.api('PATCH', '/api/v1/repositories/unseen', { blocked: [{ name, reason: 'Malware' }] })
      await create('unseen')
      for (const number of [1, 2]) await put(`unseen/${number}/app.tgz`, build(number))
      await block('1/app.tgz')
      await next('unseen', 1)
      await put('unseen/3/app.tgz', build(1))
      const draft = { name: 'third', scopes: ['read:unseen/3/'] }
      const { value: token } = (await from.api('POST', '/api/v1/auth/tokens', draft)) as { value: string }
      await cairn(from, ['export', at('unseen-narrow'), 'unseen', '--since', at('unseen-1')], { token })
      assert.deepEqual(basesIn(await linesIn(at('unseen-narrow'))), [])
      assert.deepEqual(basesIn(await exported('unseen-wide', 'unseen', '--since', at('unseen-1'))), ['2/app.tgz'])
      await block('2/app.tgz')
      assert.deepEqual(basesIn(await next('unseen', 2)), [])
    })

    it('a restored file travels again, and a deprecated one does not', async () => {
      await create('back', 'npm')
      const tarball = tgz([
        { name: 'package/package.json', content: '{"name":"moss","version":"1.0.0"}' },
        { name: 'package/a', content: COMMON },
      ])
      await send('PUT', '/api/v1/repositories/back/upload/moss-1.0.0.tgz', tarball)
      await next('back', 1)
      const packument = JSON.parse(await download(from, 'back/moss?write=true'))
      packument.versions['1.0.0'].deprecated = 'Too old'
      await put('back/moss', JSON.stringify(packument))
      const [path] = basesIn(await next('back', 2))
      assert.deepEqual(await readdir(at('back-2')), [MANIFEST_NAME])
      await from.api('DELETE', `/api/v1/repositories/back/artifacts/${path}`)
      await next('back', 3)
      await send('POST', `/api/v1/repositories/back/artifacts/${path}/restore`)
      assert.deepEqual(basesIn(await next('back', 4)), [])
    })

    it('a damaged or missing patch stops the import before it publishes anything', async () => {
      await begin('torn')
      await put('torn/a', 'a')
      await publish('torn', 2)
      await next('torn', 2)
      const [patch = ''] = await patchesOf('torn-2')
      await rm(patch)
      assert.match(await refusal('torn-2', ...trust), /app-2.tgz is missing, and has no patch/)
      const verbatim = Buffer.alloc(7 + build(2).length, 'V')
      verbatim.writeUIntBE(build(2).length, 1, 6)
      for (const frames of [Buffer.from('E'), verbatim]) {
        await writeFile(patch, ['CAIRNP1\n', frames])
        assert.match(await refusal('torn-2', '--name', 'torn-2', ...trust), /refused: torn.app-2.tgz cannot be rebuilt/)
      }
      assert.equal((await artifactsOf(to, 'torn')).length, 1)
    })

    it('a base that is damaged at the importing side holds back only its own package', async () => {
      const base = randomBytes(COMMON.length)
      await create('rotten')
      await put('rotten/app-1', base)
      await next('rotten', 1)
      await carry('rotten-1')
      const store = join(to.dir, 'primary/store/blobs')
      const stored = (await readdir(store, { recursive: true })).find((path) => path.endsWith(sha256(base).slice(-32)))
      await writeFile(join(store, stored ?? ''), 'rust', { flag: 'r+' })
      await put('rotten/app-2', Buffer.concat([base, Buffer.of(1)]))
      await put('rotten/notes', 'notes')
      await next('rotten', 2)
      await refusal('rotten-2', '--name', 'rotten-2', ...trust)
      assert.match((await cairn(to, ['import', 'report', 'rotten-2'])).out, /base app-1 cannot be read here/)
      assert.equal(await download(to, 'rotten/notes'), 'notes')
    })

    it('a base is not taken from another repository, and an export without deltas makes up for it', async () => {
      await begin('neighbour')
      await begin('pruned')
      await to.api('DELETE', '/api/v1/repositories/pruned/artifacts/app-1.tgz')
      await put('pruned/notes', 'notes')
      await publish('pruned', 2)
      await next('pruned', 2)
      await refusal('pruned-2', '--name', 'pruned-2', ...trust)
      const { out } = await cairn(to, ['import', 'report', 'pruned-2'])
      assert.match(out, /base app-1.tgz is not in the repository here. Export again with --no-deltas/)
      assert.deepEqual(await digestsAt(to, 'pruned'), [`notes ${sha256('notes')}`])
      await next('pruned', 3)
      assert.match(await refusal('pruned-3', ...trust), /An export is missing/)
      await exported('pruned-whole', 'pruned', '--since', at('pruned-1'), '--no-deltas')
      await carry('pruned-whole')
      assert.equal((await digestsAt(to, 'pruned'))[0], `app-2.tgz ${sha256(build(2))}`)
    })

    it('an image whose layer lacks its base waits until the whole layer is brought', missing(SKOPEO), async () => {
      await create('nightly', 'oci')
      const options = { cwd: from.dir, home: await newHome(from.dir) }
      for (const week of [1, 2]) {
        await writeLayout(at(`night-${week}`), build(week))
        const image = `docker://${new URL(from.primaryUrl).host}/nightly/web:latest`
        const login = ['--dest-tls-verify=false', '--dest-creds', `admin:${ADMIN_PASSWORD}`]
        await succeeds(
          SKOPEO,
          ['--insecure-policy', 'copy', ...login, `oci:${at(`night-${week}`)}:image`, image],
          options,
        )
        await next('nightly', week)
      }
      await refusal('nightly-2', '--name', 'nightly-2', '--option', 'gaps=allow', ...trust)
      assert.deepEqual(await artifactsOf(to, 'nightly'), [])
      const roundWith = async (layer: Uint8Array) => {
        await writeFiles(at('nightly-2/.cairn/sha256'), { [sha256(build(2))]: layer })
        return cairn(to, ['import', 'round', 'nightly-2'])
      }
      assert.notEqual((await roundWith(build(1))).code, 0)
      assert.deepEqual(await artifactsOf(to, 'nightly'), [])
      assert.equal((await roundWith(build(2))).code, 0)
      const reply = await fetch(`${to.primaryUrl}/v2/nightly/web/manifests/latest`, {
        headers: { authorization: to.admin },
      })
      assert.ok((await reply.text()).includes(sha256(build(2))))
    })

    it('an interrupted export keeps its finished patches, and drops those that it no longer needs', async () => {
      await create('paused')
      for (const number of [1, 2]) await publish('paused', number)
      await next('paused', 1)
      const [patch = ''] = await patchesOf('paused-1')
      const { ino } = await stat(patch)
      await rm(at('paused-1', MANIFEST_NAME))
      await writeFiles(at('paused-1/.cairn'), {
        'patches/stale': '',
        [`unfinished/${sha256(build(3))}.patch`]: 'CAIRN',
      })
      await publish('paused', 3)
      await next('paused', 1)
      assert.deepEqual([(await stat(patch)).ino, (await patchesOf('paused-1')).length], [ino, 2])
      await carry('paused-1')
      await assertArrived('paused')
    })

    it('a patch that does not give the signed file is not used', async () => {
      await writeFiles(at('tried'), { base: build(1), whole: build(2) })
      const paths = { base: at('tried/base'), whole: at('tried/whole'), patch: at('tried/patch') }
      const file = { path: 'a', size: build(2).length, sha256: sha256(build(2)), hashes: {} }
      assert.equal(await writePatch(file, paths), true)
      assert.equal(await writePatch({ ...file, sha256: sha256('') }, paths), false)
    })
  })
})

async function linesIn(folder: string): Promise<ExportLine[]> {
  const text = await readFile(join(folder, MANIFEST_NAME), 'utf8')
  return text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
}

function versionsIn(lines: readonly ExportLine[]): string[] {
  return lines.flatMap((line) => (line.kind === 'version' ? line.version : []))
}
