/** Answers a request for a path of a repository that mirrors download sites. undefined: nobody has the path. */

import { isIndexKind } from '../../../protocol/format/download-site.js'
import { isOfEarlierState } from '../../../protocol/format/moving-paths.js'
import { membersOf } from '../../../protocol/format/repository.js'
import type { RouteCall } from '../../../protocol/format/route.js'
import { queryOf, recordedPath } from '../../../protocol/format/site-question.js'
import { digestHeaders } from '../../../protocol/http/digests.js'
import type { Reply } from '../../../protocol/http/reply.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { stateOf } from './provider.js'
import { companionReply, indexReply } from './replies.js'
import type { Site } from './site.js'

type FileCall = RouteCall<{ path: string }>

/** These are meant for Cairn, or for the registry that it has replaced. */
const OWN_PARAMETER = /^(?:cairn-|skipUpdateStats$)/i
/** A query is the last segment of a recorded path. */
const MOST_QUERY_BYTES = 250

export async function sendFromSites(call: FileCall, sites: readonly Site[]): Promise<Reply | undefined> {
  const asked = call.params.path
  if (call.request.query !== '' && (await isLocal(call, asked))) return call.send(asked, digestHeaders)
  const query = passedQuery(call.request.query, sites)
  const lasting = sites.map(({ preset }) => preset.lastingPath?.(asked)).find((path) => path && call.may('read', path))
  const path = recordedPath({ path: lasting && !(await isLocal(call, asked)) ? lasting : asked, query })
  requireAccept(call, sites, path)
  const lead = query === '' ? sites.map((site) => site.leadOf(path)).find(Boolean) : undefined
  if (lead !== undefined && call.may('read', lead)) return sendCompanion(call, lead, path)
  if (!sites.some((site) => isIndexKind(site.kindOf(path)))) return call.send(path, digestHeaders)
  const file = await call.repository.file(path)
  const state = file && (await stateOf(call.repository, file))
  return state ? indexReply(call, file, state) : file && call.file(file, digestHeaders(file))
}

/** Whether a local member has the file, whose bytes no query changes. */
async function isLocal({ repository }: FileCall, path: string): Promise<boolean> {
  for (const member of membersOf(repository))
    if (member.record.type === 'local' && (await member.file(path))) return true
  return false
}

/** Throws `invalid` for a parameter that is neither passed on nor ignored, since the upstream might answer otherwise with it. */
export function passedQuery(sent: string, sites: readonly Site[]): string {
  if (sent === '') return ''
  const isPassed = (name: string) => !OWN_PARAMETER.test(name) && sites.some((site) => site.passesOn(name))
  const isIgnored = (name: string) => OWN_PARAMETER.test(name) || sites.some((site) => site.ignores(name))
  const unknown = [...new URLSearchParams(sent).keys()].find((name) => !isPassed(name) && !isIgnored(name))
  if (unknown !== undefined)
    throw refusal(
      `The upstream's answer may depend on the parameter ${JSON.stringify(unknown.slice(0, 40))}, which is not passed on. ` +
        'Leave it out, or have an administrator add it to the setting query_parameters or ignored_parameters of the remote repository',
    )
  const query = queryOf(sent, isPassed)
  if (query.length > MOST_QUERY_BYTES) throw refusal(`The query is longer than ${MOST_QUERY_BYTES} bytes`)
  return query
}

function requireAccept({ request }: FileCall, sites: readonly Site[], path: string): void {
  const accept = sites.map((site) => site.preset.accept && site.requestFor(path)?.headers.accept).find(Boolean)
  if (accept && !request.headers.get('accept')?.includes(accept))
    throw refusal(`Only the file is mirrored at this path: ask for it with Accept: ${accept}`)
}

/** The upstream's present checksum or signature is not that of an earlier state. */
async function sendCompanion(call: FileCall, lead: string, path: string): Promise<Reply | undefined> {
  const file = await call.repository.file(lead)
  const state = file && (await stateOf(call.repository, file))
  const content = state?.companions?.[path.slice(lead.length)]
  if (file && content !== undefined) return companionReply(call, file, path, Buffer.from(content, 'base64'))
  return file && isOfEarlierState(file) ? undefined : call.send(path, digestHeaders)
}

function refusal(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'not_passed_on' })
}
