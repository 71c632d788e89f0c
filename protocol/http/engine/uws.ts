/**
 * The engine on uWebSockets.js. It is the fastest for small replies, but available only if the package has a binary for this Node version
 * and C library. Its parser rejects less than others (incoming.ts adds checks), it supports neither HTTP/1.0 nor HTTP/2, and it closes a
 * connection if a second request arrives while the first is still being answered.
 *
 * The npm alias of uWebSockets.js installs a republished build. deploy/packaging/official-uws.mjs replaces it with an official release,
 * also in the build of the image. Without the package, Cairn answers with Node's own HTTP modules.
 *
 * | request                                                        | this engine                         | node.ts             |
 * |----------------------------------------------------------------|-------------------------------------|---------------------|
 * | more than 100 headers                                          | no answer, closed after 10 s        | accepted, to 16 KiB |
 * | a space before a colon, folded headers, control characters     | no answer, closed after 10 s        | 400                 |
 * | two or invalid lengths, invalid chunk sizes                    | 400, 505 or closed                  | 400                 |
 * | chunks with bare line feeds, or without their final CRLF       | accepted                            | 400                 |
 * | chunk extensions; trailers                                     | no answer; 505                      | accepted            |
 * | characters beyond ASCII in a query; at either end of a header  | accepted; lost                      | 400; kept           |
 * | absolute request target, or a first line in two parts          | 505                                 | accepted            |
 * | another request after a chunked body                           | closed                              | answered            |
 * | URL over 16 KiB                                                | 414, 431 or 505                     | 414                 |
 */
import type { HttpRequest, HttpResponse, Library, ListenSocket, TemplatedApp } from 'uWebSockets.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Accept, Engine, ListenOptions, OpenPort, RequestHead } from '../engine.js'
import { listenFailure } from '../listen-failure.js'
import { HeaderFields } from './fields.js'
import { inheritedSockets } from './inherited.js'
import { UwsOutlet } from './uws-outlet.js'
import { failsOnEarlyClose, UnreadReplies } from './uws-unread.js'

/** The library's own limit for headers. It is slightly higher than Cairn's, so that Cairn's check produces the error reply. */
const MAX_HEADER_BYTES = 17_408
/**
 * apt sends many requests at once, divided anywhere. The library answers with 505 when the first line of a request arrives in two parts.
 * After a reply that closes the connection, apt sends its requests one by one.
 */
const DIVIDING = /^Debian APT-HTTP\//

/** Throws when the package is not installed, or has no binary for this system. */
export async function uwsEngine(): Promise<Engine> {
  // The native module reads this variable when it is loaded.
  process.env.UWS_HTTP_MAX_HEADERS_SIZE ??= String(MAX_HEADER_BYTES)
  const { default: library } = await import('uWebSockets.js')
  return { name: 'uws', listen: (options, accept) => open(library, options, accept) }
}

async function open(library: Library, options: ListenOptions, accept: Accept): Promise<OpenPort> {
  if (inheritedSockets().some(({ port }) => port === options.port))
    throw new RegistryError('invalid', `systemd holds port ${options.port}; its socket needs CAIRN_HTTP_ENGINE=node`)
  const unread = new UnreadReplies()
  const create = () =>
    createApp(library, options).any('/*', (response, request) =>
      answer(response, request, options.maxHeaderBytes, unread, accept),
    )
  let app = create()
  let socket = await listen(app, options)
  const port = library.us_socket_local_port(socket)
  /** Servers from before a certificate renewal. Their open connections keep the old certificates. */
  const retired: TemplatedApp[] = []
  return {
    port,
    async renew() {
      const next = create()
      library.us_listen_socket_close(socket)
      socket = await listen(next, { ...options, port })
      retired.push(app)
      app = next
    },
    stop: () => library.us_listen_socket_close(socket),
    sever() {
      for (const each of [app, ...retired]) each.close()
    },
  }
}

function answer(
  response: HttpResponse,
  request: HttpRequest,
  maxHeaderBytes: number,
  unread: UnreadReplies,
  accept: Accept,
): void {
  const out = new UwsOutlet(response)
  try {
    const head = requestHead(request, maxHeaderBytes)
    if (DIVIDING.test(head.headers.get('user-agent') ?? '')) out.isLast = true
    if (failsOnEarlyClose(head.headers)) out.unread = unread
    accept(out, head)
  } catch (error) {
    // The library ends the process when a handler returns without having taken care of the request, which would hide the error.
    out.close()
    throw error
  }
  out.handled()
}

function requestHead(request: HttpRequest, maxHeaderBytes: number): RequestHead {
  const path = request.getUrl()
  const query = request.getQuery() ?? ''
  const fields = new HeaderFields()
  request.forEach((name, value) => {
    fields.add(name, value)
  })
  return {
    version: '1.1',
    method: request.getCaseSensitiveMethod(),
    path,
    query,
    headers: fields.headers,
    fault: fields.fault(path.length + query.length, maxHeaderBytes),
  }
}

function createApp(library: Library, { tls }: ListenOptions): TemplatedApp {
  if (tls === undefined) return library.App()
  try {
    return library.SSLApp({ key_file_name: tls.keyFile, cert_file_name: tls.certFile })
  } catch (cause) {
    const message = `The TLS key or certificate cannot be used: ${tls.keyFile}, ${tls.certFile}`
    throw new RegistryError('invalid', message, { cause })
  }
}

async function listen(app: TemplatedApp, { host, port }: ListenOptions): Promise<ListenSocket> {
  // Without this option, two processes could share a port, and each would receive some of the requests.
  const EXCLUSIVE_PORT = 1
  const socket = await new Promise<ListenSocket | false>((resolve) => {
    app.listen(host, port, EXCLUSIVE_PORT, resolve)
  })
  if (socket === false) {
    app.close()
    throw await listenFailure(host, port)
  }
  return socket
}
