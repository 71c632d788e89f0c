/**
 * Reads other Python indexes as upstreams. A project's page becomes a listing by version, with the same records as hosted versions have, so
 * that both are rendered by the same code. Files have the same paths as in hosted repositories.
 */

import type { VersionKey } from '../../protocol/contract/records/packages.js'
import type { UpstreamProtocol } from '../../protocol/format/upstream.js'
import { encodePath } from '../../protocol/http/path.js'
import { factsIn } from './arrived.js'
import { parseFilename } from './filename.js'
import { firstOnFlatPage, flatPageWith, namesPage } from './flat-page.js'
import { checkName, normalName } from './name.js'
import { readProjectPage } from './project-page.reader.js'

export const ACCEPT =
  'application/vnd.pypi.simple.v1+json, application/vnd.pypi.simple.v1+html;q=0.5, text/html;q=0.2, */*;q=0.01'

export const upstream: UpstreamProtocol = {
  factsIn,
  versionAt,
  whereToFind: '“pip install --help” names it as the default of --index-url',
  // The help shows the configured address, or pip's own.
  askClient: { command: 'python3', args: ['-m', 'pip', 'download', '--help'], address: /default:?\s+(https?:[^\s)]+)/ },
  probe: { sample: 'six', findSample: firstOnFlatPage },
  listing: {
    /** The upstream URL is the value of pip's --index-url. If it has no path, /simple/ is added. */
    ask: (name, { pathname }) =>
      isName(name) && !namesPage(pathname)
        ? { path: `${pathname === '/' ? 'simple/' : ''}${encodePath(name)}/`, headers: { accept: ACCEPT } }
        : undefined,
    askInstead: async (name, source, maxAgeSeconds) =>
      isName(name) ? flatPageWith(name, source, maxAgeSeconds) : undefined,
    parse: (name, document, { url }) => readProjectPage(document, { name, url }, { client: 'upstreams' }),
    withdraws: true,
    packageOf: (path) => {
      const [name = '', version, file, more] = path.split('/')
      return version && file && more === undefined && isName(name) ? name : undefined
    },
  },
}

function isName(name: string): boolean {
  try {
    checkName(name)
    return normalName(name) === name
  } catch {
    return false
  }
}

/** Only its folder tells a source archive of Python from that of any other project. */
function versionAt({ pathname }: URL): VersionKey | undefined {
  if (!pathname.endsWith('.whl') && !pathname.includes('/packages/')) return undefined
  try {
    const { name, version } = parseFilename(decodeURIComponent(pathname.slice(pathname.lastIndexOf('/') + 1)))
    return { package: name, version }
  } catch {
    return undefined
  }
}
