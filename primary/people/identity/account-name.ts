/** Derives an account name from the name that an identity provider reports. */
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isUserName } from '../accounts/users.js'

const MAX_CHARACTERS = 63

/**
 * Normalizes compatible spellings, accents and case, and replaces invalid characters with '-'. Two people whose names become
 * equal are not linked: the second is refused. Throws `forbidden` if nothing valid is left.
 */
export function accountName(name: string): string {
  const plain = name
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replace(/[^a-z0-9._@-]+/g, '-')
    .replace(/^[^a-z0-9]+|(?<!-)-+$/g, '')
    .slice(0, MAX_CHARACTERS)
  if (isUserName(plain)) return plain
  throw new RegistryError('forbidden', 'The provider reports no name that is valid for an account', {
    code: 'name_refused',
  })
}
