/** Opens the source at an address or in a folder. Folders are read only below the one that the operator has named. */
import { realpath } from 'node:fs/promises'
import { join, relative, resolve, sep } from 'node:path'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { OriginCredential } from '../packages/upstream/credentials.js'
import type { PlanInput } from './job-inputs.js'
import { refuseOwnAddress } from './own-address.js'
import type { ImportParts } from './parts.js'
import type { ImportPlan } from './plan.js'
import type { Source, SourceKind, SourcePlace } from './source.js'
import { SourceHttp } from './source-http.js'
import { sourceKinds } from './source-kinds.js'

export interface SourceAccess {
  source: PlanInput['source']
  limits: ImportPlan['limits']
  repositories?: ImportPlan['repositories']
  credential: OriginCredential | undefined
  signal: AbortSignal
}

export async function withSource<T>(
  parts: Pick<ImportParts, 'settings' | 'outside' | 'fleet' | 'metadata'>,
  { source: wanted, limits, repositories = [], credential, signal }: SourceAccess,
  use: (source: Source, kind: SourceKind, http?: SourceHttp) => Promise<T>,
): Promise<T> {
  const common = { options: wanted.options ?? {}, isNamed: wanted.kind !== undefined, signal }
  const url = urlOf(wanted.address)
  if (!url) {
    const path = await allowedFolder(parts, wanted.address)
    return use(...(await detect({ ...common, type: 'folder', path }, wanted)))
  }
  const http = new SourceHttp({
    url,
    credential: credential?.origin === url.origin ? credential.credential : undefined,
    limits: { requests: limits.requests, bytesPerSecond: limits.bytes_per_second ?? undefined },
    outside: parts.outside,
    signal,
  })
  try {
    const found = await detect({ ...common, type: 'address', url, http }, wanted).finally(() =>
      refuseOwnAddress(parts, http, url, repositories),
    )
    return await use(...found, http)
  } finally {
    await http.close()
  }
}

/** Throws `invalid` for a source that cannot be opened, as far as that can be seen without contacting it. */
export async function checkSource(parts: Pick<ImportParts, 'settings'>, source: PlanInput['source']): Promise<void> {
  kindsFor(source.kind)
  if (!urlOf(source.address)) await allowedFolder(parts, source.address)
}

/** undefined: the address is a path. */
export function urlOf(address: string): URL | undefined {
  if (!address.includes('://')) return undefined
  const url = URL.canParse(address) ? new URL(address) : undefined
  if (!url || !/^https?:$/.test(url.protocol)) throw invalid('The source is an http or https address, or a path')
  if (url.username !== '' || url.password !== '' || url.search !== '')
    throw invalid("The source's address must hold neither credentials nor a query")
  url.hash = ''
  if (!url.pathname.endsWith('/')) url.pathname += '/'
  return url
}

/** A path that does not exist gets the same message as a forbidden one, so that the error reveals nothing about the machine. */
async function allowedFolder({ settings }: Pick<ImportParts, 'settings'>, address: string): Promise<string> {
  const allowed = settings.importFolder ?? join(settings.data, 'import')
  const [root, path] = await Promise.all([realpath(allowed), realpath(resolve(allowed, address))]).catch(() => [])
  if (root !== undefined && path !== undefined && relative(root, path).split(sep)[0] !== '..') return path
  throw invalid(
    `There is no ${address} in ${allowed}, the only folder that the primary imports from (CAIRN_IMPORT_FOLDER)`,
  )
}

function kindsFor(name: string | undefined): readonly SourceKind[] {
  const kinds = sourceKinds.filter((kind) => name === undefined || kind.name === name)
  if (kinds.length > 0) return kinds
  throw invalid(`There is no kind of source "${name}"; there are ${sourceKinds.map((kind) => kind.name).join(', ')}`)
}

/** Tries every kind of source, since a server may refuse the probe of one kind and still match another. */
async function detect(
  place: SourcePlace,
  { address, kind: named }: PlanInput['source'],
): Promise<[Source, SourceKind]> {
  let refusal: RegistryError | undefined
  for (const kind of kindsFor(named)) {
    try {
      const source = await kind.detect(place)
      if (source) return [source, kind]
    } catch (error) {
      place.signal.throwIfAborted()
      if (!(error instanceof RegistryError) || error.code === 'upstream_forbidden') throw error
      // A reply with a server error has no cause. Any other failure of this kind means that nobody answers.
      if (error.kind === 'unavailable' && error.cause !== undefined) throw error
      refusal ??= error
    }
  }
  const hint =
    named === undefined
      ? 'no source that Cairn recognizes. Check the address, or name the kind of source'
      : `no source of the kind ${named}`
  throw refusal ?? invalid(`${address} is ${hint}`)
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_source' })
}
