/** A stand-in for a forge, whose archives and answers come from the real Git. */
import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { promisify } from 'node:util'
import { scriptedUpstream } from './upstream.js'

/** What the forge offers. All but `Git alone` have archives, too. */
type ForgeAccess = 'filtering Git' | 'Git' | 'Git alone' | 'broken Git' | 'loose objects' | 'raw files'

export class GitForge {
  readonly #folder: string
  readonly #url: string
  #count = 0

  private constructor(folder: string, url: string) {
    this.#folder = folder
    this.#url = url
  }

  static async open(t: TestContext, access: ForgeAccess): Promise<GitForge> {
    const folder = await mkdtemp(join(tmpdir(), 'cairn-forge-'))
    const server = await scriptedUpstream((request, response) => {
      answerOf(folder, access, request).then(
        (body) => response.writeHead(body ? 200 : 404).end(body),
        () => response.writeHead(404).end(),
      )
    })
    t.after(() => Promise.all([server.close(), rm(folder, { recursive: true })]))
    return new GitForge(folder, server.url)
  }

  /** Makes a project, and returns its address as the source of a module. */
  async commit(files: Record<string, string>): Promise<string> {
    const project = join(this.#folder, String(++this.#count))
    for (const [path, text] of Object.entries(files)) {
      await mkdir(dirname(join(project, path)), { recursive: true })
      await writeFile(join(project, path), text)
    }
    for (const command of ['init', 'add .', '-c user.name=ci -c user.email=ci@example.test commit -m first'])
      await git(project, command)
    return `git::${this.#url}${this.#count}`
  }
}

async function answerOf(folder: string, access: ForgeAccess, request: IncomingMessage): Promise<Buffer | undefined> {
  const [, name = '', path = ''] = /^\/(\d+)\/([^?]*)/.exec(request.url ?? '') ?? []
  const project = join(folder, name)
  if (path.startsWith('archive/') && access !== 'Git alone')
    return git(project, 'archive --format=tar.gz --prefix=top/ HEAD')
  if (access === 'raw files') return readFile(join(project, path.replace('raw/HEAD/', '')))
  if (access === 'loose objects') return readFile(join(project, '.git', path === 'info/refs' ? 'HEAD' : path))
  const server = `-c uploadpack.allowFilter=${access === 'filtering Git'} upload-pack --stateless-rpc`
  const protocol = String(request.headers['git-protocol'])
  if (path === 'info/refs') return git(project, `${server} --advertise-refs .`, protocol)
  if (path !== 'git-upload-pack') return undefined
  const reply = await git(project, `${server} .`, protocol, await buffer(request))
  return access === 'broken Git' ? reply.subarray(0, -60) : reply
}

async function git(cwd: string, command: string, protocol = '', input?: Buffer): Promise<Buffer> {
  const env = { PATH: process.env.PATH, GIT_CONFIG_NOSYSTEM: '1', GIT_PROTOCOL: protocol }
  const running = promisify(execFile)('git', command.split(' '), { cwd, env, encoding: 'buffer' })
  running.child.stdin?.end(input)
  return (await running).stdout
}
