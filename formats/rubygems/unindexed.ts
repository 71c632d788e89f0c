/**
 * Upstreams without a compact index, as members of a virtual repository. Bundler reads only the compact index where there is one, so their
 * part of it is made from their lists and specifications in Ruby's own format. A remote repository needs none of this, since Bundler
 * turns to those files by itself there.
 */
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { lru } from '../../protocol/runtime/lru.js'
import { lineOf } from './entry.js'
import { NAMES, PRERELEASES, SPECS, VERSIONS } from './lists.js'
import { readPackedNeeds, readPackedSpecs } from './marshalled.reader.js'
import { parseVersionKey, specPath } from './name.js'

type GemVersions = ReadonlyMap<string, readonly string[]>

const READING = { client: 'upstreams' }
const AT_ONCE = 16
/** The lists that were read, by their digests. */
const known = lru<Promise<GemVersions>>(20)

/** The versions of a gem; none if the member is local or has a compact index. */
export async function unindexedVersions(member: Repository, name: string): Promise<string[]> {
  return (await listsOf(member)).flatMap((list) => list.get(name) ?? [])
}

/** The member's part of `versions` or `names`; undefined: it has none to add. */
export async function unindexedList(member: Repository, path: string): Promise<Buffer | undefined> {
  const lists = await listsOf(member)
  // This is never the checksum of the gem's page, so Bundler asks each time whether the page has changed.
  const rest = (versions: readonly string[]) => ` ${versions.join()} ${'0'.repeat(32)}`
  const lines = lists.flatMap((list) => [...list].map(([name, all]) => `${name}${path === NAMES ? '' : rest(all)}\n`))
  return lines.length === 0 ? undefined : Buffer.from(`---\n${lines.join('')}`)
}

/** The lines of a gem's page. A version that is withheld, or whose specification cannot be read, is left out; `onRefusal` learns why. */
export async function unindexedLines(
  member: Repository,
  name: string,
  onRefusal: (refusal: RegistryError) => void,
): Promise<string[]> {
  const lineAbout = async (key: string) => {
    const gem = { name, ...parseVersionKey(key) }
    const file = await member.file(specPath(gem))
    if (!file) return []
    const needs = await readPackedNeeds((await member.open(file)).read(), undefined, READING).catch(unlessUnreadable)
    return needs ? [lineOf({ ...gem, ...needs })] : []
  }
  const refused = (error: unknown) => {
    if (!(error instanceof RegistryError && error.kind === 'forbidden')) throw error
    onRefusal(error)
    return []
  }
  const [keys, lines]: [string[], string[]] = [await unindexedVersions(member, name), []]
  while (keys.length > 0)
    lines.push(...(await Promise.all(keys.splice(0, AT_ONCE).map((key) => lineAbout(key).catch(refused)))).flat())
  return lines
}

async function listsOf(member: Repository): Promise<GemVersions[]> {
  if (member.record.type !== 'remote' || (await mayHaveIndex(member))) return []
  const files = await Promise.all([SPECS, PRERELEASES].map((path) => member.file(path)))
  return Promise.all(files.flatMap((file) => (file ? [gemsIn(member, file)] : [])))
}

/** An upstream with a compact index has answered for the gem itself, so a failure of its long list must not stop the request. */
async function mayHaveIndex(member: Repository): Promise<boolean> {
  try {
    return (await member.fileOrArrival(VERSIONS)) !== undefined
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    return true
  }
}

function gemsIn(member: Repository, file: FileRecord): Promise<GemVersions> {
  const read = async () =>
    (await readPackedSpecs((await member.open(file)).read(), undefined, READING).catch(unlessUnreadable)) ?? new Map()
  const reading = known.get(file.digest) ?? read()
  known.set(file.digest, reading)
  reading.catch(() => known.delete(file.digest))
  return reading
}

function unlessUnreadable(error: unknown): undefined {
  if (!(error instanceof RegistryError && (error.kind === 'upstream' || error.kind === 'too_large'))) throw error
}
