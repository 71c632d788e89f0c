/**
 * The times at which an upstream got files that its sections date only by their build. The primary asks for such a time when a rule depends
 * on it, and notes it in an entry of Cairn's own for the file's package. Outlines then date the file as its download is dated.
 */

import type { Step } from '../../../contract/records/changes.js'
import type { VersionRecord } from '../../../contract/records/packages.js'
import type { Outline, OutlinedPackage } from '../../../format/sections.js'
import { sha256 } from '../../../runtime/sha256.js'
import { SerialQueue } from '../../../runtime/turn.js'
import type { Metadata } from '../../../stores/metadata/metadata.js'
import { latest } from '../dates.js'

/** ISO 8601 by path, the last one noted at the end; '': the upstream tells no time. */
export type UploadDates = ReadonlyMap<string, string>

interface NotedDates {
  /** The stamp of the outline of recorded packages from which they were read. */
  stamp: string
  digest: string
  packages: ReadonlyMap<string, { stamp: string | undefined; dates: UploadDates }>
}

const MOST_OF_PACKAGE = 500

export async function readUploadDates(
  metadata: Pick<Metadata, 'package'>,
  scope: string,
  name: string,
): Promise<UploadDates> {
  // Only uploadDateSteps writes this entry.
  return new Map(JSON.parse((await metadata.package(scope, entryOf(name)))?.meta || '[]') as [string, string][])
}

/** The second step moves the stamp of the package, by which readers notice the first. */
export function uploadDateSteps(name: string, dates: Iterable<readonly [string, string]>): Step[] {
  return [
    { kind: 'amend', package: entryOf(name), version: null, meta: JSON.stringify([...dates].slice(-MOST_OF_PACKAGE)) },
    { kind: 'amend', package: name, version: null, meta: '' },
  ]
}

/** No package's name ends with a slash, and no section's name begins with one. */
function entryOf(name: string): string {
  return `/dates/${name}/`
}

export class UploadDatesOfRepository {
  readonly #metadata: Pick<Metadata, 'package'>
  readonly #scope: string
  readonly #turn = new SerialQueue()
  #noted: NotedDates = { stamp: '', digest: '', packages: new Map() }

  constructor(metadata: Pick<Metadata, 'package'>, scope: string) {
    this.#metadata = metadata
    this.#scope = scope
  }

  /** `recorded`: the outline of the packages that have records. */
  async applyTo(offered: Outline, recorded: Outline): Promise<Outline> {
    const isCurrent = this.#noted.stamp === recorded.stamp
    const { digest, packages } = isCurrent ? this.#noted : await this.#turn.run(() => this.#read(recorded))
    if (digest === '') return offered
    return {
      ...offered,
      stamp: `${offered.stamp}+${digest}`,
      package: (name) => {
        const [found, dates] = [offered.package(name), packages.get(name)?.dates]
        return found && dates?.size ? datedPackage(found, dates) : found
      },
    }
  }

  async #read(recorded: Outline): Promise<NotedDates> {
    const packages = new Map<string, { stamp: string | undefined; dates: UploadDates }>()
    let text = ''
    for (const name of recorded.names()) {
      const [stamp, known] = [recorded.package(name)?.stamp, this.#noted.packages.get(name)]
      const dates =
        known && known.stamp === stamp ? known.dates : await readUploadDates(this.#metadata, this.#scope, name)
      packages.set(name, { stamp, dates })
      if (dates.size > 0) text += `${name} ${stamp}\n`
    }
    this.#noted = { stamp: recorded.stamp, digest: text && sha256(text), packages }
    return this.#noted
  }
}

function datedPackage({ stamp, offer, versions }: OutlinedPackage, dates: UploadDates): OutlinedPackage {
  const newestMs = Date.parse([...dates.values()].reduce(latest)) || 0
  const dated = (version: VersionRecord): VersionRecord => ({
    ...version,
    files: version.files.map((file) => {
      const uploadedAt = dates.get(file.path)
      return uploadedAt && 'offered' in file ? { ...file, publishedAt: latest(uploadedAt, file.publishedAt) } : file
    }),
  })
  return {
    stamp: `${stamp}+${sha256([...dates].join())}`,
    ...(offer && { offer: { digest: offer.digest, newestMs: Math.max(offer.newestMs, newestMs) } }),
    datedPaths: dates,
    versions: async () => (await versions()).map(dated),
  }
}
