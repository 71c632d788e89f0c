/** Serves the small client to anybody, at the primary and at nodes. The install line (shapes/client-package.ts) and `cairn update` use this. */
import { type ClientOffer, clientOfferSchema } from '../../contract/wire/client-offer.js'
import { json } from '../../http/reply.js'
import { RegistryError } from '../../runtime/errors.js'
import { endpoint } from './endpoint.js'

export interface ClientPackages {
  /** The offer as far as it is known without asking anybody. */
  known(): ClientOffer | undefined
  offer(): Promise<ClientOffer | undefined>
  /** The offered package or an earlier one, by its SHA-256. */
  bytes(digest: string): Promise<Buffer | undefined>
}

const NOT_KEPT =
  "This machine lacks the client that was asked for. Copy a new install line from the primary's console. If that fails too, this node has been cut off since the primary's upgrade"
/** A multiple of three, so that the pieces can be encoded separately. */
const PIECE_BYTES = 48 * 1024

export function clientPackageEndpoints({ clientPackages }: { clientPackages: ClientPackages }) {
  return [
    endpoint({
      name: 'client.get',
      method: 'GET',
      path: '/api/v1/client',
      summary: 'The version and digest of the small client that matches the primary, with its signature',
      access: 'anyone',
      reply: clientOfferSchema,
      handle: async () => {
        const offer = await clientPackages.offer()
        if (!offer)
          throw new RegistryError('missing', 'This machine has no small client yet; a node gets it from its primary')
        return offer
      },
    }),
    endpoint({
      name: 'client.download',
      method: 'GET',
      path: '/api/v1/client/{digest}/cairn-client.tgz',
      summary: 'The npm package of the small client',
      access: 'anyone',
      reply: 'raw',
      handle: async ({ params: { digest } }) => {
        const body = await clientPackages.bytes(digest)
        if (!body) throw new RegistryError('missing', NOT_KEPT)
        return { status: 200, headers: { 'content-type': 'application/gzip', etag: `"${digest}"` }, body }
      },
    }),
    endpoint({
      name: 'client.view',
      method: 'GET',
      path: '/api/v1/client/npm/{digest}',
      summary: 'The same package in base64, in a document that `npm view` can fetch for the install line',
      access: 'anyone',
      reply: 'raw',
      handle: async ({ params: { digest } }) => {
        const bytes = await clientPackages.bytes(digest)
        const headers = { 'content-type': 'application/json', 'cache-control': 'no-store' }
        // npm shows only the field `error`.
        return bytes
          ? { status: 200, headers, body: npmDocument(digest, bytes) }
          : json({ error: NOT_KEPT }, 404, headers)
      },
    }),
  ]
}

async function* npmDocument(name: string, bytes: Buffer): AsyncIterable<Uint8Array> {
  const version = '1.0.0'
  const document = { name, 'dist-tags': { latest: version }, versions: { [version]: { name, version, base64: '*' } } }
  const [before = '', after = ''] = JSON.stringify(document).split('*')
  yield Buffer.from(before)
  for (let at = 0; at < bytes.length; at += PIECE_BYTES)
    yield Buffer.from(bytes.toString('base64', at, at + PIECE_BYTES))
  yield Buffer.from(after)
}
