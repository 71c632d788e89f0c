/** Writes feeds and entries as Atom with the properties of OData. */
import { setImmediate } from 'node:timers/promises'
import type { RouteCall } from '../../../protocol/format/route.js'
import { stringIn } from '../../text/json.js'
import { escapeXml } from '../../text/xml.js'
import { AT } from '../address.js'
import { idOf } from '../name.js'
import { type FeedVersion, PROPERTIES } from './properties.js'
import { XML } from './service.js'

const NAMESPACES =
  'xmlns="http://www.w3.org/2005/Atom" xmlns:d="http://schemas.microsoft.com/ado/2007/08/dataservices" xmlns:m="http://schemas.microsoft.com/ado/2007/08/dataservices/metadata"'

export interface Feed {
  title: string
  versions: readonly FeedVersion[]
  /** The number of all results, if the client asked for it. */
  count: number | undefined
  /** The URL of the next page, if there is one. */
  next: string | undefined
}

type Base = Pick<RouteCall, 'base'>

/** In characters. */
const CHUNK = 64 * 1024

export async function* writeFeed(
  call: Base,
  { title, versions, count, next }: Feed,
): AsyncGenerator<Uint8Array, void, undefined> {
  const url = escapeXml(`${call.base}${AT.v2}/${title}`)
  let text = [
    `${XML}<feed xml:base="${escapeXml(call.base + AT.v2)}/" ${NAMESPACES}>`,
    count === undefined ? '' : `<m:count>${count}</m:count>`,
    `<title type="text">${title}</title><id>${url}</id><updated>${newest(versions)}</updated>`,
    `<link rel="self" title="${title}" href="${url}"/>`,
  ].join('')
  for (const version of versions) {
    text += entryOf(call, version, '')
    if (text.length < CHUNK) continue
    yield Buffer.from(text)
    text = ''
    await setImmediate()
  }
  yield Buffer.from(`${text}${next === undefined ? '' : `<link rel="next" href="${escapeXml(next)}"/>`}</feed>`)
}

export function writeEntryDocument(call: Base, version: FeedVersion): string {
  return XML + entryOf(call, version, ` ${NAMESPACES}`)
}

function entryOf({ base }: Base, version: FeedVersion, namespaces: string): string {
  const { key, entry } = version
  const { id, authors, summary } = entry
  const address = escapeXml(`${base}${AT.v2}/Packages(Id='${id}',Version='${key}')`)
  return [
    `<entry${namespaces}><id>${address}</id>`,
    '<category term="NuGetGallery.V2FeedPackage" scheme="http://schemas.microsoft.com/ado/2007/08/dataservices/scheme"/>',
    `<link rel="edit" title="V2FeedPackage" href="${address}"/><title type="text">${escapeXml(id)}</title>`,
    `<summary type="text">${textOf(stringIn(summary))}</summary><updated>${newest([version])}</updated>`,
    `<author><name>${textOf(stringIn(authors))}</name></author>`,
    `<content type="application/zip" src="${escapeXml(`${base}${AT.v2}/package/${idOf(id)}/${key}`)}"/>`,
    `<m:properties>${propertiesOf(version)}</m:properties></entry>`,
  ].join('')
}

function propertiesOf(version: FeedVersion): string {
  const { passedProperties, totalDownloads } = version.entry
  const own = [...PROPERTIES].map(
    ([name, { type, of }]) => [name, { type: `Edm.${type}`, value: of(version) }] as const,
  )
  const counted = typeof totalDownloads === 'number' && { DownloadCount: { type: 'Edm.Int64', value: totalDownloads } }
  return Object.entries({ ...Object.fromEntries(own), ...counted, ...passedProperties })
    .filter(([name]) => /^[A-Za-z_]\w*$/.test(name))
    .map(([name, { type, value }]) => {
      const typed = type === 'Edm.String' ? `d:${name}` : `d:${name} m:type="${escapeXml(type)}"`
      return value === undefined ? `<${typed} m:null="true"/>` : `<${typed}>${textOf(String(value))}</d:${name}>`
    })
    .join('')
}

/** JSON can hold control characters that XML cannot, and one of them would make clients refuse the whole feed. */
function textOf(text: string): string {
  return escapeXml(text.replace(/[^\P{Cc}\t\n\r]|[\ufffe\uffff]/gu, ''))
}

function newest(versions: readonly FeedVersion[]): string {
  return (
    versions
      .map(({ publishedAt }) => publishedAt ?? '')
      .sort()
      .at(-1) || '1970-01-01T00:00:00Z'
  )
}
