/** The facts in a file of an upstream: in a wheel, in a source distribution, or in the core metadata beside one. */
import type { ArrivedUpstreamFile } from '../../protocol/format/arrived-file.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { readCoreMetadata } from './core-metadata.reader.js'
import { factsOfMetadata } from './facts.js'

export async function factsIn({ path, entry, read }: ArrivedUpstreamFile): Promise<VersionFacts | undefined> {
  if (/\.(?:asc|provenance|attestation)$/.test(path)) return undefined
  const inside = path.endsWith('.whl') ? /^[^/]+\.dist-info\/METADATA$/ : /^[^/]+\/PKG-INFO$/
  const bytes = await (path.endsWith('.metadata') ? read(path) : entry(inside))
  return bytes ? factsOfMetadata(await readCoreMetadata(bytes, undefined, { client: 'upstreams' })) : {}
}
