/** Commands call REST by route. Each `@ts-expect-error` below makes the type check fail if the compiler stops refusing that mistake. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { Client } from '../../deploy/client.js'
import { operation } from '../../deploy/commands/operation.js'
import { commandGroup, rest } from '../../deploy/commands/rest.js'
import { packageRoot } from '../../deploy/root.js'
import type { ItemOf, JsonRoute, ListRoute, ReplyOf } from '../../deploy/routes.js'
import { type Terminal, tableOf } from '../../deploy/terminal.js'
import { leaseResource } from '../../protocol/rest/resources/lease.js'

/** A client whose requests get these replies, one after the other. */
function clientWith(...replies: object[]) {
  const sent: string[] = []
  const send = async (url: string, { method, body = '' }: RequestInit) => {
    sent.push(`${method} ${url} ${body}`.trim())
    return Response.json(replies.shift() ?? {})
  }
  return { sent, client: new Client({ url: '', token: undefined, send }) }
}

it('a call fills the path of its route, and leaves out what is undefined', async () => {
  const { client, sent } = clientWith()
  await client.call('GET /repositories/{key}/artifacts/{path*}', { key: 'a/b', path: 'c d/e?.txt' })
  await client.call('GET /repositories/{key}/explain', { key: 'k', query: { package: 'c++&d', version: undefined } })
  await client.call('POST /groups', { body: { name: 'ops', description: undefined } })
  assert.deepEqual(sent, [
    'GET /api/v1/repositories/a%2Fb/artifacts/c%20d/e%3F.txt',
    'GET /api/v1/repositories/k/explain?package=c%2B%2B%26d',
    'POST /api/v1/groups {"name":"ops"}',
  ])
})

it('a list is read page by page, and its entries arrive as a registry of another version sent them', async () => {
  const items = [{ key: 'a', of_a_newer_version: 1 }, { key: 'b' }, { key: 'c' }]
  const { client, sent } = clientWith({ items: items.slice(0, 1), next: 'a+' }, { items: items.slice(1), next: 'c' })
  assert.deepEqual(await client.all('GET /repositories', { query: { limit: 5 } }, 2), items.slice(0, 2))
  assert.deepEqual(sent, ['GET /api/v1/repositories?limit=5', 'GET /api/v1/repositories?limit=5&after=a%2B'])
})

it('a command with fewer arguments than its route has parameters cannot be made', () => {
  const entry = rest('show', 'GET /jobs/{id}', { summary: '' })
  assert.throws(() => commandGroup('job', '', {} as Terminal, [entry]), /show cannot fill GET \/jobs\/\{id\}/)
})

it('deploy/ reaches REST only by routes, and reads no reply as a mere record', () => {
  const folder = join(packageRoot(), 'deploy')
  const filesWith = (pattern: RegExp) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.ts') && pattern.test(readFileSync(join(folder, path), 'utf8')))
      .sort()
  assert.deepEqual(filesWith(/['`}]\/api\/v1/), ['client.ts', 'rest-path.ts', 'routes.ts'])
  // These read refusals, /ready, files, errors of the disk and of commands, lines of logs, /cache/KEY, and the go command's requests.
  assert.deepEqual(filesWith(/json-record\.js'/), [
    'build-cache/access.ts',
    'build-cache/go/registry.ts',
    'build-cache/go/requests.ts',
    'client.ts',
    'commands/status.ts',
    'credentials.ts',
    'doctor/installation.ts',
    'transfer/access-log.ts',
    'transfer/import.ts',
    'up/last-sentence.ts',
  ])
})

/** The routes in which the compiler would accept any name of a field. */
type Loose<Route, Value> = string extends keyof Value ? Route : never
type LooseRoute =
  { [R in JsonRoute]: Loose<R, ReplyOf<R>> }[JsonRoute] | { [R in ListRoute]: Loose<R, ItemOf<R>> }[ListRoute]

/** It is only compiled. */
export async function mistakes(client: Client, loose: LooseRoute): Promise<unknown[]> {
  const job = await client.call('GET /jobs/{id}', { id: '1' })
  const jobs = await client.all('GET /jobs')
  return [
    loose satisfies 'GET /configuration' | 'GET /configuration/schema',
    // @ts-expect-error: the reply has no such field.
    job.status,
    // @ts-expect-error: neither has an entry of the list.
    tableOf({ STATE: 'status' }, jobs),
    // @ts-expect-error: the route has no such method.
    client.call('PUT /jobs/{id}', { id: '1' }),
    // @ts-expect-error: the parameter has another name.
    client.call('GET /jobs/{id}', { job: '1' }),
    // @ts-expect-error: the query has no such field.
    client.all('GET /jobs', { query: { status: 'done' } }),
    // @ts-expect-error: neither has the body.
    client.call('POST /jobs', { body: { kind: 'garbage', data: {} } }),
    // @ts-expect-error: the reply is no JSON document.
    client.call('GET /admin/audit/export'),
    // @ts-expect-error: a column names a field that the entries lack.
    rest('list', 'GET /jobs', { summary: '', columns: { STATE: 'status' } }),
    // @ts-expect-error: the reply is no list.
    rest('show <id>', 'GET /jobs/{id}', { summary: '', columns: { STATE: 'state' } }),
    // @ts-expect-error: a sentence reads a field that the reply lacks.
    rest('show <id>', 'GET /jobs/{id}', { summary: '', says: ({ status }) => status }),
    // @ts-expect-error: so does that of an operation.
    operation(leaseResource, 'end', 'end <id>', { says: ({ state }) => state }),
  ]
}
