/** The files that an entry of a Packages or Sources list names. Old lists break today's rules, so only these fields are read. */
import { posix } from 'node:path'
import type { InventoryFile } from '../../protocol/format/inventory.js'

export function filesInStanza(stanza: Buffer): InventoryFile[] {
  const text = stanza.toString('utf8')
  const field = (name: string) => new RegExp(`^${name}:[ \\t]*(.*(?:\\n[ \\t].*)*)`, 'im').exec(text)?.[1]?.trim()
  const binary = field('Filename')
  if (binary !== undefined) {
    const [hash, sum] = strongestOf({
      sha256: field('SHA256'),
      sha512: field('SHA512'),
      sha1: field('SHA1'),
      md5: field('MD5sum'),
    })
    return [{ path: posix.normalize(binary), size: Number(field('Size')) || undefined, digests: { [hash]: sum } }]
  }
  const [hash, lines] = strongestOf({ sha256: field('Checksums-Sha256'), md5: field('Files') })
  return [...lines.matchAll(/^[ \t]*([0-9a-f]+) +(\d+) +(\S+)/gm)].map(([, sum, size, name = '']) => ({
    path: posix.join(field('Directory') ?? '', name),
    size: Number(size),
    digests: { [hash]: sum },
  }))
}

function strongestOf(sums: Record<string, string | undefined>): [hash: string, value: string] {
  const [hash = 'sha256', value = ''] = Object.entries(sums).find(([, one]) => one !== undefined) ?? []
  return [hash, value]
}
