/** Publishes to NuGet repositories whose results the shared tests check. */
import { PUSH_TYPE, packageOf, pushForm } from '../../support/nuget-package.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { put } from '../kit-parts/request.js'

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [
      put(
        '/v3/publish/',
        pushForm(
          packageOf({
            id: 'Acme.Tool',
            version: '1.0.0',
            description: 'A tool',
            tags: 'cli fast',
            dependencies: { 'Acme.Base': '[1.0,2.0)' },
            more: '<license type="expression">MIT</license><projectUrl>https://acme.test/</projectUrl>',
          }),
        ),
        { 'content-type': PUSH_TYPE },
      ),
    ],
    package: 'Acme.Tool',
    version: '1.0.0',
    facts: {
      description: 'A tool',
      licence: 'MIT',
      keywords: ['cli', 'fast'],
      dependencies: [{ name: 'acme.base', range: '[1.0.0, 2.0.0)', kind: 'runtime' }],
    },
  }),
  crowd: {
    publish: (id, i) => [
      put('/v3/publish', pushForm(packageOf({ id, version: `1.0.${i}` })), { 'content-type': PUSH_TYPE }),
    ],
    list: (name, read) => read(`/v3/package/${name}/index.json`),
    listed: () => /"1\.0\.\d+"/g,
    others: (name) => [`/v3/search?q=${name}`],
  },
  returning: () => ({
    publish: (bytes) => [put('/v3/publish', pushForm(bytes), { 'content-type': PUSH_TYPE })],
    own: packageOf({ id: 'Returning', version: '1.0' }),
    other: packageOf({ id: 'Returning', version: '1.0', tags: 'other' }),
    file: '/returning/1.0.0/returning.1.0.0.nupkg',
    list: '/v3/package/returning/index.json',
    listed: /"1\.0\.0"/g,
  }),
  bundling(content) {
    const form = pushForm(packageOf({ id: 'moss', version: '1.0.0' }, [{ name: 'bundle.tar', content }]))
    return { publish: [put('/v3/publish/', form, { 'content-type': PUSH_TYPE })], package: 'moss', version: '1.0.0' }
  },
  bareFiles: () => ({
    accepted: [
      {
        what: 'a package',
        name: 'Left.1.0.0.nupkg',
        bytes: packageOf({ id: 'Left', version: '1.0.0' }),
        published: ['left 1.0.0'],
        at: '/v3/package/left/1.0.0/left.1.0.0.nupkg',
      },
    ],
  }),
}
