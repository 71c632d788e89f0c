/**
 * The URL forms that lead to a repository. Every form is resolved to one repository and one path inside it.
 *
 *     /repository/{key}/…   /{format}/{key}/…   /artifactory/{key}/…   /artifactory/api/{format}/{key}/…
 *
 * and /{root}/{key}/… for a format that owns a top-level segment (`Format.root`). Some clients of other registries put a part of the path
 * before the key:
 *
 *     /api/repository/{key}/charts       ChartMuseum   /repository/{key}/api/charts
 *     /artifactory/api/nuget/v3/{key}    Artifactory   /repository/{key}/index.json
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

/** What clients put between a repository's URL and a path. */
const JOINT = /^\/(?:\/(?!\/)|\.\/(?!\.?\/))/

/** Followed by another version, 'v3' is the key. */
const VERSION_BEFORE_KEY = /^\/artifactory\/api\/nuget\/v3\/(?!v[23](?:\/|$))[^/]/

export interface AddressForms {
  isFormat(name: string): boolean
  /** The format that owns a top-level segment. */
  rootOf(segment: string): string | undefined
}

/** `raw`: the path as sent. undefined: it has none of these forms. */
export function addressOf(raw: string, forms: AddressForms): RepositoryAddress | undefined {
  const [, first = '', second = '', third = '', fourth = '', fifth = ''] = raw.split('/', 6)
  if (first === 'repository') return address(raw, second, 2)
  if (first === 'api') return beforeAddress(raw, forms)
  if (VERSION_BEFORE_KEY.test(raw) && forms.isFormat(third)) {
    const found = address(raw, fifth, 5, third)
    return found.rest === '/' ? { ...found, rest: '/index.json' } : found
  }
  if (first === 'artifactory' && second === 'api' && forms.isFormat(third)) return address(raw, fourth, 4, third)
  if (first === 'artifactory') return address(raw, second, 2)
  const owner = forms.rootOf(first)
  if (owner !== undefined) return rootAddress(raw, second, owner)
  return forms.isFormat(first) ? address(raw, second, 2, first) : undefined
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
  return found && JOINT.test(found.rest) ? found.root + found.rest.replace(JOINT, '/') : path
}

export function firstSegment(path: string): string {
  return path.split('/', 2)[1] ?? ''
}

/** /api/{address of a repository}/… */
function beforeAddress(raw: string, forms: AddressForms): RepositoryAddress | undefined {
  const path = raw.slice('/api'.length)
  const found = path.startsWith('/api/') ? undefined : addressOf(path, forms)
  return found && { ...found, rest: `/api${found.rest}` }
}

function address(raw: string, key: string, segments: number, format?: string): RepositoryAddress {
  let at = 0
  for (let i = 0; i <= segments && at >= 0; i++) at = raw.indexOf('/', at + (i === 0 ? 0 : 1))
  return { key, name: key, root: at < 0 ? raw : raw.slice(0, at), format, rest: at < 0 ? '/' : raw.slice(at) }
}

/** Repository keys never begin with an underscore, so the format's own root routes, which do, are not mistaken for one. */
function rootAddress(raw: string, key: string, format: string): RepositoryAddress | undefined {
  if (key === '' || key.startsWith('_')) return undefined
  const { rest } = address(raw, key, 2)
  return {
    key,
    name: key,
    root: `/repository/${key}`,
    format,
    isAtRoot: true,
    rest: raw.slice(0, raw.indexOf('/', 1)) + rest,
  }
}
