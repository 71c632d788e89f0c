/** Imports every format that both have from a real Gitea, with its users, their hashes and their tokens. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { SECRET_QUERIES } from '../../deploy/commands/import-secrets.js'
import { built, missing, newHome, program, succeeds } from '../clients/client.js'
import { chart } from '../support/chart.js'
import { conanBinary, conanRecipe } from '../support/conan-package.js'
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
import { switchFromGitea } from './gitea-switch.js'
import { basic } from './people-world.js'
import { BOSS, GITEA, type RunningGitea, startGitea } from './products/gitea.js'
import { visitorOf } from './products/visitor.js'

const [CRANE, SQLITE] = [built('crane'), program('sqlite3')]
const HASHES = ['argon2', 'bcrypt', 'scrypt']

const skip =
  GITEA.command && SQLITE.command
    ? missing(CRANE).skip
    : 'gitea or sqlite3 is not installed; .ci/registries installs gitea'

describe('importing from Gitea', { skip }, () => {
  let fleet: TestFleet
  let gitea: RunningGitea
  let job: TestImport
  let here: ReturnType<typeof visitorOf>
  let where: { cwd: string; home: string }
  const send = async (method: string, path: string, body?: Uint8Array | object, type = 'application/json') => {
    const headers = { authorization: `Bearer ${gitea.token}`, 'content-type': type }
    const reply = await fetch(`${gitea.url}api/${path}`, {
      method,
      headers,
      body: body instanceof Uint8Array ? body : JSON.stringify(body),
    })
    const text = await reply.text()
    assert.ok(reply.ok, `${path}: ${reply.status} ${text}`)
    return text
  }
  const upload = (path: string, bytes: Uint8Array | string, method = 'PUT', type = 'application/octet-stream') =>
    send(method, `packages/Acme/${path}`, Buffer.from(bytes), type)
  const crane = (...args: string[]) => succeeds(CRANE, args, where)

  before(async () => {
    ;[fleet, gitea] = [await importingFleet(), await startGitea()]
    here = visitorOf(fleet)
    const home = await newHome(fleet.dir)
    where = { cwd: home, home }
    for (const hashes of HASHES) await gitea.addUser(`${hashes}-user`, hashes)
    await gitea.addUser('coder', 'pbkdf2')
    await send('POST', 'v1/orgs', { username: 'Acme', visibility: 'private' })
    for (const [name, level, user] of [
      ['readers', 'read', 'argon2-user'],
      ['writers', 'write', 'bcrypt-user'],
      ['coders', 'none', 'coder'],
    ]) {
      const team = JSON.parse(
        await send('POST', 'v1/orgs/Acme/teams', {
          name,
          permission: 'read',
          units_map: { 'repo.code': 'read', 'repo.packages': level },
        }),
      )
      await send('PUT', `v1/teams/${team.id}/members/${user}`)
    }
    await send('PUT', 'packages/boss/generic/open/1/a.txt', Buffer.from('open'), 'text/plain')
    for (const version of ['1', '2', '3']) await upload(`generic/docs/${version}/a+b.txt`, version)
    await send('PUT', 'packages/Acme/npm/@acme%2fui', publishDocument({ name: '@acme/ui', version: '1.0.0' }))
    await send(
      'PUT',
      'packages/Acme/npm/@acme%2fui',
      publishDocument({ name: '@acme/ui', version: '2.0.0' }, { tag: 'next' }),
    )
    await upload(
      'maven/com/acme/my-lib/1.0/my-lib-1.0.pom',
      '<project><groupId>com.acme</groupId><artifactId>my-lib</artifactId><version>1.0</version></project>',
    )
    await upload('maven/com/acme/my-lib/1.0/my-lib-1.0.jar', 'jar')
    await upload('maven/com/my-acme/old-lib/1.0/old-lib-1.0.jar', 'old jar')
    // Gitea 1.22 joined group and artifact with a hyphen.
    const renaming =
      "update package set name = 'com.my-acme-old-lib', lower_name = 'com.my-acme-old-lib' where name like '%:old-lib'"
    await succeeds(SQLITE, ['-cmd', '.timeout 60000', gitea.database, renaming], where)
    await upload('pypi', uploadForm(wheel({ name: 'left', version: '1.0' })), 'POST', FORM_TYPE)
    await upload('cargo/api/v1/crates/new', publishBody({ name: 'leaf', vers: '1.0.0' }))
    await send('DELETE', 'packages/Acme/cargo/api/v1/crates/leaf/1.0.0/yank')
    await upload('nuget/', packageOf({ id: 'Left', version: '1.0.0' }))
    await upload('rubygems/api/v1/gems/', gemOf({ name: 'leaf', version: '1.0' }), 'POST')
    await upload('helm/api/charts', chart({ name: 'sail', version: '1.0.0' }), 'POST')
    await upload('go/upload', moduleZip({ module: 'example.com/Leaf', version: 'v1.0.0' }))
    const leaf = debOf({ package: 'leaf' })
    for (const suite of ['bookworm', 'internal']) await upload(`debian/pool/${suite}/main/upload`, leaf)
    await upload('debian/pool/inhouse/extra/upload', debOf({ package: 'root' }))
    await upload('rpm/upload', rpmPackage({ name: 'leaf' }))
    await upload('vagrant/box/1.0.0/qemu.box', chart({ name: 'box', version: '1.0.0' }))
    const recipe = conanRecipe('moss/1.0/_/_')
    for (const { path, files } of [recipe, conanBinary(recipe, { os: 'Linux' })])
      for (const { name, bytes } of files) await upload(`conan${path}/files/${name}`, bytes)
    await writeLayout(join(home, 'image'), chart({ name: 'layer', version: '1.0.0' }), ['amd64', 'arm64'])
    const { host } = new URL(gitea.url)
    await crane('auth', 'login', host, '-u', BOSS.username, '-p', gitea.token)
    await crane('push', 'image', `${host}/acme/team/app:1.0`)
    job = new TestImport(fleet, 'gitea')
    await job.run({ address: gitea.url, auth: BOSS })
  })
  after(() => Promise.allSettled([gitea.close(), fleet.close()]))

  it("Gitea's packages are served at their old addresses with the same bytes", async () => {
    for (const path of [
      'generic/docs/3/a+b.txt',
      'npm/@acme%2fui/-/1.0.0/ui-1.0.0.tgz',
      'maven/com/acme/my-lib/1.0/my-lib-1.0.jar',
      'maven/com/my-acme/old-lib/1.0/old-lib-1.0.jar',
      'pypi/files/left/1.0/left-1.0-py3-none-any.whl',
      'cargo/api/v1/crates/leaf/1.0.0/download',
      'rubygems/gems/leaf-1.0.gem',
      'helm/sail-1.0.0.tgz',
    ])
      assert.equal(await here.text(`/api/packages/Acme/${path}`), await send('GET', `packages/Acme/${path}`), path)
    for (const path of [
      'nuget/left/1.0.0/left.1.0.0.nupkg',
      'go/example.com/!leaf/@v/v1.0.0.zip',
      'rpm/repodata/repomd.xml',
    ])
      await here.text(`acme-${path}`)
    assert.match(await here.text('acme-conan/v2/conans/moss/1.0/_/_/search'), /Linux/)
    assert.match(await here.text('acme-cargo/le/af/leaf'), /"yanked":true/)
    assert.match(await here.text('acme-debian/dists/bookworm/Release'), /main\/binary-amd64/)
    assert.deepEqual(JSON.parse(await here.text('acme-npm/@acme%2fui'))['dist-tags'], {
      latest: '1.0.0',
      next: '2.0.0',
    })
  })

  it('a Debian package in an unusual suite is reported, and comes once the suite is named', async () => {
    const lines = (await job.report()).map(({ path, reason }) => `${path}: ${reason}`).sort()
    assert.match(lines.join('\n'), /^leaf_1.0_amd64.deb: .* in 2 places.*suites=.*\nroot_1.0_amd64.deb: .*suites=.*$/)
    await job.run({ address: gitea.url, options: { suites: 'inhouse, internal' } })
    assert.match(await here.text('acme-debian/dists/internal/Release'), /main\/binary-amd64/)
    assert.match(await here.text('acme-debian/dists/inhouse/Release'), /extra\/binary-amd64/)
    assert.deepEqual(await job.report(), [])
  })

  it('RPM packages in unknown groups, and other bytes under one name in a second group, are reported', async () => {
    await upload('rpm/inhouse/upload', rpmPackage({ name: 'leaf', summary: 'Another build' }))
    const reasons = async () => (await job.report()).map(({ reason }) => reason).join('\n')
    await job.round()
    assert.match(await reasons(), /^Gitea does not tell .*groups=.*$/)
    await job.run({ address: gitea.url, options: { suites: 'inhouse,internal', groups: 'inhouse' } })
    assert.match(await reasons(), /^Another group has this version with other bytes.*$/)
  })

  it("a deleted package that Gitea's index still lists is removed without a failure", async () => {
    await send('DELETE', 'v1/packages/Acme/rpm/leaf/1.0-1')
    await upload('rpm/el9/upload', rpmPackage({ name: 'stem' }))
    await job.round()
    assert.deepEqual([await job.report(), await here.status('acme-rpm/leaf-1.0-1.noarch.rpm')], [[], 404])
  })

  it('a job replaces a generic file by deleting it first, as at Gitea', async () => {
    const path = '/api/packages/Acme/generic/docs/2/a+b.txt'
    assert.equal(await here.status(path, undefined, { method: 'DELETE' }), 204)
    assert.equal(await here.status(path, undefined, { method: 'PUT', body: 'other' }), 201)
  })

  it("the queries in the command's help bring Gitea's passwords and tokens, with the rights of each team", async () => {
    for (const query of SECRET_QUERIES.Gitea) {
      const file = await succeeds(SQLITE, ['-csv', '-header', '-cmd', '.timeout 60000', gitea.database, query], where)
      assert.deepEqual(((await fleet.api('POST', `${job.path}/secrets`, { file })) as { notes: string[] }).notes, [])
    }
    const tries = async (user: string) => {
      const who = basic(user, BOSS.password)
      return [
        await here.status('acme-generic/docs/1/a+b.txt', who),
        await here.status(`acme-generic/${user}`, who, { method: 'PUT', body: 'x' }),
      ]
    }
    const expected = {
      'argon2-user': [200, 403],
      'bcrypt-user': [200, 201],
      'scrypt-user': [404, 404],
      coder: [200, 403],
      boss: [200, 201],
    }
    for (const [user, statuses] of Object.entries(expected)) assert.deepEqual(await tries(user), statuses, user)
    assert.deepEqual(
      [await here.status('boss-generic/open/1/a.txt', ''), await here.status('acme-generic/docs/1/a+b.txt', '')],
      [200, 401],
    )
    assert.equal(
      await here.status('acme-generic/docs/1/a+b.txt', `Bearer ${'0'.repeat(32)}${gitea.token.slice(-8)}`),
      401,
    )
    assert.equal(await here.status('/api/v1/users', `token ${gitea.token}`), 403)
  })

  it("crane and npm install from Cairn with Gitea's token and addresses", async () => {
    const [old, { host }] = [new URL(gitea.url).host, new URL(fleet.primaryUrl)]
    await crane('auth', 'login', host, '-u', BOSS.username, '-p', gitea.token)
    assert.equal(await crane('digest', `${host}/acme/team/app:1.0`), await crane('digest', `${old}/acme/team/app:1.0`))
    await crane('pull', '--format', 'oci', `${host}/acme/team/app:1.0`, 'pulled')
    await writeFile(
      join(where.home, '.npmrc'),
      `registry=http://${host}/api/packages/Acme/npm/\n//${host}/:_authToken=${gitea.token}\n`,
    )
    await writeFile(join(where.home, 'package.json'), '{}')
    await succeeds(program('npm'), ['install', '--no-audit', '@acme/ui@next'], where)
  })

  it('npm and crane keep working at the old address through a switch, whatever changes at Gitea meanwhile', (t) =>
    switchFromGitea(t, fleet, gitea, job))
})
