/**
 * The record (`meta`) of a version. A provider's signature is part of it, so the signature goes wherever the version goes: to nodes, stages,
 * snapshots and exports.
 */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { DeclaredDependencies, DependencySource } from '../../protocol/format/dependencies.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { decodeFacts, factsOf, fieldsIn, objectsIn } from '../text/facts.js'
import { isObject, stringIn, stringsIn } from '../text/json.js'
import { kindOf, lastSegment, PROVIDER_FILE } from './name.js'

export interface TerraformEntry {
  /** The versions of the plugin protocol that a provider speaks. Clients take an empty list for any. */
  protocols?: string[]
  /** The hashes of a provider's unpacked archives ('h1:…'), by platform. */
  contents?: Record<string, string>
  signed?: SignedSums
  /** The folder of the archive that holds the module. Only earlier versions of Cairn recorded one, and clients keep getting it. */
  folder?: string
  /** Why a module's dependencies may be incomplete. */
  gaps?: string[]
  /** Why an upstream has deprecated a module's version, as clients print it. */
  deprecation?: { reason: string; link: string } | undefined
  about?: VersionFacts
}

export interface SignedSums {
  /** The text of SHA256SUMS. */
  sums: string
  /** A binary OpenPGP signature, in base64. */
  signature: string
  /** In the form of the registry protocol's `gpg_public_keys`. */
  keys: object[]
}

export interface ProviderArchive {
  path: string
  platform: string
  /** Unknown for archives that an upstream only lists. */
  sha256: string | undefined
  size: number | undefined
}

export function readEntry(meta: string): Required<Omit<TerraformEntry, 'about' | 'deprecation'>> {
  const { protocols, contents, signed, folder, gaps } = fieldsIn(meta)
  const hashes = Object.entries(isObject(contents) ? contents : {})
  return {
    protocols: stringsIn(protocols),
    contents: Object.fromEntries(hashes.map(([platform, hash]) => [platform, stringIn(hash)])),
    signed: signedSumsIn(signed),
    folder: stringIn(folder),
    gaps: stringsIn(gaps),
  }
}

export function signedSumsIn(value: unknown): SignedSums {
  const { sums, signature, keys } = isObject(value) ? value : {}
  return { sums: stringIn(sums), signature: stringIn(signature), keys: objectsIn(keys) }
}

export function archivesOf({ files }: Pick<Manifest, 'files'>): ProviderArchive[] {
  return files.flatMap((file) => {
    const platform = PROVIDER_FILE.exec(lastSegment(file.path))?.[3]
    const stored = 'digest' in file ? file : undefined
    return platform ? [{ path: file.path, platform, sha256: stored?.digest, size: stored?.size }] : []
  })
}

export function facts(version: Manifest): VersionFacts {
  return factsOf({
    ...decodeFacts(fieldsIn(version.meta)),
    keywords: [kindOf(version.package) === 'providers' ? 'provider' : 'module'],
    platforms: archivesOf(version).map(({ platform }) => platform.replace('_', '/')),
  })
}

/** Keeps a module whose configuration was not read completely from counting as free of dependencies. */
export async function unreadDependencies({ record }: DependencySource): Promise<DeclaredDependencies | undefined> {
  if (!record) return undefined
  const gaps = readEntry(record.meta).gaps.map((reason) => ({ reason }))
  return gaps.length === 0 ? undefined : { dependencies: facts(record).dependencies ?? [], gaps }
}
