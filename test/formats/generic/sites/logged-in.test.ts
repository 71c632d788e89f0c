/** The tools of download sites on a machine that has a token. Each takes credentials in its own way, or not at all. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { before, describe, it } from 'node:test'
import { environmentOf } from '../../../../deploy/client-variables.js'
import { generic } from '../../../../formats/generic.js'
import { guidesOf } from '../../../../protocol/format/client-lines.js'
import { type Client, missing, newHome, program, succeeds } from '../../../clients/client.js'
import { keepSecrets } from '../../../support/heard.js'
import { tgz } from '../../../support/tar-writer.js'
import { SiteMirrors } from './mirrors.js'
import { releaseNode } from './releases.js'
import { BAZEL, confinedTo, NODE_GYP, NVM } from './tools.js'

describe('the tools of download sites with a token', () => {
  const mirrors = new SiteMirrors()
  let token = ''

  before(async () => {
    const made = await mirrors.fleet.api('POST', '/api/v1/auth/tokens', { name: 'tools', scopes: ['read'] })
    token = (made as { value: string }).value
    keepSecrets({ token })
  })

  /** A new mirror, and a home with the variables and files of `cairn run`. */
  async function machine(preset: string, isPublic: boolean) {
    const { site, key } = await mirrors.mirror({ preset }, { is_public: isPublic })
    const home = await newHome(mirrors.fleet.dir)
    const base = `${mirrors.fleet.nodeUrls[0]}/repository/${key}`
    const mirroredSite = { preset, addresses: [site.url] }
    const { variables, files = {} } =
      environmentOf(generic, { base, key, token, isPublic, folder: home, mirroredSite }) ?? {}
    for (const [name, text] of Object.entries(files)) await writeFile(join(home, name), text)
    const options = { cwd: home, home, variables: { ...confinedTo(site), ...variables, NVM_DIR: home } }
    return { site, home, run: (client: Client, ...args: string[]) => succeeds(client, args, options) }
  }

  it('node-gyp gets its headers from a public mirror', async () => {
    const { site, run } = await machine('node', true)
    releaseNode(site, '24.1.0', 60)
    await run(NODE_GYP, 'install', '24.1.0')
    assert.equal(site.count('/v24.1.0/node-v24.1.0-headers.tar.gz'), 1)
  })

  it('nvm, which sends its token with every request, asks the mirror for io.js, too', missing(NVM), async () => {
    const { site, run } = await machine('node', false)
    releaseNode(site, '24.1.0', 60)
    assert.match(await run(NVM, '-c', '. nvm.sh && nvm ls-remote'), /v24\.1\.0/)
    assert.equal(site.count('/iojs/index.tab'), 1)
  })

  it('Bazel fetches an archive from a private mirror', missing(BAZEL), async () => {
    const { site, home, run } = await machine('bazel', false)
    const sum = site.put('moss.tar.gz', tgz([{ name: 'BUILD', content: 'filegroup(name = "moss")\n' }]))
    const rule = `http_archive(name = "moss", urls = ["${site.url}moss.tar.gz"], sha256 = "${sum}")`
    await writeFile(
      join(home, 'WORKSPACE'),
      `load("@bazel_tools//tools/build_defs/repo:http.bzl", "http_archive")\n${rule}\n`,
    )
    const start = ['--batch', `--bazelrc=${home}/bazelrc`, `--output_user_root=${mirrors.fleet.dir}/bazel`]
    await run(BAZEL, ...start, 'query', '--noenable_bzlmod', '--enable_workspace', '@moss//:moss')
    assert.equal(site.asked[0]?.headers['user-agent'], 'cairn')
  })

  it('the lines for Bazel, pasted into a shell, write its rule unchanged', async () => {
    const home = await newHome(mirrors.fleet.dir)
    const mirroredSite = { preset: 'bazel', addresses: ['https://a.example/'] }
    const target = { base: 'https://cairn.example/repository/b', key: 'b', isPublic: false, user: 'ann', mirroredSite }
    const lines = guidesOf(generic, target).find(({ client }) => client === 'bazel')?.configure?.code ?? ''
    await succeeds(program('sh'), ['-c', lines], { cwd: home, home })
    assert.equal(
      await readFile(join(home, '.bazel-downloader'), 'utf8'),
      'rewrite a\\.example/(.*) https://ann:YOUR-TOKEN@cairn.example/repository/b/a.example/$1\n',
    )
  })
})
