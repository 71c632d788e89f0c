/** The table of settings and where their values come from. */
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { configRows } from '../../deploy/commands/config.js'
import { fleetPortOf, nodeSettings, primarySettings } from '../../deploy/config/parts.js'
import { parseConfigFile, readConfigFile, resolveSettings, type SettingSources } from '../../deploy/config/resolve.js'
import { KEYS, optionOf, type ProgramPart, variableOf } from '../../deploy/config/table.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { nearest } from '../../protocol/runtime/nearest.js'

const resolve = (part: ProgramPart, sources: Partial<SettingSources> = {}) =>
  resolveSettings(part, { options: {}, environment: {}, file: undefined, folder: '/srv', ...sources })

const refused = (pattern: RegExp) => (error: unknown) =>
  error instanceof RegistryError && error.kind === 'invalid' && pattern.test(error.message)

describe('settings', () => {
  it('settings come from the command line, else the environment, else the file, else the default', () => {
    const file = { path: '/etc/cairn/cairn.json', values: { port: '3', host: '10.0.0.3', restoreDays: '7' } }
    const environment = { CAIRN_PORT: '2', CAIRN_HOST: '10.0.0.2' }
    const { values, origins } = resolve('primary', { options: { port: '1' }, environment, file })
    assert.deepEqual([values.port, values.host, values.restoreDays, values.anonymous], [1, '10.0.0.2', 7, true])
    assert.deepEqual(
      [origins.port.source, origins.host.source, origins.restoreDays.source, origins.anonymous.source],
      ['command line', 'environment', '/etc/cairn/cairn.json', 'default'],
    )
  })

  it('a relative directory begins at the working directory, or at the file that names it', () => {
    assert.equal(resolve('up').values.data, '/srv/data')
    const file = { path: '/etc/cairn/cairn.json', values: { data: 'store' } }
    assert.equal(resolve('up', { file }).values.data, '/etc/cairn/store')
  })

  it('each part has its own defaults', () => {
    assert.deepEqual(
      (['up', 'primary', 'node'] as const).map((part) => resolve(part).values.port),
      [8080, 8080, 8081],
    )
  })

  it('a misspelt variable is refused with a suggestion', () => {
    assert.throws(
      () => resolve('node', { environment: { CAIRN_CACHE_BYTE: '1GiB' } }),
      refused(/CAIRN_CACHE_BYTE .*did you mean CAIRN_CACHE_BYTES\?/),
    )
  })

  it('the proxy variables of other programs apply if none is set here, unless they are unusable', () => {
    const named = (environment: Record<string, string>) => resolve('primary', { environment }).values.upstreamProxy
    assert.equal(named({ HTTPS_PROXY: 'http://other:1' }), 'http://other:1/')
    assert.equal(named({ HTTPS_PROXY: 'http://other:1', CAIRN_UPSTREAM_PROXY: 'http://own:2' }), 'http://own:2/')
    assert.equal(named({ HTTPS_PROXY: 'socks5://other:1', http_proxy: 'http://third:3' }), 'http://third:3/')
    const { values, origins } = resolve('primary', { environment: { NO_PROXY: 'localhost, .example 10.0.0.0/8' } })
    assert.deepEqual(values.upstreamNoProxy, ['localhost', '.example', '10.0.0.0/8'])
    assert.equal(origins.upstreamNoProxy.source, 'NO_PROXY')
  })

  it('the password of a proxy is never listed', () => {
    const rows = configRows(resolve('primary', { environment: { CAIRN_UPSTREAM_PROXY: 'http://a:canary@p:1' } }))
    assert.doesNotMatch(JSON.stringify(rows), /canary/)
  })

  it('a misspelt key in the file is refused with a suggestion', () => {
    const file = { path: '/c.json', values: { logLvel: 'info' } }
    assert.throws(() => resolve('node', { file }), refused(/"logLvel" \(\/c\.json\); did you mean logLevel\?/))
  })

  it('a key in the file that is a variable or an option is refused with its name there', () => {
    for (const name of ['CAIRN_CACHE_BYTES', '--cache-bytes'])
      assert.throws(
        () => resolve('node', { file: { path: '/c.json', values: { [name]: '1' } } }),
        refused(/^There is no setting ".*" \(\/c\.json\); in this file it is called "cacheBytes"$/),
      )
  })

  it('client commands ignore wrong settings of servers, and refuse misspelt ones of their own', () => {
    const wrong = { prot: '1', CAIRN_PORT: '8500', port: 'many', logLvel: 'info' }
    const environment = { CAIRN_CACHE_BYTES: 'lots' }
    const file = { path: '/c.json', values: { ...wrong, url: 'https://a.example' } }
    assert.deepEqual(resolve('client', { file, environment }).values.url, ['https://a.example'])
    for (const [name, value] of Object.entries(wrong))
      assert.throws(
        () => resolve('primary', { file: { path: '/c.json', values: { [name]: value } } }),
        refused(/c\.json/),
      )
    assert.throws(() => resolve('client', { file: { path: '/c.json', values: { tokn: 'x' } } }), refused(/mean token/))
    assert.throws(() => resolve('client', { environment: { CAIRN_REGISTRY: 'x' } }), refused(/CAIRN_REGISTRY/))
  })

  it('variables that an orchestrator sets for a service named cairn are no settings', () => {
    const environment = {
      CAIRN_PORT: 'tcp://10.0.0.1:8080',
      CAIRN_SERVICE_HOST: '10.0.0.1',
      CAIRN_SERVICE_PORT: '8080',
      CAIRN_PORT_8080_TCP: 'tcp://10.0.0.1:8080',
      CAIRN_PORT_8080_TCP_ADDR: '10.0.0.1',
      CAIRN_TEST_DATABASE: 'x',
    }
    assert.equal(resolve('primary', { environment }).values.port, 8080)
  })

  it('an invalid value is reported with its source, and a secret one is not repeated', () => {
    assert.throws(
      () => resolve('up', { environment: { CAIRN_PORT: '99999' } }),
      refused(/^CAIRN_PORT must be a port .* not "99999"$/),
    )
    assert.throws(
      () => resolve('up', { options: { cacheBytes: 'lots' } }),
      refused(/^--cache-bytes must be a size .* not "lots"$/),
    )
    const short = { CAIRN_ADMIN_PASSWORD: 'hunter2' }
    assert.throws(
      () => resolve('up', { environment: short }),
      (error: unknown) => {
        assert.ok(error instanceof RegistryError)
        return /CAIRN_ADMIN_PASSWORD must be/.test(error.message) && !error.message.includes('hunter2')
      },
    )
  })

  it('`cairn config` masks secrets', () => {
    const environment = {
      CAIRN_DATABASE_URL: 'postgres://u:very-secret@h/d',
      CAIRN_ADMIN_PASSWORD: 'very-secret',
      CAIRN_TOKEN: 'very-secret',
    }
    const rows = configRows(resolve('up', { environment }))
    assert.doesNotMatch(JSON.stringify(rows), /very-secret/)
    assert.equal(rows.find(({ name }) => name === 'CAIRN_DATABASE_URL')?.value, '********')
    assert.equal(rows.length, KEYS.length)
  })

  it('names of variables and options follow from the key', () => {
    assert.equal(variableOf('reverifySeconds'), 'CAIRN_REVERIFY_SECONDS')
    assert.equal(optionOf('reverifySeconds'), '--reverify-seconds')
  })
})

describe('values of settings', () => {
  const byKind: [string, string, unknown][] = [
    ['cacheBytes', '10GiB', 10 * 1024 ** 3],
    ['cacheBytes', '1.5 gb', 1_500_000_000],
    ['cacheBytes', '4096', 4096],
    ['cacheBytes', '2Mi', 2_097_152],
    ['cacheBytes', '10 parsecs', undefined],
    ['cacheBytes', '-1', undefined],
    ['uploadRate', '12MB', { general: 12_000_000, windows: [] }],
    [
      'linkRate',
      '1MB, 22:00-06:00=8MB',
      { general: 1_000_000, windows: [{ from: '22:00', to: '06:00', bytesPerSecond: 8_000_000 }] },
    ],
    ['uploadRate', '12MB,8-18=2MB', undefined],
    ['uploadRate', '0', undefined],
    ['cacheBytes', '99999999TiB', undefined],
    ['port', '0', 0],
    ['port', '65536', undefined],
    ['port', '80 80', undefined],
    ['anonymous', 'off', false],
    ['anonymous', 'maybe', undefined],
    ['logLevel', 'WARN', 'warn'],
    ['logLevel', 'loud', undefined],
    ['publicUrls', 'https://a.example/, http://b.example:81', ['https://a.example', 'http://b.example:81']],
    [
      'publicUrls',
      'https://a.example,https://b.example/tools/cairn/',
      ['https://a.example', 'https://b.example/tools/cairn'],
    ],
    ['publicUrls', 'https://a.example/a b', undefined],
    ['publicUrls', 'https://a.example/?x=1', undefined],
    ['publicUrls', 'ftp://a.example', undefined],
    ['trustedProxies', '10.0.0.0/8,::1', ['10.0.0.0/8', '::1']],
    ['trustedProxies', '10.0.0.0/33', undefined],
    ['trustedProxies', 'everyone', undefined],
    ['databaseUrl', 'postgres://u:p@h:5432/d', 'postgres://u:p@h:5432/d'],
    ['databaseUrl', 'mysql://h/d', undefined],
    ['meshHost', 'FD00:0::7', 'fd00::7'],
    ['meshHost', 'node.example', undefined],
    ['fleetUrl', 'fd00::1', 'fd00::1'],
    ['fleetUrl', 'primary.example:99999', undefined],
    ['host', '::', '::'],
    ['host', '[::1]', '::1'],
    ['host', 'bad host', undefined],
    ['adminPassword', '        ', undefined],
  ]
  for (const [key, text, expected] of byKind)
    it(`${key} ${expected === undefined ? 'refuses' : 'accepts'} "${text}"`, () => {
      const taken = () => Reflect.get(resolve('up', { options: { [key]: text } }).values, key)
      if (expected === undefined) assert.throws(taken, refused(/must be/))
      else assert.deepEqual(taken(), expected)
    })
})

describe('the configuration file', () => {
  it('accepts strings, numbers, booleans and lists', () => {
    const text = '{"port": 9000, "anonymous": false, "publicUrls": ["https://a.example", "https://b.example"]}'
    const values = parseConfigFile(text, '/c.json')
    assert.deepEqual(values, { port: '9000', anonymous: 'false', publicUrls: 'https://a.example,https://b.example' })
  })

  for (const [what, text] of [
    ['no JSON', 'port: 1'],
    ['a list', '[]'],
    ['a nested object', '{"port": {}}'],
    ['a null', '{"port": null}'],
  ] as const)
    it(`refuses ${what}`, () => {
      assert.throws(() => parseConfigFile(text, '/c.json'), refused(/\/c\.json/))
    })
})

it('the configuration file is read in every encoding in which editors save it', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-config-'))
  const path = join(folder, 'cairn.config.json')
  const text = '\ufeff{\r\n"port": 9000}\r\n'
  for (const bytes of [Buffer.from(text), Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16()]) {
    await writeFile(path, bytes)
    assert.deepEqual((await readConfigFile({}, folder))?.values, { port: '9000' })
  }
  await writeFile(path, '{\n  "port": 9000,\n}')
  await assert.rejects(
    readConfigFile({}, folder),
    refused(/cairn\.config\.json is not valid JSON \(line 3, column 1\)/),
  )
  await rm(folder, { recursive: true })
})

describe('settings of a primary and a node', () => {
  it('the TLS port is 1000 above the HTTP port if that is a valid port', () => {
    assert.deepEqual([8080, 0, 65_000].map(fleetPortOf), [9080, 0, 64_000])
    const { values } = resolve('primary', { options: { port: '7000' } })
    assert.equal(primarySettings(values).fleetPort, 8000)
    assert.equal(primarySettings({ ...values, fleetPort: 1 }).fleetPort, 1)
  })

  it('the mesh listens on the HTTP address, and looks for peers only if they could reach it', () => {
    const at = (host: string) => {
      const { meshHost, mdns } = nodeSettings(resolve('node', { options: { host } }).values)
      return [meshHost, mdns]
    }
    assert.deepEqual(['127.0.0.1', 'localhost', '10.1.2.3', '::1', 'fd00::7'].map(at), [
      ['127.0.0.1', false],
      ['127.0.0.1', false],
      ['10.1.2.3', true],
      ['::1', false],
      ['fd00::7', true],
    ])
  })
})

it('suggests only words that are similar to the typed one', () => {
  assert.equal(nearest('staus', ['status', 'list']), 'status')
  assert.equal(nearest('elephant', ['status', 'list']), undefined)
})
