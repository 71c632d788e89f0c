/** Publishes to Cargo repositories whose results the shared tests check. */
import { crateOf, manifestOf, publishBody } from '../../support/crate.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { put } from '../kit-parts/request.js'

const crate = { name: 'returning', vers: '1.0.0' }

const dependencies = [
  ['dependencies.serde', 'version = "1.0"\noptional = true\ndefault-features = false'],
  ['dependencies.near', 'version = "2"\nregistry-index = "sparse+http://registry.test/repository/cargo/"'],
  ['target."cfg(unix)".dev-dependencies.other', 'version = ">=1, <3"\npackage = "real"'],
]

const cargoLock = '[[package]]\nname = "serde"\nversion = "1.0.1"\nsource = "registry+https://index.example/default"\n'

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [
      put(
        '/api/v1/crates/new',
        publishBody({
          name: 'tool',
          vers: '1.0.0',
          description: 'A tool',
          license: 'MIT',
          repository: 'https://code.test/acme/tool',
          deps: [
            {
              name: 'My_Base',
              version_req: '^1',
              features: [],
              optional: false,
              default_features: true,
              target: null,
              kind: 'normal',
              registry: null,
              explicit_name_in_toml: 'base',
            },
          ],
        }),
      ),
    ],
    package: 'tool',
    version: '1.0.0',
    facts: {
      description: 'A tool',
      licence: 'MIT',
      dependencies: [{ name: 'my-base', range: '^1', kind: 'runtime' }],
    },
  }),
  crowd: {
    publish: (name, i) => [put('/api/v1/crates/new', publishBody({ name, vers: `1.0.${i}` }))],
    list: (name, read) => read(`/${name.slice(0, 2)}/${name.slice(2, 4)}/${name}`),
    listed: () => /"vers":/g,
    others: (name) => [`/api/v1/crates?q=${name}`],
  },
  returning: () => ({
    publish: (bytes) => [put('/api/v1/crates/new', publishBody(crate, bytes))],
    own: crateOf(crate),
    other: crateOf(crate, [{ name: 'returning-1.0.0/other', content: 'other' }]),
    file: '/returning/returning-1.0.0.crate',
    list: '/re/tu/returning',
    listed: /"vers":"1\.0\.0"/g,
  }),
  bundling(content) {
    const crate = { name: 'moss', vers: '1.0.0' }
    return {
      publish: [
        put('/api/v1/crates/new', publishBody(crate, crateOf(crate, [{ name: 'moss-1.0.0/bundle.tar', content }]))),
      ],
      package: 'moss',
      version: '1.0.0',
    }
  },
  bareFiles() {
    const cargoToml = manifestOf(
      'leaf',
      '1.0.0',
      dependencies.map(([table, lines]) => `\n[${table}]\n${lines}\n`).join(''),
    )
    return {
      accepted: [
        {
          what: 'a crate',
          name: 'leaf-1.0.0.crate',
          published: ['leaf 1.0.0'],
          bytes: crateOf(
            { name: 'leaf', vers: '1.0.0' },
            [{ name: 'leaf-1.0.0/Cargo.lock', content: cargoLock }],
            cargoToml,
          ),
          at: '/le/af/leaf',
          contains:
            /"name":"serde","req":"\^1\.0","features":\[\],"optional":true,"default_features":false,"target":null,"kind":"normal","registry":"https:\/\/index\.example\/default".*"name":"near","req":"\^2".*"registry":null.*"name":"other","req":">=1, <3".*"target":"cfg\(unix\)","kind":"dev".*"package":"real"/,
        },
      ],
    }
  },
}
