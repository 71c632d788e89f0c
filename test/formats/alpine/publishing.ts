/** Publishes to Alpine repositories whose results the shared tests check. */
import { apkOf } from '../../support/apk-package.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { put } from '../kit-parts/request.js'

const MOSS = { name: 'moss', version: '1.0.0' }

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [put('/edge/main', apkOf({ name: 'tool', lines: ['depend = moss>=1.2', 'depend = !rival'] }))],
    package: 'tool',
    version: '1.0-r0',
    facts: {
      description: 'Made by a test',
      licence: 'MIT',
      platforms: ['x86_64'],
      dependencies: [{ name: 'moss', range: '>=1.2', kind: 'runtime' }],
    },
  }),
  crowd: {
    publish: (name, i) => [put('/edge/main', apkOf({ name, version: `1.${i}-r0` }))],
    list: (_, read) => read('/edge/main/x86_64/APKINDEX.tar.gz'),
    listed: (name) => new RegExp(`^P:${name}$`, 'gm'),
    isBuilt: true,
    builtFirst: '/keys.txt',
    remove: (name) => ({ method: 'DELETE', path: `/edge/main/x86_64/${name}-1.0-r0.apk` }),
  },
  returning: () => ({
    publish: (body) => [put('/edge/main', body)],
    own: apkOf({ name: 'returning' }),
    other: apkOf({ name: 'returning', content: 'Other bytes' }),
    remove: async () => ({ method: 'DELETE', path: '/edge/main/x86_64/returning-1.0-r0.apk' }),
    file: '/edge/main/x86_64/returning-1.0-r0.apk',
    list: '/?format=json&recursive',
    listed: /"name":"edge\/main\/x86_64\/returning-1\.0-r0\.apk"/g,
  }),
  bundling: (content) => ({
    publish: [put('/edge/main', apkOf({ ...MOSS, content }))],
    package: 'moss',
    version: '1.0.0',
  }),
  bareFiles: () => ({
    accepted: [
      {
        what: 'a package',
        name: 'leaf.apk',
        bytes: apkOf({ name: 'leaf' }),
        fields: { folder: 'edge/testing' },
        published: ['leaf 1.0-r0'],
        at: '/edge/testing/x86_64/leaf-1.0-r0.apk',
      },
    ],
  }),
}
