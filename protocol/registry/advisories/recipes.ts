/** The archives that OSV publishes, one for each ecosystem. Cairn reads none of them until an administrator adds it as a source. */
import type { Format } from '../../format/format.js'

export interface AdvisoryRecipe {
  /** The name that the source gets. */
  name: string
  /** The name in OSV, up to its first dot. */
  ecosystem: string
  /** What the console calls it. */
  title: string
  /** The format of its packages. */
  format: string
  url: string
  isDistribution: boolean
}

export const OSV_ARCHIVES = 'https://storage.googleapis.com/osv-vulnerabilities/'

/** These ecosystems come first, because most people look for them. The others follow in the order of their formats. */
const MOST_USED = ['npm', 'PyPI', 'Maven', 'Go', 'NuGet', 'RubyGems', 'Packagist', 'crates', 'Debian', 'Ubuntu']

/** The archives that the formats name (`AdvisorySupport.archives`). */
export function advisoryRecipes(formats: readonly Pick<Format, 'name' | 'advisories'>[]): AdvisoryRecipe[] {
  const recipes = formats.flatMap(({ name: format, advisories }) =>
    (advisories?.archives ?? []).map((ecosystem) => ({
      name: `osv-${ecosystem.toLowerCase().replaceAll(' ', '-')}`,
      ecosystem,
      title: advisories?.archiveTitle ?? ecosystem,
      format,
      url: `${OSV_ARCHIVES}${encodeURIComponent(ecosystem)}/all.zip`,
      isDistribution: advisories?.distribution !== undefined,
    })),
  )
  const rank = ({ ecosystem }: AdvisoryRecipe) =>
    MOST_USED.includes(ecosystem) ? MOST_USED.indexOf(ecosystem) : MOST_USED.length
  return recipes.sort((a, b) => rank(a) - rank(b))
}
