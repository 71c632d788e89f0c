/** REST endpoints for packages and their versions: lists, tags, and what a version says about itself. */
import { z } from 'zod'
import type { PackageFile } from '../../contract/records/files.js'
import type { Package } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import { readProperties } from '../../contract/records/properties.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { GuideTarget } from '../../format/client-guide.js'
import { treeAmong, withNames } from '../../format/file-tree.js'
import { installsOf } from '../../format/guide-text.js'
import { encodePath } from '../../http/path.js'
import { siteUrl } from '../../http/request.js'
import { refuseStale } from '../../registry/access/refusal.js'
import { firstTags } from '../../registry/catalogue/first-tags.js'
import { listPackages } from '../../registry/catalogue/list.js'
import { newestFirst } from '../../registry/catalogue/newest.js'
import type { ShownVersion } from '../../registry/catalogue/reader.js'
import { taggedParts } from '../../registry/catalogue/tagged-parts.js'
import { CatalogueView, type KnownPackage } from '../../registry/catalogue/view.js'
import { RegistryError } from '../../runtime/errors.js'
import { pace } from '../../runtime/reading/pace.js'
import { packageList, packageShape, type versionFileShape, versionList, versionShape } from '../shapes/packages.js'
import { after, limit } from '../shapes/page.js'
import { endpoint } from './endpoint.js'
import { factsJson } from './facts.js'
import { shellParameter, targetOf } from './guide.js'
import { installSource } from './install-source.js'
import { provenanceOf } from './provenance.js'
import type { ReadOptions } from './read-options.js'
import { refusalJson } from './refusal.js'
import { publisherOf, versionDetails } from './version-details.js'
import { filesOf } from './version-files.js'
import { isRecorded, rowOf, rowsOf, type VersionRowJson } from './version-rows.js'

const name = z.string().min(1).max(1024)

export function packageEndpoints(reads: ReadOptions) {
  return [
    endpoint({
      name: 'packages.list',
      method: 'GET',
      path: '/api/v1/repositories/{key}/packages',
      summary: 'Lists the packages of a repository that you may see',
      access: { repository: 'see' },
      query: z.strictObject({
        sort: z.enum(['name', 'published', 'size', 'downloads']).default('name'),
        descending: z.enum(['true', 'false']).default('false'),
        prefix: z.string().max(1024).optional(),
        name: z.string().max(1024).default('').meta({ description: 'A part of the name' }),
        tags: z.enum(['true', 'false']).default('false').meta({ description: 'Whether to name tags, too' }),
        assess: z.enum(['true', 'false']).default('false').meta({ description: 'Adds what advisories say' }),
        after,
        limit,
      }),
      reply: packageList,
      handle: async ({ repository, principal, query }) => {
        refuseStale(reads.gate, repository)
        const { sort, after: cursor, prefix = '', limit: most } = query
        const isDescending = query.descending === 'true'
        const request = { sort, isDescending, prefix, part: query.name.trim(), after: cursor, limit: most }
        const { items, next, isComplete } = await listPackages(reads, repository, principal, request)
        const view = CatalogueView.ofStored(reads, repository, principal)
        const tags =
          query.tags === 'true' ? await Promise.all(items.map(({ entry }) => firstTags(view, entry.name))) : []
        const listed = items.map(({ record, entry }) => ({
          repository: record,
          name: entry.name,
          version: entry.version,
          isAsked: false,
        }))
        const assessed = query.assess === 'true' ? await reads.listedFindings?.ofPackages(listed, principal) : undefined
        return {
          items: items.map(({ entry, use, refusal }, i) => ({
            package: entry.name,
            title: entry.written ?? entry.name,
            version: entry.version,
            versions: entry.versions,
            description: entry.description,
            ...(tags[i] && { tags: tags[i] }),
            modified_at: entry.modified || null,
            bytes: use?.bytes ?? null,
            downloads: use?.downloads ?? null,
            refusal: refusal ? refusalJson(refusal) : null,
            ...(assessed?.[i] && { assessed: assessed[i] }),
          })),
          next,
          is_complete: isComplete,
        }
      },
    }),
    endpoint({
      name: 'packages.get',
      method: 'GET',
      path: '/api/v1/repositories/{key}/package',
      summary: 'Returns one package: its tags, and its newest version',
      access: { repository: 'see' },
      query: z.strictObject({ package: name }),
      reply: packageShape,
      handle: async ({ repository, principal, query }) => {
        const known = await requirePackage(reads, repository, principal, query)
        const { entry, versions, newest, unknownTags, refused } = known
        const named = [...versions, ...(await taggedParts(reads, known)).filter(({ refusal }) => !refusal)].flatMap(
          ({ label, tags }) => tags.map((tag): [string, string] => [tag, label]),
        )
        return {
          repository: repository.key,
          format: repository.format,
          package: entry.name,
          version: newest.label,
          versions: versions.length,
          refused_versions: refused.length,
          tags: Object.fromEntries([...named, ...unknownTags.map((tag) => [tag, tag])]),
          created_at: entry.created || null,
          modified_at: entry.modified || null,
        }
      },
    }),
    endpoint({
      name: 'versions.list',
      method: 'GET',
      path: '/api/v1/repositories/{key}/package/versions',
      summary: 'Lists the versions of a package, the newest first, also those that package rules refuse',
      access: { repository: 'see' },
      query: z.strictObject({
        package: name,
        tagged: z.enum(['true', 'false']).optional().meta({
          description:
            'Only versions with tags, beginning with the one that people mean by default; or only those without',
        }),
        parts: z.enum(['true', 'false']).default('false').meta({
          description:
            'Also the parts of other versions that have tags of their own, such as the image for one platform',
        }),
        stored: z.enum(['true', 'false']).default('false').meta({
          description: 'Only versions of which a file is stored here. Only the primary knows them',
        }),
        details: z.enum(['true', 'false']).default('false').meta({
          description: 'Adds publishers, downloads and what advisories say',
        }),
        after,
        limit,
      }),
      reply: versionList,
      handle: async ({ repository, principal, query, request }) => {
        const known = await requirePackage(reads, repository, principal, query)
        const { view, entry, unknownTags } = known
        const stored = query.stored === 'true' && (await reads.listedFindings?.storedVersions(view, entry.name))
        const parts = query.parts === 'true' ? await taggedParts(reads, known) : []
        const all = allVersions(known, parts).filter(({ record }) => stored === false || stored?.has(record.version))
        const sorted = withTags(newestFirst(all, view.format?.grammar), query.tagged, known.newest)
        const start = startOf(sorted, query.after)
        const page = sorted.slice(start, start + query.limit)
        const isLast = start + page.length >= sorted.length
        const rows = await rowsOf(view, entry, page)
        const target = targetOf(repository, principal, request)
        const details = query.details === 'true' && (await versionDetails(reads, view, page, { target, principal }))
        const items = details ? rows.map((row, i) => ({ ...row, details: details[i] })) : rows
        return {
          items: [
            ...items,
            ...(isLast && query.tagged !== 'false' && stored === false ? unknownTags.map(unknownRow) : []),
          ],
          next: isLast ? null : `${start + page.length}:${page.at(-1)?.record.version}`,
        }
      },
    }),
    endpoint({
      name: 'versions.get',
      method: 'GET',
      path: '/api/v1/repositories/{key}/version',
      summary: 'Returns one version of a package: what it says about itself, its files, and who published it',
      access: { repository: 'see' },
      query: z.strictObject({
        package: name,
        version: z.string().min(1).max(512).optional().meta({ description: 'Or a tag. Default: the newest version' }),
        files_limit: z.coerce.number().int().min(1).max(20_000).optional().meta({ description: 'Default: all files' }),
        files_after: z.string().max(4096).optional().meta({ description: 'The `files_next` of an earlier reply' }),
        shell: shellParameter,
      }),
      reply: versionShape,
      handle: async ({ repository, principal, query, request }) => {
        refuseStale(reads.gate, repository)
        const view = CatalogueView.of(reads, repository, principal)
        const asked = view.format?.grammar?.name?.(query.package) ?? query.package
        const found = (await view.package(asked)) ?? (await view.refusedPackage(asked))
        const entry = found?.entry ?? (await view.repository.package(asked))
        const version = query.version === undefined ? found?.newest : await view.version(asked, query.version)
        if (!entry || !version)
          throw noPackage(repository, query.version === undefined ? asked : `${asked}@${query.version}`)
        const { files_after: from, files_limit: most = Number.POSITIVE_INFINITY } = query
        const window = await filesOf(view, version, { after: from, most: most + 1 })
        const listed = window.slice(0, most)
        const tree = await treeAmong(view.format, version.record, listed)
        // Platforms and attestations may be anywhere among the files, but a tree has neither.
        const files = tree || (from === undefined && window.length <= most) ? listed : await filesOf(view, version)
        if (pace.isDue) await pace.rest()
        const facts = view.format?.facts?.(version.record, entry) ?? {}
        const published = await publisherOf(reads, view, version.record)
        const source = await installSource(reads, repository, principal, version.record)
        const parts = await view.partsOf(version, files)
        return {
          ...(await rowOf(view, entry, version)),
          repository: repository.key,
          format: repository.format,
          package: version.record.package,
          ...published,
          properties: readProperties(version.record.meta),
          facts: factsJson(facts),
          provenance: await provenanceOf(view, version.record, files),
          files: withNames(
            listed.map((file) => fileJson(file, repository.key, siteUrl(request))),
            tree,
          ),
          ...(window.length > most && { files_next: listed.at(-1)?.path }),
          parts: await Promise.all(parts.map((part) => partOf(view, entry, part))),
          installs: version.refusal ? [] : installs(view, version, targetOf(source, principal, request, query.shell)),
          installs_from: source.key,
        }
      },
    }),
  ]
}

async function requirePackage(
  reads: ReadOptions,
  repository: RepositoryRecord,
  principal: Principal,
  query: { package: string },
): Promise<KnownPackage & { view: CatalogueView }> {
  refuseStale(reads.gate, repository)
  const view = CatalogueView.of(reads, repository, principal)
  const asked = view.format?.grammar?.name?.(query.package) ?? query.package
  const found = await view.knownPackage(asked)
  if (!found) throw noPackage(repository, asked)
  return { ...found, view }
}

/** In order of publication. */
function allVersions({ versions, refused }: KnownPackage, parts: readonly ShownVersion[]): readonly ShownVersion[] {
  if (refused.length + parts.length === 0) return versions
  const timeOf = ({ record }: ShownVersion) => Date.parse(record.publishedAt) || 0
  return [...parts, ...versions, ...refused].sort((a, b) => timeOf(a) - timeOf(b))
}

function withTags(sorted: ShownVersion[], tagged: 'true' | 'false' | undefined, newest: ShownVersion): ShownVersion[] {
  if (tagged === undefined) return sorted
  const wanted = sorted.filter(({ tags }) => tags.length > 0 === (tagged === 'true'))
  // A signature is tagged with the digest of what it signs, and interests people least.
  const rank = (one: ShownVersion) => (one === newest ? 0 : /^sha\d+-[0-9a-f]{64}/.test(one.label) ? 2 : 1)
  return wanted.sort((a, b) => rank(a) - rank(b))
}

export function noPackage({ key }: RepositoryRecord, what: string): RegistryError {
  return new RegistryError('missing', `${key} has no ${what} that you may see`, { code: 'package_missing' })
}

/** Where a page begins: behind the version that the cursor names, or at the position in the cursor if that version has gone. */
function startOf(versions: readonly ShownVersion[], cursor: string | undefined): number {
  const [, position = '', id] = /^(\d{1,9}):(.*)$/s.exec(cursor ?? '0:') ?? []
  if (id === undefined) throw new RegistryError('invalid', '"after" is not the "next" of an earlier page')
  const found = versions.findIndex(({ record }) => record.version === id)
  return found < 0 || id === '' ? Number(position) : found + 1
}

async function partOf(view: CatalogueView, entry: Package, part: ShownVersion) {
  const { id, platforms, bytes } = await rowOf(view, entry, part)
  return { id, platforms, bytes, layers: factsJson(view.format?.facts?.(part.record, entry) ?? {}).layers }
}

function unknownRow(tag: string): VersionRowJson {
  const nothing = {
    published_at: null,
    bytes: null,
    deprecated: null,
    withdrawn: null,
    platforms: [],
    path: null,
    refusal: null,
  }
  return { version: tag, id: tag, tags: [tag], ...nothing }
}

function installs(view: CatalogueView, { record, label }: ShownVersion, target: GuideTarget) {
  const { format } = view
  const files = record.files.map(({ path }) => path).filter((path) => view.maySeeMetadata(path))
  return format ? installsOf(format, { ...target, package: { name: record.package, version: label, files } }) : []
}

function fileJson(file: PackageFile, key: string, origin: string): z.input<typeof versionFileShape> {
  const sums = isRecorded(file) ? { sha256: file.digest, ...file.hashes } : (file.promised ?? {})
  return {
    path: file.path,
    size: isRecorded(file) ? file.size : null,
    checksums: sums,
    held: isRecorded(file),
    download_url: `${origin}/api/v1/repositories/${key}/download/${encodePath(file.path)}`,
  }
}
