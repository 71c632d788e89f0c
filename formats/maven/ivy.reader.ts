/** Reads Ivy's descriptors, and the pages on which upstreams list the revisions of a module, behind the door (protocol/runtime/reading). */

import type { PackageListing } from '../../protocol/contract/records/listing.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { factsOf, linksOf, textOr } from '../text/facts.js'
import { htmlTags } from '../text/html-tags.js'
import { childrenNamed, parseXml } from '../text/xml.js'
import { licenceOf } from './facts.js'
import { isLikeVersion } from './ivy-layout.js'
import { BEGINNING, versionOffer } from './maven-metadata.reader.js'
import { MAVEN_XML, POM_LIMIT } from './pom.js'

const IN_PLACE_BYTES = 128 * 1024

export const readIvyFacts = reader({
  module: new URL('./ivy.reader.js', import.meta.url),
  what: "Ivy's descriptor",
  mostBytes: POM_LIMIT,
  inPlaceBytes: IN_PLACE_BYTES,
  read: (bytes: Buffer, _: undefined) => parseIvyFacts(bytes),
})

export const readFolderPage = reader({
  module: new URL('./ivy.reader.js', import.meta.url),
  what: "The upstream's folder",
  mostBytes: 16 * 1024 * 1024,
  inPlaceBytes: IN_PLACE_BYTES,
  read: (bytes: Buffer, url: string) => parseFolderPage(bytes, url),
})

/** Throws `invalid`. */
export function parseIvyFacts(bytes: Uint8Array): VersionFacts {
  const module = parseXml(bytes, { elements: 100_000, depth: 200, ...MAVEN_XML }, "Ivy's descriptor")
  const [info] = childrenNamed(module, 'info')
  const [description] = childrenNamed(info, 'description')
  const licences = childrenNamed(info, 'license').flatMap(
    ({ attributes }) => licenceOf(textOr(attributes.get('name')), textOr(attributes.get('url'))) ?? [],
  )
  return factsOf({
    description: textOr(description?.text.trim().replace(/\s+/g, ' ')),
    licence: textOr(licences.join(' OR ')),
    links: linksOf({ homepage: description?.attributes.get('homepage') }),
    dependencies: childrenNamed(childrenNamed(module, 'dependencies')[0], 'dependency').map(({ attributes }) => ({
      name: `${attributes.get('org') ?? info?.attributes.get('organisation')}:${attributes.get('name')}`,
      range: attributes.get('rev') ?? '',
      kind: attributes.get('conf')?.startsWith('test') ? 'development' : 'runtime',
    })),
  })
}

/** The links to folders directly below `url` whose names look like versions. Links may be absolute, and may begin with ":" or "#". */
export function parseFolderPage(bytes: Uint8Array, url: string): PackageListing {
  const folder = new URL(url).pathname
  const names = new Set<string>()
  for (const { attributes } of htmlTags(Buffer.from(bytes).toString(), new Set(['a']))) {
    const href = attributes.get('href')?.replace(/^[:#]/, '') ?? ''
    const path = URL.canParse(href, url) ? new URL(href, url).pathname : ''
    const name = path.startsWith(folder) ? decoded(path.slice(folder.length)).replace(/\/$/, '') : ''
    if (isLikeVersion(name) && (path.endsWith('/') || !/\.[a-z]\w{0,9}$/.test(name))) names.add(name)
  }
  return { created: BEGINNING, modified: BEGINNING, meta: '', tags: {}, versions: [...names].flatMap(versionOffer) }
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return ''
  }
}
