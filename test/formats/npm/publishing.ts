/** Publishes to npm repositories whose results the shared tests check. */
import { packed, publishDocument } from '../../support/npm-package.js'
import { zip } from '../../support/zip-writer.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { put } from '../kit-parts/request.js'

const npm = { name: 'returning', version: '1.0.0' }
const MOSS = { name: 'moss', version: '1.0.0' }

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [
      put(
        '/tool',
        JSON.stringify(
          publishDocument({
            name: 'tool',
            version: '1.0.0',
            description: 'A tool',
            license: 'MIT',
            author: 'Ann <ann@acme.test>',
            repository: { type: 'git', url: 'git+ssh://git@code.test/acme/tool.git' },
            bugs: { url: 'https://code.test/acme/tool/issues' },
            dependencies: { base: '^1.0.0' },
            optionalDependencies: { fast: '2' },
            devDependencies: { tester: '3' },
            os: ['linux', 'darwin'],
            cpu: ['x64'],
          }),
        ),
        { 'content-type': 'application/json' },
      ),
    ],
    package: 'tool',
    version: '1.0.0',
    facts: {
      description: 'A tool',
      licence: 'MIT',
      authors: ['Ann <ann@acme.test>'],
      links: {
        homepage: null,
        source: 'https://code.test/acme/tool',
        issues: 'https://code.test/acme/tool/issues',
        documentation: null,
      },
      dependencies: [
        { name: 'base', range: '^1.0.0', kind: 'runtime' },
        { name: 'fast', range: '2', kind: 'optional' },
        { name: 'tester', range: '3', kind: 'development' },
      ],
      platforms: ['linux/x64', 'darwin/x64'],
      readme: '# tool',
    },
  }),
  crowd: {
    // The description is part of the package's notes, so each publish changes them.
    publish: (name, i) => [
      put(`/${name}`, JSON.stringify(publishDocument({ name, version: `1.0.${i}`, description: `Build ${i}` }))),
    ],
    list: (name, read) => read(`/${name}`),
    listed: () => /"tarball":/g,
    others: (name) => [`/-/v1/search?text=${name}`],
  },
  returning: () => ({
    publish: (tarball) => [put('/returning', JSON.stringify(publishDocument(npm, { tarball })))],
    own: packed(npm),
    other: packed(npm, [{ name: 'package/other', content: 'other' }]),
    remove: async (ask) => {
      const { _rev } = JSON.parse(await ask({ method: 'GET', path: '/returning?write=true' })) as { _rev: string }
      return { method: 'DELETE', path: `/returning/-rev/${_rev}` }
    },
    file: '/returning/-/returning-1.0.0.tgz',
    list: '/returning',
    listed: /"version":"1\.0\.0"/g,
  }),
  bundling(content) {
    const document = publishDocument(MOSS, { tarball: packed(MOSS, [{ name: 'package/bundle.tar', content }]) })
    return {
      publish: [put('/moss', JSON.stringify(document), { 'content-type': 'application/json' })],
      package: 'moss',
      version: '1.0.0',
    }
  },
  bareFiles() {
    const npm = { name: '@team/left', version: '1.2.0', bin: './cli.js', dependencies: { right: '^1.0.0' } }
    return {
      accepted: [
        {
          what: 'a tarball',
          name: 'team-left-1.2.0.tgz',
          bytes: packed(npm),
          published: ['@team/left 1.2.0'],
          at: '/@team/left/-/left-1.2.0.tgz',
        },
        {
          what: 'a prerelease',
          name: 'x.tgz',
          bytes: packed({ ...npm, version: '2.0.0-rc.1' }),
          published: ['@team/left 2.0.0-rc.1'],
          at: '/@team%2fleft',
          contains: /"latest":"1\.2\.0","next":"2\.0\.0-rc\.1"/,
        },
      ],
      refused: [
        { what: 'a file of another kind', name: 'a.zip', bytes: zip([]), reason: /file names end with \.tgz/ },
        { what: 'a broken archive', name: 'a.tgz', bytes: Buffer.from('no'), reason: /not whole gzip data/ },
        {
          what: 'other bytes of a version that is there',
          name: 'a.tgz',
          bytes: packed(npm, [{ name: 'package/more' }]),
          reason: /cannot publish over/,
        },
      ],
    }
  },
}
