/** Publishes to Composer repositories whose results the shared tests check. */
import { composerZip } from '../../support/composer-package.js'
import { zip } from '../../support/zip-writer.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { put } from '../kit-parts/request.js'

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [
      put(
        '/?version=v1.0',
        composerZip({
          name: 'acme/tool',
          license: ['MIT', 'ISC'],
          abandoned: 'acme/kit',
          require: { php: '^8', 'acme/log': '^1.2' },
        }),
      ),
    ],
    package: 'acme/tool',
    version: '1.0.0',
    facts: {
      licence: 'MIT OR ISC',
      deprecated: 'Use acme/kit instead',
      dependencies: [{ name: 'acme/log', range: '^1.2', kind: 'runtime' }],
    },
  }),
  crowd: {
    publish: (name, i) => [put(`/?version=1.0.${i}`, composerZip({ name: `acme/${name}` }))],
    list: (name, read) => read(`/p2/acme/${name}.json`),
    listed: () => /"version":/g,
    others: (name) => ['/list.json', `/search.json?q=${name}`],
  },
  returning: () => ({
    publish: (body) => [put('/?version=1.0.0', body)],
    own: composerZip({ name: 'acme/returning' }),
    other: composerZip({ name: 'acme/returning' }, 'other'),
    remove: async () => ({ method: 'DELETE', path: '/acme/returning/1.0.0/acme-returning-1.0.0.zip' }),
    file: '/acme/returning/1.0.0/acme-returning-1.0.0.zip',
    list: '/p2/acme/returning.json',
    listed: /"version":"1\.0\.0"/g,
  }),
  bundling(content) {
    const manifest = { name: 'composer.json', content: '{"name":"acme/moss","version":"1.0.0"}' }
    return {
      publish: [put('/', zip([manifest, { name: 'bundle.tar', content }]))],
      package: 'acme/moss',
      version: '1.0.0',
    }
  },
  bareFiles: () => ({
    accepted: [
      {
        what: 'an archive',
        name: 'leaf.zip',
        bytes: composerZip({ name: 'acme/leaf' }),
        fields: { version: 'v1.0' },
        published: ['acme/leaf 1.0.0'],
        at: '/acme/leaf/1.0.0/acme-leaf-1.0.0.zip',
      },
    ],
  }),
}
