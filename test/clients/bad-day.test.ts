/** The page "The day a package turns bad", line by line in a shell, with npm and pip as the clients of a node that is finally cut off. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../deploy/root.js'
import { type TestFleet, testFleet, untilDespiteErrors } from '../support/fleet.js'
import { packed } from '../support/npm-package.js'
import { wheel } from '../support/python-package.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'
import { fails, missing, newHome, ofPython, program, type RunOptions, succeeds } from './client.js'
import { NPM } from './installers.js'
import { cutOff } from './nodes.js'

const PROGRAM = fileURLToPath(new URL('../../deploy/cairn.js', import.meta.url))
const PIP = ofPython('pip')
const SHELL = program('sh')
const PAGE = await readFile(join(packageRoot(), 'admin/manual/protection/bad-day.md'), 'utf8')
const LINES = [...PAGE.matchAll(/```sh\n(.*?)```/gs)].flatMap(([, block = '']) => block.trim().split('\n'))
/** The bad version is old enough to get in. The last one is young, and newer than the day that the page names. */
const PUBLISHED = {
  '1.3.0': '2020-01-01T00:00:00Z',
  '1.3.1': '2020-06-01T00:00:00Z',
  '1.4.0': new Date(Math.max(Date.now(), Date.parse('2026-12-25'))).toISOString(),
}

describe('the day a package turns bad', { skip: missing(NPM.client).skip || missing(PIP).skip }, () => {
  let fleet: TestFleet
  let upstream: ScriptedUpstream
  /** A build machine with its project and its caches. */
  let machine: RunOptions
  const ran = new Set<string>()

  const at = (path: string) => `${fleet.nodeUrls[0]}/repository/${path}`
  /** Runs the line of the page that has these words, and waits until the node has heard of it. */
  const follow = async (words: string, change = (line: string) => line) => {
    const line = LINES.find((one) => one.includes(words)) ?? assert.fail(`The page has no line with ${words}`)
    ran.add(line)
    const variables = { CAIRN_URL: fleet.primaryUrl, CAIRN_TOKEN: fleet.admin.slice('Bearer '.length) }
    const script = `cairn() { "${process.execPath}" "${PROGRAM}" "$@"; }\n${change(line)}`
    const said = await succeeds(SHELL, ['-c', script], {
      ...machine,
      variables: { ...machine.variables, ...variables },
    })
    await fleet.settled()
    return said
  }
  const npmVersion = async () =>
    JSON.parse(await readFile(join(machine.cwd, 'node_modules', 'left-pad', 'package.json'), 'utf8')).version
  const pip = (...wanted: string[]) => [
    ...['install', '--no-input', '--disable-pip-version-check', '--no-compile', '--retries=0'],
    ...['--index-url', at('pypi-all/simple/'), '--target', 'site', ...wanted],
  ]
  const pipVersion = async (...wanted: string[]) => {
    await rm(join(machine.cwd, 'site'), { recursive: true, force: true })
    await succeeds(PIP, pip(...wanted), machine)
    return /left_pad-([\d.]+)\.dist-info/.exec((await readdir(join(machine.cwd, 'site'))).join())?.[1]
  }

  before(async () => {
    upstream = await scriptedUpstream()
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    offerToNpm('left-pad', PUBLISHED)
    offerToNpm('table', { '1.0.0': PUBLISHED['1.3.0'] }, { 'left-pad': '^1.3.0' })
    offerToNpm('report', { '1.0.0': PUBLISHED['1.3.0'] }, { table: '^1.0.0' })
    offerToPip()
    for (const [format, path] of [
      ['npm', ''],
      ['pypi', 'simple/'],
    ]) {
      const create = (key: string, more: object) =>
        fleet.api('POST', '/api/v1/repositories', { key, format, is_public: true, ...more })
      await create(`${format}-remote`, { repo_type: 'remote', upstream_url: upstream.url + path })
      await create(`${format}-all`, { repo_type: 'virtual', members: [`${format}-remote`] })
    }
    const variables = { npm_config_registry: at('npm-all/'), npm_config_audit: 'false', PIP_CONFIG_FILE: '/dev/null' }
    machine = { cwd: await mkdtemp(join(fleet.dir, 'web-')), home: await newHome(fleet.dir), variables }
    await writeFile(join(machine.cwd, 'package.json'), JSON.stringify({ dependencies: { report: '1.0.0' } }))
    await writeFile(join(machine.cwd, 'requirements.txt'), 'left-pad==1.3.1\n')
  })
  after(async () => {
    await fleet?.close()
    await upstream?.close()
  })

  it('before that day, clients get no young version, and the lock file is saved', async () => {
    // The mirror has no archives, so the bad version is not known to be malware.
    await follow('protection start', (line) => `${line} --advisories-url ${upstream.url}osv`)
    await follow('--record-downloaders')
    assert.match(await follow('# gaps'), /^Minimum age: on$/m)
    await succeeds(NPM.client, NPM.install, machine)
    assert.equal(await npmVersion(), '1.3.1')
    assert.match(await follow('lock-file save'), /Saved shop\/web with 3 versions/)
  })

  it('on the day, one question finds the version, the path to it, the lock file and the downloader', async () => {
    await follow('--nothing-newer-than')
    assert.match(
      await (await fetch(at('npm-all/left-pad/-/left-pad-1.4.0.tgz'))).text(),
      /nothing newer than 2026-12-24/,
    )
    // Nodes report their downloads with their next heartbeat.
    const uses = async () => JSON.stringify(await fleet.api('GET', '/api/v1/who-uses?q=left-pad@1.3.1'))
    await untilDespiteErrors(async () => /"nodes":\["node-1"\].*"downloaders":\[\{/.test(await uses()))
    await untilDespiteErrors(async () => (await uses()).includes('"indirect_dependents":[{'))
    const said = await follow('# or MAL')
    assert.match(said, /^left-pad@1\.3\.1 +npm-remote +served .* node-1$/m)
    assert.match(said, /^table@1\.0\.0 +npm-remote +left-pad \^1\.3\.0$/m)
    assert.match(said, /^report@1\.0\.0 +npm-remote +table@1\.0\.0 > left-pad$/m)
    assert.match(said, /^shop\/web +left-pad@1\.3\.1 +admin/m)
    assert.match(said, /^no log-in +127\.0\.0\.1 +left-pad@1\.3\.1/m)
  })

  it('npm installs the blocked version from its cache until that is cleaned, and then takes an earlier one', async () => {
    assert.match(await follow('--block'), /^Blocked left-pad@1\.3\.1 in npm-remote$/m)
    await writeFile(join(fleet.dir, 'package-lock.json'), await readFile(join(machine.cwd, 'package-lock.json')))
    await succeeds(NPM.client, NPM.frozen, machine)
    assert.equal(await npmVersion(), '1.3.1')
    await follow('npm cache clean')
    assert.equal(await npmVersion(), '1.3.0')
  })

  it('the block leaves a Python package of that name alone, until the same line is run for it', async () => {
    assert.equal(await pipVersion('-r', 'requirements.txt'), '1.3.1')
    await follow('--block', (line) => line.replace('npm', 'pypi'))
    assert.equal(await pipVersion('left-pad'), '1.3.0')
  })

  it('a node that is cut off and restarted refuses the version to npm and pip', async () => {
    await cutOff(fleet)
    await fleet.stopNode(0)
    await fleet.startNode(0)
    await writeFile(join(machine.cwd, 'package-lock.json'), await readFile(join(fleet.dir, 'package-lock.json')))
    assert.match(
      await fails(NPM.client, NPM.frozen, machine),
      /left-pad@1\.3\.1 is blocked in npm-remote: steals tokens/,
    )
    assert.match(
      await fails(PIP, pip('-r', 'requirements.txt'), machine),
      /versions: 1\.3\.0\).*No matching distribution/s,
    )
  })

  it('the options in the comments end the block and the freeze, and no line of the page is left out', async () => {
    await fleet.startPrimary()
    await follow('--block', (line) => line.replace(/--block.*# until/, ''))
    await follow('--thaw', (line) => line.replace(/--nothing.*# until/, ''))
    assert.equal((await fetch(at('npm-all/left-pad/-/left-pad-1.3.1.tgz'))).status, 200)
    assert.doesNotMatch(await (await fetch(at('npm-all/left-pad/-/left-pad-1.4.0.tgz'))).text(), /nothing newer/)
    assert.deepEqual([...ran], LINES)
  })

  function offerToNpm(name: string, time: Record<string, string>, dependencies: Record<string, string> = {}): void {
    const entries = Object.keys(time).map((version) => {
      const [path, tarball] = [`${name}/-/${name}-${version}.tgz`, packed({ name, version, dependencies })]
      upstream.answer(`/${path}`, bytes(tarball))
      const integrity = `sha512-${createHash('sha512').update(tarball).digest('base64')}`
      return [version, { name, version, dependencies, dist: { tarball: upstream.url + path, integrity } }]
    })
    const document = { name, 'dist-tags': { latest: entries.at(-1)?.[0] }, versions: Object.fromEntries(entries), time }
    upstream.answer(`/${name}`, bytes(Buffer.from(JSON.stringify(document))))
  }

  function offerToPip(): void {
    const files = Object.entries(PUBLISHED).map(([version, time]) => {
      const made = wheel({ name: 'left-pad', version })
      upstream.answer(`/files/${made.file}`, bytes(made.bytes))
      const hashes = { sha256: createHash('sha256').update(made.bytes).digest('hex') }
      return { filename: made.file, url: `${upstream.url}files/${made.file}`, hashes, 'upload-time': time }
    })
    const page = JSON.stringify({ meta: { 'api-version': '1.1' }, name: 'left-pad', files })
    const type = { 'content-type': 'application/vnd.pypi.simple.v1+json' }
    upstream.answer('/simple/left-pad/', bytes(Buffer.from(page), type))
  }
})
