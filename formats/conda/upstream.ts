/** Reads other channels as upstreams, by the full index of each subdir. Every channel has that, and rules need the dates and licences in it. */

import type { UpstreamProtocol } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { channelPath, parsePath, SUBDIRS } from './name.js'

/** Documents about a whole channel or platform, which are passed on unchanged. */
export const CHANNEL_DOCUMENT = /notices\.json|channeldata\.json|[\w-]{1,32}\/run_exports\.json(?:\.zst)?/
/** Rules for packages do not apply to a name that ends with a slash. */
const DOCUMENTS = './'
const ONLY_DOCUMENT = new RegExp(`^(?:${CHANNEL_DOCUMENT.source})$`)

export const upstream: UpstreamProtocol = {
  whereToFind: '“conda info” prints it among the channel URLs; leave out the platform at its end',
  probe: {
    entry: {
      paths: ['', '.zst', '.bz2'].map((ending) => `noarch/repodata.json${ending}`),
      pattern: /^(?:$|\s*\{\s*(?:\}|"(?:info|packages|removed|repodata_version|signatures|v3))|\(\xb5\/\xfd|BZh)/,
      isRequired: () => true,
    },
  },
  listing: {
    ask: () => undefined,
    parse: () => {
      throw new RegistryError('upstream', 'Conda channels have no list of the versions of one package')
    },
    sections: {
      common: 'noarch/',
      all: SUBDIRS.map((subdir) => `${subdir}/`),
      sectionOf: (path) => parsePath(path)?.subdir.concat('/'),
      documents: (section) =>
        SUBDIRS.includes(section.slice(0, -1))
          ? ['.zst', '', '.bz2'].map((ending) => `${section}repodata.json${ending}`)
          : [],
      reader: async () => (await import('./index-reader.js')).indexReader,
    },
    // `timestamp` is the time of the build.
    hasDeclaredDates: true,
    packageOf: (path) => (ONLY_DOCUMENT.test(path) ? DOCUMENTS : parsePath(path)?.name),
    withoutListing: (path) => {
      if (ONLY_DOCUMENT.test(path)) return { version: '', url: path }
      const parsed = parsePath(path)
      return parsed && { version: parsed.version, url: channelPath(path) }
    },
  },
  mutable: (path) => ONLY_DOCUMENT.test(path),
  // Blocks by licence must also hold for builds that the index no longer lists.
  async factsIn({ path, open, signal }) {
    const { readPackage } = await import('./package.js')
    const { license } = (await readPackage(path, await open(), signal)).index
    return license === undefined ? {} : { licence: license }
  },
}
