/** Runs `cairn` against a fleet, and serves folders as a web server does. */

import assert from 'node:assert/strict'
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { type ImportStatus, importShape } from '../../protocol/rest/shapes/imports.js'
import { cairn as run } from '../deploy/scripted.js'
import { type TestFleet, untilDespiteErrors } from '../support/fleet.js'
import { type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'

export interface CommandOptions {
  token?: string
  input?: string
}

/** The command runs in the fleet's folder, as its administrator. */
export function cairn(fleet: TestFleet, args: string[], options: CommandOptions = {}): ReturnType<typeof run> {
  const { token = fleet.admin.slice('Bearer '.length), input = '' } = options
  return run(args, { folder: fleet.dir, environment: { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: token }, input })
}

/** Plans and applies an import, and fails unless everything came. */
export async function importAll(fleet: TestFleet, name: string, args: string[], input = ''): Promise<ImportStatus> {
  const { code, out, err } = await cairn(fleet, ['import', 'plan', ...args, '--name', name, '--yes'], { input })
  assert.equal(code, 0, out + err + (await cairn(fleet, ['import', 'report', name])).out)
  return importShape.parse(await fleet.api('GET', `/api/v1/imports/${name}`))
}

export interface ListedArtifact {
  path: string
  digest: string
  published_at: string
}

export async function artifactsOf(fleet: TestFleet, key: string): Promise<ListedArtifact[]> {
  const page = await fleet.api('GET', `/api/v1/repositories/${key}/artifacts?limit=1000`)
  return (page as { items: ListedArtifact[] }).items
}

export async function download(fleet: TestFleet, path: string): Promise<string> {
  const reply = await fetch(`${fleet.primaryUrl}/repository/${path}`, { headers: { authorization: fleet.admin } })
  assert.equal(reply.status, 200, path)
  const body = Buffer.from(await reply.arrayBuffer())
  return String(path.endsWith('.gz') ? gunzipSync(body) : body)
}

/** An index over a whole repository follows its packages by about a second. */
export function untilListed(fleet: TestFleet, index: string, entry: RegExp): Promise<void> {
  return untilDespiteErrors(async () => entry.test(await download(fleet, index)))
}

export async function writeFiles(root: string, files: Readonly<Record<string, string | Uint8Array>>): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(root, path)), { recursive: true })
    await writeFile(join(root, path), content)
  }
}

/** With a page for each folder, and with the times of the files. */
export function serveFolder(root: string): Promise<ScriptedUpstream> {
  return scriptedUpstream((request, reply) => {
    const path = join(root, decodeURIComponent(new URL(request.url ?? '', 'http://files.example').pathname))
    const answer = async () => {
      const found = await stat(path)
      const links = found.isDirectory() && (await readdir(path)).map((name) => `<a href="${name}/">${name}</a>`)
      const body = links ? Buffer.from(links.join('\n')) : await readFile(path)
      reply.writeHead(200, { 'content-length': body.length, 'last-modified': found.mtime.toUTCString() }).end(body)
    }
    answer().catch(() => reply.writeHead(404).end())
  })
}
