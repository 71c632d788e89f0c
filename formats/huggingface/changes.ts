/** Reads the changes that a client sends as a commit, one JSON object in each line, and applies them to a tree. */
import { z } from 'zod'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import { parseBody } from '../../protocol/http/body.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { splitAt } from '../../protocol/runtime/split.js'
import { decodedBody } from '../text/body.js'
import { receiveBytes, recordBlobs, requireBlob } from './blobs.js'
import { type CommitEntry, gitId, lfsFile, MOST_FILES, type TreeFile } from './entry.js'
import { noEntry } from './failure.js'
import { checkFilePath, type ModelCall, nameIn } from './name.js'
import { foldersIn } from './tree.js'

export interface CommitDraft {
  summary: string
  description?: string | null | undefined
  /** The commit is refused unless the branch is at this one. It may be abbreviated. */
  parentCommit?: string | null | undefined
  /** In order. `deleted` ends with a slash for a folder. */
  changes: (TreeFile | { deleted: string })[]
}

const MOST_BYTES = 1024 ** 3
const MOST_LINE_BYTES = 4 * 1024 * 1024
const MOST_LINE_VALUES = 100

const path = z.string()
const lineOf = <K extends string, V extends z.ZodRawShape>(key: K, value: V) =>
  z.object({ key: z.literal(key), value: z.object(value) })
const lineShape = z.discriminatedUnion('key', [
  lineOf('header', {
    summary: z.string().min(1).max(2000),
    description: z.string().max(50_000).nullish(),
    parentCommit: z
      .string()
      .regex(/^[0-9a-f]{5,40}$/i)
      .nullish(),
  }),
  lineOf('file', { path, content: z.string(), encoding: z.enum(['base64', 'utf-8']).default('utf-8') }),
  lineOf('lfsFile', {
    path,
    algo: z.literal('sha256').optional(),
    oid: z.string().regex(/^[0-9a-f]{64}$/),
    size: z.int().optional(),
  }),
  lineOf('deletedFile', { path }),
  lineOf('deletedFolder', { path }),
])

/** Stores each file that the body contains before it reads the next one. */
export async function receiveDraft(call: ModelCall): Promise<CommitDraft> {
  // An import may replace all files by others.
  const lines = 1 + MOST_FILES * (call.request.imported ? 2 : 1)
  const budget = new Budget('The commit', { lines, 'deleted folders': 1000 })
  const blobs = new Map<string, StoredBlob>()
  const changes: CommitDraft['changes'] = []
  let header: Omit<CommitDraft, 'changes'> | undefined
  for await (const line of splitAt(decodedBody(call.request, MOST_BYTES), '\n', MOST_LINE_BYTES)) {
    budget.spend('lines')
    if (pace.isDue) await pace.rest()
    const { key, value } = parseBody(line, lineShape, MOST_LINE_VALUES)
    if (key === 'header') header = value
    else if (key === 'deletedFile') changes.push({ deleted: checkFilePath(value.path) })
    else if (key === 'deletedFolder') {
      budget.spend('deleted folders')
      changes.push({ deleted: `${checkFilePath(value.path.replace(/\/$/, ''))}/` })
    } else if (key === 'lfsFile') {
      const { size } = await requireBlob(call, value.oid, checkFilePath(value.path))
      if ((value.size ?? size) !== size) throw invalid(`${value.path} has ${size} bytes, not ${value.size}`)
      changes.push(lfsFile(value.path, value.oid, size))
    } else {
      const bytes = Buffer.from(value.content, value.encoding)
      const file = { path: checkFilePath(value.path), size: bytes.length, oid: gitId(bytes) }
      if (bytes.toString(value.encoding) !== value.content) throw invalid(`${file.path} is not in ${value.encoding}`)
      if (!blobs.has(file.oid)) blobs.set(file.oid, await receiveBytes(call, bytes))
      changes.push(file)
    }
  }
  if (!header) throw invalid('The commit has no line with its header')
  await recordBlobs(call, nameIn(call.params), blobs)
  return { ...header, changes }
}

/** An import may delete a file that is gone already, because it repeats a commit after an interruption. */
export async function applyChanges(
  before: CommitEntry,
  { changes }: CommitDraft,
  isImport: boolean,
): Promise<Map<string, TreeFile>> {
  const tree = new Map(before.files.map((file) => [file.path, file]))
  for (const change of changes) {
    if (pace.isDue) await pace.rest()
    if (!('deleted' in change)) tree.set(change.path, change)
    else if (!remove(tree, change.deleted) && !isImport) throw noEntry(before.name, change.deleted)
  }
  for (const folder of await foldersIn(tree.values()))
    if (tree.has(folder)) throw invalid(`${folder} cannot be both a file and a folder`)
  return tree
}

function remove(tree: Map<string, TreeFile>, deleted: string): boolean {
  const paths = deleted.endsWith('/') ? [...tree.keys()].filter((one) => one.startsWith(deleted)) : [deleted]
  return paths.length > 0 && paths.every((one) => tree.delete(one))
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence)
}
