/** The guide, `cairn run` and `cairn connect` follow from one description of each client. test/clients tries the results with real clients. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { parse as parseToml } from 'smol-toml'
import { parse as parseYaml } from 'yaml'
import { environmentOf, hasEnvironment } from '../../deploy/client-variables.js'
import { edited } from '../../deploy/connect/edits.js'
import { setupsOf } from '../../deploy/connect/setups.js'
import { formats, isBuiltIn } from '../../formats/index.js'
import type { GuideTarget } from '../../protocol/format/client-guide.js'
import { canConnect, guidesOf } from '../../protocol/format/client-lines.js'
import type { SetupTarget, SyntaxName, UserMachine } from '../../protocol/format/client-setup.js'
import type { Format } from '../../protocol/format/format.js'
import { type ClientFile, only } from '../../protocol/format/package-client.js'
import { fileText } from '../../protocol/format/settings-text.js'
import { setupTarget, userMachine } from './connect/laptop.js'

const BASE = 'https://cairn.example/repository/key'
const TARGET = { base: BASE, key: 'key', isPublic: false, token: 'secret', folder: '/run' }

const builtIn = (name: string): Format => formats.find((one) => one.name === name) ?? assert.fail(name)

function guideOf(format: Format, more: Partial<GuideTarget> = {}, name?: string) {
  const guides = guidesOf(format, { base: BASE, key: 'key', user: 'ann', isPublic: false, ...more })
  return guides.find(({ client }) => client === (name ?? client)) ?? assert.fail(name)
}

/** The texts of the files after `cairn connect` has set up the format's first client, by their paths. */
async function connected(format: Format, more: Partial<SetupTarget> = {}, machine: UserMachine = userMachine()) {
  const [setup = assert.fail()] = await setupsOf(format)
  const files = setup.files({ ...setupTarget(TARGET), ...more }, machine)
  return Object.fromEntries(
    files.map(({ path, syntax, entries }) => [path, edited(machine.read(path), syntax, entries).after]),
  )
}

describe('one description of a client', () => {
  const file: ClientFile = {
    syntax: 'toml',
    name: '~/.tool.toml',
    places: [
      '$TOOL_HOME/tool.toml',
      { path: '~/.toolrc', ifExists: true },
      { path: '~/Mac/tool.toml', os: 'darwin' },
      '~/.tool.toml',
    ],
    temporary: { name: 'tool.toml', variable: 'TOOL_CONFIG' },
  }
  const tool: Format = {
    name: 'tool',
    routes: [],
    hashes: [],
    packageClients: ({ base, hostname, token, isHttp }) => [
      {
        name: 'tool',
        settings: [
          { file, key: ['source', 'url'], value: base },
          { file, key: ['source', 'hosts'], value: [hostname] },
          isHttp && { command: 'tool allow-http' },
          ...only('connect', { file, key: ['install', 'url'], value: base, ifPresent: true }),
          {
            file,
            key: ['source', 'token'],
            value: token,
            variable: 'TOOL_TOKEN',
            command: `tool login ${token}`,
            isCredential: true,
            inCi: true,
          },
        ],
        connect: {
          programs: ['tool'],
          refusal: ({ environment }) => environment.TOOL_IS_LOCKED && 'It is locked',
          sources: async () => [],
        },
      },
    ],
  }
  const lines = `[source]\nurl = "${BASE}"\nhosts = ["cairn.example"]`

  it('gives the guide its steps for setting up, logging in and CI', () => {
    assert.deepEqual(guideOf(tool), {
      client: 'tool',
      configure: { file: '~/.tool.toml', code: lines },
      logIn: { code: 'tool login YOUR-TOKEN' },
      ci: { code: 'export TOOL_TOKEN=$CAIRN_TOKEN' },
    })
  })

  it('makes one script of a step that has both a file and a command', () => {
    assert.deepEqual(guideOf(tool, { base: BASE.replace('https', 'http') }).configure, {
      code: `cat >> ~/.tool.toml <<END\n${lines.replace('https', 'http')}\nEND\ntool allow-http`,
    })
  })

  it('gives cairn run its variables and files, and no credential without a token', () => {
    assert.deepEqual(environmentOf(tool, TARGET), {
      variables: { TOOL_CONFIG: '/run/tool.toml', TOOL_TOKEN: 'secret' },
      files: { 'tool.toml': `${lines}\ntoken = "secret"\n` },
    })
    assert.deepEqual(environmentOf(tool, { ...TARGET, token: undefined }), {
      variables: { TOOL_CONFIG: '/run/tool.toml' },
      files: { 'tool.toml': `${lines}\n` },
    })
  })

  it('gives cairn connect its entries, and no credential without a token', async () => {
    assert.deepEqual(await connected(tool), { '/home/ann/.tool.toml': `${lines}\ntoken = "secret"\n` })
    assert.deepEqual(await connected(tool, { token: undefined }), { '/home/ann/.tool.toml': `${lines}\n` })
  })

  it("lets cairn connect extend the user's lists, and replace an entry that would override the setting", async () => {
    const read = () => '[install]\nurl = "old"\n[source]\nhosts = ["own"]\n'
    const [text = ''] = Object.values(await connected(tool, { token: undefined }, userMachine({ read })))
    assert.equal(text, `[install]\nurl = "${BASE}"\n[source]\nhosts = ["own","cairn.example"]\nurl = "${BASE}"\n`)
  })

  it('lets cairn connect find the file by variables, existing files and the operating system', async () => {
    const cases: [Partial<UserMachine>, string][] = [
      [{ environment: { TOOL_HOME: '/opt' }, exists: () => true }, '/opt/tool.toml'],
      [{ environment: { TOOL_HOME: '' } }, '/home/ann/.tool.toml'],
      [{ exists: () => true, platform: 'darwin' }, '/home/ann/.toolrc'],
      [{ platform: 'darwin' }, '/home/ann/Mac/tool.toml'],
    ]
    for (const [machine, path] of cases)
      assert.deepEqual(Object.keys(await connected(tool, {}, userMachine(machine))), [path])
  })

  it('lets cairn connect refuse a machine', async () => {
    const machine = userMachine({ environment: { TOOL_IS_LOCKED: '1' } })
    await assert.rejects(connected(tool, {}, machine), { kind: 'unsupported', message: 'It is locked' })
  })

  it('offers neither command for a client that only commands can set up', () => {
    const manual: Format = { ...tool, packageClients: () => [{ name: 'tool', settings: [{ command: 'tool add' }] }] }
    assert.deepEqual(
      [tool, manual].map((one) => [hasEnvironment(one), canConnect(one)]),
      [
        [true, true],
        [false, false],
      ],
    )
  })

  const parsers: [SyntaxName, (text: string) => unknown][] = [
    ['json', JSON.parse],
    ['yaml', parseYaml],
    ['toml', parseToml],
  ]
  for (const [syntax, parse] of parsers)
    it(`spells nested values as a parser of ${syntax} reads them`, () => {
      const value = { 'a.b': ['say "x"', true], inner: { c: 'd' } }
      const text = fileText({ syntax }, [
        { key: ['section', 'one'], value },
        { key: 'top', value: false },
      ])
      assert.deepEqual(JSON.parse(JSON.stringify(parse(text))), { top: false, section: { one: value } })
    })
})

describe('the clients of the built-in formats', () => {
  it('a built-in format describes its clients only in packageClients', () => {
    const own = formats.filter(({ name }) => isBuiltIn(name))
    const members = ['packageClients', 'clients', 'environment', 'setups']
    assert.ok(own.length > 0)
    for (const format of own)
      assert.deepEqual(
        members.filter((member) => member in format),
        ['packageClients'],
        format.name,
      )
  })

  it('get no placeholder and no missing token from the commands', async () => {
    for (const format of formats)
      for (const token of ['secret', undefined]) {
        const target = { ...TARGET, token }
        // Docker has no settings without a token.
        const setups = (await setupsOf(format)).filter(({ programs }) => token || programs[0] !== 'docker')
        const files = setups.flatMap(({ files, preset, programs }) => {
          const mirroredSite = preset === undefined ? undefined : { preset, addresses: ['https://downloads.example'] }
          // node-gyp has no settings for a private mirror.
          const isPublic = programs[0] === 'node-gyp'
          return files({ ...setupTarget(target), mirroredSite, isPublic }, userMachine())
        })
        const texts = files.map(({ syntax, entries }) => edited('', syntax, entries).after)
        assert.doesNotMatch(JSON.stringify([texts, environmentOf(format, target)]), /YOUR-TOKEN|undefined/, format.name)
      }
  })

  it('keep a fallback for go only in the guide of a local repository', async () => {
    const go = builtIn('go')
    const firstLine = (more: Partial<GuideTarget>) => guideOf(go, more).configure?.code.split('\n')[0]
    assert.equal(firstLine({}), `go env -w GOPROXY=${BASE},$(go env GOPROXY)`)
    for (const kind of [{ isRemote: true }, { isVirtual: true }]) {
      assert.equal(firstLine(kind), `go env -w GOPROXY=${BASE}`)
      assert.doesNotMatch(JSON.stringify(guideOf(go, kind)), /\$\(go env/)
    }
    const anonymous = { ...TARGET, token: undefined, isLocal: true }
    assert.deepEqual(Object.values(await connected(go, anonymous)), [`GOPROXY=${BASE}\n`])
    assert.deepEqual(environmentOf(go, anonymous)?.variables, { GOPROXY: BASE })
  })

  it('get lines for CI that suit a registry without https', () => {
    const plain = { base: 'http://cairn.example:8080/r', isPublic: true, isRemote: true }
    assert.equal(guideOf(builtIn('go'), plain).ci?.code, `export GOPROXY=${plain.base}`)
    assert.match(guideOf(builtIn('pypi'), plain, 'pip').ci?.code ?? '', / PIP_TRUSTED_HOST=cairn\.example:8080$/)
  })

  it("keep a repository that has the name of Composer's public one, while that is switched off", () => {
    const [composer, key] = [builtIn('composer'), 'packagist']
    const { repositories } = JSON.parse(environmentOf(composer, { ...TARGET, key })?.files?.['config.json'] ?? '')
    assert.deepEqual(repositories, { 'cairn-packagist': { type: 'composer', url: BASE }, packagist: false })
    assert.match(guideOf(composer, { key }).configure?.code ?? '', /repositories\.cairn-packagist composer/)
  })
})
