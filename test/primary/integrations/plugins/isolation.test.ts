/** The worst plugins that we could write. Their requests go only to servers of this test, and no name is looked up outside of it. */
import assert from 'node:assert/strict'
import { after, before, beforeEach, describe, it } from 'node:test'
import { guardedTransport } from '../../../../primary/integrations/plugins/fetch.js'
import { readManifest } from '../../../../primary/integrations/plugins/manifest.js'
import { DEFAULT_CHOICES } from '../../../../primary/integrations/plugins/plugin.js'
import { PluginRunner } from '../../../../primary/integrations/plugins/runner.js'
import { Sandbox } from '../../../../primary/integrations/plugins/sandbox/sandbox.js'
import { scratchStore } from '../../../../primary/integrations/plugins/store.js'
import { Egress } from '../../../../primary/network/egress.js'
import { guard } from '../../../../primary/network/guard.js'
import { openPluginServer, type PluginServer, pluginSource } from '../../../support/plugin.js'

const SECRET = 'Swordfish/"7" & more'
const NEVER = new AbortController().signal

/** Each function runs the code that it is given. */
const CODE = `export const onDownloads = (code, host) => new (async () => {}).constructor('host', code)(host)
export const validate = onDownloads
export const facts = onDownloads`

describe('a plugin in its sandbox', () => {
  let named: PluginServer
  let second: PluginServer
  let stranger: PluginServer
  let egress: Egress
  let runner: PluginRunner
  let printed: string[]
  let onPrint: () => void

  before(async () => {
    ;[named, second, stranger] = [await openPluginServer(), await openPluginServer(), await openPluginServer()]
    egress = new Egress({
      guard: guard(['*.allowed.example']),
      connectMs: 60_000,
      connections: 8,
      resolve: (_host, _options, done) => done(null, [{ address: '127.0.0.1', family: 4 }]),
    })
    const hosts = [at(named), at(second), at(named, 'inner.example'), named.host].map((url) =>
      url.replace('http://', ''),
    )
    const settings = { token: { type: 'secret' } }
    const source = pluginSource({ name: 'worst', hosts, may: ['store'], settings }, CODE)
    const code = { name: 'worst', source, manifest: await readManifest(source), sha256: '', origin: undefined }
    const values = { settings: {}, secrets: { token: SECRET }, isEnabled: true, installedAt: '' }
    const print = (line: string) => {
      printed.push(line)
      onPrint()
    }
    const release = async () => assert.fail('the plugin may not release')
    const parts = { send: guardedTransport(egress), store: scratchStore(), release, print }
    runner = new PluginRunner({ ...code, ...values, ...DEFAULT_CHOICES }, parts, { mostThreads: 2, loadMs: 120_000 })
  })
  after(async () => {
    runner.close()
    await egress.close()
    await Promise.all([named, second, stranger].map((server) => server.close()))
  })
  beforeEach(() => {
    printed = []
    onPrint = () => undefined
    for (const server of [named, second, stranger]) server.received.length = 0
  })

  const at = ({ host }: PluginServer, name = 'api.allowed.example') => `http://${host.replace('127.0.0.1', name)}`
  const run = (code: string, late = NEVER) => runner.run('onDownloads', { input: code }, late)
  const failureOf = async (code: string, late?: AbortSignal) => {
    const outcome = await run(code, late)
    return 'failure' in outcome ? outcome.failure : assert.fail(`it returned ${JSON.stringify(outcome.value)}`)
  }

  it('finds nothing of Node, also through the functions that it is handed', async () => {
    const names = ['process', 'require', 'fetch', 'setTimeout', 'WebAssembly', 'Buffer', 'std', 'os', 'send']
    const found = await run(`const outside = host.fetch.constructor('return globalThis')
      return Promise.all(${JSON.stringify(names)}.map(async (name) => typeof (await outside())[name]))`)
    assert.deepEqual(found, { value: names.map(() => 'undefined') })
    assert.match(await failureOf(`await import('node:fs')`), /could not load module/)
  })

  for (const [what, code] of Object.entries({
    loops: 'for (;;) try { for (;;); } catch {}',
    'loops inside a built-in': 'Array.prototype.indexOf.call({ length: 2 ** 53 - 1 }, 1)',
    backtracks: `/(a+)+$/.test('a'.repeat(80) + 'b')`,
    'leaves a loop of promises behind': 'const again = () => { Promise.resolve().then(again) }; again(); return 1',
    'waits for ever': 'await new Promise(() => {})',
  }))
    it(`is stopped at its deadline if it ${what}`, async () => {
      const late = new AbortController()
      onPrint = () => setImmediate(() => late.abort())
      assert.match(await failureOf(`console.log('begun'); ${code}`, late.signal), /within its deadline/)
    })

  for (const [what, code, sentence] of [
    ['allocates for ever', 'const all = []; for (;;) try { all.push(new Uint8Array(1e6)) } catch {}', /64 MiB/],
    ['doubles an array', 'let all = [1]; for (;;) all = all.concat(all)', /64 MiB/],
    ['asks for a gigabyte at once', 'new ArrayBuffer(2 ** 30)', /64 MiB/],
    ['prints for ever', `for (;;) try { console.log('x') } catch {}`, /more than 100 lines/],
    ['returns a huge value', `return 'x'.repeat(2e6)`, /1 MiB of output/],
    ['floods the host', `for (;;) host.store.get('k')`, /more than 250 times/],
    ['recurses', 'const again = () => again() + 1; again()', /stack/],
    ['overflows the parser', `eval('('.repeat(1e5))`, /stack/],
    ['throws', `throw new TypeError('no')`, /^It threw TypeError: no/],
    ['throws what cannot be shown', 'throw new Proxy({}, { get() { throw 1 } })', /cannot be shown/],
    ['uses a right that it lacks', `try { await host.files.read('a') } catch {}`, /"read-files"/],
    ['releases without the right', `await host.release({ repository: 'a', package: 'b', version: '1' })`, /"release"/],
    ['forges calls of the host', `Object.prototype.toJSON = () => 5; await host.store.get('k')`, /damaged/],
    ['forges its result', `Object.prototype.toJSON = () => undefined`, /damaged/],
  ] as const)
    it(`fails with the reason if it ${what}`, async () => {
      assert.match(await failureOf(code), sentence)
      assert.ok(printed.length <= 100)
    })

  it('never runs out of memory because of the garbage of earlier runs', async () => {
    for (let i = 0; i < 20; i++)
      assert.deepEqual(await run('const cycle = { bytes: new ArrayBuffer(5e6) }; cycle.self = cycle'), {
        value: undefined,
      })
  })

  it('goes on with other runs while one loops, and after it was stopped', async () => {
    const late = new AbortController()
    const begun = new Promise<void>((resolve) => {
      onPrint = resolve
    })
    const looping = failureOf(`console.log('begun'); for (;;);`, late.signal)
    await begun
    assert.deepEqual(await run('return 1'), { value: 1 })
    late.abort()
    await looping
    assert.deepEqual(await Promise.all([2, 3, 4].map((n) => run(`return ${n}`))), [
      { value: 2 },
      { value: 3 },
      { value: 4 },
    ])
  })

  it('sends requests to its hosts, also those that it does not wait for', async () => {
    named.answer = (response, { body }) => response.writeHead(201).end(JSON.stringify({ body }))
    const request = `host.fetch('${at(named)}/a?b', { method: 'post', headers: { 'X-Key': 'k' }, body: 'ü' })`
    const outcome = await run(`const reply = await ${request}; ${request}; return [reply.status, await reply.json()]`)
    assert.deepEqual(outcome, { value: [201, { body: 'ü' }] })
    const seen = named.received.map(({ method, path, headers }) => `${method} ${path} ${headers['x-key']}`)
    assert.deepEqual(seen, ['POST /a?b k', 'POST /a?b k'])
  })

  it('is stopped if it asks for another host or port, directly or by a redirect', async () => {
    named.answer = (response) => response.writeHead(302, { location: at(stranger) }).end()
    for (const url of [at(stranger), at(named, 'other.allowed.example'), at(named)])
      assert.match(await failureOf(`try { await host.fetch('${url}') } catch {}`), /not among its hosts/)
    assert.deepEqual([named.received.length, stranger.received.length], [1, 0])
  })

  it('reaches no address that the guard forbids, even of a host that it named', async () => {
    second.answer = (response) => response.writeHead(307, { location: at(named, 'inner.example') }).end()
    for (const url of [named.url, at(named, 'inner.example'), at(second)])
      assert.match(await failureOf(`await host.fetch('${url}')`), /not allowed here/)
    assert.equal(named.received.length, 0)
  })

  it('loses its headers in a redirect to another server', async () => {
    named.answer = (response) => response.writeHead(307, { location: at(second) }).end()
    second.answer = (response) => response.end()
    await run(`await host.fetch('${at(named)}', { method: 'PUT', headers: { authorization: 'a' }, body: 'b' })`)
    const seen = second.received.map(({ method, headers, body }) => [method, headers.authorization, body])
    assert.deepEqual(seen, [['PUT', undefined, 'b']])
  })

  it('gets an error for an endless reply, a circle of redirects, another scheme and a forged header', async () => {
    named.answer = (response, { path }) => {
      if (path === '/circle') return void response.writeHead(302, { location: '/circle' }).end()
      const more = (error?: unknown) => void (error || response.write(Buffer.alloc(65_536), more))
      more()
    }
    assert.match(await failureOf(`await host.fetch('${at(named)}/endless')`), /more than 1048576 bytes/)
    assert.match(await failureOf(`await host.fetch('${at(named)}/circle')`), /more than 5 times/)
    assert.match(await failureOf(`await host.fetch('data:,text')`), /http or https/)
    assert.match(await failureOf(`await host.fetch('${at(named)}', { headers: { Host: 'a.example' } })`), /sets itself/)
  })

  it('cannot show its secret in a log, a failure, a verdict or a fact', async () => {
    const secret = `const s = host.secret('token');`
    assert.deepEqual(await run(`${secret} return s.length`), { value: SECRET.length })
    await run(`${secret} console.log(s, { s }, encodeURIComponent(s)); console.log('x'.repeat(990) + s)`)
    assert.deepEqual(printed, ['[secret] {"s":"[secret]"} [secret]', `${'x'.repeat(990)}[secret]`])
    assert.match(await failureOf(`${secret} throw new Error(s)`), /^It threw Error: \[secret\]/)
    assert.deepEqual(await runner.validate({ input: `${secret} return { refuse: s + '\\n\\x1b[2J' }` }, NEVER), {
      value: { verdict: 'refuse', reason: '[secret] [2J' },
    })
    const fact = `{ label: s, value: s, url: 'https://a.example/' + encodeURIComponent(s) }`
    assert.deepEqual(await runner.facts({ input: `${secret} return [${fact}]` }, NEVER), {
      value: [{ label: '[secret]', value: '[secret]', url: null }],
    })
  })

  it('is broken if its verdict or its facts are not understood', async () => {
    for (const value of ['false', 'null', `'refuse'`, '{}', `{ refuse: '' }`, `{ refuse: 'a', hold: 'b' }`])
      assert.ok('failure' in (await runner.validate({ input: `return ${value}` }, NEVER)), value)
    for (const value of [`'<b>'`, `[{ label: 'a', value: 'b', url: 'javascript:1' }]`, 'Array(1e5).fill(0)'])
      assert.ok('failure' in (await runner.facts({ input: `return ${value}` }, NEVER)), value)
  })
})

it('a plugin that was stopped three times in a row rests for some seconds, and then runs again', async (context) => {
  let nowMs = 0
  const source = 'export function validate(floods) { while (floods) console.log() }'
  const sandbox = new Sandbox(source, { mostThreads: 1, loadMs: 120_000, nowMs: () => nowMs })
  context.after(() => sandbox.close())
  const host = { log: () => undefined, answer: async () => undefined }
  const run = (input: boolean) => sandbox.run({ name: 'validate', input, settings: {}, secrets: {} }, host, NEVER)
  for (let i = 0; i < 3; i++) assert.deepEqual(await run(true), { failure: 'It printed more than 100 lines' })
  assert.match(JSON.stringify(await run(false)), /It rests.*printed more than 100 lines/)
  nowMs += 5000
  assert.deepEqual(await run(false), { value: undefined })
})

describe('loading a plugin', () => {
  it('ends a loop outside of its functions', async () => {
    const sandbox = new Sandbox('for (;;);', { mostThreads: 1, loadMs: 20 })
    const host = { log: () => undefined, answer: async () => undefined }
    const outcome = await sandbox.run({ name: 'validate', input: 0, settings: {}, secrets: {} }, host, NEVER)
    assert.deepEqual(outcome, { failure: 'It did not finish within its deadline' })
  })

  const validator = 'export function validate() {}'
  for (const [what, source, sentence] of [
    ['a syntax error, with its line', '\n\nexport const = 1', /SyntaxError.*line 3/],
    ['an import', `import 'node:fs'`, /could not load module/],
    ['a file without a manifest', validator, /no `export const manifest/],
    ['a plugin without a function', pluginSource({ name: 'a' }, ''), /none of the functions/],
    ['a wish for every host', pluginSource({ name: 'a', hosts: ['*.example'] }, validator), /hosts.0: must be a host/],
    ['a field that is not understood', pluginSource({ name: 'a', root: true }, validator), /root/],
    ['events that nothing receives', pluginSource({ name: 'a', events: ['tag.moved'] }, validator), /onEvent/],
    ['a description that moves the cursor', pluginSource({ name: 'a', description: '\x1b[A' }, validator), /one line/],
  ] as const)
    it(`refuses ${what}`, () => assert.rejects(readManifest(source), sentence))
})
