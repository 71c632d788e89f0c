/**
 * What one backup consists of. The manifest is written last, so a backup is complete or does not exist. It is not encrypted: it has
 * digests and numbers, no contents. A checksum finds damage.
 */
import { createHash } from 'node:crypto'
import { z } from 'zod'
import type { Digest } from '../../../protocol/contract/records/files.js'
import type { backupShape } from '../../../protocol/rest/shapes/backups.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { jsonIn } from '../../../protocol/runtime/reading/json-in.js'
import { isDigest } from '../../../protocol/stores/blobs/layout.js'

export const digestShape = z.string().refine((text): text is Digest => isDigest(text))
export const migrationsShape = z.array(z.object({ name: z.string().regex(/^\d{4}_\w+\.sql$/), sha256: z.string() }))
const whole = z.int().nonnegative()

const shape = z.object({
  layout: z.literal(2),
  /** Version of the program. */
  cairn: z.string(),
  fleet: z.string(),
  /** Names the key that opens this backup. */
  key: z.string().regex(/^[0-9a-f]{16}$/),
  /** Time of the database snapshot. */
  at: z.iso.datetime(),
  /** Time of the last full backup, on which this one builds; of this one itself if it is full. */
  fullAt: z.iso.datetime(),
  /**
   * Why it was made: by the schedule, because somebody asked for it, or before a restore. Earlier releases did not say so, and any of their
   * backups may be the one that somebody made before the upgrade.
   */
  reason: z.enum(['schedule', 'request', 'restore']).default('request'),
  /** What somebody wanted to leave out. */
  without: z.array(z.enum(['keys', 'blobs'])).default([]),
  /** Time of the first change in the log. Earlier releases left it out. */
  begunAt: z.iso.datetime().optional(),
  epoch: whole,
  /** Position in the log. */
  number: whole,
  /** Hash of the last entry of the log, base64; '' for an empty log. */
  leaf: z.string(),
  /** Where the next incremental backup goes on. `auditAt`: the time of that entry of the audit trail. Earlier releases left it out. */
  reached: z.object({
    checkpoint: z.object({ epoch: whole, number: whole }),
    audit: whole,
    auditAt: z.string().optional(),
  }),
  migrations: migrationsShape,
  /** Chunks of rows in Postgres' text format, by digest. */
  tables: z.array(z.object({ name: z.string(), columns: z.array(z.string()), chunks: z.array(digestShape) })),
  keys: digestShape,
  /**
   * `lists`: files with a line for each blob, with its digest and size. A blob can be in several of them. `leftOut`: how many recorded blobs
   * were absent or damaged at the primary, if any. `retried`: lists of those, which the next backup tries again. `lostCount`: how many of
   * them are published files; `lost` has the first thousand. Earlier releases wrote `leftOut` and `lost` at most.
   */
  blobs: z.object({
    count: whole,
    bytes: whole,
    lists: z.array(digestShape),
    leftOut: whole.optional(),
    retried: z.array(digestShape).optional(),
    lostCount: whole.optional(),
    lost: z.array(z.object({ digest: digestShape, size: whole })).optional(),
  }),
})

export type VaultManifest = z.infer<typeof shape>
export type VaultTable = VaultManifest['tables'][number]

const checkedShape = z.object({ sha256: z.string(), manifest: z.unknown() })

/** The number of published files, counted by their bytes, that a backup is known to lack. */
export function lostIn({ blobs }: VaultManifest): number {
  return blobs.lostCount ?? blobs.lost?.length ?? 0
}

/** Whether an earlier release has left blobs out without saying which, so that they may be published files. */
export function hasUnnamedGaps({ blobs }: VaultManifest): boolean {
  return blobs.retried === undefined && (blobs.leftOut ?? 0) > (blobs.lost?.length ?? 0)
}

export function manifestText(manifest: VaultManifest): string {
  return `${JSON.stringify({ sha256: checksum(manifest), manifest })}\n`
}

/** Throws `corrupt` for a damaged manifest, and `invalid` for one of another version. */
export function parseManifest(text: string, path: string): VaultManifest {
  return readChecked(text, shape, path, '. Move that file elsewhere to use the other backups')
}

export function readChecked<T>(text: string, known: z.ZodType<T>, path: string, remedy = ''): T {
  const read = checkedShape.safeParse(jsonIn(text))
  if (!read.success || read.data.sha256 !== checksum(read.data.manifest))
    throw new RegistryError('corrupt', `${path} in the backup is damaged${remedy}`)
  const manifest = known.safeParse(read.data.manifest)
  if (manifest.success) return manifest.data
  throw new RegistryError('invalid', `${path} in the backup was written by another version of Cairn; use that one`)
}

function checksum(manifest: unknown): string {
  return createHash('sha256')
    .update(JSON.stringify(manifest) ?? '')
    .digest('hex')
}

/** A backup as REST and the command line show it. */
export function backupJson({ id, manifest }: { id: string; manifest: VaultManifest }): z.infer<typeof backupShape> {
  const { at, fullAt, begunAt = null, epoch, number, blobs, cairn } = manifest
  return {
    id,
    at,
    full_at: fullAt,
    begun_at: begunAt,
    epoch,
    number,
    blobs: blobs.count,
    bytes: blobs.bytes,
    left_out: blobs.leftOut ?? 0,
    version: cairn,
  }
}
