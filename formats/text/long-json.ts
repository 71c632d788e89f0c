/** A JSON reply that passes on what upstreams have answered. It may have tens of megabytes, so it is written with pauses. */
import type { Reply } from '../../protocol/http/reply.js'
import { pace } from '../../protocol/reading/pace.js'
import { isObject, type JsonObject } from './json.js'

/** In characters. */
const CHUNK = 64 * 1024

/** `members`: parsed JSON. Members that are lists or objects are written in pieces, too. */
export async function longJson(
  members: JsonObject | ReadonlyMap<string, unknown>,
  headers: Record<string, string>,
): Promise<Reply> {
  const chunks: Buffer[] = []
  let text = ''
  for (const piece of piecesOf(members, 2)) {
    text += piece
    if (text.length < CHUNK) continue
    chunks.push(Buffer.from(text))
    text = ''
    if (pace.isDue) await pace.rest()
  }
  return {
    status: 200,
    headers: { 'content-type': 'application/json', ...headers },
    body: Buffer.concat([...chunks, Buffer.from(text)]),
  }
}

function* piecesOf(value: unknown, levels: number): Generator<string, void, undefined> {
  if (levels === 0 || !(isObject(value) || Array.isArray(value))) return yield JSON.stringify(value) ?? 'null'
  const isList = Array.isArray(value)
  let separator = ''
  yield isList ? '[' : '{'
  for (const [key, member] of value instanceof Map ? value : Object.entries(value)) {
    if (member === undefined && !isList) continue
    yield isList ? separator : `${separator}${JSON.stringify(key)}:`
    yield* piecesOf(member, levels - 1)
    separator = ','
  }
  yield isList ? ']' : '}'
}
