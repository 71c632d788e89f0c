/**
 * Galaxy imports an upload in the background, and the client polls a task until that has finished. Here the upload itself publishes, so the
 * task is only another view of the version. Its id names the version, and every node can answer as soon as it has the record.
 */
import type { VersionKey } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { noVersion } from './documents.js'
import { NAME_PART, VERSION_CHARACTERS } from './names.js'

/** An id is written like `acme.tools-1.2.0`. */
export const TASK_ID = new RegExp(`${NAME_PART.source}\\.${NAME_PART.source}-${VERSION_CHARACTERS.source}`)
const BEGINNING = '1970-01-01T00:00:00.000Z'

export function taskAddress(base: string, name: string, version: string): string {
  return `${base}/api/v3/imports/collections/${name}-${version}/`
}

export function versionOfTask(id: string): VersionKey {
  const at = id.indexOf('-')
  return { package: id.slice(0, at), version: id.slice(at + 1) }
}

/** The client keeps polling after a 404, which suits a node that has not yet heard of the publish. */
export async function readImportTask(call: RouteCall<{ task: string }>): Promise<Reply> {
  const { package: name, version } = versionOfTask(call.params.task)
  try {
    const record = await call.repository.version(name, version)
    if (!record) throw noVersion(call.repository, name, version)
    return completed(record.publishedAt, [])
  } catch (error) {
    // A version that a rule or a review withholds has been published all the same. The client prints the warning.
    if (!(error instanceof RegistryError && error.about && call.may('write', name))) throw error
    const known = await call.repository.package(name)
    return completed(known?.modified ?? BEGINNING, [{ level: 'WARNING', message: error.message }])
  }
}

function completed(at: string, messages: { level: string; message: string }[]): Reply {
  return json({ state: 'completed', finished_at: at, error: null, messages }, 200, { 'cache-control': 'no-store' })
}
