/** What the primary list of an upstream says about a package, in the form of a package that is published here. */
import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import { plausibleTime } from '../text/time.js'
import { child, childText, parseXml, type XmlNode } from '../text/xml.js'
import { versionOf } from './version.js'

const LIMITS = { elements: 10_000, depth: 10 }
/** Parts of an entry that are not shown. Some packages have thousands of them. */
const UNUSED = /<rpm:(provides|obsoletes|conflicts|supplements|enhances)>[\s\S]*?(?:<\/rpm:\1>|$)|<file\b[^<]*<\/file>/g

export function readOffer(entry: Uint8Array): (OfferedVersion & { name: string }) | undefined {
  const text = Buffer.from(entry).toString('utf8').replace(UNUSED, '')
  const about = parseXml(Buffer.from(text), LIMITS, "An entry of the upstream's list")
  const name = childText(about, 'name')
  const path = child(about, 'location')?.attributes.get('href')
  const built = child(about, 'version')?.attributes
  if (!name || !path || !built) return undefined
  const arch = childText(about, 'arch') ?? ''
  const format = child(about, 'format')
  const checksum = child(about, 'checksum')
  const sha256 = checksum?.attributes.get('type') === 'sha256' ? checksum.text.trim() : undefined
  const version = versionOf({
    epoch: Number(built.get('epoch') ?? 0),
    version: built.get('ver') ?? '',
    release: built.get('rel') ?? '',
    arch,
  })
  const seconds = Number(child(about, 'time')?.attributes.get('file'))
  return {
    name,
    version,
    publishedAt: seconds > 0 && seconds < 2 ** 33 ? (plausibleTime(new Date(seconds * 1000).toISOString()) ?? '') : '',
    files: [{ path, offered: true, ...(sha256 === undefined ? {} : { promised: { sha256 } }) }],
    meta: JSON.stringify({
      arch,
      summary: childText(about, 'summary'),
      description: childText(about, 'description'),
      url: childText(about, 'url'),
      packager: childText(about, 'packager'),
      licence: childText(format, 'rpm:license'),
      vendor: childText(format, 'rpm:vendor'),
      sourceRpm: childText(format, 'rpm:sourcerpm'),
      dependencies: { requires: needsIn(child(format, 'rpm:requires')) },
    }),
  }
}

/** Like the files of `readOffer`, but faster: the dependencies, which come last and are most of an entry, are not parsed. */
export function fileInEntry(entry: Uint8Array): OfferedVersion['files'] {
  const text = Buffer.from(entry)
  const end = text.indexOf('<format>')
  const head = end < 0 ? undefined : readOffer(Buffer.concat([text.subarray(0, end), Buffer.from('</package>')]))
  return (head ?? readOffer(entry))?.files ?? []
}

function needsIn(requires: XmlNode | undefined) {
  return (requires?.children ?? []).map(({ attributes }) => {
    const [epoch, version, release] = ['epoch', 'ver', 'rel'].map((name) => attributes.get(name))
    const full = `${epoch && epoch !== '0' ? `${epoch}:` : ''}${version}${release ? `-${release}` : ''}`
    return { name: attributes.get('name'), flags: attributes.get('flags'), ...(version ? { version: full } : {}) }
  })
}
