/** Pages and files of one gem: its page in the compact index, the gems themselves, and their specifications in Ruby's own format. */
import { createHash } from 'node:crypto'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { renderInfo } from './entry.js'
import { nameInFile } from './name.js'

export async function readInfo(call: RouteCall<{ gem: string }>): Promise<Reply> {
  const { gem } = call.params
  const { repository } = call
  return call.index(gem, 'info', async () => {
    const entry = await repository.package(gem)
    const versions: VersionRecord[] = []
    if (entry) for await (const version of repository.versions(gem)) versions.push(version)
    if (!entry || versions.length === 0) return undefined
    const body = renderInfo(versions)
    return {
      contentType: 'text/plain; charset=utf-8',
      body,
      modified: entry.modified,
      headers: digestHeaders(hash('md5', body).toString('hex'), hash('sha256', body)),
    }
  })
}

export function readGem(call: RouteCall<{ file: string }>): Promise<Reply> {
  return send(call, call.params.file)
}

export function readSpecFile(call: RouteCall<{ spec: string }>): Promise<Reply> {
  return send(call, call.params.spec)
}

async function send(call: RouteCall<unknown>, file: string): Promise<Reply> {
  const reply = await call.send(`${nameInFile(file)}/${file}`)
  if (!reply) throw new RegistryError('missing', `There is no ${file} here`)
  return reply
}

/**
 * Bundler before 2.5 compares the ETag with the MD5 of the page that it has put together from ranges; later versions compare the SHA-256.
 */
export function digestHeaders(md5: string, sha256: Buffer): Record<string, string> {
  return { etag: `"${md5}"`, 'repr-digest': `sha-256=:${sha256.toString('base64')}:` }
}

function hash(algorithm: 'md5' | 'sha256', text: string): Buffer {
  return createHash(algorithm).update(text).digest()
}
