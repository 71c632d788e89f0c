/** A fleet whose repositories demand signatures. */
import assert from 'node:assert/strict'
import type { z } from 'zod'
import { verdictList, verdictShape } from '../../protocol/rest/shapes/signatures.js'
import { type FleetDraft, until } from '../support/fleet.js'
import { StagedFleet } from './staged-fleet.js'

export type SignedFleet = Awaited<ReturnType<typeof signedFleet>>

export async function signedFleet(nodes = 0, primary: FleetDraft['primary'] = {}) {
  const staged = await StagedFleet.open({ nodes, primary: { upstreamAllow: ['127.0.0.1'], ...primary } })
  const { fleet } = staged
  const api = (method: string, path: string, body?: object) => fleet.api(method, `/api/v1/${path}`, body)

  /** The stored verdicts, once no job is working on them. */
  const settled = async (key: string) => {
    const list = async () => verdictList.parse(await api('GET', `repositories/${key}/signatures`))
    await until(async () => !(await list()).is_verifying)
    return list()
  }
  const setPolicy = async (key: string, policy: object) => {
    await api('PUT', `repositories/${key}/signature-policy`, policy)
    return settled(key)
  }
  /** `path`: below /repository/. Returns the status and the text of the reply, with the notice of a hold. */
  const send = async (method: string, path: string, body?: string | Buffer, headers: Record<string, string> = {}) => {
    const init = { method, headers: { authorization: fleet.admin, ...headers }, body: body && Buffer.from(body) }
    const reply = await fetch(`${fleet.primaryUrl}/repository/${path}`, init as RequestInit)
    return `${reply.status} ${reply.headers.get('x-cairn-held') ?? ''}${await reply.text()}`
  }
  return {
    staged,
    fleet,
    api,
    settled,
    setPolicy,
    send,
    /** A public repository. */
    create: async (key: string, format: string, policy?: object, upstream?: string) => {
      await api('POST', 'repositories', {
        key,
        format,
        is_public: true,
        ...(upstream && { repo_type: 'remote', upstream_url: upstream }),
      })
      if (policy) await setPolicy(key, policy)
    },
    /** Downloads as a client without credentials. */
    pull: async (path: string, url = fleet.primaryUrl) => {
      const reply = await fetch(`${url}/repository/${path}`)
      const text = await reply.text()
      return reply.ok ? '200' : `${reply.status} ${text}`
    },
    verdict: async (key: string, name: string, version: string): Promise<z.output<typeof verdictShape>> =>
      verdictShape.parse(
        await api('GET', `repositories/${key}/version/signatures?${new URLSearchParams({ package: name, version })}`),
      ),
    refusesPolicy: (key: string, policy: object, sentence: RegExp) =>
      assert.rejects(api('PUT', `repositories/${key}/signature-policy`, policy), sentence),
  }
}
