/**
 * Ansible Galaxy: collections, in version 3 of Galaxy's API. Roles use version 1 and are downloaded from a forge, so they are left out. The
 * API lies below api/, where ansible-galaxy looks for it by itself. Archives are served as plain files; ansible/names.ts says where they are.
 */

import type { Format } from '../protocol/format/format.js'
import { read, write } from '../protocol/format/route.js'
import { json } from '../protocol/http/reply.js'
import { bareFiles } from './ansible/bare-file.js'
import { packageClients } from './ansible/clients.js'
import { readCollection, readRoot, readVersion, readVersions } from './ansible/documents.js'
import { facts, licenceOf } from './ansible/facts.js'
import { readImportTask, TASK_ID, withNotice } from './ansible/import-task.js'
import { installed } from './ansible/installed.js'
import { lock } from './ansible/lock.js'
import { archivePath, NAME_PART, VERSION_CHARACTERS } from './ansible/names.js'
import { publish } from './ansible/publish.js'
import { remove } from './ansible/remove.js'
import { admits, pinned } from './ansible/requirement.js'
import { upstream } from './ansible/upstream.js'
import { compareSemver } from './text/semver.js'

const params = { namespace: NAME_PART, name: NAME_PART, version: VERSION_CHARACTERS }
const collectionIn = ({ namespace, name }: Record<string, string>): string => `${namespace}.${name}`
const ABOUT_COLLECTION = { params, subject: collectionIn }
/** These replies tell nothing about packages, and a publish needs them even if its token may not read. */
const FOR_ANY_CLIENT = { checksAccess: true }

export const ansible: Format = {
  name: 'ansible',
  yieldsName: true,
  title: 'Ansible',
  sign: { letters: 'Ans', colour: '#1f2933' },
  hashes: [],
  routes: [
    read('/api/', readRoot, FOR_ANY_CLIENT),
    // The client asks for this spelling when its address is that of the repository.
    read('/api', readRoot, FOR_ANY_CLIENT),
    read('/api/v3/imports/collections/:task/', readImportTask, { ...FOR_ANY_CLIENT, params: { task: TASK_ID } }),
    read('/api/v3/collections/:namespace/:name/', readCollection, ABOUT_COLLECTION),
    read('/api/v3/collections/:namespace/:name/versions/', readVersions, ABOUT_COLLECTION),
    read('/api/v3/collections/:namespace/:name/versions/:version/', readVersion, ABOUT_COLLECTION),

    // Only the archive names the collection, so the handler checks access itself.
    write('POST', '/api/v3/artifacts/collections/', publish, { checksAccess: true }),
    write('DELETE', '/api/v3/collections/:namespace/:name/versions/:version/', remove, {
      params,
      action: 'delete',
      subject: (given) => archivePath(collectionIn(given), given.version ?? ''),
      package: collectionIn,
    }),
  ],
  /** ansible-galaxy sends its token with the scheme `Token`. */
  credentials: ({ headers }) => {
    const token = /^Token +(\S+)$/i.exec(headers.get('authorization') ?? '')?.[1]
    return token === undefined ? undefined : `Bearer ${token}`
  },
  /** ansible-galaxy prints `detail` for addresses that contain `v3`, and `default` for all others, such as the root of the API. */
  error: ({ message, code }, status) =>
    json({ errors: [{ status: String(status), code, detail: message }], default: message }, status),
  withNotice,

  grammar: {
    // Capital letters make another collection, but no upstream may pass one off as a private one.
    enclosing: (name) => (name === name.toLowerCase() ? [] : [name.toLowerCase()]),
    compare: compareSemver,
    admits,
    pinned,
    licence: licenceOf,
    roleOf: (path) => (path.endsWith('.json') ? 'description' : undefined),
  },
  facts,
  installed,
  upstream,
  lock,
  bareFiles,
  imports: async () => (await import('./ansible/imported.js')).imports,
  packageClients,
}
