/** An export has each blob once, under its hash. A list for each branch and tag tells under which paths the blobs belong. */
import type { ExportLayout } from '../../protocol/format/layout.js'
import { decodeEntry } from './entry.js'
import { blobId, type TreeFile } from './tree-file.js'

export const layout: ExportLayout = {
  *documents({ name, versions, tags }) {
    const entries = new Map(versions.map(({ version, meta }) => [version, meta]))
    for (const [ref, commit] of Object.entries(tags)) {
      // A line break in a mirrored name would begin a line of the upstream's choice.
      const lineOf = (file: TreeFile) => `${blobId(file)} ${file.path.replaceAll('\n', '%0A')}\n`
      const lines = Array.from(decodeEntry(entries.get(commit) ?? '').files, lineOf)
      if (lines.length > 0) yield { place: `${name}/-/refs/${ref.replaceAll('/', '~')}`, text: lines.join('') }
    }
  },
}
