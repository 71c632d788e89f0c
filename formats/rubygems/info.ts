/** Pages and files of one gem: its page in the compact index, the gems themselves, and their specifications in Ruby's own format. */
import { createHash } from 'node:crypto'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import { hasUpstream, type Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { usableVersions } from '../../protocol/registry/kinds/usable.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pageOf, readEntry, renderInfo } from './entry.js'
import { nameInFile } from './name.js'
import { unindexedLines, unindexedVersions } from './unindexed.js'

const TEXT = 'text/plain; charset=utf-8'

export async function readInfo(call: RouteCall<{ gem: string }>): Promise<Reply> {
  const { gem } = call.params
  const { repository } = call
  const unindexed = await withUnindexed(call)
  if (unindexed) return unindexed
  return call.index(gem, 'info', async () => {
    const entry = await repository.package(gem)
    const versions: VersionRecord[] = []
    if (entry) for await (const version of repository.versions(gem)) versions.push(version)
    // An upstream's list `versions` goes on naming a gem whose versions are all yanked, and Bundler gives the compact index up after a 404.
    if (!entry || (versions.length === 0 && !hasUpstream(repository))) return undefined
    const body = renderInfo(versions)
    return { contentType: TEXT, body, modified: entry.modified, headers: headersOf(body) }
  })
}

/** The page of a gem that an upstream without a compact index provides; undefined for other gems. No stamp covers it, so it is not cached. */
async function withUnindexed({
  repository: { virtual },
  params: { gem },
}: RouteCall<{ gem: string }>): Promise<Reply | undefined> {
  if (!virtual?.hasRemoteMember) return undefined
  const unindexed = new Set<Repository>()
  const providers = await virtual.answering(gem, async (member) => {
    if ((await unindexedVersions(member, gem)).length > 0) unindexed.add(member)
    return unindexed.has(member)
  })
  if (!providers.some((member) => unindexed.has(member))) return undefined
  const [lines, refusals] = [new Map<string, string>(), [] as RegistryError[]]
  for (const member of providers) {
    const offered = unindexed.has(member)
      ? await unindexedLines(member, gem, (refusal) => refusals.push(refusal))
      : (await usableVersions(member, gem, ['forbidden'])).map(({ meta }) => readEntry(meta).line)
    for (const line of offered) {
      const key = line.slice(0, line.indexOf(' '))
      if (!lines.has(key)) lines.set(key, line)
    }
  }
  if (lines.size === 0 && refusals[0]) throw refusals[0]
  const body = pageOf([...lines.values()])
  return {
    status: 200,
    headers: { 'content-type': TEXT, 'cache-control': 'private, no-cache', ...headersOf(body) },
    body,
  }
}

function headersOf(page: string): Record<string, string> {
  return digestHeaders(hash('md5', page).toString('hex'), hash('sha256', page))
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
