/** `cairn repo`, `connect`, `run`, `prefetch` and `ready` with mirrors of download sites. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { before, describe, it } from 'node:test'
import { packageRoot } from '../../../../deploy/root.js'
import { type Client, newHome, program, type Ran, run, succeeds } from '../../../clients/client.js'
import { cutOff } from '../../../clients/nodes.js'
import { keepSecrets } from '../../../support/heard.js'
import { type SiteMirror, SiteMirrors } from './mirrors.js'
import { NODE_PLATFORM, PLATFORM, RUST_HOST, releaseNode, releaseRust } from './releases.js'

const CAIRN: Client = { name: 'cairn', command: [process.execPath, join(packageRoot(), 'dist/deploy/cairn.js')] }

describe('the commands for download sites', () => {
  const mirrors = new SiteMirrors()
  let [home, token, nodeUrl] = ['', '', '']
  let [node, rust, forge, gradle]: SiteMirror[] = []
  const cairn = (line: string, variables: Record<string, string> = {}): Promise<Ran> =>
    run(CAIRN, line.split(' '), {
      cwd: home,
      home,
      variables: { CAIRN_URL: mirrors.fleet.primaryUrl, CAIRN_TOKEN: token, ...variables },
    })
  const inShell = (shell: string, lines: string) =>
    succeeds(program('sh'), ['-c', `. ~/${shell}; ${lines}`], { cwd: home, home })

  before(async () => {
    const { fleet } = mirrors
    home = await newHome(fleet.dir)
    nodeUrl = fleet.nodeUrls[0] ?? ''
    token = (
      (await fleet.api('POST', '/api/v1/auth/tokens', { name: 'sites', scopes: ['admin'] })) as { value: string }
    ).value
    keepSecrets({ token })
    const lasting = { metadata_ttl_seconds: 60 }
    node = await mirrors.mirror({ preset: 'node' }, { minimum_age_days: 3, is_public: false, ...lasting })
    rust = await mirrors.mirror({ preset: 'rustup' }, lasting)
    forge = await mirrors.mirror({ preset: 'forge' }, lasting)
    gradle = await mirrors.mirror({ preset: 'gradle' }, lasting)
    for (const [version, days] of [
      ['22.9.0', 90],
      ['22.10.0', 60],
      ['22.11.0', 1],
    ] as const)
      releaseNode(node.site, version, days)
    releaseRust(rust.site, '1.90.0', 60, { server: 'https://rust.example' })
  })

  it('a repository is made with one word, and a setting is removed with an empty one', async () => {
    const created = await cairn(
      `repo create jsr --format generic --type remote --upstream ${rust?.site.url} --preset jsr --moving-paths a/*`,
    )
    assert.equal(created.code, 0, created.output)
    const { stdout } = await cairn('repo update jsr --json --moving-paths ')
    assert.deepEqual(JSON.parse(stdout).settings, { preset: 'jsr' })
  })

  it('connecting gives every shell the variables, shows no token, and is undone without a trace', async () => {
    const own = 'if [ -f /etc/none ]; then\n  . /etc/none\nfi\n[ -z "$NONE" ] || . ~/.aliases\n'
    await writeFile(join(home, '.bashrc'), own)
    const { code, output } = await cairn('connect --yes --node node-1')
    assert.equal(code, 0, output)
    assert.ok(!output.includes(token))
    assert.match(output, /node-gyp is left alone/)
    const base = (mirror?: SiteMirror) => `${nodeUrl}/repository/${mirror?.key}`
    for (const file of ['.profile', '.bashrc'])
      assert.equal(await inShell(file, 'echo "$NVM_NODEJS_ORG_MIRROR"'), `${base(node)}\n`)
    assert.match(await inShell('.profile', 'curl -fsS "$MISE_NODE_MIRROR_URL"index.tab'), /v22\.10\.0/)
    const replacements = JSON.parse(await inShell('.profile', 'echo "$MISE_URL_REPLACEMENTS"'))
    assert.ok(replacements[forge?.site.url ?? ''].endsWith(`/repository/${forge?.key}/127.0.0.1:${forge?.site.port}/`))
    const stateOf = async (variables = {}) =>
      JSON.parse((await cairn('connect --check --json --client rustup', variables)).stdout)[0].state
    assert.deepEqual([await stateOf(), await stateOf({ RUSTUP_DIST_SERVER: base(rust) })], ['elsewhere', 'ok'])
    assert.match((await cairn('connect --yes --node node-1')).output, /Already connected/)
    await cairn('connect --undo --yes')
    assert.equal(await readFile(join(home, '.bashrc'), 'utf8'), own)
    await assert.rejects(readFile(join(home, '.config/cairn/variables.sh')))
  })

  it('a command that runs beside a temporary node gets the variables of every site', async () => {
    const { stdout: key } = await cairn('node create builds --ephemeral --json')
    await writeFile(
      join(home, 'job.sh'),
      'curl -fsS "$RUSTUP_DIST_SERVER/dist/channel-rust-stable.toml" "$MISE_NODE_MIRROR_URL"index.tab',
    )
    const { output } = await cairn('run --no-record -- sh job.sh', {
      CAIRN_JOIN: JSON.parse(key).join_token,
      CAIRN_MDNS: 'no',
    })
    assert.match(output, /manifest-version.*v22\.10\.0/s)
  })

  it('the tokens that Deno has for other servers stay in its variable', async () => {
    const { key } = await mirrors.mirror({ preset: 'jsr' })
    const own = { DENO_AUTH_TOKENS: 'other@modules.example' }
    const both = /^\S+@127\.0\.0\.1:\d+;other@modules\.example$/m
    await writeFile(join(home, 'tokens.sh'), 'echo "$DENO_AUTH_TOKENS" > tokens.txt')
    const written = () => readFile(join(home, 'tokens.txt'), 'utf8')
    const { stdout } = await cairn('node create modules --ephemeral --json')
    const joining = { CAIRN_JOIN: JSON.parse(stdout).join_token, CAIRN_MDNS: 'no' }
    await cairn(`run --no-record --repository ${key} -- sh tokens.sh`, { ...own, ...joining })
    assert.match(await written(), both)
    await cairn(`connect --yes --client deno --repository ${key}`)
    for (const [variables, expected] of [
      [own, both],
      [{}, /^[^;\s]+@[\d.:]+$/m],
    ] as const) {
      await succeeds(program('sh'), ['-c', '. ~/.profile; sh tokens.sh'], { cwd: home, home, variables })
      assert.match(await written(), expected)
    }
    await cairn('connect --undo --yes')
  })

  it('the answer to a query is verified against its own record', async () => {
    const { site, read, key } = await mirrors.mirror({ query_parameters: 'os, arch' })
    site.put('tool', 'default')
    site.put('tool?arch=x64&os=linux', 'linux')
    for (const path of ['tool', 'tool?os=linux&arch=x64']) await read(path)
    const { code, output } = await cairn(`verify ${mirrors.fleet.primaryUrl}/repository/${key}/tool?os=linux&arch=x64`)
    assert.equal(code, 0, output)
  })

  it('what a project pins is fetched ahead, and is then served by a node that is cut off', async () => {
    assert.ok(node && rust && forge && gradle)
    const all = await mirrors.repository(
      { repo_type: 'virtual', members: [node.key, rust.key, forge.key, gradle.key] },
      node.site,
    )
    const asset = 'acme/tool/releases/download/v1/tool.tar.gz'
    const sum = forge.site.put(asset, 'a tool')
    gradle.site.put('distributions/gradle-9.0-bin.zip', 'gradle')
    const build = `[tools.tool."platforms.${NODE_PLATFORM}"]\nurl = "${forge.site.url}${asset}"\nchecksum = "sha256:${sum}"\n`
    const files = {
      '.nvmrc': [node, '22\n'],
      'rust-toolchain.toml': [rust, '[toolchain]\nchannel = "stable"\ncomponents = ["rustfmt"]\n'],
      'mise.lock': [
        all,
        `[[tools.node]]\nversion = "22.9.0"\nbackend = "core:node"\n[[tools.tool]]\nversion = "1"\n${build}`,
      ],
      'gradle-wrapper.properties': [
        gradle,
        'distributionUrl=https\\://gradle.example/distributions/gradle-9.0-bin.zip\n',
      ],
    } as const
    const ask = (command: string, file: keyof typeof files) =>
      cairn(`${command} ${file} --repository ${files[file][0].key} --platform ${PLATFORM} --url ${nodeUrl}`)
    const names = Object.keys(files) as (keyof typeof files)[]
    for (const file of names) {
      await writeFile(join(home, file), files[file][1])
      assert.equal((await ask('ready', file)).code, 1, file)
      const { code, output } = await ask('prefetch', file)
      assert.equal(code, 0, output)
    }
    await cutOff(mirrors.fleet)
    for (const file of names) assert.match((await ask('ready', file)).output, /holds 100 %/)
    const day = /dist\/[\d-]+/.exec(rust.site.text('dist/channel-rust-stable.toml') ?? '')?.[0]
    const needed = [
      [node, `v22.10.0/node-v22.10.0-${NODE_PLATFORM}.tar.gz`],
      [node, 'v22.10.0/node-v22.10.0-headers.tar.gz'],
      [node, 'index.json'],
      [rust, 'dist/channel-rust-stable.toml.sha256'],
      [rust, `${day}/rustfmt-preview-1.90.0-${RUST_HOST}.tar.gz`],
    ] as const
    for (const [mirror, path] of needed)
      assert.equal((await mirror.get(path, { authorization: `Bearer ${token}` })).status, 200, path)
    await writeFile(join(home, 'rust-toolchain.toml'), '[toolchain]\nchannel = "stable"\ntargets = ["wasm32-wasip1"]\n')
    assert.match((await ask('ready', 'rust-toolchain.toml')).output, /rust-std for wasm32-wasip1/)
  })
})
