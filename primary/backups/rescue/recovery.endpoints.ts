/** The operator's recovery key. Only its public halves are stored here. */
import { z } from 'zod'
import type { LogKeys } from '../../../protocol/contract/log/keys.js'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { RecoveryRecord } from '../../../protocol/contract/records/recovery.js'
import { isEndorsed, newRecoveryKey, parseRecoveryKey, publicHalves } from '../../../protocol/contract/recovery/key.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { keyHalf, recoveryKeyShape, wholeRecoveryKeyShape } from '../../../protocol/rest/shapes/backups.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Escrow } from './escrow.js'

export interface RecoveryOptions {
  metadata: Pick<Metadata, 'access' | 'accessAll'>
  ledger: Pick<Ledger, 'commit'>
  escrow: Pick<Escrow, 'refresh'>
  /** Keys that sign the log. */
  keys: LogKeys
  nowMs: () => number
}

const PATH = `${API}/recovery-key` as const

export function recoveryEndpoints({ metadata, ledger, escrow, keys, nowMs }: RecoveryOptions) {
  const store = async (record: RecoveryRecord, by: string) => {
    await ledger.commit({ scope: FLEET, steps: [{ kind: 'access', subject: 'recovery', id: 'key', record }], by })
    await escrow.refresh()
  }
  const refuseSecond = () => {
    const sentence = 'There is a recovery key already; `cairn recovery create --old-key-file` replaces it'
    if (metadata.access('recovery', 'key'))
      throw new RegistryError('conflict', sentence, { code: 'recovery_key_exists' })
  }
  return [
    endpoint({
      name: 'recovery.get',
      method: 'GET',
      path: PATH,
      summary: 'Returns the public halves of the recovery key, and how much is sealed to it',
      access: 'auditor',
      reply: recoveryKeyShape,
      handle: async () => {
        const record = metadata.access('recovery', 'key')
        if (!record)
          throw new RegistryError('missing', 'There is no recovery key: create one with cairn recovery create')
        const times = metadata.accessAll('escrow').map(({ at }) => at)
        const { signing, sealing, createdAt } = record
        return { signing, sealing, created_at: createdAt, sealed: times.length, sealed_at: times.sort().at(-1) ?? null }
      },
    }),
    endpoint({
      name: 'recovery.set',
      method: 'PUT',
      path: PATH,
      summary: 'Sets the recovery key, or replaces it with one that the current key endorses',
      access: 'administrator',
      body: z.strictObject({
        signing: keyHalf,
        sealing: keyHalf,
        endorsement: z
          .string()
          .regex(/^[A-Za-z0-9_-]{86}$/)
          .optional()
          .meta({ description: 'Signature of the previous recovery key over both halves, base64url' }),
      }),
      reply: 'empty',
      handle: async ({ body: { signing, sealing, endorsement }, principal }) => {
        const before = metadata.access('recovery', 'key')
        const record: RecoveryRecord = {
          id: 'key',
          signing,
          sealing,
          ...(endorsement === undefined ? {} : { endorsement }),
          createdAt: new Date(nowMs()).toISOString(),
        }
        if (before && !isEndorsed(record, before.signing, keys))
          throw new RegistryError(
            'conflict',
            'There is a recovery key, and nodes accept only a successor that it endorses: pass its file with --old-key-file',
            { code: 'recovery_key_exists' },
          )
        await store(record, principal.name)
      },
    }),
    // Only its holder can replace a key. With two steps, a lost reply cannot leave a key in use that nobody has.
    endpoint({
      name: 'recovery.generate',
      method: 'POST',
      path: `${PATH}/generate`,
      summary: 'Generates a first recovery key, which is not used until it is confirmed',
      access: 'administrator',
      reply: wholeRecoveryKeyShape,
      handle: async () => {
        refuseSecond()
        return { recovery_key: newRecoveryKey(keys.newest) }
      },
    }),
    endpoint({
      name: 'recovery.confirm',
      method: 'POST',
      path: `${PATH}/confirm`,
      summary: 'Sets a generated key as the first recovery key',
      access: 'administrator',
      body: wholeRecoveryKeyShape,
      reply: 'empty',
      handle: async ({ body, principal }) => {
        refuseSecond()
        const key = parseRecoveryKey(body.recovery_key)
        if (!keys.all.some(({ publicKey }) => Buffer.compare(publicKey, key.logKey) === 0))
          throw new RegistryError('invalid', 'This recovery key was made for another registry')
        await store({ id: 'key', ...publicHalves(key), createdAt: new Date(nowMs()).toISOString() }, principal.name)
      },
    }),
  ]
}
