/**
 * Publishes and removes modules. A version has one upload, whatever its ending, and that keeps its bytes. If it has links or is wrapped in a
 * folder, clients get an archive that is made from it. That archive is the version's first file, which nodes of earlier versions serve, too.
 */

import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checkedFolder, moduleEntry } from './archive.js'
import type { TerraformEntry } from './entry.js'
import { readModuleArchive } from './module-archive.js'
import { type ArchiveEnding, packedPath, pathOf, type TerraformFile } from './name.js'

export const MOST_BYTES = 2 * 1024 ** 3

/** Returns false if the same bytes were there already. */
export async function publishModule(
  call: RouteCall<unknown>,
  { package: name, version, ending }: TerraformFile & { ending: ArchiveEnding },
  upload: RecordedFile,
): Promise<boolean> {
  const target = call.target()
  const { files, entry } = await prepared(call, upload, ending)
  const position = await changePackage(call, name, async () => {
    const known = await call.repository.version(name, version)
    if (known?.files.some((file) => 'digest' in file && file.digest === upload.digest)) return undefined
    if (known && !target.record.redeploy) {
      const sentence = `${name} ${version} is published already, with other bytes; publish them under another version`
      throw new RegistryError('conflict', sentence, { code: 'path_taken' })
    }
    const otherPath = pathOf({ package: name, version, ending: ending === 'zip' ? 'tar.gz' : 'zip' })
    if (!target.record.redeploy && (await target.removed(otherPath))) {
      const sentence = `${otherPath} was removed, and only the same bytes may come back; publish these under another version`
      throw new RegistryError('conflict', sentence, { code: 'path_taken' })
    }
    const manifest = { package: name, version, files, meta: JSON.stringify(entry), publishedAt: target.now() }
    return { steps: [{ kind: 'publish', manifest }] }
  })
  return position !== undefined
}

export async function removeModule(call: RouteCall<unknown>, name: string, path: string): Promise<Reply> {
  const { repository } = call
  await changePackage(call, name, async () => {
    const present = await repository.file(path)
    if (!present) throw new RegistryError('missing', `There is no ${path} in ${repository.key}`)
    return { steps: [{ kind: 'remove', package: name, version: present.version }] }
  })
  return empty(204)
}

async function prepared(
  call: RouteCall<unknown>,
  upload: RecordedFile,
  ending: ArchiveEnding,
): Promise<{ files: RecordedFile[]; entry: TerraformEntry }> {
  const { repository, request } = call
  const { signal } = request
  const bytes = await repository.open(upload)
  const archive = await readModuleArchive(bytes, ending, signal, { isUpload: true })
  // A module may consist of submodules alone.
  const wrapper = archive.namesTop || archive.onlyFolder === 'modules' ? '' : checkedFolder(archive.onlyFolder)
  if (wrapper === '' && !archive.hasLinks) return { files: [upload], entry: await moduleEntry(bytes, ending, signal) }
  const stored = await call.target().receive(await archive.repack(wrapper), { limit: MOST_BYTES, signal })
  const packed = { path: packedPath(upload.path), ...stored }
  return { files: [packed, upload], entry: await moduleEntry(await repository.open(packed), ending, signal) }
}
