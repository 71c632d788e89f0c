/**
 * Channels for conda, mamba and pixi. A repository is one channel, and a version has a file for each build and platform ("subdir"). Every
 * machine renders the indexes itself, from the outline of the repository, so they follow each publish at once and obey all rules and rights.
 */

import { sendWhole } from '../protocol/format/bare-file.js'
import type { Format } from '../protocol/format/format.js'
import { type RouteOptions, read, write } from '../protocol/format/route.js'
import { pinnedVersion } from '../protocol/registry/rules/requirement.js'
import { packageClients } from './conda/clients.js'
import { readDocument } from './conda/documents.js'
import { facts, licenceOf, places } from './conda/facts.js'
import { lock } from './conda/lock.js'
import { buildOf, channelPath, ownPath, parseFileName, SUBDIR } from './conda/name.js'
import { repackaging } from './conda/python.js'
import { CHANNEL_DOCUMENT, upstream } from './conda/upstream.js'
import { admitsVersion, compareVersions } from './conda/version.js'
import { mergedByFile } from './generic/version-files.js'
import { redirectIfLate } from './generic/waiting.js'
import { suitsByPath } from './text/platform.js'

const INDEX = {
  lists: true,
  params: { subdir: SUBDIR, index: /(?:current_)?repodata\.json(?:\.zst)?/, shard: /[0-9a-f]{64}\.msgpack\.zst/ },
} satisfies RouteOptions
const OF_PATH = { params: { subdir: SUBDIR }, package: ({ name }) => name } satisfies RouteOptions
const OF_FILE = { subject: ({ file = '' }) => parseFileName(file)?.name ?? file } satisfies RouteOptions

const shards = () => import('./conda/shard-index.js')
const repodata = () => import('./conda/repodata.js')
const changes = () => import('./conda/publish.js')

export const conda: Format = {
  name: 'conda',
  yieldsName: true,
  title: 'Conda',
  sign: { letters: 'cda', colour: '#27701c' },
  hashes: ['md5'],
  ownPath,
  routes: [
    read(
      '/:subdir/repodata_shards.msgpack.zst',
      (call) => redirectIfLate(call.request, async () => (await shards()).readShardIndex(call)),
      INDEX,
    ),
    read(
      '/:subdir/shards/:shard',
      (call) => redirectIfLate(call.request, async () => (await shards()).readShard(call)),
      INDEX,
    ),
    read(
      '/:subdir/:index',
      (call) => redirectIfLate(call.request, async () => (await repodata()).readRepodata(call)),
      INDEX,
    ),
    read('/:document*', readDocument, { whole: true, params: { document: CHANNEL_DOCUMENT } }),
    write('PUT', '/:name/:subdir/:file', async (call) => (await changes()).publish(call), OF_PATH),
    write('PUT', '/:file', async (call) => (await changes()).publish(call), OF_FILE),
    write('PATCH', '/:name/:subdir/:file', async (call) => (await import('./conda/correction.js')).correct(call), {
      ...OF_PATH,
      action: 'admin',
    }),
    write('DELETE', '/:name/:subdir/:file', async (call) => (await changes()).remove(call), {
      ...OF_PATH,
      action: 'delete',
    }),
  ],
  grammar: {
    name: (text) => text.toLowerCase(),
    compare: compareVersions,
    admits: admitsVersion,
    pinned: (requirement) => pinnedVersion(requirement),
    licence: licenceOf,
    buildOf,
    repackaging,
  },
  facts,
  nextRequests: async () => (await import('./conda/next.js')).readNextRequests,
  suits: suitsByPath(/\/([a-z]{1,16}-\w{1,16})\/[^/]{1,255}$/),
  places,
  merging: mergedByFile(),
  upstream,
  lock,
  bareFiles: {
    endings: ['.conda', '.tar.bz2'],
    async *requests(file) {
      yield sendWhole('PUT', `/${encodeURIComponent(file.name)}`, file)
    },
  },
  layout: { place: channelPath },
  imports: async () => (await import('./conda/imported.js')).imports,
  inventory: async () => (await import('./conda/imported.js')).inventory,
  packageClients,
}
