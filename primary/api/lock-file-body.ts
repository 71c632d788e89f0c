/** Reads a request whose body is a lock file. */
import { z } from 'zod'
import { bounded } from '../../protocol/blobs/bounded.js'
import { RegistryError } from '../../protocol/errors.js'
import type { Format } from '../../protocol/format.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import {
  distinct,
  type LockContent,
  parsePlatform,
  readersFor,
  uncheckedInclude,
  withoutRepeats,
} from '../../protocol/lock-files/lock-file.js'
import type { RepositoryRecord } from '../../protocol/records.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { decodeSavedText } from '../../protocol/runtime/saved-text.js'

const MAX_LOCK_FILE = 32 * 1024 * 1024

export const lockFileQuery = z.strictObject({
  file: z.string().max(256).optional().meta({ description: 'Name of the file, if its content does not tell' }),
  platform: z.string().max(64).optional().meta({ description: 'Such as linux/amd64' }),
})

/** Throws `invalid`, `too_large`. */
export async function readLockFile(
  formats: readonly Format[],
  repository: RepositoryRecord,
  request: HttpRequest,
  { file, platform }: z.output<typeof lockFileQuery>,
): Promise<Omit<Required<LockContent>, 'includes'> & { format: Format }> {
  const bytes = await collect(bounded(request.body, MAX_LOCK_FILE, request.signal))
  const text = decodeSavedText(bytes, file ?? 'The lock file')
  const format = formats.find(({ name }) => name === repository.format)
  const lock = format?.lock
  if (!lock) throw new RegistryError('invalid', `There are no lock files of the format ${repository.format}`)
  const parsed = platform === undefined ? undefined : parsePlatform(platform)
  if (platform !== undefined && !parsed) throw new RegistryError('invalid', 'The platform must be like linux/amd64')
  for (const reader of file === undefined ? lock.files : readersFor(lock, file)) {
    try {
      const { locked, elsewhere, unchecked: entries = [], includes = [] } = reader.read(text, parsed)
      const unchecked = distinct([...entries, ...includes.map(uncheckedInclude)])
      if (locked.length + unchecked.length > 0) return { format, locked: withoutRepeats(locked), elsewhere, unchecked }
    } catch (error) {
      // Without a name, each kind of lock file is tried.
      if (!(error instanceof RegistryError) || file !== undefined) throw error
    }
  }
  const sentence = `No version of a package was found. The lock files of ${format.name} are ${lock.names}`
  throw new RegistryError('invalid', sentence, { code: 'no_versions' })
}
