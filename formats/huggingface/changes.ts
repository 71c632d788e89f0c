/** Reads the changes that a client sends as a commit, one JSON object in each line, and applies them to a tree. */
import { z } from 'zod'
import { parseBody } from '../../protocol/http/body.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { splitAt } from '../../protocol/runtime/split.js'
import { decodedBody } from '../text/body.js'
import { InlineBlobs, requireBlob } from './blobs.js'
import type { CommitFiles } from './commit-files.js'
import { type CommitEntry, MOST_FILES } from './entry.js'
import { noEntry } from './failure.js'
import { checkFilePath, foldersOf, type ModelCall, nameIn } from './name.js'
import { gitId, type TreeFile } from './tree-file.js'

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

/** Stores the files that the body contains while it reads on. */
export async function receiveDraft(call: ModelCall): Promise<CommitDraft> {
  // An import may replace all files by others.
  const lines = 1 + MOST_FILES * (call.request.imported ? 2 : 1)
  const budget = new Budget('The commit', { lines, 'deleted folders': 1000 })
  const blobs = new InlineBlobs(call, nameIn(call.params))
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
      changes.push({ path: value.path, size, sha256: value.oid })
    } else {
      const bytes = Buffer.from(value.content, value.encoding)
      const file = { path: checkFilePath(value.path), size: bytes.length, oid: gitId(bytes) }
      if (bytes.toString(value.encoding) !== value.content) throw invalid(`${file.path} is not in ${value.encoding}`)
      await blobs.add(file.oid, bytes)
      changes.push(file)
    }
  }
  if (!header) throw invalid('The commit has no line with its header')
  await blobs.flush()
  return { ...header, changes }
}

/**
 * `touched`: the paths of the files that the draft has written or deleted. An import may delete a file that is gone already, because it
 * repeats a commit after an interruption.
 */
export async function applyChanges(
  before: CommitEntry,
  { changes }: CommitDraft,
  isImport: boolean,
): Promise<{ files: CommitFiles; touched: Set<string> }> {
  const [files, touched] = [before.files.copy(), new Set<string>()]
  for (const change of changes) {
    if (pace.isDue) await pace.rest()
    if (!('deleted' in change)) {
      files.set(change)
      touched.add(change.path)
    } else if (!(await remove(files, change.deleted, touched)) && !isImport) throw noEntry(before.name, change.deleted)
  }
  await refuseFilesAtFolders(files, touched)
  return { files, touched }
}

async function remove(files: CommitFiles, deleted: string, touched: Set<string>): Promise<boolean> {
  const { size } = files
  for (const { path } of files.copy().from(deleted)) {
    if (deleted.endsWith('/') ? !path.startsWith(deleted) : path !== deleted) break
    if (pace.isDue) await pace.rest()
    files.delete(path)
    touched.add(path)
  }
  return files.size < size
}

/** Throws `too_large`, too, since deep paths can imply far more folders than files. */
async function refuseFilesAtFolders(files: CommitFiles, touched: Iterable<string>): Promise<void> {
  const budget = new Budget('The commit', { folders: MOST_FILES })
  const folders = new Set<string>()
  for (const path of touched) {
    if (pace.isDue) await pace.rest()
    const added = folders.has(path.slice(0, Math.max(0, path.lastIndexOf('/')))) ? [] : foldersOf(path)
    for (const one of [...added.filter((folder) => folders.size < folders.add(folder).size), path])
      if (files.at(one) && files.hasFolder(one)) throw invalid(`${one} cannot be both a file and a folder`)
      else if (one !== path) budget.spend('folders')
  }
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence)
}
