/** Publishes to Debian repositories whose results the shared tests check. */

import { gzipSync } from 'node:zlib'
import { ar, controlOf, debOf, membersOf } from '../../support/debian-package.js'
import { tar, tgz } from '../../support/tar-writer.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { put } from '../kit-parts/request.js'

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [
      put(
        '/pool/stable/main/upload',
        debOf({
          package: 'tool',
          version: '1:1.0-2',
          more: ' It works.\n .\n Well.\nDepends: libc6 (>= 2.36), python3:any | python, adduser\nHomepage: https://acme.test\nSection: utils\n',
        }),
      ),
    ],
    package: 'tool',
    version: '1:1.0-2',
    facts: {
      description: 'a package',
      keywords: ['utils'],
      authors: ['A <a@example.test>'],
      dependencies: [
        { name: 'libc6', range: '>= 2.36', kind: 'runtime' },
        { name: 'python3', range: '', kind: 'runtime' },
        { name: 'python', range: '', kind: 'optional' },
        { name: 'adduser', range: '', kind: 'runtime' },
      ],
      platforms: ['amd64'],
      readme: 'It works.\n\nWell.',
    },
  }),
  crowd: {
    publish: (name, i) => [put('/pool/stable/main/upload', debOf({ package: name, version: `1.${i}` }))],
    list: async (_, read) => {
      const [, digest] =
        / (\w{64}) \d+ main\/binary-amd64\/Packages\.gz/.exec(await read('/dists/stable/InRelease')) ?? []
      return read(`/dists/stable/main/binary-amd64/by-hash/SHA256/${digest}`)
    },
    listed: (name) => new RegExp(`^Package: ${name}$`, 'gm'),
    isBuilt: true,
    others: () => ['/dists/stable/main/binary-amd64/Packages.gz'],
    remove: (name) => ({ method: 'DELETE', path: `/pool/${name}/1.0/${name}_1.0_amd64.deb` }),
  },
  returning: () => ({
    publish: (body) => [put('/pool/stable/main/upload', body)],
    own: debOf({ package: 'returning' }),
    other: debOf({ package: 'returning', content: 'other' }),
    remove: async () => ({ method: 'DELETE', path: '/pool/returning/1.0/returning_1.0_amd64.deb' }),
    file: '/pool/returning/1.0/returning_1.0_amd64.deb',
    list: '/pool/returning/1.0/?format=json',
    listed: /"name":"returning_1\.0_amd64\.deb"/g,
  }),
  bundling(content) {
    const [version, control] = membersOf(tgz([{ name: './control', content: controlOf({ package: 'moss' }) }]))
    const data = { name: 'data.tar.gz', content: gzipSync(tar([{ name: './opt/bundle.tar', content }])) }
    return { publish: [put('/pool/stable/main/upload', ar([version, control, data]))], package: 'moss', version: '1.0' }
  },
  bareFiles: () => ({
    accepted: [
      {
        what: 'a package',
        name: 'leaf.deb',
        bytes: debOf({ package: 'leaf' }),
        published: ['leaf 1.0'],
        at: '/pool/leaf/1.0/leaf_1.0_amd64.deb',
      },
    ],
  }),
}
