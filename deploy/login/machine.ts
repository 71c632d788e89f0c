/** What a stored login does for its machine: it gets the tokens of the package clients, and renews them and itself. */
import { hostname } from 'node:os'
import { isDeepStrictEqual } from 'node:util'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Client } from '../client.js'
import {
  type ClientToken,
  type Credential,
  type KnownMachine,
  type PublishingRight,
  updateMachine,
} from '../credentials.js'
import type { Home } from '../platform/home.js'
import type { ReplyOf } from '../routes.js'

export type MachineLogin = ReplyOf<'POST /auth/browser/token'>

const SYSTEMS: Partial<Record<NodeJS.Platform, string>> = { linux: 'Linux', darwin: 'macOS', win32: 'Windows' }
const RENEWAL_DEADLINE_MS = 5_000
const RETRY_MS = 3_600_000

export function thisMachine({ platform }: Home): { name: string; system: string } {
  return { name: hostname().slice(0, 64) || 'unnamed', system: SYSTEMS[platform] ?? platform }
}

export function knownMachine(login: MachineLogin, home: Home): KnownMachine {
  const { machine_id: id, token, renew_after: renewAfter, publishes } = login
  return { id, name: thisMachine(home).name, renewAfter, expiresAt: token.expires_at, publishes, tokens: [] }
}

export function readToken({ machine }: Credential): string | undefined {
  return machine?.tokens.find(({ publishing }) => !publishing)?.value
}

export function publishingRights({ machine }: Credential): PublishingRight[] {
  return machine?.tokens.flatMap(({ publishing }) => publishing ?? []) ?? []
}

/** The token that the machine has for exactly this right. undefined as the right: the one that reads. */
export function tokenWith({ machine }: Credential, right: PublishingRight | undefined): ClientToken | undefined {
  return machine?.tokens.find(({ publishing }) => isDeepStrictEqual(publishing, right))
}

/** Leaves the machine with a token that reads, and one for each right. A right at another address gets a new token. */
export async function setClientTokens(
  client: Client,
  login: Credential,
  rights: readonly PublishingRight[],
  home: Home,
): Promise<Credential> {
  const wanted = [undefined, ...rights].map((publishing) => ({ publishing, known: tokenWith(login, publishing) }))
  const { items } = await client.call('PUT /auth/machine/tokens', {
    body: { items: wanted.map(({ publishing, known }) => ({ id: known?.id, publishes: publishing?.keys ?? [] })) },
  })
  const tokens = wanted.map(({ publishing, known }, i): ClientToken => {
    const { id, value = known?.value } = items[i] ?? {}
    // The values are written into settings files.
    if (id === undefined || value === undefined || !/^[\w-]+$/.test(value))
      throw new RegistryError('upstream', `${client.url} has not given the tokens that were asked for`)
    return { id, value, publishing }
  })
  return updateMachine(login, { tokens }, home)
}

export function isRenewalDue({ machine }: Credential, nowMs: number): boolean {
  return machine !== undefined && nowMs >= Date.parse(machine.renewAfter)
}

export async function renew(client: Client, login: Credential, home: Home, deadlineMs?: number): Promise<Credential> {
  const term = await client.call('POST /auth/machine/renew', deadlineMs === undefined ? {} : { deadlineMs })
  return updateMachine(login, { renewAfter: term.renew_after, expiresAt: term.expires_at }, home)
}

/** For commands that have other work: a failure neither stops them nor delays the next ones. */
export async function renewInPassing(client: Client, login: Credential, home: Home): Promise<void> {
  const later = () => updateMachine(login, { renewAfter: new Date(Date.now() + RETRY_MS).toISOString() }, home)
  // The folder may be read-only, as in a container.
  await renew(client, login, home, RENEWAL_DEADLINE_MS)
    .catch(later)
    .catch(() => undefined)
}
