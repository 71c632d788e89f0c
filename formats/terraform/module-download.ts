/**
 * Where clients get the files of a module. New archives are recorded in the form that clients need (publish.ts, mirrored-module.ts). Those
 * that earlier versions of Cairn recorded keep their bytes and their folder, and their links are resolved when they are read.
 */

import type { FileRecord, VersionRecord } from '../../protocol/contract/records/packages.js'
import { isRefusedInput } from '../../protocol/format/imported-file.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { fieldsIn } from '../text/facts.js'
import { stringIn } from '../text/json.js'
import { topFolder, UNPACKING_MS } from './archive.js'
import { readEntry } from './entry.js'
import { requireLikeClone, unservable } from './mirrored-module.js'
import { readModuleArchive } from './module-archive.js'
import { type ArchiveEnding, pathOf, uploadedPath } from './name.js'
import { UNCACHED } from './registry.js'
import { description, knownVersion } from './release.js'

type ModuleCall = RouteCall<{ module: string; version: string }>

interface StoredModule {
  version: VersionRecord
  file: FileRecord
  ending: ArchiveEnding
  /** The folder of the archive that holds the module. */
  folder: string
  hasLinks: boolean
}

/** Terraform reads the header, and OpenTofu the body. */
export async function readModule(call: ModuleCall): Promise<Reply> {
  const { version, file, ending, folder, hasLinks } = await storedModule(call)
  const resolved = `v1/modules/${version.package}/${version.version}/download/resolved.${ending}`
  const url = new URL(call.signedUrl(hasLinks ? resolved : file.path))
  if (folder !== '') url.pathname += `//${folder}`
  return json({ location: url.href }, 200, { ...UNCACHED, 'x-terraform-get': url.href })
}

export async function readResolvedModule(call: RouteCall<ModuleCall['params'] & { file: string }>): Promise<Reply> {
  const { version, file, ending, hasLinks } = await storedModule(call)
  if (!hasLinks || call.params.file !== `resolved.${ending}`)
    throw new RegistryError('missing', `There is no ${call.params.file} of ${version.package} ${version.version}`)
  const render = async () => {
    const archive = await readModuleArchive(await call.repository.open(file), ending, deadline(UNPACKING_MS))
    const contentType = ending === 'zip' ? 'application/zip' : 'application/gzip'
    return { contentType, body: await archive.repack(''), modified: file.publishedAt, file: file.path }
  }
  return call.index(version.package, `resolved ${file.path} ${file.digest}`, render, version.version)
}

async function storedModule(call: ModuleCall): Promise<StoredModule> {
  const version = await knownVersion(call.repository, { ...call.params, name: call.params.module })
  const place = await placeOf(call, version)
  if (place) call.requireAccess('read', uploadedPath(place.path))
  const file = place && (await call.repository.file(place.path))
  if (!file) throw new RegistryError('missing', `The upstream has no archive of ${version.package} ${version.version}`)
  const ending = file.path.endsWith('.zip') ? 'zip' : 'tar.gz'
  const isOfForge = place.folder.startsWith('*')
  const { top, hasLinks } = await examined(call, file, ending, isOfForge)
  // The name of the folder is spelled out, so that clients need not expand a glob.
  const folder = isOfForge ? (top + place.folder.slice(1)).replace(/^\//, '') : place.folder
  return { version, file, ending, folder, hasLinks }
}

/** An upstream's version is described by the .json file beside its archive (upstream.ts). */
async function placeOf(
  { repository }: ModuleCall,
  version: VersionRecord,
): Promise<{ path: string; folder: string } | undefined> {
  const [own] = version.files
  if (own) return { path: own.path, folder: readEntry(version.meta).folder }
  const told = await description(repository, pathOf({ ...version, ending: 'json' }))
  const ending = told?.ending === 'zip' ? 'zip' : 'tar.gz'
  return told && { path: pathOf({ ...version, ending }), folder: stringIn(told.folder) }
}

/** Reads an archive once, and remembers a refusal, too. `top`: the forge's folder, if the archive still has it. */
async function examined(
  call: ModuleCall,
  file: FileRecord,
  ending: ArchiveEnding,
  isOfForge: boolean,
): Promise<{ top: string; hasLinks: boolean }> {
  const examine = async () => {
    const [bytes, signal] = [await call.repository.open(file), deadline(UNPACKING_MS)]
    try {
      const archive = await readModuleArchive(bytes, ending, signal)
      const top = isOfForge ? await topFolder(bytes, ending, signal) : ''
      if (top !== '') requireLikeClone(archive.whyUnlikeClone)
      if (archive.hasLinks) await archive.repack(isOfForge ? archive.onlyFolder : '')
      return { top, hasLinks: archive.hasLinks }
    } catch (error) {
      if (!(error instanceof RegistryError && isRefusedInput(error))) throw error
      return { refusal: error.message }
    }
  }
  const key = `module ${file.digest} ${ending} ${isOfForge}`
  const kept = await call.piece(key, async () => Buffer.from(JSON.stringify(await examine())))
  const { top, hasLinks, refusal } = fieldsIn(Buffer.from(kept).toString())
  if (typeof refusal === 'string') throw unservable(refusal)
  return { top: stringIn(top), hasLinks: hasLinks === true }
}
