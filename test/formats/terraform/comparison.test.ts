/**
 * Terraform and OpenTofu install from a stand-in for a public registry, whose modules and releases lie at a forge. A comment with a thread
 * names the public report that a step acts out.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { SigningKey } from '../../../protocol/runtime/openpgp/signing-key.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { built, type Client, program } from '../../clients/client.js'
import { gitServer } from '../../support/git-server.js'
import { tar } from '../../support/tar-writer.js'
import { jsonAnswer, moduleTgz, PLATFORM, providerZip } from '../../support/terraform.js'
import { bytes, scriptedUpstream, status } from '../../support/upstream.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine, ComparedRunOptions, ComparedStep } from '../comparing/comparison.js'

type PublicRegistry = Awaited<ReturnType<typeof publicRegistry>>

const [HOST, PROVIDER, WHEN] = ['registry.example', 'big/cloud-core', '2020-01-01T00:00:00.000Z']
const page = 'terraform-mirror.md'
const MODULES = { files: ['.terraform/modules'], unsteady: /\/\.git(?:\/|$)|modules\.json$/ }
const PROVIDERS = { files: ['.terraform/providers', '.terraform.lock.hcl'] }
/** The plan changes with the module's path, its version and the files that it finds. */
const main = (version: string) => `resource "terraform_data" "net" {
  triggers_replace = ["${version}", path.module, fileset(path.module, "{data,shared}/*")]
}\n`

/** The documents are those that OpenTofu's registry generates, with the answers of HashiCorp's for modules in Git. */
async function publicRegistry(folder: string) {
  const [registry, forge] = [await scriptedUpstream(), await gitServer(folder)]
  const newKey = async () => new SigningKey(await SigningKey.create('publisher', WHEN, 'rsa'))
  const [firstKey, secondKey] = await Promise.all([newKey(), newKey()])
  const listed = new Map<string, Map<string, object>>()
  const list = (name: string, version: string, fields?: object) => {
    const versions = listed.get(name) ?? new Map<string, object>()
    if (fields) versions.set(version, { version, ...fields })
    else versions.delete(version)
    listed.set(name, versions)
    const about = {
      versions: [...versions.values(), { version: 'nightly' }].slice(0, name === PROVIDER ? -1 : undefined),
    }
    const warnings = ['This provider is archived']
    if (name === PROVIDER) registry.answer(`/v1/providers/${name}/versions`, jsonAnswer({ ...about, warnings }))
    else registry.answer(`/v1/modules/${name}/versions`, jsonAnswer({ modules: [about] }))
  }
  registry.answer(
    '/.well-known/terraform.json',
    jsonAnswer({ 'modules.v1': '/v1/modules/', 'providers.v1': '/v1/providers/' }),
  )
  return {
    url: registry.url,
    registry,
    forge,
    firstKey,
    secondKey,
    list,
    module(name: string, version: string, source: string, fields = {}) {
      list(name, version, fields)
      registry.answer(`/v1/modules/${name}/${version}/download`, status(204, { 'x-terraform-get': source }))
    },
    provider(version: string, { signer = firstKey, known = [firstKey], build = '' } = {}) {
      const platforms = [...new Set([PLATFORM, 'linux_amd64', 'plan9_arm'])]
      const fileOf = (platform: string) => `terraform-provider-cloud-core_${version}_${platform}.zip`
      const zipOf = (platform: string) => providerZip(PROVIDER, platform + version + build)
      const sums = `${platforms.map((one) => `${sha256(zipOf(one))}  ${fileOf(one)}\n`).join('')}${sha256('')}  manifest.json\n`
      const asset = (name: string, content: Uint8Array) => {
        const stored = `/objects/${sha256(content)}?expires=1`
        forge.answer(`/releases/${version}/${name}`, status(302, { location: stored }))
        forge.answer(stored, bytes(content))
        return `${forge.url}releases/${version}/${name}`
      }
      const keys = known
        .map((key) => key.signWithKey('', WHEN))
        .map((key) => ({ key_id: key.keyId, ascii_armor: key.publicKey }))
      const targets = platforms.map((one) => ({ os: one.split('_')[0], arch: one.split('_')[1] }))
      for (const [at, platform] of platforms.entries()) {
        const document = {
          protocols: ['5.0'],
          ...targets[at],
          filename: fileOf(platform),
          shasum: sha256(zipOf(platform)),
          download_url: asset(fileOf(platform), zipOf(platform)),
          shasums_url: asset('SHA256SUMS', Buffer.from(sums)),
          shasums_signature_url: asset('SHA256SUMS.sig', signer.sign(sums, WHEN)),
          signing_keys: { gpg_public_keys: keys },
        }
        registry.answer(
          `/v1/providers/${PROVIDER}/${version}/download/${platform.replace('_', '/')}`,
          jsonAnswer(document),
        )
      }
      list(PROVIDER, version, { protocols: ['5.0'], platforms: targets })
    },
    close: async () => void (await Promise.all([registry.close(), forge.close()])),
  }
}

async function run(client: Client, machine: ComparedMachine, args: string, options: ComparedRunOptions = {}) {
  const services = ['modules', 'providers'].map((kind) => `"${kind}.v1" = "${machine.url}v1/${kind}/"`).join(', ')
  await machine.write({ '../home/.terraformrc': `host "${HOST}" {\n  services = { ${services} }\n}\n` })
  return machine.run(client, [...args.split(' '), '-no-color'], { ...options, variables: { CHECKPOINT_DISABLE: '1' } })
}

function offerModules({ module, forge, registry }: PublicRegistry): void {
  const files = {
    'shared/net.tf': main('1.0.0'),
    'main.tf': '->shared/net.tf',
    'data/a b+c.txt': 'é',
    run: '#!/bin/sh\n',
  }
  const commit = forge.commit(
    'big/vpc',
    { ...files, 'modules/part/main.tf': main('part'), '.github/ci.yml': '' },
    'v1.0.0',
  )
  module('big/vpc/aws', '1.0.0', `git::${forge.url}big/vpc?ref=${commit}`)
  module('big/part/aws', '1.0.0-rc.1', `git::${forge.url}big/vpc.git//modules?ref=v1.0.0`)
  forge.commit('big/plain', files, 'v2')
  forge.answer('/big/plain/archive/v2.tar.gz', bytes(Buffer.from('<html>Sign in'), { 'content-type': 'text/html' }))
  module('big/plain/aws', '1.0.0', `git::${forge.url}big/plain.git?ref=v2`)
  const packed = tar([{ name: 'main.tf', content: main('packed') }])
  for (const [tool, ending] of [
    ['xz', 'tar.xz'],
    ['bzip2', 'tar.bz2'],
  ] as const) {
    const archive = execFileSync(tool, { input: packed })
    forge.answer(`/a.${ending}`, bytes(archive))
    forge.answer(`/${tool}.sums`, bytes(Buffer.from(`${sha256('')}  other\n${sha256(archive)}  a.${ending}\n`)))
    module(`big/${tool}/aws`, '1.0.0', `${forge.url}a.${ending}?checksum=file:${forge.url}${tool}.sums`)
  }
  forge.answer('/a.tgz', bytes(moduleTgz(main('referred'), 'inner')))
  registry.answer('/object/abc?terraform-get=1', status(200, { 'x-terraform-get': `${forge.url}page` }))
  forge.answer(
    '/page?terraform-get=1',
    bytes(Buffer.from(`<head><meta content="${forge.url}a.tgz//inner" name="terraform-get"></head>`)),
  )
  module('big/referred/aws', '1.0.0+build.5', '/object/abc', { deprecation: { reason: 'Use big/vpc', link: '' } })
}

function steps(client: Client): ComparedStep<PublicRegistry>[] {
  const plan = async (machine: ComparedMachine) => {
    const sources = {
      vpc: '~> 1.0',
      plain: '1.0.0',
      'part/aws//part': '1.0.0-rc.1',
      xz: '1.0.0',
      bzip2: '1.0.0',
      referred: '>= 1',
    }
    const blocks = Object.entries(sources).map(
      ([name, version]) =>
        `module "${name.split('/')[0]}" {\n  source = "${HOST}/big/${name.includes('/') ? name : `${name}/aws`}"\n  version = "${version}"\n}\n`,
    )
    await machine.write({ 'main.tf': blocks.join('') })
    await run(client, machine, 'init -upgrade')
    return (await run(client, machine, 'plan', { isListing: true })).stdout
  }
  const init = async (machine: ComparedMachine, version: string, options?: ComparedRunOptions) => {
    const required = `cloud = { source = "${HOST}/${PROVIDER}", version = "${version}" }`
    await machine.write({ 'main.tf': `terraform {\n  required_providers {\n    ${required}\n  }\n}\n` })
    return (await run(client, machine, 'init -upgrade', { isListing: true, ...options })).output
  }
  return [
    {
      title:
        'modules in Git with and without archives, in subfolders, in other archives and behind referrals give the same plan',
      change: offerModules,
      run: async (machine) => assert.match(await plan(machine), /6 to add/),
      ...MODULES,
    },
    {
      title: 'an upgrade takes the release of a module, and not one that was withdrawn',
      change({ forge, module, list }) {
        module(
          'big/vpc/aws',
          '1.1.0',
          `git::${forge.url}big/vpc?ref=${forge.commit('big/vpc', { 'shared/net.tf': main('1.1.0') })}`,
        )
        module('big/vpc/aws', '1.2.0', `git::${forge.url}big/vpc?ref=gone`)
        list('big/vpc/aws', '1.2.0')
      },
      run: async (machine) => assert.match(await plan(machine), /"1\.1\.0"/),
      ...MODULES,
    },
    {
      title: "a signed provider is locked for all platforms, with the registry's warning",
      isOnNewMachine: true,
      change: ({ provider }) => provider('1.0.0'),
      run: async (machine) => assert.match(await init(machine, '~> 1.0'), /This provider is archived/),
      ...PROVIDERS,
    },
    // jfrog/terraform-provider-artifactory#913 and #240
    {
      title: 'a release whose key the registry lacks is refused',
      change: ({ provider, secondKey }) => provider('1.1.0', { signer: secondKey }),
      run: async (machine) => assert.match(await init(machine, '~> 1.0', { fails: true }), /unknown\s+issuer/),
      files: ['.terraform.lock.hcl'],
    },
    {
      title: 'the release is installed once the registry has the key',
      change: ({ provider, firstKey, secondKey }) =>
        provider('1.1.0', { signer: secondKey, known: [firstKey, secondKey] }),
      run: async (machine) => void (await init(machine, '~> 1.0')),
      ...PROVIDERS,
    },
    // klboke/kkRepo#124: the checksums and the archives of a rebuilt release must not part
    {
      title: 'a release that was built again has the new archive for a platform that was not cached',
      isOnNewMachine: true,
      change: ({ provider }) => provider('1.0.0', { build: 'again' }),
      async run(machine) {
        await init(machine, '1.0.0')
        await machine.write({
          'other/main.tf': `terraform {\n  required_providers {\n    cloud = { source = "${HOST}/${PROVIDER}", version = "1.0.0" }\n  }\n}\n`,
        })
        await machine.run(client, ['-chdir=other', 'providers', 'lock', '-platform=plan9_arm'], {
          variables: { CHECKPOINT_DISABLE: '1' },
        })
      },
      files: ['.terraform/providers', 'other/.terraform.lock.hcl'],
    },
  ]
}

for (const client of [built('terraform'), built('tofu')])
  compare({
    format: 'terraform',
    title: `${client.name} installs modules and providers`,
    clients: [client, program('git'), program('xz'), program('bzip2')],
    upstream: publicRegistry,
    steps: steps(client),
    differences: [
      ...(client.name === 'tofu'
        ? [
            {
              matches: /init.*: - (?:Warning: Invalid response from remote module registry|\(and 5 more similar)/,
              page,
              says: 'A version that is not a semantic version is not listed',
            },
          ]
        : []),
      {
        matches: /^file \.terraform\/modules\/\w+\/main\.tf: link → file$/,
        page,
        says: 'A link in a module arrives as a copy',
      },
      {
        matches: /^file \S+\/1\.0\.0\/\w+\/terraform-provider-cloud-core: [-+] \w+1\.0\.0(?:again)?$/,
        page,
        says: 'A cached archive keeps its bytes',
      },
    ],
  })
