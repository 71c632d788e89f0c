/** Imports tarballs with their entries, tags, deprecations and provenance. Packuments are made here. */

import semver from 'semver'
import type { ClientRequest } from '../../protocol/format/bare-file.js'
import { type ImportedFile, type ImportSupport, sendText } from '../../protocol/format/imported-file.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { urlPath } from '../text/inventory.js'
import { isObject, type JsonObject } from '../text/json.js'
import { identify, inspect, publishTarball } from './bare-file.js'
import { readEntry } from './entry.js'
import { index } from './imported-index.js'
import { promisedBy } from './integrity.js'
import { checkTag, highest, tarballPath } from './name.js'

export const imports: ImportSupport = {
  place: ({ path }) => (path.endsWith('.tgz') ? {} : undefined),
  requests: publishVersion,
  checkTag,
  sumsIn: (meta) => {
    const { dist } = readEntry(meta)
    return isObject(dist) ? promisedBy(dist) : undefined
  },
  deprecate: ({ package: name, version }, message = '') =>
    sendText(
      'PUT',
      `/${encodeURIComponent(name)}`,
      JSON.stringify({ name, versions: { [version]: { deprecated: message } } }),
    ),
  products: {
    generated: /^\.npm\/|^-\/|^(?:@[^/]+\/)?[^/]+(?<!\.tgz)$/,
    packages: /\.tgz$/,
    index,
    grantPaths: { name: /^(?:@[^/*]*\/)?[^/*]*/ },
    artifactory: { derivedProperties: ['npm'] },
    gitea: {
      item: ({ name, version, file }) => ({
        path: `${name}/-/${file}`,
        location: urlPath(`${name}/-/${version}/${file}`),
      }),
    },
  },
  folders: {
    signs: [
      { in: ['tar'], name: /^package\/package\.json$/ },
      // Some packages have a different top folder. A .tar.gz with that layout is a source archive instead.
      { in: ['tar'], name: /^[^/]+\/package\.json$/, ending: '.tgz', doubt: 1 },
    ],
  },
}

async function* publishVersion(file: ImportedFile): AsyncGenerator<ClientRequest, void, undefined> {
  const { item, repository } = file
  const manifest = entryIn(item.entry) ?? (await inspect(file, () => undefined)).manifest
  const { name, version } = identify(manifest)
  if ((await repository.file(tarballPath(name, version)))?.digest === file.sha256) return
  // The other tags are set afterwards. `latest` also decides which version describes the package.
  const isLatest = item.tags?.includes('latest') ?? (await isHighest(file, name, version))
  yield publishTarball(file, manifest, isLatest ? ['latest'] : [], provenanceIn(item.attestations))
}

/** `dist` describes the tarball at the source, and is made anew. */
function entryIn(text = ''): JsonObject | undefined {
  const entry = jsonIn(text)
  if (!isObject(entry) || typeof entry.name !== 'string' || typeof entry.version !== 'string') return undefined
  const { dist: _, _cairn: __, ...rest } = entry
  return rest
}

async function isHighest({ repository }: ImportedFile, name: string, version: string): Promise<boolean> {
  const latest = await repository.tag(name, 'latest')
  return latest === undefined || semver.valid(latest) === null || highest([latest, version]) === version
}

/** The bundle that the publisher made. The source's own attestation of the publish is worthless without the source's keys. */
function provenanceIn(text = ''): string | undefined {
  const document = jsonIn(text)
  const list = isObject(document) ? document.attestations : document
  const found = (Array.isArray(list) ? list : [])
    .filter(isObject)
    .find(({ predicateType }) => typeof predicateType === 'string' && predicateType.includes('/provenance/'))
  return found && JSON.stringify(found.bundle)
}
