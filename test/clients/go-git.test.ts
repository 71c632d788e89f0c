/**
 * Modules that are published with the commands in the snippet have the same checksums that the go command computes from the git repository,
 * so that users of the registry and users of git agree. The repository contains everything that the two could treat differently.
 */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { go } from '../../formats/go.js'
import { guidesOf } from '../../protocol/format/client-lines.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { moduleUrl } from '../support/go-module.js'
import { missing, newHome, program, type RunOptions, run, succeeds } from './client.js'

const GO = program('go')
const GIT = program('git')
const SHELL = program('sh')
const only = { skip: [GO, GIT, program('curl')].map((client) => missing(client).skip).find((skip) => skip !== false) }
const DEADLINE_MS = 600_000

/** The go command treats a path that ends in .git as a repository without asking the host. */
const TIDES = 'example.com/harbour/tides.git'
const PLAIN = 'example.com/harbour/plain.git'
const COMMIT_TIME = '2026-01-02T15:04:05Z'
const PSEUDO = '20260102150405'

const go121 = (module: string) => `module ${module}\n\ngo 1.21\n`
const VENDORED = {
  'vendor/modules.txt': '# example.com/x\n',
  'vendor/x/x.go': 'package x\n',
  'a/vendor/right.go': 'package vendor\n',
  'a/vendor/x/x.go': 'package x\n',
  'a/long/way/down/vendor/right.go': 'package vendor\n',
}

const TIDES_FILES: Record<string, string> = {
  'go.mod': go121(TIDES),
  LICENSE: 'Do as you like.\n',
  'tides.go': 'package tides\n',
  'table/high water.txt': 'six\nnoon\n',
  'empty.txt': '',
  'größe.go': 'package tides\n',
  ...VENDORED,
  '.gitattributes': 'dos/* text eol=crlf\nversion.go export-subst\ndocs export-ignore\nid.go ident\n',
  'dos/windows.txt': 'one\ntwo\n',
  'version.go': 'package tides\n\nconst Commit = "$Format:%H$"\n',
  'docs/read.md': 'Read this.\n',
  'id.go': 'package tides // $Id$\n',
  '.hg_archival.txt': 'repo: 0\n',
  // Nested modules. One of them only exists to keep strange files out of this module.
  'testdata/nested/go.mod': 'module nested\n',
  'testdata/nested/what: "why".txt': '',
  'testdata/shouting/GO.MOD': '',
  'testdata/shouting/aux.c': '',
  'sub/go.mod': go121(`${TIDES}/sub`),
  'sub/sub.go': 'package sub\n',
  'sub/deep/go.mod': go121(`${TIDES}/sub/deep`),
  'sub/deep/deep.go': 'package deep\n',
  'sub/deep/LICENSE': 'Ask first.\n',
  'new/go.mod': `module ${TIDES}/new\n\ngo 1.24.0\n`,
  ...Object.fromEntries(Object.entries(VENDORED).map(([path, text]) => [`new/${path}`, text])),
  'v2/go.mod': go121(`${TIDES}/v2`),
  'v2/tides.go': 'package tides\n',
  'sub/v3/go.mod': go121(`${TIDES}/sub/v3`),
  'sub/v3/sub.go': 'package sub\n',
}

/** By tag: the module and the version that the go command finds there. */
const TAGS: [repository: string, tag: string, module: string, version: string][] = [
  [TIDES, 'v1.0.0', TIDES, 'v1.0.0'],
  [TIDES, 'v2.0.0', `${TIDES}/v2`, 'v2.0.0'],
  [TIDES, 'sub/v0.1.0', `${TIDES}/sub`, 'v0.1.0'],
  [TIDES, 'sub/v3.0.0-rc.1', `${TIDES}/sub/v3`, 'v3.0.0-rc.1'],
  [TIDES, 'sub/deep/v1.2.3', `${TIDES}/sub/deep`, 'v1.2.3'],
  [TIDES, 'new/v1.0.0', `${TIDES}/new`, 'v1.0.0'],
  [PLAIN, 'v2.0.0', PLAIN, 'v2.0.0+incompatible'],
]

interface Downloaded {
  Path: string
  Version: string
  Sum: string
  GoModSum: string
}

describe('a module published from git with the snippet', () => {
  let fleet: TestFleet
  let base: string
  let fromGit: Map<string, Downloaded>
  const folders = new Map<string, string>()
  const published = new Map<string, string>()

  before(async () => {
    if (only.skip) return
    fleet = await testFleet({ nodes: 1 })
    const repository = { key: 'go-git', name: 'go-git', format: 'go', repo_type: 'local', is_public: true }
    await fleet.api('POST', '/api/v1/repositories', repository)
    base = `${fleet.nodeUrls[0]}/repository/go-git`
    folders.set(TIDES, await tides())
    folders.set(PLAIN, await committed({ 'plain.go': 'package plain\n', 'a/b.go': 'package a\n' }, ['v2.0.0']))
    const head = await succeeds(GIT, ['rev-parse', '--short=12', 'HEAD'], await at(TIDES))
    const versions = TAGS.map(([, , module, version]) => `${module}@${version}`)
    const pseudo = `v1.0.1-0.${PSEUDO}-${head.trim()}`
    fromGit = await downloads([...versions, `${TIDES}@${pseudo}`], await consumer('direct'))
    for (const [repository, tag, module, version] of TAGS) await publish(repository, tag, module, version)
    await publish(TIDES, 'HEAD', TIDES, pseudo)
    await until(async () => (await fetch(base + moduleUrl(TIDES, `${pseudo}.info`))).status === 200)
  })
  after(() => fleet?.close())

  for (const [, tag, module, version] of [...TAGS, [TIDES, 'HEAD', TIDES, 'v1.0.1-0'] as const])
    it(`has the checksums of git: ${module}@${version} from ${tag}`, only, async () => {
      const found = [...fromGit.values()].find((one) => one.Path === module && one.Version.startsWith(version))
      assert.ok(found)
      const { sum, go_mod_sum } = JSON.parse(published.get(`${module}@${found.Version}`) ?? '') as Record<
        string,
        string
      >
      assert.deepEqual({ sum, go_mod_sum }, { sum: found.Sum, go_mod_sum: found.GoModSum })
    })

  it('passes go mod verify with a go.sum that was written with git', only, async () => {
    const options = await consumer(base)
    const modules = TAGS.map(([, , module, version]) => fromGit.get(`${module}@${version}`)).filter((one) => !!one)
    const required = modules.map(({ Path, Version }) => `require ${Path} ${Version}\n`)
    await writeFile(join(options.cwd, 'go.mod'), `module example.com/consumer\n\ngo 1.21\n\n${required.join('')}`)
    const lines = modules.flatMap(({ Path, Version, Sum, GoModSum }) => [
      `${Path} ${Version} ${Sum}\n`,
      `${Path} ${Version}/go.mod ${GoModSum}\n`,
    ])
    await writeFile(join(options.cwd, 'go.sum'), lines.join(''))
    await succeeds(GO, ['mod', 'download'], options)
    assert.match(await succeeds(GO, ['mod', 'verify'], options), /all modules verified/)
    const sum = await readFile(join(options.cwd, 'go.sum'), 'utf8')
    assert.deepEqual(sum.trim().split('\n').sort(), lines.map((line) => line.trim()).sort())
  })

  it('can be published again, also as the zip file that the go command created from git', only, async () => {
    await publish(TIDES, 'v1.0.0', TIDES, 'v1.0.0')
    const options = await consumer('direct')
    await downloads([`${TIDES}@v1.0.0`], options)
    const zip = await readFile(join(options.home, 'go/pkg/mod/cache/download', TIDES, '@v/v1.0.0.zip'))
    const init = { method: 'PUT', headers: { authorization: fleet.admin }, body: new Uint8Array(zip) }
    assert.equal((await fetch(base + moduleUrl(TIDES, 'v1.0.0.zip'), init)).status, 200)
  })

  async function tides(): Promise<string> {
    const folder = await committed(TIDES_FILES, [])
    const options = { cwd: folder, home: await newHome(fleet.dir) }
    await symlink('LICENSE', join(folder, 'COPYING'))
    await symlink('table', join(folder, 'tables'))
    await writeFile(join(folder, 'run.sh'), '#!/bin/sh\n', { mode: 0o755 })
    const commit = (await succeeds(GIT, ['rev-parse', 'HEAD'], options)).trim()
    await mkdir(join(folder, 'submodule'))
    await succeeds(GIT, ['update-index', '--add', '--cacheinfo', `160000,${commit},submodule`], options)
    const tags = TAGS.filter(([repository]) => repository === TIDES).map(([, tag]) => tag)
    await commitAll(options, tags)
    await writeFile(join(folder, 'later.go'), 'package tides\n')
    await commitAll(options, [])
    return folder
  }

  async function committed(files: Record<string, string>, tags: string[]): Promise<string> {
    const folder = await mkdtemp(join(fleet.dir, 'git-'))
    for (const [path, text] of Object.entries(files)) {
      await mkdir(dirname(join(folder, path)), { recursive: true })
      await writeFile(join(folder, path), text)
    }
    const options = { cwd: folder, home: await newHome(fleet.dir) }
    await succeeds(GIT, ['init', '-q'], options)
    await commitAll(options, tags)
    return folder
  }

  async function commitAll(options: RunOptions, tags: string[]): Promise<void> {
    const variables = { GIT_AUTHOR_DATE: COMMIT_TIME, GIT_COMMITTER_DATE: COMMIT_TIME }
    await succeeds(GIT, ['add', '.'], options)
    const person = ['-c', 'user.name=a', '-c', 'user.email=a@example.test']
    await succeeds(GIT, [...person, 'commit', '-q', '-m', 'next'], { ...options, variables })
    for (const tag of tags) await succeeds(GIT, ['tag', tag], options)
  }

  async function at(repository: string): Promise<RunOptions> {
    return { cwd: folders.get(repository) ?? '', home: await newHome(fleet.dir) }
  }

  /** The lines that publish a module, as a user would paste them. */
  async function publish(repository: string, tag: string, module: string, version: string): Promise<void> {
    const [guide] = guidesOf(go, { base, key: 'go-git', user: 'YOU', isPublic: true })
    const script = (guide?.publish?.code ?? '')
      .replaceAll('example.com/your/module', module)
      .replace(/ v1\.0\.0$/m, ` ${tag}`)
      .replaceAll('v1.0.0', version)
      .replace('YOU:YOUR-TOKEN', `admin:${fleet.admin.replace('Bearer ', '')}`)
    const { code, stdout, output } = await run(SHELL, ['-ec', script], await at(repository))
    assert.equal(code, 0, output)
    assert.match(stdout, /"sum"/, output)
    published.set(`${module}@${version}`, stdout)
  }

  async function downloads(versions: string[], options: RunOptions): Promise<Map<string, Downloaded>> {
    const output = await succeeds(GO, ['mod', 'download', '-json', ...versions], options)
    const all = JSON.parse(`[${output.replace(/\}\s*\{(?=\s*"Path")/g, '},{')}]`) as Downloaded[]
    return new Map(all.map((one) => [`${one.Path}@${one.Version}`, one]))
  }

  /** An empty module in its own home, where git finds the repositories in their folders. */
  async function consumer(proxy: string): Promise<RunOptions & { variables: Record<string, string> }> {
    const cwd = await mkdtemp(join(fleet.dir, 'consumer-'))
    await writeFile(join(cwd, 'go.mod'), 'module example.com/consumer\n\ngo 1.21\n')
    const instead = [...folders].flatMap(([repository, folder], i) => [
      [`GIT_CONFIG_KEY_${i}`, `url.file://${folder}.insteadOf`],
      [`GIT_CONFIG_VALUE_${i}`, `https://${repository.replace(/\.git$/, '')}`],
    ])
    const variables = {
      GOPROXY: proxy,
      GONOSUMDB: 'example.com',
      GOFLAGS: '-modcacherw -mod=mod',
      GOTOOLCHAIN: 'local',
      GIT_CONFIG_COUNT: String(folders.size),
      ...Object.fromEntries(instead),
    }
    return { cwd, home: await newHome(fleet.dir), variables, deadlineMs: DEADLINE_MS }
  }
})
