/** Charts with Helm: at the primary, a node, and the node after the primary has stopped. */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readFile, stat, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { environmentOf } from '../../deploy/client-variables.js'
import { helm as format } from '../../formats/helm.js'
import { type TestFleet, testFleet, untilDespiteErrors } from '../support/fleet.js'
import { built, type Client, fails, missing, newHome, program, run, succeeds } from './client.js'
import { checkLockFile } from './lock-files.js'
import { cutOff } from './nodes.js'

const GPG = program('gpg')
const HELMS = [built('helm'), built('helm-4')]

for (const helm of HELMS)
  describe(`${helm.name} with charts`, missing(helm), () => {
    let fleet: TestFleet
    let home: string
    let token: string
    const url = (key: string, side = 'primary') =>
      `${side === 'primary' ? fleet.primaryUrl : fleet.nodeUrls[0]}/repository/${key}`
    const oci = (key: string, side = 'primary') => `oci://${new URL(url(key, side)).host}/${key}`
    const ask = (...args: string[]) => succeeds(helm, args, { cwd: home, home, variables: { TZ: 'UTC' } })
    const upload = async (key: string, file: string, side?: string) => {
      const headers = { authorization: `Bearer ${token}` }
      const reply = await fetch(`${url(key, side)}/api/charts`, { method: 'POST', body: await readFile(file), headers })
      assert.equal(reply.status, 201, await reply.text())
    }
    /** Waits until the index of a repository lists a chart. */
    const listed = (chart: string, version: string) =>
      untilDespiteErrors(async () => {
        await ask('repo', 'update')
        return (await ask('search', 'repo', chart, '--versions')).includes(version)
      })
    /** Returns the path of the archive. */
    const packed = async (name: string, version: string, more = '', ...options: string[]) => {
      const folder = await mkdtemp(join(home, 'chart-'))
      await mkdir(join(folder, 'templates'))
      await writeFile(join(folder, 'Chart.yaml'), `apiVersion: v2\nname: ${name}\nversion: ${version}\n${more}`)
      const map = `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}\ndata: {of: "{{ .Release.Name }}"}\n`
      await writeFile(join(folder, 'templates', 'map.yaml'), map)
      await ask('package', folder, '-d', folder, ...options)
      return join(folder, `${name}-${version}.tgz`)
    }

    before(async () => {
      fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
      home = await newHome(fleet.dir)
      for (const [key, is_public] of [
        ['charts', true],
        ['twins', true],
        ['closed', false],
      ] as const)
        await fleet.api('POST', '/api/v1/repositories', { key, format: 'helm', is_public })
      for (const mirror of [
        { key: 'far', repo_type: 'remote', upstream_url: url('charts'), metadata_ttl_seconds: 0 },
        { key: 'all', repo_type: 'virtual', members: ['twins', 'far'], publish_to: 'twins' },
      ])
        await fleet.api('POST', '/api/v1/repositories', { ...mirror, format: 'helm', is_public: true })
      token = ((await fleet.api('POST', '/api/v1/auth/tokens', { name: 'ci', scopes: ['*'] })) as { value: string })
        .value
      await fleet.settled()
      for (const side of ['primary', 'node'])
        await ask('registry', 'login', new URL(url('', side)).host, '-u', 'admin', '-p', token, '--plain-http')
    })
    after(() => fleet.close())

    for (const side of ['primary', 'node'])
      it(`finds, pulls and renders at the ${side} what was uploaded in either way`, async () => {
        const classic = await packed(`moss-${side}`, '1.10.0', 'appVersion: "1.10"\n')
        const pushed = await packed(`fern-${side}`, '0.1.0+built')
        await upload('charts', classic, side)
        await ask('push', pushed, oci('charts', side), '--plain-http')
        await ask('repo', 'add', side, url('charts', side))
        await listed(`${side}/fern-${side}`, '0.1.0+built')
        await listed(`${side}/moss-${side}`, '1.10.0')
        assert.match(await ask('search', 'repo', `${side}/moss-${side}`), /1\.10\.0\s+1\.10\s/)
        const out = await mkdtemp(join(home, 'out-'))
        for (const [archive, name, version] of [
          [classic, `moss-${side}`, '1.10.0'],
          [pushed, `fern-${side}`, '0.1.0+built'],
        ] as const) {
          for (const from of [[`${side}/${name}`], [`${oci('charts', side)}/${name}`, '--plain-http']]) {
            await ask('pull', ...from, '--version', version, '-d', out)
            assert.ok((await readFile(join(out, `${name}-${version}.tgz`))).equals(await readFile(archive)))
          }
          assert.match(await ask('template', 'release', `${side}/${name}`), /of: "?release/)
        }
        // Without a version, Helm searches the tags.
        assert.match(await ask('show', 'chart', `${oci('charts', side)}/moss-${side}`, '--plain-http'), /^name: moss/m)
      })

    it('pulls the charts of a classic upstream by oci://, from remote and virtual repositories', async () => {
      const archive = await packed('mirrored', '1.2.0+up')
      for (const one of [archive, await packed('mirrored', '2.0.0')]) await upload('charts', one)
      await fleet.settled()
      const digests = new Set<string | undefined>()
      for (const from of [oci('all', 'node'), oci('far', 'node'), oci('far'), oci('all')]) {
        const out = await mkdtemp(join(home, 'out-'))
        const args = ['pull', `${from}/mirrored`, '--version', '^1', '--plain-http']
        const { output } = await run(helm, args, { cwd: out, home: await newHome(fleet.dir) })
        digests.add(/^Digest: (\S+)/m.exec(output)?.[1] ?? assert.fail(output))
        assert.deepEqual(await readFile(join(out, 'mirrored-1.2.0+up.tgz')), await readFile(archive))
      }
      assert.equal(digests.size, 1)
      const pinned = `${oci('all', 'node')}/mirrored@${[...digests].join()}`
      assert.match(await ask('show', 'chart', pinned, '--plain-http'), /^version: 1\.2\.0\+up$/m)
    })

    it('finds a mirrored chart by oci:// whose version is not a strict semantic one', async () => {
      for (const version of ['v1.14.0', 'v1.15.0', '1.16', '2024.01.05'])
        await upload('charts', await packed('loose', version))
      await fleet.settled()
      const expected = {
        '*': '2024.01.05',
        '^1': '1.16',
        '~1.15': 'v1.15.0',
        '1.14.0': 'v1.14.0',
        'v1.14.0': 'v1.14.0',
      }
      for (const [asked, version] of Object.entries(expected)) {
        const shown = await ask('show', 'chart', `${oci('all', 'node')}/loose`, '--version', asked, '--plain-http')
        assert.equal(/^version: "?([^"\n]+)/m.exec(shown)?.[1], version)
      }
    })

    it('pushes a chart to a virtual repository whose upstream has the same archive', async () => {
      const archive = await packed('adopted', '1.0.0')
      await upload('charts', archive)
      await fleet.settled()
      await ask('pull', `${oci('all')}/adopted`, '--plain-http', '-d', home)
      await ask('push', archive, oci('all'), '--plain-http')
      assert.match(await ask('show', 'chart', `${oci('twins')}/adopted`, '--plain-http'), /^name: adopted$/m)
    })

    // Helm 4 does the rest as Helm 3 does.
    if (helm !== HELMS[0]) return

    it('gets the digest from a push that an upload of the same archive has made', async () => {
      const more = [
        'description: "a < b & c"\nhome: https://example.test/\nicon: https://example.test/icon.svg\nkubeVersion: ">=1.20"',
        'sources: [https://example.test/source]\nkeywords: [moss, fern]\ntype: library\ndeprecated: true\nappVersion: "2"',
        'maintainers:\n- {name: Ann, email: ann@example.test}\n- {name: Bob, url: https://example.test/}',
        'annotations: {z: "1", category: plants, org.opencontainers.image.title: other}\n',
      ]
      const archive = await packed('same', '1.0.0', more.join('\n'))
      await upload('twins', archive)
      const manifest = await fetch(`${url('twins')}/v2/same/manifests/1.0.0`)
      const { annotations } = (await manifest.json()) as { annotations: Record<string, string> }
      // A push notes the time of the file, which may be a second after that of its contents.
      const packedAt = new Date(annotations['org.opencontainers.image.created'] ?? '')
      assert.ok(Math.abs(packedAt.getTime() - (await stat(archive)).mtimeMs) < 60_000)
      await utimes(archive, packedAt, packedAt)
      const output = await succeeds(helm, ['push', archive, oci('charts'), '--plain-http'], {
        cwd: home,
        home,
        variables: { TZ: 'UTC' },
      })
      const pushed = await fetch(`${url('charts')}/v2/same/manifests/1.0.0`)
      assert.equal(pushed.headers.get('docker-content-digest'), manifest.headers.get('docker-content-digest'), output)
    })

    it('is told why a push is refused', async () => {
      const first = await packed('taken', '1.0.0')
      await ask('push', first, oci('charts'), '--plain-http')
      await ask('push', first, oci('charts'), '--plain-http')
      const other = await packed('taken', '1.0.0', 'description: other\n')
      const options = { cwd: home, home }
      const push = (to: string) => fails(helm, ['push', other, to, '--plain-http'], options)
      assert.match(await push(oci('charts')), /already in charts, with other bytes/)
      assert.match(await push(`${oci('charts')}/folder`), /in no folder/)
    })

    it('reads a private repository with credentials only', async () => {
      const archive = await packed('secret', '1.0.0')
      await upload('closed', archive)
      const stranger = { cwd: home, home: await newHome(fleet.dir) }
      assert.match(await fails(helm, ['repo', 'add', 'closed', url('closed')], stranger), /401/)
      await ask('repo', 'add', 'closed', url('closed'), '--username', 'admin', '--password', token)
      await listed('closed/secret', '1.0.0')
      assert.match(await ask('show', 'chart', 'closed/secret'), /^name: secret$/m)
    })

    it('builds the dependencies of a chart from its lock file', async () => {
      await upload('charts', await packed('base', '1.0.0'))
      const folder = await mkdtemp(join(home, 'above-'))
      const needs = `dependencies:\n- {name: base, version: ^1.0.0, repository: ${url('charts')}}\n`
      await writeFile(join(folder, 'Chart.yaml'), `apiVersion: v2\nname: above\nversion: 1.0.0\n${needs}`)
      await untilDespiteErrors(async () => (await ask('dependency', 'update', folder)) !== '')
      await ask('dependency', 'build', folder)
      await stat(join(folder, 'charts', 'base-1.0.0.tgz'))
      await checkLockFile(folder, 'Chart.lock', fleet.nodeUrls[0] ?? '', 'charts')
    })

    it('finds a repository by variables, as `cairn run` sets them', async () => {
      await upload('closed', await packed('run', '1.0.0'))
      const folder = await mkdtemp(join(home, 'run-'))
      const target = { base: url('closed'), key: 'closed', token, folder }
      const { variables, files } = environmentOf(format, target) ?? assert.fail()
      for (const [name, text] of Object.entries(files ?? {})) await writeFile(join(folder, name), text)
      const options = { cwd: folder, home: await newHome(fleet.dir), variables }
      await untilDespiteErrors(async () => {
        await succeeds(helm, ['repo', 'update'], options)
        return /^name: run$/m.test(await succeeds(helm, ['show', 'chart', 'closed/run'], options))
      })
      const oci = `oci://${new URL(url('closed')).host}/closed/run`
      assert.match(await succeeds(helm, ['show', 'chart', oci, '--plain-http'], options), /^name: run$/m)
    })

    it('verifies a signed chart', missing(GPG), async () => {
      const keys = await keyring(home)
      const signing = ['--sign', '--key', 'ann@example.test', '--keyring', keys.secret]
      const archive = await packed('signed', '1.0.0', '', ...signing)
      await ask('push', archive, oci('charts'), '--plain-http')
      const other = await packed('signed-too', '1.0.0', '', ...signing)
      await upload('charts', other)
      const headers = { authorization: `Bearer ${token}` }
      const body = await readFile(`${other}.prov`)
      const reply = await fetch(`${url('charts')}/api/prov`, { method: 'POST', body, headers })
      assert.equal(reply.status, 201, await reply.text())
      await ask('repo', 'add', 'verified', url('charts'))
      await listed('verified/signed-too', '1.0.0')
      const verify = ['--verify', '--keyring', keys.public, '-d', await mkdtemp(join(home, 'out-'))]
      for (const name of ['signed', 'signed-too']) {
        assert.match(await ask('pull', `verified/${name}`, ...verify), /Signed by: Ann/)
        for (const from of [oci('charts'), oci('all', 'node')])
          assert.match(await ask('pull', `${from}/${name}`, '--plain-http', ...verify), /Signed by: Ann/)
      }
    })

    it('goes on at a node after the primary has stopped', async () => {
      await ask('repo', 'add', 'lasting', url('charts', 'node'))
      await ask('pull', 'lasting/moss-node', '-d', home)
      await cutOff(fleet)
      const mirrored = [`${oci('all', 'node')}/mirrored`, '--version', '^1', '--plain-http']
      assert.match(await ask('show', 'chart', ...mirrored), /^name: mirrored$/m)
      await ask('repo', 'update', 'lasting')
      assert.match(await ask('show', 'chart', 'lasting/moss-node'), /^name: moss-node$/m)
      assert.match(
        await ask('show', 'chart', `${oci('charts', 'node')}/moss-node`, '--plain-http'),
        /^name: moss-node$/m,
      )
    })
  })

async function keyring(home: string): Promise<{ secret: string; public: string }> {
  const gpg: Client = GPG
  const folder = await mkdtemp(join(home, 'gpg-'))
  const found = { secret: join(folder, 'secret.gpg'), public: join(folder, 'public.gpg') }
  const options = { cwd: home, home, variables: { GNUPGHOME: folder } }
  const ask = (...args: string[]) => succeeds(gpg, ['--batch', '--passphrase', '', ...args], options)
  await ask('--quick-generate-key', 'Ann <ann@example.test>', 'rsa3072', 'sign')
  await ask('--output', found.secret, '--export-secret-keys')
  await ask('--output', found.public, '--export')
  await succeeds(program('gpgconf'), ['--kill', 'all'], options)
  return found
}
