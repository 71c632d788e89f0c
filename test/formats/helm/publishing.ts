/** Publishes to Helm repositories whose results the shared tests check. */
import { chart, provenance } from '../../support/chart.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { post } from '../kit-parts/request.js'

const release = { name: 'returning', version: '1.0.0' }
const MOSS = { name: 'moss', version: '1.0.0' }
const chartDraft = { name: 'sail', version: '1.0.0' }

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [
      post(
        '/api/charts',
        chart({
          name: 'tool',
          version: '1.0.0',
          more: 'description: A tool\nkeywords: [web]\nmaintainers:\n- name: Ann\n  email: ann@acme.test\ndependencies:\n- name: redis\n  version: 1.x\n  repository: https://charts.test/\nannotations:\n  artifacthub.io/license: MIT\n',
        }),
      ),
    ],
    package: 'tool',
    version: '1.0.0',
    facts: {
      description: 'A tool',
      licence: 'MIT',
      keywords: ['web'],
      authors: ['Ann <ann@acme.test>'],
      dependencies: [{ name: 'redis', range: '1.x', kind: 'runtime' }],
    },
  }),
  crowd: {
    publish: (name, i) => [post('/api/charts', chart({ name, version: `1.0.${i}` }))],
    list: (_, read) => read('/index.yaml'),
    listed: (name) => new RegExp(`${name}-1\\.0\\.\\d+\\.tgz`, 'g'),
    isBuilt: true,
    others: () => ['/api/charts'],
    remove: (name) => ({ method: 'DELETE', path: `/api/charts/${name}/1.0.0` }),
  },
  returning: () => ({
    publish: (body) => [post('/api/charts', body)],
    own: chart(release),
    other: chart({ ...release, more: 'description: Other bytes\n' }),
    remove: async () => ({ method: 'DELETE', path: '/api/charts/returning/1.0.0' }),
    file: '/returning/returning-1.0.0.tgz',
    list: '/api/charts/returning',
    listed: /"version":"1\.0\.0"/g,
  }),
  bundling: (content) => ({
    publish: [post('/api/charts', chart(MOSS, [{ name: 'moss/bundle.tar', content }]))],
    package: 'moss',
    version: '1.0.0',
  }),
  bareFiles: () => ({
    accepted: [
      {
        what: 'a chart',
        name: 'sail-1.0.0.tgz',
        bytes: chart(chartDraft),
        published: ['sail 1.0.0'],
        at: '/sail-1.0.0.tgz',
      },
      {
        what: 'the provenance file of a chart',
        name: 'sail-1.0.0.tgz.prov',
        bytes: Buffer.from(provenance(chartDraft, chart(chartDraft))),
        published: ['sail 1.0.0'],
        at: '/sail-1.0.0.tgz.prov',
      },
    ],
  }),
}
