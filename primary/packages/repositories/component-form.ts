/**
 * Reads the form of Nexus's components API, with which many build scripts publish. Its fields are named after the format: `raw.asset1` is
 * a file, `raw.asset1.filename` is about that file, and `raw.directory` is about all files. They come in any order, so the files are stored
 * first and named afterwards.
 */

import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { BareFileSupport } from '../../../protocol/format/bare-file.js'
import { boundaryOf, readParts } from '../../../protocol/http/multipart.js'
import type { HttpRequest } from '../../../protocol/http/request.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { ReceivedFile } from './bare-files.js'

const LIMITS = { parts: 400, header: 8192 }
const FIELD_BYTES = 4096
const ASSET = /^asset\d*$/

/** Returns the files in the order in which they are to be published. Throws `invalid`. */
export async function readComponentForm(
  { headers, body }: HttpRequest,
  support: BareFileSupport,
  receive: (bytes: AsyncIterable<Uint8Array>) => Promise<StoredBlob>,
): Promise<ReceivedFile[]> {
  const values = new Map<string, string>()
  const assets = new Map<string, { filename: string; stored: StoredBlob }>()
  for await (const part of readParts(body, boundaryOf(headers.get('content-type')), LIMITS)) {
    // The format's name before a field is optional.
    const field = part.name.replace(/^(?!asset)[^.]+\./, '')
    if (values.has(field) || assets.has(field)) throw invalid(`The form has the field ${part.name} twice`)
    if (ASSET.test(field)) assets.set(field, { filename: part.filename ?? '', stored: await receive(part.body) })
    else values.set(field, String(await collect(part.body, FIELD_BYTES, () => invalid(`${part.name} is too long`))))
  }
  if (assets.size === 0) throw invalid('The form has no file; its field is named like npm.asset or raw.asset1')

  const files = [...assets].map(([asset, { filename, stored }]) => {
    const field = (name: string) => (values.get(`${asset}.${name}`) ?? values.get(name))?.trim() || undefined
    const name = (field('filename') ?? filename).replace(/^.*[/\\]/, '')
    return { name, fields: {}, stored, isAnyKind: support.component !== undefined, ...support.component?.(field, name) }
  })
  const rank = ({ name }: ReceivedFile) => [...support.endings, ''].findIndex((ending) => name.endsWith(ending))
  return files.sort((a, b) => rank(a) - rank(b))
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_form' })
}
