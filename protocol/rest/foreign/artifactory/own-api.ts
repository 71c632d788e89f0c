/** Calls Cairn's own REST interface on behalf of a client of Artifactory, so that the endpoint's checks and its audit entry apply. */
import { z } from 'zod'
import { commonCredentials } from '../../../format/format.js'
import { bytesOf, isStream } from '../../../http/reply.js'
import { withRequestView } from '../../../http/request.js'
import { kindOf } from '../../../http/status.js'
import { collect, singleChunk } from '../../../runtime/chunks.js'
import { RegistryError } from '../../../runtime/errors.js'
import { jsonIn } from '../../../runtime/reading/json-in.js'
import type { ForeignCall } from '../call.js'

const REPLY_BYTES = 16 * 1024 * 1024
const problem = z.object({ detail: z.string() })

/** `path`: below /api/v1, and encoded. Returns the reply's document, or throws the endpoint's error. */
export async function callOwnApi(
  { parts, request, principal }: ForeignCall,
  method: string,
  path: string,
  { query = {}, body }: { query?: Record<string, string>; body?: object },
): Promise<unknown> {
  const own = withRequestView(request, { path: `/api/v1${path}`, query: new URLSearchParams(query).toString() })
  const sent = Buffer.from(body ? JSON.stringify(body) : '')
  // A node passes on to the primary what it cannot answer itself.
  const credentials = commonCredentials(request)
  const headers = new Map(credentials === undefined ? [] : [['authorization', credentials]])
  const reply = await parts.api({ ...own, method, headers, length: sent.length, body: singleChunk(sent) }, principal)
  if (!reply) throw new Error(`the REST interface has no ${path}`)
  const bytes = reply.body && isStream(reply.body) ? await collect(reply.body, REPLY_BYTES) : bytesOf(reply)
  const document = jsonIn(Buffer.from(bytes).toString())
  if (reply.status < 400) return document
  const sentence = problem.safeParse(document).data?.detail ?? `The primary answered with status ${reply.status}`
  throw new RegistryError(kindOf(reply.status) ?? 'upstream', sentence)
}
