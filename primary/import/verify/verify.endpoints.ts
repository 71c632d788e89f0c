/** Streams the findings of a verification while it runs. It is no job, so that users' passwords stay in memory and end with the request. */
import { PassThrough } from 'node:stream'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import type { VerifyLine } from '../../../protocol/rest/shapes/import-verification.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { Pulse } from '../../../protocol/runtime/pulse.js'
import type { LoadImports } from '../open.js'
import { verifyOptions } from './options.js'

export function verifyEndpoint({ imports }: { imports: LoadImports }) {
  return endpoint({
    name: 'imports.verify',
    method: 'POST',
    path: `${API}/imports/{name}/verify`,
    summary: 'Asks the source and Cairn the same questions, and lists the differences as lines of JSON',
    access: 'administrator',
    body: verifyOptions,
    reply: 'raw',
    handle: async ({ params, body: options, principal, request, note }) => {
      const authorization = request.headers.get('authorization')
      if (authorization === undefined) throw new RegistryError('invalid', 'A verification needs a token, not a session')
      note.users = options.users.map(({ name }) => name).join(', ')
      const [lines, begun, drained, ended] = [new PassThrough(), new Pulse(), new Pulse(), new AbortController()]
      const signal = AbortSignal.any([request.signal, ended.signal])
      lines.on('drain', () => drained.beat()).on('close', () => ended.abort())
      const send = async (line: VerifyLine) => {
        begun.beat()
        if (!signal.aborted && !lines.write(`${JSON.stringify(line)}\n`)) await drained.next({ signal })
      }
      const firstLine = begun.next()
      const run = (await imports())
        .verify(params.name, { options, principal, authorization, signal, send })
        .finally(() => {
          ended.abort()
          lines.end()
        })
      await Promise.race([firstLine, run])
      const headers = { 'content-type': 'application/jsonl', 'cache-control': 'no-store', 'x-accel-buffering': 'no' }
      return { status: 200, headers, body: lines }
    },
  })
}
