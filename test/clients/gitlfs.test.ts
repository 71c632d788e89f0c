/** git and git-lfs with the lines of the guide, at a node, also after the primary has stopped. The commits go to a folder. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { delimiter, dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { gitlfs } from '../../formats/gitlfs.js'
import { TOKEN } from '../../protocol/format/client-guide.js'
import { guidesOf } from '../../protocol/format/client-lines.js'
import { cairn } from '../import/command.js'
import { ADMIN_PASSWORD, type TestFleet, testFleet, untilDespiteErrors } from '../support/fleet.js'
import { lfsPath, pointerOf } from '../support/lfs-object.js'
import { built, fails, missing, newHome, program, succeeds } from './client.js'
import { cutOff } from './nodes.js'

const GIT_LFS = built('git-lfs')
const FILES = { 'large.bin': randomBytes(3_000_000), 'small one.bin': Buffer.from('moss') }

describe('git-lfs', missing(GIT_LFS), () => {
  let fleet: TestFleet
  const homes = { admin: '', artist: '' }
  type Person = keyof typeof homes
  const server = (key: string) => `${fleet.nodeUrls[0]}/repository/${key}`
  const guide = (user: Person) =>
    guidesOf(gitlfs, { base: server('all'), key: 'all', user, isPublic: false })[0] ?? assert.fail()
  /** Runs lines in somebody's home, and returns both streams. */
  const shell = (person: Person, lines: (string | undefined)[], expected = succeeds) => {
    const PATH = dirname(GIT_LFS.command?.[0] ?? '') + delimiter + process.env.PATH
    const variables = { PATH, GIT_CONFIG_NOSYSTEM: '1', GIT_TERMINAL_PROMPT: '0', ORIGIN: join(fleet.dir, 'game.git') }
    const home = homes[person]
    return expected(program('sh'), ['-ec', ['exec 2>&1', ...lines].join('\n')], { cwd: home, home, variables })
  }
  const assertFiles = async (folder: string) => {
    for (const [name, bytes] of Object.entries(FILES))
      assert.ok(bytes.equals(await readFile(join(homes.artist, folder, name))), name)
  }
  const assertClones = async (key: string, folder: string) => {
    await shell('artist', [`git clone -c lfs.url=${server(key)} "$ORIGIN" ${folder}`])
    await assertFiles(folder)
  }

  before(async () => {
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    const create = (more: object) => fleet.api('POST', '/api/v1/repositories', { format: 'gitlfs', ...more })
    await create({ key: 'own' })
    await create({ key: 'all', repo_type: 'virtual', members: ['own'], publish_to: 'own', is_public: true })
    const upstream_auth = { token: fleet.admin.slice('Bearer '.length) }
    await create({ key: 'far', repo_type: 'remote', upstream_url: `${fleet.primaryUrl}/repository/own`, upstream_auth })
    await fleet.api('POST', '/api/v1/users', {
      username: 'artist',
      password: ADMIN_PASSWORD,
      is_admin: true,
    })
    for (const person of ['admin', 'artist'] as const) {
      const reply = await fetch(`${fleet.primaryUrl}/api/v1/auth/tokens`, {
        method: 'POST',
        headers: { authorization: `Basic ${btoa(`${person}:${ADMIN_PASSWORD}`)}`, 'content-type': 'application/json' },
        body: JSON.stringify({ name: 'git' }),
      })
      const { value: token } = (await reply.json()) as { value: string }
      homes[person] = await newHome(fleet.dir)
      await writeFile(join(homes[person], '.gitconfig'), `[user]\nname = ${person}\nemail = ${person}@example.test\n`)
      await shell(person, [guide(person).logIn?.code.replace(TOKEN, token)])
    }
    await fleet.settled()
  })
  after(() => fleet?.close())

  it('git push sends the objects through a node and a virtual repository, and a clone gets them', async () => {
    await shell('admin', ['git init --bare "$ORIGIN"', 'git clone "$ORIGIN" game'])
    for (const [name, bytes] of Object.entries(FILES)) await writeFile(join(homes.admin, 'game', name), bytes)
    const { configure, publish } = guide('admin')
    await shell('admin', ['cd game', configure?.code, publish?.code])
    await fleet.settled()
    await shell('artist', ['git lfs install --skip-repo', 'git clone "$ORIGIN" game'])
    await assertFiles('game')
  })

  it('git clone gets the objects of a private upstream through a remote repository', () => assertClones('far', 'far'))

  it('git-lfs pushes and locks at lfs.pushurl, and its mirror tells how to release a lock', async () => {
    await shell('artist', [
      'cd far',
      `git config lfs.pushurl ${server('own')}/forge`,
      'git lfs lock large.bin',
      'echo mirrored > large.bin',
      'git commit -am Change',
      'git push origin HEAD:refs/heads/mirrored',
    ])
    assert.match(await shell('artist', ['cd far', 'git lfs unlock large.bin'], fails), /git lfs unlock --id ID/)
    const [, id] = /ID:(\w+)/.exec(await shell('artist', ['cd far', 'git lfs locks --verify'])) ?? []
    await shell('artist', ['cd far', `git lfs unlock --id ${id}`])
  })

  it('git lfs pull resumes a download that was interrupted', async () => {
    await shell('artist', ['GIT_LFS_SKIP_SMUDGE=1 git clone "$ORIGIN" resumed'])
    const folder = join(homes.artist, 'resumed/.git/lfs/incomplete')
    await mkdir(folder, { recursive: true })
    await writeFile(
      join(folder, `${pointerOf(FILES['large.bin']).oid}.part`),
      FILES['large.bin'].subarray(0, 1_000_001),
    )
    const trace = await shell('artist', ['cd resumed', 'export GIT_TRACE=1', guide('artist').install?.code])
    assert.match(trace, /server accepted resume download request: .* from byte 1000001/)
    await assertFiles('resumed')
  })

  it("a lock stops somebody else's git push until it is broken by force", async () => {
    await shell('admin', ['cd game', 'git lfs lock large.bin', "git lfs lock 'small one.bin'"])
    await fleet.settled()
    const refused = (...lines: string[]) => shell('artist', ['cd game', ...lines], fails)
    assert.match(await refused('git lfs lock large.bin'), /large\.bin is locked by admin/)
    assert.match(await refused('git lfs unlock large.bin'), /--force breaks the lock/)
    const push = 'git push origin HEAD:refs/heads/draft'
    assert.match(await refused('echo new > large.bin', 'git commit -am Change', push), /large\.bin - admin/)
    await shell('artist', ['cd game', 'git lfs unlock --force large.bin', push])
  })

  it('locks do not show as publishes or removals in the audit trail and in lists', async () => {
    const read = async (path: string) => JSON.stringify(await fleet.api('GET', `/api/v1/${path}`))
    const isNewest = (text: string) => text.includes(pointerOf('new\n').oid)
    for (const path of ['admin/audit?repository=own', 'repositories/own/packages']) {
      await untilDespiteErrors(async () => isNewest(await read(path)))
      assert.doesNotMatch(await read(path), /\blocks\b/, path)
    }
    assert.doesNotMatch(await read('repositories/own/removed'), /\blocks\b/)
  })

  it('a page of released locks does not hide an object that can be restored', async () => {
    const send = (method: string, path: string, body = '{}') =>
      fetch(`${fleet.primaryUrl}/repository/own/scrap/${path}`, {
        method,
        body,
        headers: { authorization: fleet.admin, 'content-type': 'application/json' },
      })
    assert.ok((await send('PUT', lfsPath('scrap'), 'scrap')).ok)
    assert.ok((await send('DELETE', lfsPath('scrap'))).ok)
    // The list reads 100 rows beyond its limit.
    const lockAndUnlock = async (_: unknown, i: number) => {
      const { lock } = (await (await send('POST', `${i}/locks`, '{"path":"a.bin"}')).json()) as { lock: { id: string } }
      assert.ok((await send('POST', `${i}/locks/${lock.id}/unlock`)).ok)
    }
    await Promise.all(Array.from({ length: 101 }, lockAndUnlock))
    assert.match(JSON.stringify(await fleet.api('GET', '/api/v1/repositories/own/removed?limit=1')), /scrap\/objects/)
  })

  it('a Git LFS repository takes no retention rules, and joins no stage', async () => {
    const rules = [{ name: 'old', keep_days: 1 }]
    await assert.rejects(fleet.api('PUT', '/api/v1/repositories/own/retention', { rules }), /still need/)
    await assert.rejects(fleet.api('POST', '/api/v1/stages', { name: 'dev', repositories: ['own'] }), /still need/)
  })

  it('cairn prefetch reads the output of git lfs ls-files', async () => {
    await shell('artist', ['cd game', 'git lfs ls-files --json > ../lfs-files.json'])
    await fleet.settled()
    const list = join(homes.artist, 'lfs-files.json')
    const done = await cairn(fleet, ['prefetch', list, '--repository', 'own', '--url', fleet.nodeUrls[0] ?? ''])
    assert.match(JSON.stringify(done), /holds 100 % \(2 of 2/)
  })

  it('a node without the primary serves clones and lists locks, and tells why it grants none', async () => {
    await cutOff(fleet)
    for (const key of ['own', 'all', 'far']) await assertClones(key, `${key}-offline`)
    assert.match(await shell('artist', ['cd game', 'git lfs locks']), /^small one\.bin\s+admin\s+ID:\w+\s*$/)
    assert.match(await shell('artist', ['cd game', 'git lfs lock large.bin'], fails), /primary cannot be reached/)
  })
})
