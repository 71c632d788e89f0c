/** What follows from the description of a resource: endpoints, options of commands, plain forms and audit sentences. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { z } from 'zod'
import { FieldBuilder } from '../../admin/fields.js'
import { controlsOf, valuesIn } from '../../admin/pages/resource-form.js'
import { operation } from '../../deploy/commands/operation.js'
import { packageRoot } from '../../deploy/root.js'
import { auditPhrase, RESOURCES } from '../../protocol/rest/resources/audit.js'
import { endpointsOf } from '../../protocol/rest/resources/endpoints.js'
import type { ListedResource } from '../../protocol/rest/resources/resource.js'
import { replyFrom, storedChanges } from '../../protocol/rest/resources/stored.js'

const shape = z.object({ name: z.string(), max_age: z.number().nullable() })

const shelves = {
  name: 'shelves',
  noun: 'shelf',
  path: '/shelves',
  key: 'name',
  fields: {
    name: { type: z.string(), label: 'Name' },
    max_age: {
      type: z.int().min(1).max(9).nullable().default(3),
      option: '--age <days>',
      label: 'Age',
      empty: 'no limit',
    },
    note: { type: z.string().default(''), label: 'Note', isProse: true },
    is_open: { type: z.boolean().default(false), option: '--open', label: 'Open' },
  },
  shape,
  list: z.object({ items: z.array(shape) }),
  columns: { Name: 'name' },
  access: { read: 'auditor', change: 'administrator' },
  operations: {
    create: 'Creates a shelf',
    update: 'Changes a shelf. Its files stay',
    get: 'Returns a shelf',
    clear: { summary: 'Clears a shelf', reply: 'empty' },
  },
} as const satisfies ListedResource<z.output<typeof shape>>

const endpoints = () =>
  endpointsOf(shelves, {
    create: async ({ body }) => body,
    update: async ({ params }) => ({ name: params.name, max_age: null }),
    get: async ({ params }) => ({ name: params.name, max_age: 1 }),
    clear: async () => undefined,
  })

it('each operation of a resource becomes an endpoint with its route, status and access requirement', () => {
  assert.deepEqual(
    endpoints().map(({ name, method, path, status, access }) => `${name} ${method} ${path} ${status} ${access}`),
    [
      'shelves.create POST /api/v1/shelves 201 administrator',
      'shelves.update PATCH /api/v1/shelves/{name} 200 administrator',
      'shelves.get GET /api/v1/shelves/{name} 200 auditor',
      'shelves.clear POST /api/v1/shelves/{name}/clear 204 administrator',
    ],
  )
})

it('the defaults of fields apply when a resource is created, and never when it is changed', () => {
  const [create, update] = endpoints().map(({ body }) => body)
  assert.ok(typeof create === 'object' && typeof update === 'object')
  assert.deepEqual(create.parse({ name: 'a' }), { name: 'a', max_age: 3, note: '', is_open: false })
  assert.deepEqual(update.parse({ is_open: true }), { is_open: true })
  assert.equal(update.safeParse({ name: 'b' }).success, false)
})

it('the command that changes a resource has an option for each field, and one that empties it', () => {
  const { route, summary, options = {} } = operation(shelves, 'update', 'update <shelf>')
  assert.deepEqual([route, summary], ['PATCH /shelves/{name}', 'change a shelf; its files stay'])
  assert.deepEqual(Object.keys(options), ['--age <days>', '--open', '--no-age'])
})

it('a plain form that nobody has touched sends the saved values', () => {
  for (const saved of [
    { name: 'a', max_age: null, note: ' as typed ', is_open: true },
    { name: 'b', max_age: 7, note: '', is_open: false },
  ]) {
    const builder = new FieldBuilder(undefined, () => 'id')
    controlsOf(builder, shelves.fields, saved)
    assert.deepEqual(valuesIn(builder.shown, shelves.fields), saved)
  }
})

it('null removes a property from a record, and a missing value leaves it alone', () => {
  assert.deepEqual(storedChanges({ max_age: null, is_open: undefined }), { maxAge: undefined })
})

it('a reply has no property of the record that its shape lacks', () => {
  const record = { name: 'a', secret: 'hidden' }
  assert.deepEqual(replyFrom(shape, record), { name: 'a', max_age: null })
})

it('the phrase for the audit trail takes names from the path, or from the details', () => {
  const sent = auditPhrase('webhook_deliveries.send', ['webhooks', 'ci', 'deliveries', '7', 'send'], {})
  assert.equal(sent, 'send the delivery 7 of the webhook ci again')
  assert.equal(auditPhrase('stages.create', ['stages'], { created: 'dev' }), 'create stage dev')
  assert.equal(auditPhrase('roles.delete', ['roles', '{name}'], { name: 'other' }), 'remove role {name}')
})

it('the audit trail knows every description of a resource', () => {
  const folder = join(packageRoot(), 'protocol', 'rest', 'resources')
  const sources = readdirSync(folder).filter((file) => file.endsWith('.ts'))
  const described = sources.flatMap(
    (file) => /Resource = \{\n +name: '(\w+)'/.exec(readFileSync(join(folder, file), 'utf8'))?.[1] ?? [],
  )
  assert.deepEqual(RESOURCES.map(({ name }) => name).sort(), described.sort())
})
