/**
 * What Artifactory adds to an upload at /artifactory/KEY/PATH: the properties in the URL are stored, and the reply describes the file. The
 * format's own route does the rest. This runs wherever the upload is accepted, so also at a node that has the name on lease.
 */

import type { Step } from '../../../contract/records/changes.js'
import type { VersionKey } from '../../../contract/records/packages.js'
import {
  type Properties,
  propertyChanges,
  readProperties,
  writeProperties,
} from '../../../contract/records/properties.js'
import type { FormatRoute } from '../../../format/route.js'
import { validate } from '../../../http/body.js'
import type { Reply } from '../../../http/reply.js'
import { type HttpRequest, siteUrl } from '../../../http/request.js'
import { changePackage } from '../../../registry/kinds/change-package.js'
import type { RepositoryCall } from '../../../registry/serving/calling.js'
import type { RequestTarget } from '../../../registry/serving/resolver.js'
import { propertiesInPath, type RepositoryAddress } from '../../../registry/serving/url-forms.js'
import { RegistryError } from '../../../runtime/errors.js'
import { jsonIn } from '../../../runtime/reading/json-in.js'
import { isDigest } from '../../../stores/blobs/layout.js'
import { notOffered } from '../call.js'
import { laidOut } from '../layout.js'
import { SHA256_HEADERS } from './checksum-deploy.js'
import { fileInfo } from './items.js'
import { ownProperties, splitPair } from './property-lists.js'
import { removeFile } from './remove-file.js'
import { namesTopFolder, removeFolder } from './remove-folder.js'
import { RECEIVED_DIGEST, uploadedFile } from './uploaded-file.js'

/** `jf` uploads a symbolic link as an empty file with these properties. A file that replaces it must lose them. */
const NO_LINK = { 'symlink.dest': null, 'symlink.destsha1': null }
const NOT_STORED = '299 - "The properties were not stored"'

export function isArtifactoryWrite({ method }: HttpRequest, { root, format }: RepositoryAddress): boolean {
  return (method === 'PUT' || method === 'DELETE') && format === undefined && root.startsWith('/artifactory/')
}

/** The refusal of a PUT or DELETE for which the format has no route. */
export function unsupportedWriteError({ method }: HttpRequest, { format }: RequestTarget): RegistryError {
  const instead =
    method === 'PUT'
      ? 'Publish with the package client, or with "cairn upload KEY FILE"'
      : 'Remove a version with "cairn remove KEY/PATH"'
  return notOffered(`${method} at this path in ${format.name} repositories`, instead)
}

export async function writeAsArtifactory(
  call: RepositoryCall,
  route: FormatRoute,
  target: RequestTarget,
  address: RepositoryAddress,
): Promise<Reply> {
  const { request, repository } = call
  const { format, path } = target
  const isFolder = format.isPlain && path.endsWith('/')
  if (request.method === 'DELETE') {
    if (await namesTopFolder(call, target)) return removeFolder(call, { ...target, path: `${path}/` })
    return isFolder ? removeFolder(call, target) : removeFile(call, route, target)
  }
  if (isFolder) throw notOffered('empty folders', 'Upload a file with its whole path, and its folders exist')
  if (
    ['x-explode-archive', 'x-explode-archive-atomic'].some(
      (name) => request.headers.get(name)?.toLowerCase() === 'true',
    )
  )
    throw notOffered(
      'unpacking an upload',
      'Unpack the archive and upload its files, with "jf rt upload" or "cairn put"',
    )
  const properties = propertiesOf(request)
  let committed: string[] = []
  call.onCommit = async (steps) => {
    const paths = steps.flatMap(filesOf).map((file) => file.path)
    // A format may commit the parts of a package before the package itself.
    if (paths.length > 0) committed = paths
  }
  const reply = await route.handle(call)
  if (reply.status !== 200 && reply.status !== 201) return reply
  const stated = [reply.headers?.[RECEIVED_DIGEST], ...SHA256_HEADERS.map((name) => request.headers.get(name))]
  const digest = stated.map((sum = '') => sum.toLowerCase()).find(isDigest)
  const file = await uploadedFile(call, { asked: path.slice(1), committed, digest })
  const hasProperties = Object.keys(properties).length > 0
  if (!file) return hasProperties ? { ...reply, headers: { ...reply.headers, warning: NOT_STORED } } : reply
  if (hasProperties || (format.isPlain && repository.record.redeploy)) await storeProperties(call, file, properties)
  // The format's own fields take precedence, since programs read them.
  const own = typeof reply.body === 'string' ? jsonIn(reply.body) : undefined
  const info = Object.assign(fileInfo(`${siteUrl(request)}/artifactory`, address.name ?? address.key, file), own)
  return { ...reply, headers: { ...reply.headers, 'content-type': 'application/json' }, body: laidOut(info) }
}

/** Throws `invalid` before the body is read. The properties that place a Debian package are the format's. */
function propertiesOf({ path }: HttpRequest): Properties {
  const pairs = propertiesInPath(path)
    .map(splitPair)
    .filter(([name]) => !name.startsWith('deb.'))
  const properties = ownProperties(pairs.map(([name, values]) => [decoded(name), values.split(',').map(decoded)]))
  return readProperties(writeProperties('', validate(properties, propertyChanges, 'path')))
}

function decoded(text: string): string {
  const value = new URLSearchParams(`=${text.replaceAll('&', '%26')}`).get('') ?? ''
  if (value.includes('\0')) throw new RegistryError('invalid', 'A property must not hold NUL')
  return value
}

async function storeProperties(
  call: RepositoryCall,
  { package: name, version }: VersionKey,
  properties: Properties,
): Promise<void> {
  const changes = { ...NO_LINK, ...properties }
  await changePackage(call, name, async () => {
    const found = await call.repository.version(name, version)
    if (!found) throw new RegistryError('conflict', 'The file was removed or blocked before its properties were stored')
    const present = readProperties(found.meta)
    if (Object.entries(changes).every(([key, value]) => (present[key] ?? null) === value)) return undefined
    return { steps: [{ kind: 'amend', package: name, version, meta: writeProperties(found.meta, changes) }] }
  })
}

function filesOf(step: Step): readonly { path: string }[] {
  if (step.kind === 'publish') return step.manifest.files
  return step.kind === 'add' ? step.files : []
}
