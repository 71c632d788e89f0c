import type { UpstreamProtocol } from '../../protocol/format/upstream.js'
import { checkName } from './name.js'
import { parseLargePackument, readUpstreamPackument } from './packument.reader.js'

export const upstream: UpstreamProtocol = {
  whereToFind: '“npm config get registry” prints the one that npm uses',
  listing: {
    ask: (name) =>
      isName(name) ? { path: name.replace('/', '%2f'), headers: { accept: 'application/json' } } : undefined,
    parse: (name, document) => readUpstreamPackument(document, name, { client: 'upstreams' }),
    parseLarge: parseLargePackument,
    packageOf: (path) => /^((?:@[^/]+\/)?[^/@-][^/]*)\/-\/[^/]+\.tgz$/.exec(path)?.[1],
  },
}

function isName(name: string): boolean {
  try {
    checkName(name)
    return true
  } catch {
    return false
  }
}
