/**
 * Models and data sets, by the protocol of the Hugging Face Hub. A package is a model, a version is a commit, and branches and Git tags are
 * tags. "Model" stands for data sets, spaces and kernels, too. Every reply is made from records, so nothing of an upstream's replies, such as a
 * redirect or a hint at Xet, can lead a client past Cairn.
 */

import type { Format } from '../protocol/format/format.js'
import { rootRoute } from '../protocol/format/root-route.js'
import { ask, type RouteOptions, read, write } from '../protocol/format/route.js'
import { checkAccess, checkWriteAccess, credentials, whoAmI } from './huggingface/account.js'
import { bareFiles } from './huggingface/bare-file.js'
import { packageClients } from './huggingface/clients.js'
import { postCommit, putFile } from './huggingface/commit.js'
import { licenceOf } from './huggingface/entry.js'
import { layout } from './huggingface/export-layout.js'
import { facts } from './huggingface/facts.js'
import { errorReply, withWarning } from './huggingface/failure.js'
import { SETTINGS } from './huggingface/gated.js'
import { getInfo, listCommits, showCommit } from './huggingface/info.js'
import { listLfsFiles } from './huggingface/lfs-files.js'
import { lock } from './huggingface/lock.js'
import { createModel, putSettings, removeModel } from './huggingface/model.js'
import { MAIN, modelOf, nameIn, PARAMS, splitName, whyNoVersions } from './huggingface/name.js'
import { notesWithTags } from './huggingface/notes.js'
import { parts, promotion, removedWith, restoredWith, retainable, upkeep } from './huggingface/parts.js'
import { createBranch, createTag, listRefs, removeBranch, removeTag } from './huggingface/refs.js'
import { getStored, resolve } from './huggingface/resolve.js'
import { search } from './huggingface/search.js'
import { describePaths, listTree } from './huggingface/tree.js'
import { planUpload, postBatch, putBlob, refuseXet, validateCard } from './huggingface/upload.js'
import { upstream } from './huggingface/upstream.js'
import { getOrganization } from './huggingface/upstream-questions.js'

/** Access is checked for the name of the model. */
const OF_MODEL = { params: PARAMS, subject: nameIn } satisfies RouteOptions
/** For addresses that would otherwise hide a model with the name of their last segment. */
const WITH_OWNER = { ...OF_MODEL, params: { ...PARAMS, id: PARAMS.idWithOwner } }
const DELETES = { ...OF_MODEL, action: 'delete' } as const

export const huggingface: Format = {
  name: 'huggingface',
  title: 'Hugging Face',
  synonyms: ['hf'],
  sign: { letters: 'HF', colour: '#805c00' },
  alias: 'huggingfaceml',
  yieldsName: true,
  nexus: { usesOwnName: true },
  hashes: [],
  routes: [
    read('/api/whoami-v2', whoAmI, { lists: true }),
    read('/api/organizations/:owner/overview', getOrganization, { params: PARAMS, lists: true, asksUpstreams: true }),
    write('POST', '/api/repos/create', createModel, { checksAccess: true }),
    write('DELETE', '/api/repos/delete', removeModel, { checksAccess: true, action: 'delete' }),
    read('/api/:kind', search, { params: PARAMS, lists: true, asksUpstreams: true }),
    read('/api/:kind/:id/tree/:folder*', listTree, OF_MODEL),
    read('/api/:kind/:id/revision/:revision*', getInfo, OF_MODEL),
    read('/api/:kind/:id/commits/:revision*', listCommits, { ...OF_MODEL, asksUpstreams: true }),
    read('/api/:kind/:id/refs', listRefs, OF_MODEL),
    read('/api/:kind/:id/auth-check', checkAccess, OF_MODEL),
    write('GET', '/api/:kind/:id/auth-check/write', checkWriteAccess, OF_MODEL),
    read('/api/:kind/:id/lfs-files', listLfsFiles, WITH_OWNER),
    write('PUT', '/api/:kind/:id/settings', putSettings, OF_MODEL),
    read('/api/:kind/:id/xet-write-token/:revision*', refuseXet, OF_MODEL),
    read('/api/:kind/:id', getInfo, OF_MODEL),
    ask('/api/:kind/:id/paths-info/:revision*', describePaths, OF_MODEL),
    write('POST', '/api/:kind/:id/preupload/:revision*', planUpload, OF_MODEL),
    write('POST', '/api/:kind/:id/commit/:revision*', postCommit, OF_MODEL),
    write('POST', '/api/:kind/:id/branch/:revision*', createBranch, OF_MODEL),
    write('DELETE', '/api/:kind/:id/branch/:revision*', removeBranch, DELETES),
    write('POST', '/api/:kind/:id/tag/:revision*', createTag, OF_MODEL),
    write('DELETE', '/api/:kind/:id/tag/:revision*', removeTag, DELETES),
    write('POST', '/:name.git/info/lfs/objects/batch', postBatch, OF_MODEL),
    write('PUT', '/:name/-/blobs/:sha256', putBlob, { ...OF_MODEL, takesSignedUrl: true }),
    read('/:name/-/:stored*', getStored, OF_MODEL),
    read('/:name/resolve/:file*', resolve, OF_MODEL),
    write('PUT', '/:name/resolve/:file*', putFile, OF_MODEL),
    read('/:name/commit/:revision', showCommit, OF_MODEL),
    read('/:kind/:id/commit/:revision', showCommit, WITH_OWNER),
  ],
  logins: [{ ...rootRoute('POST', '/api/validate-yaml', validateCard), isLocal: true }],
  credentials,
  readsOddNames: true,
  error: errorReply,
  withNotice: (reply, line) => withWarning(reply, 'notice', line),
  grammar: {
    name: (text) => text.toLowerCase(),
    hasLowercasePaths: true,
    withoutKind: (name) => splitName(name).id,
    // Commits have no order, so only the branch tells which one is the newest.
    newest: { tag: MAIN, of: () => undefined },
    licence: licenceOf,
    whyNoVersions,
  },
  facts,
  isVersion: ({ package: name }) => modelOf(name) === name,
  parts,
  settings: SETTINGS,
  upkeep,
  removedWith,
  restoredWith,
  retainable,
  promotion,
  merging: { notes: notesWithTags },
  upstream,
  lock,
  bareFiles,
  imports: async () => (await import('./huggingface/imported.js')).imports,
  layout,
  packageClients,
}
