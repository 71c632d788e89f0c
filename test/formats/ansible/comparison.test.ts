/** ansible-galaxy installs from a stand-in for Galaxy. A comment with a thread names the public report about another registry that a step acts out. */
import assert from 'node:assert/strict'
import { built, type Client } from '../../clients/client.js'
import { type GalaxyRelease, type GalaxyUpstream, galaxyUpstream } from '../../support/ansible-package.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine, ComparedRunOptions, ComparedStep } from '../comparing/comparison.js'

const INSTALLED = { files: ['collections'] }
const MANY = Array.from({ length: 24 }, (_, i): GalaxyRelease => ({ version: `1.${23 - i}.0` }))
const SIGNATURE = {
  signature: '-----BEGIN PGP SIGNATURE-----\n',
  pubkey_fingerprint: 'AB',
  signing_service: 'default',
  pulp_created: '2024-01-01T00:00:00Z',
}

function offerLib(upstream: GalaxyUpstream, oldest: Partial<GalaxyRelease> = {}, ...newest: GalaxyRelease[]): void {
  const dependencies = { 'far.base': '>=1.0.0,!=2.0.0', 'Far.Odd_1': '0.0.1-dev' }
  const broken = { version: '0.9.0', document: { artifact: null } }
  upstream.offer('far.lib', [...newest, ...MANY, { version: '0.10.0', dependencies, ...oldest }, broken])
}

function galaxy(client: Client, machine: ComparedMachine, args: string, options: ComparedRunOptions = {}) {
  const variables = {
    ANSIBLE_GALAXY_SERVER: `${machine.url}api/`,
    ANSIBLE_COLLECTIONS_PATH: `${machine.project}/collections`,
  }
  return machine.run(client, ['collection', ...args.split(' ')], { ...options, variables })
}

function steps(client: Client): ComparedStep<GalaxyUpstream>[] {
  return [
    // artifact-keeper/artifact-keeper#3365, l3ender/nexus-repository-ansiblegalaxy#23 and #26: pages, redirects and a pinned old version
    {
      title: 'an old version of a long list comes with dependencies that have capitals, a plus and a prerelease',
      change(upstream) {
        offerLib(upstream)
        upstream.offer('far.base', [{ version: '3.0.0-rc.1' }, { version: '2.0.0' }, { version: '1.1.0+build.5' }])
        upstream.offer('Far.Odd_1', [{ version: '0.0.1-dev' }])
      },
      async run(machine, upstream) {
        await galaxy(client, machine, 'install far.lib:0.10.0')
        assert.equal(upstream.count(upstream.documentPath('far.lib', '1.5.0')), 0)
      },
      ...INSTALLED,
    },
    {
      title: 'a signature that is added later arrives, although the list has not changed',
      isOnNewMachine: true,
      change: (upstream) => offerLib(upstream, { document: { signatures: [SIGNATURE] } }),
      run: async (machine) => void (await galaxy(client, machine, 'install --no-deps far.lib:0.10.0')),
      ...INSTALLED,
    },
    {
      title: 'an upgrade takes a release, although the client has cached the list',
      change: (upstream) => offerLib(upstream, {}, { version: '2.0.0' }),
      async run(machine) {
        assert.match(
          (await galaxy(client, machine, 'install --upgrade far.lib')).output,
          /far\.lib:2\.0\.0 was installed/,
        )
      },
      ...INSTALLED,
    },
    {
      title: 'a deleted version is not found',
      change: (upstream) => offerLib(upstream),
      run: async (machine) => void (await galaxy(client, machine, 'install --force far.lib:2.0.0', { fails: true })),
      ...INSTALLED,
    },
  ]
}

for (const [client, count] of [
  [built('ansible-galaxy'), 4],
  [built('ansible-galaxy-old'), 1],
] as const)
  compare({
    format: 'ansible',
    title: `${client.name} installs collections`,
    clients: [client],
    upstream: galaxyUpstream,
    steps: steps(client).slice(0, count),
    differences: [
      {
        matches: /^file \S+\.info\/GALAXY\.yml: [-+] (?:download_url|version_url): /,
        page: 'ansible-mirror.md',
        says: "`GALAXY.yml` has Cairn's addresses",
      },
    ],
  })
