/** Publishes one fetched file by the requests that its format names. */

import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { ClientRequest } from '../../protocol/format/bare-file.js'
import type { ImportedFile } from '../../protocol/format/imported-file.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isPlainPath } from '../../protocol/stores/export/manifest.js'
import { checkName, notPublishable } from '../packages/repositories/bare-files.js'
import type { Destination } from './destination.js'
import { fetchedBytes } from './fetch.js'
import { fileNameOf } from './placed-item.js'
import { propertiesOf } from './properties.js'
import type { SourceItem } from './source.js'

export interface PublishedItem {
  /** undefined: the file was an archive of several versions, or was packed anew. */
  file: FileRecord | undefined
  notes: string[]
}

/** `replaces`: the source has replaced a file that was copied before. */
export async function publishItem(
  destination: Destination,
  item: SourceItem,
  stored: StoredBlob,
  parts: Pick<ImportedFile, 'part' | 'partsBelow'>,
  replaces: boolean,
): Promise<PublishedItem> {
  const { repository, support, base, signal } = destination
  const { fields = {}, publishedAt } = item
  const name = fileNameOf(item.path)
  const { ledger, send } = destination.session({
    name,
    stored,
    properties: propertiesOf(item, support),
    publishedAt,
    replaces,
  })
  const file: ImportedFile = {
    ...parts,
    item,
    name,
    bytes: fetchedBytes(destination, stored),
    sha256: stored.digest,
    repository,
    base,
    signal,
    field: (field) => (Object.hasOwn(fields, field) ? fields[field]?.trim() || undefined : undefined),
    waive: (reason) => void ledger.waived.add(reason),
  }
  for await (const request of support.requests?.(file) ?? bareRequests(destination, file)) {
    await send(request)
    // If the bytes were recorded already, a search by their digest could find those of another package.
    if (support.revisions) ledger.paths.push(decodeURIComponent(request.path.slice(1)))
  }
  return { file: await recordedFile(destination, item, stored, ledger.paths), notes: [...ledger.notes] }
}

/** Throws `invalid` for a path that is invalid in every format. */
export function checkItemPath({ path }: SourceItem): void {
  if (!isPlainPath(path) || /[\p{Cc}\p{Cs}]/u.test(path))
    throw new RegistryError('invalid', 'The path has an empty or relative segment, or a control character')
}

function bareRequests({ format, record }: Destination, file: ImportedFile): AsyncIterable<ClientRequest> {
  if (!format.bareFiles) throw notPublishable(record)
  checkName(file.name, format.bareFiles.endings)
  return format.bareFiles.requests(file)
}

/** `paths` is empty if the file was here already. Parts of a package, such as layers, count only if nothing else has the bytes. */
async function recordedFile(
  destination: Destination,
  { path }: SourceItem,
  { digest }: StoredBlob,
  paths: readonly string[],
): Promise<FileRecord | undefined> {
  const { repository, format } = destination
  const named = await Promise.all((paths.length > 0 ? paths : [path]).map((one) => repository.file(one)))
  const found = named.filter((file) => file?.digest === digest)
  const files = found.length > 0 ? found : await destination.filesWith(digest)
  return files.find((file) => file && format.isVersion?.(file) !== false) ?? files[0]
}
