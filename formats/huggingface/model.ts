/** Creates, configures and deletes a model, which the hub calls a repository. */
import { z } from 'zod'
import type { Step } from '../../protocol/contract/records/changes.js'
import type { Action } from '../../protocol/contract/records/people.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { readJson } from '../../protocol/http/body.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { receiveBytes, recordBlobs } from './blobs.js'
import { EMPTY_COMMIT } from './empty-branches.js'
import { noModel } from './failure.js'
import { blobsOf, checkNewName, type ModelCall, nameIn, pagePath } from './name.js'
import { noting } from './notes.js'

const visibility = { private: z.boolean().nullish(), visibility: z.string().nullish() }
const modelShape = z.object({
  name: z.string().max(200),
  organization: z.string().max(200).nullish(),
  type: z.enum(['model', 'dataset', 'space', 'kernel']).nullish(),
  ...visibility,
})
const settingsShape = z.object({ ...visibility, gated: z.unknown().optional() })

export async function createModel(call: RouteCall<unknown>): Promise<Reply> {
  const { name, isPrivate } = await namedModel(call, 'write')
  if (isPrivate && call.isOpen) throw notPrivate(call)
  const { repository } = call
  // Clients read the address from a refusal, too.
  const url = `${call.base}/${pagePath(name)}`
  if ((await repository.package(name))?.versions || (await repository.version(blobsOf(name), EMPTY_COMMIT)))
    return json({ url, error: `${name} exists already` }, 409)
  // The notes take the name, so that virtual repositories no longer ask an upstream for it.
  await changePackage(call, name, async ({ package: model }) => (model ? undefined : { steps: [noting(name, [])] }))
  await recordBlobs(call, name, new Map([[EMPTY_COMMIT, await receiveBytes(call, Buffer.alloc(0))]]))
  return json({ url })
}

/** The repository decides who can read a model, so only settings that agree with it are accepted. */
export async function putSettings(call: ModelCall): Promise<Reply> {
  const { repository, params } = call
  call.target()
  const asked = await readJson(call.request, settingsShape)
  if (!(await repository.package(nameIn(params)))) throw noModel(nameIn(params), repository.key)
  if (asked.gated) throw new RegistryError('invalid', 'Cairn has no gated models. Grant the right to read instead')
  if (asksForPrivate(asked) && call.isOpen) throw notPrivate(call)
  if ((asked.private === false || asked.visibility === 'public') && !call.isOpen)
    throw new RegistryError('invalid', `${repository.key} is private, so nothing in it can be public`)
  return json({})
}

export async function removeModel(call: RouteCall<unknown>): Promise<Reply> {
  const { repository } = call
  const { name } = await namedModel(call, 'delete')
  await changePackage(call, name, async () => {
    const steps: Step[] = []
    for (const tag of Object.keys(await repository.tags(name)))
      steps.push({ kind: 'tag', package: name, tag, version: null })
    for (const recorded of [name, blobsOf(name)])
      for await (const { version } of repository.versions(recorded))
        steps.push({ kind: 'remove', package: recorded, version })
    if (steps.length === 0) throw noModel(name, repository.key)
    return { steps }
  })
  return json({})
}

/** A name without an owner belongs to the user. */
async function namedModel(call: RouteCall<unknown>, action: Action): Promise<{ name: string; isPrivate: boolean }> {
  const asked = await readJson(call.request, modelShape)
  const id = asked.name.includes('/') ? asked.name : `${asked.organization ?? call.principal.name}/${asked.name}`
  const name = nameIn({ kind: `${asked.type ?? 'model'}s`, id })
  call.requireAccess(action, name)
  call.target()
  return { name: checkNewName(name), isPrivate: asksForPrivate(asked) }
}

function asksForPrivate(asked: z.infer<typeof settingsShape>): boolean {
  return asked.private === true || (asked.visibility ?? 'public') !== 'public'
}

function notPrivate({ repository }: RouteCall<unknown>): RegistryError {
  return new RegistryError('invalid', `Everybody may read ${repository.key}, so nothing in it can be private`)
}
