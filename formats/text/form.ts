/** Reads a form: files are handled while they arrive, and the other fields are collected up to a limit. */

import { boundaryOf, type FormPart, type MultipartLimits, readParts } from '../../protocol/http/multipart.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

/** Values by field name. A field can be sent several times. */
export type FormFields = Map<string, string[]>

export interface FormLimits extends MultipartLimits {
  /** The total size of the collected fields in bytes. */
  fields: number
}

/** Calls `file` for each file in the fields `under`, with the fields that precede it. Throws `invalid` and `too_large`. */
export async function readForm(
  request: Pick<HttpRequest, 'headers' | 'body'>,
  under: string | readonly string[],
  file: (part: FormPart, before: FormFields) => Promise<void>,
  limits: FormLimits,
): Promise<FormFields> {
  const fields: FormFields = new Map()
  const ofFiles = [under].flat()
  let room = limits.fields
  for await (const part of readParts(request.body, boundaryOf(request.headers.get('content-type')), limits)) {
    if (ofFiles.includes(part.name) && part.filename !== undefined) {
      await file(part, fields)
      continue
    }
    const tooLong = () =>
      new RegistryError('too_large', `The form's fields are too large, with "${part.name.slice(0, 50)}"`)
    const value = await collect(part.body, room, tooLong)
    room -= value.length
    const text = decode(part.name, value)
    const values = fields.get(part.name)
    if (values) values.push(text)
    else fields.set(part.name, [text])
  }
  return fields
}

/** The value of a field that may have only one. Throws `invalid` when the form has different values. */
export function single(fields: FormFields, name: string): string | undefined {
  const [first, ...others] = fields.get(name) ?? []
  if (others.some((other) => other !== first))
    throw new RegistryError('invalid', `The form has several values of "${name}"`, { code: 'invalid_form' })
  return first
}

function decode(name: string, value: Buffer): string {
  try {
    return UTF8.decode(value)
  } catch (cause) {
    throw new RegistryError('invalid', `The form's field "${name.slice(0, 50)}" is not UTF-8`, {
      cause,
      code: 'invalid_form',
    })
  }
}

const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
