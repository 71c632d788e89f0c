/**
 * The upstreams' packages that provide a virtual one, such as `psr/log-implementation`. Composer asks for them only to explain a failed
 * update. An error here would replace that explanation, so an upstream that cannot answer has no providers.
 */

import type { AskUpstream } from '../../protocol/format/consult.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { ignoreOutage } from '../../protocol/registry/kinds/checks.js'
import { objectsIn } from '../text/facts.js'
import { isObject, type JsonObject, stringIn } from '../text/json.js'
import { longJson } from '../text/long-json.js'
import { parseAnswer } from '../text/upstream-answer.js'
import { isName } from './path.js'
import { askRoot, serviceAddress } from './upstream.js'

const PLATFORM = /^(?:ext|lib)-[\w.-]{1,100}$/

export async function readProviders(call: RouteCall<unknown>): Promise<Reply> {
  const name = (new URLSearchParams(call.request.query).get('name') ?? '').toLowerCase()
  const names = (isName(name) || PLATFORM.test(name)) && call.may('read', name) ? [name] : []
  const asking = call.consult(names, async (ask, told, mayRead) => {
    const found = told.length > 0 ? await providersAt(ask, name).catch(ignoreOutage) : undefined
    return (found ?? []).filter((one) => mayRead(stringIn(one.name)) && call.may('read', stringIn(one.name)))
  })
  const providers = (await asking.catch(ignoreOutage))?.flat() ?? []
  return longJson({ providers }, { 'cache-control': 'no-store' })
}

async function providersAt(ask: AskUpstream, name: string): Promise<JsonObject[]> {
  const path = serviceAddress(stringIn((await askRoot(ask))?.fields['providers-api']).replace('%package%', name))
  const answer = path && (await parseAnswer(await ask({ path })))
  return objectsIn(isObject(answer) && answer.providers)
    .map((one) => ({ name: stringIn(one.name), description: stringIn(one.description), type: stringIn(one.type) }))
    .filter((one) => isName(one.name.toLowerCase()))
}
