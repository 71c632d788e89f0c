/** The documents of upstreams, and the facts that are then read from each version in them. */
import assert from 'node:assert/strict'
import { offers as alpineOffers } from '../../formats/alpine/upstream.js'
import { indexReader } from '../../formats/conda/index-reader.js'
import { readOffer as readDebianOffer } from '../../formats/debian/offer.js'
import { parseRelease } from '../../formats/debian/upstream.js'
import { formats } from '../../formats/index.js'
import { readResources } from '../../formats/nuget/resources.js'
import { parseReferrers } from '../../formats/oci/referrer.js'
import { readOffer as readRpmOffer } from '../../formats/rpm/offer.js'
import { parseRepomd } from '../../formats/rpm/upstream.js'
import { readSpecs } from '../../formats/rubygems/read-specs.js'
import { parseJson } from '../../formats/text/json.js'
import { readOsv } from '../../primary/protection/advisories/osv.js'
import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import type { DocumentSource } from '../../protocol/format/upstream.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { condaOf, repodataOf } from '../support/conda-package.js'
import { controlOf } from '../support/debian-package.js'
import { treeOf } from '../support/hub.js'
import { type FuzzTarget, ofBytes, streamOf } from './target.js'

const BASE = 'https://upstream.test/'
const SUM = 'ab'.repeat(32)
const AT = '2026-01-01T00:00:00Z'
const SERVICE_INDEX = JSON.stringify({
  version: '3.0.0',
  resources: [
    { '@id': `${BASE}r/`, '@type': 'RegistrationsBaseUrl/3.6.0' },
    { '@id': `${BASE}p/`, '@type': 'PackageBaseAddress/3.0.0' },
  ],
})
const SOURCE: DocumentSource = {
  base: BASE,
  url: `${BASE}leaf/`,
  headers: new Map(),
  read: async (path) => Buffer.from(path === 'config.json' ? `{"dl":"${BASE}dl"}` : SERVICE_INDEX),
  rest: async function* () {},
  part: () => Promise.reject(new RegistryError('upstream', 'There is no such part')),
}
const formatOf = (name: string) => formats.find((format) => format.name === name) ?? assert.fail(name)

function readFacts(format: string, name: string, offered: OfferedVersion | undefined): void {
  if (!offered) return
  const { facts, grammar } = formatOf(format)
  facts?.({ ...offered, package: name, files: [] }, undefined)
  grammar?.licence?.(offered.meta)
}

function listing(format: string, name: string, ...samples: (string | object)[]): FuzzTarget {
  const { parts, parse } = formatOf(format).upstream?.listing ?? assert.fail(format)
  const read = async (input: Buffer) => {
    for await (const [part, bytes] of parts?.(input) ?? [[name, input] as const])
      for (const offered of (await parse(part, bytes, SOURCE)).versions) readFacts(format, part, offered)
  }
  return ofBytes(
    `${format} listings`,
    read,
    ...samples.map((one) => (typeof one === 'string' ? one : JSON.stringify(one))),
  )
}

function dating(format: string, path: string, sample: object): FuzzTarget {
  const { read } = formatOf(format).upstream?.dateBeside?.(path) ?? assert.fail(format)
  return ofBytes(`${format} dates`, read, JSON.stringify(sample))
}

const MODEL = JSON.stringify({ id: 'a/leaf', sha: SUM.slice(24), lastModified: AT, cardData: { license: ['mit'] } })
const TREE = JSON.stringify(treeOf({ 'README.md': 'a', 'a/w.bin': Buffer.from('w') }))

async function readModel(info: Buffer, tree: Buffer): Promise<void> {
  const source = {
    ...SOURCE,
    repository: { key: 'far' },
    isRecorded: async () => false,
    pages: () => singleChunk(tree),
  }
  const found = await formatOf('huggingface').upstream?.lookup?.parse(
    { name: 'a/leaf', reference: 'main' },
    info,
    source,
  )
  readFacts('huggingface', 'a/leaf', { version: '', publishedAt: AT, files: [], meta: found?.meta ?? '' })
}

const NPM = {
  name: 'leaf',
  version: '1.0.0',
  description: 'd',
  license: { type: 'MIT' },
  keywords: ['a'],
  deprecated: 'old',
  author: { name: 'A' },
  repository: { url: 'git+https://git.test/a' },
  dependencies: { moss: '^1' },
  scripts: { install: 'a' },
  dist: { tarball: `${BASE}leaf/-/leaf-1.0.0.tgz`, shasum: SUM.slice(24), integrity: `sha512-${'A'.repeat(86)}==` },
}
const NUGET = {
  id: 'Leaf',
  version: '1.0.0',
  published: AT,
  listed: true,
  authors: 'A',
  tags: ['a'],
  licenseExpression: 'MIT',
  dependencyGroups: [{ targetFramework: 'net8.0', dependencies: [{ id: 'Moss', range: '[1.0.0, )' }] }],
  deprecation: { reasons: ['Legacy'], alternatePackage: { id: 'Fern' } },
}
const WHEEL = {
  filename: 'leaf-1.0-py3-none-any.whl',
  url: '../a.whl',
  hashes: { sha256: SUM },
  size: 1,
  yanked: 'why',
  'upload-time': AT,
  'requires-python': '>=3',
  'core-metadata': { sha256: SUM },
}
const CHART = {
  name: 'leaf',
  version: '1.0.0',
  created: AT,
  digest: SUM,
  urls: ['leaf-1.0.0.tgz'],
  keywords: ['a'],
  dependencies: [{ name: 'moss', version: '1' }],
}
const RPM_ENTRY = `<package type="rpm"><name>leaf</name><arch>noarch</arch><version epoch="1" ver="1.0" rel="1"/>
<checksum type="sha256">${SUM}</checksum><time file="1700000000"/><location href="leaf.rpm"/><format><rpm:license>MIT</rpm:license>
<rpm:requires><rpm:entry name="moss" flags="GE" ver="1"/></rpm:requires><file>/a</file></format></package>`
const OSV = {
  id: 'TEST-1',
  schema_version: '1.6.0',
  modified: AT,
  published: AT,
  aliases: ['CVE-2026-1'],
  summary: 's',
  details: 'd',
  severity: [{ type: 'CVSS_V3', score: 'CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H' }],
  references: [{ type: 'ADVISORY', url: `${BASE}a` }],
  database_specific: { severity: 'HIGH' },
  affected: [
    {
      package: { ecosystem: 'npm', name: 'leaf' },
      versions: ['1.0.0'],
      ranges: [{ type: 'SEMVER', events: [{ introduced: '0' }, { fixed: '1.2.0' }] }],
    },
  ],
}

export const UPSTREAMS: FuzzTarget[] = [
  dating('go', 'example.com/leaf/@v/v1.0.0.zip', { Version: 'v1.0.0', Time: AT }),
  dating('conan', 'leaf/1.0/_/_/revisions/a/packages/b/revisions/c/files/conan_package.tgz', {
    revisions: [{ revision: 'c', time: AT }],
  }),
  listing('npm', 'leaf', {
    name: 'leaf',
    'dist-tags': { latest: '1.0.0' },
    time: { '1.0.0': AT },
    versions: { '1.0.0': NPM },
  }),
  listing(
    'pypi',
    'leaf',
    { meta: { 'api-version': '1.1' }, name: 'leaf', files: [WHEEL] },
    `<html><base href="/a/"><a href="leaf-1.0.tar.gz#sha256=${SUM}" data-requires-python="&gt;=3" data-yanked>leaf-1.0.tar.gz</a></html>`,
  ),
  listing('cargo', 'leaf', {
    name: 'leaf',
    vers: '1.0.0',
    cksum: SUM,
    yanked: false,
    pubtime: AT,
    features: { a: [] },
    deps: [{ name: 'moss', req: '^1', kind: 'dev' }],
  }),
  listing('nuget', 'leaf', {
    items: [{ '@id': `${BASE}page`, items: [{ catalogEntry: NUGET, packageContent: `${BASE}leaf.1.0.0.nupkg` }] }],
  }),
  listing(
    'maven',
    'g:a',
    '<metadata><versioning><release>1.0</release><versions><version>1.0</version></versions><lastUpdated>20260101000000</lastUpdated></versioning></metadata>',
  ),
  listing(
    'helm',
    'leaf',
    { entries: { leaf: [CHART] } },
    `apiVersion: v1\nentries:\n  leaf:\n  - name: leaf\n    version: 1.0.0\n    created: "${AT}"\n    urls:\n    - leaf-1.0.0.tgz\n`,
  ),
  listing('go', 'example.test/leaf', `v1.0.0\nv1.1.0-rc.1 ${AT}\n`),
  listing('rubygems', 'leaf', `---\n1.0-java moss:>= 1&< 2,fern:= 1|checksum:${SUM},ruby:>= 3,created_at:${AT}\n`),
  listing('terraform', 'a/leaf', {
    versions: [{ version: '1.0.0', protocols: ['5.0'], platforms: [{ os: 'linux', arch: 'arm' }] }],
  }),
  listing('composer', 'a/leaf', {
    minified: 'composer/2.0',
    packages: {
      'a/leaf': [
        {
          version: 'v1.0',
          'published-time': AT,
          license: ['MIT'],
          require: { 'a/moss': '^1' },
          dist: { type: 'zip', url: `${BASE}%reference%`, reference: SUM },
        },
        { version: 'dev-main', require: '__unset' },
      ],
    },
  }),
  listing('conan', 'leaf/1.0', { revisions: [{ revision: SUM.slice(32), time: AT }] }),
  listing('huggingface', 'a/leaf', { branches: [{ name: 'main', targetCommit: SUM.slice(24) }], tags: [] }),
  ofBytes('huggingface revisions', (input) => readModel(input, Buffer.from(TREE)), MODEL),
  ofBytes('huggingface trees', (input) => readModel(Buffer.from(MODEL), input), TREE),
  listing('oci', 'leaf', { name: 'leaf', tags: ['1.0', 'latest'] }),
  ofBytes(
    'conda indexes',
    async (input) => {
      for await (const entries of indexReader.entries(streamOf(input), () => undefined))
        for (const offered of (await indexReader.read('noarch/', entries)).versions) readFacts('conda', 'leaf', offered)
    },
    repodataOf([condaOf({ name: 'leaf', index: { depends: ['moss >=1'], license: 'MIT', timestamp: 1 } })]),
  ),
  ofBytes('NuGet service indexes', (input) => readResources(input, new URL(BASE)), SERVICE_INDEX),
  ofBytes(
    'lists of referrers',
    parseReferrers,
    JSON.stringify({
      manifests: [{ mediaType: 'a/b', digest: `sha256:${SUM}`, size: 1, artifactType: 'c/d', annotations: { a: 'b' } }],
    }),
  ),
  ofBytes(
    'Release files',
    (input) => parseRelease('dists/a/Release', input),
    `Suite: a\nSHA256:\n ${SUM} 12 main/binary-amd64/Packages.gz\n`,
  ),
  ofBytes(
    'Debian lists',
    (input) => readFacts('debian', 'leaf', readDebianOffer(input)),
    controlOf({ package: 'leaf', more: `Depends: a (>= 1) | b\nFilename: pool/a.deb\nSize: 1\nSHA256: ${SUM}\n` }),
  ),
  ofBytes(
    'repomd.xml',
    (input) => parseRepomd('repodata/repomd.xml', input),
    `<repomd><data type="primary"><checksum type="sha256">${SUM}</checksum><location href="repodata/primary.xml.gz"/><size>1</size></data></repomd>`,
  ),
  ofBytes(
    'Alpine stanzas',
    (input) => readFacts('alpine', 'leaf', alpineOffers.read(input, 'x86/APKINDEX.tar.gz')),
    'P:leaf\nV:1.0-r0\nA:x86\nU:https://leaf.test\nD:moss>1 !fern\n\n',
  ),
  ofBytes('RPM lists', (input) => readFacts('rpm', 'leaf', readRpmOffer(input)), RPM_ENTRY),
  ofBytes(
    "Ruby's Marshal",
    readSpecs,
    Buffer.from(
      '\x04\b[\x06[\bI"\tleaf\x06:\x06ETU:\x11Gem::Version[\x06I"\b1.0\x06;\x00TI"\truby\x06;\x00T',
      'latin1',
    ),
  ),
  ofBytes('advisories', (input) => readOsv(parseJson(input), formats), JSON.stringify(OSV)),
]
