/**
 * Reads the output of `git lfs ls-files --json`, which serves as the lock file for `cairn prefetch` and `cairn ready`. It does not name the
 * server, so users add the field `folder` if theirs is a folder of the repository.
 */
import { z } from 'zod'
import type { LockContent, LockSupport } from '../../protocol/format/lock-file.js'
import { validate } from '../../protocol/http/body.js'
import { parseJson } from '../text/json.js'
import { lfsObject } from '../text/lfs-batch.js'
import { folderFrom, objectPath } from './paths.js'

const fileList = z.object({
  folder: z
    .string()
    .regex(/^\P{C}{0,512}$/u)
    .optional(),
  files: z.array(lfsObject.extend({ name: z.string() })).nullable(),
})

export const fileLists: LockSupport = {
  names: 'lfs-files.json',
  files: [{ name: /lfs-files.*\.json/, read: readFileList }],
  find: async (_, { package: path, files: [file] }) => [{ name: file?.name ?? path, path, sums: file?.sums ?? [] }],
}

function readFileList(text: string): LockContent {
  const list = validate(parseJson(text, 'The list of files'), fileList, 'list')
  const folder = folderFrom(list.folder)
  // git-lfs never transfers an empty file.
  const locked = (list.files ?? [])
    .filter(({ size }) => size > 0)
    .map(({ name, oid, size }) => ({
      package: objectPath({ folder, oid, size }),
      version: '',
      files: [{ name, sums: [`sha256:${oid}`] }],
    }))
  return { locked, elsewhere: [] }
}
