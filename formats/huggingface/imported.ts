/**
 * Files from another registry arrive as blobs, and one commit then names those of a revision. Sources name a file by its download address,
 * with `~` for each slash in the branch.
 */

import { sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportSupport, onlyRequest, sendText } from '../../protocol/format/imported-file.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { folders } from './imported-folder.js'
import { modelItems } from './imported-uploads.js'
import { apiPath, blobPath, checkFilePath, checkNewRef, PARAMS } from './name.js'
import { commitOf } from './revision.js'
import { blobId } from './tree-file.js'

const REVISION = new RegExp(`^(${PARAMS.name.source})/resolve/([^/]+)/`)

export const imports: ImportSupport = {
  place: ({ path }) => ({ group: addressOf(path).name }),
  requests(file) {
    const { folder, name, branch } = addressOf(file.item.path)
    if (folder === '') throw new RegistryError('invalid', 'The path is not MODEL/resolve/REVISION/FILE')
    checkNewRef(branch)
    checkFilePath(file.item.path.slice(folder.length))
    return onlyRequest(sendWhole('PUT', `/${blobPath(name, file.sha256)}`, file))
  },
  revisions: {
    folderOf: (path) => addressOf(path).folder,
    commit(folder, files, deleted) {
      const { name, branch } = addressOf(folder)
      const lines = [
        { key: 'header', value: { summary: 'Import from another registry' } },
        ...deleted.map((path) => ({ key: 'deletedFile', value: { path } })),
        ...[...files].map(([path, oid]) => ({ key: 'lfsFile', value: { path, oid } })),
      ]
      const body = lines.map((line) => JSON.stringify(line)).join('\n')
      return sendText('POST', `/${apiPath(name)}/commit/${encodeURIComponent(branch)}`, body)
    },
    async servedFile(repository, path) {
      const { folder, name, branch } = addressOf(path)
      const file = (await commitOf(repository, name, branch)).entry.files.at(path.slice(folder.length))
      return file && repository.file(blobPath(name, blobId(file)))
    },
    async *servedPaths(repository, name) {
      for (const branch of Object.keys((await repository.tags(name).catch(ignoreUnserved)) ?? {})) {
        const commit = await commitOf(repository, name, branch).catch(ignoreUnserved)
        for (const { path } of commit?.entry.files ?? []) yield `${name}/resolve/${branch.replaceAll('/', '~')}/${path}`
      }
    },
    normalize(path) {
      const { name } = addressOf(path)
      return name + path.slice(name.length)
    },
  },
  products: {
    generated: /^api\//,
    packages: /\/resolve\//,
    change: 'Only the newest files of each revision come along, in commits with other ids',
    artifactory: { list: modelItems },
  },
  folders,
}

function addressOf(path: string): { folder: string; name: string; branch: string } {
  const [folder = '', name = '', branch = ''] = REVISION.exec(path) ?? []
  return { folder, name: name.toLowerCase(), branch: branch.replaceAll('~', '/') }
}

/** Any other error must show as a gap in the verification. */
function ignoreUnserved(error: unknown): undefined {
  if (!(error instanceof RegistryError) || !['missing', 'forbidden'].includes(error.kind)) throw error
}
