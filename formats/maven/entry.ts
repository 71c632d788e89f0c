/**
 * The record (`meta`) of a version holds what the indexes need to know about it:
 *
 *     {"base":"1.1","packaging":"jar","about":{…}}      with facts from the POM
 *     {"base":"1.1-SNAPSHOT","packaging":"jar"}         without `packaging`, the version is still being deployed, and indexes omit it
 *     {"base":"1.1","packaging":"jar","isEarly":true}   the POM came before the main file, so it may not be the newest yet (announced.ts)
 *     {"base":"1.1","packaging":""}                     packaging unknown: listed by an upstream, deployed without a POM, or published for Ivy
 *     {"base":"1.1-SNAPSHOT","sentAt":{".jar":…}}       the files were sent without a build (assigned-build.ts)
 *     {"prefix":"hello","artifactId":"…","name":"…"}    a plugin of a group, under the version 'plugin:{artifactId}'
 *     {"versioning":{"latest":"…","release":"…"}}       for a package as a whole: the newest versions according to an upstream
 */

import type { Manifest, VersionKey } from '../../protocol/contract/records/packages.js'
import { isAttachment } from '../../protocol/format/attachment.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { decodeFacts, encodeFacts } from '../text/facts.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'

const PLUGIN = 'plugin:'

export interface MavenEntry {
  base: string
  packaging: string | undefined
  /** The POM arrived before the main file, and nothing has ended the deploy since. */
  isEarly?: boolean
  /** Facts from the POM (facts.ts). */
  about?: VersionFacts | undefined
  /** The parent whose licence the version inherits, until that licence is known. */
  licensedBy?: VersionKey | undefined
}

/** When each file of a build was last sent, by its slot (layout.ts). Milliseconds since 1970. */
export type SendTimes = Readonly<Record<string, number>>

/** The newest versions of an artifact, as an upstream states them next to its list of versions. */
export interface Versioning {
  latest: string | undefined
  release: string | undefined
}

export interface PluginEntry {
  prefix: string
  artifactId: string
  name: string
}

/** Returns undefined when the record is not that of an artifact's version. */
export function readEntry(meta: string): MavenEntry | undefined {
  const { base, packaging, isEarly, licensedBy } = fields(meta)
  if (typeof base !== 'string') return undefined
  const { package: name, version } = isObject(licensedBy) ? licensedBy : {}
  return {
    base,
    packaging: typeof packaging === 'string' ? packaging : undefined,
    ...(isEarly === true && { isEarly }),
    ...(typeof name === 'string' && typeof version === 'string' && { licensedBy: { package: name, version } }),
  }
}

/** The same record with the licence that it inherits. */
export function withLicence(meta: string, licence: string): string {
  const { licensedBy: _, ...entry } = fields(meta)
  return JSON.stringify({ ...entry, ...encodeFacts({ ...decodeFacts(entry), licence }) })
}

/** Whether the POM and the artifact that it describes have both arrived. */
export function isComplete({ meta, files }: Manifest): boolean {
  const packaging = readEntry(meta)?.packaging
  return (
    packaging === 'pom' ||
    (packaging !== undefined &&
      files.some(({ path }) => !isAttachment({ path }) && !/\.pom(?:\.[a-z.]{1,64})?$/.test(path)))
  )
}

/** `before`: an existing record, whose other fields are kept. */
export function writeEntry({ base, packaging, isEarly, about, licensedBy }: MavenEntry, before = ''): string {
  return JSON.stringify({
    ...fields(before),
    base,
    ...(packaging === undefined ? {} : { packaging }),
    ...(isEarly === undefined ? {} : { isEarly: isEarly || undefined }),
    ...(about ? { ...encodeFacts(about), licensedBy } : {}),
  })
}

/** What the record says about the version's POM, for a build that takes this POM over. */
export function describedIn(meta: string): Pick<MavenEntry, 'packaging' | 'about' | 'licensedBy'> {
  const { packaging, licensedBy } = readEntry(meta) ?? {}
  return { packaging, licensedBy, about: decodeFacts(fields(meta)) }
}

/** The same record for a version that has lost its POM. Its facts stay, since rules go by them. */
export function withoutPom(meta: string): string {
  const { packaging: _, isEarly: __, ...entry } = fields(meta)
  return JSON.stringify(entry)
}

export function readSendTimes(meta: string): SendTimes {
  const { sentAt } = fields(meta)
  const times = Object.entries(isObject(sentAt) ? sentAt : {})
  return Object.fromEntries(times.filter((time): time is [string, number] => typeof time[1] === 'number'))
}

export function withSendTimes(meta: string, sentAt: SendTimes | undefined): string {
  return sentAt ? JSON.stringify({ ...fields(meta), sentAt }) : meta
}

export function writeListed(base: string): string {
  return writeEntry({ base, packaging: '' })
}

export function writeVersioning(versioning: Versioning): string {
  return JSON.stringify({ versioning })
}

/** Returns undefined when no upstream stated them. They are then computed from the versions. */
export function readVersioning(meta: string): Versioning | undefined {
  const { versioning } = fields(meta)
  if (!isObject(versioning)) return undefined
  const { latest, release } = versioning
  return {
    latest: typeof latest === 'string' ? latest : undefined,
    release: typeof release === 'string' ? release : undefined,
  }
}

/** Returns undefined when the record is not that of a plugin, or when the plugin was removed. */
export function readPlugin(meta: string): PluginEntry | undefined {
  const { prefix, artifactId, name } = fields(meta)
  if (typeof prefix !== 'string' || typeof artifactId !== 'string') return undefined
  return { prefix, artifactId, name: typeof name === 'string' ? name : artifactId }
}

/** The version under which the package of the group (layout.ts) lists a plugin. No real version contains a colon. */
export function pluginVersion(artifact: string): string {
  return `${PLUGIN}${artifact}`
}

export function isPluginVersion(version: string): boolean {
  return version.startsWith(PLUGIN)
}

function fields(meta: string): JsonObject {
  const entry = meta === '' ? {} : parseJson(meta, 'A stored entry')
  return isObject(entry) ? entry : {}
}
