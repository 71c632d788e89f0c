/** Obtains the code of a plugin. Code from a URL is run, even to read its manifest, only after its digest or signature was checked. */
import { isUtf8 } from 'node:buffer'
import { createHash } from 'node:crypto'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { parseKeys } from '../../packages/openpgp/public-keys.js'
import { whyUnsigned } from '../../packages/openpgp/verify.js'
import { fetchFollowing, type PluginTransport } from './fetch.js'
import { readManifest } from './manifest.js'
import type { PluginCode } from './plugin.js'
import { isPlainUrl } from './settings.js'

export interface CodeRequest {
  source?: string | undefined
  url?: string | undefined
  sha256?: string | undefined
  /** OpenPGP public keys in ASCII armour. The signature is at the URL with `.asc` added. */
  signed_by?: string | undefined
}

const MOST_BYTES = 512 * 1024
const DOWNLOAD_MS = 30_000

/** Throws `invalid`, `too_large` or `upstream`. */
export async function obtainCode(request: CodeRequest, send: PluginTransport): Promise<PluginCode> {
  const { source, url, sha256: pinned, signed_by: keys } = request
  if ((source === undefined) === (url === undefined)) throw invalid('Give either the code of a plugin, or its URL')
  if (url === undefined && keys !== undefined) throw invalid('Only a plugin at a URL is checked with a key')
  const bytes = url === undefined ? Buffer.from(source ?? '') : await trustedDownload(url, request, send)
  if (bytes.length > MOST_BYTES) throw new RegistryError('too_large', `A plugin has at most ${MOST_BYTES} bytes`)
  const sha256 = createHash('sha256').update(bytes).digest('hex')
  if (pinned !== undefined && pinned !== sha256) throw invalid(`The plugin has the SHA-256 ${sha256}, not ${pinned}`)
  if (!isUtf8(bytes) || bytes.includes(0)) throw invalid('A plugin is JavaScript in UTF-8')
  const text = bytes.toString('utf8')
  // A query may be a credential.
  return { source: text, sha256, manifest: await readManifest(text), origin: url?.replace(/[?#].*/s, '') }
}

async function trustedDownload(
  address: string,
  { sha256, signed_by }: CodeRequest,
  send: PluginTransport,
): Promise<Buffer> {
  if (!isPlainUrl(address)) throw invalid('The URL must be http or https, without a password')
  if (sha256 === undefined && signed_by === undefined)
    throw invalid('A plugin at a URL needs its SHA-256, or the OpenPGP key that signed it')
  const keys = signed_by === undefined ? undefined : parseKeys(signed_by)
  const url = new URL(address)
  const bytes = await download(url, 'plugin', send)
  if (!keys) return bytes
  url.pathname += '.asc'
  const signature = await download(url, 'signature (the URL with .asc added)', send)
  const reason = whyUnsigned(keys, bytes, signature.toString('latin1'), 'binary', Date.now())
  if (reason) throw invalid(`The plugin is not signed by this key. ${reason}`)
  return bytes
}

async function download(url: URL, what: string, send: PluginTransport): Promise<Buffer> {
  const anywhere = { send, check: () => undefined, mostBytes: MOST_BYTES }
  const { status, body } = await fetchFollowing({ url, method: 'GET', headers: {} }, anywhere, deadline(DOWNLOAD_MS))
  if (status !== 200) throw new RegistryError('upstream', `${url.host} answered ${status} for the ${what}`)
  return body
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence)
}
