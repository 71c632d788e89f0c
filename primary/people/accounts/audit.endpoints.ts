/**
 * The audit trail: in pages, newest first, for people; as a complete export, oldest first, for programs; and the head of its
 * hash chain.
 */
import { z } from 'zod'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { auditCheckShape, auditList, type auditShape } from '../../../protocol/rest/shapes/audit.js'
import { afterNumber, firstPage, limit, partial } from '../../../protocol/rest/shapes/page.js'
import { typedMoment } from '../../../protocol/rest/shapes/records.js'
import type { Audit, AuditFilter, AuditRow } from './audit.js'
import { AuditCheck } from './audit-check.js'
import { auditSentence } from './audit-sentence.js'
import { csvLine } from './csv.js'

const COLUMNS = ['id', 'at', 'username', 'action', 'subject', 'outcome', 'remote', 'request_id', 'detail'] as const

/** Postgres compares so many rows in about a tenth of a second. */
const ROWS_OF_PART = 100_000

const filter = {
  username: z.string().max(128).optional(),
  action: z.string().max(64).optional(),
  subject: z.string().max(500).optional().meta({ description: 'Part of the object or of the details, such as a name' }),
  repository: z.string().max(200).optional().meta({ description: 'Only what happened to packages of this repository' }),
  package: z.string().max(4096).optional().meta({ description: 'Only what happened to the package with this name' }),
  outcome: z.string().max(64).optional(),
  since: typedMoment.optional(),
  until: typedMoment.optional(),
}
type Filter = z.output<z.ZodObject<typeof filter>>

export function auditEndpoints({ audit }: { audit: Audit }) {
  const check = new AuditCheck(audit)
  return [
    endpoint({
      name: 'audit.list',
      method: 'GET',
      path: `${API}/admin/audit`,
      summary: 'Lists the audit trail, newest first',
      access: 'auditor',
      query: z.strictObject({
        limit,
        after: afterNumber,
        partial,
        ...filter,
      }),
      reply: auditList,
      handle: async ({ query }) => {
        const before = query.after === undefined ? undefined : Number(query.after)
        const page = { ...filterOf(query), before, limit: query.limit + 1 }
        // The other filters have indexes. Those for a package and for a user leave few rows to compare.
        const isInParts = query.partial === 'true' && query.subject && !query.package && !query.username
        const { rows, end } = isInParts ? await audit.listPart(page, ROWS_OF_PART) : { rows: await audit.list(page) }
        const { items, next } = firstPage(rows.map(auditJson), query.limit, ({ id }) => String(id))
        return end ? { items, next: String(end.id), searched_back_to: end.at } : { items, next }
      },
    }),
    endpoint({
      name: 'audit.head',
      method: 'GET',
      path: `${API}/admin/audit/head`,
      summary:
        'Returns the newest row and its hash. A copy kept elsewhere can later prove that the trail was not rewritten',
      access: 'auditor',
      reply: z.object({ id: z.number(), hash: z.string() }).meta({ id: 'AuditHead' }),
      handle: async () => audit.head(),
    }),
    endpoint({
      name: 'audit.verify',
      method: 'GET',
      path: `${API}/admin/audit/verify`,
      summary: 'Verifies the hash chain of the trail in the database',
      access: 'auditor',
      reply: auditCheckShape,
      handle: async () => {
        const { rows, hash, broken = null } = await check.run()
        return { rows, hash, broken }
      },
    }),
    endpoint({
      name: 'audit.export',
      method: 'GET',
      path: `${API}/admin/audit/export`,
      summary:
        'Exports the trail as JSON lines, oldest first. Each line has its own hash and the previous one, unless rows are selected',
      access: 'auditor',
      query: z.strictObject({
        after: z
          .string()
          .regex(/^\d{1,15}$/, 'must be the id of a row')
          .optional(),
        ...filter,
        format: z.enum(['jsonl', 'csv']).default('jsonl'),
      }),
      reply: 'raw',
      handle: async ({ query: { after, format, ...query } }) => {
        const isCsv = format === 'csv'
        const selects = isCsv || Object.values(query).some((value) => value !== undefined)
        return {
          status: 200,
          headers: {
            'content-type': isCsv ? 'text/csv; charset=utf-8' : 'application/x-ndjson',
            'content-disposition': `attachment; filename="audit.${format}"`,
            'cache-control': 'no-store',
          },
          body: selects ? selected(audit, filterOf(query), isCsv) : audit.export(Number(after ?? 0)),
        }
      },
    }),
  ]
}

function filterOf({ username, ...query }: Filter): AuditFilter {
  return { ...query, who: username }
}

function auditJson(entry: AuditRow): z.input<typeof auditShape> {
  const { who, requestId, ...row } = entry
  return { ...row, username: who, request_id: requestId, sentence: auditSentence(entry) }
}

async function* selected(audit: Audit, filter: AuditFilter, isCsv: boolean): AsyncGenerator<Uint8Array> {
  if (isCsv) yield Buffer.from(csvLine(COLUMNS))
  for await (const rows of audit.find(filter)) {
    const lines = rows.map(auditJson).map((row) => {
      if (!isCsv) return `${JSON.stringify(row)}\n`
      return csvLine(COLUMNS.map((name) => (name === 'detail' ? JSON.stringify(row.detail) : String(row[name]))))
    })
    yield Buffer.from(lines.join(''))
  }
}
