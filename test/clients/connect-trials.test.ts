/** In a trial of `cairn connect --check`, each real client shows whether it trusts the node's certificate, and whether its proxy leads there. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { checkedProject, readSettings } from '../../deploy/connect/check/project.js'
import { trialVerdict } from '../../deploy/connect/check/trial.js'
import { setupsOf } from '../../deploy/connect/setups.js'
import { formats } from '../../formats/index.js'
import { type AskClient, SCRATCH } from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { userMachine, writeFiles } from '../deploy/connect/laptop.js'
import { freePort } from '../support/ports.js'
import { type TlsFront, tlsFront } from '../support/tls-front.js'
import { type Client, installed, JAVA_OPTIONS, missing, newHome, ofPython, program, run } from './client.js'
import { HAMBURG, TwoOffices } from './two-offices.js'

const CLIENTS: [name: string, format: string, client: Client][] = [
  ['npm', 'npm', program('npm')],
  ['pnpm', 'npm', installed('pnpm', 'pnpm/bin/pnpm.cjs')],
  ['yarn', 'npm', installed('Yarn 1', 'yarn/bin/yarn.js')],
  ['yarn', 'npm', installed('Yarn 4', '@yarnpkg/cli-dist/bin/yarn.js')],
  ['bun', 'npm', installed('Bun', '@oven/bun-linux-x64/bin/bun')],
  ['pip', 'pypi', ofPython('pip')],
  ['uv', 'pypi', ofPython('uv')],
  ['cargo', 'cargo', program('cargo')],
  ['go', 'go', program('go')],
  ['mvn', 'maven', program('mvn')],
  ['gradle', 'maven', program('gradle')],
  ['podman', 'oci', program('podman')],
]

describe('the request of a client in a check', () => {
  const offices = new TwoOffices()
  let front: TlsFront
  before(async () => {
    await offices.start([...new Set(CLIENTS.map(([, format]) => format))])
    front = await tlsFront(offices.fleet.dir, offices.fleet.primaryUrl)
  })
  after(async () => {
    await front.close()
    await offices.close()
  })

  async function verdict(
    name: string,
    format: string,
    client: Client,
    site: string,
    more: Record<string, string> = {},
  ) {
    const target = { site, key: `${format}-all`, otherSites: [] }
    const { home, cwd, variables } = await offices.laptop(name, target, {
      'build.gradle': 'repositories { mavenCentral() }',
    })
    const java = [...JAVA_OPTIONS, `-Duser.home=${home}`].join(' ')
    const own = { ...variables, MAVEN_OPTS: java, GRADLE_OPTS: java, XDG_RUNTIME_DIR: `${home}/tmp`, ...more }
    const ask: AskClient = async (args, question = {}) => {
      const scratch = await newHome(offices.fleet.dir)
      await writeFiles(scratch, question.files ?? {})
      const line = args.map((arg) => arg.replace(SCRATCH, scratch))
      const { code, stdout, output } = await run(client, line, {
        home,
        cwd,
        variables: { ...own, ...question.variables },
      })
      if (code !== 0 && !question.mayFail) throw new RegistryError('unavailable', output)
      return question.mayFail ? output : stdout
    }
    const setups = (await Promise.all(formats.map(setupsOf))).flat()
    const { sources } = setups.find(({ programs }) => programs[0] === name) ?? assert.fail(name)
    const machine = userMachine({ home, configHome: `${home}/.config`, environment: own, read: readSettings })
    const [source] = await sources(ask, machine, checkedProject(cwd, { sites: [site], connected: site }, cwd))
    return trialVerdict(source?.trial ?? assert.fail('There is no trial'), ask)
  }

  for (const [name, format, client] of CLIENTS) {
    it(`${client.name} does not trust an unknown authority`, missing(client), async () => {
      const direct = { YARN_HTTPS_PROXY: '' }
      assert.match((await verdict(name, format, client, front.url, direct))?.detail ?? '', /does not trust/)
    })

    // go sends no token without https, and Java ignores the variables for proxies.
    if (format === 'go' || format === 'maven') continue
    it(`${client.name} reaches the node only through the right proxy`, missing(client), async () => {
      assert.equal(await verdict(name, format, client, HAMBURG), undefined)
      const closed = `http://127.0.0.1:${await freePort()}`
      const wrong = { http_proxy: closed, https_proxy: closed, YARN_HTTP_PROXY: closed }
      assert.match((await verdict(name, format, client, HAMBURG, wrong))?.detail ?? '', /proxy settings/)
    })
  }
})
