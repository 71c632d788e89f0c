/**
 * The hash chain of the audit trail. Anyone who knows a later hash can detect rows that were changed, removed or inserted.
 *
 *     hash = SHA-256(hash of the previous row | JSON of [at, who, action, subject, outcome, request id, remote, detail])
 *
 * The first row follows 32 zero bytes. Rows written before the chain was introduced have no hash and come before it.
 */
import { createHash } from 'node:crypto'
import { z } from 'zod'
import type { AuditEntry } from '../../../protocol/rest/api/serve.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

const hash = z.string().regex(/^[0-9a-f]{64}$/)

/** One line of an export. */
export const exportedShape = z.object({
  id: z.number(),
  at: z.string(),
  username: z.string(),
  action: z.string(),
  subject: z.string(),
  outcome: z.string(),
  request_id: z.string(),
  remote: z.string(),
  detail: z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.null()])),
  previous: hash.nullable(),
  hash: hash.nullable(),
})

export type ExportedAuditRow = z.infer<typeof exportedShape>

export const CHAIN_START = '0'.repeat(64)

/** The text that is hashed for a row. `at`: ISO 8601 with milliseconds. */
export function chainedText({
  at,
  who,
  action,
  subject,
  outcome,
  requestId,
  remote,
  detail,
}: AuditEntry & { at: string }): string {
  return JSON.stringify([at, who, action, subject, outcome, requestId, remote, detail])
}

/** Verifies an export line by line. Throws `corrupt` at the first row that does not follow from the one before. */
export class ChainCheck {
  rows = 0
  /** Number of rows before the chain. */
  unchained = 0
  /** Id of the first row seen, if the export does not start at the beginning of the chain. */
  from: number | undefined
  /** Hash of the newest row, or the initial value of the chain. */
  hash = CHAIN_START
  #last = 0

  push(row: ExportedAuditRow): void {
    if (row.id <= this.#last) throw broken(row.id, 'is out of order')
    this.#last = row.id
    if (row.hash === null) {
      if (this.rows > 0) throw broken(row.id, 'was written past the chain')
      this.unchained++
      return
    }
    if (this.rows === 0 && row.previous !== null && row.previous !== CHAIN_START) this.from = row.id
    const before = this.rows === 0 ? (row.previous ?? CHAIN_START) : this.hash
    if (row.previous !== before)
      throw broken(row.id, 'does not follow the one before: rows are missing, or were put in')
    const entry = { ...row, who: row.username, requestId: row.request_id }
    const expected = createHash('sha256').update(Buffer.from(before, 'hex')).update(chainedText(entry)).digest('hex')
    if (row.hash !== expected) throw broken(row.id, 'was changed')
    this.hash = row.hash
    this.rows++
  }
}

function broken(id: number, what: string): RegistryError {
  return new RegistryError('corrupt', `Row ${id} of the audit trail ${what}`, { code: 'audit_broken' })
}
