/**
 * Publishes a bare POM, artifact or bundle under the paths that `mvn deploy` would choose. The coordinates come from the POM, from the one
 * that Maven packs into each jar, or from the publisher. A bundle is a zip file of a whole repository layout, as other registries take it.
 */

import { type BareFile, type BareFileSupport, type ClientRequest, sendWhole } from '../../protocol/format/bare-file.js'
import { isRefusedInput } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readDirectory, type ZipEntry, type ZipLimits } from '../archive/zip.js'
import { readEntry, unpackOne } from '../archive/zip-content.js'
import { inZipTurn } from '../archive/zip-turns.js'
import { quoted } from '../text/quoted.js'
import { escapeXml } from '../text/xml.js'
import { artifactAt, checksumOf, isSnapshot, METADATA, parseArtifact, splitRest } from './layout.js'
import { POM_LIMIT } from './pom.js'
import { readCoordinates } from './pom.reader.js'
import { newestPath } from './snapshot.js'

export const bareFiles: BareFileSupport = {
  // A POM comes first, because it tells the coordinates of the files beside it.
  endings: ['.pom', '.jar', '.war', '.ear', '.aar', '.zip', '.module', '.klib', '.tar.gz', '.asc'],
  fields: [
    {
      name: 'coordinates',
      label: 'Coordinates',
      hint: 'group:artifact:version. Not needed for a POM and what is uploaded with it, a bundle, or a jar that Maven built',
    },
    {
      name: 'classifier',
      label: 'Classifier',
      hint: 'Such as sources. Not needed if it is in the file name, after the version',
    },
  ],
  async *requests(file) {
    if (file.name.endsWith('.pom')) {
      const at = await pomCoordinates(file)
      yield { ...sendWhole('PUT', `/${encodePath(stemOf(at))}.pom`, file), publishes: versionOf(at) }
      return
    }
    const entries = await entriesOf(file)
    const typed = typedCoordinates(file)
    if (!typed && isBundle(file.name, entries)) return yield* publishBundle(file, entries)
    const packed = await packedPom(file, entries)
    const at = typed ?? packed?.at
    if (!at) throw invalid(`${file.name} does not tell its coordinates: enter them, or upload its POM with it`)
    const classifier = file.field('classifier')
    const rest = (classifier ? `-${classifier}` : '') + restOf(file.name, at)
    yield { ...sendWhole('PUT', `/${encodePath(stemOf(at) + rest)}`, file), publishes: versionOf(at) }
    if (splitRest(rest).classifier === '' && !(await hasPom(file, at)))
      yield sendPom(at, packed && sameCoordinates(packed.at, at) ? packed.bytes : generatedPom(at, rest))
  },
  companions: async (file) => {
    const at = file.name.endsWith('.pom')
      ? await pomCoordinates(file)
      : (typedCoordinates(file) ?? (await packedPom(file, await entriesOf(file)))?.at)
    if (!at) return undefined
    const { group, artifact, version } = at
    return { prefix: `${artifact}-${version}`, fields: { coordinates: `${group}:${artifact}:${version}` } }
  },
  component: (field, name) => {
    const coordinates = ['groupId', 'artifactId', 'version'].map((one) => field(one) ?? '')
    const [classifier, extension = /\.((?:tar\.)?[^.]+)$/.exec(name)?.[1] ?? ''] = [
      field('classifier'),
      field('extension'),
    ]
    return {
      name: `file.${extension}`,
      fields: { classifier: classifier ?? '', ...(coordinates.join('') && { coordinates: coordinates.join(':') }) },
    }
  },
}

interface Coordinates {
  group: string
  artifact: string
  version: string
}

const ARCHIVES: ZipLimits = {
  directory: 64 * 1024 * 1024,
  entries: 500_000,
  name: 4096,
  bytes: 64 * 1024 ** 3,
  ratio: 1000,
  ratioFrom: 1024 ** 3,
  irregular: true,
}

const PACKED_POM = /^META-INF\/maven\/[^/]+\/[^/]+\/pom\.xml$/

/**
 * All entries of a bundle, and the packed POMs of any other archive. Old tools write jars that the strict zip reader refuses. Such a jar is
 * published without reading the POM in it.
 */
async function entriesOf({ name, bytes, signal }: BareFile): Promise<ZipEntry[]> {
  if (!/\.(?:jar|war|ear|aar|zip)$/.test(name)) return []
  try {
    return await inZipTurn(bytes, { client: 'uploaded files', signal }, async () => {
      const entries = await readDirectory(bytes, ARCHIVES, signal)
      return isBundle(name, entries) ? entries : entries.filter((entry) => PACKED_POM.test(entry.name))
    })
  } catch (error) {
    if (error instanceof RegistryError && !name.endsWith('.zip')) return []
    throw error
  }
}

function isBundle(name: string, entries: readonly ZipEntry[]): boolean {
  return name.endsWith('.zip') && entries.some((entry) => entry.name.endsWith('.pom'))
}

function typedCoordinates(file: BareFile): Coordinates | undefined {
  const typed = file.field('coordinates')
  if (typed === undefined) return undefined
  const [group = '', artifact = '', version = '', ...more] = typed.split(':')
  if ([group, artifact, version].includes('') || more.length > 0)
    throw invalid(`${quoted(typed)} is not of the form group:artifact:version`)
  return { group, artifact, version }
}

async function pomCoordinates({ bytes, signal }: BareFile): Promise<Coordinates> {
  return coordinatesIn(await collect(bytes.read(undefined, signal), POM_LIMIT))
}

async function coordinatesIn(pom: Uint8Array): Promise<Coordinates> {
  const { group, artifact, version } = await readCoordinates(pom, undefined, { client: 'uploaded files' })
  if (group === undefined || artifact === undefined || version === undefined)
    throw invalid('The POM does not name its groupId, artifactId and version')
  if (`${group}${artifact}${version}`.includes('${')) throw invalid('The POM has placeholders in its coordinates')
  return { group, artifact, version }
}

/** Maven packs the POM into each jar. A jar with several contains other artifacts; then its name tells which POM is its own. */
async function packedPom(
  { name, bytes, signal }: BareFile,
  entries: readonly ZipEntry[],
): Promise<{ at: Coordinates; bytes: Buffer } | undefined> {
  const poms = entries.filter((entry) => PACKED_POM.test(entry.name))
  const artifactOf = (entry: ZipEntry) => entry.name.split('/')[3] ?? ''
  const pom = poms.length === 1 ? poms[0] : poms.find((entry) => name.startsWith(`${artifactOf(entry)}-`))
  if (!pom) return undefined
  const packed = await readEntry(bytes, pom, POM_LIMIT, signal)
  try {
    return { at: await coordinatesIn(packed), bytes: packed }
  } catch (error) {
    if (isRefusedInput(error)) return undefined
    throw error
  }
}

/** The rest of the name behind artifact and version, such as '-sources.jar'. A file with another name counts as the main artifact. */
function restOf(name: string, { artifact, version }: Coordinates): string {
  const stem = `${artifact}-${version}`
  const rest = name.startsWith(stem) ? name.slice(stem.length) : ''
  return /^[.-]./.test(rest) ? rest : (/\.(?:tar\.)?[^.]+$/.exec(name)?.[0] ?? '')
}

/** The part that the paths of all files of a version share. */
function stemOf({ group, artifact, version }: Coordinates): string {
  return `${group.replaceAll('.', '/')}/${artifact}/${version}/${artifact}-${version}`
}

function versionOf({ group, artifact, version }: Coordinates): { package: string; version: string } {
  return { package: `${group}:${artifact}`, version }
}

function sameCoordinates(a: Coordinates, b: Coordinates): boolean {
  return a.group === b.group && a.artifact === b.artifact && a.version === b.version
}

async function hasPom({ repository }: BareFile, at: Coordinates): Promise<boolean> {
  const pom = parseArtifact(`${stemOf(at)}.pom`)
  if (isSnapshot(at.version)) return (await newestPath(repository, pom, { alsoHidden: true })) !== undefined
  return (await repository.file(pom.path)) !== undefined
}

function sendPom(at: Coordinates, bytes: Buffer): ClientRequest {
  return { method: 'PUT', path: `/${encodePath(stemOf(at))}.pom`, body: singleChunk(bytes), length: bytes.length }
}

/** The same as `mvn deploy:deploy-file` makes for a file without a POM. */
function generatedPom({ group, artifact, version }: Coordinates, rest: string): Buffer {
  const element = (name: string, text: string) => `  <${name}>${escapeXml(text)}</${name}>\n`
  const ids = element('groupId', group) + element('artifactId', artifact) + element('version', version)
  const packaging = element('packaging', splitRest(rest).extension)
  return Buffer.from(
    `<?xml version="1.0" encoding="UTF-8"?>\n<project xmlns="http://maven.apache.org/POM/4.0.0">\n  <modelVersion>4.0.0</modelVersion>\n${ids}${packaging}</project>\n`,
  )
}

/** Checksums come last, because they are compared with the files that they belong to. */
async function* publishBundle(
  { bytes, signal }: BareFile,
  entries: readonly ZipEntry[],
): AsyncGenerator<ClientRequest, void, undefined> {
  const files = entries.filter(
    ({ name, isFolder, isIrregular }) => !isFolder && !isIrregular && !name.includes(METADATA),
  )
  const isChecksum = ({ name }: ZipEntry) => checksumOf(name) !== undefined
  for (const entry of [...files.filter((one) => !isChecksum(one)), ...files.filter(isChecksum)]) {
    const at = entry.name.endsWith('.pom') ? artifactAt(entry.name) : undefined
    yield {
      method: 'PUT',
      path: `/${encodePath(entry.name)}`,
      body: unpackOne(bytes, entry, signal),
      length: entry.size,
      ...(at ? { publishes: { package: at.package, version: at.version } } : {}),
    }
  }
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_coordinates' })
}
