/** Publishes to conda repositories whose results the shared tests check. */
import { condaOf, condaZip } from '../../support/conda-package.js'
import { type Entry, tar } from '../../support/tar-writer.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { type KitRequest, put } from '../kit-parts/request.js'

const release = { name: 'returning', version: '1.0.0' }

export function condaWith(name: string, file: Entry): KitRequest {
  const index = { name: 'info/index.json', content: JSON.stringify(condaOf({ name }).record) }
  return put(`/noarch/${name}-1.0.0-0.conda`, condaZip(`${name}-1.0.0-0`, tar([index]), tar([file])))
}

export const publishing: PublishingCases = {
  facts: () => ({
    publish: ['3.11', '3.12'].map((python) => {
      const index = { license: 'MIT', depends: ['__glibc >=2.17', `python_abi ${python}.* *_cp`, 'zlib'] }
      const { path, bytes } = condaOf({
        name: 'tool',
        build: python,
        subdir: 'linux-64',
        index,
        about: { summary: 'A tool' },
      })
      return put(`/${path}`, bytes)
    }),
    package: 'tool',
    version: '1.0.0',
    facts: {
      description: 'A tool',
      licence: 'MIT',
      platforms: ['linux-64'],
      dependencies: [
        { name: 'python_abi', range: '3.11.*|3.12.*', kind: 'runtime' },
        { name: 'zlib', range: '', kind: 'runtime' },
      ],
    },
  }),
  crowd: {
    // Ten versions with many builds.
    publish: (name, i) => {
      const { path, bytes } = condaOf({ name, version: `1.${i % 10}`, build: `b${i}` })
      return [put(`/${path}`, bytes)]
    },
    list: (_, read) => read('/noarch/repodata.json'),
    listed: (name) => new RegExp(`"name":"${name}"`, 'g'),
  },
  returning: () => ({
    publish: (body) => [put('/noarch/returning-1.0.0-0.conda', body)],
    own: condaOf(release).bytes,
    other: condaOf({ ...release, about: { summary: 'Other bytes' } }).bytes,
    remove: async () => ({ method: 'DELETE', path: '/noarch/returning-1.0.0-0.conda' }),
    file: '/returning/noarch/returning-1.0.0-0.conda',
    list: '/noarch/repodata.json',
    listed: /"version":"1\.0\.0"/g,
  }),
  bundling: (content) => ({
    publish: [condaWith('moss', { name: 'bundle.tar', content })],
    package: 'moss',
    version: '1.0.0',
  }),
  bareFiles: () => ({
    accepted: [
      {
        what: 'a package, which is found in the folder of any channel',
        name: 'leaf-1.0.0-0.conda',
        bytes: condaOf({ name: 'leaf', subdir: 'osx-arm64' }).bytes,
        published: ['leaf 1.0.0'],
        at: '/team/stable/osx-arm64/leaf-1.0.0-0.conda',
      },
    ],
  }),
}
