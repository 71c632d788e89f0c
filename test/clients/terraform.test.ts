/** Terraform and OpenTofu with private repositories of a primary and a node. Every source address leads to a server of this test. */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { environmentOf } from '../../deploy/client-variables.js'
import { terraform } from '../../formats/terraform.js'
import { type ClientGuide, TOKEN } from '../../protocol/format/client-guide.js'
import { guidesOf } from '../../protocol/format/client-lines.js'
import { cairn } from '../deploy/scripted.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { freePort } from '../support/ports.js'
import { tgz } from '../support/tar-writer.js'
import { PLATFORM, providerPath, providerZip, TerraformUpstream } from '../support/terraform.js'
import { type TlsFront, tlsFront } from '../support/tls-front.js'
import { bytes } from '../support/upstream.js'
import { built, type Client, fails, missing, newHome, program, succeeds } from './client.js'
import { checkLockFile } from './lock-files.js'
import { cutOff } from './nodes.js'

const [TERRAFORM, TOFU] = [built('terraform'), built('tofu')]
const [OWN, PROVIDER, MODULE, LOCK] = ['your-team', 'your-team/widget', 'your-team/network/aws', '.terraform.lock.hcl']

describe('Terraform and OpenTofu', { skip: missing(TERRAFORM).skip || missing(TOFU).skip }, () => {
  let dir: string
  let fleet: TestFleet
  let front: TlsFront
  let upstream: TerraformUpstream
  let token: string
  let keyId: string
  const locks = new Map<Client, string>()

  const guides = (base: string, name = MODULE): ClientGuide[] =>
    guidesOf(terraform, { base, key: '', user: 'admin', isPublic: false, package: { name, version: '1.0.0' } })
  const usage = (base: string, name: string): string => guides(base, name)[0]?.install?.code ?? ''
  const settings = (base: string): string =>
    guides(base)
      .flatMap(({ configure, logIn }) => [configure?.code, logIn?.code.replace(TOKEN, token)])
      .join('\n')

  async function init(client: Client, files: Record<string, string>, ...flags: string[]) {
    const home = await newHome(dir)
    for (const [name, text] of Object.entries(files)) await writeFile(join(home, name), `${text}\n`)
    const variables = { CHECKPOINT_DISABLE: '1', SSL_CERT_FILE: front.certificate }
    const output = await succeeds(client, ['init', '-no-color', ...flags], { cwd: home, home, variables })
    return { home, output, lock: await readFile(join(home, LOCK), 'utf8') }
  }

  /** An own and a mirrored provider, an own module, and a submodule of a mirrored one. */
  function project(key: string): Record<string, string> {
    const base = `${front.url}/repository/${key}`
    const mirrored = 'required_providers {\ncloud = { source = "registry.example/big/cloud" }'
    return {
      '.terraformrc': settings(base),
      'providers.tf': usage(base, PROVIDER).replace('required_providers {', mirrored),
      'own.tf': usage(base, MODULE),
      'mirrored.tf': usage(base, 'big/vpc/aws//modules/part'),
    }
  }

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-terraform-'))
    const port = await freePort()
    front = await tlsFront(dir, `http://127.0.0.1:${port}`)
    upstream = await TerraformUpstream.open()
    upstream.provider('big/cloud')
    upstream.module('big/vpc/aws')
    fleet = await testFleet({
      nodes: 1,
      primary: { upstreamAllow: ['127.0.0.1'] },
      node: { port, publicUrls: [front.url] },
    })
    ;({ value: token } = (await fleet.api('POST', '/api/v1/auth/tokens', { name: 'terraform', scopes: ['*'] })) as {
      value: string
    })
    for (const draft of [
      { key: OWN },
      {
        key: 'far',
        repo_type: 'remote',
        upstream_url: upstream.registry.url,
        settings: { registry_hosts: 'registry.example' },
      },
      { key: 'all', repo_type: 'virtual', members: [OWN, 'far'] },
    ])
      await fleet.api('POST', '/api/v1/repositories', { format: 'terraform', is_public: false, ...draft })
  })
  after(async () => {
    await Promise.all([front?.close(), upstream?.close()])
    await fleet?.close()
    await rm(dir, { recursive: true, force: true })
  })

  it("the guide's lines publish, and Terraform verifies the repository's newest key at the primary", async () => {
    const [home, base] = [await newHome(dir), `${fleet.primaryUrl}/repository/${OWN}`]
    await mkdir(join(home, 'network'))
    await writeFile(join(home, 'network/main.tf'), 'output "name" { value = "own" }\n')
    await writeFile(join(home, 'terraform-provider-widget_1.0.0_linux_amd64.zip'), providerZip(PROVIDER, 'linux_amd64'))
    await succeeds(program('sh'), ['-ec', guides(base)[0]?.publish?.code.replaceAll(TOKEN, token) ?? ''], {
      cwd: home,
      home,
    })
    const rotated = (await fleet.api('POST', `/api/v1/repositories/${OWN}/rotate-key`, {})) as { fingerprint: string }
    keyId = rotated.fingerprint.slice(-16).toUpperCase()
    const headers = { authorization: fleet.admin }
    for (const platform of [PLATFORM, 'plan9_arm']) {
      const body = new Uint8Array(providerZip(PROVIDER, platform))
      assert.ok((await fetch(base + providerPath(PROVIDER, '1.0.0', platform), { method: 'PUT', headers, body })).ok)
    }
    // A source address cannot have a host without a dot.
    const local = base.replace('127.0.0.1', 'localhost')
    const { output, lock } = await init(TERRAFORM, {
      '.terraformrc':
        (environmentOf(terraform, { base: local, key: OWN, token, folder: home }) ?? assert.fail()).files?.[
          'cairn.tfrc'
        ] ?? '',
      'main.tf': `${usage(local, PROVIDER)}\n${usage(local, MODULE)}`,
    })
    assert.ok(output.includes(keyId), output)
    // The client has computed h1 itself, and has taken the hashes of other platforms from the signed checksums.
    const told = await (await fetch(`${base}/providers/any.example/${PROVIDER}/1.0.0.json`, { headers })).text()
    const hashes = lock.match(/(?:h1|zh):[^"]+/g) ?? []
    assert.ok(hashes.length >= 3 && hashes.every((hash) => told.includes(hash)), lock)
    await fleet.settled()
  })

  for (const client of [TERRAFORM, TOFU]) {
    it(`${client.name} finds repositories by discovery, with only a token in its settings`, async () => {
      const { output } = await init(client, {
        '.terraformrc': guides(front.url)[0]?.logIn?.code.replace(TOKEN, token) ?? '',
        'main.tf': [PROVIDER, MODULE, 'far__big/vpc/aws'].map((name) => usage(front.url, name)).join('\n'),
      })
      assert.ok(output.includes(keyId), output)
    })

    it(`${client.name} installs from a virtual repository at a node, and its lock file verifies`, async () => {
      const { home, output, lock } = await init(client, project('all'))
      assert.match(output, /big\/cloud v1\.0\.0 \(verified checksum\)/)
      assert.match(output, /modules\/vpc\/modules\/part/)
      locks.set(client, lock)
      // Terraform locks only h1 through a network mirror, so verify has to unpack the mirrored archive.
      await checkLockFile(home, LOCK, fleet.nodeUrls[0] ?? '', 'all', token)
      if (client === TOFU) return
      const options = { folder: home, environment: { CAIRN_URL: fleet.nodeUrls[0] ?? '', CAIRN_TOKEN: token } }
      const verify = (...flags: string[]) => cairn(['verify', LOCK, '--repository', 'all', ...flags], options)
      assert.match((await verify('--save-proof', 'proof')).err, /Not all of it is proved/)
      await writeFile(join(home, LOCK), lock.replace(/h1:.{8}/g, 'h1:AAAAAAAA'))
      assert.match((await verify()).out, /^big\/cloud .*other bytes/m)
    })
  }

  it("Terraform verifies the publisher's signature through a remote repository, and its lock file verifies", async () => {
    const source = { upstream_url: `${fleet.primaryUrl}/repository/${OWN}`, upstream_auth: { token } }
    await fleet.api('POST', '/api/v1/repositories', {
      key: 'copy',
      format: 'terraform',
      repo_type: 'remote',
      ...source,
    })
    await fleet.settled()
    const base = `${front.url}/repository/copy`
    const { home, output } = await init(TERRAFORM, { '.terraformrc': settings(base), 'main.tf': usage(base, PROVIDER) })
    assert.ok(output.includes(keyId), output)
    await checkLockFile(home, LOCK, fleet.nodeUrls[0] ?? '', 'copy', token)
  })

  for (const client of [TERRAFORM, TOFU])
    it(`${client.name} gets the same files and path of a module with links as from its Git repository`, async () => {
      const [home, name] = [await newHome(dir), `big/linked-${client === TOFU ? 'tofu' : 'terraform'}/aws`]
      const at = { cwd: home, home, variables: { CHECKPOINT_DISABLE: '1', SSL_CERT_FILE: front.certificate } }
      const sh = (script: string) => succeeds(program('sh'), ['-ec', script], at)
      await sh(`mkdir -p code/.github code/shared/data code/sub; cd code; touch .github/ci
        echo 'output "path" { value = path.module }' > shared/path.tf; echo text > shared/data/a; echo true > run; chmod +x run
        ln -s shared/path.tf main.tf; ln -s ../main.tf sub/main.tf; ln -s ../shared/data sub/data; ln run again
        git init -q; git add .; git -c user.name=ci -c user.email=ci@example.test commit -qm first
        git archive --prefix=code-1/ -o ../forge.tgz HEAD; tar -czf ../own.tgz --exclude=.git .`)
      upstream.module(name, '1.0.0', `git::${upstream.forge.url}${name}//sub?ref=v1`)
      upstream.forge.answer(`/${name}/archive/v1.tar.gz`, bytes(await readFile(join(home, 'forge.tgz'))))
      const upload = {
        method: 'PUT',
        headers: { authorization: fleet.admin },
        body: await readFile(join(home, 'own.tgz')),
      }
      assert.ok((await fetch(`${fleet.primaryUrl}/repository/${OWN}/${name}2/1.0.0.tgz`, upload)).ok)
      await fleet.settled()
      await writeFile(join(home, '.terraformrc'), settings(`${front.url}/repository/all`))
      const registry = (path: string) => `source = "${new URL(front.url).host}/${path}"`
      const use = (source: string) =>
        writeFile(join(home, 'main.tf'), `module "net" {\n${source}\n}\noutput "path" { value = module.net.path }`)
      const outcome = async (source: string) => {
        await use(source)
        await rm(join(home, '.terraform'), { recursive: true, force: true })
        await succeeds(client, ['get'], at)
        const files = `cd .terraform/modules/net; rm -rf .git; find -L . -type f -exec cksum {} + | sort; find -L . -type f -perm -100 | sort`
        return [await succeeds(client, ['plan', '-no-color'], at), await sh(files)]
      }
      const straight = await outcome(`source = "git::file://${home}/code//sub"`)
      assert.match(straight[0] ?? '', /path = "\.terraform\/modules\/net\/sub"/)
      for (const path of [name, `${name}2//sub`]) assert.deepEqual(await outcome(registry(path)), straight)

      upstream.module(`${name}3`, '1.0.0', `git::${upstream.forge.url}${name}3?ref=v1`)
      upstream.forge.answer(
        `/${name}3/archive/v1.tar.gz`,
        bytes(tgz([{ name: 'a/main.tf', type: '2', target: '../b.tf' }])),
      )
      await use(registry(`${name}3`))
      assert.match(await fails(client, ['get', '-no-color'], at), /link\s+that\s+leads\s+out/)
    })

  it('both clients install what they have locked at a node that is cut off, also from a snapshot', async () => {
    await fleet.api('POST', '/api/v1/repositories/all/snapshots', { name: 'frozen' })
    await fleet.settled()
    const again = (client: Client, key: string) =>
      init(client, { ...project(key), [LOCK]: locks.get(client) ?? '' }, '-lockfile=readonly')
    await again(TOFU, 'frozen')
    await cutOff(fleet)
    for (const { output } of [await again(TERRAFORM, 'all'), await again(TOFU, 'frozen')])
      assert.ok(output.includes(keyId), output)
  })
})
