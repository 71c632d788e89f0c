/**
 * The record (`meta`) of a version: its packages and sources, with the text that the index has about each, and the places that list it.
 *
 *     {"artifacts":{"hello_2.10-3_amd64.deb":{"text":"Package: hello\n…","places":["stable/main"]}}}
 */
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { Manifest, VersionRecord } from '../../protocol/contract/records/packages.js'
import { fieldsIn } from '../text/facts.js'
import { isObject, parseJson } from '../text/json.js'
import type { Place } from './place.js'

/** A binary package, or a source package, which is represented by its .dsc file. */
export interface Artifact {
  /** Fields for the index. Ends with a line break. */
  text: string
  places: Place[]
}

/** Artifacts by the names of their files. */
export type DebianEntry = Record<string, Artifact>

export function readEntry(meta: string): DebianEntry {
  const stored = meta === '' ? undefined : parseJson(meta, 'A stored entry')
  const entry: DebianEntry = {}
  if (!isObject(stored) || !isObject(stored.artifacts)) return entry
  for (const [file, one] of Object.entries(stored.artifacts))
    if (isObject(one) && typeof one.text === 'string' && Array.isArray(one.places))
      entry[file] = { text: one.text, places: one.places.filter((place) => typeof place === 'string') }
  return entry
}

/** `before`: an existing record, whose other fields are kept, such as properties. */
export function writeEntry(artifacts: DebianEntry, before = ''): string {
  return JSON.stringify({ ...fieldsIn(before), artifacts })
}

/** The artifacts of a version whose files are here. */
export function* listArtifacts({
  files,
  meta,
}: VersionRecord): Generator<{ file: RecordedFile } & Artifact, void, undefined> {
  const entry = readEntry(meta)
  for (const file of files) {
    const artifact = entry[file.path.slice(file.path.lastIndexOf('/') + 1)]
    if (artifact && 'digest' in file) yield { file, ...artifact }
  }
}

/** The lists that have a version, such as 'stable/main amd64'. */
export function places({ meta }: Manifest): string[] {
  return Object.entries(readEntry(meta)).flatMap(([file, artifact]) => {
    const architecture = file.endsWith('.dsc') ? 'source' : file.slice(file.lastIndexOf('_') + 1, file.lastIndexOf('.'))
    return artifact.places.map((place) => `${place} ${architecture}`)
  })
}
