/** The real clients of Artifactory and Nexus, at a node, with a private repository that was called Old.Files. `.ci/registries` installs them. */
import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { mkdir, readdir, readFile, readlink, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'
import { WRAPPED_FILES } from '../support/package-files.js'
import { fails, missing, newHome, program, type RunOptions, run, succeeds } from './client.js'
import { clientAt, JF, QUIET_JF } from './jfrog.js'

const DOHQ = clientAt('dohq-artifactory', 'products/bin/python')
const NEXUS3 = clientAt('nexus3-cli', 'products/bin/nexus3')
const LARGE = randomBytes(300_000)
const FILES = { 'a.txt': 'a', 'b c+é.txt': 'bb', 'sub/d.txt': 'ddd', 'sub/deep/e.log': 'eeee', 'large.bin': LARGE }

describe('pipelines for Artifactory and Nexus', () => {
  let fleet: TestFleet
  let options: RunOptions
  let [url, token] = ['', '']
  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    url = fleet.nodeUrls[0] ?? ''
    const { items } = (await fleet.api('GET', '/api/v1/edge-nodes')) as { items: { id: string }[] }
    await fleet.api('PATCH', `/api/v1/edge-nodes/${items[0]?.id}`, { repositories: ['*'] })
    const create = (more: object) =>
      fleet.api('POST', '/api/v1/repositories', { format: 'raw', is_public: false, ...more })
    await create({ key: 'generic-local', former_names: ['Old.Files'], allow_redeploy: true })
    await create({ key: 'all', repo_type: 'virtual', members: ['generic-local'], publish_to: 'generic-local' })
    for (const { format } of WRAPPED_FILES) {
      const member = `own-${format}`
      await create({ key: member, format })
      await create({ key: `all-${format}`, format, repo_type: 'virtual', members: [member], publish_to: member })
    }
    token = ((await fleet.api('POST', '/api/v1/auth/tokens', { name: 'ci', scopes: ['*'] })) as { value: string }).value
    await until(
      async () => (await fetch(`${url}/repository/all/`, { headers: { authorization: `Bearer ${token}` } })).ok,
    )
    const home = await newHome(fleet.dir)
    const variables = {
      ...QUIET_JF,
      PATH: `${dirname(JF.command?.[0] ?? '/')}:${process.env.PATH}`,
      CAIRN_TOKEN: token,
      NEXUS3_URL: url,
      NEXUS3_USERNAME: 'ci',
      NEXUS3_PASSWORD: token,
    }
    options = { home, cwd: home, variables }
    await mkdir(join(home, 'in/sub/deep'), { recursive: true })
    for (const [path, content] of Object.entries(FILES)) await writeFile(join(home, 'in', path), content)
  })
  after(() => fleet.close())
  const assertDownloaded = async (folder: string) => {
    for (const [path, content] of Object.entries(FILES))
      assert.ok(Buffer.from(content).equals(await readFile(join(options.cwd, folder, path))), path)
  }

  describe('jf', missing(JF), () => {
    const line = (args: string[]) => ['rt', ...args, `--url=${url}/artifactory`, `--access-token=${token}`]
    const jf = (...args: string[]) => succeeds(JF, line(args), options)
    const search = async (...args: string[]): Promise<{ path: string; sha1: string; props?: object }[]> =>
      JSON.parse(await jf('search', ...args))
    before(async () => {
      await jf('upload', 'in/(*).txt', 'Old.Files/jf/{1}.txt', '--target-props=os=linux,mac;note=a b/c\\,d')
      await jf('upload', 'in/(*)', 'all/jf/{1}', '--exclusions=*.txt', '--build-name=app', '--build-number=7')
    })

    it('pings', async () => assert.match(await jf('ping'), /^OK/))

    const SEARCHES: [args: string[], found: string[]][] = [
      [['Old.Files/jf/*.txt'], ['a.txt', 'b c+é.txt', 'sub/d.txt']],
      [['Old.*/jf/sub/*'], ['sub/d.txt', 'sub/deep/e.log']],
      [
        ['all/jf/*.txt', '--recursive=false'],
        ['a.txt', 'b c+é.txt'],
      ],
      [
        ['all/jf/', '--exclusions=*/sub/*;*.bin'],
        ['a.txt', 'b c+é.txt'],
      ],
      [['all/jf/sub/', '--props=os=mac;note=a b*'], ['sub/d.txt']],
      [
        ['all/jf/', '--props=build.name=app;build.number=7'],
        ['large.bin', 'sub/deep/e.log'],
      ],
      [
        ['all/jf/', '--exclude-props=os=lin*'],
        ['large.bin', 'sub/deep/e.log'],
      ],
      [
        ['all/jf/sub/', '--include-dirs'],
        ['sub/d.txt', 'sub/deep', 'sub/deep/e.log'],
      ],
      [
        ['all/jf/', '--sort-by=size', '--sort-order=desc', '--offset=1', '--limit=2'],
        ['sub/deep/e.log', 'sub/d.txt'],
      ],
    ]
    for (const [args, found] of SEARCHES)
      it(`searches ${args.join(' ')}`, async () => {
        assert.deepEqual(
          (await search(...args)).map(({ path }) => path.replace(/^(?:Old.Files|all)\/jf\//, '')),
          found,
        )
      })

    it('shows checksums and properties, and changes properties through a virtual repository', async () => {
      await jf('set-props', 'all/jf/a.txt', 'qa=passed,signed')
      await jf('delete-props', 'all/jf/a.txt', 'os')
      const [found] = await search('Old.Files/jf/a.txt', '--limit=1')
      assert.equal(found?.sha1, createHash('sha1').update('a').digest('hex'))
      assert.deepEqual(found.props, { note: ['a b/c,d'], qa: ['passed', 'signed'] })
    })

    it('deploys by checksum, and downloads in ranges', async () => {
      const variables = { ...options.variables, JFROG_CLI_LOG_LEVEL: 'DEBUG' }
      const { output } = await run(JF, line(['upload', 'in/(*)', 'all/again/{1}']), { ...options, variables })
      assert.match(output, /checksum deploy/i)
      await jf('download', 'all/again/', 'out/', '--min-split=100', '--split-count=3')
      await assertDownloaded('out/again')
    })

    for (const { format, file, bytes } of WRAPPED_FILES)
      it(`publishes a ${format} package with properties, and downloads it again`, async () => {
        await writeFile(join(options.cwd, file), bytes)
        await jf('upload', file, `all-${format}/`, '--target-props=qa=passed')
        await jf('download', `own-${format}/*`, `${format}/`, '--props=qa=passed', '--flat')
        assert.deepEqual(await readFile(join(options.cwd, format, file)), bytes)
      })

    it('restores a symbolic link, but not after a file has replaced it', async () => {
      await symlink('in/a.txt', join(options.cwd, 'link'))
      await jf('upload', 'link', 'all/link', '--symlinks')
      await jf('download', 'all/link', 'links/')
      assert.equal(await readlink(join(options.cwd, 'links/link')), 'in/a.txt')
      await fleet.api('PUT', '/artifactory/all/link', 1)
      await until(async () => (await search('all/link'))[0]?.props === undefined)
      await jf('download', 'all/link', 'plain/')
      assert.equal(await readFile(join(options.cwd, 'plain/link'), 'utf8'), '1')
    })

    it('deletes the files that an upload with --sync-deletes no longer has', async () => {
      await jf('upload', 'in/(*)', 'Old.Files/sync/{1}')
      await jf('upload', 'in/a.txt', 'Old.Files/sync/a.txt', '--sync-deletes=Old.Files/sync/', '--quiet')
      assert.deepEqual(
        (await search('all/sync/')).map(({ path }) => path),
        ['all/sync/a.txt'],
      )
    })

    it('keeps excluded files when it deletes the folders around them', async () => {
      await jf('upload', 'in/(*)', 'Old.Files/old/{1}')
      await jf('delete', 'Old.Files/old/', '--exclusions=*.log', '--quiet')
      assert.deepEqual(
        (await search('all/old/')).map(({ path }) => path),
        ['all/old/sub/deep/e.log'],
      )
    })

    it('publishes build-info', () => jf('build-publish', 'app', '7').then(() => undefined))

    it("shows Cairn's own way for what is not offered", async () => {
      const refused = (...args: string[]) => fails(JF, line(args), options)
      assert.match(await refused('docker-promote', 'app', 'generic-local', 'all'), /cairn release promote/)
      assert.match(await refused('download', 'all/', '--build=app/7', '--include-deps=true'), /cairn build show/)
      assert.match(await refused('search', 'all/', '--archive-entries=x'), /api\/v1\/search\/artifacts/)
      assert.match(
        await refused('upload', 'in/large.bin', 'all/x.zip', '--explode'),
        /Unpack the archive|does not offer unpacking/,
      )
    })

    it("runs the manual's example", async () => {
      const page = await readFile(join(packageRoot(), 'admin/manual/moving-in/pipelines.md'), 'utf8')
      const script = page.split('```')[1]?.slice('sh'.length).replaceAll('http://127.0.0.1:8080', url) ?? ''
      assert.match(await succeeds(program('sh'), ['-ec', script], options), /hello\n$/)
      assert.deepEqual(await readdir(join(options.cwd, 'newest/app')), ['app-1.txt'])
    })
  })

  it('dohq-artifactory deploys, walks folders, and reads and changes properties', missing(DOHQ), async () => {
    const script = `
import hashlib, os, sys
from artifactory import ArtifactoryPath, ArtifactoryException
root = ArtifactoryPath(sys.argv[1] + '/artifactory/Old.Files/py', apikey=os.environ['CAIRN_TOKEN'])
file, copy = root / 'sub/d e.txt', root / 'copy.txt'
assert not file.exists()
file.deploy_file('in/sub/d.txt', parameters={'os': ['linux', 'mac']}, quote_parameters=True)
assert file.stat().md5 == hashlib.md5(b'ddd').hexdigest() and root.is_dir()
assert file.properties == {'os': ['linux', 'mac']}
file.properties = {'qa': 'a,b'}
assert file.properties == {'qa': ['a,b']}
copy.deploy_by_checksum(sha1=file.stat().sha1)
assert copy.read_bytes() == b'ddd' and copy.properties == {}
assert sorted(one.name for one in root.glob('**/*.txt')) == ['copy.txt', 'd e.txt']
assert [one['name'] for one in root.aql('items.find', {'repo': 'all', '@qa': 'a,b'})] == ['d e.txt']
copy.unlink()
assert [one.name for one in root] == ['sub']
file.copy(copy)
assert copy.read_bytes() == b'ddd' and copy.properties == {'qa': ['a,b']}
try: file.copy(ArtifactoryPath(sys.argv[1] + '/artifactory/all/py/other.txt', apikey=os.environ['CAIRN_TOKEN']))
except ArtifactoryException as error: print(error)`
    assert.match(await succeeds(DOHQ, ['-c', script, url], options), /^all is a virtual repository/)
  })

  it('nexus3-cli uploads, lists and downloads, and shows why it cannot delete', missing(NEXUS3), async () => {
    await succeeds(NEXUS3, ['upload', 'in/', 'all/nx/'], options)
    assert.equal(await succeeds(NEXUS3, ['list', 'all/nx/sub/'], options), 'nx/sub/d.txt\nnx/sub/deep/e.log\n')
    await succeeds(NEXUS3, ['download', 'Old.Files/nx/', 'from-nexus/'], options)
    await assertDownloaded('from-nexus/nx')
    assert.match(await fails(NEXUS3, ['delete', 'Old.Files/nx/a.txt'], options), /cairn remove/)
    assert.match(await fails(NEXUS3, ['repository', 'list'], options), /cairn repo/)
  })
})
