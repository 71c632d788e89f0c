/** `gem owner`: lists, adds and removes owners. They are a list for display; grants decide who may publish. */

import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readBody } from '../text/body.js'
import { said } from './answer.js'
import { knownGem } from './known.js'
import { ownersOf, writeNotes } from './notes.js'

type GemCall = RouteCall<{ gem: string }>

const BODY_LIMIT = 64 * 1024
const MAX_OWNERS = 200
const OWNER = /^[^\p{C}\s]{1,200}$/u

/** JSON is YAML as well. */
export async function readOwners({ repository, params }: GemCall): Promise<Reply> {
  const owners = ownersOf(await knownGem(repository, params.gem))
  return said(JSON.stringify(owners.map((handle) => ({ handle, role: 'owner' }))))
}

export async function addOwner(call: GemCall): Promise<Reply> {
  const owner = await editOwners(call, (owners, named) => [...new Set([...owners, named])])
  return said(
    `${owner} is now listed as an owner of ${call.params.gem}. Grants of the repository ${call.repository.key} decide who may push.`,
  )
}

export async function removeOwner(call: GemCall): Promise<Reply> {
  const { gem } = call.params
  const owner = await editOwners(call, (owners, named) => {
    if (!owners.includes(named)) throw new RegistryError('missing', `${named} is not an owner of ${gem}`)
    if (owners.length === 1) throw new RegistryError('invalid', `${gem} must keep an owner`)
    return owners.filter((one) => one !== named)
  })
  return said(`${owner} is no longer listed as an owner of ${gem}.`)
}

async function editOwners(call: GemCall, after: (owners: string[], named: string) => string[]): Promise<string> {
  const { gem } = call.params
  call.target()
  const named = new URLSearchParams((await readBody(call.request, BODY_LIMIT)).toString()).get('email') ?? ''
  if (!OWNER.test(named)) throw new RegistryError('invalid', 'The form needs the name of an owner in "email"')
  await changePackage(call, gem, async () => {
    const before = ownersOf(await knownGem(call.repository, gem))
    const owners = after(before, named)
    if (owners.length > MAX_OWNERS) throw new RegistryError('invalid', `A gem has at most ${MAX_OWNERS} owners`)
    if (owners.join('\n') === before.join('\n')) return undefined
    return { steps: [{ kind: 'amend', package: gem, version: null, meta: writeNotes({ owners }) }] }
  })
  return named
}
