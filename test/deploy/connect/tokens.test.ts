/** Where the files of `cairn connect` put each token. test/clients/travel.test.ts tries them with real clients. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { parse as parseToml } from 'smol-toml'
import { edited } from '../../../deploy/connect/edits.js'
import { withoutSecrets } from '../../../deploy/connect/secrets.js'
import { setupsOf } from '../../../deploy/connect/setups.js'
import { formats } from '../../../formats/index.js'
import type { ClientSetup, SetupTarget } from '../../../protocol/format/client-setup.js'
import { setupTarget, userMachine } from './laptop.js'

const SITE = 'https://hamburg.example'
const TARGET = setupTarget({ base: `${SITE}/repository/all`, key: 'all', isPublic: false, token: 'READS' })
const publishing = (...keys: string[]) => ({ publishing: { token: 'WRITES', keys } })

const allSetups = async (): Promise<ClientSetup[]> => (await Promise.all(formats.map(setupsOf))).flat()

/** The texts by their paths below the home, with Base64 decoded. */
async function written(program: string, more: Partial<SetupTarget>, before: Record<string, string> = {}) {
  const setup = (await allSetups()).find(({ programs }) => programs[0] === program) ?? assert.fail(program)
  const texts = setup.files({ ...TARGET, ...more }, userMachine()).map(({ path, syntax, entries }) => {
    const name = path.replace('/home/ann/', '')
    const text = edited(before[name], syntax, entries).after
    return [name, text.replace(/(?<="auth": "|_auth=)[^"\n]+/g, atob)] as const
  })
  return Object.fromEntries(texts)
}

describe('the other addresses of the fleet', () => {
  const otherSites = ['https://lisbon.example', 'https://porto.example:8443/cairn']

  it('get the token that reads from npm and Yarn, each for its own port and path', async () => {
    const files = await written('yarn', { otherSites, ...publishing('all') })
    const abroad = (name: string) => files[name]?.split('\n').filter((line) => /lisbon|porto/.test(line))
    assert.deepEqual(abroad('.yarnrc'), ['"//lisbon.example/:_header:authorization" "Bearer READS"'])
    assert.deepEqual((await written('npm', { otherSites }))['.npmrc']?.split('\n').slice(2), [
      '//lisbon.example/:_auth=token:READS',
      '//porto.example:8443/cairn/:_auth=token:READS',
      '',
    ])
  })

  it('never stand in an entry with the token that publishes, and the preview hides every token', async () => {
    for (const { programs, preset } of await allSetups()) {
      if (preset !== undefined) continue
      const files = await written(programs[0], { otherSites, ...publishing('all', 'own') })
      for (const text of Object.values(files))
        assert.doesNotMatch(text, /(?:lisbon|porto)\.example[^\n}]*WRITES|WRITES@(?!hamburg)/)
      const shown = Object.values(files).flatMap((text) => text.split('\n').map(withoutSecrets))
      assert.doesNotMatch(shown.join('\n'), /READS|WRITES/, programs[0])
    }
  })

  it('keep a log-in that the user has made there, and give Docker none for a host that has other paths', async () => {
    const before = { '.docker/config.json': `{"auths": {"lisbon.example": {"auth": "${btoa('ann:own')}"}}}` }
    const files = await written('docker', { otherSites: [...otherSites, 'https://faro.example'] }, before)
    assert.deepEqual(JSON.parse(files['.docker/config.json'] ?? '').auths, {
      'hamburg.example': { auth: 'token:READS' },
      'lisbon.example': { auth: 'ann:own' },
      'faro.example': { auth: 'token:READS' },
    })
  })

  it('are limited in number, and a note says so', async () => {
    const many = Array.from({ length: 500 }, (_, i) => `https://node-${i}.example`)
    const npm = (await allSetups()).find(({ programs }) => programs[0] === 'npm')
    const [file] = npm?.files({ ...TARGET, otherSites: many }, userMachine()) ?? []
    assert.equal(file?.entries.length, 102)
    assert.match(file?.note ?? '', /^Only 100 of/)
  })
})

describe('the token that publishes', () => {
  it('is written for every client that says that it publishes, and for no other', async () => {
    for (const { programs, preset, publishes } of await allSetups())
      for (const key of preset === undefined ? ['all', 'own'] : []) {
        const text = Object.values(await written(programs[0], publishing(key))).join('\n')
        assert.equal(text.includes('WRITES'), publishes !== undefined, `${programs[0]} to ${key}`)
      }
  })

  it("stands in npm's settings only for the paths of the repositories that were asked for", async () => {
    const tokens = async (...keys: string[]) =>
      (await written('npm', publishing(...keys)))['.npmrc']?.split('\n').filter((line) => line.includes('WRITES'))
    assert.deepEqual(await tokens('own'), ['//hamburg.example/repository/own/:_authToken=WRITES'])
    assert.deepEqual(await tokens('own', 'all'), [
      '//hamburg.example/repository/all/:_authToken=WRITES',
      '//hamburg.example/repository/own/:_authToken=WRITES',
    ])
  })

  it("goes to twine and not to pip, beside the user's own servers", async () => {
    const before = '[distutils]\nindex-servers =\n    pypi\n    mine\n'
    const files = await written('pip', publishing('own'), { '.pypirc': before })
    assert.doesNotMatch(files['.config/pip/pip.conf'] ?? 'WRITES', /WRITES/)
    assert.equal(
      files['.pypirc'],
      `${before.trimEnd()} testpypi own\n[own]\nrepository = ${SITE}/repository/own/legacy/\nusername = __token__\npassword = WRITES\n`,
    )
    assert.deepEqual(Object.keys(await written('pip', {})), ['.config/pip/pip.conf'])
  })

  it("stands in uv's URLs for publishing, and not in those of its indexes", async () => {
    const url = (token: string, path: string) => `https://__token__:${token}@hamburg.example/repository/${path}/`
    const settings = parseToml((await written('uv', publishing('own')))['.config/uv/uv.toml'] ?? '')
    assert.deepEqual(JSON.parse(JSON.stringify(settings)), {
      'publish-url': url('WRITES', 'own/legacy'),
      index: [
        { default: true, url: url('READS', 'all/simple') },
        { name: 'own', url: url('READS', 'own/simple'), 'publish-url': url('WRITES', 'own/legacy'), explicit: true },
      ],
    })
  })

  it("is Podman's log-in only for the repository, and Docker's for the host", async () => {
    const auths = async (program: string) =>
      JSON.parse(Object.values(await written(program, publishing('own'))).at(-1) ?? '').auths
    assert.deepEqual(await auths('podman'), {
      'hamburg.example': { auth: 'token:READS' },
      'hamburg.example/own': { auth: 'token:WRITES' },
    })
    assert.deepEqual(await auths('docker'), { 'hamburg.example': { auth: 'token:WRITES' } })
  })
})
