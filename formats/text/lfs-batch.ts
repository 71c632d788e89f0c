/**
 * The batch document of Git LFS, in which a client asks where to send or get objects. Hugging Face's clients use it for uploads, too. Only
 * the transfer `basic` is offered: one PUT or GET for each object.
 */
import { z } from 'zod'
import { readJson } from '../../protocol/http/body.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'

export const LFS_TYPE = 'application/vnd.git-lfs+json'

export interface LfsObject {
  /** The SHA-256 of the bytes, in lowercase hexadecimal. */
  oid: string
  size: number
}

export interface LfsBatch {
  operation: 'download' | 'upload'
  objects: LfsObject[]
}

export interface LfsAction {
  href: string
  header?: Record<string, string>
  /** In seconds. */
  expires_in?: number
}

/** In an upload, an answer without `actions` and `error` says that the server has the object already. */
export interface LfsAnswer extends LfsObject {
  /** The addresses work as they are, so the client does not look for credentials. */
  authenticated?: true
  actions?: { download?: LfsAction; upload?: LfsAction; verify?: LfsAction }
  /** `code`: an HTTP status. */
  error?: { code: number; message: string }
}

/** git-lfs sends 100 objects at a time, and huggingface_hub 256. */
const MOST_OBJECTS = 1000
const BATCH_BYTES = 256 * 1024

export const lfsObject = z.object({
  oid: z.string().regex(/^[0-9a-f]{64}$/, 'It must be a SHA-256 in lowercase hexadecimal'),
  size: z.int().nonnegative(),
})

const batch = z.object({
  operation: z.enum(['download', 'upload']),
  transfers: z
    .array(z.string())
    .refine((names) => names.length === 0 || names.includes('basic'), 'Only the transfer basic is offered')
    .nullish(),
  hash_algo: z.enum(['sha256', ''], 'Objects must be named by sha256').nullish(),
  objects: z.array(lfsObject).max(MOST_OBJECTS, `A batch has at most ${MOST_OBJECTS} objects`),
})

/** Throws `invalid` and `too_large`. */
export function readBatch(request: HttpRequest): Promise<LfsBatch> {
  return readJson(request, batch, BATCH_BYTES)
}

export function batchReply(objects: readonly LfsAnswer[]): Reply {
  return lfsReply({ transfer: 'basic', objects, hash_algo: 'sha256' })
}

export function lfsReply(document: object, status = 200): Reply {
  return json(document, status, { 'content-type': LFS_TYPE, 'cache-control': 'no-store' })
}
