/**
 * The names of models, revisions and files, and where they are recorded:
 *
 *     {name}/-/commits/{commit}   the entry of a commit; package {name}, version {commit}
 *     {name}/-/blobs/{id}         the bytes of a file; package {name}/-/blobs, version {id}
 *
 * A name is `owner/model`, `datasets/owner/set`, `spaces/owner/app` or `kernels/owner/kernel`. The hub ignores case, so names are recorded
 * in lowercase. Its oldest names have no owner. Blobs have a package of their own because commits share them.
 */

import type { RouteCall } from '../../protocol/format/route.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'

export const MAIN = 'main'

const WORD = /\w[\w.-]{0,95}/
const ID = new RegExp(`${WORD.source}(?:/${WORD.source})?`)
export const PARAMS = {
  kind: /models|datasets|spaces|kernels/,
  id: ID,
  idWithOwner: new RegExp(`${WORD.source}/${WORD.source}`),
  owner: WORD,
  name: new RegExp(`(?:datasets/|spaces/|kernels/)?${ID.source}`),
  sha256: /[0-9a-f]{64}/,
}
const NAME = new RegExp(`^${PARAMS.name.source}$`)
const BLOBS = '/-/blobs'
/** In bytes. */
const MAX_PATH = 1000
const MAX_SEGMENT = 255

/** The API names a model by its kind and id, and addresses of files by its name. */
export type ModelParams = { kind?: string; id?: string; name?: string }
export type ModelCall<P = unknown> = RouteCall<ModelParams & P>

/** The name as the client has spelled it. */
export function spellingIn({ kind, id = '', name }: ModelParams): string {
  return name ?? (kind === 'models' ? id : `${kind}/${id}`)
}

export function nameIn(params: ModelParams): string {
  return spellingIn(params).toLowerCase()
}

export function splitName(name: string): { kind: string; id: string } {
  // `kernels/x` is a model, since that owner was allowed before there were kernels.
  const [prefix = '', kind = 'models'] = /^(datasets|spaces|kernels(?=\/[^/]+\/))\//.exec(name) ?? []
  return { kind, id: name.slice(prefix.length) }
}

export function apiPath(name: string): string {
  const { kind, id } = splitName(name)
  return `api/${kind}/${id}`
}

/** Clients before huggingface_hub 1.2 take the third segment from the end of an address for the kind, so that of a model names it, too. */
export function pagePath(name: string): string {
  const { kind, id } = splitName(name)
  return id.includes('/') ? `${kind}/${id}` : name
}

/** Reads a switch in a query or a form. */
export function isTrue(value: unknown): boolean {
  return value === true || (typeof value === 'string' && /^(?:1|true)$/i.test(value))
}

export function isName(name: string): boolean {
  return NAME.test(name)
}

/** Throws `invalid` for a name that clients could not use, or whose addresses would mean something else. */
export function checkNewName(name: string): string {
  const { id } = splitName(name)
  if (isName(name) && id.includes('/') && !/--|\.\.|\.git$|^api\/|\/(?:refs|tree|resolve|auth-check)$/.test(id))
    return name
  throw new RegistryError(
    'invalid',
    `${quoted(id)} cannot be used as a name. Write OWNER/NAME, such as acme/classifier`,
  )
}

/** The name that a request writes to. Only an import may bring one without an owner, which other registries allow. */
export function writableName({ params, request }: ModelCall): string {
  const name = nameIn(params)
  const isOwnerless = !/\/|^(?:api|datasets|spaces)$/.test(splitName(name).id)
  return request.imported && isOwnerless ? name : checkNewName(name)
}

export function isCommit(text: string): boolean {
  return /^[0-9a-f]{40}$/.test(text)
}

/** A commit, or a name that Git allows for a branch or tag. */
export function isRevision(text: string): boolean {
  return text.length <= MAX_SEGMENT && isFilePath(text) && !/[\s~^:?*[]|\.\./.test(text)
}

export function shortRef(revision: string): string {
  return revision.replace(/^refs\/(?:heads|tags)\//, '')
}

export function whyNoVersions(range: string): string | undefined {
  const canMatch = (term: string) => term === '' || isCommit(term) || (term.includes('*') && /^[0-9a-f*]+$/.test(term))
  if (range.split(/[\s,=]+/).every(canMatch)) return undefined
  return `A block names a commit by its 40 digits in lowercase, not by a branch, a tag or a short id: ${quoted(range)}`
}

export function checkNewRef(ref: string): string {
  if (isRevision(ref) && !isCommit(ref) && !/^refs(?:\/|$)|^__proto__$/.test(ref)) return ref
  throw new RegistryError('invalid', `${quoted(ref)} cannot be the name of a branch or tag`)
}

/** Clients write files to these paths, so none may lead out of a folder. */
export function isFilePath(path: string): boolean {
  const isSegment = (one: string) => !/^(?:\.{0,2}|\.git)$/i.test(one) && Buffer.byteLength(one) <= MAX_SEGMENT
  return Buffer.byteLength(path) <= MAX_PATH && !/[\p{Cc}\p{Cs}\\]/u.test(path) && path.split('/').every(isSegment)
}

export function checkFilePath(path: string): string {
  if (isFilePath(path)) return path
  throw new RegistryError('invalid', `${quoted(path)} cannot be the path of a file`)
}

/** The folders that contain a path, the outermost first. */
export function foldersOf(path: string): string[] {
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index))
}

/**
 * Splits `{revision}/{path}`. Clients encode the slashes in a revision, so only the request as it was sent tells where that ends. It
 * also has the characters that are masked in `rest` (`Format.readsOddNames`).
 */
export function revisionAndPath(request: HttpRequest, rest: string): { revision: string; path: string } {
  const sent = request.path.split('/')
  let first = ''
  for (let length = -1; length < rest.length && sent.length > 0; length += first.length + 1)
    first = decodeURIComponent(sent.pop() ?? '')
  const revision = first === 'refs' ? rest.split('/', 3).join('/') : first
  const path = rest.slice(revision.length + 1)
  return { revision, path: path.includes('\ufffd') ? decodeURIComponent(request.path).slice(-path.length) : path }
}

export function commitPath(name: string, commit: string): string {
  return `${name}/-/commits/${commit}`
}

export function blobPath(name: string, id: string): string {
  return `${name}${BLOBS}/${id}`
}

export function readPath(path: string): { name: string; isBlob: boolean; id: string } | undefined {
  const [, name = '', folder, id = ''] = /^([^A-Z]{1,210})\/-\/(commits|blobs)\/([0-9a-f]{40,64})$/.exec(path) ?? []
  return isName(name) ? { name, isBlob: folder === 'blobs', id } : undefined
}

/** The package with the blobs of a model. */
export function blobsOf(name: string): string {
  return name + BLOBS
}

/** The model that a recorded package belongs to. */
export function modelOf(recorded: string): string {
  return recorded.endsWith(BLOBS) ? recorded.slice(0, -BLOBS.length) : recorded
}
