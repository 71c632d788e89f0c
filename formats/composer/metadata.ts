/** The documents that Composer resolves with: packages.json, and for each package one with its releases and one with its branches. */
import { RegistryError } from '../../protocol/errors.js'
import { isAttachment } from '../../protocol/format/attachment.js'
import type { RenderedIndex, RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { pace } from '../../protocol/reading/pace.js'
import type { VersionRecord } from '../../protocol/records/packages.js'
import type { Repository } from '../../protocol/repository.js'
import { fieldsIn } from '../text/facts.js'
import { type JsonObject, stringIn } from '../text/json.js'
import { distOf } from './entry.js'
import { MINIFIED, minify } from './minified.js'
import { isBranch, normalize, withoutReference } from './version.js'

/** The addresses are absolute, since Composer resolves others against the host, or not at all. */
export async function readRoot({ base, repository }: RouteCall<unknown>): Promise<Reply> {
  const advisories = { metadata: false, 'query-all': true, 'api-url': `${base}/security-advisories` }
  const root = {
    packages: {},
    'metadata-url': `${base}/p2/%package%.json`,
    search: `${base}/search.json?q=%query%&type=%type%`,
    list: `${base}/list.json`,
    ...(repository.record.settings?.audit !== 'off' && { 'security-advisories': advisories }),
    ...(hasUpstream(repository) && { filter: { metadata: true, lists: { malware: { enabled: true } } } }),
  }
  return json(root, 200, { 'cache-control': 'private, no-cache' })
}

/** Both documents exist for every package. After a 404, Composer would take the versions of another repository. */
export async function readPackage(call: RouteCall<{ vendor: string; document: string }>): Promise<Reply> {
  const { vendor, document } = call.params
  const [name = '', variant = 'releases'] = `${vendor}/${document.slice(0, -'.json'.length)}`.split('~')
  try {
    return await call.index(name, variant, () => render(call, name, variant === 'dev'))
  } catch (error) {
    if (!(error instanceof RegistryError && error.kind === 'forbidden' && hasUpstream(call.repository))) throw error
    // Composer also reads the dependencies of versions that it then discards, and a 403 for one of those would end the whole update.
    return json({ packages: { [name]: [] }, warning: error.message }, 200, { 'cache-control': 'no-store' })
  }
}

/** The releases and the newest build of each branch, by version without a reference. */
export function currentVersions(repository: Repository, name: string): Promise<Map<string, VersionRecord>> {
  return currentAmong(repository.versions(name))
}

export async function currentAmong(
  records: AsyncIterable<VersionRecord> | Iterable<VersionRecord>,
): Promise<Map<string, VersionRecord>> {
  const current = new Map<string, VersionRecord>()
  for await (const record of records) {
    const version = withoutReference(record.version)
    if (record.publishedAt >= (current.get(version)?.publishedAt ?? '')) current.set(version, record)
  }
  return current
}

function hasUpstream({ record, hasRemoteMember }: Repository): boolean {
  return record.type === 'remote' || hasRemoteMember === true
}

async function render(
  { repository, base }: RouteCall<unknown>,
  name: string,
  wantsBranches: boolean,
): Promise<RenderedIndex | undefined> {
  const known = await repository.package(name)
  if (!known?.versions) return undefined
  const all = [...(await currentVersions(repository, name)).values()]
  const versions = all.filter(({ version }) => isBranch(version) === wantsBranches).reverse()
  const body = documentOf(base, name, versions, fieldsIn(known.meta).filter)
  return { contentType: 'application/json', body, modified: known.modified }
}

/** `filter`: the versions that the upstream has flagged as malware, which Composer refuses from version 2.10 on. */
async function* documentOf(
  base: string,
  name: string,
  versions: readonly VersionRecord[],
  filter: unknown,
): AsyncGenerator<string, void, undefined> {
  yield `{"packages":{${JSON.stringify(name)}:[`
  let previous: JsonObject | undefined
  for (const version of versions) {
    if (pace.isDue) await pace.rest()
    const entry = listedEntry(base, version)
    if (!entry) continue
    yield `${previous ? ',' : ''}${JSON.stringify(minify(previous ?? {}, entry))}`
    previous = entry
  }
  const warning =
    versions.length > 0 && !previous
      ? `Versions of ${name} are left out, because they have no archive that can be served`
      : undefined
  yield `]},${JSON.stringify({ minified: MINIFIED, filter, warning }).slice(1)}`
}

/** undefined: the version could be installed only from its source, or its archive is withheld. */
export function listedEntry(
  base: string,
  { package: name, meta, files, publishedAt, seenAt }: VersionRecord,
): JsonObject | undefined {
  const entry = fieldsIn(meta)
  const archive = files.find((file) => !isAttachment(file))
  if (!archive && entry.type !== 'metapackage') return undefined
  const archivedAt = (archive && 'offered' in archive && archive.publishedAt) || publishedAt
  const published = seenAt === undefined ? `${archivedAt.slice(0, 19)}+00:00` : undefined
  return {
    name,
    time: published,
    ...entry,
    version_normalized: normalize(stringIn(entry.version)),
    'published-time': published,
    dist: archive && { ...distOf(entry), url: `${base}/${archive.path}` },
  }
}
