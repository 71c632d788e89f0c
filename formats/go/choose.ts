/**
 * Chooses which versions of a module are listed and which one is the latest, by the rules that the go command applies to a version control
 * system.
 */
import type { Manifest } from '../../protocol/contract/records/packages.js'
import { readEntry } from './entry.js'
import { compareVersions, type GoVersion, parseVersion, pseudoOf } from './version.js'

/** A published version, with the facts from its go.mod. */
export interface KnownVersion {
  version: GoVersion
  hasGoMod: boolean
  retracted: [low: string, high: string][]
}

/**
 * The versions for @v/list, in order. Pseudo-versions are left out. Retracted versions are listed, because the go command checks
 * retractions itself.
 */
export function listedVersions(known: readonly KnownVersion[]): KnownVersion[] {
  const tagged = known.filter(({ version }) => !pseudoOf(version)).sort(inOrder)
  const compatible = tagged.filter(({ version }) => !version.isIncompatible)
  // Once the newest compatible version has a go.mod, +incompatible versions are no longer offered.
  return compatible.at(-1)?.hasGoMod ? compatible : tagged
}

/**
 * The version for @latest: releases before prereleases before pseudo-versions. Retracted versions are chosen only if there are no others.
 */
export function latestVersion(known: readonly KnownVersion[]): KnownVersion | undefined {
  const ranked = rank(known)
  const { retracted = [] } = ranked[0] ?? {}
  return ranked.find(({ version }) => !isWithin(version, retracted)) ?? ranked[0]
}

/** Tells which versions of a module are retracted. The go command reads that from the go.mod of the highest version only. */
export function retractions(versions: readonly Manifest[]): (version: string) => boolean {
  const known = versions.flatMap(({ version: text, meta }) => {
    const version = parseVersion(text)
    return version ? [{ version, ...readEntry(meta) }] : []
  })
  const { retracted = [] } = rank(known)[0] ?? {}
  return (text) => {
    const version = parseVersion(text)
    return version !== undefined && isWithin(version, retracted)
  }
}

/** Finds the version for a commit hash or a part of one. Returns undefined also when several versions match. */
export function findRevision(known: readonly KnownVersion[], revision: string): KnownVersion | undefined {
  if (!/^[0-9a-f]{7,64}$/.test(revision)) return undefined
  const found = known.filter(({ version }) => {
    const own = pseudoOf(version)?.revision
    return own !== undefined && (own.startsWith(revision) || revision.startsWith(own))
  })
  return found.length === 1 ? found[0] : undefined
}

function rank(known: readonly KnownVersion[]): KnownVersion[] {
  const tagged = listedVersions(known).reverse()
  const pseudo = known.filter(({ version }) => pseudoOf(version))
  return [
    ...tagged.filter(({ version }) => version.prerelease === ''),
    ...tagged.filter(({ version }) => version.prerelease !== ''),
    ...pseudo.sort(byTime).reverse(),
  ]
}

function isWithin(version: GoVersion, intervals: KnownVersion['retracted']): boolean {
  return intervals.some(([from, to]) => {
    const [low, high] = [parseVersion(from), parseVersion(to)]
    return low && high && compareVersions(low, version) <= 0 && compareVersions(version, high) <= 0
  })
}

function byTime(a: KnownVersion, b: KnownVersion): number {
  const [one, other] = [pseudoOf(a.version)?.time ?? '', pseudoOf(b.version)?.time ?? '']
  return one === other ? inOrder(a, b) : one < other ? -1 : 1
}

function inOrder(a: KnownVersion, b: KnownVersion): number {
  return compareVersions(a.version, b.version)
}
