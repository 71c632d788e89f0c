/**
 * The parts of uWebSockets.js that Cairn uses. The package's own types are partly wrong, and the program must also compile without the
 * package.
 */
declare module 'uWebSockets.js' {
  export interface HttpRequest {
    getCaseSensitiveMethod(): string
    /** Without the query. */
    getUrl(): string
    /** undefined if there is no '?'. */
    getQuery(): string | undefined
    forEach(each: (name: string, value: string) => void): void
  }

  export interface HttpResponse {
    writeStatus(status: string | Uint8Array): unknown
    writeHeader(name: string, value: string | Uint8Array): unknown
    /** Sends a chunk of a chunked body and copies what the kernel does not accept. false: wait for `onWritable`. */
    write(chunk: Uint8Array): boolean
    end(body?: string | Uint8Array, close?: boolean): unknown
    /** Adds nothing to the headers that were written. */
    endWithoutBody(): unknown
    /** Sends without copying. Returns [the whole chunk was accepted, the response is complete]. An empty chunk would end the response. */
    tryEnd(chunk: Uint8Array, total: number): [boolean, boolean]
    getWriteOffset(): number
    onWritable(ready: (offset: number) => boolean): unknown
    onAborted(gone: () => void): unknown
    /** The chunk is valid only inside the callback. */
    onData(receive: (chunk: ArrayBuffer, last: boolean) => void): unknown
    getRemoteAddress(): ArrayBuffer
    cork(write: () => void): unknown
    pause(): void
    resume(): void
    close(): unknown
  }

  export interface ListenSocket {
    readonly opaque: unique symbol
  }

  export interface TemplatedApp {
    any(pattern: string, handler: (response: HttpResponse, request: HttpRequest) => void): TemplatedApp
    listen(host: string, port: number, options: number, done: (socket: ListenSocket | false) => void): TemplatedApp
    close(): TemplatedApp
  }

  export interface Library {
    App(): TemplatedApp
    SSLApp(options: { key_file_name: string; cert_file_name: string }): TemplatedApp
    us_listen_socket_close(socket: ListenSocket): void
    us_socket_local_port(socket: ListenSocket): number
  }

  const library: Library
  export default library
}
