/**
 * Imports a revision when its manifest comes, with all its files or not at all. Archives of `conan cache save` are bare files. A source
 * names a file as `NAME/VERSION/USER/CHANNEL/revisions/R[/packages/ID/revisions/P]/files/FILE`, with `_` for no user or channel.
 */

import { type ClientRequest, sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportedFile, type ImportSupport, onlyRequest } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { MANIFEST } from './manifest.js'
import { isMetadata, parsePath } from './path.js'
import { textOf } from './reference.js'
import { SAVED_LIST } from './saved-list.js'

export const imports: ImportSupport = {
  place({ path }) {
    const known = parsePath(path)
    if (!known) return path.endsWith('.tgz') ? {} : undefined
    if (known.isDocument) return undefined
    const group = textOf(known.reference)
    const { folder, name } = split(path)
    if (isMetadata(name)) return { group, stage: 2 }
    if (name !== MANIFEST) return { group, isPart: true }
    return { group, stage: folder.split('/').length > RECIPE_SEGMENTS ? 1 : 0 }
  },
  requests(file) {
    const { path } = file.item
    if (!parsePath(path)) return undefined
    return split(path).name === MANIFEST ? sendRevision(file) : onlyRequest(put(path, file))
  },
  products: {
    generated: /^\.conan\/|\/(?:index\.json|\.timestamp)$/,
    packages: /\/revisions\/.{1,512}\/files\//,
    artifactory: { derivedProperties: ['conan'], items: (path) => [{ path: fromArtifactory(path) }] },
    // Nexus does not document where Conan's revisions lie among its assets.
    nexus: { usesInventory: true },
    gitea: { usesInventory: true },
  },
  folders: { signs: [{ in: ['tar'], name: new RegExp(`^${SAVED_LIST.replace('.', '\\.')}$`) }] },
}

/** NAME/VERSION/USER/CHANNEL/revisions/R/files/ */
const RECIPE_SEGMENTS = 8

async function* sendRevision(file: ImportedFile): AsyncGenerator<ClientRequest, void, undefined> {
  const { path } = file.item
  const parts = await file.partsBelow(split(path).folder)
  const [manifest, ...others] = await Promise.all([path, ...parts].map((one) => file.repository.file(one)))
  if (manifest?.digest === file.sha256 && others.every(Boolean)) return
  for (const part of parts) yield put(part, { ...file, bytes: await file.part(part) })
  yield put(path, file)
}

function put(path: string, file: ImportedFile): ClientRequest {
  return sendWhole('PUT', `/v2/conans/${encodePath(path)}`, file)
}

function split(path: string): { folder: string; name: string } {
  const [, folder = '', name = ''] = /^((?:[^/]+\/){6}(?:packages\/(?:[^/]+\/){3})?files\/)(.+)$/.exec(path) ?? []
  return { folder, name }
}

const IN_ARTIFACTORY = /^([^/]+)\/([^/]+)\/([^/]+)\/([^/]+)\/([^/]+)\/(?:export|package\/([^/]+)\/([^/]+))\/(.+)$/

function fromArtifactory(path: string): string {
  const [, user, name, version, channel, recipe, binary, revision, file] = IN_ARTIFACTORY.exec(path) ?? []
  if (file === undefined) return path
  const inside = binary === undefined ? '' : `/packages/${binary}/revisions/${revision}`
  return `${name}/${version}/${user}/${channel}/revisions/${recipe}${inside}/files/${file}`
}
