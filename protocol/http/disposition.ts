/** Parses the Content-Disposition of a form part: the name of the field and, for a file, the file name (RFC 7578 section 4.2). */
import { RegistryError } from '../runtime/errors.js'

export interface Disposition {
  name: string
  /** undefined for an ordinary field. */
  filename: string | undefined
}

/** `header`: the header lines of a part. Throws `invalid`. */
export function parseDisposition(header: string): Disposition {
  const line = header.split('\r\n').find((each) => /^content-disposition\s*:/i.test(each))
  const value = line?.slice(line.indexOf(':') + 1).trim() ?? ''
  if (!/^form-data\s*(?:;|$)/i.test(value)) throw nameless()
  const parameters = new Map<string, string>()
  for (const [, key = '', quoted, plain = ''] of value.matchAll(PARAMETER)) {
    if (parameters.has(key.toLowerCase()))
      throw new RegistryError('invalid', `A part of the form has two of ${key}`, { code: 'invalid_form' })
    parameters.set(key.toLowerCase(), quoted === undefined ? plain : unquoted(quoted))
  }
  const name = parameters.get('name')
  if (name === undefined || name === '') throw nameless()
  return { name, filename: decodeExtended(parameters.get('filename*')) ?? parameters.get('filename') }
}

const PARAMETER = /;\s*([A-Za-z0-9*_-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s;"]*))/g

/** Some clients escape quotes with a backslash, and browsers write %22. A backslash before any other character is literal. */
function unquoted(text: string): string {
  return text.replace(/\\(["\\])/g, '$1').replace(/%22/g, '"')
}

/** The notation of RFC 8187. RFC 7578 forbids it here, but urllib3 sent it for years. */
function decodeExtended(value: string | undefined): string | undefined {
  const [, encoded] = /^utf-8'[^']*'(.*)$/i.exec(value ?? '') ?? []
  if (encoded === undefined) return undefined
  try {
    return decodeURIComponent(encoded)
  } catch {
    return undefined
  }
}

function nameless(): RegistryError {
  return new RegistryError('invalid', 'The form has a part without a name', { code: 'invalid_form' })
}
