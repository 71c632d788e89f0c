/**
 * Provenance files (`helm package --sign`): the text of Chart.yaml and the digest of the archive, with an OpenPGP signature around them.
 * A signature policy and clients verify the signature; here the file only has to be about the chart that it is stored with.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { signedText } from '../text/clear-signed.js'
import { isYamlObject, parseYaml } from '../text/yaml.js'
import { type ChartMetadata, metadataOf } from './metadata.js'
import type { ChartKey } from './name.js'

export const PROVENANCE_LIMIT = 1024 * 1024

export interface Provenance {
  chart: ChartKey
  /** SHA-256 by name of the archive. */
  files: ReadonlyMap<string, string>
}

/** Throws `invalid`. */
export function parseProvenance(bytes: Uint8Array): Provenance {
  return parseSignedText(signedText(bytes)?.content ?? new Uint8Array())
}

/** The text inside the signature. Throws `invalid`. */
export function parseSignedText(signed: Uint8Array): Provenance {
  const text = Buffer.from(signed).toString('utf8').replaceAll('\r\n', '\n')
  const [, about, sums] = /^(.*?)\n\.\.\.\n(.*)$/s.exec(text) ?? []
  if (about === undefined || sums === undefined)
    throw invalid('is no provenance file: it has no signed text about a chart')
  const chart = parseYaml(about, 'The provenance file')
  const digests = parseYaml(sums, 'The provenance file')
  const files = isYamlObject(digests) ? digests.files : undefined
  if (!isYamlObject(chart) || !isYamlObject(files)) throw invalid('does not name a chart and its archive')
  const named = Object.entries(files).flatMap(([name, sum]): [string, string][] => {
    const [, digest] = /^sha256:([0-9a-f]{64})$/.exec(typeof sum === 'string' ? sum : '') ?? []
    return digest === undefined ? [] : [[name, digest]]
  })
  return { chart: metadataOf(chart), files: new Map(named) }
}

/** Throws `invalid` unless the file is about this archive, because Helm would refuse the chart later. */
export function checkProvenance(
  { files }: Provenance,
  { name, version }: Pick<ChartMetadata, 'name' | 'version'>,
  archive: { digest: string },
): void {
  const file = `${name}-${version}.tgz`
  if (!files.has(file)) throw invalid(`is not about ${file}`)
  if (files.get(file) !== archive.digest) throw invalid(`is about another ${file}, with other bytes`)
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The provenance file ${how}`, { code: 'invalid_provenance' })
}
