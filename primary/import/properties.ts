/** Carries properties over to Cairn's rules for them, and writes them into the entries of versions. */
import {
  type Properties,
  propertyName,
  readProperties,
  writeProperties,
} from '../../protocol/contract/records/properties.js'
import type { ImportSupport } from '../../protocol/format/imported-file.js'
import type { SourceItem } from './source.js'

/** Marks a version that a publish by a client would have been refused for, with a line for each file: its name and the reasons. */
export const WAIVED = 'import.waived'

const MOST = 90
const VALUE_CHARACTERS = 4096

/** Deprecations, yanks and tags become properties in formats that have no such thing. */
export function propertiesOf(item: SourceItem | undefined, support: ImportSupport): Properties {
  const { properties = {}, deprecated, yanked, tags = [] } = item ?? {}
  const all = [
    ...(deprecated === undefined || support.deprecate ? [] : [['deprecated', deprecated]]),
    ...(yanked === undefined || support.yank ? [] : [['yanked', yanked]]),
    ...(tags.length === 0 || support.checkTag ? [] : [['tags', tags.join(',')]]),
    ...Object.entries(properties),
  ]
  const entries = all
    .slice(0, MOST)
    .map(([name = '', value = '']) => [propertyName(name), value.slice(0, VALUE_CHARACTERS)])
  return Object.fromEntries(entries)
}

/** What the report has to say about the item's properties. */
export function propertiesLost({ properties = {} }: SourceItem): string[] {
  const values = Object.values(properties)
  const isCut = values.length > MOST || values.some((value) => value.length > VALUE_CHARACTERS)
  return isCut ? [`Only ${MOST} properties of up to ${VALUE_CHARACTERS} characters came along`] : []
}

/** Returns the same text if nothing changes. null removes a property. */
export function withProperties(meta: string, changes: Readonly<Record<string, string | null>>): string {
  const present = new Map(Object.entries(readProperties(meta)))
  const isSame = Object.entries(changes).every(([name, value]) => (present.get(name) ?? null) === value)
  return isSame ? meta : writeProperties(meta, changes)
}

/** The value of the mark after another file got one. */
export function waivedAfter(meta: string, file: string, reasons: Iterable<string>): string {
  const others = waivedLines(meta).filter((line) => !line.startsWith(`${file}: `))
  return [`${file}: ${[...reasons].join('; ').replace(/\s+/g, ' ')}`, ...others].join('\n').slice(0, VALUE_CHARACTERS)
}

/** The reasons that a file was marked with. */
export function waivedFor(meta: string, file: string): string[] {
  return waivedLines(meta).flatMap((line) => (line.startsWith(`${file}: `) ? line.slice(file.length + 2) : []))
}

function waivedLines(meta: string): string[] {
  return readProperties(meta)[WAIVED]?.split('\n') ?? []
}
