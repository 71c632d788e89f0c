/** Publishes to Go repositories whose results the shared tests check. */
import { moduleUrl, moduleZip } from '../../support/go-module.js'
import { zip } from '../../support/zip-writer.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { put } from '../kit-parts/request.js'

const module = { module: 'example.com/returning', version: 'v1.0.0' }

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [
      put(
        moduleUrl('code.test/acme/tool', 'v1.0.0.zip'),
        moduleZip({
          module: 'code.test/acme/tool',
          version: 'v1.0.0',
          goMod: 'module code.test/acme/tool\n\ngo 1.18\n\nrequire (\n\tcode.test/acme/base v1.2.3 // indirect\n)\n',
        }),
      ),
    ],
    package: 'code.test/acme/tool',
    version: 'v1.0.0',
    facts: { dependencies: [{ name: 'code.test/acme/base', range: 'v1.2.3', kind: 'runtime' }] },
  }),
  crowd: {
    publish: (name, i) => {
      const [module, version] = [`example.com/${name}`, `v1.0.${i}`]
      return [put(moduleUrl(module, `${version}.zip`), moduleZip({ module, version }))]
    },
    list: (name, read) => read(moduleUrl(`example.com/${name}`, 'list')),
    listed: () => /^v1/gm,
  },
  returning: () => ({
    publish: (body) => [put(moduleUrl(module.module, 'v1.0.0.zip'), body)],
    own: moduleZip(module),
    other: moduleZip({ ...module, files: { 'other.go': 'package other\n' } }),
    remove: async () => ({ method: 'DELETE', path: moduleUrl(module.module, 'v1.0.0.zip') }),
    file: moduleUrl(module.module, 'v1.0.0.zip'),
    list: moduleUrl(module.module, 'list'),
    listed: /^v1\.0\.0$/gm,
  }),
  bundling(content) {
    const [module, version] = ['example.com/moss', 'v1.0.0']
    const bytes = moduleZip({ module, version, files: { 'bundle.tar': content } })
    return { publish: [put(moduleUrl(module, 'v1.0.0.zip'), bytes)], package: module, version: version }
  },
  bareFiles: () => ({
    accepted: [
      {
        what: 'a module zip',
        name: 'm.zip',
        published: ['example.com/Leaf v1.0.0'],
        bytes: moduleZip({ module: 'example.com/Leaf', version: 'v1.0.0' }),
        at: '/example.com/!leaf/@v/v1.0.0.zip',
      },
      {
        what: 'an archive of a tag',
        name: 'leaf-1.1.zip',
        published: ['example.com/leaf v1.1.0'],
        bytes: zip([
          { name: 'leaf-1.1/', content: '' },
          { name: 'leaf-1.1/go.mod', content: 'module example.com/leaf\n' },
          { name: 'leaf-1.1/link', content: 'go.mod', mode: 0o120777 },
        ]),
        fields: { version: 'v1.1.0' },
        at: '/example.com/leaf/@v/v1.1.0.mod',
        contains: 'module example.com/leaf',
      },
    ],
    refused: [
      {
        what: 'an archive without a version',
        name: 'a.zip',
        bytes: zip([{ name: 'a/go.mod', content: 'module a.b/c' }]),
        reason: /enter it/,
      },
    ],
  }),
}
