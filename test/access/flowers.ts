/** Fills repositories with the sample packages of the formats' kits. Each repository gets a package with a name of its own, that of a flower. */
import type { KitRequest } from '../formats/kit-parts/request.js'
import { kitOf } from '../formats/kits.js'
import type { Send } from '../support/memory-fleet.js'
import { once } from '../support/once.js'

const requestsOf = once((format) => once((name) => kitOf(format).sample.publish(name)))

/** Throws with the text of the reply if the package is not accepted. */
export async function plant(send: Send, base: string, format: string, name: string): Promise<void> {
  for (const { path, ...request } of requestsOf(format)(name)) {
    const reply = await send(base + path, request)
    if (!reply.ok) throw new Error(`${request.method} ${path}: ${reply.status} ${await reply.text()}`)
  }
}

export function firstRequest(format: string, name: string): KitRequest | undefined {
  return requestsOf(format)(name)[0]
}

/** The body of the first request. */
export function publishable(format: string, name: string): string | Uint8Array {
  return firstRequest(format, name)?.body ?? ''
}
