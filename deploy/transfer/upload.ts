/**
 * Publishes a file without its ecosystem's client. It is sent in parts, so that a broken connection costs one part at most. The
 * last request publishes it, and can be repeated after a lost reply.
 */
import { basename } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { publishedShape, uploadShape } from '../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Client } from '../client.js'
import { isTransient, openFile, type PutOptions, RETRY_MS, readPart } from './put.js'

export type PublishedFile = ReturnType<typeof publishedShape.parse>

const PART_BYTES = 16 * 1024 * 1024
const PART_HEADERS = { 'content-type': 'application/octet-stream' }

/** `fields` supply the facts that the file itself lacks, such as its path. */
export async function uploadFile(
  client: Client,
  repository: string,
  path: string,
  fields: Readonly<Record<string, string>>,
  { partBytes = PART_BYTES, retryMs = RETRY_MS, at = () => undefined }: PutOptions = {},
): Promise<PublishedFile> {
  const file = await openFile(path)
  try {
    const { size } = await file.stat()
    const key = repository
    const { id } = uploadShape.decode(
      await retried(retryMs, () => client.call('POST /repositories/{key}/uploads', { key, body: { size } })),
    )
    // A large part, or the checks of a large file, can take longer than the deadline of other calls.
    const slow = { key, id, deadlineMs: null }
    for (let offset = 0; offset < size; at(offset)) {
      const from = offset
      let isFirst = true
      offset = await retried(retryMs, async () => {
        const known = isFirst
          ? from
          : uploadShape.decode(await client.call('GET /repositories/{key}/uploads/{id}', { key, id })).offset
        isFirst = false
        if (known !== from) return known
        const content = await readPart(file, from, Math.min(from + partBytes, size))
        const part = { ...slow, query: { offset: from }, headers: PART_HEADERS, content }
        return uploadShape.decode(await client.call('PATCH /repositories/{key}/uploads/{id}', part)).offset
      })
      if (offset <= from) throw new RegistryError('upstream', 'The registry takes no more of this upload')
    }
    const request = { ...slow, body: { name: basename(path), fields } }
    return publishedShape.decode(
      await retried(retryMs, () => client.call('POST /repositories/{key}/uploads/{id}/publish', request)),
    )
  } finally {
    await file.close()
  }
}

async function retried<T>(pauses: readonly number[], work: () => Promise<T>): Promise<T> {
  for (const pause of pauses) {
    try {
      return await work()
    } catch (error) {
      const isBehind = error instanceof RegistryError && error.code === 'wrong_offset'
      if (!isTransient(error) && !isBehind) throw error
      await delay(pause)
    }
  }
  return await work()
}
