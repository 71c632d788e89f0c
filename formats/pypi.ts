/**
 * Python package indexes: uploads in the format of twine and similar tools, the simple index for installers, and the JSON API. A
 * distribution is stored at /{project}/{version}/{file}, next to its {file}.metadata and, if it was attested, its {file}.provenance.
 */

import type { Format } from '../protocol/format/format.js'
import { rootRoute } from '../protocol/format/root-route.js'
import { ask, read, write } from '../protocol/format/route.js'
import { contentTypeOf } from '../protocol/http/mime.js'
import { mergedByFile } from './generic/version-files.js'
import { readProvenance } from './pypi/attestations.js'
import { provenance } from './pypi/attested.js'
import { bareFiles } from './pypi/bare-file.js'
import { packageClients } from './pypi/clients.js'
import { places } from './pypi/entry.js'
import { facts } from './pypi/facts.js'
import { installed } from './pypi/installed.js'
import { readProjectJson, readVersionJson } from './pypi/json-api.js'
import { lock } from './pypi/lock.js'
import { normalName } from './pypi/name.js'
import { queryOsv, queryOsvBatch, readOsvDocument } from './pypi/osv.js'
import { ownPath } from './pypi/other-paths.js'
import { removeFile, removeVersion } from './pypi/remove.js'
import { moveToRoot, readRoot, readTop } from './pypi/root.js'
import { moveToProject, readProject } from './pypi/simple.js'
import { mintToken, readAudience } from './pypi/trusted.js'
import { upload } from './pypi/upload.js'
import { upstream } from './pypi/upstream.js'
import { compareTexts } from './pypi/version.js'
import { unyank, yank } from './pypi/yank.js'
import { storedLicence } from './text/facts.js'
import { suitsByPath } from './text/platform.js'

/** Access is always checked for the project, wherever its name is in the path, because its files are below that name. */
const OF_PROJECT = { subject: ({ name = '' }: Record<string, string>) => normalName(name) }
const DELETES = { ...OF_PROJECT, action: 'delete' } as const
const CHECKS_ACCESS = { checksAccess: true }
const DISTRIBUTION = { file: /[^/]+\.(?:whl|tar\.gz|zip)/ }

export const pypi: Format = {
  name: 'pypi',
  title: 'PyPI',
  synonyms: ['python', 'pip'],
  sign: { letters: 'Py', colour: '#2f6593' },
  hashes: ['md5'],
  rootRoutes: [rootRoute('GET', '/_/oidc/audience', readAudience), rootRoute('POST', '/_/oidc/mint-token', mintToken)],
  ownPath,
  routes: [
    read('/', readTop),
    write('POST', '/', upload, CHECKS_ACCESS),
    write('POST', '/legacy/', upload, CHECKS_ACCESS),
    write('POST', '/legacy', upload, CHECKS_ACCESS),

    read('/simple', moveToRoot),
    read('/simple/', readRoot, { lists: true }),
    read('/simple/:name', moveToProject, OF_PROJECT),
    read('/simple/:name/', readProject, OF_PROJECT),

    // These come before the other routes because a project may be named "pypi".
    write('DELETE', '/:name/:version/:file', removeFile, { ...DELETES, params: DISTRIBUTION }),
    read('/pypi/:name/json', readProjectJson, OF_PROJECT),
    read('/pypi/:name/:version/json', readVersionJson, OF_PROJECT),
    write('PUT', '/pypi/:name/:version/yank', yank, OF_PROJECT),
    write('DELETE', '/pypi/:name/:version/yank', unyank, OF_PROJECT),
    write('DELETE', '/pypi/:name/:version', removeVersion, DELETES),

    ask('/v1/query', queryOsv),
    ask('/v1/querybatch', queryOsvBatch),
    read('/v1/vulns/:id', readOsvDocument),

    read('/integrity/:name/:version/:file/provenance', readProvenance, OF_PROJECT),
  ],

  contentType: (path) =>
    path.endsWith('.metadata')
      ? 'text/plain; charset=utf-8'
      : path.endsWith('.provenance')
        ? 'application/vnd.pypi.integrity.v1+json'
        : contentTypeOf(path),

  grammar: {
    licence: storedLicence,
    name: normalName,
    compare: compareTexts,
    isElsewhere: (requirement) => requirement.startsWith('@'),
    roleOf: (path) => (/\.(?:metadata|provenance)$/.test(path) ? 'description' : undefined),
  },
  facts,
  suits: suitsByPath(/-([\w.]{1,200})\.whl(?:\.metadata)?$/),
  dependencies: async () => (await import('./pypi/needs.js')).readDependencies,
  nextRequests: async () => (await import('./pypi/next.js')).readNextRequests,
  places,
  merging: mergedByFile('files'),
  purl: { name: normalName },
  installed,
  advisories: { ecosystems: ['PyPI'], archives: ['PyPI'] },
  provenance,
  lock,
  upstream,

  bareFiles,
  imports: async () => (await import('./pypi/imported.js')).imports,
  signatures: async () => (await import('./pypi/signatures.js')).signatures,
  packageClients,
  inventory: async () => (await import('./pypi/inventory.js')).inventory,
}
