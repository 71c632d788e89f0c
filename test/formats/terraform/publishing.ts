/** Publishes to Terraform repositories whose results the shared tests check. */
import { moduleTgz, providerPath, providerZip } from '../../support/terraform.js'
import { zip } from '../../support/zip-writer.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { put } from '../kit-parts/request.js'

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [put(providerPath('acme/tool', '1.0.0', 'linux_arm64'), providerZip('acme/tool'))],
    package: 'acme/tool',
    version: '1.0.0',
    facts: { keywords: ['provider'], platforms: ['linux/arm64'] },
  }),
  crowd: {
    // Ten releases with an archive for each platform.
    publish: (name, i) => [
      put(providerPath(`acme/${name}`, `1.0.${i % 10}`, `linux_a${i}`), providerZip(`acme/${name}`)),
    ],
    list: (name, read) => read(`/v1/providers/acme/${name}/versions`),
    listed: () => /"arch":/g,
  },
  returning: () => ({
    publish: (body) => [put('/acme/returning/aws/1.0.0.tar.gz', body)],
    own: moduleTgz(),
    other: moduleTgz('# other'),
    remove: async () => ({ method: 'DELETE', path: '/acme/returning/aws/1.0.0.tar.gz' }),
    file: '/acme/returning/aws/1.0.0.tar.gz',
    list: '/v1/modules/acme/returning/aws/versions',
    listed: /"version":"1\.0\.0"/g,
  }),
  bundling(content) {
    const program = { name: 'terraform-provider-moss', content: 'program', mode: 0o100755 }
    return {
      publish: [put(providerPath('acme/moss'), zip([program, { name: 'bundle.tar', content }]))],
      package: 'acme/moss',
      version: '1.0.0',
    }
  },
  bareFiles: () => ({
    accepted: [
      {
        what: 'a provider',
        name: 'terraform-provider-leaf_1.0.0_linux_amd64.zip',
        bytes: providerZip('acme/leaf'),
        fields: { namespace: 'acme' },
        published: ['acme/leaf 1.0.0'],
        at: providerPath('acme/leaf', '1.0.0', 'linux_amd64'),
      },
      {
        what: 'a module',
        name: 'any.tgz',
        bytes: moduleTgz(),
        fields: { namespace: 'acme', name: 'leaf', system: 'aws', version: 'v1.0.0' },
        published: ['acme/leaf/aws 1.0.0'],
        at: '/acme/leaf/aws/1.0.0.tar.gz',
      },
    ],
  }),
}
