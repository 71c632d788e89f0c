/**
 * Reads other npm registries as upstreams. A packument becomes a listing. The manifests are stored in the same form as published ones, and
 * joined into packuments by the same code. Tarballs and attestations have the same paths as in hosted repositories. The full packument
 * lacks `hasInstallScript`, which the abbreviated form needs, so it is derived from the scripts.
 */
import type { UpstreamProtocol } from '../../protocol/format/upstream.js'
import { checkName, versionOfFile } from './name.js'
import { parseLargePackument, readUpstreamPackument } from './packument.reader.js'

export const upstream: UpstreamProtocol = {
  whereToFind: '“npm config get registry” prints the one that npm uses',
  askClient: { command: 'npm', args: ['config', 'get', 'registry'], address: /^(https?:\S+)/ },
  probe: { sample: 'ms' },
  versionAt: ({ pathname }) => {
    const [, name, file = ''] = /\/((?:@[^/]{1,214}\/)?[^/]{1,214})\/-\/([^/]{1,400})$/.exec(pathname) ?? []
    const version = name && versionOfFile(name, file, 'tgz')
    return name && version ? { package: name, version } : undefined
  },
  listing: {
    ask: (name) =>
      isName(name) ? { path: name.replace('/', '%2f'), headers: { accept: 'application/json' } } : undefined,
    parse: (name, document) => readUpstreamPackument(document, name, { client: 'upstreams' }),
    parseLarge: parseLargePackument,
    packageOf: (path) => /^((?:@[^/]+\/)?[^/@-][^/]*)\/-\/[^/]+\.tgz$/.exec(path)?.[1],
  },
}

export function isName(name: string): boolean {
  try {
    checkName(name)
    return true
  } catch {
    return false
  }
}
