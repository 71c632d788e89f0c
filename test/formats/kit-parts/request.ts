/** The requests by which kits publish and remove packages. The test that sends one adds the repository's URL and the credentials. */
export interface KitRequest {
  method: string
  /** Relative to the repository's URL, with a leading slash. It may have a query. */
  path: string
  body?: string | Uint8Array
  headers?: Record<string, string>
}

export function put(path: string, body: string | Uint8Array, headers: Record<string, string> = {}): KitRequest {
  return { method: 'PUT', path, body, headers }
}

export function post(path: string, body: string | Uint8Array, headers: Record<string, string> = {}): KitRequest {
  return { method: 'POST', path, body, headers }
}
