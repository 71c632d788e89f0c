/** The identity of an upload, and the headers that report its progress. */
import { createHash } from 'node:crypto'
import type { RouteCall } from '../../protocol/format/route.js'
import { VERSION_HEADER } from './failure.js'
import { uploadLocation } from './view.js'

export interface UploadProgress {
  name: string
  id: string
  /** The number of bytes that are stored durably. */
  offset: number
}

/** The key under which the upload is stored. It includes the user, so that nobody else can continue the upload, even with its id. */
export function uploadKey({ repository, principal }: RouteCall<unknown>, name: string, id: string): string {
  const parts = [repository.record.scope, name, principal.name, id]
  return createHash('sha256').update(parts.join('\0')).digest('hex')
}

export function progressHeaders(
  call: RouteCall<unknown>,
  { name, id, offset }: UploadProgress,
): Record<string, string> {
  const location = uploadLocation(call, name, id)
  return {
    ...VERSION_HEADER,
    'cache-control': 'no-store',
    location,
    // Ollama cannot resolve a relative address, and prefers this header.
    'docker-upload-location': call.request.origin + location,
    // Clients read the last number. Registries have always sent 0-0 for an empty upload.
    range: `0-${Math.max(0, offset - 1)}`,
    'docker-upload-uuid': id,
  }
}
