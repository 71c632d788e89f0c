/**
 * An SBOM that somebody has attached to a version is one more file of that version. It is therefore replicated, backed up,
 * promoted and removed with it, and rights on the package cover it. It is no part of what the ecosystem's clients install.
 */

export type SbomKind = 'cyclonedx' | 'spdx'

const ATTACHMENT = /\.sbom\/([0-9a-f]{32})\.(cdx|spdx)\.json$/

/** `beside`: the path of the version's first file. `digest`: the SHA-256 of the document. */
export function attachmentPath(beside: string, digest: string, kind: SbomKind): string {
  return `${beside}.sbom/${digest.slice(0, 32)}.${kind === 'spdx' ? 'spdx' : 'cdx'}.json`
}

/** undefined: the file is no attachment. */
export function attachedKind({ path }: { path: string }): SbomKind | undefined {
  const ending = ATTACHMENT.exec(path)?.[2]
  return ending === undefined ? undefined : ending === 'spdx' ? 'spdx' : 'cyclonedx'
}

export function isAttachment(file: { path: string }): boolean {
  return ATTACHMENT.test(file.path)
}
