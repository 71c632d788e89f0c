/** The archives that OSV publishes, one for each ecosystem. Cairn reads none of them until an administrator adds it as a source. */

export interface AdvisoryRecipe {
  /** The name that the source gets. */
  name: string
  /** The name in OSV, up to its first dot. */
  ecosystem: string
  /** The format of its packages. */
  format: string
  url: string
  isDistribution: boolean
}

export const OSV_ARCHIVES = 'https://storage.googleapis.com/osv-vulnerabilities/'

export const ADVISORY_RECIPES: readonly AdvisoryRecipe[] = [
  recipe('npm', 'npm'),
  recipe('PyPI', 'pypi'),
  recipe('Maven', 'maven'),
  recipe('Go', 'go'),
  recipe('NuGet', 'nuget'),
  recipe('RubyGems', 'rubygems'),
  recipe('Packagist', 'composer'),
  // OSV's name for this ecosystem goes on after a dot. The update finds its folder in OSV's list of ecosystems.
  recipe('crates', 'cargo'),
  recipe('Debian', 'debian'),
  recipe('Ubuntu', 'debian'),
  recipe('Alpine', 'alpine'),
  recipe('AlmaLinux', 'rpm'),
  recipe('Rocky Linux', 'rpm'),
  recipe('Red Hat', 'rpm'),
  recipe('SUSE', 'rpm'),
  recipe('openSUSE', 'rpm'),
]

function recipe(ecosystem: string, format: string): AdvisoryRecipe {
  const name = `osv-${ecosystem.toLowerCase().replace(' ', '-')}`
  const isDistribution = ['debian', 'alpine', 'rpm'].includes(format)
  return { name, ecosystem, format, url: `${OSV_ARCHIVES}${encodeURIComponent(ecosystem)}/all.zip`, isDistribution }
}
