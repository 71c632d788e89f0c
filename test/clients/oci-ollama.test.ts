/** The real Ollama pushes a model, and pulls it from every kind of repository. test/formats/oci/comparison.test.ts imitates its own registry. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { request as send } from 'node:http'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { digestOf } from '../support/oci-registry.js'
import { freePort } from '../support/ports.js'
import { type ScriptedUpstream, scriptedUpstream } from '../support/upstream.js'
import { fails, missing, newHome, type RunOptions, succeeds } from './client.js'
import { cutOff } from './nodes.js'
import { OLLAMA, type OllamaServer, startOllama, weightsOf } from './oci-ollama.js'

const WEIGHTS = weightsOf('moss')

describe('Ollama', missing(OLLAMA), () => {
  let fleet: TestFleet
  let server: OllamaServer
  let proxy: ScriptedUpstream
  let at: RunOptions
  const ollama = (...args: string[]) => succeeds(OLLAMA, args, at)
  const nameAt = (url: string | undefined, key: string) => `${new URL(url ?? '').host}/${key}/moss:1b`
  const node = (key: string) => nameAt(fleet.nodeUrls[0], key)

  /** Removing the only name of a model removes its files, so each pull transfers them. */
  async function push(name: string): Promise<void> {
    await ollama('create', name, '--file', 'Modelfile')
    await ollama('push', '--insecure', name).finally(() => ollama('rm', name))
    await fleet.settled()
  }

  async function pull(name: string): Promise<void> {
    const weights = join(at.home, '.ollama/models/blobs', digestOf(WEIGHTS).replace(':', '-'))
    await assert.rejects(readFile(weights))
    await ollama('pull', '--insecure', name)
    assert.deepEqual(await readFile(weights), WEIGHTS)
    await ollama('rm', name)
  }

  before(async () => {
    proxy = await scriptedUpstream((request, response) => {
      const headers = { ...request.headers, authorization: fleet.admin }
      const onward = send(fleet.primaryUrl + request.url, { method: request.method, headers }, (reply) =>
        reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
      )
      request.pipe(onward)
    })
    const port = await freePort()
    const publicUrls = [`http://127.0.0.1:${port}`, proxy.url]
    fleet = await testFleet({ nodes: 1, primary: { port, publicUrls, upstreamAllow: ['127.0.0.1'] } })
    const create = (fields: object) => fleet.api('POST', '/api/v1/repositories', { format: 'oci', ...fields })
    await create({ key: 'own', is_public: true })
    await create({ key: 'closed' })
    await create({ key: 'far', is_public: true, repo_type: 'remote', upstream_url: `${fleet.primaryUrl}/v2/own` })
    await create({ key: 'all', is_public: true, repo_type: 'virtual', members: ['far'] })
    await fleet.api('POST', '/api/v1/grants', { user: 'anonymous', repository: 'own', actions: ['write'] })
    await fleet.settled()
    const home = await newHome(fleet.dir)
    await writeFile(join(home, 'moss.gguf'), WEIGHTS)
    await writeFile(join(home, 'Modelfile'), 'FROM ./moss.gguf\nSYSTEM You know all about moss.\n')
    server = await startOllama(home)
    at = { cwd: home, home, variables: server.variables }
  })
  after(async () => {
    await server?.stop()
    await proxy?.close()
    await fleet?.close()
  })

  it('pushes a model through a node to a repository in which everybody may publish', () => push(node('own')))

  for (const [key, kind] of Object.entries({ own: 'local', all: 'virtual', far: 'remote' }))
    it(`pulls a model from a ${kind} repository, at a node and at the primary`, async () => {
      await pull(node(key))
      await pull(nameAt(fleet.primaryUrl, key))
    })

  it('pushes and pulls a private model through a proxy that adds a token', async () => {
    await push(nameAt(proxy.url, 'closed'))
    await pull(nameAt(proxy.url, 'closed'))
  })

  it('is told why it gets no private model by itself', async () => {
    assert.match(await fails(OLLAMA, ['pull', '--insecure', node('closed')], at), /does not accept the keys of Ollama/)
  })

  it('pulls a model at a node that is cut off', async () => {
    await cutOff(fleet)
    for (const key of ['own', 'all']) await pull(node(key))
  })
})
