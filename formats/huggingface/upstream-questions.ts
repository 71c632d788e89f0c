/** What only the hub knows, and Cairn does not record: the history of a mirrored commit, and who an organization is. */

import type { UpstreamAnswer } from '../../protocol/format/consult.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { apiPath } from './name.js'
import type { ModelCommit } from './revision.js'

/** undefined: no upstream tells it. Throws if one cannot be asked. */
export async function upstreamHistory(
  call: RouteCall<unknown>,
  { name, id, entry }: ModelCommit,
  headers: Record<string, string>,
): Promise<Reply | undefined> {
  const path = `${apiPath(entry.name)}/commits/${id}`
  const asked = [...new URLSearchParams(call.request.query)].filter(([key]) => /^(?:p|limit|expand\[\])$/.test(key))
  const answer = await firstAnswer(call, name, asked.length > 0 ? `${path}?${new URLSearchParams(asked)}` : path)
  const commits = answer && (await parseAnswer(answer))
  if (!Array.isArray(commits)) return undefined
  const [, next] = /\?([\w%&=.~[\]-]{1,500})>; ?rel="?next/.exec(answer?.headers.get('link') ?? '') ?? []
  return json(commits, 200, { ...headers, ...(next && { link: `<${call.base}/${path}?${next}>; rel="next"` }) })
}

/** The library `kernels` loads nothing until it has read here that the publisher is trusted. */
export async function getOrganization(call: RouteCall<{ owner: string }>): Promise<Reply> {
  const { owner } = call.params
  const answer = await firstAnswer(call, `${owner.toLowerCase()}/`, `api/organizations/${owner}/overview`)
  const overview = answer && (await parseAnswer(answer))
  if (overview) return json(overview, 200, { 'cache-control': 'private, no-cache' })
  throw new RegistryError('missing', `No upstream of ${call.repository.key} describes the organization ${owner}`)
}

/** Asks only the upstreams that may learn the name. */
async function firstAnswer(call: RouteCall<unknown>, name: string, path: string): Promise<UpstreamAnswer | undefined> {
  const answers = await call.consult([name], async (ask, told) => (told.length > 0 ? ask({ path }) : undefined))
  return answers.find((answer) => answer?.status === 200)
}
