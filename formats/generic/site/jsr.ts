/** Deno's registry JSR: `@SCOPE/NAME/meta.json` lists the versions, and `VERSION_meta.json` has the checksum of each file in `VERSION/`. */
import { isObject } from '../../text/json.js'
import { editedJson } from './edited-json.js'
import type { IndexFilter, SitePreset } from './preset.js'

const VERSIONS = /^@[^/]+\/[^/]+\/meta\.json$/
const IN_VERSION = /^@[^/]+\/[^/]+\/([^/]+)\/(.+)$/

export const jsr: SitePreset = {
  kinds: [[VERSIONS, 'index']],
  checksums: (path) => {
    const [, version, name] = IN_VERSION.exec(path) ?? []
    if (name === undefined) return []
    return [{ document: `${'../'.repeat(name.split('/').length)}${version}_meta.json`, name, parse: sumsIn }]
  },
  companions: [],
  filter: (path) => (VERSIONS.test(path) ? filterVersions : undefined),
}

function sumsIn(text: string): Record<string, string> {
  const sums = editedJson(text, (document) => {
    const files = isObject(document) && isObject(document.manifest) ? Object.entries(document.manifest) : []
    const hexOf = (file: unknown) => (isObject(file) ? /^sha256-([0-9a-f]{64})$/.exec(String(file.checksum))?.[1] : '')
    return Object.fromEntries(files.map(([path, file]) => [path.slice(1), hexOf(file) || undefined]))
  })
  return JSON.parse(sums ?? '{}')
}

const filterVersions: IndexFilter = (text, isAllowed) =>
  editedJson(text, (document) => {
    if (!isObject(document) || !isObject(document.versions)) return undefined
    const allowed = Object.entries(document.versions).filter(([version, entry]) => {
      const createdAt = isObject(entry) && typeof entry.createdAt === 'string' ? entry.createdAt : undefined
      return isAllowed([`${version}/`, `${version}_meta.json`], createdAt)
    })
    const versions = Object.fromEntries(allowed)
    const isLatestWithheld = String(document.latest) in document.versions && !(String(document.latest) in versions)
    // Deno chooses among `versions` by itself.
    return { ...document, versions, ...(isLatestWithheld && { latest: null }) }
  })
