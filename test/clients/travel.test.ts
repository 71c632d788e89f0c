/** With the settings of `cairn connect`, real clients publish, and install in Hamburg from a lock file that was made in Lisbon. */
import assert from 'node:assert/strict'
import { cp, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, beforeEach, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { writeFiles } from '../deploy/connect/laptop.js'
import { writeLayout } from '../support/oci-layout.js'
import { wheel } from '../support/python-package.js'
import { tgz } from '../support/tar-writer.js'
import {
  type Client,
  fails,
  installed,
  JAVA_OPTIONS,
  missing,
  ofPython,
  program,
  type RunOptions,
  succeeds,
} from './client.js'
import { HAMBURG, LISBON, TwoOffices } from './two-offices.js'

interface TravellingClient {
  /** The program as `cairn connect` calls it. */
  name: string
  client: Client
  format: string
  /** The files of a package with this name, and the arguments that publish it. */
  library(name: string): Record<string, string | Buffer>
  publish: string
  /** The files of a project that needs that package. */
  project(name: string): Record<string, string>
  lockFile: string
  lock: string
  /** What the manual says to change in the lock file. */
  mend?: (lock: string) => string
  /** The first one is frozen. None may change the lock file. */
  installs: string[]
  /** The packages come from Hamburg's node. */
  isRedirected?: true
}

const NPM = {
  format: 'npm',
  library: (name: string) => ({ 'package.json': JSON.stringify({ name, version: '1.0.0' }) }),
  publish: 'publish',
  project: (name: string) => ({ 'package.json': JSON.stringify({ name: 'app', dependencies: { [name]: '1.0.0' } }) }),
  lock: 'install',
  installs: ['install --frozen-lockfile', 'install'],
}
const OF_NPM = { ...NPM, name: 'npm', lockFile: 'package-lock.json', installs: ['ci', 'install'] }
const wheelOf = (name: string) => {
  const { file, bytes } = wheel({ name, version: '1.0.0' })
  return { [`dist/${file}`]: bytes }
}
const crate = (name: string, more = '') => ({
  'Cargo.toml': `[package]\nname = "${name}"\nversion = "1.0.0"\n${more}`,
  'src/lib.rs': '',
})
const CARGO = {
  name: 'cargo',
  client: program('cargo'),
  format: 'cargo',
  library: crate,
  lockFile: 'Cargo.lock',
  lock: 'generate-lockfile',
  installs: ['fetch --locked', 'fetch'],
  isRedirected: true,
} as const satisfies Partial<TravellingClient>

const CLIENTS: TravellingClient[] = [
  { ...OF_NPM, client: program('npm') },
  { ...OF_NPM, client: installed('npm 10', 'npm-10/bin/npm-cli.js') },
  {
    ...NPM,
    name: 'pnpm',
    client: installed('pnpm', 'pnpm/bin/pnpm.cjs'),
    lockFile: 'pnpm-lock.yaml',
    isRedirected: true,
  },
  {
    ...NPM,
    name: 'yarn',
    client: installed('Yarn 1', 'yarn/bin/yarn.js'),
    lockFile: 'yarn.lock',
    publish: 'publish --non-interactive',
  },
  {
    ...NPM,
    name: 'yarn',
    client: installed('Yarn 4', '@yarnpkg/cli-dist/bin/yarn.js'),
    publish: 'install && npm publish',
    project: (name) => ({ ...NPM.project(name), 'yarn.lock': '' }),
    lockFile: 'yarn.lock',
    installs: ['install --immutable'],
    isRedirected: true,
  },
  {
    ...NPM,
    name: 'bun',
    client: installed('Bun', '@oven/bun-linux-x64/bin/bun'),
    lockFile: 'bun.lock',
    mend: (lock) => lock.replace(/"https?:[^"]+\/repository\/[^"]+\.tgz"/g, '""'),
    isRedirected: true,
  },
  {
    name: 'uv',
    client: ofPython('uv'),
    format: 'pypi',
    library: wheelOf,
    publish: 'publish',
    project: (name) => ({
      'pyproject.toml': `[project]\nname = "app"\nversion = "1"\nrequires-python = ">=3.8"\ndependencies = ["${name}"]`,
    }),
    lockFile: 'uv.lock',
    lock: 'lock',
    installs: ['sync --frozen', 'sync --locked', 'sync'],
  },
  {
    ...CARGO,
    publish: 'publish --no-verify --registry cargo-own',
    project: (name) => crate('app', `[dependencies]\n${name} = "1"`),
  },
  {
    ...CARGO,
    client: { ...CARGO.client, name: 'cargo with a named registry' },
    publish: 'publish --no-verify --registry cargo-all',
    project: (name) => ({
      ...crate('app', `[dependencies]\n${name} = { version = "1", registry = "cargo-all" }`),
      '.cargo/config.toml': `[registries.cargo-all]\nindex = "sparse+${LISBON}/repository/cargo-all/"`,
    }),
  },
]

describe('laptops in two offices', () => {
  const offices = new TwoOffices()
  before(() => offices.start(['npm', 'pypi', 'cargo', 'maven', 'oci']))
  after(() => offices.close())
  beforeEach(() => {
    offices.isLisbonDown = false
  })

  const publishing = (format: string) => ({ token: offices.tokens.writes, keys: [`${format}-own`, `${format}-all`] })

  for (const [i, { name, client, format, lockFile, isRedirected, mend = String, ...use }] of CLIENTS.entries())
    it(`${client.name} publishes, and installs in Hamburg from Lisbon's lock file`, missing(client), async () => {
      const [key, library] = [`${format}-all`, `library${i}`]
      const locked = ({ cwd }: RunOptions) => readFile(join(cwd, lockFile), 'utf8')
      const publisher = await offices.laptop(name, { site: LISBON, key, publishing: publishing(format) })
      await writeFiles(publisher.cwd, use.library(library))
      for (const line of use.publish.split(' && ')) await succeeds(client, line.split(' '), publisher)
      await offices.fleet.settled()

      const inLisbon = await offices.laptop(name, { site: LISBON, key }, use.project(library))
      await succeeds(client, use.lock.split(' '), inLisbon)
      const project = { ...use.project(library), [lockFile]: mend(await locked(inLisbon)) }

      offices.isLisbonDown = isRedirected === true
      offices.seen.clear()
      const inHamburg = await offices.laptop(name, { site: HAMBURG, key, publishing: publishing(format) }, project)
      for (const line of use.installs) await succeeds(client, line.split(' '), inHamburg)
      assert.equal(await locked(inHamburg), project[lockFile])
      assert.deepEqual(
        [...offices.seen].filter((one) => !one.startsWith(HAMBURG) && !one.endsWith('nothing')),
        isRedirected ? [] : [`${LISBON} reads`],
      )
    })

  const npm = program('npm')
  it(
    'npm publishes only where it was asked to, and fetches a foreign tarball without a token',
    missing(npm),
    async () => {
      const target = { site: HAMBURG, key: 'npm-all' }
      const reader = await offices.laptop('npm', target, NPM.library('apart'))
      assert.match(await fails(npm, ['publish'], reader), /E403/)
      const onlyOwn = { token: offices.tokens.writes, keys: ['npm-own'] }
      const publisher = await offices.laptop('npm', { ...target, publishing: onlyOwn }, NPM.library('apart'))
      await succeeds(npm, ['publish', `--registry=${HAMBURG}/repository/npm-own/`], publisher)
      offices.seen.clear()
      for (const origin of ['http://foreign.test', `${LISBON}:81`])
        await fails(npm, ['install', `${origin}/repository/npm-all/x.tgz`], publisher)
      assert.deepEqual([...offices.seen], ['http://foreign.test nothing', `${LISBON}:81 nothing`])
    },
  )

  const [twine, uv] = [ofPython('twine'), ofPython('uv')]
  it('twine publishes to the repository of its name', missing(twine), async () => {
    const laptop = await offices.laptop('pip', { site: HAMBURG, key: 'pypi-all', publishing: publishing('pypi') })
    await writeFiles(laptop.cwd, wheelOf('twined'))
    await succeeds(twine, ['upload', '--non-interactive', '--repository', 'pypi-own', 'dist/*'], laptop)
  })

  it('uv publishes to the index of its name', missing(uv), async () => {
    const laptop = await offices.laptop('uv', { site: HAMBURG, key: 'pypi-all', publishing: publishing('pypi') })
    await writeFiles(laptop.cwd, wheelOf('indexed'))
    await succeeds(uv, ['publish', '--index', 'pypi-all'], laptop)
  })

  /** Java ignores the proxy's variables, so it uses the node's port, and a path that fails stands for Lisbon. */
  const direct = (format: string) => {
    const site = offices.fleet.nodeUrls[1] ?? ''
    return { site, otherSites: [`${site}/nothing-here`], key: `${format}-all`, publishing: publishing(format) }
  }
  const withJava = (laptop: RunOptions): RunOptions => {
    const java = [...JAVA_OPTIONS, `-Duser.home=${laptop.home}`].join(' ')
    return { ...laptop, variables: { MAVEN_OPTS: java, GRADLE_OPTS: java } }
  }

  const mvn = program('mvn')
  it('Maven deploys to a repository whose id is its key', missing(mvn), async () => {
    const target = direct('maven')
    const pom = `<project><modelVersion>4.0.0</modelVersion><groupId>test</groupId><artifactId>a</artifactId><version>1</version>
<packaging>pom</packaging><distributionManagement><repository><id>maven-own</id><url>${target.site}/repository/maven-own</url></repository>
</distributionManagement></project>`
    const laptop = await offices.laptop('mvn', target, { 'pom.xml': pom })
    await cp(join(packageRoot(), '.build/clients/maven-plugins'), join(laptop.home, '.m2/repository'), {
      recursive: true,
    })
    await succeeds(mvn, ['-B', 'org.apache.maven.plugins:maven-deploy-plugin:3.1.4:deploy'], withJava(laptop))
  })

  const gradle = program('gradle')
  // Debian's Gradle cannot upload over HTTP, so the build prints where it would publish.
  it("Gradle publishes and resolves in Hamburg, although the build names Lisbon's node", missing(gradle), async () => {
    const target = direct('maven')
    const headers = { authorization: offices.fleet.admin }
    const pom =
      '<project><modelVersion>4.0.0</modelVersion><groupId>test</groupId><artifactId>b</artifactId><version>1</version></project>'
    await fetch(`${target.site}/repository/maven-own/test/b/1/b-1.pom`, { method: 'PUT', headers, body: pom })
    await offices.fleet.settled()
    const repository = `repositories { maven { url '${target.otherSites[0]}/repository/maven-own' } }`
    const build = `apply plugin: 'maven-publish'
publishing { ${repository} }
${repository}
configurations { used }
dependencies { used 'test:b:1@pom' }
task show { doLast { println configurations.used.singleFile.text; publishing.repositories.each { println "$it.url $it.credentials.password" } } }`
    const laptop = await offices.laptop('gradle', target, { 'build.gradle': build })
    const output = await succeeds(gradle, ['--no-daemon', '--quiet', 'show'], withJava(laptop))
    assert.equal(output, `${pom}\n${target.site}/repository/maven-own ${offices.tokens.writes}\n`)
  })

  const skopeo = program('skopeo')
  it(
    "skopeo pushes with the token of the repository, and finds Lisbon's image in Hamburg",
    missing(skopeo),
    async () => {
      const target = { site: HAMBURG, key: 'oci-all', publishing: publishing('oci') }
      const { home, cwd, variables } = await offices.laptop('skopeo', target)
      const laptop = { home, cwd, variables: { ...variables, XDG_RUNTIME_DIR: join(home, 'tmp') } }
      offices.isLisbonDown = true
      const digest = await writeLayout(join(cwd, 'image'), tgz([{ name: 'file', content: 'text' }]))
      await succeeds(skopeo, ['copy', 'oci:image', 'docker://hamburg.test/oci-own/app:1'], laptop)
      await succeeds(skopeo, ['copy', `docker://lisbon.test/oci-all/app@${digest}`, 'oci:copy'], laptop)
    },
  )
})
