/** Imports a Maven tree file by file. Metadata and checksums are made here, and the notes of a local repository are of no use. */
import { type ClientRequest, sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportedFile, type ImportSupport, sendText } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { escapeXml } from '../text/xml.js'
import { readEntry, readVersioning } from './entry.js'
import {
  type ArtifactPath,
  artifactAt,
  checksumOf,
  folderOf,
  isAboutRepository,
  METADATA,
  metadataFolder,
  packageAt,
  snapshotAt,
} from './layout.js'

const NOTES = /(?:^|\/)(?:maven-metadata[^/]*|_[a-z]+\.repositories|resolver-status\.properties|[^/]+\.lastUpdated)$/

export const imports: ImportSupport = {
  listedAt(path) {
    const folder = metadataFolder(path)
    return folder === undefined || snapshotAt(folder) ? undefined : packageAt(folder)
  },
  tagsIn: (meta) => ({ ...readVersioning(meta) }),
  place({ path }) {
    if (checksumOf(path) || isAboutRepository(path) || NOTES.test(path)) return undefined
    const at = artifactAt(path)
    // The POM comes first, so that a version without one can be told from one that is not complete yet.
    return { ...(at && { group: at.package }), stage: path.endsWith('.pom') ? 0 : 1 }
  },
  requests(file) {
    const at = artifactAt(file.item.path)
    return at && deploy(file, at)
  },
}

async function* deploy(file: ImportedFile, at: ArtifactPath): AsyncGenerator<ClientRequest, void, undefined> {
  yield sendWhole('PUT', `/${encodePath(at.path)}`, file)
  const version = await file.repository.version(at.package, at.version)
  if (!version || readEntry(version.meta)?.packaging !== undefined) return
  // Indexes list a version without a POM once metadata has named it.
  const versions = `<versions><version>${escapeXml(at.version)}</version></versions>`
  const path = `/${encodePath(folderOf(at.package) ?? '')}/${METADATA}`
  yield sendText('PUT', path, `<metadata><versioning>${versions}</versioning></metadata>`)
}
