/**
 * What a manifest and its config say about an image: platforms, layers, and the standard annotations of OCI. It is read when the
 * manifest arrives, and kept in the record.
 */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { decodeFacts, factsOf, fieldsIn, linksOf, textOr } from '../text/facts.js'
import { isObject, type JsonObject } from '../text/json.js'
import { withoutAnnotations } from './annotations.js'
import { type ParsedManifest, platformOf } from './manifest.js'

const PREFIX = 'org.opencontainers.image.'
const CHART_CONFIG = 'application/vnd.cncf.helm.config.v1+json'

export function facts({ meta }: Manifest): VersionFacts {
  return decodeFacts(fieldsIn(withoutAnnotations(meta)))
}

export function isChart({ meta }: Pick<Manifest, 'meta'>): boolean {
  return fieldsIn(withoutAnnotations(meta)).artifactType === CHART_CONFIG
}

/** `config`: the image's configuration, if it is one and could be read. */
export function factsOfManifest(
  { blobs, foreign, manifests, annotations = {} }: ParsedManifest,
  config: JsonObject = {},
): VersionFacts {
  const inner = isObject(config.config) ? config.config : {}
  const labels = isObject(inner.Labels) ? inner.Labels : {}
  const note = (name: string) => textOr(annotations[PREFIX + name] ?? labels[PREFIX + name])
  const authors = note('authors') ?? note('vendor') ?? textOr(config.author)
  const platform = platformOf(config)
  const platforms = manifests.map((one) => one.platform).filter((one) => one !== undefined)
  return factsOf({
    description: note('description') ?? note('title'),
    licence: note('licenses'),
    authors: authors === undefined ? [] : [authors],
    links: linksOf({ homepage: note('url'), source: note('source'), documentation: note('documentation') }),
    platforms: platform === undefined ? [...new Set(platforms)] : [platform],
    layers: [...blobs.slice(1), ...foreign].map(({ digest, size, mediaType }) => ({ digest, size, mediaType })),
  })
}
