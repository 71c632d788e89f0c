/** Publishes to RubyGems repositories whose results the shared tests check. */
import { gemOf } from '../../support/gem.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { post } from '../kit-parts/request.js'

const release = { name: 'returning', version: '1.0.0' }
const MOSS = { name: 'moss', version: '1.0.0' }

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [
      post(
        '/api/v1/gems',
        gemOf({
          name: 'tool',
          version: '1.0.0',
          summary: 'A tool',
          licenses: ['MIT', 'Ruby'],
          dependencies: [['rack', '~> 2.0', '>= 2.0.1'], ['thor']],
        }),
      ),
    ],
    package: 'tool',
    version: '1.0.0',
    facts: {
      licence: 'MIT OR Ruby',
      authors: ['Ann'],
      dependencies: [
        { name: 'rack', range: '>= 2.0.1, ~> 2.0', kind: 'runtime' },
        { name: 'thor', range: '', kind: 'runtime' },
      ],
    },
  }),
  crowd: {
    publish: (name, i) => [post('/api/v1/gems', gemOf({ name, version: `1.0.${i}` }))],
    list: async (name, read) => new RegExp(`^${name} .*`, 'm').exec(await read('/versions'))?.[0] ?? '',
    listed: () => /1\.0\.\d+/g,
    isBuilt: true,
    others: () => ['/names', '/specs.4.8.gz', '/latest_specs.4.8.gz'],
    remove: (name) => ({
      method: 'DELETE',
      path: '/api/v1/gems/yank',
      body: `gem_name=${name}&version=1.0.0`,
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
    }),
  },
  returning: () => ({
    publish: (body) => [post('/api/v1/gems', body)],
    own: gemOf(release),
    other: gemOf({ ...release, summary: 'Other bytes' }),
    remove: async () => ({
      method: 'DELETE',
      path: '/api/v1/gems/yank',
      body: 'gem_name=returning&version=1.0.0',
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
    }),
    file: '/returning/returning-1.0.0.gem',
    list: '/info/returning',
    listed: /^1\.0\.0 /gm,
  }),
  bundling: (content) => ({
    publish: [post('/api/v1/gems', gemOf(MOSS, [{ name: 'bundle.tar', content }]))],
    package: 'moss',
    version: '1.0.0',
  }),
  bareFiles: () => ({
    accepted: [
      {
        what: 'a gem',
        name: 'leaf-1.0.gem',
        bytes: gemOf({ name: 'leaf', version: '1.0' }),
        published: ['leaf 1.0'],
        at: '/gems/leaf-1.0.gem',
      },
    ],
  }),
}
