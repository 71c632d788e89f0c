/** `npm access`: the visibility and the collaborators of a package. Both are those of the repository, and are changed there. */

import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readJson } from '../text/body.js'
import { isObject, type JsonObject } from '../text/json.js'
import { knownPackage } from './known.js'
import { readNotes } from './notes.js'

type PackageCall = RouteCall<{ package: string }>

const BODY_LIMIT = 64 * 1024
const NO_STORE = { 'cache-control': 'no-store' }

export async function readVisibility({ repository, params }: PackageCall): Promise<Reply> {
  await knownPackage(repository, params.package)
  return json({ public: repository.record.public }, 200, NO_STORE)
}

export async function readCollaborators({ repository, params }: PackageCall): Promise<Reply> {
  const { maintainers } = readNotes(await knownPackage(repository, params.package))
  return json(Object.fromEntries(maintainers.map(({ name }) => [name, 'write'])), 200, NO_STORE)
}

/** A request for the current setting succeeds. Only an administrator can change it, so everything else is refused. */
export async function setAccess({ repository, params, request }: PackageCall): Promise<Reply> {
  await knownPackage(repository, params.package)
  const sent = await readJson(request, BODY_LIMIT)
  const { access, publish_requires_tfa: tfa } = isObject(sent) ? sent : {}
  const present = repository.record.public ? 'public' : 'restricted'
  const wanted = access === 'private' ? 'restricted' : access
  if (tfa !== true && (wanted === undefined || wanted === present)) return json({ ok: true }, 200, NO_STORE)
  throw new RegistryError(
    'invalid',
    `Access to packages is that of the repository ${repository.key}, which is ${present}; an administrator can change it`,
  )
}

/**
 * Refuses to publish a package in a public repository when its author wants it restricted. Yarn 2 and later send "restricted" for every
 * scoped package by default, so for them only `publishConfig` counts.
 */
export function refusePrivacy(
  { repository, request }: RouteCall<unknown>,
  document: JsonObject,
  entry: JsonObject,
): void {
  const { publishConfig } = entry
  const isConfigured = isObject(publishConfig) && publishConfig.access === 'restricted'
  const isYarn = /^got\b/.test(request.headers.get('user-agent') ?? '')
  if (!repository.record.public || !(isConfigured || (document.access === 'restricted' && !isYarn))) return
  throw new RegistryError(
    'invalid',
    `${repository.key} is public, so a package published there cannot be restricted: publish it to a private repository, ` +
      'or with access "public" (--access public, or publishConfig.access in package.json)',
    { code: 'access_restricted' },
  )
}
