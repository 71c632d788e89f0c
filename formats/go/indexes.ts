/**
 * The metadata that the go command reads: @v/list, rendered from the records, and @latest and @v/{version}.info. The latter two are served
 * unchanged for modules of an upstream, and rendered for modules that are published here.
 */

import { modifiedAt, type VersionRecord as Published } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RenderedIndex, RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, parseJson } from '../text/json.js'
import { parseModuleFile, pathOf } from './address.js'
import { findRevision, type KnownVersion, latestVersion, listedVersions } from './choose.js'
import { isPublishedHere, readEntry } from './entry.js'
import { unescapeCase } from './escape.js'
import { parseVersion } from './version.js'

const INFO_LIMIT = 64 * 1024

type ModuleCall = RouteCall<{ module: string }>

/** GET /{module}/@v/list. The list is empty for a module that only has pseudo-versions. */
export async function readList(call: ModuleCall): Promise<Reply> {
  const module = moduleOf(call)
  return call.index(module, 'list', async () => {
    const [entry, known] = [await call.repository.package(module), await knownVersions(call.repository, module)]
    if (!entry || known.length === 0) throw noModule(module)
    const lines = listedVersions(known).map(({ version }) => `${version.text}\n`)
    return { contentType: 'text/plain; charset=utf-8', body: lines.join(''), modified: entry.modified }
  })
}

/** GET /{module}/@latest. If the upstream names a version that is withheld, the answer is the newest one that is allowed. */
export async function readLatest(call: ModuleCall): Promise<Reply> {
  const module = moduleOf(call)
  const path = `${call.params.module}/@latest`
  const told = (await namesWithheld(call.repository, module, path)) ? undefined : await call.send(path)
  if (told) return told
  return call.index(module, 'latest', async () => {
    const chosen = latestVersion(await knownVersions(call.repository, module))?.version.text
    if (chosen === undefined) throw noModule(module)
    const published = await publishedHere(call.repository, module, chosen)
    const found = published ? info(published) : await upstreamInfo(call.repository, module, chosen)
    if (!found) throw noModule(module)
    return found
  })
}

async function namesWithheld(repository: Repository, module: string, path: string): Promise<boolean> {
  const file = await repository.file(path)
  if (!file) return false
  try {
    const told = parseJson(await collect((await repository.open(file)).read(), INFO_LIMIT), "The upstream's answer")
    const version = isObject(told) && typeof told.Version === 'string' ? told.Version : ''
    // The version may be newer than the list that is recorded.
    if (parseVersion(version) && !(await repository.version(module, version)))
      await repository.file(pathOf(module, version, 'mod'))
    return false
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    // An answer that cannot be checked is passed on, since the files that it leads to are judged anyway.
    return error.kind === 'forbidden'
  }
}

/** Not every upstream has @latest. The go command then reads the .info file of the newest listed version. */
async function upstreamInfo(
  repository: Repository,
  module: string,
  version: string,
): Promise<RenderedIndex | undefined> {
  const file = await repository.file(pathOf(module, version, 'info'))
  if (!file) return undefined
  const body = await collect((await repository.open(file)).read(), INFO_LIMIT)
  return { contentType: 'application/json', body, modified: modifiedAt(file) }
}

/** GET /{module}/@v/{file}: a stored file, or an .info document rendered from the record. */
export async function readVersion(call: RouteCall<{ module: string; file: string }>): Promise<Reply> {
  const { params } = call
  const what = parseModuleFile(params.module, params.file)
  const stored = what && (await call.send(`${params.module}/@v/${params.file}`))
  if (stored) return stored
  if (what?.kind === 'info') return readInfo(call, what.module, what.version)
  throw new RegistryError('missing', `not found: there is no ${params.file} of ${params.module} here`)
}

async function readInfo(call: RouteCall<unknown>, module: string, version: string): Promise<Reply> {
  return call.index(module, `info ${version}`, async () => {
    const published = await resolve(call.repository, module, version).catch((error: unknown) => {
      // An .info is a description, like the .mod file that was published with it.
      const isVulnerable = error instanceof RegistryError && error.code === 'vulnerable'
      if (!isVulnerable || !parseVersion(version)) throw error
      return call.repository.file(pathOf(module, version, 'mod'))
    })
    if (!published)
      throw new RegistryError('missing', `not found: there is no version ${version} of ${module} here`, {
        code: 'version_missing',
      })
    return info(published)
  })
}

/** Resolves a version, the +incompatible variant of a version, or the commit of a pseudo-version. */
async function resolve(repository: Repository, module: string, version: string): Promise<Published | undefined> {
  const named = parseVersion(version)
  if (named) {
    const found = await publishedHere(repository, module, version)
    return found || named.isIncompatible ? found : publishedHere(repository, module, `${version}+incompatible`)
  }
  const known = /^[0-9a-f]{7,64}$/.test(version) ? await knownVersions(repository, module) : []
  const found = findRevision(known, version)
  return found && publishedHere(repository, module, found.version.text)
}

async function publishedHere(repository: Repository, module: string, version: string): Promise<Published | undefined> {
  const found = await repository.version(module, version)
  return found && isPublishedHere(found.meta) ? found : undefined
}

function info({ version, publishedAt }: Pick<Published, 'version' | 'publishedAt'>): RenderedIndex {
  return {
    contentType: 'application/json',
    body: JSON.stringify({ Version: version, Time: publishedAt }),
    modified: publishedAt,
  }
}

async function knownVersions(repository: Repository, module: string): Promise<KnownVersion[]> {
  const known: KnownVersion[] = []
  for await (const { version: text, meta } of repository.versions(module)) {
    const version = parseVersion(text)
    if (version) known.push({ version, ...readEntry(meta) })
  }
  return known
}

function moduleOf({ params }: ModuleCall): string {
  const module = unescapeCase(params.module)
  if (module === undefined) throw noModule(params.module)
  return module
}

function noModule(module: string): RegistryError {
  return new RegistryError('missing', `not found: there is no module ${module} here`, { code: 'module_missing' })
}
