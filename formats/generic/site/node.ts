/** Node's releases: a folder for each version with its SHASUMS256.txt, and the list of all versions as index.json and index.tab. */
import { isObject } from '../../text/json.js'
import { editedJson } from './edited-json.js'
import { fileNameOf, type IndexFilter, probeOf, type SitePreset } from './preset.js'

const IN_RELEASE = /(?:^|\/)(?:v\d[^/]{0,80}|latest[^/]{0,40})\/(.{1,300})$/
const IN_LATEST = /(?<=^|\/)latest[^/]{0,40}\/(?=node-(v\d{1,4}\.\d{1,4}\.\d{1,4})[.-][^/]{1,80}$)/

export const node: SitePreset = {
  kinds: [
    [/(?:^|\/)index\.(?:json|tab)$/, 'pointer'],
    // Builds for further platforms join a release hours later.
    [/(?:^|\/)SHASUMS\d{0,3}\.txt$/, 'index'],
    [/(?:^|\/)(?:latest[^/]{0,40}\/|node-latest\.)/, 'moving'],
  ],
  checksums: (path) => {
    const [, name] = IN_RELEASE.exec(path) ?? []
    if (name === undefined || name.startsWith('SHASUMS')) return []
    return [{ document: `${'../'.repeat(name.split('/').length - 1)}SHASUMS256.txt`, name }]
  },
  companions: ['.asc', '.sig'],
  filter: (path) => ({ 'index.json': filterJson, 'index.tab': filterTable })[fileNameOf(path)],
  lastingPath: (path) => (IN_LATEST.test(path) ? path.replace(IN_LATEST, '$1/') : undefined),
  layout: /(?<=\/)v\d[^/]{0,80}\/node-[^/]+$/,
  probe: probeOf('index.tab', /^version\tdate\t/),
}

const filterJson: IndexFilter = (text, isAllowed) =>
  editedJson(text, (rows) =>
    Array.isArray(rows)
      ? rows.filter((row) => !isObject(row) || isAllowed([`${row.version}/`], endOfDay(row.date)))
      : undefined,
  )

const filterTable: IndexFilter = (text, isAllowed) =>
  text
    .split('\n')
    .filter((row) => {
      const [version = '', date] = row.split('\t', 2)
      return !/^v\d/.test(version) || isAllowed([`${version}/`], endOfDay(date))
    })
    .join('\n')

/** The index has only the day of a release, and its files may be from any hour of that day. */
function endOfDay(day: unknown): string | undefined {
  return typeof day === 'string' && /^\d{4}-\d\d-\d\d$/.test(day) ? `${day}T23:59:59.999Z` : undefined
}
