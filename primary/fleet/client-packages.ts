/** The small client that this primary offers: the one in its program, pinned to the newest key of the log and signed with it. */
import { signed } from '../../protocol/contract/trust/signed.js'
import { type ClientOffer, OFFER_CONTEXT } from '../../protocol/contract/wire/client-offer.js'
import type { ClientPackages } from '../../protocol/rest/api/client-package.js'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { builtClient, ClientShelf, withPin } from '../../protocol/stores/client-shelf.js'
import type { SigningKeys } from '../database/log/signing.js'

export interface ClientPackageParts {
  root: string
  data: string
  signing: SigningKeys
  /** Called if the package cannot be kept for the time after the next upgrade. */
  onUnkept: (error: unknown) => void
}

export async function openClientPackages({
  root,
  data,
  signing,
  onUnkept,
}: ClientPackageParts): Promise<ClientPackages> {
  const built = await builtClient(root)
  const shelf = new ClientShelf(data)
  let made: { offer: ClientOffer; bytes: Buffer } | undefined
  const current = () => {
    const { fleet, newest, successions } = signing.publicKeys
    const key = Buffer.from(newest).toString('base64url')
    if (!built || made?.offer.key === key) return made
    const { version, build } = built
    const bytes = withPin(built.bytes, { fleet, key, build })
    const release = { version, build, fleet, key, sha256: sha256(bytes), size: bytes.length }
    const proof = {
      signed: signed(OFFER_CONTEXT, release, signing.newest),
      successions: successions.map(({ note }) => note),
    }
    made = { offer: { ...release, ...proof }, bytes }
    return made
  }
  let kept: { digest: string; done: Promise<void> } | undefined
  return {
    known: () => current()?.offer,
    // An install line can exist only for a package whose offer somebody has asked for.
    offer: async () => {
      const now = current()
      if (now && kept?.digest !== now.offer.sha256)
        kept = { digest: now.offer.sha256, done: shelf.add(now.bytes).catch(onUnkept) }
      await kept?.done
      return now?.offer
    },
    bytes: async (digest) => (current()?.offer.sha256 === digest ? made?.bytes : shelf.read(digest)),
  }
}
