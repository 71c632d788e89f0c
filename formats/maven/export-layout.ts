/** Exports a tree that Maven reads as a repository: the files, with their checksums and the metadata of artifacts and snapshots. */
import type { ExportLayout } from '../../protocol/format/layout.js'
import { checksumOfText } from './checksum.js'
import { readEntry } from './entry.js'
import { checksumOf, folderOf, isSnapshot, METADATA } from './layout.js'
import { metadataOf } from './metadata.js'

export const layout: ExportLayout = {
  async *documents({ repository, name, versions }) {
    for (const file of versions.flatMap(({ files }) => files))
      if ('digest' in file && file.hashes.sha1 !== undefined && !checksumOf(file.path))
        yield { place: `${file.path}.sha1`, text: file.hashes.sha1 }
    const folder = folderOf(name)
    if (folder === undefined) return
    const snapshots = new Set(versions.map(({ meta }) => readEntry(meta)?.base ?? '').filter(isSnapshot))
    for (const about of [folder, ...[...snapshots].map((base) => `${folder}/${base}`)]) {
      const rendered = await (await metadataOf(repository, about)).render()
      if (!rendered) continue
      yield { place: `${about}/${METADATA}`, text: String(rendered.body) }
      yield { place: `${about}/${METADATA}.sha1`, text: checksumOfText(rendered.body, 'sha1') }
    }
  },
}
