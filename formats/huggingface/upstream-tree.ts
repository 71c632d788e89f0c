/**
 * Reads an upstream's list of the files of a commit. Any name that Git allows is kept, and an entry without a usable hash fails only its own
 * download. Git has no paths that lead out of a client's folder, so a list with one is forged, and is refused as a whole.
 */
import { z } from 'zod'
import { validate } from '../../protocol/http/body.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { isObject, parseLongJson } from '../text/json.js'
import { quoted } from '../text/quoted.js'
import { CommitFiles } from './commit-files.js'
import { MOST_FILES } from './entry.js'
import { notGranted } from './gated.js'
import { isCommit } from './name.js'
import { gitIdOf, type TreeFile, UNKNOWN_ID } from './tree-file.js'

export const MOST_VALUES = 2_000_000
const MAX_PATH = 4096

const fileShape = z.object({
  size: z.int().nonnegative(),
  oid: z.string().refine(isCommit),
  lfs: z.object({ oid: z.string().regex(/^(?:[0-9a-f]{64}|\*+)$/) }).nullish(),
})

export async function readTree(name: string, pages: AsyncIterable<Uint8Array>): Promise<CommitFiles> {
  const files = new CommitFiles()
  for await (const page of pages) {
    const items = await parseLongJson(page, 'The list of files', MOST_VALUES)
    for (const item of validate(items, z.custom<unknown[]>(Array.isArray), 'list of files')) {
      if (pace.isDue) await pace.rest()
      if (isObject(item) && item.type === 'file' && typeof item.path === 'string')
        files.set(fileOf(name, item.path, item))
      requireFewEnough(name, files.size)
    }
  }
  return files
}

export function requireFewEnough(name: string, files: number): void {
  if (files > MOST_FILES) throw pastLimit(name, MOST_FILES, 'files')
}

function fileOf(name: string, path: string, item: object): TreeFile {
  if (!staysInside(path)) throw new RegistryError('upstream', `The upstream lists ${quoted(path)} as a file of ${name}`)
  const { size = 0, oid = UNKNOWN_ID, lfs } = fileShape.safeParse(item).data ?? {}
  if (!lfs) return { path, size, oid }
  // The hub masks the hashes for accounts without access.
  if (lfs.oid.startsWith('*')) throw notGranted(name)
  const file = { path, size, sha256: lfs.oid }
  return gitIdOf(file) === oid ? file : { ...file, oid }
}

/** Clients on Windows take a backslash for a slash. */
function staysInside(path: string): boolean {
  const leadsOut = /(?:^|[/\\])(?:\.\.|\.git)(?:[/\\]|$)|^\\|[\0\p{Cs}]/iu.test(path)
  return path.length <= MAX_PATH && !leadsOut && path.split('/').every((segment) => segment !== '' && segment !== '.')
}
