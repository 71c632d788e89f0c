/** Publishes to generic repositories whose results the shared tests check. */

import type { PublishingCases } from '../kit-parts/publishing.js'
import { put } from '../kit-parts/request.js'

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [put('/folder/tool.bin', 'a tool')],
    package: 'folder/tool.bin',
    version: '',
    facts: { description: null, dependencies: [] },
  }),
  crowd: {
    publish: (name, i) => [put(`/${name}/${i}.bin`, `file ${i}`)],
    list: (name, read) => read(`/${name}/?format=json`),
    listed: () => /"name":"\d+\.bin"/g,
  },
  returning: () => ({
    publish: (body) => [put('/folder/returning.bin', body)],
    own: Buffer.from('own'),
    other: Buffer.from('other'),
    remove: async () => ({ method: 'DELETE', path: '/folder/returning.bin' }),
    file: '/folder/returning.bin',
    list: '/folder/?format=json',
    listed: /"name":"returning\.bin"/g,
  }),
  bundling: (content) => ({ publish: [put('/bundle.tar', content)], package: 'bundle.tar', version: '' }),
  bareFiles: () => ({
    accepted: [
      {
        what: 'a file',
        name: 'notes.txt',
        bytes: Buffer.from('a'),
        published: ['notes.txt '],
        at: '/notes.txt',
      },
      {
        what: 'a file in a folder',
        name: 'b c.txt',
        bytes: Buffer.from('b'),
        fields: { path: '/docs/2026/' },
        published: ['docs/2026/b c.txt '],
        at: '/docs/2026/b%20c.txt',
      },
    ],
  }),
}
