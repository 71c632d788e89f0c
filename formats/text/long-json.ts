/** A JSON reply that may have tens of megabytes, such as an upstream's audit report, is written with pauses. */
import type { Reply } from '../../protocol/http/reply.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { isObject } from './json.js'

/** In characters. */
const CHUNK = 64 * 1024

/** `members`: plain data, or a Map of it. Members that are lists or objects are written in pieces, too. */
export async function longJson(members: object, headers: Record<string, string>): Promise<Reply> {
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
