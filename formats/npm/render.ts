/**
 * Renders packuments. They are joined from the stored manifests and streamed, so that a package with 10,000 versions needs no more memory
 * than one with ten. There are three forms: full, short (which installers request) and write (which clients change and send back).
 */
import { setImmediate } from 'node:timers/promises'
import type { Package, VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RenderedIndex } from '../../protocol/format/route.js'
import { isObject, own } from '../text/json.js'
import { entriesAt, readEntry } from './entry.js'
import { revisionOf } from './name.js'
import { readNotes } from './notes.js'
import { visibleTags } from './tags.js'

export type Form = 'full' | 'short' | 'write'

/** A version that its upstream does not date has no time, since clients would take the first sighting for a fresh release. */
type VersionTimes = Map<string, string | undefined>

export const SHORT_TYPE = 'application/vnd.npm.install-v1+json'
/** The number of manifests joined before other requests get their turn. */
const TURN = 200
/** In characters. A part ends early when it reaches this size. */
const PART = 512 * 1024

/** Returns undefined when the package has no versions. */
export async function renderPackument(
  repository: Repository,
  name: string,
  form: Form,
  base: string,
): Promise<RenderedIndex | undefined> {
  const entry = await repository.package(name)
  if (!entry) return undefined
  const versions = repository.versions(name)[Symbol.asyncIterator]()
  const first = await versions.next()
  if (first.done) return undefined
  return {
    contentType: form === 'short' ? SHORT_TYPE : 'application/json',
    body: parts(repository, entry, form, base, first.value, versions),
    modified: entry.modified,
    headers: { vary: 'accept' },
  }
}

async function* parts(
  repository: Repository,
  entry: Package,
  form: Form,
  base: string,
  first: VersionRecord,
  rest: AsyncIterator<VersionRecord>,
): AsyncGenerator<string, void, undefined> {
  const render = FORMS[form](base)
  const times: VersionTimes = new Map()
  const { name } = entry
  yield form === 'short'
    ? `{"name":${quote(name)},"versions":{`
    : `{"_id":${quote(name)},"name":${quote(name)},"versions":{`
  let part = ''
  try {
    for (let version: VersionRecord | undefined = first; version; version = await nextVersion(rest)) {
      part += `${times.size === 0 ? '' : ','}${quote(version.version)}:${render(version)}`
      times.set(version.version, version.seenAt ? undefined : version.publishedAt)
      if (times.size % TURN > 0 && part.length < PART) continue
      yield part
      part = ''
      await setImmediate()
    }
  } finally {
    await rest.return?.()
  }
  yield `${part}},${await renderTail(repository, entry, form, times, base)}`
}

/** Everything except the versions. It is written last because it depends on which versions exist. */
async function renderTail(
  repository: Repository,
  entry: Package,
  form: Form,
  times: VersionTimes,
  base: string,
): Promise<string> {
  const tags = visibleTags(await repository.tags(entry.name), times)
  const isDated = [...times.values()].some(Boolean)
  const time = isDated ? { created: entry.created, modified: entry.modified, ...Object.fromEntries(times) } : undefined
  const document =
    form === 'short'
      ? { modified: entry.modified, 'dist-tags': tags, time }
      : {
          _rev: revisionOf(entry.last),
          'dist-tags': tags,
          time,
          ...(await packageFields(repository, entry, form, own(tags, 'latest'), base)),
        }
  return JSON.stringify(document).slice(1)
}

async function packageFields(
  repository: Repository,
  entry: Package,
  form: Form,
  latest: string | undefined,
  base: string,
): Promise<object> {
  const { maintainers, users, readme, readmeFilename, ofUpstream } = readNotes(entry)
  const likes = users.length === 0 ? {} : { users: Object.fromEntries(users.map((user) => [user, true])) }
  if (form === 'write') return { maintainers, ...likes }
  if (ofUpstream) return { ...ofUpstream, ...(readme !== '' && { readme }) }
  const newest = latest === undefined ? undefined : await repository.version(entry.name, latest)
  const shown = newest ? readEntry(entriesAt(base).full(newest.meta)) : {}
  const copied = COPIED.filter((field) => Object.hasOwn(shown, field)).map((field) => [field, shown[field]])
  return { ...Object.fromEntries(copied), maintainers, ...likes, readme, readmeFilename }
}

const COPIED = ['description', 'homepage', 'keywords', 'repository', 'author', 'contributors', 'bugs', 'license']

const FORMS: Record<Form, (base: string) => (version: VersionRecord) => string> = {
  full: (base) => {
    const { full } = entriesAt(base)
    return ({ meta }) => full(meta)
  },
  short: (base) => {
    const { short } = entriesAt(base)
    return ({ meta, package: name, version }) => short(meta, `${name}@${version}`)
  },
  // Clients send the whole document back to change one field, so this form contains only what they read.
  write: (base) => {
    const { full } = entriesAt(base)
    return ({ meta }) => writableEntry(full(meta))
  },
}

function writableEntry(entry: string): string {
  const { name, version, deprecated, dist } = readEntry(entry)
  const { tarball, shasum, integrity } = isObject(dist) ? dist : {}
  return JSON.stringify({ name, version, deprecated, dist: { tarball, shasum, integrity } })
}

async function nextVersion(versions: AsyncIterator<VersionRecord>): Promise<VersionRecord | undefined> {
  const next = await versions.next()
  return next.done ? undefined : next.value
}

function quote(text: string): string {
  return JSON.stringify(text)
}
