/**
 * Composer installs from each kind of repository that Composer 2 reads. A comment with a thread names the public report about another
 * registry that a package acts out.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { built, type Client, program } from '../../clients/client.js'
import { composerZip } from '../../support/composer-package.js'
import { tar, tgz } from '../../support/tar-writer.js'
import { bytes, status } from '../../support/upstream.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine, ComparedRunOptions, ComparedStep, ExplainedDifference } from '../comparing/comparison.js'
import { type ComposerLayout, ComposerStandIn } from './stand-in.js'

const [OLD, NEW] = [program('composer'), built('composer-new')]
const page = 'composer-mirrors.md'
/** locked.json is the lock file without its addresses, and installed.json has the same entries. */
const INSTALLED = { files: ['vendor', 'locked.json'], unsteady: /installed\.json$|\/\.git(?:\/|$)/ }
const ADDRESSES: ExplainedDifference = {
  matches:
    /^file composer\.lock: [-+] (?:"(?:url|notification-url)": |"source": \{|"type": "(?:git|hg)",|"reference": |\},?$)/,
  page,
  says: "The lock file has Cairn's address",
}

/** The repository is set in the home, since the lock file has a hash of the project's settings. */
async function composer(client: Client, machine: ComparedMachine, args: string, options: ComparedRunOptions = {}) {
  const repositories = { compared: { type: 'composer', url: machine.url }, packagist: false }
  const config = { 'secure-http': false, 'autoloader-suffix': 'Compared' }
  await machine.write({ '../home/composer/config.json': JSON.stringify({ repositories, config }) })
  const variables = {
    COMPOSER_HOME: join(machine.home, 'composer'),
    COMPOSER_NO_INTERACTION: '1',
    COMPOSER_ALLOW_SUPERUSER: '1',
    COMPOSER_ROOT_VERSION: '1.0.0',
    COMPOSER_NO_AUDIT: '1',
    COLUMNS: '500',
  }
  const ran = await machine.run(client, args.split(' '), { ...options, variables })
  const lock = await readFile(join(machine.project, 'composer.lock'), 'utf8').catch(() => '')
  const addresses =
    /\n {12}"source": \{[^}]*\},|\n {16}"url": .*|,\n {16}"mirrors": \[[^\]]*\]|\n {12}"notification-url": .*/g
  await machine.write({ 'locked.json': lock.replace(addresses, '') })
  return ran
}

async function update(
  client: Client,
  machine: ComparedMachine,
  require: Record<string, string>,
  options?: ComparedRunOptions,
) {
  await machine.write({ 'composer.json': JSON.stringify({ require }) })
  return composer(client, machine, 'update', options)
}

const codeOf = ({ project }: ComparedMachine, name: string) =>
  readFile(join(project, 'vendor', name, 'code.txt'), 'utf8')

/** Private Packagist and its like have the commit of an archive as a placeholder. Composer replaces it by itself only at the three large forges. */
function moveBranch(upstream: ComposerStandIn, code: string): string {
  const reference = upstream.forge.commit('far/tool', { 'code.txt': code })
  const { source, dist } = upstream.placeOf('far/tool', reference)
  upstream.list('far/tool', 'dev-fix/dates', {
    source,
    dist: { ...dist, url: `${upstream.forge.url}far/tool/zipball/%reference%` },
  })
  return reference
}

async function packagist(folder: string): Promise<ComposerStandIn & { firstCommit: string }> {
  const upstream = await ComposerStandIn.open('metadata-url', folder)
  // sonatype/nexus-public#1067 and #1041: two tags on one commit, so that the minified entry of the older one has no `dist`
  const shared = upstream.release('far/twin', 'v1.36.0')
  upstream.list('far/twin', 'v1.37.0', upstream.placeOf('far/twin', shared))
  upstream.release(
    'far/lib',
    'v1.0.0+build.5',
    {
      require: { 'far/twin': '1.36.0', 'far/meta': '*' },
      autoload: { 'psr-4': { 'Far\\': 'src/' }, files: ['code.txt'] },
      bin: ['run'],
      extra: {
        patches: { '#3120': 'b.patch', '#27': 'a.patch', 'by name': 'é\u2028.patch' },
        id: '#9007199254740993',
        'ids?': ['#9007199254740995', '1,9007199254740993,'],
        größé: '#9007199254740997',
      },
      abandoned: 'far/next',
      'published-time': '2020-02-02T00:00:00+00:00',
      unknown: { field: true },
    },
    { 'code.txt': '', run: '#!/bin/sh\n', 'src/again': '->../run' },
  )
  upstream.note('far/lib', {
    warning: 'far/lib moves to far/next',
    warnings: [{ versions: '<2', message: 'Only for Composer 1' }],
  })
  upstream.list('far/meta', '20240131', { type: 'metapackage', description: 'Undated', time: undefined })
  // nexus-repository-composer#114: a branch with a target-dir
  upstream.release('far/old', 'dev-master', {
    'target-dir': 'Far/Old',
    extra: { 'branch-alias': { 'dev-master': '1.8.x-dev' } },
  })
  upstream.release('far/wide', "dev-größe/it's@2")
  const firstCommit = moveBranch(upstream, 'first')
  moveBranch(upstream, 'second')
  return Object.assign(upstream, { firstCommit })
}

const REQUIRED = { 'far/lib': '^1', 'far/old': '1.8.x-dev', 'far/tool': 'dev-fix/dates', 'far/wide': '*@dev' }

for (const client of [OLD, NEW])
  compare({
    format: 'composer',
    title: `${client.name} at a repository like Packagist`,
    clients: [client, program('git')],
    upstream: packagist,
    steps: [
      {
        title: 'odd versions and fields, a warning and an abandoned package',
        async run(machine) {
          assert.match((await update(client, machine, REQUIRED)).output, /moves to far\/next/)
        },
        ...INSTALLED,
        files: [...INSTALLED.files, 'composer.lock'],
      },
      {
        title: '`update --lock` keeps the commit of a branch that has moved, and `outdated` reports it',
        change: (upstream) => void moveBranch(upstream, 'third'),
        async run(machine) {
          await composer(client, machine, 'update --lock')
          assert.equal(await codeOf(machine, 'far/tool'), 'second')
          assert.match((await composer(client, machine, 'outdated')).output, /far\/tool .* ! dev-fix\/dates \w{7}/)
        },
        ...INSTALLED,
      },
      {
        title: 'an update follows a release, a moved tag and a moved branch, and loses a deleted tag',
        change(upstream) {
          upstream.release('far/twin', 'v1.36.0', {}, { 'code.txt': 'moved' })
          upstream.release('far/lib', '1.1.0-p1', { require: { 'far/twin': '^1' } })
          upstream.list('far/twin', 'v1.37.0')
        },
        async run(machine) {
          await update(client, machine, REQUIRED)
          assert.deepEqual([await codeOf(machine, 'far/twin'), await codeOf(machine, 'far/tool')], ['moved', 'third'])
        },
        ...INSTALLED,
      },
      {
        title: 'a requirement names a commit that was never listed, beside a release with an advisory',
        isOnNewMachine: true,
        change(upstream) {
          upstream.release('far/twin', '1.38.0')
          upstream.note('far/twin', { 'security-advisories': [{ advisoryId: 'PKSA-1', affectedVersions: '>=1.38' }] })
        },
        async run(machine, { firstCommit }) {
          await update(client, machine, { 'far/tool': `dev-fix/dates#${firstCommit}`, 'far/twin': '^1' })
          assert.deepEqual(
            [await codeOf(machine, 'far/tool'), await codeOf(machine, 'far/twin')],
            ['first', client === NEW ? 'moved' : '1.38.0'],
          )
        },
        ...INSTALLED,
      },
      {
        title: 'an update that fails names the packages that provide a virtual one',
        async run(machine) {
          const { output } = await update(
            client,
            machine,
            { 'far/log-implementation': '*' },
            { fails: true, isListing: true },
          )
          assert.match(output, /following packages provide it:\s+- far\/logger Writes logs/)
        },
        ...INSTALLED,
      },
    ],
    differences: [ADDRESSES],
  })

function offerArchive(
  upstream: ComposerStandIn,
  name: string,
  version: string,
  type: string,
  ending: string,
  archive: Buffer,
): void {
  const path = `dist/${name}-${version}.${ending}`
  upstream.index.answer(`/php/${path}`, bytes(archive))
  const shasum = createHash('sha1').update(archive).digest('hex')
  upstream.list(name, version, { dist: { type, url: upstream.url + path, reference: `tags/${version}`, shasum } })
}

/** The first address of `far/mirrored` is a mirror that lacks it, the second its own, which is dead, and the third a mirror that has it. */
async function olderRepository(layout: ComposerLayout, folder: string): Promise<ComposerStandIn> {
  const upstream = await ComposerStandIn.open(layout, folder)
  upstream.root = {
    mirrors: [
      { 'dist-url': `${upstream.forge.url}late/%package%/%version%/%reference%.%type%` },
      { 'dist-url': '/php/early/%package%/%prettyVersion%.%type%', preferred: true },
    ],
  }
  const dead = (reference: string) => ({ dist: { type: 'zip', url: `${upstream.url}dead.zip`, reference } })
  upstream.index.answer('/php/dead.zip', status(404))
  upstream.list('far/mirrored', 'v1.0', dead('tags/1.0'))
  const hashed = createHash('md5').update('tags/1.0').digest('hex')
  upstream.forge.answer(`/late/far/mirrored/1.0.0.0/${hashed}.zip`, bytes(composerZip({}, 'late')))
  upstream.list('far/preferred', 'v1.0', dead('abcdef0'))
  upstream.index.answer('/php/early/far/preferred/v1.0.zip', bytes(composerZip({}, 'early')))
  const files = [{ name: 'package/code.txt', content: 'packed' }]
  offerArchive(upstream, 'far/asset', '1.0.0', 'tar', 'tgz', tgz(files))
  offerArchive(upstream, 'far/asset', '2.0.0', 'xz', 'tar.xz', execFileSync('xz', { input: tar(files) }))
  const cloned = {
    '.gitattributes': 'tests export-ignore\n',
    'tests/a b.txt': 'kept',
    run: '#!/bin/sh\n',
    again: '->run',
  }
  upstream.release('far/cloned', '1.0.0', { dist: undefined }, cloned)
  upstream.release('far/tagged', '1.0.0', { dist: undefined, source: upstream.placeOf('far/tagged', '1.0.0').source })
  upstream.forge.commit('far/tagged', { 'code.txt': 'after the tag' })
  // A source may name a commit by its first digits, or by the id of its tag.
  const short = upstream.forge.commit('far/short', { 'code.txt': 'short' }).slice(0, 8)
  upstream.list('far/short', '1.0.0', { source: upstream.placeOf('far/short', short).source })
  upstream.forge.commit('far/annotated', { 'code.txt': 'annotated' }, '1.0.0')
  const tag = upstream.forge.idOf('far/annotated', '1.0.0')
  upstream.list('far/annotated', '1.0.0', { source: upstream.placeOf('far/annotated', tag).source })
  const capitals = upstream.forge.commit('far/capitals', { 'code.txt': 'capitals' }).toUpperCase()
  upstream.list('far/capitals', '1.0.0', { source: upstream.placeOf('far/capitals', capitals).source })
  offerArchive(upstream, 'far/single', '1.0.0', 'file', 'phar', Buffer.from('one file'))
  offerArchive(upstream, 'far/packed', '1.0.0', 'gzip', 'sql.gz', gzipSync('one packed file'))
  if (layout === 'includes') upstream.release('Far/Capital', '1.0.0')
  return upstream
}

function olderSteps(client: Client, more: Record<string, string>): ComparedStep<ComposerStandIn>[] {
  const names = ['mirrored', 'preferred', 'cloned', 'tagged', 'short', 'annotated', 'capitals', 'single', 'packed']
  const required = { ...Object.fromEntries(names.map((name) => [`far/${name}`, '*'])), ...more }
  // Straight at the upstream, Composer reports each address that fails.
  const unsteady = /.*Failed downloading.*\n/g
  return [
    {
      title: 'archives at mirrors, single files, and versions that have only a source',
      run: async (machine) => void (await update(client, machine, { ...required, 'far/asset': '^1' }, { unsteady })),
      ...INSTALLED,
    },
    {
      title: 'a release and a new package change the hashes',
      change(upstream) {
        upstream.release('far/cloned', '1.1.0', { dist: undefined, require: { 'far/new': '*' } })
        upstream.release('far/new', '0.1.0')
      },
      async run(machine) {
        await update(client, machine, { ...required, 'far/asset': '^2' }, { unsteady })
        assert.equal(await codeOf(machine, 'far/new'), '0.1.0')
      },
      ...INSTALLED,
    },
  ]
}

const CLONED: ExplainedDifference = {
  matches: /^file (?:locked\.json: \+ (?:"dist": \{|"type": "zip",|"reference": "[\w.]+"|\},)$)/,
  page,
  says: 'A version that has only a `source` gets a `dist`',
}

const UNAUDITED: ExplainedDifference = {
  matches: /^output of `composer-new update`: \+ Warning from <registry>: This update avoids the known advisories/,
  page,
  says: 'An update warns if neither the upstream nor Cairn can audit',
}

// nexus-repository-composer#13 and #89: Drupal's and the assets' repositories have `provider-includes`
for (const [layout, client, more] of [
  ['provider-includes', NEW, {}],
  ['includes', OLD, { 'far/capital': '*' }],
] as const)
  compare({
    format: 'composer',
    title: `${client.name} at a repository with ${layout}`,
    clients: [client, program('git'), program('xz')],
    upstream: (folder) => olderRepository(layout, folder),
    steps: olderSteps(client, more),
    differences: client === NEW ? [CLONED, UNAUDITED] : [CLONED],
  })
