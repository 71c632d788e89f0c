/**
 * Imports binary packages into their suites, and source packages as dput uploads them. Indexes are made and signed here. A source has one
 * item for each suite and component that lists a file, with the fields `suite` and `component`. A source package is its `.dsc` and the
 * files beside it.
 */

import { type ClientRequest, sendWhole } from '../../protocol/format/bare-file.js'
import {
  type ImportedFile,
  type ImportedItem,
  type ImportSupport,
  onlyRequest,
  sendText,
} from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { unsigned } from '../text/clear-signed.js'
import { COMPONENT, SUITE } from './bare-file.js'
import { parseSums } from './changes.js'
import { folders } from './imported-folder.js'
import { packageIn } from './name.js'
import { Paragraph } from './paragraph.js'
import { placeOf } from './place.js'
import { DSC_LIMIT } from './source.js'

const INDEX = /(?:^|\/)(?:dists\/|(?:In)?Release(?:\.gpg)?$|(?:Packages|Sources)(?:\.\w+)?$)|\.(?:changes|buildinfo)$/
const SOURCES = /\.(?:tar\.\w+(?:\.asc)?|diff\.gz)$/

export const imports: ImportSupport = {
  inventoryFolder(item) {
    const suite = item.fields?.suite ?? /^dists\/([^/]+)\//.exec(item.path)?.[1]
    return suite && `dists/${encodeURIComponent(suite)}/`
  },
  place({ path }) {
    const group = packageIn(path)
    if (SOURCES.test(path)) return { group, isPart: true }
    return /\.(?:d?deb|dsc)$/.test(path) || !INDEX.test(path) ? { group } : undefined
  },
  requests(file) {
    if (file.name.endsWith('.dsc')) return sendSources(file)
    if (!isFlat(file.item) || !file.name.endsWith('.deb')) return undefined
    return onlyRequest(sendWhole('PUT', `/${packageIn(file.name).replace(/[^\w.+-]/g, '')}_flat.deb`, file))
  },
  remove({ path, package: name, version }, item) {
    if (isFlat(item)) return sendText('DELETE', `/${encodePath(path)}`)
    const architecture = /_([^_]+)\.d?deb$/.exec(path)?.[1] ?? 'source'
    return sendText('DELETE', `/${encodePath(`pool/${placeIn(item)}/${name}/${version}/${architecture}`)}`)
  },
  products: {
    generated: /^dists\/(?!.*\.deb$)|^(?:(?:In)?Release|Packages)[.\w]*$/,
    artifactory: {
      roots: ({ tree }) => [tree],
      derivedProperties: ['deb'],
      items(_, properties) {
        const [suites = [], components = ['main']] = [
          properties.get('deb.distribution'),
          properties.get('deb.component'),
        ]
        if (suites.length === 0) return [{}]
        return suites.flatMap((suite) => components.map((component) => ({ fields: { suite, component } })))
      },
    },
    nexus: {
      item: (_, { distribution: suite }) => (suite === undefined ? {} : { fields: { suite, component: 'main' } }),
    },
    gitea: {
      changes: ['Packages have other paths here, so clients must run apt update after the switch'],
      places: {
        option: 'suites',
        usual: 'stable testing unstable sid bullseye bookworm trixie forky focal jammy noble resolute'.split(' '),
        folder: (name) => `dists/${encodeURIComponent(name)}/`,
        index: 'Release',
      },
    },
  },
  folders,
}

/** A source says that it has no suites with an empty name. */
function isFlat({ fields }: ImportedItem): boolean {
  return fields?.suite === ''
}

function placeIn({ fields }: ImportedItem): string {
  return placeOf(fields?.suite || SUITE, fields?.component || COMPONENT)
}

async function* sendSources(file: ImportedFile): AsyncGenerator<ClientRequest, void, undefined> {
  const { name, bytes, sha256, item } = file
  const archives = parseSums(Paragraph.parse(unsigned(await collect(bytes.read(), DSC_LIMIT)), name), name)
  const folder = item.path.slice(0, -name.length)
  for (const archive of archives)
    yield sendWhole('PUT', incoming(archive.name), { ...file, bytes: await file.part(folder + archive.name) })
  yield sendWhole('PUT', incoming(name), file)
  const files = [...archives, { name, size: bytes.size, sha256 }]
  const [suite, component] = placeIn(item).split('/')
  const changes = [
    `Distribution: ${suite}`,
    'Files:',
    ...files.map((one) => ` - ${one.size} ${component}/misc optional ${one.name}`),
    'Checksums-Sha256:',
    ...files.map((one) => ` ${one.sha256} ${one.size} ${one.name}`),
  ]
  yield sendText('PUT', incoming(`${name}.changes`), `${changes.join('\n')}\n`)
}

function incoming(name: string): string {
  return `/incoming/${encodeURIComponent(name)}`
}
