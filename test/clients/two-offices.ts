/**
 * Lisbon's and Hamburg's nodes with private repositories, and laptops that have the settings of `cairn connect`. The laptops reach the nodes
 * through a proxy, which gives them names without ports, notes which token goes where, and can cut Lisbon off.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { join } from 'node:path'
import { edited } from '../../deploy/connect/edits.js'
import { setupsOf } from '../../deploy/connect/setups.js'
import { formats } from '../../formats/index.js'
import type { SetupTarget } from '../../protocol/format/client-setup.js'
import { setupTarget, userMachine, writeFiles } from '../deploy/connect/laptop.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { newHome, type RunOptions } from './client.js'

export const [LISBON, HAMBURG] = ['http://lisbon.test', 'http://hamburg.test']

export class TwoOffices {
  fleet!: TestFleet
  readonly tokens = { reads: '', writes: '' }
  /** Each distinct origin of the requests so far, with the name of the token that came with it, such as 'http://lisbon.test reads'. */
  readonly seen = new Set<string>()
  isLisbonDown = false
  readonly #proxy = createServer((incoming, outgoing) => this.#pass(incoming, outgoing))

  /** Each format gets the repositories `FORMAT-own`, and `FORMAT-all`, which hands its publishes to that one. */
  async start(names: readonly string[]): Promise<void> {
    this.fleet = await testFleet({ nodes: 2, node: { publicUrls: [LISBON, HAMBURG] } })
    const { api } = this.fleet
    for (const format of names) {
      const own = `${format}-own`
      const virtual = { key: `${format}-all`, repo_type: 'virtual', members: [own], publish_to: own }
      for (const fields of [{ key: own }, virtual])
        await api('POST', '/api/v1/repositories', { format, is_public: false, ...fields })
    }
    const token = async (...scopes: string[]) =>
      ((await api('POST', '/api/v1/auth/tokens', { name: scopes.join('-'), scopes })) as { value: string }).value
    Object.assign(this.tokens, { reads: await token('read'), writes: await token('read', 'write') })
    // Yarn 4 asks for a tunnel even without https.
    this.#proxy.on('connect', ({ url }: IncomingMessage, socket: Socket) => {
      if (!url?.endsWith(':80')) return void socket.destroy()
      socket.write('HTTP/1.1 200 OK\r\n\r\n')
      this.#proxy.emit('connection', socket)
    })
    await once(this.#proxy.listen(0, '127.0.0.1'), 'listening')
    await this.fleet.settled()
  }

  /** A new home in which the program is connected to a repository, and a project with these files. */
  async laptop(
    program: string,
    target: Pick<SetupTarget, 'site' | 'key'> & Partial<SetupTarget>,
    project: Record<string, string> = {},
  ): Promise<RunOptions> {
    const [home, cwd] = [await newHome(this.fleet.dir), await newHome(this.fleet.dir)]
    await writeFiles(cwd, project)
    const { site, key } = target
    const setups = (await Promise.all(formats.map(setupsOf))).flat()
    const { files } = setups.find(({ programs }) => programs.includes(program)) ?? assert.fail(program)
    const usual = setupTarget({ base: `${site}/repository/${key}`, key, isPublic: false, token: this.tokens.reads })
    const otherSites = [LISBON, HAMBURG].filter((one) => one !== site)
    const machine = userMachine({ home, configHome: join(home, '.config'), exists: existsSync })
    for (const { path, syntax, entries } of files({ ...usual, otherSites, ...target }, machine)) {
      const before = existsSync(path) ? readFileSync(path, 'utf8') : undefined
      await writeFiles('/', { [path]: edited(before, syntax, entries).after })
    }
    const proxy = `http://127.0.0.1:${(this.#proxy.address() as AddressInfo).port}`
    const proxies = ['http_proxy', 'https_proxy', 'YARN_HTTP_PROXY', 'YARN_HTTPS_PROXY']
    const variables = {
      ...Object.fromEntries(proxies.map((name) => [name, proxy])),
      no_proxy: '127.0.0.1',
      npm_config_audit: 'false',
      npm_config_fetch_retries: '0',
      UV_PYTHON_DOWNLOADS: 'never',
      YARN_NPM_MINIMAL_AGE_GATE: '0',
      YARN_ENABLE_TELEMETRY: '0',
      DO_NOT_TRACK: '1',
    }
    return { home, cwd, variables }
  }

  async close(): Promise<void> {
    this.#proxy.close().closeAllConnections()
    await this.fleet.close()
  }

  #pass(incoming: IncomingMessage, outgoing: ServerResponse): void {
    const { origin, pathname, search } = new URL(incoming.url ?? '', `http://${incoming.headers.host}`)
    const { method = 'GET', headers } = incoming
    const { authorization = '' } = headers
    const sent = authorization.startsWith('Basic ') ? atob(authorization.slice('Basic '.length)) : authorization
    const [name] = Object.entries(this.tokens).find(([, token]) => sent.includes(token)) ?? ['nothing']
    this.seen.add(`${origin} ${name}`)
    const node = this.fleet.nodeUrls[[this.isLisbonDown ? '' : LISBON, HAMBURG].indexOf(origin)]
    if (node === undefined) return void outgoing.writeHead(404).end()
    const passed = request(node + pathname + search, { method, headers, agent: false }, (reply) =>
      reply.pipe(outgoing.writeHead(reply.statusCode ?? 502, reply.headers)),
    )
    incoming.pipe(passed.on('error', () => outgoing.destroy()))
  }
}
