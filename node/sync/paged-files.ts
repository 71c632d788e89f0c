/** Reads the records of many files a page at a time. */

import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'

const PAGE = 500

export async function* pagedFiles(
  metadata: Pick<Metadata, 'files'>,
  scope: string,
  prefix?: string,
): AsyncGenerator<FileRecord, void, undefined> {
  for (let after: string | undefined; ;) {
    const page = { limit: PAGE, ...(prefix ? { prefix } : {}), ...(after === undefined ? {} : { after }) }
    const files = await metadata.files(scope, page)
    yield* files
    if (files.length < PAGE) return
    after = files.at(-1)?.path
  }
}
