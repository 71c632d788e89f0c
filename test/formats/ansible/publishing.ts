/** Publishes of collections whose results the shared tests check. */
import { collectionTgz, publishRequest } from '../../support/ansible-package.js'
import { tgz } from '../../support/tar-writer.js'
import type { PublishingCases } from '../kit-parts/publishing.js'

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [
      publishRequest(
        collectionTgz('acme.tool', '1.0.0', {
          description: 'A tool',
          license: ['MIT', 'GPL-3.0-or-later'],
          tags: ['linux'],
          repository: 'https://forge.test/acme/tool',
          dependencies: { 'acme.log': '>=1.2.0', 'acme.any': '*' },
        }),
      ),
    ],
    package: 'acme.tool',
    version: '1.0.0',
    facts: {
      description: 'A tool',
      licence: 'MIT AND GPL-3.0-or-later',
      keywords: ['linux'],
      authors: ['Ann'],
      links: { source: 'https://forge.test/acme/tool', homepage: null, issues: null, documentation: null },
      dependencies: [
        { name: 'acme.log', range: '>=1.2.0', kind: 'runtime' },
        { name: 'acme.any', range: '', kind: 'runtime' },
      ],
    },
  }),
  crowd: {
    publish: (name, i) => [publishRequest(collectionTgz(`acme.${name}`, `1.0.${i}`))],
    list: (name, read) => read(`/api/v3/collections/acme/${name}/versions/?limit=1000`),
    listed: () => /"version":/g,
    others: (name) => [`/api/v3/collections/acme/${name}/`],
  },
  returning: () => ({
    publish: (archive) => [publishRequest(archive)],
    own: collectionTgz('acme.returning', '1.0.0'),
    other: collectionTgz('acme.returning', '1.0.0', { description: 'Another' }),
    remove: async () => ({ method: 'DELETE', path: '/api/v3/collections/acme/returning/versions/1.0.0/' }),
    file: '/acme.returning/acme-returning-1.0.0.tar.gz',
    list: '/api/v3/collections/acme/returning/versions/',
    listed: /"version":"1\.0\.0"/g,
  }),
  bundling: (content) => ({
    publish: [publishRequest(collectionTgz('acme.moss', '1.0.0', {}, { 'files/bundle.tar': content }))],
    package: 'acme.moss',
    version: '1.0.0',
  }),
  bareFiles: () => ({
    accepted: [
      {
        what: 'a collection',
        name: 'acme-leaf-1.0.0.tar.gz',
        bytes: collectionTgz('acme.leaf', '1.0.0'),
        published: ['acme.leaf 1.0.0'],
        at: '/acme.leaf/acme-leaf-1.0.0.tar.gz',
      },
    ],
    refused: [
      {
        what: 'a role',
        name: 'role.tar.gz',
        bytes: tgz([{ name: 'meta/main.yml', content: 'galaxy_info: {}' }]),
        reason: /no MANIFEST\.json/,
      },
    ],
  }),
}
