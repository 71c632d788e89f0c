/**
 * Publishes a zip file of a module. A module zip names the module and its version in each path. In an archive that a Git host makes of a
 * tag, go.mod names the module, and the publisher has to enter the version.
 */

import type { BareFile, BareFileSupport, ClientRequest } from '../../protocol/format/bare-file.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readDirectory, type ZipEntry } from '../archive/zip.js'
import { readEntry } from '../archive/zip-content.js'
import { copyEntries } from '../archive/zip-copy.js'
import { inZipTurn } from '../archive/zip-turns.js'
import { pathOf } from './address.js'
import { GO_MOD_BYTES, readGoMod } from './go-mod.reader.js'
import { DIRECTORY_LIMITS } from './sum.js'

export const bareFiles: BareFileSupport = {
  endings: ['.zip'],
  fields: [
    { name: 'version', label: 'Version', hint: 'Such as v1.2.3. Not needed for a module zip, whose paths name it' },
  ],
  async *requests(file) {
    const { bytes, signal } = file
    yield await inZipTurn(bytes, { client: 'uploaded files', signal }, async () => {
      const entries = await readDirectory(bytes, { ...DIRECTORY_LIMITS, irregular: true }, signal)
      const [, module, version] = /^([^@]+)@([^/]+)\//.exec(entries[0]?.name ?? '') ?? []
      return module !== undefined && version !== undefined
        ? publishZip(module, version, bytes.read(undefined, signal))
        : publishArchive(file, entries)
    })
  },
}

async function publishArchive(file: BareFile, entries: readonly ZipEntry[]): Promise<ClientRequest> {
  const { bytes, signal } = file
  const top = topFolder(entries)
  const goMod = entries.find(({ name, isIrregular }) => name === `${top}go.mod` && !isIrregular)
  const version = file.field('version')
  if (!goMod)
    throw invalid('The archive is no module: its paths begin with no MODULE@VERSION/, and there is no go.mod in it')
  if (version === undefined) throw invalid('The archive does not name its version: enter it, such as v1.2.3')
  const { module } = await readGoMod(await readEntry(bytes, goMod, GO_MOD_BYTES, signal), undefined, {
    client: 'Go modules',
    signal,
  })
  const files = entries
    .filter(({ isFolder, isIrregular }) => !isFolder && !isIrregular)
    .map((entry) => ({ name: `${module}@${version}/${entry.name.slice(top.length)}`, entry }))
  return publishZip(module, version, copyEntries(bytes, files, signal))
}

function publishZip(module: string, version: string, body: AsyncIterable<Uint8Array>): ClientRequest {
  return {
    method: 'PUT',
    path: `/${pathOf(module, version, 'zip').split('/').map(encodeURIComponent).join('/')}`,
    body,
    publishes: { package: module, version },
  }
}

/** The folder that holds all entries, with a slash at its end. '' if there is none. */
function topFolder(entries: readonly ZipEntry[]): string {
  const [first = ''] = entries[0]?.name.split('/', 1) ?? []
  return entries.every(({ name }) => name.startsWith(`${first}/`)) ? `${first}/` : ''
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_module' })
}
