/** conda, micromamba and pixi with the lines of the guide: own channels, a mirror and both merged, at the primary and at a node, also cut off. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { environmentOf } from '../../deploy/client-variables.js'
import { conda } from '../../formats/conda.js'
import { TOKEN } from '../../protocol/format/client-guide.js'
import { guidesOf } from '../../protocol/format/client-lines.js'
import { condaOf, repodataOf } from '../support/conda-package.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { bytes, type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'
import { built, missing, newHome, program, succeeds } from './client.js'
import { checkLockFile } from './lock-files.js'
import { cutOff } from './nodes.js'

const CLIENTS = ['conda', 'micromamba', 'pixi'].map(built)
const SUBDIR = process.arch === 'arm64' ? 'linux-aarch64' : 'linux-64'

describe('conda, micromamba and pixi', { skip: CLIENTS.map((one) => missing(one).skip).find(Boolean) ?? false }, () => {
  let fleet: TestFleet
  let upstream: ScriptedUpstream
  let token: string
  const atNode = (key: string) => `${fleet.nodeUrls[0]}/repository/${key}`

  function linesOf(
    client: string,
    base: string,
    name: string,
    steps: ('logIn' | 'configure' | 'install' | 'publish')[] = ['logIn', 'configure', 'install'],
  ): string {
    const target = {
      base,
      key: base.split('/').at(-1) ?? '',
      user: 'admin',
      isPublic: false,
      package: { name, version: '' },
    }
    const guide = guidesOf(conda, target).find((one) => one.client === client)
    return steps.map((step) => guide?.[step]?.code.replaceAll(TOKEN, token) ?? '').join('\n')
  }

  /** Runs lines in a new home that has these files, and returns it. */
  async function run(
    lines: string,
    files: Record<string, string | Buffer> = {},
    more: Record<string, string> = {},
  ): Promise<string> {
    const home = await newHome(fleet.dir)
    const cwd = join(home, 'tmp')
    for (const [name, content] of Object.entries(files)) await writeFile(join(cwd, name), content)
    const variables = {
      PATH: [...CLIENTS.map(({ command }) => dirname(command?.[0] ?? '')), process.env.PATH].join(':'),
      MAMBA_ROOT_PREFIX: cwd,
      CONDA_ENVS_PATH: join(cwd, 'envs'),
      CONDA_PKGS_DIRS: join(cwd, 'pkgs'),
      CONDA_NOTIFY_OUTDATED_CONDA: 'false',
      CONDA_NUMBER_CHANNEL_NOTICES: '0',
      RATTLER_AUTH_FILE: join(home, 'credentials.json'),
      ...more,
    }
    await succeeds(program('sh'), ['-ec', lines], { cwd, home, variables })
    return cwd
  }

  /** The versions and builds of installed packages. */
  function installed(folder: string, client: string, ...names: string[]): Promise<string[]> {
    const prefix = join(folder, client === 'pixi' ? '.pixi/envs/default' : 'envs/your-environment')
    return Promise.all(names.map((name) => readFile(join(prefix, 'share', `${name}.txt`), 'utf8')))
  }

  before(async () => {
    ;[fleet, upstream] = [
      await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } }),
      await scriptedUpstream(),
    ]
    const offered = [
      { name: 'moss', isOld: true },
      { name: 'moss', version: '2' },
      { name: 'your-package', version: '99' },
    ].map(condaOf)
    upstream.answer('/noarch/repodata.json', bytes(repodataOf(offered)))
    for (const one of offered) upstream.answer(`/${one.path}`, bytes(one.bytes))
    for (const repository of [
      { key: 'own' },
      {
        key: 'far',
        repo_type: 'remote',
        upstream_url: upstream.url,
        blocked: [{ name: 'moss', versions: '2', reason: 'Broken' }],
      },
      { key: 'all', repo_type: 'virtual', members: ['own', 'far'] },
    ])
      await fleet.api('POST', '/api/v1/repositories', { format: 'conda', is_public: false, ...repository })
    token = ((await fleet.api('POST', '/api/v1/auth/tokens', { name: 'ci', scopes: ['*'] })) as { value: string }).value
    await fleet.settled()
  })
  after(() => Promise.all([fleet.close(), upstream.close()]))

  it('pixi and curl publish conda packages through a node, and micromamba installs from the own channel', async () => {
    const own = condaOf({
      name: 'your-package',
      version: '1.0',
      subdir: SUBDIR,
      index: { depends: ['moss', 'fern >=1'] },
    })
    const fern = condaOf({ name: 'fern', isOld: true })
    await run(linesOf('pixi', atNode('own'), '', ['logIn', 'publish']), { [own.file]: own.bytes })
    await run(linesOf('conda', atNode('own'), '', ['publish']).replace(own.file, fern.file), {
      [fern.file]: fern.bytes,
    })
    const folder = await run(linesOf('micromamba', `${fleet.primaryUrl}/repository/own`, 'fern'))
    assert.deepEqual(await installed(folder, 'micromamba', 'fern'), ['1.0.0 0'])
    await fleet.settled()
  })

  it('micromamba installs from a mirror by the variables of `cairn run`, and its explicit list can be prefetched', async () => {
    const { variables } =
      environmentOf(conda, { base: atNode('far'), key: 'far', token, folder: fleet.dir }) ?? assert.fail()
    const lines =
      'micromamba create -y -n your-environment moss\nmicromamba env export -n your-environment --explicit --md5 >explicit.txt'
    const folder = await run(lines, {}, variables)
    assert.deepEqual(await installed(folder, 'micromamba', 'moss'), ['1.0.0 0'])
    await checkLockFile(folder, 'explicit.txt', fleet.nodeUrls[0] ?? '', 'far', token)
  })

  it('pixi solves with the full indexes of a virtual channel, and its lock file can be prefetched', async () => {
    const withoutShards = 'pixi config set --global repodata-config.disable-sharded true\n'
    const folder = await run(withoutShards + linesOf('pixi', atNode('all'), 'your-package'))
    assert.deepEqual(await installed(folder, 'pixi', 'your-package', 'moss'), ['1.0 0', '1.0.0 0'])
    await checkLockFile(folder, 'pixi.lock', fleet.nodeUrls[0] ?? '', 'all', token)
  })

  it('micromamba finds a version that was published after its last run', async () => {
    const versions = ['1', '2'].map((version) => condaOf({ name: 'reed', version }))
    const lines = versions.flatMap(({ file }) => [
      linesOf('micromamba', atNode('own'), '', ['publish']).replace('your-package-1.0-0.conda', file),
      linesOf('micromamba', atNode('own'), 'reed'),
    ])
    const folder = await run(lines.join('\n'), Object.fromEntries(versions.map((one) => [one.file, one.bytes])))
    assert.deepEqual(await installed(folder, 'micromamba', 'reed'), ['2 0'])
  })

  describe('at a node that is cut off', () => {
    before(() => cutOff(fleet))
    for (const { name } of CLIENTS)
      it(`${name} solves and installs own and mirrored packages without the primary`, async () => {
        const folder = await run(linesOf(name, atNode('all'), 'your-package'))
        assert.deepEqual(await installed(folder, name, 'your-package', 'moss', 'fern'), ['1.0 0', '1.0.0 0', '1.0.0 0'])
      })
  })
})
