/** The doctor's checks that are the same for a primary and a node, whether it runs or not. */
import { X509Certificate } from 'node:crypto'
import { readFile, statfs } from 'node:fs/promises'
import { isIP } from 'node:net'
import { createSecureContext } from 'node:tls'
import { addressList, normalizeAddress } from '../../http/address.js'
import { forwardedClient } from '../../http/forwarded.js'
import type { HttpRequest } from '../../http/request.js'
import { amount } from '../../runtime/amount.js'
import type { PartSettings } from '../settings.js'
import { type Diagnosis, failure, ok, orOk, reasonOf, timeSpan, warning } from './examine.js'

/** With less, a part does not start and Postgres cannot write. */
const FULL_BYTES = 16 * 1024 * 1024
const LEAST_FREE = 0.05
/** One-time codes change this often. */
const MAX_SKEW_MS = 30_000
const RENEW_MS = 30 * 86_400_000
const EVERYBODY = addressList(['0.0.0.0/0', '::/0'])

export async function checkDisk(folder: string, remedy: string, page?: string): Promise<Diagnosis[]> {
  const { bavail, blocks, bsize, files, ffree } = await statfs(folder)
  const free = amount(bavail * bsize)
  if (bavail * bsize < FULL_BYTES) return [failure(`The disk is full: it has ${free} left`, remedy, page)]
  if (bavail < LEAST_FREE * blocks) return [warning(`The disk has only ${free} left`, remedy, page)]
  // File systems without a limit report 0 files.
  if (ffree < LEAST_FREE * files) return [warning(`The disk has room for only ${ffree} more files`, remedy, page)]
  return [ok(`The disk has ${free} of ${amount(blocks * bsize)} free`)]
}

/** `skewMs`: the least by which the clocks of two machines differ. `which`: for instance 'this node and the primary'. */
export function checkClock(skewMs: number, which: string): Diagnosis[] {
  if (Math.abs(skewMs) < MAX_SKEW_MS) return [ok(`The clocks of ${which} agree`)]
  const text = `The clocks of ${which} differ by ${timeSpan(Math.abs(skewMs))}`
  return [warning(text, 'Let NTP set both clocks: tokens, one-time codes and requests to buckets depend on them')]
}

/** Asks another machine for its time. Returns by how much that lies outside the time that the question took. */
export async function skewOf(askMs: () => Promise<number>): Promise<number> {
  const beforeMs = Date.now()
  const otherMs = await askMs()
  return Math.max(0, beforeMs - otherMs, otherMs - Date.now())
}

export async function checkCertificate({ tls, publicUrls }: PartSettings, nowMs: number): Promise<Diagnosis[]> {
  if (!tls) return [ok('The port for clients speaks plain HTTP, and needs no certificate')]
  let certificate: X509Certificate
  try {
    const [key, cert] = await Promise.all([readFile(tls.keyFile), readFile(tls.certFile)])
    createSecureContext({ key, cert })
    certificate = new X509Certificate(cert)
  } catch (error) {
    const text = `The certificate ${tls.certFile} and its key cannot be used (${reasonOf(error)})`
    return [failure(text, 'CAIRN_TLS_CERT and CAIRN_TLS_KEY must name readable PEM files that belong together')]
  }
  const unnamed = publicUrls
    .map((url) => new URL(url))
    .filter(({ protocol, hostname }) => protocol === 'https:' && !names(certificate, hostname))
    .map(({ hostname }) =>
      warning(`The certificate is not made for ${hostname}`, 'Get one for all of CAIRN_PUBLIC_URLS'),
    )
  const until = new Date(certificate.validTo).toISOString().slice(0, 10)
  return orOk([...validity(certificate, tls.certFile, nowMs), ...unnamed], `The certificate is valid until ${until}`)
}

/** Judges the reverse proxy that the doctor's own request came through. */
export function checkReverseProxy({ trustedProxies }: PartSettings, { headers, remote }: HttpRequest): Diagnosis[] {
  if (!headers.has('x-forwarded-for') && !headers.has('forwarded')) return []
  const named = [...(headers.get('x-forwarded-for') ?? '').split(','), forwardedClient(remote, headers, EVERYBODY)]
  if (addressList(trustedProxies).has(remote) || named.some((hop) => normalizeAddress(hop) === remote))
    return [ok('The proxy in front is trusted')]
  const text = `The proxy at ${remote} is not trusted, so all its clients share one address and one rate limit`
  return [warning(text, `If it is yours, add ${remote} to CAIRN_TRUSTED_PROXIES`)]
}

/** A certificate is due when a quarter of its lifetime is left, or 30 days if that is less. */
function validity({ validFrom, validTo }: X509Certificate, file: string, nowMs: number): Diagnosis[] {
  const [fromMs, untilMs] = [Date.parse(validFrom), Date.parse(validTo)]
  const remedy = `Write a new one to ${file}; it is used without a restart`
  if (untilMs <= nowMs) return [failure('The certificate has expired', remedy)]
  if (fromMs > nowMs) return [failure('The certificate is not valid yet', 'Check the clock of this machine')]
  const isDue = untilMs - nowMs <= Math.min(RENEW_MS, (untilMs - fromMs) / 4)
  return isDue ? [warning(`The certificate expires in ${timeSpan(untilMs - nowMs)}`, remedy)] : []
}

function names(certificate: X509Certificate, hostname: string): boolean {
  const host = hostname.replace(/^\[|\]$/g, '')
  return (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined
}
