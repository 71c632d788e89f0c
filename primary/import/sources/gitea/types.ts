/** The types of package that both Gitea and Cairn have. */
import type { GiteaLayout, ProductSupport } from '../../../../protocol/format/imported-products.js'
import { loadImports } from '../known-formats.js'

export interface GiteaType {
  /** Its name in Gitea. */
  type: string
  format: string
  layout: GiteaLayout
  support: ProductSupport
}

/** Images come first, since the first repository with the owner's name gets the addresses below /v2/. */
export async function giteaTypes(): Promise<GiteaType[]> {
  const types = (await loadImports()).flatMap(({ format: { name }, imports: { products: support } }) =>
    support?.gitea ? [{ type: support.gitea.type ?? name, format: name, layout: support.gitea, support }] : [],
  )
  const keyOf = ({ type, format }: GiteaType) => (format === 'oci' ? '' : type)
  return types.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
}
