/**
 * Charts for Kubernetes. A repository has two views of the same charts: the classic one (index.yaml, archives, ChartMuseum's API for
 * uploads) and that of an OCI registry. Charts are stored as the format OCI stores images: a package is a chart, a version is the digest of
 * its manifest, and the tag is the version that people know.
 */

import type { Format } from '../protocol/format/format.js'
import { type RouteOptions, read, write } from '../protocol/format/route.js'
import { json } from '../protocol/http/reply.js'
import { describeChart, listCharts, listVersions } from './helm/api.js'
import { bareFiles } from './helm/bare-file.js'
import { packageClients } from './helm/clients.js'
import { chartIn } from './helm/entry.js'
import { facts, hasChart } from './helm/facts.js'
import { indexSets } from './helm/index-set.js'
import { lock } from './helm/lock.js'
import { ownPath, splitName } from './helm/name.js'
import { beginChartUpload, putManifest } from './helm/put-manifest.js'
import { readFile, readIndex } from './helm/read.js'
import { getChartBlob, getChartManifest, listChartTags } from './helm/read-artifact.js'
import { removeChart, removeReference, restoredWithChart } from './helm/remove.js'
import { postChart, postProvenance, putFile } from './helm/upload.js'
import { upstream } from './helm/upstream.js'
import { compareVersions } from './helm/version.js'
import { layout } from './oci/export-layout.js'
import { errorReply } from './oci/failure.js'
import { isBlobs } from './oci/name.js'
import { promotion } from './oci/promotion.js'
import { removedWith } from './oci/remove-manifest.js'
import { parts, retainable } from './oci/retainable.js'
import { SETTINGS, upkeep } from './oci/upkeep.js'
import { oci } from './oci.js'
import { admitsSemver } from './text/semver.js'

const OF_CHART = { subject: ({ name = '' }: Record<string, string>) => name } satisfies RouteOptions
const OF_FILE = {
  params: { file: /[^/]+\.tgz(?:\.prov)?/ },
  subject: ({ file = '' }: Record<string, string>) => splitName(file.replace(/\.tgz(?:\.prov)?$/, ''))?.name ?? file,
} satisfies RouteOptions
/** The name of the chart is in the request's body, so the handler checks access itself. */
const CHECKS_ACCESS = { checksAccess: true } satisfies RouteOptions

const OWN = [
  read('/v2/:name*/blobs/:digest', getChartBlob, OF_CHART),
  read('/v2/:name*/manifests/:reference', getChartManifest, { ...OF_CHART, isForSigners: true }),
  read('/v2/:name*/tags/list', listChartTags, OF_CHART),
  write('POST', '/v2/:name*/blobs/uploads/', beginChartUpload, OF_CHART),
  write('POST', '/v2/:name*/blobs/uploads', beginChartUpload, OF_CHART),
  write('PUT', '/v2/:name*/manifests/:reference', putManifest, OF_CHART),
  write('DELETE', '/v2/:name*/manifests/:reference', removeReference, { ...OF_CHART, action: 'delete' }),
]

export const helm: Format = {
  name: 'helm',
  title: 'Helm',
  sign: { letters: 'k8s', colour: '#0f1689' },
  hashes: oci.hashes,
  sharesRootOf: oci.name,
  ownPath,
  routes: [
    ...OWN,
    ...oci.routes.filter(({ method, pattern }) => !OWN.some((own) => own.method === method && own.pattern === pattern)),

    // The index lists all charts, so it is for readers of the whole repository.
    read('/index.yaml', readIndex, { whole: true }),
    read('/charts/:file', readFile, OF_FILE),
    read('/:file', readFile, OF_FILE),
    write('PUT', '/charts/:file', putFile, OF_FILE),
    write('PUT', '/:file', putFile, OF_FILE),
    write('PUT', '/:name/:file', putFile, { ...OF_FILE, ...OF_CHART }),

    read('/api/charts', listCharts, { lists: true }),
    write('POST', '/api/charts', postChart, CHECKS_ACCESS),
    write('POST', '/api/prov', postProvenance, CHECKS_ACCESS),
    read('/api/charts/:name', listVersions, OF_CHART),
    read('/api/charts/:name/:version', describeChart, OF_CHART),
    write('DELETE', '/api/charts/:name/:version', removeChart, { ...OF_CHART, action: 'delete' }),
  ],

  /** Clients of ChartMuseum print the field `error`. */
  error: (error, status, request) =>
    request.path.includes('/v2/') ? errorReply(error, status, request) : json({ error: error.message }, status),
  warnCode: 299,

  contentType: (path) => {
    if (path.endsWith('.tgz')) return 'application/gzip'
    return path.endsWith('.yaml') ? 'application/yaml' : 'application/octet-stream'
  },
  removedWith,
  restoredWith: restoredWithChart,
  retainable,
  parts,
  areCopies: (one, other) => one.digest === other.digest,
  promotion,
  facts,
  deploysImages: hasChart,
  isVersion: ({ package: name }) => !isBlobs(name),
  upkeep,
  settings: SETTINGS,

  upstream,
  indexSets,
  lock,
  grammar: {
    compare: compareVersions,
    admits: admitsSemver,
    version: (meta) => chartIn(meta)?.version,
    licence: (meta) => chartIn(meta)?.annotations?.['artifacthub.io/license'],
  },

  bareFiles,
  imports: async () => (await import('./helm/imported.js')).imports,
  signatures: async () => (await import('./helm/signatures.js')).signatures,
  packageClients,
  layout: { place: layout.place },
  inventory: async () => (await import('./helm/inventory.js')).inventory,
}
