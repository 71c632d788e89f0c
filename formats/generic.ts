/**
 * Plain files of any type under any path: upload (also in several requests), download, removal, directory listings, and digests.
 * A remote repository mirrors a download site (generic/site/).
 */

import type { Format } from '../protocol/format/format.js'
import { read, write } from '../protocol/format/route.js'
import { fileOfQuery } from '../protocol/format/site-question.js'
import { bareFiles } from './generic/bare-file.js'
import { packageClients } from './generic/clients.js'
import { get } from './generic/get.js'
import { installed } from './generic/installed.js'
import { nexus } from './generic/nexus.js'
import { checkPath } from './generic/path.js'
import { put } from './generic/put.js'
import { remove } from './generic/remove.js'
import { PRESETS } from './generic/site/presets.js'
import { settings } from './generic/site/settings.js'
import { siteFor } from './generic/site/site.js'
import { lock } from './generic/toolchains/lock.js'
import { readUpload } from './generic/upload.js'
import { filesBeside } from './text/beside.js'

export const generic: Format = {
  name: 'generic',
  alias: 'raw',
  title: 'Generic',
  synonyms: ['files'],
  sign: { letters: './', colour: '#5c6268' },
  isPlain: true,
  installed,
  nexus,
  hashes: [],
  routes: [
    write('GET', '/-/uploads/:path*', readUpload, { subject: ({ path = '' }) => path }),
    read('/:path*', get),
    write('PUT', '/:path*', put, { takesChecksum: true }),
    // Some upload tools can only send POST.
    write('POST', '/:path*', put, { takesChecksum: true }),
    write('DELETE', '/:path*', remove, { action: 'delete' }),
  ],
  settings,
  upstream: { whereToFind: 'The address of a folder on a web server', site: siteFor, presets: Object.keys(PRESETS) },
  lock,
  grammar: { mentioned: (path) => [...filesBeside(path), ...fileOfQuery(path)] },
  promotion: { checkPath },
  bareFiles,
  imports: async () => (await import('./generic/imported.js')).imports,
  packageClients,
}
