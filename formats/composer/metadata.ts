/** The documents that Composer resolves with: packages.json, and for each package one with its releases and one with its branches. */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import { isAttachment } from '../../protocol/format/attachment.js'
import { hasUpstream, type Repository } from '../../protocol/format/repository.js'
import type { RenderedIndex, RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { fieldsIn } from '../text/facts.js'
import { isObject, type JsonObject, stringIn } from '../text/json.js'
import { unmarkedJson, withMarks } from './json-marks.js'
import { MINIFIED, minify } from './minified.js'
import { advisoryNotes, notesOn, type PackageNotes } from './package-notes.js'
import { isComposer } from './purpose.js'
import { isBranch, normalize, withoutReference } from './version.js'

const UNCACHED = { 'cache-control': 'no-store' }

/** The addresses are absolute, since Composer resolves others against the host, or not at all. */
export async function readRoot({ base, repository }: RouteCall<unknown>): Promise<Reply> {
  const advisories = { metadata: true, 'query-all': true, 'api-url': `${base}/security-advisories` }
  const filter = { metadata: true, lists: { malware: { enabled: true } }, 'api-url': `${base}/malware` }
  const root = {
    packages: {},
    'metadata-url': `${base}/p2/%package%.json`,
    search: `${base}/search.json?q=%query%&type=%type%`,
    list: `${base}/list.json`,
    ...(repository.record.settings?.audit !== 'off' && { 'security-advisories': advisories }),
    ...(hasUpstream(repository) && { filter, 'providers-api': `${base}/providers.json?name=%package%` }),
  }
  return json(root, 200, { 'cache-control': 'private, no-cache' })
}

/** Both documents exist for every package. After a 404, Composer would take the versions of another repository. */
export async function readPackage(call: RouteCall<{ vendor: string; document: string }>): Promise<Reply> {
  const { vendor, document } = call.params
  const [name = '', variant = 'releases'] = `${vendor}/${document.slice(0, -'.json'.length)}`.split('~')
  const isOfBranches = variant === 'dev'
  try {
    const notes = await notesOn(call, name, isOfBranches)
    const key = `${variant} ${sha256(JSON.stringify(notes))}`
    const reply = await call.index(name, key, () => render(call, name, isOfBranches, notes))
    // The advisories depend on the client, so the reply must not be repeated to others.
    return isOfBranches ? reply : { ...reply, headers: { ...reply.headers, vary: 'accept-encoding, user-agent' } }
  } catch (error) {
    const kind = error instanceof RegistryError && error.kind
    const isWithheld = kind === 'forbidden' && hasUpstream(call.repository)
    if (!(error instanceof RegistryError && (isWithheld || kind === 'missing'))) throw error
    const notes = isOfBranches || !isComposer(call) ? {} : await advisoryNotes(call, name)
    // Composer also reads the dependencies of versions that it then discards, and a 403 for one of those would end the whole update.
    if (isWithheld) return json({ packages: { [name]: [] }, ...notes, warning: error.message }, 200, UNCACHED)
    // Composer takes a document without the package for a 404, but reads its advisories.
    if (notes['security-advisories']) return json({ packages: {}, ...notes }, 200, UNCACHED)
    throw error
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

async function render(
  { repository, base }: RouteCall<unknown>,
  name: string,
  wantsBranches: boolean,
  notes: PackageNotes,
): Promise<RenderedIndex | undefined> {
  const known = await repository.package(name)
  if (!known?.versions) return undefined
  const all = [...(await currentVersions(repository, name)).values()]
  const versions = all.filter(({ version }) => isBranch(version) === wantsBranches).reverse()
  const body = documentOf(base, name, versions, notes)
  return { contentType: 'application/json', body, modified: known.modified }
}

async function* documentOf(
  base: string,
  name: string,
  versions: readonly VersionRecord[],
  notes: PackageNotes,
): AsyncGenerator<string, void, undefined> {
  yield `{"packages":{${JSON.stringify(name)}:[`
  let previous: JsonObject | undefined
  for (const version of versions) {
    if (pace.isDue) await pace.rest()
    const entry = listedEntry(base, version)
    if (!entry) continue
    yield `${previous ? ',' : ''}${unmarkedJson(minify(previous ?? {}, entry))}`
    previous = entry
  }
  const warning =
    versions.length > 0 && !previous
      ? `Versions of ${name} are left out, because they have no archive that can be served`
      : notes.warning
  yield `]},${JSON.stringify({ minified: MINIFIED, ...notes, warning }).slice(1)}`
}

/** Write the result with `unmarkedJson`. undefined: the version has no archive, or that is withheld. */
export function listedEntry(
  base: string,
  { package: name, meta, files, publishedAt, seenAt }: VersionRecord,
): JsonObject | undefined {
  const entry = fieldsIn(withMarks(meta))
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
    ...(archive ? archiveFields(base, name, entry, archive.path) : { dist: undefined }),
  }
}

/**
 * Composer fills `%reference%` with a commit that a requirement or a lock file names. When it renews a lock file, it keeps the commit of a
 * branch only if the old and the new entry have a `source` of the same type. This one cannot be cloned, so Composer takes the archive. Its
 * type is not `git`, because `update mirrors` must replace a forge's entry as a whole. `hg` is the only other type for which Composer prints
 * commits, and for which `composer outdated` compares them.
 */
function archiveFields(base: string, name: string, entry: JsonObject, path: string): JsonObject {
  const { takesCommits, hasSource, type, reference, shasum } = isObject(entry.dist) ? entry.dist : {}
  // An export has paths of files in place of addresses.
  const written = /^https?:/.test(base) ? encodeURI(path) : path
  const url = `${base}/${takesCommits ? written.replace(`/${reference}.`, '/%reference%.') : written}`
  const source = hasSource ? { type: 'hg', url: `${base}/${name}`, reference } : undefined
  return { source, dist: { type, reference, shasum, url } }
}
