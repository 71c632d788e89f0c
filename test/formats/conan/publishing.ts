/** Publishes to Conan repositories whose results the shared tests check. */
import { type ConanRevision, conanBinary, conanCache, conanRecipe } from '../../support/conan-package.js'
import { tgz } from '../../support/tar-writer.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { type KitRequest, put } from '../kit-parts/request.js'

export const conanUploads = (...revisions: ConanRevision[]): KitRequest[] =>
  revisions.flatMap(({ path, files }) => files.map(({ name, bytes }) => put(`${path}/files/${name}`, bytes)))

export const publishing: PublishingCases = {
  facts: () => ({
    publish: conanRecipe(
      'tool/1.0/_/_',
      `    name = "tool"
    license = ("MIT", "Apache-2.0")
    description = ("A tool "
                   "for work")
    url = 'https://code.test/acme/recipes'
    def requirements(self):
        self.requires("zlib/1.3.1")
        self.requires("openssl/[>=3 <4]")
    def build_requirements(self):
        self.tool_requires("cmake/3.27.1")
`,
    ).files.map((file) => put(`${conanRecipe('tool/1.0/_/_').path}/files/${file.name}`, file.bytes)),
    package: 'tool',
    version: '1.0',
    facts: {
      description: 'A tool for work',
      licence: 'MIT OR Apache-2.0',
      dependencies: [
        { name: 'zlib', range: '1.3.1', kind: 'runtime' },
        { name: 'openssl', range: '>=3 <4', kind: 'runtime' },
        { name: 'cmake', range: '3.27.1', kind: 'build' },
      ],
    },
  }),
  crowd: {
    // Each job of a build matrix uploads the same recipe, and then its own binary.
    publish: (name, i) => {
      const recipe = conanRecipe(`${name}/1.0/_/_`, '', [{ name: 'notes.txt', content: name }])
      return [recipe, conanBinary(recipe, { arch: `arch${i}` })].flatMap(({ path, files }) =>
        files.map((file) => put(`${path}/files/${file.name}`, file.bytes)),
      )
    },
    list: (name, read) => read(`/v2/conans/${name}/1.0/_/_/search`),
    listed: () => /"[0-9a-f]{40}":/g,
    others: (name) => [`/v2/conans/search?q=${name}*`],
  },
  returning() {
    const recipe = conanRecipe('returning/1.0/_/_')
    const [conanfile, conanmanifest] = recipe.files
    return {
      publish: (body) => [
        put(`${recipe.path}/files/conanfile.py`, body),
        put(`${recipe.path}/files/conanmanifest.txt`, conanmanifest?.bytes ?? ''),
      ],
      own: conanfile?.bytes ?? Buffer.alloc(0),
      remove: async () => ({ method: 'DELETE', path: recipe.path }),
      file: `/returning/1.0/_/_/revisions/${recipe.revision}/files/conanfile.py`,
      list: '/v2/conans/returning/1.0/_/_/revisions',
      listed: /"revision"/g,
    }
  },
  bundling(content) {
    const recipe = conanRecipe('moss/1.0.0/_/_')
    return {
      publish: conanUploads(recipe, conanBinary(recipe, {}, [{ name: 'bundle.tar', content }])),
      package: 'moss',
      version: '1.0.0',
    }
  },
  bareFiles() {
    const exported = [{ name: 'conandata.yml', content: 'a: 1' }]
    const packed = [
      { name: 'include/moss.h', content: '#pragma once' },
      { name: 'headers', type: '2', target: 'include' },
    ]
    const recipe = conanRecipe('moss/1.0/_/_', '', exported)
    const moss = { recipe, binary: conanBinary(recipe, { os: 'Linux' }, packed), exported, packed }
    return {
      accepted: [
        {
          what: 'a saved cache',
          name: 'moss.tgz',
          published: ['moss 1.0'],
          bytes: tgz(conanCache('moss/1.0', moss)),
          at: `${moss.binary.path}/files`,
          contains: /"metadata\/logs\/build.log".*"conan_package.tgz"|"conan_package.tgz".*"metadata\/logs\/build.log"/,
        },
      ],
      refused: [
        {
          what: 'an archive of something else',
          name: 'a.tgz',
          bytes: tgz([{ name: 'a' }]),
          reason: /with “conan cache save”/,
        },
        {
          what: 'an archive whose folders are mixed',
          name: 'a.tgz',
          bytes: tgz([
            ...conanCache('moss/2.0', { ...moss, recipe: conanRecipe('moss/2.0/_/_', '# 2') }),
            { name: 'one/e/late', content: 'late' },
          ]),
          reason: /does not keep the files of a folder together/,
        },
      ],
    }
  },
}
