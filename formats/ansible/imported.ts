/** In a folder that is imported, a collection is an archive with a MANIFEST.json at its top. */
import type { ImportSupport } from '../../protocol/format/imported-file.js'

export const imports: ImportSupport = {
  folders: { signs: [{ in: ['tar'], name: /^MANIFEST\.json$/, ending: '.tar.gz' }] },
}
