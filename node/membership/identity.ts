/**
 * The identity of this node: created once when it joins, and kept in `<data>/identity.json` with mode 0600. The private key never leaves
 * the machine; the certificate is replaced whenever the primary issues a newer one.
 */
import { createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto'
import { mkdir, readFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { errors } from 'undici'
import { z } from 'zod'
import { LogKeys } from '../../protocol/contract/log/keys.js'
import { peerIdOf } from '../../protocol/contract/trust/peer-id.js'
import { rawPublicKey } from '../../protocol/contract/trust/raw-key.js'
import { type ConnectionSettings, IDENTITY_FILE, type SharedJoin } from '../../protocol/process/settings.js'
import { nodeProof } from '../../protocol/registry/access/join-secret.js'
import { type JoinToken, parseJoinToken } from '../../protocol/registry/access/join-token.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { machineDisk } from '../disk/machine-disk.js'
import { hasRoom } from '../disk/room.js'
import { saveKnownWays } from '../link/known-ways.js'
import { PrimaryLink } from '../link/link.js'
import { WayFinder } from '../link/way-finder.js'
import { privateKeyOf, seedOf } from '../mesh/key.js'
import { addressesToJoin } from './given-addresses.js'
import { unreachableError } from './unreachable.js'

/** More than an identity needs. */
const ROOM_BYTES = 1024 * 1024
const MAX_NAME = 63
/** A handshake can time out on a full line or a busy machine, and a node that cannot join ends. */
const JOIN_ATTEMPTS = 5

export const identitySchema = z.object({
  node: z.string(),
  name: z.string(),
  /** base64url of the 32-byte Ed25519 seed. */
  seed: z.string().length(43),
  fleet: z.string(),
  /** base64url, 32 bytes. */
  logKey: z.string().length(43),
  /** The address at which the node has joined, and the hash of the primary's TLS key. */
  url: z.string(),
  pin: z.string(),
  certificate: z.string(),
  /** Globs over repository keys. If they change, other changes become visible, and the replica rebuilds its records. */
  repositories: z.array(z.string()),
  /** The node is known only by its certificate: its fleet has no record of it. */
  ephemeral: z.boolean().optional(),
})
export type StoredIdentity = z.infer<typeof identitySchema>

export interface NodeIdentity extends StoredIdentity {
  key: KeyObject
  publicKey: Uint8Array
}

/** Returns the identity on disk, or joins to create one. Throws `invalid` with instructions if it cannot. */
export async function identity(
  dir: string,
  joinToken: string | undefined,
  name: string | undefined,
  sharedJoin?: SharedJoin,
  connection?: ConnectionSettings,
  fleetUrl?: string,
): Promise<NodeIdentity> {
  const text = await readFile(join(dir, IDENTITY_FILE), 'utf8').catch(() => undefined)
  if (text !== undefined) return complete(identitySchema.parse(JSON.parse(text)))
  const way = joinToken ?? sharedJoin
  if (way === undefined)
    throw new RegistryError(
      'invalid',
      'This node has not joined a fleet: start it once with --join <token> (made by `cairn node create`)',
    )
  return complete(await joinFleet(dir, way, name, connection, fleetUrl))
}

/** Joins again with the same key, after the primary has taken this node for gone (primary/fleet/self-joined.ts). */
export async function rejoin(link: PrimaryLink, { name, publicKey }: NodeIdentity, secret: string): Promise<void> {
  await askToJoin(link, publicKey, name, nodeProof(secret, Buffer.from(publicKey).toString('base64url')))
}

/** Throws a refusal if the disk accepts no writes (disk-refusal.ts). */
export async function saveIdentity(dir: string, stored: StoredIdentity): Promise<void> {
  await machineDisk.replace(join(dir, IDENTITY_FILE), JSON.stringify(identitySchema.parse(stored), null, 2))
}

/** Learns with the shared secret what a join token would say. */
async function tokenFor(
  publicKey: Uint8Array,
  sharedJoin: SharedJoin,
  connection?: ConnectionSettings,
): Promise<JoinToken> {
  const { primaryKeys } = await import('./primary-keys.js')
  const { logKey, tlsPin } = await primaryKeys(sharedJoin, undefined, connection)
  const secret = nodeProof(sharedJoin.secret, Buffer.from(publicKey).toString('base64url'))
  return { url: sharedJoin.url, logKey, tlsPin, secret, node: hostname().slice(0, MAX_NAME) }
}

async function askToJoin(link: PrimaryLink, publicKey: Uint8Array, name: string, secret: string) {
  const node = { name, peer: peerIdOf(publicKey), publicKey: Buffer.from(publicKey).toString('base64url') }
  for (let attempt = 1; ; attempt++) {
    try {
      return replySchema.parse(await link.json('POST', '/fleet/v1/join', { secret, ...node }))
    } catch (error) {
      const cause = link.ways.failure?.first.error ?? (error instanceof RegistryError && error.cause)
      const isTimeout = cause instanceof errors.ConnectTimeoutError
      if (!isTimeout || attempt === JOIN_ATTEMPTS) throw error
    }
  }
}

/** `way`: a join token, or the secret that the primary has, too. */
async function joinFleet(
  dir: string,
  way: string | SharedJoin,
  name: string | undefined,
  connection?: ConnectionSettings,
  fleetUrl?: string,
): Promise<StoredIdentity> {
  const { privateKey } = generateKeyPairSync('ed25519')
  const publicKey = rawPublicKey(createPublicKey(privateKey))
  const token = typeof way === 'string' ? parseJoinToken(way) : await tokenFor(publicKey, way, connection)
  await mkdir(dir, { recursive: true, mode: 0o700 })
  // The token can be used only once, with this key, so that key must not be lost.
  if (!(await hasRoom(dir, ROOM_BYTES)))
    throw new RegistryError(
      'unavailable',
      `There is no room on the disk for this node's data, or nothing can be written there`,
    )
  const ways = new WayFinder({ settings: connection, known: addressesToJoin(token, fleetUrl) })
  const link = new PrimaryLink({ url: token.url, pin: token.tlsPin, identity: undefined, now: Date.now, ways })
  try {
    const reply = await askToJoin(link, publicKey, name ?? token.node, token.secret)
    // The pinned key may have been replaced since the token was issued.
    const keys = new LogKeys(reply.fleet, Buffer.from(token.logKey, 'base64url'), reply.successions)
    if (Buffer.from(keys.newest).toString('base64url') !== reply.logKey)
      throw new RegistryError('upstream', 'The primary does not hold the key that the join token pins')
    const { node, certificate, fleet, logKey } = reply
    const stored = {
      node: node.id,
      name: node.name,
      seed: seedOf(privateKey).toString('base64url'),
      fleet,
      logKey,
      url: token.url,
      pin: token.tlsPin,
      certificate,
      repositories: node.repositories,
      ...(node.ephemeral ? { ephemeral: true } : {}),
    }
    await saveKnownWays(dir, ways.known)
    await saveIdentity(dir, stored)
    return stored
  } catch (error) {
    if (!(error instanceof RegistryError) || error.code !== 'cut_off') throw error
    throw unreachableError(token.url, typeof way === 'string' ? 'token' : 'setting', ways.failure ?? error.cause)
  } finally {
    await link.close()
  }
}

const replySchema = z.object({
  node: z.object({
    id: z.string(),
    name: z.string(),
    repositories: z.array(z.string()),
    ephemeral: z.boolean().optional(),
  }),
  certificate: z.string(),
  fleet: z.string(),
  logKey: z.string(),
  successions: z.array(z.string()).default([]),
})

function complete(stored: StoredIdentity): NodeIdentity {
  const key = privateKeyOf(Buffer.from(stored.seed, 'base64url'))
  return { ...stored, key, publicKey: rawPublicKey(createPublicKey(key)) }
}
