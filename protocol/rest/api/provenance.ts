/** How the files of a version were built, by REST. */
import type { z } from 'zod'
import type { PackageFile, RecordedFile } from '../../contract/records/files.js'
import type { VersionRecord } from '../../contract/records/packages.js'
import type { CatalogueView } from '../../registry/catalogue/view.js'
import { collect } from '../../runtime/chunks.js'
import { RegistryError } from '../../runtime/errors.js'
import type { provenanceShape } from '../shapes/packages.js'

/** Attestations that are read for one version. */
const MOST = 10
const MAX_BYTES = 4 * 1024 * 1024

export async function provenanceOf(
  { format, repository }: CatalogueView,
  { package: name, version }: VersionRecord,
  files: readonly PackageFile[],
): Promise<z.input<typeof provenanceShape>> {
  const support = format?.provenance
  if (!support) return []
  const held = files.filter((file): file is RecordedFile => !('offered' in file))
  const found = held.flatMap((document) => {
    const subject = support.subjectOf(document.path)
    const file = held.find(({ path }) => path === subject)
    return file && document.size <= MAX_BYTES ? [{ document, file }] : []
  })
  try {
    return await Promise.all(
      found.slice(0, MOST).map(async ({ document, file }) => {
        const text = String(await collect((await repository.open(document)).read(), MAX_BYTES))
        const told = await support.read(text, { file, package: name, version })
        return { path: file.path, signer: null, repository: null, commit: null, ...told }
      }),
    )
  } catch (error) {
    if (error instanceof RegistryError) return null
    throw error
  }
}
