/** Reads the REST interface of another registry product. Every reply is checked against the shape that the adapter relies on. */
import { z } from 'zod'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { longJsonIn } from '../../../../protocol/runtime/reading/json-in.js'
import type { SourceAddress, SourceRepository } from '../../source.js'
import { refusalOf, type SourceHttp, type SourceReply } from '../../source-http.js'

const JSON_ONLY = { headers: { accept: 'application/json' } }
/** Rounds of changes overlap by this much, for writes that were under way. */
const OVERLAP_MS = 10 * 60_000

/** A field that products leave out, or send as null. */
export function maybe<T extends z.ZodType>(shape: T) {
  return shape.nullish().transform((value) => value ?? undefined)
}

export function listOf<T extends z.ZodType>(shape: T) {
  return z
    .array(shape)
    .nullish()
    .transform((values) => values ?? [])
}

export const text = maybe(z.string())
export const flag = maybe(z.boolean())
export const texts = listOf(z.string())

export async function ask<T>(http: SourceHttp, address: string, shape: z.ZodType<T>): Promise<T> {
  return bodyOf(await http.get(address, JSON_ONLY), shape)
}

/** undefined: this edition or version has no such document, or the account may not read it. */
export async function askIfOffered<T>(http: SourceHttp, address: string, shape: z.ZodType<T>): Promise<T | undefined> {
  const reply = await http.get(address, JSON_ONLY)
  return [400, 401, 403, 404].includes(reply.status) ? undefined : bodyOf(reply, shape)
}

/** undefined: another product answers. `isOwn` recognises the product in a reply that demands credentials. */
export async function probe<T>(
  { http, isNamed }: SourceAddress,
  address: string,
  shape: z.ZodType<T>,
  isOwn: (headers: SourceReply['headers']) => boolean = () => false,
): Promise<{ value: T; headers: SourceReply['headers'] } | undefined> {
  const reply = await http.get(address, JSON_ONLY)
  const { status, headers, body } = reply
  if ((status === 401 || status === 403) && (isNamed || isOwn(headers))) throw refusalOf(reply)
  const { success, data } = shape.safeParse(status === 200 ? await longJsonIn(body) : undefined)
  return success ? { value: data, headers } : undefined
}

export async function bodyOf<T>(reply: SourceReply, shape: z.ZodType<T>): Promise<T> {
  if (reply.status !== 200) throw refusalOf(reply)
  const { success, data, error } = shape.safeParse(await longJsonIn(reply.body))
  if (success) return data
  const place = error.issues[0]?.path.join('.') || 'its top'
  throw new RegistryError('upstream', `The source's reply for ${reply.url.pathname} is not understood at ${place}`)
}

/**
 * Reads a list in numbered pages with the header X-Total-Count, as Harbor and Gitea send it. `address` has a query. A deletion shifts the
 * later pages, so that an entry would be missed and mistaken for deleted; this function throws in that case.
 */
export async function* numberedPages<T>(
  http: SourceHttp,
  address: string,
  shape: z.ZodType<T>,
): AsyncGenerator<T, void, undefined> {
  let [seen, total, before] = [0, 0, '']
  for (let page = 1; ; page++) {
    const reply = await http.get(`${address}&page=${page}`, JSON_ONLY)
    const entries = await bodyOf(reply, listOf(shape))
    const now = Number(reply.headers.get('x-total-count') ?? Number.POSITIVE_INFINITY)
    const fingerprint = JSON.stringify(entries)
    if (now < total)
      throw new RegistryError(
        'upstream',
        `${reply.url.pathname} shrank while it was read; the next round reads it again`,
      )
    if (entries.length === 0) return
    if (fingerprint === before)
      throw new RegistryError('upstream', `The pages of ${reply.url.pathname} at the source do not end`)
    yield* entries
    ;[seen, total, before] = [seen + entries.length, now, fingerprint]
    if (seen >= total) return
  }
}

export async function allOf<T>(values: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = []
  for await (const value of values) all.push(value)
  return all
}

/** A mark for `Source.changes`, by the source's own clock. */
export async function markOf(http: SourceHttp, address: string): Promise<string> {
  const ms = Date.parse((await http.get(address)).headers.get('date') ?? '')
  return new Date(Number.isNaN(ms) ? 0 : ms - OVERLAP_MS).toISOString()
}

/** The sentences whose condition holds. */
export function sentences(...candidates: unknown[]): string[] {
  return candidates.filter((one): one is string => typeof one === 'string' && one !== '')
}

/** The repositories that a virtual one leads to, those that are virtual themselves included. */
export function membersBelow(name: string, all: readonly SourceRepository[]): Set<string> {
  const found = new Set([name])
  for (const one of found)
    for (const member of all.find((each) => each.name === one)?.settings?.members ?? []) found.add(member)
  found.delete(name)
  return found
}
