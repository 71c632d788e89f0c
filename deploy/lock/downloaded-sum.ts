/** Computes a hash that the log lacks, such as that of an unpacked archive, from a download whose SHA-256 the log proves. */
import { createReadStream } from 'node:fs'
import { appendFile, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formats } from '../../formats/index.js'
import type { ProvedFile } from '../../protocol/contract/log/proof.js'
import type { FileSum } from '../../protocol/format/lock-file.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Client } from '../client.js'
import { restPath } from '../rest-path.js'
import { getStream } from '../transfer/get.js'

interface SumSource {
  client: Client
  repository: string
  format: string
}

const UNPACKING_MS = 3_600_000

/** undefined: the format cannot compute one. Throws `corrupt` if the registry sends other bytes than the log names. */
export async function downloadedSum(
  { client, repository, format }: SumSource,
  file: ProvedFile,
): Promise<FileSum | undefined> {
  const lock = formats.find(({ name }) => name === format)?.lock
  if (!lock?.sumOfBytes) return undefined
  const otherBytes = () => new RegistryError('corrupt', `${file.path} has other bytes than the log says`)
  const folder = await mkdtemp(join(tmpdir(), 'cairn-verify-'))
  const copy = join(folder, 'download')
  try {
    let size = 0
    const path = restPath('GET /repositories/{key}/download/{path*}', { key: repository, path: file.path })
    const { digest } = await getStream(client, path, (chunk) => {
      size += chunk.length
      if (size > file.size) throw otherBytes()
      return appendFile(copy, chunk)
    })
    if (digest !== file.digest) throw otherBytes()
    return await lock.sumOfBytes(bytesAt(copy, size), file.package, deadline(UNPACKING_MS))
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

function bytesAt(path: string, size: number): Bytes {
  return {
    size,
    source: 'cache',
    async *read({ start, end } = { start: 0, end: size }, signal) {
      if (start < end) yield* createReadStream(path, { start, end: end - 1, signal })
    },
  }
}
