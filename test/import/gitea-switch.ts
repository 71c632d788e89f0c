/**
 * The whole move from a real Gitea, whose users keep changing it. npm and crane are configured once, and publish and install before, during
 * and after the switch. This is the last test of gitea.test.ts, because Gitea ends and its port leads to Cairn.
 */
import assert from 'node:assert/strict'
import { randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import type { TestContext } from 'node:test'
import { gzipSync } from 'node:zlib'
import { SECRET_QUERIES } from '../../deploy/commands/import-secrets.js'
import { built, newHome, program, succeeds } from '../clients/client.js'
import type { TestFleet } from '../support/fleet.js'
import type { TestImport } from '../support/importing.js'
import { publishDocument } from '../support/npm-package.js'
import { writeLayout } from '../support/oci-layout.js'
import { cairn } from './command.js'
import type { RunningGitea } from './products/gitea.js'

/** `job`: the import called gitea, which has been applied. */
export async function switchFromGitea(
  t: TestContext,
  fleet: TestFleet,
  gitea: RunningGitea,
  job: TestImport,
): Promise<void> {
  const ask = (method: string, path: string, token: string, body?: string | object) =>
    fetch(`${gitea.url}api/${path}`, {
      method,
      headers: {
        connection: 'close',
        'content-type': 'application/json',
        ...(token && { authorization: `token ${token}` }),
      },
      body: typeof body === 'string' ? body : JSON.stringify(body),
    })
  const send = async (method: string, path: string, body?: string | object) => {
    const reply = await ask(method, path, gitea.token, body)
    assert.ok(reply.ok, `${method} ${path}: ${reply.status}`)
    return reply.text()
  }
  const run = async (...args: string[]) => {
    const { code, out, err } = await cairn(fleet, ['import', ...args])
    assert.equal(code, 0, out + err)
  }
  const open = async () =>
    (await job.report()).flatMap(({ difference: one }) => (one && !one.is_accepted ? one.name : [])).sort()
  const newUser = async (name: string) =>
    /[0-9a-f]{40}/.exec((await gitea.addUser(name, 'pbkdf2', '--access-token')).stdout)?.[0] ?? ''
  const newOwner = async (username: string, visibility: string) => {
    await send('POST', 'v1/orgs', { username, visibility })
    await send('PUT', `packages/${username}/generic/doc/1/a.txt`, username)
  }

  // Before the import.
  for (const name of await open()) await run('accept', 'gitea', name)
  const [builder, leaver, locked] = [await newUser('builder'), await newUser('leaver'), await newUser('locked')]
  for (const owner of ['shop', 'opened', 'former', 'emptied']) await newOwner(owner, 'private')
  await newOwner('closed', 'public')
  const team = { name: 'builders', permission: 'read', units_map: { 'repo.packages': 'write' } }
  const members = `v1/teams/${JSON.parse(await send('POST', 'v1/orgs/shop/teams', team)).id}/members`
  for (const user of ['builder', 'leaver', 'locked']) await send('PUT', `${members}/${user}`)
  await send('PUT', 'packages/shop/generic/doc/1/b.txt', 'b')
  for (const tag of ['0.1.0', '0.2.0'])
    await send('PUT', 'packages/shop/npm/cart', publishDocument({ name: 'cart', version: tag }, { tag: 'old' }))
  const clients = await clientsOf(await newHome(fleet.dir), new URL(gitea.url).host, builder)
  await clients.release('1.0.0')
  await clients.crane('tag', clients.image('latest'), 'doomed')
  assert.equal(await clients.install('install', 'cart'), '1.0.0')
  await job.run({ address: gitea.url })

  // During the days of copying.
  const digest = await clients.release('1.1.0')
  assert.equal(await clients.install('install', 'cart@latest'), '1.1.0')
  await send('DELETE', 'packages/shop/npm/-/package/cart/dist-tags/old')
  for (const version of ['npm/cart/0.1.0', 'container/app/doomed', 'generic/doc/1'])
    await send('DELETE', `v1/packages/shop/${version}`)
  await send('PUT', 'packages/shop/generic/doc/1/a.txt', 'replaced')
  await send('PUT', 'packages/shop/maven/shop/lib/1/lib-1.jar', 'a new format')
  await newOwner('fresh', 'limited')
  await send('DELETE', 'v1/packages/emptied/generic/doc/1')
  await send('POST', 'v1/orgs/former/rename', { new_name: 'latter' })
  await send('PATCH', 'v1/orgs/closed', { visibility: 'private' })
  await send('PATCH', 'v1/orgs/opened', { visibility: 'public' })
  const joiner = await newUser('joiner')
  await send('PUT', `${members}/joiner`)
  await send('DELETE', `${members}/leaver`)
  await send('PATCH', 'v1/admin/users/locked', { login_name: 'locked', prohibit_login: true })

  // The switch.
  assert.match((await cairn(fleet, ['import', 'round', 'gitea', '--last'])).err, /Do not switch yet/)
  const changed = ['emptied', 'former', 'fresh', 'latter'].map((owner) => `${owner}-generic`)
  // An earlier test has overwritten this file at Cairn.
  const overwritten = 'Acme-generic/docs/2/a+b.txt'
  assert.deepEqual(await open(), [overwritten, ...changed, 'opened-generic/:public', 'shop-maven'])
  await run('accept', 'gitea', overwritten)
  await job.run({ address: gitea.url })
  await cairn(fleet, ['repo', 'update', 'opened-generic', '--public'])
  const query = ['-csv', '-header', '-cmd', '.timeout 60000', gitea.database, SECRET_QUERIES.Gitea[1]]
  await fleet.api('POST', `${job.path}/secrets`, { file: await succeeds(program('sqlite3'), query, clients.where) })
  await run('round', 'gitea', '--last', '--force-deletions')
  await writeFile(join(fleet.dir, 'users.txt'), `joiner token:${joiner}\nleaver token:${leaver}\n`)
  // The earlier tests have made the repositories of Acme differ on purpose.
  const own = (await job.ended()).repositories.filter(
    ({ from, copied }) => !from.startsWith('Acme') && copied.files > 0,
  )
  await run('verify', 'gitea', '--users', 'users.txt', ...own.map(({ from }) => `--repository=${from}`))
  const answers = async () => {
    const owners = ['shop', 'opened', 'closed', 'latter', 'emptied', 'fresh']
    const paths = [
      ...owners.map((owner) => `${owner}/generic/doc/1/a.txt`),
      ...['generic/doc/1/b.txt', 'maven/shop/lib/1/lib-1.jar', 'npm/cart/-/0.1.0/cart-0.1.0.tgz'].map(
        (path) => `shop/${path}`,
      ),
    ]
    const found = [
      await clients.crane('ls', clients.image()),
      JSON.parse(await send('GET', 'packages/shop/npm/cart'))['dist-tags'],
    ]
    for (const [user, token] of Object.entries({ boss: gitea.token, builder, joiner, leaver, anonymous: '' }))
      for (const path of paths) {
        const reply = await ask('GET', `packages/${path}`, token)
        const text = await reply.text()
        if (reply.ok) found.push(`${user} reads ${path}: ${text}`)
      }
    return found
  }
  const atGitea = await answers()
  await gitea.close()
  await fleet.stopPrimary()
  await fleet.startPrimary({ publicUrls: [fleet.primaryUrl, new URL(gitea.url).origin] })
  const toCairn = () => connect(Number(new URL(fleet.primaryUrl).port), '127.0.0.1')
  const oldAddress = createServer((client) => pipeline(client, toCairn(), client, () => undefined))
  await once(oldAddress.listen(Number(new URL(gitea.url).port), '127.0.0.1'), 'listening')
  t.after(() => void oldAddress.close())

  // After the switch.
  assert.deepEqual(await answers(), atGitea)
  assert.equal((await ask('HEAD', 'packages/shop/generic/doc/1/a.txt', locked)).status, 401)
  assert.deepEqual([await clients.install('ci'), await clients.pull()], ['1.1.0', digest])
  await clients.release('1.2.0')
  assert.equal(await clients.install('install', 'cart@latest'), '1.2.0')
}

async function clientsOf(home: string, host: string, token: string) {
  const where = { cwd: home, home }
  const [library, application] = [join(home, 'library'), join(home, 'application')]
  await Promise.all([mkdir(library), mkdir(application)])
  await writeFile(join(application, 'package.json'), '{}')
  const npmrc = `registry=http://${host}/api/packages/shop/npm/\n//${host}/api/packages/shop/npm/:_authToken=${token}\naudit=false\n`
  await writeFile(join(home, '.npmrc'), npmrc)
  const npm = (cwd: string, ...args: string[]) =>
    succeeds(program('npm'), [...args, `--cache=${join(home, randomUUID())}`], { cwd, home })
  const crane = (...args: string[]) => succeeds(built('crane'), args, where)
  const image = (tag?: string) => `${host}/shop/app${tag ? `:${tag}` : ''}`
  const pull = async () => {
    await crane('pull', '--format', 'oci', image('latest'), randomUUID())
    return (await crane('digest', image('latest'))).trim()
  }
  await crane('auth', 'login', host, '-u', 'builder', '-p', token)
  return {
    where,
    crane,
    image,
    pull,
    /** Publishes a package, and pushes and pulls the image `latest`. Returns its digest. */
    async release(version: string): Promise<string> {
      await writeFile(join(library, 'package.json'), JSON.stringify({ name: 'cart', version }))
      await npm(library, 'publish')
      const digest = await writeLayout(join(home, version), gzipSync(randomBytes(1000)))
      await crane('push', version, image('latest'))
      assert.equal(await pull(), digest)
      return digest
    },
    /** Returns the version that was installed. */
    async install(...args: string[]): Promise<string> {
      await npm(application, ...args)
      return JSON.parse(await readFile(join(application, 'node_modules/cart/package.json'), 'utf8')).version
    },
  }
}
