/**
 * Reads the messages that browsers post on behalf of an identity provider. Anybody can send one, and checking the signature of a few
 * thousand elements takes seconds, so even short ones are read in a lane. The reasons of refusals are meant for the audit trail.
 */
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { reader } from '../../../../protocol/runtime/reading/reader.js'
import { type LogoutExpected, type LogoutRequest, logoutInForm } from './logout.js'
import {
  openResponse,
  type ResponseExpectations,
  type SamlAssertion,
  type SamlKeys,
  validateAssertion,
} from './response.js'
import { base64, utf8 } from './xml.js'

export const MAX_FORM_BYTES = 512 * 1024

const module = new URL('./messages.reader.js', import.meta.url)

/** Throws `invalid` unless the response is signed. For a signed one that does not meet the expectations, it returns the reason. */
export const readSamlResponse = reader({
  module,
  what: 'The SAML response',
  mostBytes: MAX_FORM_BYTES,
  inPlaceBytes: 0,
  async read(
    bytes: Buffer,
    { keys, expected }: { keys: SamlKeys; expected: ResponseExpectations },
  ): Promise<SamlAssertion | string> {
    const open = async () => openResponse(utf8(base64(String(bytes))), keys)
    const opened = await open().catch(refuse)
    try {
      return validateAssertion(opened, expected)
    } catch (error) {
      return reasonOf(error)
    }
  },
})

/** Throws `invalid`. */
export const readSamlLogout = reader({
  module,
  what: 'The SAML request',
  mostBytes: MAX_FORM_BYTES,
  inPlaceBytes: 0,
  read: (bytes: Buffer, expected: LogoutExpected): Promise<LogoutRequest> =>
    logoutInForm(String(bytes), expected).catch(refuse),
})

function refuse(error: unknown): never {
  throw new RegistryError('invalid', reasonOf(error))
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : 'unknown'
}
