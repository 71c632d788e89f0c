/**
 * The requirements in the core metadata of a stored distribution. A wheel always tells them. A source archive may compute them when it is
 * built, and its PKG-INFO rules that out only from version 2.2 of the metadata on (PEP 643).
 */
import type { DependencyReader, DependencySource } from '../../protocol/format/dependencies.js'
import type { RecordedFile } from '../../protocol/records/files.js'
import { readCoreMetadata } from './core-metadata.reader.js'
import { facts, factsOfMetadata } from './facts.js'
import { parseFilename } from './filename.js'
import { type CoreMetadata, first } from './metadata.js'
import { isDistribution } from './name.js'
import { SourceInspection } from './sdist.js'
import { readZipMetadata } from './wheel.js'

export const readDependencies: DependencyReader = async (source) => {
  const { record, files, reading } = source
  if (record && facts(record).dependencies) return undefined
  const stored = await files()
  const ending = (text: string) => stored.find(({ path }) => path.endsWith(text))
  const file =
    ending('.whl.metadata') ?? ending('.whl') ?? ending('.metadata') ?? stored.find(({ path }) => isDistribution(path))
  if (!file) return { dependencies: [] }
  const metadata = await readCoreMetadata(await metadataIn(source, file), undefined, reading)
  const { dependencies = [] } = factsOfMetadata(metadata)
  const isTold = /\.whl(?:\.metadata)?$/.test(file.path) || isStatic(metadata)
  return { dependencies, gaps: isTold ? [] : [{ reason: 'its source archive tells them only when it is built' }] }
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
