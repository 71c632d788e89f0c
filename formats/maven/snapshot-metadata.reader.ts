/** Reads the maven-metadata.xml that an upstream has for a snapshot version, behind the door (protocol/runtime/reading). */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { child, childrenNamed, childText, parseXml } from '../text/xml.js'

export interface SnapshotFile {
  classifier: string
  extension: string
  /** The version in the file's name. */
  value: string
  /** yyyyMMddHHmmss in UTC. */
  updated: string
}

export interface SnapshotMetadata {
  timestamp: string | undefined
  buildNumber: string | undefined
  /** When the newest build was made, as yyyyMMddHHmmss in UTC. Empty if the document does not say. */
  updated: string
  files: SnapshotFile[]
}

const WHAT = "The upstream's metadata of a snapshot"
const LIMITS = { elements: 50_000, depth: 20 }

export const readSnapshotMetadata = reader({
  module: new URL('./snapshot-metadata.reader.js', import.meta.url),
  what: WHAT,
  mostBytes: 4 * 1024 * 1024,
  inPlaceBytes: 128 * 1024,
  read(bytes: Buffer, _: undefined): SnapshotMetadata {
    const versioning = child(parseXml(bytes, LIMITS, WHAT), 'versioning')
    if (!versioning) throw new RegistryError('upstream', `${WHAT} names no build`)
    const snapshot = child(versioning, 'snapshot')
    const timestamp = childText(snapshot, 'timestamp')
    const updated = timestamp?.replace('.', '') ?? childText(versioning, 'lastUpdated') ?? ''
    const files = childrenNamed(child(versioning, 'snapshotVersions'), 'snapshotVersion').map((row) => ({
      classifier: childText(row, 'classifier') ?? '',
      extension: childText(row, 'extension') ?? '',
      value: childText(row, 'value') ?? '',
      updated: childText(row, 'updated') ?? updated,
    }))
    const buildNumber = childText(snapshot, 'buildNumber')
    return { timestamp, buildNumber, updated, files: files.filter(({ value }) => value !== '') }
  },
})
