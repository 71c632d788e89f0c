/**
 * Imports a Maven tree file by file. Metadata and checksums are made here, and the notes of a local repository are of no use. A source
 * names a file by its path in the tree, snapshots with their timestamps.
 */

import { type ClientRequest, sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportedFile, type ImportSupport, sendText } from '../../protocol/format/imported-file.js'
import type { GiteaFile } from '../../protocol/format/imported-products.js'
import { encodePath } from '../../protocol/http/path.js'
import { escapeXml } from '../text/xml.js'
import { readEntry, readVersioning } from './entry.js'
import { folders } from './imported-folder.js'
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
  products: {
    generated: /^\.(?:index|meta|nexus)\/|^archetype-catalog\.xml|(?:^|\/)maven-metadata\.xml[.\w]*$/,
    grantPaths: 'tree',
    artifactory: { roots: ({ tree }) => [tree] },
    gitea: {
      item(upload) {
        const { name, version, file } = upload
        const folder = nameInGitea(upload)?.replace(/^[^:]*:/, (group) => group.replace(/[.:]/g, '/'))
        const path = `${folder ?? name}/${version}/${file}`
        return folder === undefined ? { path, refusal: 'Gitea does not tell its group and artifact' } : { path }
      },
    },
  },
  folders,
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

/**
 * Returns `GROUP:ARTIFACT`. Until version 1.22, Gitea joined the two with a hyphen, which both may contain. It serves such a package under
 * every possible split, so only the names of the files tell the artifact. undefined: none of them does.
 */
function nameInGitea({ name, version, files }: GiteaFile): string | undefined {
  if (name.includes(':')) return name
  for (let at = name.indexOf('-'); at > 0; at = name.indexOf('-', at + 1)) {
    const artifact = name.slice(at + 1)
    const stem = `${artifact}-${version.replace(/SNAPSHOT$/, '')}`
    if (files.some((file) => file.startsWith(stem))) return `${name.slice(0, at)}:${artifact}`
  }
  return undefined
}
