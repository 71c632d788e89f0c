/**
 * The provider network mirror protocol. The client names the host of the provider's registry. That name only chooses among the configured
 * upstreams, and never leads to a connection. Local repositories answer for every host.
 */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { FormatSetting } from '../../protocol/format/format.js'
import type { ExportLayout } from '../../protocol/format/layout.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { archivesOf, type ProviderArchive, readEntry } from './entry.js'
import { kindOf } from './name.js'
import { listVersions, sendArchive, UNCACHED } from './registry.js'
import { archivesWithSums, knownVersion } from './release.js'

type MirrorCall<More extends string = never> = RouteCall<Record<'host' | 'name' | More, string>>

export const settings: Record<string, FormatSetting> = {
  registry_hosts: {
    description:
      "The registries that a remote repository is a network mirror of, with commas between them. Default: the upstream's host",
    values: /^[a-z0-9][a-z0-9.,:-]{0,999}$/,
    isForAllTypes: true,
  },
}

export function mirrorsHost({ type, upstream = '', settings: chosen }: RepositoryRecord, host: string): boolean {
  if (type !== 'remote') return true
  const own = URL.canParse(upstream) ? new URL(upstream).host : ''
  return String(chosen?.registry_hosts ?? own)
    .split(',')
    .includes(host.toLowerCase())
}

export async function readMirrorIndex(call: MirrorCall): Promise<Reply> {
  requireMirrored(call)
  return listVersions(call, call.params.name, 'mirror', ({ version }) => version, indexDocument)
}

export async function readMirrorVersion(call: MirrorCall<'version'>): Promise<Reply> {
  requireMirrored(call)
  const version = await knownVersion(call.repository, call.params)
  const archives = await archivesWithSums(call.repository, version)
  const urlOf = (path: string): string => call.signedUrl(`providers/${call.params.host}/${path}`)
  return json(versionDocument(version, archives, urlOf), 200, UNCACHED)
}

/** The address names the host, because two registries may have different builds of one version. */
export async function readMirrorArchive(call: MirrorCall<'version' | 'file'>): Promise<Reply> {
  requireMirrored(call)
  const { name, version, file } = call.params
  return sendArchive(call, `${name.toLowerCase()}/${version}/${file}`)
}

/** An export is a static network mirror, once its folder has the name of a registry's host. */
export const layout: ExportLayout = {
  *documents({ name, versions }) {
    if (kindOf(name) !== 'providers') return
    yield { place: `${name}/index.json`, text: JSON.stringify(indexDocument(versions.map(({ version }) => version))) }
    for (const one of versions) {
      const document = versionDocument(one, archivesOf(one), (path) => path.slice(name.length + 1))
      yield { place: `${name}/${one.version}.json`, text: JSON.stringify(document) }
    }
  },
}

function indexDocument(versions: readonly string[]): object {
  return { versions: Object.fromEntries(versions.map((version) => [version, {}])) }
}

function versionDocument(
  { meta }: VersionRecord,
  archives: readonly ProviderArchive[],
  urlOf: (path: string) => string,
): object {
  const { contents } = readEntry(meta)
  const entries = archives.map(({ platform, path, sha256 }) => [
    platform,
    { url: urlOf(path), hashes: [contents[platform], sha256 && `zh:${sha256}`].filter(Boolean) },
  ])
  return { archives: Object.fromEntries(entries) }
}

function requireMirrored({ repository: { record }, params }: MirrorCall): void {
  if (mirrorsHost(record, params.host)) return
  const sentence = `${record.key} is no mirror of this registry; an administrator can name it in the setting registry_hosts`
  throw new RegistryError('missing', sentence)
}
