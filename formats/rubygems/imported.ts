/** Imports gems. Indexes are made here. A yanked gem is removed, as `gem yank` does it. */
import { type ImportSupport, sendText } from '../../protocol/format/imported-file.js'

const INDEX =
  /(?:^|\/)(?:(?:\w+_)?specs\.4\.8(?:\.gz)?|versions|names|info\/[^/]+|[^/]+\.gemspec\.rz|dependencies\/.+)$/s

export const imports: ImportSupport = {
  place: ({ path }) => (!path.endsWith('.gem') && INDEX.test(path) ? undefined : {}),
  // The version of a record ends with its platform.
  yank: ({ package: name, version }, reason) =>
    reason === undefined
      ? undefined
      : sendText('DELETE', '/api/v1/gems/yank', new URLSearchParams({ gem_name: name, version }).toString()),
  products: {
    generated: /^(?:quick|info|api|dependencies)\/|^(?:\w*specs\.4\.8(?:\.gz)?|versions|names)$/,
    packages: /\.gem$/,
    artifactory: { derivedProperties: ['gem'] },
    gitea: { item: ({ file }) => ({ path: `gems/${file}` }) },
  },
  folders: { clutter: /\.gemspec\.rz$|(?:^|\/)(?:\w+_)?specs\.4\.8(?:\.gz)?$/ },
}
