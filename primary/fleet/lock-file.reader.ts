/** Reads a lock file that a client has sent. */
import { z } from 'zod'
import { formats, isBuiltIn } from '../../formats/index.js'
import {
  distinct,
  type LockContent,
  parsePlatform,
  readersFor,
  uncheckedInclude,
  withoutRepeats,
} from '../../protocol/format/lock-file.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget, isOverBudget, overBudget } from '../../protocol/runtime/reading/budget.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { decodeSavedText } from '../../protocol/runtime/saved-text.js'

export const lockFileQuery = z.strictObject({
  file: z.string().max(256).optional().meta({ description: 'Name of the file, if its content does not tell' }),
  platform: z.string().max(64).optional().meta({ description: 'Such as linux/amd64' }),
})

export interface SentLockFile extends z.output<typeof lockFileQuery> {
  format: string
  /** Whether the result names the files of each version. */
  withFiles: boolean
  /** A file that names no version is no error. */
  mayBeEmpty?: boolean
}
export type SentLockContent = Omit<Required<LockContent>, 'includes'>

const WHAT = 'The lock file'
const LIMITS = { lines: 1_500_000, entries: 100_000, 'files of versions': 100_000 }
const LONGEST_LINE = 65_536
const LONGEST_NAME = 1024

/** Throws `invalid`, `too_large`. */
export const readLockFile = reader({
  module: new URL('./lock-file.reader.js', import.meta.url),
  what: WHAT,
  mostBytes: 32 * 1024 * 1024,
  inPlaceBytes: 16 * 1024,
  needsModule: ({ format }: SentLockFile) => !isBuiltIn(format),
  read(bytes: Buffer, sent: SentLockFile): SentLockContent {
    const budget = new Budget(WHAT, LIMITS)
    const text = decodeSavedText(bytes, sent.file ?? WHAT)
    if (isBuiltIn(sent.format)) measureLines(text, budget)
    const { locked, elsewhere, unchecked } = contentOf(text, sent)
    budget.spend('entries', locked.length + elsewhere.length + unchecked.length)
    if ([...locked, ...unchecked].some((one) => Math.max(one.package.length, one.version.length) > LONGEST_NAME))
      throw overBudget(`${WHAT} has a name or version of more than ${LONGEST_NAME} characters, which is the limit`)
    if (sent.withFiles) for (const { files } of locked) budget.spend('files of versions', files.length)
    return { locked: sent.withFiles ? locked : locked.map((one) => ({ ...one, files: [] })), elsewhere, unchecked }
  },
})

/** JSON and XML may stand in a single line. */
function measureLines(text: string, budget: Budget<'lines'>): void {
  const longest = /^\s*[{<]/.test(text) ? text.length : LONGEST_LINE
  for (let start = 0, number = 1; start < text.length; number++) {
    const found = text.indexOf('\n', start)
    const end = found < 0 ? text.length : found
    budget.spend('lines')
    if (end - start > longest)
      throw overBudget(`Line ${number} of the lock file has more than ${LONGEST_LINE} characters, which is the limit`)
    start = end + 1
  }
}

function contentOf(text: string, { format, file, platform, mayBeEmpty }: SentLockFile): SentLockContent {
  const lock = formats.find(({ name }) => name === format)?.lock
  if (!lock) throw new RegistryError('invalid', `There are no lock files of the format ${format}`)
  const parsed = platform === undefined ? undefined : parsePlatform(platform)
  if (platform !== undefined && !parsed) throw new RegistryError('invalid', 'The platform must be like linux/amd64')
  for (const kind of file === undefined ? lock.files : readersFor(lock, file)) {
    try {
      const { locked, elsewhere, unchecked: entries = [], includes = [] } = kind.read(text, parsed)
      const unchecked = distinct([...entries, ...includes.map(uncheckedInclude)])
      if (mayBeEmpty || locked.length + unchecked.length > 0)
        return { locked: withoutRepeats(locked), elsewhere, unchecked }
    } catch (error) {
      // Without a name, each kind of lock file is tried.
      if (!(error instanceof RegistryError) || isOverBudget(error) || file !== undefined) throw error
    }
  }
  const sentence = `No version of a package was found. The lock files of ${format} are ${lock.names}`
  throw new RegistryError('invalid', sentence, { code: 'no_versions' })
}
