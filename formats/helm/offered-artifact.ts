/**
 * The OCI artifact of a chart that a classic upstream offers. Nothing of it is stored: its manifest and its configuration follow from the
 * upstream's entry and from the records of the archive and the provenance file, so every machine makes the same bytes. The files are found
 * under their classic paths, where rules and rights apply to them.
 */
import type { Digest } from '../../protocol/contract/records/files.js'
import type { FileRecord, VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { lru } from '../../protocol/runtime/lru.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { configOf, manifestOf } from './artifact.js'
import { chartIn } from './entry.js'
import type { ChartMetadata } from './metadata.js'
import { archivePath, provenancePath } from './name.js'

/** `digest`: as in a manifest, with its algorithm. */
export type ArtifactPart = { digest: string } & (
  | { kind: 'manifest' | 'config'; bytes: Buffer }
  | { kind: 'layer'; file: FileRecord }
)

const PAGE = 1000
/** The versions of the artifacts that were made recently, by the chart's name and the digest of a part. */
const recent = lru<string>(10_000)

/** The chart that the version offers an archive of. */
export function offeredChart({ meta, files }: VersionRecord): ChartMetadata | undefined {
  return files.some((file) => 'offered' in file) ? chartIn(meta) : undefined
}

/** The current manifest comes first. This fetches the archive, whose size no index tells. Empty if the upstream has no such chart. */
export async function offeredParts(repository: Repository, name: string, version: string): Promise<ArtifactPart[]> {
  const offered = await repository.version(name, version)
  const chart = offered && offeredChart(offered)
  const archive = chart && (await repository.file(archivePath(chart)))
  if (!chart || !archive) return []
  const parts = partsOf(chart, archive, await repository.file(provenancePath(chart)).catch(goWithout))
  for (const { digest } of parts) recent.set(`${name}@${digest}`, version)
  return parts
}

/** Clients learn digests only from manifests, so only charts whose archives have been fetched come into question. */
export async function offeredPart(
  repository: Repository,
  name: string,
  digest: string,
): Promise<ArtifactPart | undefined> {
  const partOf = async (version: string | undefined) =>
    version === undefined ? undefined : (await offeredParts(repository, name, version)).find(has(digest))
  return (await partOf(recent.get(`${name}@${digest}`))) ?? partOf(await versionWith(repository, name, digest))
}

async function versionWith(repository: Repository, name: string, digest: string): Promise<string | undefined> {
  const held = new Map<string, FileRecord>()
  for (let after: string | undefined = ''; after !== undefined;) {
    const page: FileRecord[] = await repository.files({ prefix: `${name}/${name}-`, after, limit: PAGE })
    for (const file of page) held.set(file.path, file)
    after = page[PAGE - 1]?.path
  }
  if (held.size === 0) return undefined
  for await (const version of repository.versions(name)) {
    if (pace.isDue) await pace.rest()
    const chart = offeredChart(version)
    const archive = chart && held.get(archivePath(chart))
    if (archive && partsOf(chart, archive, held.get(provenancePath(chart))).some(has(digest))) return version.version
  }
  return undefined
}

/** The manifest from before a chart got its provenance file stays, for clients that have pinned it. */
function partsOf(metadata: ChartMetadata, archive: FileRecord, provenance: FileRecord | undefined): ArtifactPart[] {
  const made = (kind: 'manifest' | 'config', bytes: Buffer) => ({ kind, bytes, digest: `sha256:${sha256(bytes)}` })
  const bytes = configOf(metadata)
  const config = { digest: sha256(bytes) as Digest, size: bytes.length }
  // The date is left out, because `helm repo index` writes a new one each time.
  const manifest = (provenance?: FileRecord) =>
    made('manifest', manifestOf({ metadata, packedAt: '' }, { config, archive, provenance }))
  const layer = (file: FileRecord) => ({ kind: 'layer', file, digest: `sha256:${file.digest}` }) as const
  const signed = provenance ? [manifest(provenance), layer(provenance)] : []
  return [...signed, manifest(), made('config', bytes), layer(archive)]
}

function has(digest: string): (part: ArtifactPart) => boolean {
  return (part) => part.digest === digest
}

/** Most charts have no provenance file, and nobody can tell while the upstream is away. `helm pull --verify` then fails. */
function goWithout(error: unknown): undefined {
  if (!(error instanceof RegistryError)) throw error
}
