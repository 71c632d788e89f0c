/** Judges the certificate and the proxy for a client that cannot be made to try a request, by what it is known to read. */
import { readFile } from 'node:fs/promises'
import { rootCertificates } from 'node:tls'
import type { ClientTrust } from '../../../protocol/format/client-setup.js'
import { trustedAuthorities } from '../../../protocol/runtime/outbound/authorities.js'
import { ProxyError, proxyFor } from '../../../protocol/runtime/outbound/proxy.js'
import { connections } from '../../connections.js'
import { type Home, variable } from '../../platform/home.js'
import { handshake } from '../authorities.js'
import { WRONG_PROXY } from './trial.js'
import type { SourceVerdict } from './verdict.js'

/** Returns undefined if the client would reach the node. */
export async function unaskedVerdict(site: string, trust: ClientTrust, home: Home): Promise<SourceVerdict | undefined> {
  const url = new URL(site)
  if (await hasBypassedProxy(url)) return { state: 'unusable', detail: WRONG_PROXY }
  if (url.protocol === 'http:' || (await handshake(url, await authoritiesOf(trust, home))) === 'trusted')
    return undefined
  const remedy = trust.variable ? `; name it in ${trust.variable}` : ''
  return { state: 'unknown', detail: `Its access is in order, but it may not know the authority of the node${remedy}` }
}

/** This command goes on directly where the proxy fails, and a client does not. */
async function hasBypassedProxy(url: URL): Promise<boolean> {
  try {
    return proxyFor(url, process.env) !== undefined && (await connections.proxyTo(url)) === undefined
  } catch (error) {
    if (error instanceof ProxyError) return true
    throw error
  }
}

async function authoritiesOf(trust: ClientTrust, home: Home): Promise<string[]> {
  const file = trust.variable && variable(home, trust.variable)
  const named = file ? await readFile(file, 'latin1').catch(() => '') : ''
  const usual = trust.hasSystemStore ? await trustedAuthorities({}) : rootCertificates
  return [...usual, named].filter(Boolean)
}
