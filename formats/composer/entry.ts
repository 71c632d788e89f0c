/**
 * The entry of a version: what Composer needs of its composer.json, and a `dist` without an address. Only known fields are kept, because
 * others (`source`, `notification-url`, `dist.mirrors`) lead clients to other servers.
 */
import { isObject, type JsonObject, stringIn } from '../text/json.js'
import { unmarkedJson } from './json-marks.js'
import { ARCHIVE_TYPES, type ComposerDist, FILE_NAME, SINGLE_FILE_TYPES } from './path.js'

const FIELDS = `description keywords homepage license authors type support funding abandoned default-branch time
  require require-dev conflict replace provide suggest
  autoload autoload-dev include-path target-dir bin extra scripts archive php-ext`.split(/\s+/)

/** Entries of earlier versions of Cairn have neither flag. Both lie in `dist`, of which those versions pass on only what they know. */
export interface ListedDist extends ComposerDist {
  /** The archives of the branch's other commits can be fetched, too. */
  takesCommits?: boolean
  /** The branch was uploaded, or its upstream names a `source`. Its entry gets one, which makes Composer keep a locked commit. */
  hasSource?: boolean
}

/** `version`: as its publisher wrote it. `name`: an upstream's spelling with capitals, after which Composer names the package's folder. */
export function writeEntry(
  fields: JsonObject,
  version: string,
  dist: Partial<ListedDist> | undefined,
  name?: string,
): string {
  return unmarkedJson({
    name,
    version,
    ...Object.fromEntries(FIELDS.map((key) => [key, fields[key] ?? undefined])),
    dist,
  })
}

/** Reads an entry of a repository or a lock file. undefined: it names no archive that Cairn can serve. */
export function distOf({ dist }: JsonObject): ComposerDist | undefined {
  const type = stringIn(isObject(dist) && dist.type).toLowerCase()
  if (!isObject(dist)) return undefined
  const shasum = stringIn(dist.shasum).toLowerCase()
  const found = { type, reference: stringIn(dist.reference), shasum: /^[0-9a-f]{40}$/.test(shasum) ? shasum : '' }
  if (!SINGLE_FILE_TYPES.includes(type)) return ARCHIVE_TYPES.includes(type) ? found : undefined
  const [path = ''] = stringIn(dist.url ?? dist.fileName).split(/[?#]/, 1)
  const fileName = path.slice(path.lastIndexOf('/') + 1)
  return FILE_NAME.test(fileName) ? { ...found, fileName } : undefined
}

/** Reads the advisories about one package. PHP writes a list with gaps as an object. undefined: the value is something else. */
export function advisoriesIn(listed: unknown): JsonObject[] | undefined {
  const entries = isObject(listed) ? Object.values(listed) : listed
  return Array.isArray(entries) && entries.every(isAdvisory) ? entries : undefined
}

function isAdvisory(value: unknown): value is JsonObject {
  return isObject(value) && typeof value.advisoryId === 'string' && typeof value.affectedVersions === 'string'
}
