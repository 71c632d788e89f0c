/**
 * Signs each user in at both registries before anything is compared. Two refusals of a wrong password would otherwise look like agreement,
 * and could lock the account.
 */

import type { Principal } from '../../../protocol/contract/records/principal.js'
import { commonCredentials } from '../../../protocol/format/format.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { authorizationOf, type UpstreamCredential } from '../../packages/upstream/credentials.js'
import { readDocument } from '../../packages/upstream/document.js'
import type { SourceHttp } from '../source-http.js'
import type { VerifyCaller, VerifyRun } from './run.js'
import { cairnSide, discard, requestFor, type Side, sourceSide } from './sides.js'

export interface VerifyAccounts {
  /** undefined: the source is a folder, so the import has no account, not even the anonymous one. */
  own: { credential: UpstreamCredential | undefined; comparesRights: boolean } | undefined
  users: readonly { name: string; credential: UpstreamCredential }[]
  /** Whether credentials that the source refuses are tried at Cairn, where each failure counts against the account. */
  triesRefused: boolean
}

type OldRegistry = NonNullable<VerifyRun['old']>

const OWN = "the import's account"
const PROOF_BYTES = 64 * 1024

/** Throws if the source refuses the import's own account. */
export async function signIn(
  run: VerifyRun,
  old: OldRegistry,
  http: SourceHttp,
  { own, users, triesRefused }: VerifyAccounts,
): Promise<VerifyCaller[]> {
  const { parts, findings, signal, administrator } = run
  const callers: VerifyCaller[] = []
  const add = async (name: string, credential: UpstreamCredential): Promise<boolean> => {
    const headers = headersFor(credential)
    const principal = await principalOf(run, old.url, headers)
    const sides = { source: sourceSide(http, { credential }), cairn: cairnSide(parts, headers, signal) }
    if (principal) callers.push({ name, principal, ...sides })
    return principal !== undefined
  }
  const anonymous = sourceSide(http, { isAnonymous: true })
  if (own) callers.push({ name: OWN, source: sourceSide(http, {}), cairn: administrator.cairn, principal: undefined })
  // Fails if nothing answers at the address.
  else await accepts(anonymous, old)
  const principal = parts.access.gate.anonymous
  callers.push({ name: 'anonymous', source: anonymous, cairn: cairnSide(parts, {}, signal), principal })
  if (own?.credential) {
    if (!(await accepts(sourceSide(http, {}), old)))
      throw new RegistryError('forbidden', `The source refuses the credentials of ${OWN}; apply the plan with new ones`)
    if (own.comparesRights && !(await add(OWN, asSent(own.credential, old))))
      findings.note(
        `Cairn does not accept the credentials of ${OWN}, so it was used to compare contents, but not rights`,
      )
  }
  for (const { name, credential: given } of users) {
    const credential = asSent(given, old)
    const place = { repository: '', user: name }
    if (!(await accepts(sourceSide(http, { credential }), old))) {
      await findings.gap(place, `The source refuses the credentials of ${name}, so nothing was asked as this user`)
      if (triesRefused && (await principalOf(run, old.url, headersFor(credential)))?.user)
        await findings.difference('login', place, `Cairn accepts the credentials of ${name}, and the source does not`)
    } else if (!(await add(name, credential)))
      await findings.difference('login', place, `Cairn refuses the credentials of ${name}, and the source does not`)
  }
  return callers
}

function headersFor(credential: UpstreamCredential): Record<string, string> {
  return credential.kind === 'header'
    ? { [credential.header.toLowerCase()]: credential.value }
    : { authorization: authorizationOf(credential) ?? '' }
}

function asSent(credential: UpstreamCredential, { view }: OldRegistry): UpstreamCredential {
  const isPassword = credential.kind === 'bearer' && view.takesTokensAsPasswords
  return isPassword ? { kind: 'basic', username: '__token__', password: credential.token } : credential
}

async function accepts(source: Side, { url, view: { login } }: OldRegistry): Promise<boolean> {
  const { address, proof } = login
  const { status, value } = await source(new URL(address, url), {}, async (reply) =>
    proof ? proof.test(String(await readDocument(reply, PROOF_BYTES))) : discard(reply),
  )
  return proof ? value === true : status !== 401
}

async function principalOf(
  { parts, signal }: VerifyRun,
  url: URL,
  headers: Record<string, string>,
): Promise<Principal | undefined> {
  const credentials = commonCredentials({
    ...requestFor(parts, url, signal),
    headers: new Map(Object.entries(headers)),
  })
  try {
    return await parts.access.gate.authenticate(credentials ?? '')
  } catch (error) {
    if (error instanceof RegistryError && error.kind === 'unauthenticated') return undefined
    throw error
  }
}
