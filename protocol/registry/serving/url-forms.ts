/**
 * The paths that lead to a repository. Every form is resolved to one name and one path inside the repository. Cairn's own are
 *
 *     /repository/{key}/…   /{format}/{key}/…
 *
 * and /{root}/{key}/… for a format that owns a top-level segment (`Format.root`). The others are those of the registries that people move
 * in from, so that their build files and lock files stay as they are.
 */

export interface RepositoryAddress {
  key: string
  /** What the client called the repository: its key or another of its names. undefined: the path does not name it. */
  name: string | undefined
  /** Path of the repository itself, in the form that the client used, without a trailing slash. */
  root: string
  format: string | undefined
  /** Whether the address begins with the top-level segment of `format`, which other formats may share. */
  isAtRoot?: true
  /** Raw path inside the repository, with a leading slash. */
  rest: string
}

export interface AddressForms {
  isFormat(name: string): boolean
  /** The format that other registries call by this name. */
  aliased(name: string): string | undefined
  /** The format that owns a top-level segment. */
  rootOf(segment: string): string | undefined
  isKey(name: string): boolean
}

interface UrlForm {
  /** Matches the repository's own path. */
  pattern: RegExp
  /** The format, where the pattern has no group for it. */
  format?: string
  /** The format may go by its alias. */
  hasAliases?: true
  /** What the repository's own path stands for. */
  entry?: string
  /** Paths may carry Artifactory's properties, as in /libs;build=7/a.jar;os=linux. They are no part of a name. */
  hasProperties?: true
}

function form(template: string, more: Omit<UrlForm, 'pattern'> = {}): UrlForm {
  const source = template.replace('{key}', '(?<key>[^/]*)').replace('{format}', '(?<format>[^/]+)')
  return { pattern: new RegExp(`^${source}(?=/|$)`), ...more }
}

/** The first form that matches decides. A group `unless` is a segment that is taken for the key if a repository has that key. */
const FORMS: readonly UrlForm[] = [
  form('(?:/nexus)?/repository(?:/{key}|$)'),
  // Followed by another version, 'v3' is the key.
  form('/artifactory/api/nuget/v3/(?!v[23](?:/|$)|/|$){key}', { format: 'nuget', entry: '/index.json' }),
  form('/artifactory/api/{format}(?:/{key}|$)', { hasAliases: true, hasProperties: true }),
  form('/artifactory/(?<unless>list|simple)/{key}'),
  form('/artifactory(?:/{key}|$)', { hasProperties: true }),
  // Nexus 2
  form('(?:/nexus)?/content/(?:repositories|groups|sites)/{key}'),
  form('(?:/nexus)?/service/local/(?:repositories|repo_groups)/{key}/content'),
  form('(?:/nexus)?/service/local/nuget/{key}', { format: 'nuget' }),
  // Harbor
  form('/chartrepo/{key}', { format: 'helm' }),
  // Gitea and Forgejo, where the owner's name stands for one repository of each format
  form('/api/packages/{key}/{format}'),
  form('/{format}(?:/{key}|$)'),
]

/** Properties that are a segment of their own take their slash with them. */
const PROPERTIES = /\/?;[\w.%+-]+=[^/]*/g
/** What clients put between a repository's URL and a path. */
const JOINT = /^\/(?:\/(?!\/)|\.\/(?!\.?\/))/

/** `raw`: the path as sent. undefined: it has none of these forms. */
export function addressOf(raw: string, forms: AddressForms): RepositoryAddress | undefined {
  const owner = forms.rootOf(firstSegment(raw))
  if (owner !== undefined) return rootAddress(raw, owner)
  return inForms(raw, forms) ?? behindApi(raw, forms)
}

/**
 * Removes duplicate slashes. Some clients join a base URL and a path with one slash too many, after the host or after the repository's
 * key. apt puts './' after the key when its suite is called that. This runs before anything else looks at the path, so that access checks
 * and routes see the same one.
 */
export function singleSlashed(raw: string, find: (path: string) => RepositoryAddress | undefined): string {
  if (!raw.includes('//') && !raw.includes('/./')) return raw
  const path = raw.replace(/^\/\/(?!\/)/, '/')
  const found = find(path)
  return found && JOINT.test(found.rest) ? found.root + path.slice(found.root.length).replace(JOINT, '/') : path
}

/** The properties in a path of Artifactory's form, each as `name=values` and still encoded. */
export function propertiesInPath(raw: string): string[] {
  return (raw.match(PROPERTIES) ?? []).flatMap((run) => run.split(';').slice(1).filter(Boolean))
}

export function firstSegment(path: string): string {
  const start = path.indexOf('/') + 1
  const end = path.indexOf('/', start)
  return start === 0 ? '' : path.slice(start, end < 0 ? undefined : end)
}

function inForms(raw: string, forms: AddressForms): RepositoryAddress | undefined {
  for (const { pattern, format: fixed, entry = '/', hasAliases, hasProperties } of FORMS) {
    const path = hasProperties && raw.includes(';') ? raw.replace(PROPERTIES, '') : raw
    const found = pattern.exec(path)
    if (!found) continue
    const { key = '', format: named = fixed, unless } = found.groups ?? {}
    const format = (hasAliases && forms.aliased(named ?? '')) || named
    if ((format !== undefined && !forms.isFormat(format)) || (unless !== undefined && forms.isKey(unless))) continue
    const [root] = found
    const rest = path.slice(root.length)
    return { key, name: key, root, format, rest: rest.length > 1 ? rest : entry }
  }
  return undefined
}

/** ChartMuseum's clients put /api before the address: /api/chartrepo/{key}/charts means /chartrepo/{key}/api/charts. */
function behindApi(raw: string, forms: AddressForms): RepositoryAddress | undefined {
  const found = raw.startsWith('/api/') ? inForms(raw.slice('/api'.length), forms) : undefined
  return found && { ...found, rest: `/api${found.rest}` }
}

/** Repository keys never begin with an underscore, so the format's own root routes, which do, are not mistaken for one. */
function rootAddress(raw: string, format: string): RepositoryAddress | undefined {
  const [, root = '', key = ''] = raw.split('/', 3)
  if (key === '' || key.startsWith('_')) return undefined
  const rest = raw.slice(`/${root}/${key}`.length) || '/'
  return { key, name: key, root: `/repository/${key}`, format, isAtRoot: true, rest: `/${root}${rest}` }
}
