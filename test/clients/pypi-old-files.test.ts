/**
 * Old public releases through a remote repository: a source archive as .tar.bz2 with a name that no current tool would give it, next to an
 * egg, an installer, and a version that is not valid today. Clients are offered everything that the upstream offers, and choose for
 * themselves. uv only accepts source archives as .tar.gz.
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { type Project, sdist } from '../support/python-package.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'
import { missing, newHome, ofPython, program, type RunOptions, succeeds } from './client.js'

const PYTHON = program('python3')
const PIP = ofPython('pip')
const UV = ofPython('uv')
const POETRY = ofPython('poetry')

const project: Project = { name: 'cairn-old', version: '1.0' }
const older: Project = { ...project, version: '0.5' }
const ARCHIVE = 'Cairn_Old-1.0.tar.bz2'
const GZIPPED = 'Cairn_Old-0.5.tar.gz'
const OTHERS = [
  GZIPPED,
  'cairn-old-2004d.tar.gz',
  'Cairn_Old-0.9-py2.7.egg',
  'Cairn-Old-0.9.win32-py2.7.exe',
  'cairn-old-0.8.tgz',
]

describe('an old release as .tar.bz2', missing(PYTHON), () => {
  let fleet: TestFleet
  let upstream: ScriptedUpstream
  let archive: Buffer
  const simple = (): string => `${fleet.nodeUrls[0]}/repository/old/simple/`

  before(async () => {
    upstream = await scriptedUpstream()
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    archive = await repacked(sdist(project).bytes)
    const files = [ARCHIVE, ...OTHERS].map((filename) => ({ filename, url: `/files/${filename}`, hashes: {} }))
    const page = { meta: { 'api-version': '1.1' }, name: project.name, files, versions: [] }
    upstream.answer('/simple/cairn-old/', bytes(Buffer.from(JSON.stringify(page))))
    upstream.answer(`/files/${ARCHIVE}`, bytes(archive))
    upstream.answer(`/files/${GZIPPED}`, bytes(sdist(older).bytes))
    const draft = { key: 'old', format: 'pypi', repo_type: 'remote', is_public: true, upstream_url: upstream.url }
    await fleet.api('POST', '/api/v1/repositories', draft)
    await until(async () => (await fetch(`${simple()}cairn-old/`)).status === 200)
  })
  after(async () => {
    await fleet.close()
    await upstream.close()
  })

  it('is listed with all other files of the upstream', async () => {
    const page = await (await fetch(`${simple()}cairn-old/`)).text()
    for (const file of [ARCHIVE, ...OTHERS]) assert.ok(page.includes(`>${file}</a>`), file)
  })

  it('is installed by pip', missing(PIP), async () => {
    const { options, target } = await targeted()
    await succeeds(PIP, ['install', '--index-url', simple(), '--target', target, 'cairn-old'], options)
    assert.match(await readFile(join(target, 'cairn_old.py'), 'utf8'), /"1\.0"/)
  })

  it('is ignored by uv, which installs the older .tar.gz with an old name', missing(UV), async () => {
    const { options, target } = await targeted()
    const index = ['--default-index', simple(), '--python', 'python3']
    await succeeds(UV, ['pip', 'install', ...index, '--target', target, 'cairn-old'], options)
    assert.match(await readFile(join(target, 'cairn_old.py'), 'utf8'), /"0\.5"/)
  })

  it('is locked by poetry with its hash', missing(POETRY), async () => {
    const { options } = await targeted()
    const lines = [
      '[tool.poetry]',
      'package-mode = false',
      '[tool.poetry.dependencies]',
      'python = ">=3.9"',
      'cairn-old = "1.0"',
      '[[tool.poetry.source]]',
      'name = "cairn"',
      `url = "${simple()}"`,
      'priority = "primary"',
    ]
    await writeFile(join(options.cwd, 'pyproject.toml'), `${lines.join('\n')}\n`)
    await succeeds(POETRY, ['lock'], options)
    const text = await readFile(join(options.cwd, 'poetry.lock'), 'utf8')
    assert.ok(text.includes(createHash('sha256').update(archive).digest('hex')), text)
    assert.ok(text.includes(ARCHIVE))
  })

  async function targeted(): Promise<{ options: RunOptions; target: string }> {
    const options = { cwd: await mkdtemp(join(fleet.dir, 'work-')), home: await newHome(fleet.dir) }
    const target = join(options.cwd, 'target')
    await mkdir(target)
    return { options, target }
  }

  /** The same archive, packed again by Python. */
  async function repacked(gzipped: Buffer): Promise<Buffer> {
    const { options } = await targeted()
    await writeFile(join(options.cwd, 'in'), gzipped)
    const code = 'import bz2, gzip; open("out", "wb").write(bz2.compress(gzip.open("in").read()))'
    await succeeds(PYTHON, ['-c', code], options)
    return readFile(join(options.cwd, 'out'))
  }
})
