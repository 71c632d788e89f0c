/** Verifies an import of every format from a real Gitea. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { SECRET_QUERIES } from '../../deploy/commands/import-secrets.js'
import { built, missing, newHome, program, succeeds } from '../clients/client.js'
import { chart } from '../support/chart.js'
import { conanRecipe } from '../support/conan-package.js'
import { publishBody } from '../support/crate.js'
import { debOf } from '../support/debian-package.js'
import type { TestFleet } from '../support/fleet.js'
import { gemOf } from '../support/gem.js'
import { moduleZip } from '../support/go-module.js'
import { importingFleet, TestImport } from '../support/importing.js'
import { publishDocument } from '../support/npm-package.js'
import { packageOf } from '../support/nuget-package.js'
import { writeLayout } from '../support/oci-layout.js'
import { FORM_TYPE, uploadForm, wheel } from '../support/python-package.js'
import { rpmPackage } from '../support/rpm-package.js'
import { BOSS, GITEA, type RunningGitea, startGitea } from './products/gitea.js'
import { assertFindings, verified } from './verifying.js'

const [CRANE, SQLITE] = [built('crane'), program('sqlite3')]
const skip = GITEA.command && SQLITE.command ? missing(CRANE).skip : 'gitea or sqlite3 is not installed'

describe('verifying an import from Gitea', { skip }, () => {
  let fleet: TestFleet
  let gitea: RunningGitea
  let job: TestImport
  let where: { cwd: string; home: string }
  let team = 0
  const send = async (method: string, path: string, body?: Uint8Array | object, type = 'application/json') => {
    const headers = { authorization: `Bearer ${gitea.token}`, 'content-type': type }
    const reply = await fetch(`${gitea.url}api/${path}`, {
      method,
      headers,
      body: body instanceof Uint8Array ? body : JSON.stringify(body),
    })
    assert.ok(reply.ok, `${path}: ${reply.status}`)
    return reply.text()
  }
  const upload = (path: string, bytes: Uint8Array | string, method = 'PUT', type = 'application/octet-stream') =>
    send(method, `packages/Acme/${path}`, Buffer.from(bytes), type)
  const publishEverywhere = async (version: string) => {
    await upload(`generic/docs/${version}/a+b.txt`, version)
    await send('PUT', 'packages/Acme/npm/@acme%2fui', publishDocument({ name: '@acme/ui', version }))
    const pom = `<project><groupId>com.acme</groupId><artifactId>lib</artifactId><version>${version}</version></project>`
    await upload(`maven/com/acme/lib/${version}/lib-${version}.pom`, pom)
    await upload('pypi', uploadForm(wheel({ name: 'left', version })), 'POST', FORM_TYPE)
    await upload('cargo/api/v1/crates/new', publishBody({ name: 'leaf', vers: version }))
    await upload('nuget/', packageOf({ id: 'Left', version }))
    await upload('rubygems/api/v1/gems/', gemOf({ name: 'leaf', version }), 'POST')
    await upload('helm/api/charts', chart({ name: 'sail', version }), 'POST')
    await upload('go/upload', moduleZip({ module: 'example.com/leaf', version: `v${version}` }))
    await upload('debian/pool/bookworm/main/upload', debOf({ package: 'leaf', version }))
    await upload('rpm/upload', rpmPackage({ name: 'leaf', version }))
    const { path, files } = conanRecipe(`moss/${version}/_/_`)
    for (const { name, bytes } of files) await upload(`conan${path}/files/${name}`, bytes)
    await writeLayout(join(where.home, version), chart({ name: 'layer', version }), ['amd64', 'arm64'])
    await succeeds(CRANE, ['push', version, `${new URL(gitea.url).host}/acme/app:${version}`], where)
  }
  const verify = (...args: string[]) => verified(fleet, 'old', ['--users', 'users.txt', ...args])

  before(async () => {
    ;[fleet, gitea] = [await importingFleet(), await startGitea()]
    const home = await newHome(fleet.dir)
    where = { cwd: home, home }
    const { stdout } = await gitea.addUser('ann', 'pbkdf2', '--access-token')
    await writeFile(join(fleet.dir, 'users.txt'), `ann token:${/[0-9a-f]{40}/.exec(stdout)?.[0]}\n`)
    await send('POST', 'v1/orgs', { username: 'Acme', visibility: 'private' })
    const writers = { name: 'writers', permission: 'read', units_map: { 'repo.packages': 'write' } }
    team = JSON.parse(await send('POST', 'v1/orgs/Acme/teams', writers)).id
    await send('PUT', `v1/teams/${team}/members/ann`)
    await succeeds(CRANE, ['auth', 'login', new URL(gitea.url).host, '-u', BOSS.username, '-p', gitea.token], where)
    await publishEverywhere('1.0.0')
    await upload('generic/docs/0.9/old.txt', 'old')
    await send('PUT', 'packages/boss/generic/open/1/empty.txt', Buffer.alloc(0), 'text/plain')
    job = new TestImport(fleet, 'old')
    await job.run({ address: gitea.url, auth: BOSS })
  })
  after(() => Promise.allSettled([gitea.close(), fleet.close()]))

  it('a token that Gitea accepts and Cairn has not been given is a difference', async () => {
    assertFindings(await verify('--repository', 'boss-generic'), 8, [/^login .*Cairn refuses the credentials of ann/])
    for (const sql of SECRET_QUERIES.Gitea) {
      const query = ['-csv', '-header', '-cmd', '.timeout 60000', gitea.database, sql]
      await fleet.api('POST', `${job.path}/secrets`, { file: await succeeds(SQLITE, query, where) })
    }
  })

  it('nothing differs from Gitea in any format, and verifying leaves no package there', async () => {
    const reads = [
      'maven/com/acme/lib/maven-metadata.xml',
      'maven/com/acme/lib/1.0.0/lib-1.0.0.pom.sha1',
      'npm/@acme%2fui',
      'npm/%40acme%2Fui/-/1.0.0/ui-1.0.0.tgz',
      'pypi/simple/left/',
      'cargo/config.json',
      'helm/index.yaml',
      'nuget/index.json',
      'nuget/registration/left/index.json',
      'go/example.com/leaf/@v/v1.0.0.info',
      'go/example.com/leaf/@v/v1.0.0.mod',
      'debian/dists/bookworm/InRelease',
      'debian/repository.key',
      'rpm/repodata/primary.xml.gz',
      'rubygems/specs.4.8.gz',
      'rubygems/quick/Marshal.4.8/leaf-1.0.0.gemspec.rz',
      'generic/docs/0/never.txt',
    ]
    const lines = [...reads, 'conan/v2/users/authenticate'].map(
      (path) =>
        `2025/01/02 03:04:05 HTTPRequest [I] router: completed GET /api/packages/Acme/${path} for 127.0.0.1:5, 200 OK in 1.2ms`,
    )
    await writeFile(join(fleet.dir, 'gitea.log'), lines.join('\n'))
    const packages = () => send('GET', 'v1/packages/Acme?type=generic')
    const [earlier, result] = [await packages(), await verify('--log', 'gitea.log')]
    assertFindings(result, 0)
    const { repositories, publish_rights, logged_reads } = result.counts
    assert.deepEqual([repositories, publish_rights, logged_reads], [14, 14 * 3, reads.length])
    assert.equal(await packages(), earlier)
  })

  it('new versions of every format, a yank, other bytes, a deletion, a suite, a repository and a lost right are found', async () => {
    await publishEverywhere('1.1.0')
    const indexed = 'npm maven pypi cargo nuget rubygems helm go debian rpm conan container'.split(' ')
    await send('DELETE', 'packages/Acme/cargo/api/v1/crates/leaf/1.0.0/yank')
    for (const version of ['0.9', '1.0.0']) await send('DELETE', `packages/Acme/generic/docs/${version}`)
    await upload('generic/docs/1.0.0/a+b.txt', 'other')
    await upload('debian/pool/trixie/main/upload', debOf({ package: 'leaf', version: '1.0.0' }))
    await send('PUT', 'packages/ann/npm/own', publishDocument({ name: 'own', version: '1.0.0' }))
    await send('DELETE', `v1/teams/${team}/members/ann`)
    assertFindings(await verify(), 8, [
      ...[...indexed, 'generic'].map((type) => new RegExp(`^only_source Acme-${type}/.*(?:1\\.1\\.0|sha256)`)),
      ...indexed.map((type) => new RegExp(`^index Acme-${type}/.*1\\.1\\.0`)),
      /^index Acme-cargo\/leaf: Version 1.0.0 is yanked only at the source/,
      /^bytes Acme-generic\/docs\/1.0.0\/a\+b.txt/,
      /^only_cairn Acme-generic\/docs\/0.9\/old.txt/,
      /^only_source Acme-debian\/dists\/trixie:/,
      /^repository ann-npm: Only the source/,
      /^read Acme-\w+\/:read\/ann token\/.* at Cairn, but not at the source/,
      /^publish Acme-\w+\/:publish\/ann token: .* at Cairn, but not at the source/,
    ])
  })
})
