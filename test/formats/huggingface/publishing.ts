/** Publishes to Hugging Face repositories whose results the shared tests check. */

import type { PublishingCases } from '../kit-parts/publishing.js'
import { put } from '../kit-parts/request.js'

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [put('/acme/tool/resolve/main/README.md', '---\nlicense: mit\ntags:\n- small\n---\n# A tool\n')],
    package: 'acme/tool',
    facts: { licence: 'mit', keywords: ['small'], readme: '# A tool' },
  }),
  crowd: {
    // All jobs commit to one branch.
    publish: (name, i) => [put(`/acme/${name}/resolve/main/${i}.txt`, `file ${i}`)],
    list: (name, read) => read(`/api/models/acme/${name}`),
    listed: () => /"rfilename":/g,
    others: (name) => [`/api/models?search=${name}`],
  },
  returning: () => ({
    publish: (body) => [put('/acme/returning/resolve/main/a.txt', body)],
    own: Buffer.from('own'),
    remove: async () => ({ method: 'DELETE', path: '/api/repos/delete', body: '{"name":"acme/returning"}' }),
    file: '/acme/returning/resolve/main/a.txt',
    artifact: async (ask) =>
      `/acme/returning/-/commits/${JSON.parse(await ask({ method: 'GET', path: '/api/models/acme/returning' })).sha}`,
    list: '/api/models/acme/returning/commits/main',
    listed: /"id":/g,
  }),
  bundling: (content) => ({
    publish: [put('/acme/moss/resolve/main/tools/bundle.tar', content)],
    package: 'acme/moss',
    version: 'main',
  }),
  bareFiles: () => ({
    accepted: [
      {
        what: 'a file of a model',
        name: 'model 1.onnx',
        bytes: Buffer.from('weights'),
        fields: { model: 'Acme/Leaf', folder: 'onnx' },
        published: ['acme/leaf main'],
        at: '/acme/leaf/resolve/main/onnx/model%201.onnx',
      },
    ],
  }),
}
