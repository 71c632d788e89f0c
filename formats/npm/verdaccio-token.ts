/** Recognizes the tokens of Verdaccio by their form. They stay in people's `.npmrc` after a move, and npm sends them with every request. */

const ADVICE =
  'This looks like a token of Verdaccio, which opens only the packages that everybody may read here. Log in again with `npm login`'
/** An initialization vector, and the encrypted name and password. */
const ENCRYPTED = /^[0-9a-f]{32}:[0-9a-f]+$/
const JSON_WEB_TOKEN = /^eyJ[\w-]+\.([\w-]+)\.[\w-]+$/
const AES_BLOCK_BYTES = 16

export function verdaccioTokenAdvice(token: string): string | undefined {
  return isVerdaccioToken(token) ? ADVICE : undefined
}

function isVerdaccioToken(token: string): boolean {
  const claims = JSON_WEB_TOKEN.exec(token)?.[1]
  if (claims !== undefined) return Buffer.from(claims, 'base64url').includes('"real_groups":')
  const bytes = Buffer.from(token, 'base64')
  if (bytes.toString('base64') !== token) return false
  // Older versions encode the blocks of the cipher themselves. Hexadecimal digits can look like that, but are some other product's token.
  return (
    ENCRYPTED.test(bytes.toString('latin1')) || (bytes.length % AES_BLOCK_BYTES === 0 && !/^[0-9a-f]*$/i.test(token))
  )
}
