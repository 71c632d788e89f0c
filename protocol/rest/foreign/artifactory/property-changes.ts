/** Artifactory's three calls that change properties. Each becomes a call of Cairn's own endpoint, with its checks and its audit entry. */
import { z } from 'zod'
import { propertyName } from '../../../contract/records/properties.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import { readJson } from '../../../http/body.js'
import { encodePath } from '../../../http/path.js'
import { empty, type Reply } from '../../../http/reply.js'
import { touches } from '../../../registry/access/denied-files.js'
import { requireAccess } from '../../../registry/access/refusal.js'
import { RegistryError } from '../../../runtime/errors.js'
import { type ForeignCall, notOffered } from '../call.js'
import { callOwnApi } from './own-api.js'
import { ownProperties, type PropertyLists, splitPair, splitValues } from './property-lists.js'
import { requireItem } from './storage.js'

const updates = z.strictObject({ props: z.record(z.string(), z.union([z.string(), z.array(z.string()), z.null()])) })

/** PUT /api/storage/KEY/PATH?properties=a=1,2;b=3 */
export function setProperties(call: ForeignCall): Promise<Reply> {
  const pairs = listedIn(call)
    .split(/(?<!\\)[;|]/)
    .filter(Boolean)
    .map(splitPair)
  return change(
    call,
    pairs.map(([name, values]) => [name, splitValues(values.replace(/\\([=|;])/g, '$1'))]),
    [],
  )
}

/** DELETE /api/storage/KEY/PATH?properties=a,b */
export function deleteProperties(call: ForeignCall): Promise<Reply> {
  const names = listedIn(call)
  if (names.includes('*')) throw notOffered('wildcards in the properties to delete', 'Name each property')
  return change(call, [], names.split(','))
}

/** PATCH /api/metadata/KEY/PATH, where null removes a property. */
export async function updateProperties(call: ForeignCall): Promise<Reply> {
  const given = Object.entries((await readJson(call.request, updates, 512 * 1024)).props)
  const set = given.flatMap(([name, values]): PropertyLists => (values === null ? [] : [[name, [values].flat()]]))
  return change(
    call,
    set,
    given.flatMap(([name, values]) => (values === null ? name : [])),
  )
}

function listedIn({ query }: ForeignCall): string {
  const listed = query.get('properties')
  if (!listed) throw new RegistryError('invalid', 'Name the properties with ?properties=')
  return listed
}

/** The endpoint checks the member that holds the file. A virtual repository need not allow the change, but it can deny it. */
function refuseDenied({ parts: { gate }, principal }: ForeignCall, addressed: RepositoryRecord, path: string): void {
  if (addressed.type !== 'virtual') return
  const denied = gate.forbiddenPaths(principal, 'write', addressed)
  if (touches(denied, path) || gate.isDeniedEverywhere(principal, 'write', addressed))
    requireAccess(gate, principal, 'write', addressed, path)
}

async function change(call: ForeignCall, set: PropertyLists, removed: string[]): Promise<Reply> {
  const { repository, path, file } = await requireItem(call)
  if (!file)
    throw notOffered('properties of folders', 'Set them on the files, as in: jf rt set-props "KEY/FOLDER/*" NAME=VALUE')
  refuseDenied(call, repository.record, path)
  const properties = { ...Object.fromEntries(removed.map((name) => [propertyName(name), null])), ...ownProperties(set) }
  const { key } = await repository.holderOf(file)
  await callOwnApi(call, 'PATCH', `/repositories/${key}/artifacts/${encodePath(path)}`, { body: { properties } })
  return empty()
}
