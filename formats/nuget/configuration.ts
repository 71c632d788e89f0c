/** The lines of a nuget.config with a repository as a source, and the credentials for it. */
import { escapeXml } from '../text/xml.js'

interface PackageSource {
  /** URL of the repository. */
  base: string
  key: string
  token: string | undefined
  /** The sources of other configuration files are not used. Default: they are. */
  isOnly?: boolean
}

export function serviceIndexOf(base: string): string {
  return `${base}/v3/index.json`
}

/** Over plain http, clients from .NET 9 on need permission. Older ones ignore the attribute. */
export function configuration({ base, key, token, isOnly = false }: PackageSource): string[] {
  const permission = base.startsWith('http:') ? ' allowInsecureConnections="true"' : ''
  const element = elementName(key)
  const credentials =
    token === undefined
      ? []
      : [
          '  <packageSourceCredentials>',
          `    <${element}>`,
          '      <add key="Username" value="token" />',
          `      <add key="ClearTextPassword" value="${escapeXml(token)}" />`,
          `    </${element}>`,
          '  </packageSourceCredentials>',
        ]
  return [
    '<configuration>',
    '  <packageSources>',
    ...(isOnly ? ['    <clear />'] : []),
    `    <add key="${escapeXml(key)}" value="${escapeXml(serviceIndexOf(base))}"${permission} />`,
    '  </packageSources>',
    ...credentials,
    '</configuration>',
  ]
}

/** Characters that a name of XML cannot have are written as _x0000_. */
function elementName(key: string): string {
  return key.replace(
    /^[^A-Za-z_]|[^\w.-]/g,
    (character) => `_x${character.charCodeAt(0).toString(16).padStart(4, '0')}_`,
  )
}
