/** Publishes and audits that are small to send and costly to read. They are rows of costly-requests.ts, and need what it prepares. */
import { gzipSync } from 'node:zlib'
import { chart } from './chart.js'
import type { CostlyRequest, SetUpCall } from './costly-requests.js'
import { crateOf, manifestOf, publishBody } from './crate.js'
import { ar } from './debian-package.js'
import { gemspecOf, membersOf } from './gem.js'
import { moduleZip } from './go-module.js'
import { publishDocument } from './npm-package.js'
import { rpmPackage } from './rpm-package.js'
import { pax, tar, tgz } from './tar-writer.js'

const MIB = 1024 * 1024
const BYTES = 'application/octet-stream'
const many = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at))

export async function prepareCostlyPackages(call: SetUpCall): Promise<void> {
  for (const format of ['helm', 'rubygems', 'cargo', 'go', 'debian', 'rpm', 'maven', 'conan'])
    await call('POST', '/api/v1/repositories', { key: `costly-${format}`, format, is_public: true })
  await call('POST', '/api/v1/advisory-sources/audited/files', {
    id: 'OWN-1',
    modified: '2026-01-01T00:00:00Z',
    affected: [
      {
        package: { ecosystem: 'npm', name: 'weak' },
        ranges: [{ type: 'SEMVER', events: [{ introduced: '0' }, { fixed: '2.0.0' }] }],
      },
    ],
  })
}

const to = (method: CostlyRequest['method'], format: string, path: string) => ({
  method,
  path: () => `/repository/costly-${format}/${path}`,
  ...(format === 'npm' ? {} : { type: BYTES }),
})
const bulk = to('POST', 'npm', '-/npm/v1/security/advisories/bulk')
const quick = to('POST', 'npm', '-/npm/v1/security/audits/quick')
const versions = (count: number) => JSON.stringify({ weak: many(count, (at) => `1.0.${at}`) })
const nested = (levels: number) => `${'{"dependencies":{"a":'.repeat(levels)}{}${'}}'.repeat(levels)}`
const users = (count: number) =>
  JSON.stringify({
    dependencies: Object.fromEntries(
      many(count, (at) => [
        `user-${at}`,
        { version: '1.0.0', dependencies: { [at % 20 ? 'sound' : 'weak']: { version: `1.0.${at}` } } },
      ]),
    ),
  })
const goModule = (files: Record<string, string>, goMod = 'module example.com/m\n') =>
  moduleZip({ module: 'example.com/m', version: 'v1.0.0', files, goMod })

export const COSTLY_PACKAGES: CostlyRequest[] = [
  {
    what: 'an audit of 600,000 versions',
    ...bulk,
    body: () => versions(600_000),
    status: 413,
    says: /200,000 versions/,
  },
  { what: 'an audit of 20,000 versions', ...bulk, body: () => versions(20_000), status: 200, says: /OWN-1/ },
  { what: 'an audit of a tree of 80,000 packages', ...quick, body: () => users(40_000), status: 200, says: /"review"/ },
  { what: 'an audit of a tree of 50,000 levels', ...quick, body: () => nested(50_000), status: 413, says: /levels/ },
  { what: 'an audit of a tree of 300 levels', ...quick, body: () => nested(300), status: 413, says: /200 levels/ },
  {
    what: 'an npm package with 100,000 dependencies',
    ...to('PUT', 'npm', 'needy'),
    body() {
      const dependencies = Object.fromEntries(many(100_000, (at) => [`d${at}`, '1']))
      return JSON.stringify(publishDocument({ name: 'needy', version: '1.0.0', dependencies }))
    },
    status: 413,
    says: /256 KiB/,
  },
  {
    what: 'an npm package with 100,000 fields',
    ...to('PUT', 'npm', 'wide'),
    body() {
      const fields = Object.fromEntries(many(100_000, (at) => [`f${at}`, 1]))
      return JSON.stringify(publishDocument({ ...fields, name: 'wide', version: '1.0.0' }))
    },
    status: 413,
    says: /2,000 fields/,
  },
  {
    what: 'an npm publish with 290,000 keys in one field',
    ...to('PUT', 'npm', 'keyed'),
    body() {
      const config = Object.fromEntries(many(290_000, (at) => [`k${at}`, 1]))
      return JSON.stringify({ ...publishDocument({ name: 'keyed', version: '1.0.0' }), config, name: 'other' })
    },
    status: 400,
    says: /not about keyed/,
  },
  {
    what: 'a packument with a million values that npm sends back unchanged',
    ...to('PUT', 'npm', 'left'),
    body: () => JSON.stringify({ versions: { '1.0.0': { files: many(500_000, (at) => [at]) } } }),
    status: 201,
    says: /"ok":true/,
  },
  {
    what: 'a Chart.yaml with 100,000 keywords',
    ...to('POST', 'helm', 'api/charts'),
    body: () => chart({ name: 'wordy', version: '1.0.0', more: `keywords: [${'a,'.repeat(100_000)}]\n` }),
    status: 400,
    says: /more than 80000 words/,
  },
  {
    what: 'a gem whose aliases repeat a text of 60 kB 4,000 times',
    ...to('POST', 'rubygems', 'api/v1/gems'),
    body() {
      const authors = `- &a ${'a'.repeat(60_000)}\n${'- *a\n'.repeat(4000)}`
      return tar(membersOf(gemspecOf({ name: 'echo', version: '1.0' }).replace('- Ann\n', authors), tgz([])))
    },
    status: 413,
    says: /1,000,000 characters/,
  },
  {
    what: 'a crate of another name with 200,000 tables in its Cargo.toml',
    ...to('PUT', 'cargo', 'api/v1/crates/new'),
    body() {
      const draft = { name: 'tables', vers: '1.0.0' }
      return publishBody(draft, crateOf(draft, [], manifestOf('other', '1.0.0') + '\n[[bin]]'.repeat(200_000)))
    },
    status: 400,
    says: /contradicts itself/,
  },
  {
    what: 'a POM of 4 MiB of references',
    ...to('PUT', 'maven', 'a/b/1/b-1.pom'),
    body: () => `<project>${'&lt;'.repeat(MIB - 10)}</project>`,
    status: 400,
    says: /names no groupId/,
  },
  {
    what: 'a Go module with paths of 2,000 folders',
    ...to('PUT', 'go', 'example.com/m/@v/v1.0.0.zip'),
    body: () => goModule(Object.fromEntries(many(500, (at) => [`${at}/${'A/'.repeat(2000)}f`, '']))),
    status: 413,
    says: /100 levels/,
  },
  {
    what: 'a go.mod of a million lines',
    ...to('PUT', 'go', 'example.com/m/@v/v1.0.0.zip'),
    body: () => goModule({}, 'a b\n'.repeat(1_000_000)),
    status: 413,
    says: /100,000 lines/,
  },
  {
    what: 'a Debian package with 16 MiB before its control file',
    ...to('POST', 'debian', ''),
    body: () =>
      ar([
        { name: 'debian-binary', content: Buffer.from('2.0\n') },
        { name: '_filling', content: Buffer.alloc(16 * MIB) },
      ]),
    status: 413,
    says: /9 MiB/,
  },
  {
    what: 'an RPM package with 500,000 dependencies',
    ...to('PUT', 'rpm', 'upload'),
    body() {
      const names = many(500_000, (at) => `d${at}`)
      return rpmPackage({
        name: 'needy',
        tags: [
          [1049, names],
          [1048, names.map(() => 0)],
          [1050, names.map(() => '')],
        ],
      })
    },
    status: 413,
    says: /100,000 dependencies/,
  },
  {
    what: 'a Conan archive with a link and 2,000 paths of 2,000 folders',
    ...to('PUT', 'conan', `v2/conans/deep/1.0/_/_/revisions/${'a'.repeat(32)}/files/conan_export.tgz`),
    body() {
      const deep = (at: number) => [
        { name: 'x', type: 'x', content: pax('path', `${'a/'.repeat(2000)}${at}`) },
        { name: 'f' },
      ]
      return gzipSync(
        tar([{ name: 'link', type: '2', target: '/etc' }, ...many(2000, deep).flat(), { name: 'link/f' }]),
      )
    },
    status: 400,
    says: /through a link/,
  },
]
