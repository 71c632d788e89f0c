/** Publishes to Git LFS repositories whose results the shared tests check. */
import { lfsPath } from '../../support/lfs-object.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { post, put } from '../kit-parts/request.js'

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [put(`/${lfsPath('a tool')}`, 'a tool'), post('/locks', '{"path":"tool.bin"}')],
    package: lfsPath('a tool'),
    version: '',
    facts: { description: null, dependencies: [] },
  }),
  crowd: {
    publish: (name, i) => [put(`/${name}/${lfsPath(`file ${i}`)}`, `file ${i}`)],
    list: (name, read) => read(`/${name}/?format=json&recursive`),
    listed: () => /"name":"objects\//g,
  },
  returning: () => ({
    publish: (body) => [put(`/${lfsPath(body)}`, body)],
    own: Buffer.from('own'),
    remove: async () => ({ method: 'DELETE', path: `/${lfsPath('own')}` }),
    file: `/${lfsPath('own')}`,
    list: '/?format=json&recursive',
    listed: /"name":"objects\//g,
  }),
  bundling: (content) => ({ publish: [put(`/${lfsPath(content)}`, content)], package: lfsPath(content), version: '' }),
  bareFiles: () => ({
    accepted: [
      {
        what: 'any file, as an object in a folder',
        name: 'moss.psd',
        bytes: Buffer.from('moss'),
        fields: { folder: '/team/game' },
        published: [`team/game/${lfsPath('moss')} `],
        at: `/team/game/${lfsPath('moss')}`,
      },
    ],
  }),
}
