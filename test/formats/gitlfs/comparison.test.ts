/** git-lfs reads a real Gitea, and a stand-in with the habits of other Git hosts. The commits come from a folder. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { delimiter, dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { built, program, succeeds } from '../../clients/client.js'
import { GITEA, startGitea } from '../../import/products/gitea.js'
import { lfsPost, pointerOf } from '../../support/lfs-object.js'
import { type Answer, bytes, half, scriptedUpstream, sequence, status } from '../../support/upstream.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine, ComparedRunOptions } from '../comparing/comparison.js'

type LargeFiles = Record<string, Buffer>

const [GIT, GIT_LFS] = [program('git'), built('git-lfs')]
const TYPE = { 'content-type': 'application/vnd.git-lfs+json' }
const variables = {
  PATH: dirname(GIT_LFS.command?.[0] ?? '') + delimiter + process.env.PATH,
  GIT_CONFIG_NOSYSTEM: '1',
  GIT_TERMINAL_PROMPT: '0',
}

/** Commits pointers to the files in the Git repository `origin`. */
async function commit(origin: string, files: LargeFiles): Promise<void> {
  await mkdir(origin, { recursive: true })
  await writeFile(join(origin, '.gitattributes'), '*.bin filter=lfs diff=lfs merge=lfs -text\n')
  for (const [name, content] of Object.entries(files)) {
    const { oid, size } = pointerOf(content)
    await writeFile(join(origin, name), `version https://git-lfs.github.com/spec/v1\noid sha256:${oid}\nsize ${size}\n`)
  }
  const script = 'git init -q -b main; git add .; git -c user.name=a -c user.email=a@example.test commit -qm Change'
  await succeeds(program('sh'), ['-ec', script], { cwd: origin, home: origin, variables })
}

function git(machine: ComparedMachine, args: string[], options: ComparedRunOptions = {}) {
  return machine.run(GIT, args, { variables, ...options })
}

async function clone(machine: ComparedMachine, origin: string): Promise<void> {
  await git(machine, ['lfs', 'install', '--skip-repo'])
  await git(machine, ['config', '--global', 'lfs.url', `${machine.url}game.git/info/lfs`])
  await git(machine, ['config', '--global', 'lfs.transfer.maxretries', '1'])
  await git(machine, ['clone', '-q', origin, 'game'])
}

const CHECKED_OUT = { files: ['game'], unsteady: /\.git\/(?!lfs\/objects\/)/ }

compare({
  format: 'gitlfs',
  title: 'git-lfs reads Gitea',
  clients: [GIT, GIT_LFS, GITEA],
  async upstream(folder) {
    const gitea = await startGitea()
    const authorization = `Basic ${btoa('boss:the old password')}`
    const send = async (path: string, init: RequestInit) => {
      const reply = await fetch(gitea.url + path, init)
      assert.ok(reply.ok, await reply.text())
    }
    await send('api/v1/user/repos', lfsPost({ name: 'game' }, { authorization, 'content-type': 'application/json' }))
    const origin = join(folder, 'origin')
    const push = async (files: LargeFiles) => {
      for (const body of Object.values(files)) {
        const { oid, size } = pointerOf(body)
        await send(`boss/game.git/info/lfs/objects/${oid}/${size}`, { method: 'PUT', headers: { authorization }, body })
      }
      await commit(origin, files)
    }
    await push({
      'large.bin': randomBytes(3_000_000),
      'c++ & größe.bin': Buffer.from('moss'),
      'twin.bin': Buffer.from('moss'),
      'page.bin': Buffer.from('<!doctype html><html>A page</html>'),
      'packed.bin': gzipSync('fern'),
    })
    return { url: `${gitea.url}boss/`, origin, push, close: gitea.close }
  },
  steps: [
    { title: 'a clone', run: (machine, { origin }) => clone(machine, origin), ...CHECKED_OUT },
    {
      title: 'a pull after a push',
      change: ({ push }) => push({ 'large.bin': randomBytes(100_000) }),
      run: async (machine) => void (await git(machine, ['-C', 'game', 'pull', '-q'])),
      ...CHECKED_OUT,
    },
    {
      title: 'a commit that was pushed without its object fails alone',
      async change({ origin, push }) {
        await push({ 'next.bin': Buffer.from('next') })
        await commit(origin, { 'late.bin': Buffer.from('late') })
      },
      async run(machine) {
        await git(machine, ['-C', 'game', 'fetch', '-q'])
        await git(machine, ['-C', 'game', 'lfs', 'fetch', 'origin', 'origin/main'], { fails: true })
      },
      ...CHECKED_OUT,
    },
    {
      title: 'the object is there as soon as it has been pushed',
      change: ({ push }) => push({ 'late.bin': Buffer.from('late'), 'last.bin': Buffer.from('last') }),
      run: async (machine) => void (await git(machine, ['-C', 'game', 'pull', '-q'])),
      ...CHECKED_OUT,
    },
  ],
})

/** Each object's name says how the host sends it. */
const HABITS: Record<string, (content: Buffer) => Answer> = {
  'labelled as a page': (content) => bytes(content, { 'content-type': 'text/html' }),
  'with gzip': (content) => bytes(gzipSync(content), { 'content-encoding': 'gzip' }),
  'with gzip in chunks': (content) => (_, reply) => {
    reply.writeHead(200, { 'content-encoding': 'gzip' }).write(gzipSync(content), () => reply.end())
  },
  'under _links': bytes,
  'only without a demand for JSON (gitea#31185)': (content) => (request, reply, nth) =>
    (request.headers.accept?.includes('json') ? status(500) : bytes(content))(request, reply, nth),
  'only with the headers of its action (gitea#35608)': (content) => (request, reply, nth) => {
    const { accept, authorization } = request.headers
    const isRight = accept === 'application/vnd.git-lfs' && authorization === 'Bearer issued'
    bytes(isRight ? content : Buffer.from('{}'))(request, reply, nth)
  },
  'after a break': (content) => sequence(half(content), bytes(content)),
}

compare({
  format: 'gitlfs',
  title: 'git-lfs reads a host that has moved, and has its objects elsewhere',
  clients: [GIT, GIT_LFS],
  async upstream(folder) {
    const [host, storage] = [await scriptedUpstream(), await scriptedUpstream()]
    const origin = join(folder, 'origin')
    const said = new Map<string, object>()
    const files: LargeFiles = {}
    for (const [name, habit] of Object.entries(HABITS)) {
      const content = Buffer.alloc(2000, name)
      const path = `${pointerOf(content).oid}?signature=a+b%2F`
      const header = name.includes('headers')
        ? { Accept: 'application/vnd.git-lfs', Authorization: 'Bearer issued' }
        : {}
      const download = { href: storage.url + path, header }
      said.set(pointerOf(content).oid, {
        authenticated: true,
        [name.includes('_links') ? '_links' : 'actions']: { download },
      })
      storage.answer(`/${path}`, habit(content))
      files[`${name}.bin`] = content
    }
    await commit(origin, files)
    host.answer('/game.git/info/lfs/objects/batch', (request, reply) => {
      request.resume().on('end', () => reply.writeHead(301, { location: '/renamed' }).end())
    })
    host.answer('/renamed', async (request, reply) => {
      const asked: { oid: string }[] = JSON.parse(await text(request)).objects
      const objects = asked.map((object) => ({ ...object, ...said.get(object.oid) }))
      reply.writeHead(200, TYPE).end(JSON.stringify({ objects, fieldOfTomorrow: 1 }))
    })
    return {
      url: host.url,
      host,
      origin,
      said,
      close: async () => void (await Promise.all([host.close(), storage.close()])),
    }
  },
  steps: [
    { title: 'a clone', run: (machine, { origin }) => clone(machine, origin), ...CHECKED_OUT },
    {
      title: 'errors about single objects',
      async change({ origin, said }) {
        const errors = { 403: 'This object is restricted', 410: 'This object was removed' }
        for (const [code, message] of Object.entries(errors)) {
          said.set(pointerOf(message).oid, { error: { code: Number(code), message } })
          await commit(origin, { [`${code}.bin`]: Buffer.from(message) })
        }
      },
      async run(machine) {
        await git(machine, ['-C', 'game', 'fetch', '-q'])
        const { output } = await git(machine, ['-C', 'game', 'lfs', 'fetch', 'origin', 'origin/main'], { fails: true })
        assert.match(output, /\[403\] This object is restricted/)
        assert.match(output, /\[410\] This object was removed/)
      },
      ...CHECKED_OUT,
    },
    {
      title: 'the quota is used up',
      change: ({ host }) =>
        host.answer('/renamed', (_, reply) => {
          reply.writeHead(403, TYPE).end('{"message":"This repository is over its data quota"}')
        }),
      async run(machine) {
        const { output } = await git(machine, ['-C', 'game', 'lfs', 'fetch', 'origin', 'origin/main'], { fails: true })
        assert.match(output, /over its data quota/)
      },
      ...CHECKED_OUT,
    },
    {
      title: 'the list of locks',
      change: ({ host }) =>
        host.answer('/game.git/info/lfs/locks?refspec=refs%2Fheads%2Fmain', bytes(Buffer.from('{"locks":[]}'), TYPE)),
      run: async (machine) => void (await git(machine, ['-C', 'game', 'lfs', 'locks'])),
      files: [],
    },
  ],
  differences: [{ matches: /`git -C game lfs locks`/, page: 'gitlfs.md', says: 'does not know the locks' }],
})
