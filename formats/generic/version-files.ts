/**
 * Changes versions that grow file by file, such as one for each platform, and whose entry describes all their files. The first file
 * publishes the version, and the version goes with the last. A file and the entry always change in one commit.
 */

import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { VersionKey, VersionRecord } from '../../protocol/contract/records/packages.js'
import { isAttachment } from '../../protocol/format/attachment.js'
import type { MergeSupport } from '../../protocol/format/growth.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { fieldsIn } from '../text/facts.js'
import { isObject, type JsonObject } from '../text/json.js'
import { refuseOtherBytes } from './record.js'

/** Each further file writes the whole entry to the log again. */
const ENTRY_BYTES = 2 * 1024 * 1024

/** Makes the entry that the version has after the change. It runs again if another writer was faster, and may throw a refusal. */
type NextEntry<Given extends unknown[]> = (...given: Given) => string | Promise<string>

/** Returns false if the same bytes were there already. Throws `conflict` for others, unless the repository lets files be replaced. */
export async function addToVersion(
  call: RouteCall<unknown>,
  { package: name, version }: VersionKey,
  file: RecordedFile,
  nextEntry: NextEntry<[before: VersionRecord | undefined, now: string]>,
): Promise<boolean> {
  const target = call.target()
  const key = { package: name, version }
  const position = await changePackage(call, name, async () => {
    const present = await call.repository.file(file.path)
    if (present?.digest === file.digest) return undefined
    if (present && !target.record.redeploy) throw refuseOtherBytes(present)
    const known = await call.repository.version(name, version)
    // The first file and its version get the same date, so an import that reads only the index keeps both.
    const now = target.now()
    const meta = await nextEntry(known, now)
    if (meta.length > ENTRY_BYTES)
      throw pastLimit(`The description of the files of ${name} ${version}`, ENTRY_BYTES, 'bytes')
    if (!known) return { steps: [{ kind: 'publish', manifest: { ...key, files: [file], meta, publishedAt: now } }] }
    return {
      steps: [
        { kind: 'add', ...key, files: [file] },
        { kind: 'amend', ...key, meta },
      ],
    }
  })
  return position !== undefined
}

/** Throws `missing` unless the package has a file at the path. */
export async function removeFromVersion(
  call: RouteCall<unknown>,
  name: string,
  path: string,
  nextEntry: NextEntry<[before: VersionRecord]>,
): Promise<void> {
  const { repository } = call
  call.target()
  await changePackage(call, name, async () => {
    const present = await repository.file(path)
    const known = present?.package === name ? await repository.version(name, present.version) : undefined
    if (!known) throw new RegistryError('missing', `There is no ${path} in ${repository.key}`)
    const key = { package: name, version: known.version }
    if (known.files.every((one) => one.path === path || isAttachment(one)))
      return { steps: [{ kind: 'remove', ...key }] }
    return {
      steps: [
        { kind: 'withdraw', ...key, path },
        { kind: 'amend', ...key, meta: await nextEntry(known) },
      ],
    }
  })
}

/**
 * Merges entries that describe each file under a key, which is the file's path or the end of it. `field`: the member of the entry that has
 * these keys. Default: the entry itself.
 */
export function mergedByFile(field?: string): MergeSupport {
  const tableIn = (entry: JsonObject): JsonObject => {
    const table = field === undefined ? entry : entry[field]
    return isObject(table) ? table : {}
  }
  return {
    entry({ present, earlierEntry, returning }) {
      const entry = fieldsIn(present.meta)
      const isReturning = (key: string): boolean => returning.some(({ path }) => `/${path}`.endsWith(`/${key}`))
      const described = Object.entries(tableIn(fieldsIn(earlierEntry))).filter(([key]) => isReturning(key))
      const table = { ...tableIn(entry), ...Object.fromEntries(described) }
      return JSON.stringify(field === undefined ? table : { ...entry, [field]: table })
    },
  }
}
