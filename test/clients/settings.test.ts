/** Real clients accept the settings that are derived from their descriptions, in cases that the test of their format does not have. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { environmentOf } from '../../deploy/client-variables.js'
import { cargo } from '../../formats/cargo.js'
import { npm } from '../../formats/npm.js'
import { type ClientLines, TOKEN } from '../../protocol/format/client-guide.js'
import { guidesOf } from '../../protocol/format/client-lines.js'
import { connectAt, writeFiles } from '../deploy/connect/laptop.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { freePort } from '../support/ports.js'
import { installed, missing, newHome, program, type RunOptions, succeeds } from './client.js'

const [CARGO, YARN] = [program('cargo'), installed('Yarn 1', 'yarn/bin/yarn.js')]
const CARGO_NAMES = { '3rd-party': '_3rd-party', 'team.crates': 'team-crates', 'crates.io': 'cairn-crates-io' }

describe('the settings of clients for private repositories', () => {
  let fleet: TestFleet
  let token: string
  let closedPort: number
  before(async () => {
    fleet = await testFleet()
    token = fleet.admin.replace('Bearer ', '')
    closedPort = await freePort()
  })
  after(() => fleet.close())

  async function repository(format: string, key: string) {
    await fleet.api('POST', '/api/v1/repositories', { key, format, is_public: false })
    return { base: `${fleet.primaryUrl}/repository/${key}`, key, user: 'admin', isPublic: false }
  }

  /** A project in a new home. A client that falls back to its public registry fails at once. */
  async function project(files: Record<string, string>, more: Record<string, string> = {}): Promise<RunOptions> {
    const [home, cwd] = [await newHome(fleet.dir), await newHome(fleet.dir)]
    await writeFiles(cwd, files)
    return { home, cwd, variables: { HTTPS_PROXY: `http://127.0.0.1:${closedPort}`, NO_PROXY: '127.0.0.1', ...more } }
  }

  const crate = (name: string, dependency = '', variables?: Record<string, string>) => {
    const manifest = `[package]\nname = "${name}"\nversion = "1.0.0"\nedition = "2021"\n[dependencies]\n${dependency}`
    return project({ 'Cargo.toml': manifest, 'src/lib.rs': '' }, variables)
  }

  const paste = (at: RunOptions, ...steps: (ClientLines | undefined)[]) =>
    succeeds(
      program('sh'),
      [
        '-ec',
        steps
          .map((step) => step?.code ?? 'false')
          .join('\n')
          .replaceAll(TOKEN, token),
      ],
      at,
    )

  for (const [key, name] of Object.entries(CARGO_NAMES))
    it(
      `Cargo knows the repository ${key} as ${name} from the guide, cairn run and cairn connect`,
      missing(CARGO),
      async () => {
        const target = await repository('cargo', key)
        const [guide = assert.fail()] = guidesOf(cargo, target)
        const configured = async (at: RunOptions): Promise<RunOptions> => {
          await writeFiles(at.home, { '.cargo/config.toml': guide.configure?.code ?? '' })
          return at
        }
        const fetches = async (at: RunOptions, ...steps: (ClientLines | undefined)[]): Promise<void> => {
          await paste(at, ...steps, { code: 'cargo fetch' })
          assert.ok((await readFile(join(at.cwd, 'Cargo.lock'), 'utf8')).includes(`sparse+${target.base}/`))
        }
        await paste(await configured(await crate('your-crate')), guide.logIn, guide.publish)
        await fetches(await configured(await crate('app', '', { CAIRN_TOKEN: token })), guide.ci, guide.install)

        const dependency = `your-crate = { version = "1", registry = "${name}" }`
        await fetches(await crate('app', dependency, environmentOf(cargo, { ...target, token, folder: '' })?.variables))

        const laptop = await crate('app', dependency)
        const args = ['--url', fleet.primaryUrl, '--client', 'cargo', '--repository', key]
        const { code, output } = await connectAt(laptop.home, args, { environment: { CAIRN_TOKEN: token } })
        assert.equal(code, 0, output)
        await fetches(laptop)
      },
    )

  it('Yarn 1 installs a package without a scope with the lines for CI', missing(YARN), async () => {
    const target = await repository('npm', 'js')
    const headers = { authorization: fleet.admin, 'content-type': 'application/json' }
    const body = JSON.stringify(publishDocument({ name: 'hello', version: '1.0.0' }))
    assert.ok((await fetch(`${target.base}/hello`, { method: 'PUT', body, headers })).ok)
    const { ci } = guidesOf(npm, target).find(({ client }) => client === 'Yarn 1') ?? assert.fail()
    const at = await project({ 'package.json': '{}', '.npmrc': ci?.code ?? '' }, { CAIRN_TOKEN: token })
    await succeeds(YARN, ['add', 'hello', '--non-interactive'], at)
    assert.match(await readFile(join(at.cwd, 'yarn.lock'), 'utf8'), /^hello@/m)
  })
})
