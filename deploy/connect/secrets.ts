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
