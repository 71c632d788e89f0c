/**
 * Imports archives from the layouts of Artifactory and Nexus, and from the folders that `terraform providers mirror` writes. They keep their
 * bytes, so lock files stay valid. Cairn makes checksums, signatures, indexes and repacked modules itself.
 */

import { sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportedItem, type ImportSupport, onlyRequest, sendText } from '../../protocol/format/imported-file.js'
import { itemOf } from '../../protocol/format/imported-folder.js'
import { encodePath } from '../../protocol/http/path.js'
import { fieldsIn } from '../text/facts.js'
import { stringsIn } from '../text/json.js'
import { archivePath } from './discovery.js'
import { index } from './imported-index.js'
import { fileAt, PROVIDER_FILE, pathOf, type TerraformFile, uploadedPath } from './name.js'

export const imports: ImportSupport = {
  place({ path }) {
    if (/(?:SHA256SUMS|\.sig|\.json)$/.test(path) || uploadedPath(path) !== path) return undefined
    return { group: archiveIn(path)?.package ?? path }
  },
  requests(file) {
    const archive = archiveIn(file.item.path)
    const protocols = protocolsOf(file.item)
    const query = protocols.length > 0 && { query: `protocols=${protocols.join()}` }
    return archive && onlyRequest({ ...sendWhole('PUT', `/${encodePath(pathOf(archive))}`, file), ...query })
  },
  remove: ({ path }) => sendText('DELETE', `/${encodePath(path)}`),
  products: {
    generated: /(?:SHA256SUMS|\.sig|\.json|\/versions|\/download(?:\/\w+\/\w+)?)$/,
    packages: /\.(?:zip|tgz|tar\.gz)$/,
    change: 'Cairn signs providers with its own key. The hashes in lock files stay valid',
    index,
    artifactory: { derivedProperties: ['terraform'], upstreamField: 'terraformRegistryUrl' },
  },
  folders: {
    signs: [{ in: ['tar', 'zip'], name: /^(?:[^/]+\/)?[^/]+\.(?:tf|tofu)$/, doubt: 3 }],
    // Only the path tells the name and the version of a module.
    fromArchive(file) {
      const path = file.path.split('/').slice(-4).join('/')
      if (fileAt(path)) return { item: { ...itemOf(file), path } }
      return {
        path: file.path,
        reason: 'A module of Terraform must lie at NAMESPACE/NAME/SYSTEM/VERSION.zip or .tar.gz',
      }
    },
    reader: (tree) => ({
      file: (file) => (PROVIDER_FILE.test(file.name) ? { item: tree.withOptions(itemOf(file)) } : undefined),
    }),
  },
}

/** The entry of a provider is that of its version in the source's list of versions. */
function protocolsOf({ entry = '' }: ImportedItem): string[] {
  return stringsIn(fieldsIn(entry).protocols)
    .map((one) => (one.includes('.') ? one : `${one}.0`))
    .filter((one) => /^\d{1,2}\.\d{1,2}$/.test(one))
    .slice(0, 8)
}

function archiveIn(path: string): TerraformFile | undefined {
  const [namespace, type, name = ''] = path.split('/').slice(-3)
  return (
    fileAt(archivePath(`/${path}`).slice(1)) ?? fileAt(`${namespace}/${type}/${PROVIDER_FILE.exec(name)?.[2]}/${name}`)
  )
}
