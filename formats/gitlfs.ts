/**
 * Git LFS: the large files of Git repositories, and locks on their paths. The repository itself is an LFS server, and so is each folder in
 * it, with objects, locks and rights of its own. Objects are plain files, so they are listed, sent and removed as those are.
 */

import type { Format } from '../protocol/format/format.js'
import { ask, read, write } from '../protocol/format/route.js'
import { get } from './generic/get.js'
import { remove } from './generic/remove.js'
import { bareFiles } from './gitlfs/bare-file.js'
import { answerBatch, isUpload } from './gitlfs/batch.js'
import { packageClients } from './gitlfs/clients.js'
import { fileLists } from './gitlfs/file-list.js'
import { createLock, listLocks, unlock, verifyLocks } from './gitlfs/locks.js'
import { getUnsized, putObject } from './gitlfs/objects.js'
import { LOCKS, OBJECTS, ownPath, UNSIZED, whyNoName, withoutSize } from './gitlfs/paths.js'
import { upstream } from './gitlfs/upstream.js'
import { lfsReply } from './text/lfs-batch.js'

const ofLocks = { params: { locks: LOCKS }, subject: ({ locks = '' }) => locks }

export const gitlfs: Format = {
  name: 'gitlfs',
  yieldsName: true,
  alias: 'lfs',
  title: 'Git LFS',
  sign: { letters: 'LFS', colour: '#b23a1e' },
  isPlain: true,
  isPermanent: true,
  nexus: { usesOwnName: true },
  hashes: [],
  routes: [
    ask('/:objects/batch', answerBatch, { params: { objects: OBJECTS }, writesIf: isUpload }),
    read('/:locks', listLocks, { ...ofLocks, preparesWrite: () => true }),
    write('POST', '/:locks', createLock, ofLocks),
    // A push must not pass because a node has not heard of a lock yet.
    write('POST', '/:locks/verify', verifyLocks, ofLocks),
    write('POST', '/:locks/:id/unlock', unlock, ofLocks),
    read('/:unsized', getUnsized, { params: { unsized: UNSIZED } }),
    read('/:path*', get),
    write('PUT', '/:path*', putObject),
    write('DELETE', '/:path*', remove, { action: 'delete' }),
  ],
  ownPath,
  error: ({ message }) => lfsReply({ message }),
  // Only locks are recorded with a version.
  isVersion: ({ version }) => version === '',
  merging: { isTransient: ({ version }) => version !== '' },
  grammar: { whyNoName },
  layout: { place: withoutSize },
  upstream,
  lock: fileLists,
  bareFiles,
  imports: async () => (await import('./gitlfs/imported.js')).imports,
  packageClients,
}
