/** The names under which people know packages, for formats that record their contents under others. */
import { formats } from '../../../formats/index.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export function packagesOf(metadata: Pick<Metadata, 'scope'>): (scope: string, name: string) => string {
  return (scope, name) => {
    const format = formats.find((one) => one.name === metadata.scope(scope)?.format)
    return format?.parts?.packageOf(name) ?? name
  }
}
