/** `cairn export` from one fleet, and the import of its folder into another. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { cp, mkdir, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import type { ImportStatus } from '../../protocol/api/shapes/imports.js'
import { type ExportLine, lineShape, MANIFEST_NAME } from '../../protocol/export/manifest.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { missing, newHome, program, succeeds } from '../clients/client.js'
import { pom } from '../formats/maven/jar.js'
import type { Place } from '../formats/script.js'
import { scripts } from '../formats/scripts.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, until } from '../support/fleet.js'
import { packed } from '../support/npm-package.js'
import { writeLayout } from '../support/oci-layout.js'
import { tgz } from '../support/tar-writer.js'
import { artifactsOf, cairn, download, importAll } from './command.js'

const SKOPEO = program('skopeo')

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
      const { settings } = (await to.api('GET', '/api/v1/repositories/terraform-own-mirror')) as { settings: object }
      assert.deepEqual(settings, { registry_hosts: 'registry.example' })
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
        for (const step of reads) await until(() => step.run(placeAt(to, format)).then(() => true))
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
