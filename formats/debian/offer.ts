/** What a Packages file of an upstream says about a package, in the form of a package that is published here. */
import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import { writeEntry } from './entry.js'
import { canonicalName } from './name.js'

/** The fields that are shown (facts.ts), and the source for advisories. Others take most of the space. */
const SHOWN =
  /^(?:package|source|version|architecture|maintainer|section|homepage|pre-depends|depends|recommends|suggests|description)$/i

export function readOffer(stanza: Uint8Array): (OfferedVersion & { name: string }) | undefined {
  const fields = new Map<string, string>()
  let text = ''
  for (const [line, name = '', value = ''] of Buffer.from(stanza)
    .toString('utf8')
    .matchAll(/^([^\s:]+):[ \t]*(.*(?:\n[ \t].*)*)\n?/gm)) {
    fields.set(name.toLowerCase(), value)
    if (SHOWN.test(name)) text += line
  }
  const [name, version, path] = ['package', 'version', 'filename'].map((field) => fields.get(field))
  if (!name || !version || !path) return undefined
  const sha256 = fields.get('sha256')
  const file = path.replace(/^(?:\.\/)+/, '')
  return {
    name: canonicalName(name),
    version,
    publishedAt: '',
    files: [{ path: file, offered: true, ...(sha256 === undefined ? {} : { promised: { sha256 } }) }],
    meta: writeEntry({ [file.slice(file.lastIndexOf('/') + 1)]: { text, places: [] } }),
  }
}
