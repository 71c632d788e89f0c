/** Replies of REST about what is in a repository's folders, and in its archives. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { time } from './records.js'

const entryShape = z
  .object({
    name: z.string().meta({ description: 'Relative to the folder; names of folders end with a slash' }),
    path: z.string().meta({ description: 'The value of `entry` that returns it' }),
    kind: z.enum(['folder', 'file', 'link']),
    size: z.number().nullable(),
    modified_at: time.nullable(),
  })
  .meta({ id: 'ArchiveEntry' })

export const contentsShape = z
  .object({
    path: z.string(),
    entry: z.string(),
    kind: z.enum(['folder', 'text', 'binary']),
    size: z.number().nullable().meta({ description: 'Size of the file or entry in bytes' }),
    items: z.array(entryShape).meta({ description: 'What is in a folder; empty for a file' }),
    next: z.string().nullable(),
    text: z.string().nullable(),
    is_complete: z.boolean().meta({ description: 'False where a list or a text was cut because it is too long' }),
  })
  .meta({ id: 'Contents' })

const folderEntryShape = z
  .object({
    name: z.string().meta({ description: 'Relative to the folder; names of folders end with a slash' }),
    path: z.string(),
    is_folder: z.boolean(),
    size: z.number().nullable(),
    published_at: time.nullable(),
    package: z.string().nullable(),
    version: z.string().nullable(),
  })
  .meta({ id: 'FolderEntry' })

export const folderShape = pageOf(folderEntryShape)
