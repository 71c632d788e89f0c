/** A forge on the real Git: it serves clones, and the archives that GitHub makes. Equal commits get equal ids in every run. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { type ScriptedUpstream, scriptedUpstream } from './upstream.js'

export interface GitServer extends ScriptedUpstream {
  /** Adds the files to the branch `main` and returns the commit. A text that begins with `->` makes a link, and one with `#!` a program. */
  commit(project: string, files: Record<string, string>, tag?: string): string
  /** The id of the object that a name leads to first, which for a tag is not its commit. */
  idOf(project: string, name: string): string
}

const WHEN = '2020-01-01T00:00:00Z'

export async function gitServer(folder: string): Promise<GitServer> {
  const server = await scriptedUpstream((request, response) => {
    answer(folder, request, response).catch(() => response.writeHead(404).end())
  })
  return {
    ...server,
    idOf: (project, name) => git(join(folder, project), `rev-parse ${name}`).toString().trim(),
    commit(project, files, tag) {
      const cwd = join(folder, project)
      for (const [path, text] of Object.entries(files)) {
        mkdirSync(dirname(join(cwd, path)), { recursive: true })
        if (text.startsWith('->')) symlinkSync(text.slice(2), join(cwd, path))
        else writeFileSync(join(cwd, path), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 })
      }
      for (const command of ['init -q -b main', 'add .', 'commit -qm next']) git(cwd, command)
      if (tag) git(cwd, `tag -fam release ${tag}`)
      return git(cwd, 'rev-parse HEAD').toString().trim()
    },
  }
}

async function answer(folder: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const [, project = '', path = ''] = /^\/(\w[\w-]*\/\w[\w-]*)(?:\.git)?\/([^?]*)/.exec(request.url ?? '') ?? []
  const [cwd, protocol] = [join(folder, project), String(request.headers['git-protocol'] ?? '')]
  const send = (type: string, body: Buffer) => void response.writeHead(200, { 'content-type': type }).end(body)
  const [, tar, zip] = /^(?:archive\/(\w[\w.-]*)\.tar\.gz|zipball\/(\w+))$/.exec(path) ?? []
  if (tar ?? zip)
    return send(
      'application/octet-stream',
      git(cwd, `archive --format=${tar ? 'tar.gz' : 'zip'} --prefix=top/ ${tar ?? zip}`),
    )
  const service = '-c uploadpack.allowFilter=true upload-pack --stateless-rpc'
  if (path === 'info/refs') {
    const greeting = Buffer.from(protocol === 'version=2' ? '' : '001e# service=git-upload-pack\n0000')
    const refs = git(cwd, `${service} --advertise-refs .`, protocol)
    return send('application/x-git-upload-pack-advertisement', Buffer.concat([greeting, refs]))
  }
  if (path !== 'git-upload-pack') return void response.writeHead(404).end()
  const body = await buffer(request)
  const input = request.headers['content-encoding'] === 'gzip' ? gunzipSync(body) : body
  send('application/x-git-upload-pack-result', git(cwd, `${service} .`, protocol, input))
}

function git(cwd: string, command: string, protocol = '', input: Uint8Array = new Uint8Array()): Buffer {
  const dates = { GIT_AUTHOR_DATE: WHEN, GIT_COMMITTER_DATE: WHEN }
  const env = { PATH: process.env.PATH, GIT_CONFIG_NOSYSTEM: '1', GIT_PROTOCOL: protocol, ...dates }
  const author = ['-c', 'user.name=ci', '-c', 'user.email=ci@example.test']
  return execFileSync('git', [...author, ...command.split(' ')], { cwd, env, input, stdio: 'pipe' })
}
