/** The doctor's checks of upstreams, and of the proxy on the way to them. */
import { once, setMaxListeners } from 'node:events'
import { connect } from 'node:net'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { type Diagnosis, failure, ok, orOk, reasonOf, warning } from '../../../protocol/process/doctor/examine.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import { abortable } from '../../../protocol/runtime/abortable.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { bareHost } from '../../../protocol/runtime/outbound/no-proxy.js'
import { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { hasPemKeys } from '../index-sets/pem-keys.js'
import { lapsingKeys } from '../openpgp/lapsing-keys.js'
import { parseKeys } from '../openpgp/public-keys.js'
import type { PrimaryUpstreams } from './open.js'

export interface UpstreamParts {
  storage: Pick<PrimaryStorage, 'state'>
  upstreams: Pick<PrimaryUpstreams, 'client' | 'origin'>
}

const AT_ONCE = 16
/** For all upstreams together. */
const PROBES_MS = 15_000
const CONNECT_MS = 5_000

/** `asks`: send a request to each upstream. Otherwise the last request of a client counts. */
export async function checkUpstreams({ storage, upstreams }: UpstreamParts, asks: boolean): Promise<Diagnosis[]> {
  const remote = storage.state.repositories().filter(({ type, snapshot }) => type === 'remote' && !snapshot)
  const [queue, late] = [new ParallelQueue(AT_ONCE), deadline(PROBES_MS)]
  setMaxListeners(0, late)
  const problems = remote.map(async (record) => {
    const reason = asks ? await queue.run(() => probe(record, upstreams, late)) : lastFailure(record, upstreams)
    if (reason === undefined) return []
    const remedy =
      'Check its address and credentials, and the settings CAIRN_UPSTREAM_*. Cached packages are still served'
    return [warning(`The upstream of ${record.key} fails: ${reason}`, remedy, `/browse/${record.key}/upstream`)]
  })
  const fine = asks ? `Upstreams that answer: ${remote.length}` : 'No upstream has failed lately'
  return orOk(
    [...(await Promise.all(problems)).flat(), ...remote.flatMap(checkKeys)],
    remote.length === 0 ? 'No repository has an upstream' : fine,
  )
}

/** A mirror whose keys have lapsed goes on serving its last good index, so nobody would notice that it gets no updates. */
function checkKeys({ key, upstreamKeys }: RepositoryRecord): Diagnosis[] {
  // Keys in PEM do not expire.
  if (!upstreamKeys || hasPemKeys(upstreamKeys)) return []
  return lapsingKeys(parseKeys(upstreamKeys), Date.now()).map((sentence) =>
    warning(
      `${sentence}. Indexes that it signs do not update ${key} after that`,
      "Put the upstream's current keys into upstream_keys",
      `/browse/${key}/settings`,
    ),
  )
}

export async function checkOutgoingProxy({ upstreams: { proxy } }: PrimarySettings): Promise<Diagnosis[]> {
  if (proxy === undefined) return [ok('Upstreams are reached without a proxy')]
  const { host, hostname, port, protocol } = new URL(proxy)
  const socket = connect({ host: bareHost(hostname), port: Number(port || (protocol === 'https:' ? 443 : 80)) })
  try {
    await abortable(once(socket, 'connect'), deadline(CONNECT_MS))
    return [ok(`The proxy ${host} for upstreams takes connections`)]
  } catch (error) {
    const text = `The proxy ${host} for upstreams cannot be reached (${reasonOf(error)})`
    return [failure(text, 'Start it, or correct CAIRN_UPSTREAM_PROXY or HTTPS_PROXY')]
  } finally {
    socket.destroy()
  }
}

async function probe(
  record: RepositoryRecord,
  upstreams: UpstreamParts['upstreams'],
  late: AbortSignal,
): Promise<string | undefined> {
  if (late.aborted) return lastFailure(record, upstreams)
  try {
    const { status, isUsable } = await abortable(upstreams.origin.probe(record), late)
    if (isUsable === false && (status === 401 || status === 407))
      return `It answered ${status}: it wants other credentials`
    return upstreams.origin.unusable.of(record)?.sentence
  } catch (error) {
    return lastFailure(record, upstreams) ?? reasonOf(error)
  }
}

/** undefined while the upstream or one of its mirrors works. */
function lastFailure(record: RepositoryRecord, { client, origin }: UpstreamParts['upstreams']): string | undefined {
  const { upstream, mirrors = [] } = record
  const known = [upstream ?? [], mirrors]
    .flat()
    .map((url) => (URL.canParse(url) ? client.status(new URL(url)) : undefined))
  const isDown = known.every((host) => host && (host.failed > 0 || host.pausedUntilMs !== undefined))
  return isDown ? known[0]?.problem?.sentence : origin.unusable.of(record)?.sentence
}
