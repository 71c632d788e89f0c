/** Both products write one field on each line, as `"name" : value`, and many scripts read that with grep and cut. */
import type { Reply } from '../../http/reply.js'

export function laidOut(value: object): string {
  return JSON.stringify(value, undefined, 2).replace(/(\n {1,20}"[\w.-]{1,100}"):/g, '$1 :')
}

export function laidOutReply(value: object): Reply {
  return { status: 200, headers: { 'content-type': 'application/json' }, body: laidOut(value) }
}
