/**
 * GET /pypi/{project}/json and /pypi/{project}/{version}/json, for poetry and update bots. The description of a version comes from the core
 * metadata stored next to its files.
 */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { RenderedIndex, RouteCall } from '../../protocol/format/route.js'
import { encodePath } from '../../protocol/http/path.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readCoreMetadata } from './core-metadata.reader.js'
import { type ListedDistribution, listDistributions, readEntry } from './entry.js'
import { type CoreMetadata, first, METADATA_LIMIT } from './metadata.js'
import { metadataPath, normalName } from './name.js'
import { readOfferedName } from './offered-name.js'
import { vulnerabilitiesOf } from './osv.js'
import { noProject } from './simple.js'
import { redirectTo } from './simple-form.js'
import { compareVersions, isPrerelease, normalVersion, parseVersion } from './version.js'

const WITH_GAP = { allowsGap: true }

export async function readProjectJson(call: RouteCall<{ name: string }>): Promise<Reply> {
  const name = normalName(call.params.name)
  if (name !== call.params.name) return redirectTo(call, 2, `pypi/${encodePath(name)}/json`)
  return call.index(name, `json api ${call.audit(WITH_GAP)?.stamp}`, () => render(call, name, undefined))
}

export async function readVersionJson(call: RouteCall<{ name: string; version: string }>): Promise<Reply> {
  const name = normalName(call.params.name)
  const version = normalVersion(call.params.version) ?? call.params.version
  if (name !== call.params.name || version !== call.params.version)
    return redirectTo(call, 3, `pypi/${encodePath(`${name}/${version}`)}/json`)
  return call.index(name, `json api ${call.audit(WITH_GAP)?.stamp} ${version}`, () => render(call, name, version))
}

/** The newest version that is neither yanked nor a prerelease. If there is none, the newest prerelease, then the newest yanked version. */
function latestOf(versions: readonly Pick<VersionRecord, 'version' | 'meta'>[], isYanked: (meta: string) => boolean) {
  const known = versions.flatMap((entry) => {
    const parsed = parseVersion(entry.version)
    return parsed
      ? [{ version: entry.version, parsed, rank: (isYanked(entry.meta) ? 2 : 0) + (isPrerelease(parsed) ? 1 : 0) }]
      : []
  })
  known.sort((a, b) => a.rank - b.rank || compareVersions(b.parsed, a.parsed))
  return known[0]?.version
}

async function render(call: RouteCall<unknown>, name: string, asked: string | undefined): Promise<RenderedIndex> {
  const { repository, base } = call
  const entry = await repository.package(name)
  if (asked !== undefined)
    await repository.version(name, asked).catch((error: unknown) => {
      // A withheld version is told with its own reason. Beside allowed ones it stays a 404, which tools skip instead of ending.
      if (!(error instanceof RegistryError) || error.kind !== 'forbidden' || entry?.versions === 0) throw error
      throw new RegistryError('missing', error.message)
    })
  const versions = await releases(call, name)
  const version = asked ?? latestOf([...versions.values()], (meta) => readEntry(meta).yanked !== undefined)
  const shown = version === undefined ? undefined : versions.get(version)
  if (!entry || !shown) throw noProject(asked === undefined ? name : `${name} ${asked}`, repository)
  const files = (one: VersionRecord) => listDistributions(one).map((file) => jsonFile(file, base))
  const audit = call.audit(WITH_GAP)
  const document = {
    info: describe(await metadataOf(call, shown), name, shown, base),
    last_serial: entry.last,
    ...(asked === undefined
      ? { releases: Object.fromEntries([...versions].map(([each, one]) => [each, files(one)])) }
      : {}),
    urls: files(shown),
    vulnerabilities: audit && (await vulnerabilitiesOf(audit, call.request, name, shown.version)),
  }
  const modified = audit && audit.changedAt > entry.modified ? audit.changedAt : entry.modified
  return { contentType: 'application/json', body: JSON.stringify(document), modified }
}

async function releases({ repository }: RouteCall<unknown>, name: string): Promise<Map<string, VersionRecord>> {
  const found = new Map<string, VersionRecord>()
  for await (const version of repository.versions(name)) found.set(version.version, version)
  return found
}

/** Prefers the metadata of a wheel. Returns undefined when no metadata is stored. */
async function metadataOf({ repository, request, principal }: RouteCall<unknown>, version: VersionRecord) {
  const files = listDistributions(version)
  const file = files.find(({ metadata }) => metadata !== undefined) ?? files[0]
  const path = file && metadataPath(file.path)
  if (!version.files.some((one) => one.path === path)) return undefined
  const held = path === undefined ? undefined : await repository.file(path)
  if (!held || held.size > METADATA_LIMIT) return undefined
  return readCoreMetadata(
    (await repository.open(held)).read(undefined, request.signal),
    undefined,
    clientOf(request, principal),
  )
}

function jsonFile(file: ListedDistribution, base: string) {
  const { path, hashes, size, blake2, requiresPython, uploaded, yanked } = file
  const { kind = 'sdist', python = 'source' } = readOfferedName(path.slice(0, path.indexOf('/')), file.file) ?? {}
  const { md5, sha256 } = hashes
  return {
    comment_text: '',
    digests: { ...(blake2 ? { blake2b_256: blake2 } : {}), ...(md5 ? { md5 } : {}), ...(sha256 ? { sha256 } : {}) },
    downloads: -1,
    filename: file.file,
    has_sig: false,
    ...(md5 ? { md5_digest: md5 } : {}),
    packagetype: kind,
    python_version: python,
    requires_python: requiresPython ?? null,
    size: size ?? 0,
    upload_time: uploaded.replace(/(?:\.\d+)?Z$/, ''),
    upload_time_iso_8601: uploaded,
    url: `${base}/${encodePath(path)}`,
    yanked: yanked !== undefined,
    yanked_reason: yanked === undefined || yanked === '' ? null : yanked,
  }
}

/** The `info` object: the core metadata, with the field names of this API. */
function describe(metadata: CoreMetadata | undefined, name: string, { version, meta }: VersionRecord, base: string) {
  const { yanked } = readEntry(meta)
  const text = (field: string): string | null => (metadata && first(metadata, field)) ?? null
  const list = (field: string): readonly string[] | null => metadata?.fields.get(field) ?? null
  const project = `${base}/simple/${encodePath(name)}/`
  return {
    author: text('author'),
    author_email: text('author-email'),
    classifiers: list('classifier') ?? [],
    description: metadata?.description ?? '',
    description_content_type: text('description-content-type'),
    dynamic: list('dynamic'),
    home_page: text('home-page'),
    keywords: text('keywords'),
    license: text('license'),
    license_expression: text('license-expression'),
    license_files: list('license-file'),
    maintainer: text('maintainer'),
    maintainer_email: text('maintainer-email'),
    name: text('name') ?? name,
    package_url: project,
    platform: text('platform'),
    project_url: project,
    project_urls: urls(list('project-url') ?? []),
    provides_extra: list('provides-extra'),
    release_url: project,
    requires_dist: list('requires-dist'),
    requires_python: text('requires-python'),
    summary: text('summary'),
    version,
    yanked: yanked !== undefined,
    yanked_reason: yanked === undefined || yanked === '' ? null : yanked,
  }
}

/** Each value has the form 'Label, https://…'. */
function urls(values: readonly string[]): Record<string, string> | null {
  if (values.length === 0) return null
  return Object.fromEntries(
    values.map((value) => {
      const comma = value.indexOf(',')
      return comma < 0 ? [value, value] : [value.slice(0, comma).trim(), value.slice(comma + 1).trim()]
    }),
  )
}
