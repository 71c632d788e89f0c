/**
 * Some hundred files of a long list, in a third of the room that their JSON takes. Paths and sizes are compressed. The ids of the blobs stay
 * in plain hexadecimal, so they can be found without unpacking anything; admission relies on that, too.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { blobId, type TreeFile } from './tree-file.js'

export interface PackedPage {
  /** The path of the first file. */
  first: string
  /** The ids of the files' blobs, with spaces between them. */
  ids: string
  /** A list of `[path, size, oid?]` as JSON, deflated, in base64. */
  rows: string
}

const MOST_ROWS_BYTES = 16 * 1024 * 1024
const GIT_ID_LENGTH = 40

export function packPage(files: readonly TreeFile[]): PackedPage {
  const rows = files.map(({ path, size, oid, sha256 }) => (sha256 && oid ? [path, size, oid] : [path, size]))
  return {
    first: files[0]?.path ?? '',
    ids: files.map(blobId).join(' '),
    rows: deflateRawSync(JSON.stringify(rows)).toString('base64'),
  }
}

/** Never throws. A damaged page has no files. */
export function unpackPage(page: PackedPage): TreeFile[] {
  try {
    const text = inflateRawSync(Buffer.from(page.rows, 'base64'), { maxOutputLength: MOST_ROWS_BYTES }).toString()
    const rows: [path: unknown, size: number, oid?: string][] = JSON.parse(text)
    const ids = page.ids.split(' ')
    return rows.map(([written, size, oid], at) => {
      const [path, id = ''] = [String(written), ids[at]]
      return id.length === GIT_ID_LENGTH ? { path, size, oid: id } : { path, size, oid, sha256: id }
    })
  } catch {
    return []
  }
}

export function isPackedPage(value: Partial<Record<keyof PackedPage, unknown>> | null): value is PackedPage {
  return [value?.first, value?.ids, value?.rows].every((field) => typeof field === 'string')
}
