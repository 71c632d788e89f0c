/**
 * Container images and other artifacts: the OCI distribution specification 1.1, and Docker's API from before it. A package is an image
 * name, a version is the digest of a manifest, and tags are tags. Clients only use paths below /v2/, so the key of the repository is the
 * first part of the image name: host/{key}/{name}:{tag}.
 */

import type { Format } from '../protocol/format/format.js'
import { rootRoute } from '../protocol/format/root-route.js'
import { type RouteOptions, read, write } from '../protocol/format/route.js'
import { bareFiles } from './oci/bare-file.js'
import { getBlob, removeBlob } from './oci/blob.js'
import { catalogOfAll, catalogOfOne } from './oci/catalog.js'
import { TOKEN_PATH } from './oci/challenge.js'
import { packageClients } from './oci/clients.js'
import { layout } from './oci/export-layout.js'
import { facts, isChart } from './oci/facts.js'
import { errorReply } from './oci/failure.js'
import { getManifest } from './oci/get-manifest.js'
import { lock } from './oci/lock.js'
import { isBlobs } from './oci/name.js'
import { ping, pingRepository } from './oci/ping.js'
import { promotion } from './oci/promotion.js'
import { putManifest } from './oci/put-manifest.js'
import { listReferrers } from './oci/referrers.js'
import { removedWith, removeManifest } from './oci/remove-manifest.js'
import { restoredWith } from './oci/restored.js'
import { parts, retainable } from './oci/retainable.js'
import { ownPath, SHORT_NAMES } from './oci/short-names.js'
import { listTags } from './oci/tags.js'
import { getToken, postToken } from './oci/token.js'
import { SETTINGS, upkeep } from './oci/upkeep.js'
import { addToUpload, cancelUpload, endUpload, readUpload } from './oci/upload.js'
import { beginUpload } from './oci/uploads.js'
import { upstream } from './oci/upstream.js'

/** Access is checked for the name of the image. */
const OF_IMAGE = { subject: ({ name = '' }: Record<string, string>) => name } satisfies RouteOptions
const FOR_SIGNERS = { ...OF_IMAGE, isForSigners: true } as const
const DELETES = { ...OF_IMAGE, action: 'delete' } as const

export const oci: Format = {
  name: 'oci',
  title: 'OCI',
  synonyms: ['container', 'images'],
  sign: { letters: 'OCI', colour: '#1558c0' },
  hashes: [],
  alias: 'docker',
  ownPath,
  root: 'v2',
  // containerd names the registry of the image when it asks a mirror.
  mirroredRegistry: ({ query }) =>
    new URLSearchParams(query)
      .get('ns')
      ?.toLowerCase()
      .replace(/:(?:80|443)$/, '') || undefined,
  rootRoutes: [
    rootRoute('GET', '/v2/', ping),
    rootRoute('GET', '/v2', ping),
    { ...rootRoute('GET', '/v2/_catalog', catalogOfAll), spansRepositories: true },
    rootRoute('GET', TOKEN_PATH, getToken),
    rootRoute('POST', TOKEN_PATH, postToken),
    // Scripts for Harbor ask here without waiting for a challenge.
    rootRoute('GET', '/service/token', getToken),
    rootRoute('POST', '/service/token', postToken),
  ],
  routes: [
    read('/v2/', pingRepository),
    read('/v2', pingRepository),
    read('/v2/_catalog', catalogOfOne, { lists: true }),
    write('POST', '/v2/:name*/blobs/uploads/', beginUpload, OF_IMAGE),
    write('POST', '/v2/:name*/blobs/uploads', beginUpload, OF_IMAGE),
    write('GET', '/v2/:name*/blobs/uploads/:id', readUpload, OF_IMAGE),
    write('PATCH', '/v2/:name*/blobs/uploads/:id', addToUpload, OF_IMAGE),
    write('PUT', '/v2/:name*/blobs/uploads/:id', endUpload, OF_IMAGE),
    write('DELETE', '/v2/:name*/blobs/uploads/:id', cancelUpload, OF_IMAGE),
    read('/v2/:name*/blobs/:digest', getBlob, OF_IMAGE),
    write('DELETE', '/v2/:name*/blobs/:digest', removeBlob, DELETES),
    read('/v2/:name*/manifests/:reference', getManifest, FOR_SIGNERS),
    write('PUT', '/v2/:name*/manifests/:reference', putManifest, OF_IMAGE),
    write('DELETE', '/v2/:name*/manifests/:reference', removeManifest, DELETES),
    read('/v2/:name*/tags/list', listTags, OF_IMAGE),
    read('/v2/:name*/referrers/:digest', listReferrers, FOR_SIGNERS),
  ],
  error: errorReply,
  quotaStatus: 413,
  warnCode: 299,
  upstream,
  removedWith,
  restoredWith,
  retainable,
  parts,
  promotion,
  facts,
  deploysImages: isChart,
  images: async () => (await import('./oci/sboms.js')).images,
  // The type has no namespaces.
  purl: { name: (image) => image.slice(image.lastIndexOf('/') + 1) },
  isVersion: ({ package: name }) => !isBlobs(name),
  settings: { ...SETTINGS, ...SHORT_NAMES },
  upkeep,
  lock,
  bareFiles,
  imports: async () => (await import('./oci/imported.js')).imports,
  signatures: async () => (await import('./oci/signatures.js')).signatures,
  packageClients,
  inventory: async () => (await import('./oci/inventory.js')).inventory,
  layout,
}
