/** Recognises the credentials in the lines of settings files. */
import { printable } from '../client.js'

const HIDDEN = '***'

/** Hides the credentials and the query of a URL, and whatever follows the name of a secret. */
export function withoutSecrets(line: string): string {
  return printable(
    line
      .replace(/:\/\/[^\s/]*@/g, `://${HIDDEN}@`)
      .replace(/\?[^\s"]+/g, `?${HIDDEN}`)
      .replace(/((?:tokens?|password|ident|"auth|_auth|auth_header)"?\s*[=:>]|authorization" ).*/i, `$1${HIDDEN}`),
  )
}

export function hasSecret(text: string): boolean {
  return text.split('\n').some((line) => withoutSecrets(line).includes(HIDDEN))
}

/** Cairn's tokens in a text, also where it has them in Base64. */
export function tokensIn(text: string): string[] {
  const decoded = text.match(/[A-Za-z0-9+/]{60,}/g)?.map((run) => Buffer.from(run, 'base64').toString('latin1')) ?? []
  return [text, ...decoded].join(' ').match(/cairn_[\w-]{43,49}/g) ?? []
}
