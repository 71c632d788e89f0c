/** Reads a form that can carry a file (multipart/form-data). The file is a stream, and the fields before it are known when it begins. */
import { readForm } from '../protocol/http/body.js'
import { boundaryOf, readParts } from '../protocol/http/multipart.js'
import type { HttpRequest } from '../protocol/http/request.js'
import { collect } from '../protocol/runtime/chunks.js'

export interface FormFile {
  /** '' if the visitor chose none. */
  name: string
  content: AsyncIterable<Uint8Array>
}

const LIMITS = { parts: 100, header: 8192 }
const FIELD_BYTES = 64 * 1024

/** Calls `work` once: when the file begins, or with the whole form if there is none. */
export async function handleFileForm<T>(
  request: HttpRequest,
  maxBytes: number | undefined,
  work: (form: URLSearchParams, file: FormFile | undefined) => Promise<T>,
): Promise<T> {
  const type = request.headers.get('content-type')
  if (!/^multipart\//i.test(type ?? '')) return work(await readForm(request, maxBytes, true), undefined)
  const form = new URLSearchParams()
  let done: { result: T } | undefined
  for await (const { name, filename, body } of readParts(request.body, boundaryOf(type), LIMITS)) {
    if (filename === undefined) form.append(name, (await collect(body, FIELD_BYTES)).toString('utf8'))
    else done ??= { result: await work(form, { name: filename, content: body }) }
  }
  return done ? done.result : work(form, undefined)
}
