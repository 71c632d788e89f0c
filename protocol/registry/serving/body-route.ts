/** Some protocols send reads and writes to one address, and only the body tells which it is (`FormatRoute.writesIf`). */
import { ArrivedBody, readAll } from '../../http/body.js'
import { type HttpRequest, withRequestView } from '../../http/request.js'
import type { RequestTarget } from './resolver.js'

const BODY_BYTES = 256 * 1024

/** Returns the request, whose body can be read again, and its target, whose route is a write route if the body says so. */
export async function routedByBody(request: HttpRequest, target: RequestTarget): Promise<[HttpRequest, RequestTarget]> {
  const { route } = target
  const body = await readAll(request, BODY_BYTES)
  return [
    { ...withRequestView(request), body: new ArrivedBody(body) },
    route?.writesIf?.(body) ? { ...target, route: { ...route, writes: true, action: 'write' } } : target,
  ]
}
