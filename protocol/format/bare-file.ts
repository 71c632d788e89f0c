/**
 * Files that arrive without their ecosystem's client: from a browser, or from curl. A format says with which requests its client would have
 * published the file. These requests go through the format's own routes, so that rights, rules, leases, quotas and checks hold as usual.
 */

import type { StoredBlob } from '../contract/records/files.js'
import type { HttpRequest } from '../http/request.js'
import type { Bytes } from '../runtime/bytes.js'
import type { Repository } from './repository.js'

export interface BareFile {
  /** The file's name, without a folder. */
  readonly name: string
  readonly bytes: Bytes
  /** In lowercase hexadecimal. */
  readonly sha256: string
  /** The repository, as the publisher sees it. */
  readonly repository: Repository
  /** Absolute URL of the repository, without a trailing slash. */
  readonly base: string
  readonly signal: AbortSignal
  /** What the publisher entered in a field of `BareFileSupport.fields`, without surrounding spaces. undefined: nothing. */
  field(name: string): string | undefined
}

/** A request as the ecosystem's client would send it. */
export interface ClientRequest {
  method: 'PUT' | 'POST' | 'DELETE'
  /** Inside the repository, percent-encoded, with a leading slash. */
  path: string
  /** Without '?'. */
  query?: string
  /** Names in lowercase. */
  headers?: Readonly<Record<string, string>>
  /** A chunk is valid only until the next one is requested. */
  body: AsyncIterable<Uint8Array>
  /** The size of the body in bytes, if it is known. */
  length?: number
  /** What the request publishes, if that is known before the file is published. Default: the version that has the received bytes. */
  publishes?: { package: string; version: string }
}

/** Something that the file itself does not tell. */
export interface BareFileField {
  readonly name: string
  readonly label: string
  /** What it means, or what happens if it stays empty. */
  readonly hint: string
}

export interface BareFileSupport {
  /** Endings of file names, such as '.tgz'. Empty: any file. */
  readonly endings: readonly string[]
  /** The client wraps the file in a form or a document. Under Artifactory's addresses, a PUT of the file itself then publishes it too. */
  readonly isWrapped?: boolean
  readonly fields?: readonly BareFileField[]
  /** The requests are sent in order, each before the next one is made. Throws `invalid` for a file that cannot be published here. */
  requests(file: BareFile): AsyncIterable<ClientRequest>
  /**
   * What the file tells about others that are published with it: values for the fields of files whose names begin with `prefix`. Used
   * when several files are uploaded at once, in the order of `endings`.
   */
  companions?(file: BareFile): Promise<{ prefix: string; fields: Record<string, string> } | undefined>
  /**
   * The name and the fields of a file in a form of Nexus's components API. `field`: a value of the form that is about this file or about
   * all. Default: its own name, and no fields.
   */
  component?(field: BareFile['field'], name: string): { name?: string; fields?: Record<string, string> }
}

/** A request that sends the file as it is. */
export function sendWhole(method: ClientRequest['method'], path: string, { bytes, signal }: BareFile): ClientRequest {
  return { method, path, body: bytes.read(undefined, signal), length: bytes.size }
}

/** The request has the client's address and identity, and nothing else of the request that brought the file. */
export function asRequest(
  original: Pick<HttpRequest, 'id' | 'signal' | 'remote' | 'origin' | 'prefix' | 'receipt'>,
  base: string,
  sent: ClientRequest,
  stored: StoredBlob | undefined,
): HttpRequest {
  const { method, path, query = '', headers = {}, body, length } = sent
  const { id, signal, remote, origin, prefix, receipt } = original
  const own = { method, path: base + path, query, headers: new Map(Object.entries(headers)), length, body }
  return { ...own, id, signal, remote, origin, prefix, stored, receipt }
}
