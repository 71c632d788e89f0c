/** The go command gets its toolchain from a node that `cairn prefetch` has prepared, and that is then cut off. */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { tilesBetween } from '../../../formats/go/proof.js'
import { toolchainFor } from '../../../formats/go/toolchain.js'
import { missing, newHome, succeeds } from '../../clients/client.js'
import { cutOff } from '../../clients/nodes.js'
import { cairn } from '../../deploy/scripted.js'
import { type TestFleet, testFleet } from '../../support/fleet.js'
import { publicUpstream } from '../comparing/public-upstream.js'
import { GO, goVariables } from './go-command.js'
import { moduleProxy } from './proxy.js'

interface ToolchainSource {
  url: string
  hosts?: readonly string[]
  toolchain: string
  /** A module and a version without requirements. */
  module: string
  variables?: Record<string, string>
  close?(): Promise<void>
}

function withoutThePrimary(title: string, skip: string | false, start: () => Promise<ToolchainSource>): void {
  describe(title, { skip: missing(GO).skip || skip }, () => {
    let source: ToolchainSource
    let fleet: TestFleet
    let folder: string
    const ask = (command: string, file: string, repository: string) =>
      cairn([command, file, '--repository', repository], {
        folder,
        environment: { CAIRN_URL: fleet.nodeUrls[0] ?? '' },
      })
    const onNewMachine = async (url: string, args: string[], variables: Record<string, string>) => {
      const home = await newHome(fleet.dir)
      await mkdir(join(home, '.config/go/telemetry'), { recursive: true })
      await writeFile(join(home, '.config/go/telemetry/mode'), 'off')
      return succeeds(GO, args, {
        cwd: folder,
        home,
        variables: { ...goVariables(url), ...source.variables, ...variables },
      })
    }
    const at = (key: string) => `${fleet.nodeUrls[0]}/repository/${key}`

    before(async () => {
      source = await start()
      const upstreamAllow = [new URL(source.url).hostname, ...(source.hosts ?? [])]
      fleet = await testFleet({ nodes: 1, primary: { upstreamAllow } })
      const create = (fields: object) =>
        fleet.api('POST', '/api/v1/repositories', { format: 'go', is_public: true, ...fields })
      for (const key of ['mirror', 'member']) await create({ key, repo_type: 'remote', upstream_url: source.url })
      await create({ key: 'own', repo_type: 'local' })
      await create({ key: 'all', repo_type: 'virtual', members: ['own', 'member'] })
      await fleet.settled()
      folder = await mkdtemp(join(fleet.dir, 'project-'))
      const goMod = `module example.test/app\n\ngo 1.21\n\ntoolchain ${source.toolchain}\n\nrequire ${source.module}\n`
      await writeFile(join(folder, 'go.mod'), goMod)
      await onNewMachine(at('mirror'), ['mod', 'download', 'all'], { GOSUMDB: 'off' })
    })
    after(async () => {
      await fleet?.close()
      await source?.close?.()
    })

    for (const [file, key] of [
      ['go.sum', 'mirror'],
      ['go.mod', 'all'],
    ] as const)
      it(`ready misses the toolchain until prefetch of ${file} has brought it into ${key}`, async () => {
        const cold = await ask('ready', file, key)
        assert.match(cold.out, new RegExp(`^golang.org/toolchain v0.0.1-${source.toolchain}`, 'm'), cold.err)
        assert.equal(cold.code, 1)
        for (const command of ['prefetch', 'ready']) {
          const { out, err } = await ask(command, file, key)
          assert.match(out, /holds 100 % \(2 of 2 versions\)/, err)
        }
      })

    it('a new machine gets the toolchain from the node that is cut off, by go.mod and by GOTOOLCHAIN', async () => {
      await cutOff(fleet)
      for (const [key, GOTOOLCHAIN] of [
        ['mirror', 'auto'],
        ['all', source.toolchain],
      ] as const) {
        assert.match(
          await onNewMachine(at(key), ['version'], { GOTOOLCHAIN }),
          new RegExp(`version ${source.toolchain}`),
        )
        assert.equal((await ask('ready', 'go.mod', key)).code, 0)
      }
    })
  })
}

withoutThePrimary('a toolchain of a stand-in at a node', false, async () => {
  const proxy = await moduleProxy()
  proxy.release('example.test/leaf', 'v1.0.0')
  proxy.releaseToolchain('go1.99.1')
  // The record then lies in a full tile.
  proxy.database.grow(300)
  return {
    ...proxy,
    toolchain: 'go1.99.1',
    module: 'example.test/leaf v1.0.0',
    variables: { GOSUMDB: proxy.database.key },
  }
})

const real = publicUpstream('go')
const toolchain = process.env.CAIRN_PUBLIC_GO_TOOLCHAIN ?? ''
withoutThePrimary(
  'a real toolchain at a node',
  real.skip || (toolchain === '' && 'CAIRN_PUBLIC_GO_TOOLCHAIN names no release that is newer than the installed one'),
  async () => ({ ...real.upstream(), toolchain, module: 'github.com/google/uuid v1.6.0' }),
)

describe('the toolchain that a go.mod asks for', () => {
  const cases: [go: string, toolchain: string, wanted?: string][] = [
    ['1.24', '', 'go1.24.0'],
    ['1.22.3', 'go1.22.10', 'go1.22.10'],
    ['1.25.0', 'go1.25rc2', 'go1.25.0'],
    ['1.21rc2', '', 'go1.21rc2'],
    ['1.20', ''],
    ['1.24', 'default'],
  ]
  for (const [go, toolchain, wanted] of cases)
    it(`is ${wanted ?? 'none'} for go ${go} and toolchain ${toolchain || 'none'}`, () =>
      assert.equal(
        toolchainFor(go, toolchain, { os: 'darwin', architecture: 'arm64' })[0]?.version,
        wanted && `v0.0.1-${wanted}.darwin-arm64`,
      ))

  it('needs tiles in nested folders in a large database, and no empty one', () =>
    assert.deepEqual(tilesBetween(1_234_067 * 256, 2 ** 29 + 5), [
      'tile/8/0/x001/x234/067',
      'tile/8/0/x002/x097/152.p/5',
      'tile/8/1/x004/820',
      'tile/8/2/018',
      'tile/8/3/000.p/32',
    ]))
})
