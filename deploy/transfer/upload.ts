/**
 * Publishes a file without its ecosystem's client. It is sent in parts, so that a broken connection costs one part at most. The
 * last request publishes it, and can be repeated after a lost reply.
 */
import { basename } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { publishedShape, uploadShape } from '../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type Client, readText } from '../client.js'
import { isTransient, openFile, type PutOptions, RETRY_MS, readPart } from './put.js'

export type PublishedFile = ReturnType<typeof publishedShape.parse>

const PART_BYTES = 16 * 1024 * 1024
const MAX_REPLY_BYTES = 1024 * 1024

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
    const uploads = `/api/v1/repositories/${encodeURIComponent(repository)}/uploads`
    const { id } = uploadShape.parse(await retried(retryMs, () => client.json('POST', uploads, { size })))
    const upload = `${uploads}/${encodeURIComponent(id)}`
    for (let offset = 0; offset < size; at(offset)) {
      const from = offset
      let isFirst = true
      offset = await retried(retryMs, async () => {
        const known = isFirst ? from : uploadShape.parse(await client.json('GET', upload)).offset
        isFirst = false
        if (known !== from) return known
        const body = await readPart(file, from, Math.min(from + partBytes, size))
        return uploadShape.parse(await call(client, 'PATCH', `${upload}?offset=${from}`, body)).offset
      })
      if (offset <= from) throw new RegistryError('upstream', 'The registry takes no more of this upload')
    }
    const request = JSON.stringify({ name: basename(path), fields })
    return publishedShape.parse(await retried(retryMs, () => call(client, 'POST', `${upload}/publish`, request)))
  } finally {
    await file.close()
  }
}

/** Without the deadline of other REST calls, since a large part, or the checks of a large file, can take longer. */
async function call(client: Client, method: string, path: string, body: Uint8Array | string): Promise<unknown> {
  const type = typeof body === 'string' ? 'application/json' : 'application/octet-stream'
  const reply = await client.raw(method, path, { headers: { 'content-type': type }, body })
  return JSON.parse(await readText(reply, MAX_REPLY_BYTES))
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
