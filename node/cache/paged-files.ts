/** Reads the records of many files a page at a time. */
import type { Metadata } from '../../protocol/ports.js'
import type { FileRecord } from '../../protocol/records/packages.js'

const PAGE = 500

export async function* pagedFiles(
  metadata: Pick<Metadata, 'files'>,
  scope: string,
  prefix?: string,
): AsyncGenerator<FileRecord, void, undefined> {
  for (let after: string | undefined; ; ) {
    const page = { limit: PAGE, ...(prefix ? { prefix } : {}), ...(after === undefined ? {} : { after }) }
    const files = await metadata.files(scope, page)
    yield* files
    if (files.length < PAGE) return
    after = files.at(-1)?.path
  }
}
