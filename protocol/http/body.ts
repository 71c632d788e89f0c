/**
 * Reads and validates request bodies. JSON must be UTF-8, at most 1 MiB by default, arrive within 30 seconds, and contain only fields that
 * the schema knows. Also reads HTML forms.
 */

import type { z } from 'zod'
import { bounded } from '../runtime/bounded.js'
import { collect, singleChunk } from '../runtime/chunks.js'
import { RegistryError } from '../runtime/errors.js'
import { printable } from '../runtime/printable.js'
import { checked } from '../runtime/reading/checked.js'
import { decodeForm } from '../runtime/reading/form-fields.js'
import { checkJsonBudget } from '../runtime/reading/json-budget.js'
import { pace } from '../runtime/reading/pace.js'
import type { HttpRequest } from './request.js'

const MAX_JSON_BYTES = 1024 * 1024
const MAX_FORM_BYTES = 64 * 1024
const DEADLINE_MS = 30_000
/** Real bodies have at least this many bytes for each value. */
const BYTES_PER_VALUE = 10
const UTF8 = new TextDecoder('utf-8', { fatal: true })

/** The body of a request from this process. Reading it needs no deadline, which costs more than many a handler. */
export class ArrivedBody implements AsyncIterable<Uint8Array> {
  readonly bytes: Buffer

  constructor(bytes: Buffer) {
    this.bytes = bytes
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    return singleChunk(this.bytes)
  }
}

/** Throws `invalid` with the first few problems, or `too_large`. */
export async function readJson<T>(request: HttpRequest, schema: z.ZodType<T>, maxBytes = MAX_JSON_BYTES): Promise<T> {
  requireJson(request)
  const bytes = await readAll(request, maxBytes)
  if (pace.isDue) await pace.rest()
  return parseBody(bytes, schema, Math.floor(maxBytes / BYTES_PER_VALUE))
}

/** Throws `invalid` unless the headers allow the body to be read as JSON. */
export function requireJson(request: Pick<HttpRequest, 'headers'>): void {
  const type = request.headers.get('content-type')?.split(';', 1)[0]?.trim().toLowerCase()
  if (type !== undefined && type !== 'application/json' && !type.endsWith('+json'))
    throw new RegistryError('invalid', 'The body must be application/json', { code: 'content_type' })
  if ((request.headers.get('content-encoding') ?? 'identity') !== 'identity')
    throw new RegistryError('invalid', 'The body must not be encoded', { code: 'content_encoding' })
}

/** Throws `invalid` with the first few problems, or `too_large`. */
export function parseBody<T>(bytes: Buffer, schema: z.ZodType<T>, mostValues?: number): T {
  return validate(parse(bytes, mostValues), schema, 'body')
}

/** Returns the fields of a form. If a name occurs twice, the first value counts. `isText`: line breaks become LF. Throws `invalid` or `too_large`. */
export async function readForm(
  request: HttpRequest,
  maxBytes = MAX_FORM_BYTES,
  isText = false,
): Promise<URLSearchParams> {
  const type = request.headers.get('content-type')?.split(';', 1)[0]?.trim().toLowerCase()
  if (type !== 'application/x-www-form-urlencoded')
    throw new RegistryError('invalid', 'The body must be a form', { code: 'content_type' })
  return decodeForm(await readAll(request, maxBytes), isText)
}

/** `what`: 'body' or 'query', for the error message. */
export function validate<T>(value: unknown, schema: z.ZodType<T>, what: string): T {
  const { data, problems } = checked(schema, value)
  if (!problems) return data
  throw new RegistryError('invalid', `The ${what} is not right. ${problems.join('; ')}`.slice(0, 1000), {
    code: `${what}_invalid`,
  })
}

/** Throws `too_large`, or `invalid` if the body takes too long. */
export async function readAll(request: HttpRequest, limit: number): Promise<Buffer> {
  if ((request.length ?? 0) > limit) throw new RegistryError('too_large', `The body is larger than ${limit} bytes`)
  if (request.body instanceof ArrivedBody && request.body.bytes.length <= limit) return request.body.bytes
  const late = new AbortController()
  const timer = setTimeout(
    () => late.abort(new RegistryError('invalid', 'The body did not arrive in time', { code: 'body_timeout' })),
    DEADLINE_MS,
  )
  try {
    return await collect(bounded(request.body, limit, late.signal))
  } finally {
    clearTimeout(timer)
  }
}

function parse(bytes: Buffer, mostValues: number | undefined): unknown {
  if (bytes.length === 0) return {}
  try {
    const text = UTF8.decode(bytes)
    checkJsonBudget(text, 'The body', mostValues)
    return printable(JSON.parse(text), text)
  } catch (cause) {
    if (cause instanceof RegistryError) throw cause
    throw new RegistryError('invalid', 'The body is not JSON in UTF-8', { cause, code: 'body_invalid' })
  }
}
