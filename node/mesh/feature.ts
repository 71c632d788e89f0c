import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { Keyring } from '../../protocol/contract/trust/certificate.js'
import { errorFields, type Logger } from '../../protocol/process/observe/log.js'
import type { Tracing } from '../../protocol/process/observe/tracing.js'
import type { NodeSettings } from '../../protocol/process/settings.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import type { Cache } from '../../protocol/stores/cache/cache.js'
import { Scrubber } from '../../protocol/stores/scrub.js'
import { NodeBlobs } from '../cache/blobs.js'
import { LinkBytes } from '../link/bytes.js'
import type { PrimaryLink } from '../link/link.js'
import type { OwnIdentity } from '../membership/own-identity.js'
import type { NodePatches } from '../patches/open.js'
import { openPatches } from '../patches/open.js'
import type { Replica } from '../replica/replica.js'
import { BandwidthLimits } from './bandwidth-limits.js'
import { Mesh } from './mesh.js'
import type { EntitlementCheck } from './serving/blob-server.js'

export interface NodeTransfersParts {
  own: OwnIdentity
  link: PrimaryLink
  keyring: Keyring
  replica: Replica
  cache: Cache
  entitled: EntitlementCheck
  holds: (record: RepositoryRecord) => boolean
  covers: (repositories: readonly string[], scope: string) => boolean
  tracing: Tracing | undefined
  log: Logger
  life: Lifetime
}

export interface NodeTransfers {
  limits: BandwidthLimits
  /** It is not started yet. */
  mesh: Mesh
  /** The sources of blobs that come from the primary, for clients and for guesses. */
  primary: LinkBytes
  guessedPrimary: LinkBytes
  patches: NodePatches
  blobs: NodeBlobs
  scrubber: Scrubber
}

export function openTransfers(settings: NodeSettings, parts: NodeTransfersParts): NodeTransfers {
  const { own, link, keyring, replica, cache, entitled, holds, covers, tracing, log, life } = parts
  const { state } = replica
  const { uploadRate: upload, downloadRate: download, linkRate } = settings
  const limits = new BandwidthLimits({ upload, download, link: linkRate }, Date.now)
  const mesh = new Mesh({
    seed: Buffer.from(own.current.seed, 'base64url'),
    keyring,
    certificate: () => own.current.certificate,
    logTime: () => replica.logTime,
    revoked: (certificate) => state.access('node', certificate.sub)?.revoked === true,
    listen: [`/ip4/${settings.meshHost}/tcp/${settings.meshPort}`],
    bulk: { host: settings.meshHost, port: settings.bulkPort },
    mdns: settings.mdns,
    site: settings.site,
    region: settings.region,
    hub: settings.hub,
    limits,
    onFault: (sentence, error) => log.warn(errorFields(error), sentence),
    onOffence: (peer, certificate, offence, refused) =>
      log.warn({ peer, name: certificate?.name, offence, refused }, 'a peer violated the protocol'),
  })
  const primary = new LinkBytes(link)
  const guessedPrimary = new LinkBytes(link, true)
  const patches = openPatches(settings, {
    link,
    mesh,
    limits,
    entitled,
    replica,
    isCached: (digest) => cache.has(digest),
    open: (blob, scope) => blobs.open(blob, scope),
    log,
    life,
  })
  const blobs: NodeBlobs = new NodeBlobs({
    cache,
    mesh: tracing?.mesh(mesh) ?? mesh,
    primary,
    guessedPrimary,
    limits,
    entitled,
    rebuilder: settings.patches ? patches.patching : undefined,
    covers: (certificate, scope) => covers(certificate.repositories, scope),
  })
  life.onClose(() => blobs.close())
  state.snapshots.readFrom(blobs, holds)
  const scrubber = new Scrubber({
    store: cache.disk,
    metadata: state,
    holders: (digest) => replica.holders(digest),
    bytesPerSecond: settings.scrubRate,
    onDone: (done) => log.info({ ...done }, 'the cache was verified'),
    onError: (error) => log.warn(errorFields(error), 'the cache could not be verified to its end'),
  })
  if (settings.scrubRate > 0) scrubber.start()
  life.onClose(() => scrubber.close())
  return { limits, mesh, primary, guessedPrimary, patches, blobs, scrubber }
}
