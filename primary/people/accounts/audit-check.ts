/**
 * Verifies the hash chain of the whole audit trail in the database, up to the recorded head. Concurrent callers share one run.
 */
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Audit } from './audit.js'
import { ChainCheck, exportedShape } from './audit-chain.js'

export interface AuditCheckResult {
  /** Number of rows in the chain. */
  rows: number
  /** Hash of the last row, hexadecimal. */
  hash: string
  /** What is wrong with the first invalid row; undefined if all are valid. */
  broken: string | undefined
}

export class AuditCheck {
  readonly #audit: Pick<Audit, 'head' | 'export'>
  #running: Promise<AuditCheckResult> | undefined

  constructor(audit: Pick<Audit, 'head' | 'export'>) {
    this.#audit = audit
  }

  run(): Promise<AuditCheckResult> {
    this.#running ??= this.#follow().finally(() => {
      this.#running = undefined
    })
    return this.#running
  }

  async #follow(): Promise<AuditCheckResult> {
    const chain = new ChainCheck()
    const head = await this.#audit.head()
    let reached = head.id === 0
    try {
      for await (const lines of this.#audit.export(0))
        for (const line of Buffer.from(lines).toString('utf8').split('\n')) {
          if (line === '') continue
          const row = exportedShape.parse(JSON.parse(line))
          chain.push(row)
          if (row.id === head.id) reached = row.hash === head.hash
        }
      if (!reached)
        throw new RegistryError('corrupt', `Row ${head.id}, in which the audit trail ended, is gone`, {
          code: 'audit_broken',
        })
    } catch (error) {
      if (!(error instanceof RegistryError && error.code === 'audit_broken')) throw error
      return { rows: chain.rows, hash: chain.hash, broken: error.message }
    }
    return { rows: chain.rows, hash: chain.hash, broken: undefined }
  }
}
