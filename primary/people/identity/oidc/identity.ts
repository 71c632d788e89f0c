/** Reads an identity from the claims of an OpenID provider. */
import * as client from 'openid-client'
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import { claimAt, isOmitted, textAt, textsAt } from '../claims.js'
import type { ExternalIdentity } from '../identity.js'
import type { OidcClient } from './client.js'
import type { OidcSettings } from './settings.js'

export type Claims = Record<string, unknown>

/** The id of the account's owner. It is taken only from the ID token, which is signed. */
export function personOf(claims: Claims, { subject_claim }: OidcSettings): string {
  const person = textAt(claims, subject_claim)
  if (person !== '') return person
  const sentence =
    subject_claim === 'sub' ? 'The provider does not say who you are' : `The provider sends no claim ${subject_claim}`
  throw new RegistryError('invalid', sentence, { code: 'provider_answer' })
}

/** Adds claims that are missing from the ID token from the userinfo endpoint. `subject`: the `sub` claim. */
export async function completed(
  claims: Claims,
  subject: string,
  accessToken: string,
  provider: OidcClient,
  { name_claim, groups_claims }: OidcSettings,
): Promise<Claims> {
  const wanted = ['email', name_claim, ...groups_claims]
  if (wanted.every((claim) => claimAt(claims, claim) !== undefined)) return claims
  return provider.ask(async (configuration) => {
    if (configuration.serverMetadata().userinfo_endpoint === undefined) return claims
    return { ...(await client.fetchUserInfo(configuration, accessToken, subject)), ...claims }
  })
}

export function identityOf(
  provider: string,
  person: string,
  claims: Claims,
  { name_claim, groups_claims }: OidcSettings,
): ExternalIdentity {
  const email = textAt(claims, 'email')
  const hasUnlistedGroups = groups_claims.some((claim) => isOmitted(claims, claim))
  const isSilent = hasUnlistedGroups || groups_claims.length === 0
  return {
    provider,
    subject: person,
    name: textAt(claims, name_claim) || email || person,
    email,
    emailVerified: claims.email_verified === true,
    groups: isSilent ? undefined : groups_claims.flatMap((claim) => textsAt(claims, claim)),
    hasUnlistedGroups,
    admin: undefined,
  }
}
