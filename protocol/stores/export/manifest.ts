/**
 * The manifest of an export: one JSON object on each line. The head comes first, then the versions of each package and the package itself.
 * The last line signs all bytes before it with the key of the log. The manifest has the SHA-256 of every file, so it vouches for them, too.
 */
import { z } from 'zod'

export const MANIFEST_NAME = 'cairn-export.jsonl'
/** A file lies here under its SHA-256 if the file system has no room for its name, as for both `a` and `a/b`. */
export const BY_DIGEST = '.cairn/sha256'
export const PATCHES = '.cairn/patches'
/** The manifest and partial files lie here until the export is complete. */
export const UNFINISHED = '.cairn/unfinished'
export const SIGNATURE_CONTEXT = 'cairn export\n'
/** The body of a request has room for this many fingerprints of this length (crossed-files.ts). */
export const [MOST_CROSSED, FINGERPRINT_LENGTH] = [50_000, 16]

const text = z.string().regex(/^[^\0]*$/)
const time = z.iso.datetime({ offset: true })
const count = z.int().nonnegative()
const sha256 = z.string().regex(/^[0-9a-f]{64}$/)
const key = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._-]*$/)
const path = text.refine(isPlainPath, 'must be a relative path without "." or ".."')

const repositoryShape = z.object({
  key,
  name: text,
  description: text,
  format: text,
  repo_type: z.enum(['local', 'remote', 'virtual']),
  is_public: z.boolean(),
  allow_redeploy: z.boolean(),
  settings: z.record(text, z.union([text, z.number()])).optional(),
  upstream_url: text.nullable(),
  members: z.array(key),
  publish_to: key.optional(),
  merge_remote_members: z.boolean().optional(),
  created_at: time,
})

export const deltasShape = z.object({ crossed: z.array(z.string().length(FINGERPRINT_LENGTH)).max(MOST_CROSSED) })

const headShape = z.object({
  kind: z.literal('export'),
  /** An export with `deltas` has layout 2, which a Cairn that cannot apply patches refuses. */
  layout: z.literal([1, 2]),
  fleet: text,
  at: time,
  /** The export has the changes of the log up to this place. */
  epoch: count,
  number: count,
  /** Where an increment begins. `number` is that of an earlier export; a moment has none. */
  since: z.object({ at: time, number: count.optional() }).optional(),
  /** Globs for the names of packages. Empty: all. */
  packages: z.array(text),
  repositories: z.array(repositoryShape),
  deltas: deltasShape.optional(),
})

/** `part_of`: the package that people know, if this one only holds its layers or revisions. */
const ofPackage = { repository: key, package: text.min(1), part_of: text.optional() }

const fileShape = z.object({
  /** In the repository. */
  path,
  /** In the repository's folder, if that is another path. */
  place: path.optional(),
  size: count,
  sha256,
  /** The further hashes that the format keeps. */
  hashes: z.partialRecord(z.enum(['md5', 'sha1', 'sha512']), z.string().regex(/^[0-9a-f]{32,128}$/)),
  /** When the file joined its version, if that was after `published_at`. */
  added_at: time.optional(),
  /**
   * A file of the same repository that has crossed before this one. If it has the same digest, the folder has nothing for this file.
   * Otherwise the folder has either a patch or the whole file.
   */
  base: z.object({ path, size: count, sha256 }).optional(),
})

const versionShape = z.object({
  kind: z.literal('version'),
  ...ofPackage,
  version: text,
  published_at: time,
  files: z.array(fileShape),
  /** These three repeat parts of `entry` for readers who do not know the format. */
  deprecated: z.string().optional(),
  withdrawn: z.string().optional(),
  properties: z.record(z.string(), z.string()).optional(),
  /** `Manifest.meta`. */
  entry: text,
})

/** Only in increments. `sha256` is that of the version's first file, if it had any. */
const removedShape = z.object({ kind: z.literal('removed'), ...ofPackage, version: text, sha256: sha256.optional() })

const packageShape = z.object({
  kind: z.literal('package'),
  ...ofPackage,
  /** null: an increment removes the tag. */
  tags: z.record(text, text.nullable()),
  /** `Package.meta`. */
  notes: text,
})

/** An index or a checksum that tools expect beside the files. It is not imported. */
const documentShape = z.object({ kind: z.literal('document'), repository: key, place: path, text: z.string() })

const signatureShape = z.object({
  kind: z.literal('signature'),
  /** Versions that rules or reviews kept out of the export. */
  withheld: count,
  /** The signing key, as GET /api/v1/log shows it. It is for people to compare, and is never believed. */
  key: text,
  /** How earlier keys of the log named their successors (log/keys.ts). */
  successions: z.array(text).max(1000),
  /** Signed JSON with the `sha256` of all lines before this one. */
  text,
  signature: text,
})

export const lineShape = z.discriminatedUnion('kind', [
  headShape,
  versionShape,
  removedShape,
  packageShape,
  documentShape,
  signatureShape,
])

export type ExportLine = z.infer<typeof lineShape>
export type ExportHead = z.infer<typeof headShape>
export type ExportedRepository = z.infer<typeof repositoryShape>
export type ExportedFile = z.infer<typeof fileShape>
export type PlacedFile = Pick<ExportedFile, 'path' | 'place' | 'sha256'>
export type ExportedVersion = z.infer<typeof versionShape>
/** A line that changes a repository. */
export type ExportedRecord = ExportedVersion | z.infer<typeof removedShape> | z.infer<typeof packageShape>
export type ExportSignature = z.infer<typeof signatureShape>

export function isPlainPath(path: string): boolean {
  return path.split('/').every((segment) => !['', '.', '..'].includes(segment))
}

/** Where the patch between two digests lies. Patches are not signed: the digest of the result vouches for them. */
export function patchPlace(base: string, sha256: string): string {
  return `${PATCHES}/${base}-${sha256}`
}

/** Where a file may lie in the folder of an export. The usual place comes first. Windows reads a backslash as a slash. */
export function placesOf(repository: string, { path, place = path, sha256 }: PlacedFile): string[] {
  return [...(place.includes('\\') ? [] : [`${repository}/${place}`]), `${BY_DIGEST}/${sha256}`]
}
