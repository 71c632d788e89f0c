/**
 * Inspects a chart's archive while it streams: finds its Chart.yaml as Helm does, in the only folder of the archive. Any violation aborts the
 * transfer, so that nothing is stored.
 */

import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { ReadingClient } from '../../protocol/runtime/reading/reader.js'
import { type TgzLimits, watchTgz } from '../archive/gunzip.js'
import type { TarFile, TarVisitor } from '../archive/tar.js'
import { readChartYaml } from './chart.reader.js'
import type { ChartMetadata } from './metadata.js'

/** Helm itself refuses charts that unpack to more. */
const LIMITS: TgzLimits = {
  inflate: { bytes: 100 * 1024 * 1024, ratio: 100, ratioFrom: 16 * 1024 * 1024 },
  tar: { entries: 50_000, name: 4096 },
}
const DOCUMENT_BYTES = 512 * 1024
const STORED_CHARTS: ReadingClient = { client: 'stored charts' }
const [CHART, REQUIREMENTS] = ['Chart.yaml', 'requirements.yaml']

export interface ReadChart {
  metadata: ChartMetadata
  /** ISO 8601 without fractions of a second: when Chart.yaml was put into the archive. */
  packedAt: string
}

export class ChartReader {
  readonly #documents = new Map<string, { bytes: Buffer; modified: number }>()
  readonly #seen = new Set<string>()
  readonly #onName: (name: string) => void
  readonly #client: ReadingClient
  #chart: ReadChart | undefined

  /** `onName` is called once the chart's name is known, usually with the first bytes. It may throw, which ends the transfer. */
  constructor(onName: (name: string) => void = () => undefined, client: ReadingClient = STORED_CHARTS) {
    this.#client = client
    this.#onName = onName
  }

  /** Yields the same bytes. The stream only ends normally when the chart is complete and valid. Throws `invalid`. */
  async *watch(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
    const visitor: TarVisitor = {
      file: (file) => this.#wanted(file),
      content: ({ path, modified }, bytes) => void this.#documents.set(nameIn(path), { bytes, modified }),
    }
    let metadata: ChartMetadata | undefined
    for await (const chunk of watchTgz(body, visitor, LIMITS)) {
      metadata ??= await this.#named()
      yield chunk
    }
    metadata ??= await this.#named()
    const document = this.#documents.get(CHART)
    if (!document || !metadata) throw invalid(`has no ${CHART} in its folder`)
    const more = this.#documents.get(REQUIREMENTS)?.bytes
    this.#chart = {
      metadata: more
        ? await readChartYaml(Buffer.concat([document.bytes, more]), document.bytes.length, this.#client)
        : metadata,
      packedAt: new Date(document.modified * 1000).toISOString().replace('.000Z', 'Z'),
    }
  }

  /** Available after `watch` has finished. */
  get chart(): ReadChart {
    if (!this.#chart) throw new Error('the chart was not read to its end')
    return this.#chart
  }

  #wanted({ path, size }: TarFile): number | undefined {
    const name = nameIn(path)
    const lower = name.toLowerCase()
    if (lower !== CHART.toLowerCase() && lower !== REQUIREMENTS) return undefined
    // Which of two files wins, or of two that differ only in case, would depend on the program that unpacks the chart.
    if (this.#seen.has(lower)) throw invalid(`has more than one ${name}`)
    this.#seen.add(lower)
    if (size > DOCUMENT_BYTES) throw invalid(`has a ${name} that is too large: more than ${DOCUMENT_BYTES} bytes`)
    return name === CHART || name === REQUIREMENTS ? size : undefined
  }

  /** Reads Chart.yaml and tells the name. Returns undefined if the file has not arrived yet. */
  async #named(): Promise<ChartMetadata | undefined> {
    const bytes = this.#documents.get(CHART)?.bytes
    const metadata = bytes && (await readChartYaml(bytes, bytes.length, this.#client))
    if (metadata) this.#onName(metadata.name)
    return metadata
  }
}

/** Throws `invalid`. */
export async function readChart(archive: Pick<Bytes, 'read'>): Promise<ReadChart> {
  const reader = new ChartReader()
  for await (const _ of reader.watch(archive.read()));
  return reader.chart
}

/** The path without its first folder. */
function nameIn(path: string): string {
  return path.split('/').slice(1).join('/')
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The chart ${how}`, { code: 'invalid_chart' })
}
