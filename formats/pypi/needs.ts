/**
 * The requirements in the core metadata of a version's stored distributions. A wheel always tells them, and each wheel may have other ones.
 * A source archive may compute them when it is built, and its PKG-INFO rules that out only from version 2.2 of the metadata on (PEP 643).
 */

import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type {
  DeclaredDependencies,
  DependencyGap,
  DependencyReader,
  DependencySource,
} from '../../protocol/format/dependencies.js'
import type { VersionDependency } from '../../protocol/format/facts.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import { readCoreMetadata } from './core-metadata.reader.js'
import { facts, factsOfMetadata } from './facts.js'
import { parseFilename } from './filename.js'
import { type CoreMetadata, first } from './metadata.js'
import { isDistribution } from './name.js'
import { SourceInspection } from './sdist.js'
import { readZipMetadata } from './wheel.js'

const MOST_WHEELS = 200
/** The directory of one wheel can take 70 MiB of memory, so only a few versions are read at a time. */
const archives = new ParallelQueue(4)

export const readDependencies: DependencyReader = async (source) => {
  const { record, files } = source
  const stored = await files()
  const wheels = wheelsAmong(stored)
  const isInEntry = record && facts(record).dependencies !== undefined
  const distributions = stored.filter(({ path }) => isDistribution(path) && !path.endsWith('.metadata'))
  if (isInEntry && distributions.length <= 1) return undefined
  const archive = stored.find(({ path }) => path.endsWith('.metadata')) ?? distributions[0]
  return archives.run(() => requirementsIn(source, wheels, archive))
}

/** `archive` is read only if there are no wheels. */
async function requirementsIn(
  source: DependencySource,
  wheels: readonly RecordedFile[],
  archive: RecordedFile | undefined,
): Promise<DeclaredDependencies> {
  const dependencies = new Map<string, VersionDependency>()
  const gaps: DependencyGap[] =
    wheels.length > MOST_WHEELS ? [{ reason: `it has more than ${MOST_WHEELS} wheels` }] : []
  for (const file of wheels.length === 0 && archive ? [archive] : wheels.slice(0, MOST_WHEELS)) {
    const metadata = await readCoreMetadata(await metadataIn(source, file), undefined, source.reading)
    for (const one of factsOfMetadata(metadata).dependencies ?? []) dependencies.set(JSON.stringify(one), one)
    if (wheels.length === 0 && !isStatic(metadata))
      gaps.push({ reason: 'its source archive tells them only when it is built' })
  }
  return { dependencies: [...dependencies.values()], gaps }
}

/** One file for each wheel: its metadata file if that is stored, since it is much smaller. */
function wheelsAmong(stored: readonly RecordedFile[]): RecordedFile[] {
  const paths = new Set(stored.map(({ path }) => path))
  return stored.filter(
    ({ path }) => path.endsWith('.whl.metadata') || (path.endsWith('.whl') && !paths.has(`${path}.metadata`)),
  )
}

async function metadataIn(
  { repository, reading: { signal } }: DependencySource,
  file: RecordedFile,
): Promise<Uint8Array | AsyncIterable<Uint8Array>> {
  const bytes = await repository.open(file)
  if (file.path.endsWith('.metadata')) return bytes.read(undefined, signal)
  const distribution = parseFilename(file.path.slice(file.path.lastIndexOf('/') + 1))
  if (distribution.archive === 'zip') return readZipMetadata(bytes, distribution, { signal })
  const inspection = new SourceInspection()
  for await (const _ of inspection.watch(bytes.read(undefined, signal), distribution.archive)) signal.throwIfAborted()
  return inspection.packageInfo()
}

/** A field that is dynamic, but has values, is taken at its word. */
function isStatic(metadata: CoreMetadata): boolean {
  if (metadata.fields.has('requires-dist')) return true
  const isDynamic = metadata.fields.get('dynamic')?.some((field) => field.toLowerCase() === 'requires-dist')
  return !isDynamic && !/^(?:1\.|2\.[01]$)/.test(first(metadata, 'metadata-version') ?? '1.0')
}
