/** Replaces the key that signs the log, and the OpenPGP keys that sign the indexes of repositories. */
import { z } from 'zod'
import { verifierKey } from '../../../protocol/contract/log/checkpoint.js'
import { type LogKeys, successionTime } from '../../../protocol/contract/log/keys.js'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { time } from '../../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { SigningKeyType } from '../../../protocol/runtime/openpgp/key-material.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Signer } from '../../database/log/signer.js'
import type { SigningKeys } from '../../database/log/signing.js'
import type { Indexer } from '../../packages/index-sets/indexer.js'
import type { PostgresSigningKeys } from '../../packages/index-sets/signing-keys.js'
import type { Escrow } from './escrow.js'

export interface SigningKeyOptions {
  formats: readonly Format[]
  signingKeys: Pick<PostgresSigningKeys, 'rotate'>
  indexer: Pick<Indexer, 'signAgain'>
  escrow: Pick<Escrow, 'refresh'>
  nowMs: () => number
}

const DAY_MS = 86_400_000

export function signingKeyEndpoints(options: SigningKeyOptions) {
  const { formats, signingKeys, indexer, escrow, nowMs } = options
  return [
    endpoint({
      name: 'repositories.rotate_key',
      method: 'POST',
      path: `${API}/repositories/{key}/rotate-key`,
      summary: 'Replaces the key that signs the indexes of an Alpine, Debian or RPM repository, or Terraform providers',
      access: { repository: 'admin' },
      body: z.strictObject({
        overlap_days: z.int().min(0).max(3650).default(90).meta({
          description:
            'How long the old key also signs, for clients that do not have the new one yet. Use 0 if it was stolen',
        }),
      }),
      reply: z.object({
        fingerprint: z.string().meta({ description: 'Fingerprint of the new key' }),
        until: time.meta({ description: 'When the old key stops signing' }),
      }),
      handle: async ({ repository, body, note }) => {
        const type = keyTypeOf(repository, formats)
        const overlapMs = body.overlap_days * DAY_MS
        const until = new Date(nowMs() + overlapMs).toISOString()
        const fingerprint = await signingKeys.rotate(repository, overlapMs, type)
        note.key = fingerprint
        await escrow.refresh()
        await indexer.signAgain(repository.scope)
        return { fingerprint, until }
      },
    }),
  ]
}

function keyTypeOf({ key, format, type }: RepositoryRecord, formats: readonly Format[]): SigningKeyType {
  const { indexSets, keyType: ofVersions } = formats.find(({ name }) => name === format) ?? {}
  if (ofVersions && type === 'local') return ofVersions
  if (ofVersions)
    throw new RegistryError('invalid', `${key} has no signing key: versions are signed where they are published`)
  const keyType = indexSets?.keyType
  if (keyType && type !== 'remote') return keyType
  const reason = keyType
    ? 'passes on the indexes that its upstream signed'
    : `has the format ${format}, without signatures`
  throw new RegistryError('invalid', `${key} has no signing key: it ${reason}`)
}

export interface LogKeyOptions {
  ledger: Pick<Ledger, 'commit'>
  escrow: Pick<Escrow, 'refresh'>
  keys: LogKeys
  signing: Pick<SigningKeys, 'successor'>
  signer: Pick<Signer, 'beginnings'>
  nowMs: () => number
}

/** A checkpoint has room for this many signatures, besides those of witnesses. */
const MAX_SIGNING = 8

export function logKeyEndpoints({ ledger, escrow, keys, signing, signer, nowMs }: LogKeyOptions) {
  return [
    endpoint({
      name: 'log.rotate_key',
      method: 'POST',
      path: `${API}/log/rotate-key`,
      summary: 'Replaces the key that signs the log. The old key endorses the new one in the log',
      access: 'administrator',
      body: z.strictObject({
        overlap_days: z.int().min(0).max(3650).default(30).meta({
          description:
            'How long the old key also signs, for external verifiers that have pinned it. Use 0 if it was stolen',
        }),
      }),
      reply: z.object({ key: z.string(), until: time.meta({ description: 'When the old key stops signing' }) }),
      handle: async ({ body, principal, note }) => {
        const now = nowMs()
        if (body.overlap_days > 0 && keys.at(new Date(now)).length >= MAX_SIGNING)
          throw new RegistryError(
            'conflict',
            'Too many keys sign the log: end the older ones with an overlap of 0 days',
          )
        const until = new Date(now + body.overlap_days * DAY_MS)
        const record = await signing.successor(successionTime(now, signer.beginnings), until)
        // The key is sealed to the recovery key before it takes effect, because a log whose key is lost could not be rescued.
        await escrow.refresh()
        const steps = [{ kind: 'access', subject: 'succession', id: record.id, record } as const]
        await ledger.commit({ scope: FLEET, steps, by: principal.name })
        const key = verifierKey(keys.fleet, keys.newest)
        note.key = key
        return { key, until: until.toISOString() }
      },
    }),
  ]
}
