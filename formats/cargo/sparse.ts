/**
 * The sparse index: config.json, and one text file per crate with a line for each version, in order of publication. The file is found only
 * under the crate's own spelling in lowercase; for another one, cargo suggests the right spelling.
 */
import { createHash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { RenderedIndex, RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readLine } from './line.js'
import { indexPath } from './name.js'

type CrateCall = RouteCall<{ crate: string }>

/** The number of lines joined before other requests get their turn. */
const TURN = 200

/**
 * The URLs for downloads and the web API. Both are at the address that the client itself used, because cargo does not try any other. Cargo
 * sends its token for the index and for downloads only if `auth-required` is set, and then refuses to work without a token.
 */
export async function readConfig({ base, isOpen }: RouteCall<unknown>): Promise<Reply> {
  const body = JSON.stringify({
    dl: `${base}/api/v1/crates`,
    api: base,
    ...(isOpen ? {} : { 'auth-required': true }),
  })
  return {
    status: 200,
    headers: {
      'content-type': 'application/json',
      'cache-control': isOpen ? 'public, no-cache' : 'private, no-cache',
      etag: `"${createHash('sha256').update(body).digest('base64url').slice(0, 27)}"`,
    },
    body,
  }
}

export async function readIndex(call: CrateCall): Promise<Reply> {
  const { crate } = call.params
  // The folders in the path must be the right ones for the name.
  if (!call.request.path.endsWith(`/${indexPath(crate)}`)) throw noCrate(crate)
  return call.index(crate, crate, async () => {
    const rendered = await render(call)
    if (!rendered) throw noCrate(crate)
    return rendered
  })
}

async function render({ repository, params }: CrateCall): Promise<RenderedIndex | undefined> {
  const entry = await repository.package(params.crate)
  if (!entry) return undefined
  const lines = linesOf(repository.versions(params.crate), params.crate)
  const first = await lines.next()
  if (first.done) return undefined
  return { contentType: 'text/plain; charset=utf-8', body: parts(first.value, lines), modified: entry.modified }
}

/** The members of a virtual repository may spell a crate differently. Each index file contains only the lines with its own spelling. */
async function* linesOf(
  versions: AsyncIterable<VersionRecord>,
  crate: string,
): AsyncGenerator<string, void, undefined> {
  for await (const { meta } of versions) if (readLine(meta).name.toLowerCase() === crate) yield `${meta}\n`
}

async function* parts(first: string, rest: AsyncGenerator<string, void, undefined>): AsyncGenerator<string> {
  let part = first
  let joined = 1
  for await (const line of rest) {
    part += line
    if (++joined % TURN > 0) continue
    yield part
    part = ''
    await setImmediate()
  }
  yield part
}

function noCrate(crate: string): RegistryError {
  return new RegistryError('missing', `There is no crate ${crate} here`, { code: 'crate_missing' })
}
