/** Any registry that speaks a format's own protocol and can list itself. The format says how (`Format.inventory`). */

import type { Format } from '../../../protocol/format/format.js'
import type { Inventory, OtherRegistry, OtherRepository } from '../../../protocol/format/inventory.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Source, SourceAddress, SourceKind, SourceRepository } from '../source.js'
import { refusalOf, type SourceRequest } from '../source-http.js'
import { oldAddress } from './old-address.js'
import { sentences } from './product/api.js'

/** Returns the credentials that every request carries. */
type SignedIn = () => Promise<Pick<SourceRequest, 'bearer' | 'isAnonymous'>>

/** The index of a large chart repository. */
const DOCUMENT_BYTES = 256 * 1024 * 1024
/** How servers say that they have no such document. */
const ABSENT = [400, 404, 405, 406, 410]
/** Registries do not say how long their tokens last. */
const TOKEN_MS = 60_000
const OPEN =
  'Everybody can read it at the source without credentials. Anonymous clients keep working only if the plan says public: true'

/** One kind for each format that has an inventory, with the format's name. */
export function ownProtocolKinds(formats: readonly Format[]): SourceKind[] {
  return formats
    .filter(({ inventory }) => inventory !== undefined)
    .map((format) => ({
      name: format.name,
      title: `${format.title ?? format.name} registry`,
      detect: async (place) => (place.type === 'address' ? detect(format, place) : undefined),
    }))
}

/** The source's reader in the form that formats know. */
export function otherRegistry(place: SourceAddress, url: URL, signedIn: SignedIn = async () => ({})): OtherRegistry {
  const { http, options, isNamed } = place
  return {
    url,
    options,
    isNamed,
    requests: http.requests,
    async document(address, request) {
      const reply = await http.get(new URL(address, url), { limit: DOCUMENT_BYTES, ...request, ...(await signedIn()) })
      if (reply.status === 200) return reply
      if (ABSENT.includes(reply.status)) return undefined
      throw refusalOf(reply)
    },
    async *stream(address) {
      yield* http.bytes(new URL(address, url), await signedIn())
    },
  }
}

async function detect(format: Format, place: SourceAddress): Promise<Source | undefined> {
  const inventory = await format.inventory?.()
  const found = await inventory?.repositories(otherRegistry(place, place.url))
  if (!inventory || !found) return undefined
  const signedIn = signingIn(place, inventory.signIn)
  const byName = new Map(found.map((one) => [one.name ?? nameOf(one, format), one]))
  return {
    repositories: () =>
      Promise.all(
        [...byName].map(async ([name, one]) => describe(name, one, format, await isOpen(place, inventory, one))),
      ),
    items({ name }, copied) {
      const url = byName.get(name)?.url
      if (!url) throw new RegistryError('missing', `The source has no repository ${name}`)
      return inventory.files({ ...otherRegistry(place, url, signedIn), copied })
    },
    async *read(_, item) {
      yield* place.http.bytes(item.location ?? item.path, { ...inventory.request?.(item), ...(await signedIn()) })
    },
  }
}

/** Exchanges the password for a token, and does so again when that may have expired. Without a password, requests stay anonymous. */
function signingIn({ http }: SourceAddress, path: string | undefined): SignedIn {
  let current: { untilMs: number; request: ReturnType<SignedIn> } | undefined
  return async () => {
    if (path === undefined) return {}
    if (current && current.untilMs > Date.now()) return current.request
    const request = http.get(path).then(({ status, body }) => {
      const bearer = body.toString('latin1').trim()
      return status === 200 && /^[\x21-\x7e]+$/.test(bearer) ? { bearer } : {}
    })
    current = { untilMs: Date.now() + TOKEN_MS, request }
    request.catch(() => {
      current = undefined
    })
    return request
  }
}

/** Whether a client without credentials finds a file. Many registries greet everybody, so detecting one proves nothing. undefined: unknown. */
async function isOpen(
  place: SourceAddress,
  inventory: Inventory,
  { url, upstream }: OtherRepository,
): Promise<boolean | undefined> {
  if (upstream !== undefined) return undefined
  const anonymous = { ...otherRegistry(place, url, async () => ({ isAnonymous: true })), requests: 1 }
  try {
    for await (const { refusal } of inventory.files(anonymous)) return refusal === undefined || undefined
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    if (error.kind === 'forbidden') return false
  }
  return undefined
}

function describe(
  name: string,
  { url, upstream, refusal, losses = [] }: OtherRepository,
  format: Format,
  isReadable: boolean | undefined,
): SourceRepository {
  const type = upstream === undefined ? 'local' : 'remote'
  const { note, ...names } = oldAddress(url, format)
  // An open server may rely on its network for protection, so only the administrator makes its repository public.
  const settings = { upstream, ...names, public: isReadable ? undefined : isReadable }
  return { name, type, format: format.name, settings, refusal, losses: sentences(isReadable && OPEN, note, ...losses) }
}

/** The last meaningful segment of the address, or else a name that is derived from the format. */
function nameOf({ url }: OtherRepository, format: Format): string {
  return (
    url.pathname.split('/').findLast((segment) => !/^(?:|api|\+?simple|index|v\d)$/.test(segment)) ??
    `${format.name}-local`
  )
}
