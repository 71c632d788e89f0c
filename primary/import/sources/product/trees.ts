/**
 * Distinguishes packages from the indexes that Nexus and Artifactory keep in the same tree. Any other file is refused, so that it appears
 * in the report.
 */
import type { ProductSupport } from '../../../../protocol/format/imported-products.js'
import type { SourceItem } from '../../source.js'

const HOUSEKEEPING = /^\.jfrog\//

export async function* packagesIn(
  format: string,
  { generated, packages }: ProductSupport,
  files: AsyncIterable<SourceItem>,
): AsyncIterable<SourceItem> {
  for await (const file of files) {
    if (HOUSEKEEPING.test(file.path) || generated?.test(file.path)) continue
    yield packages?.test(file.path) === false ? { ...file, refusal: `It is no package of ${format}` } : file
  }
}
