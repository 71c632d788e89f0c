/** Follows the source address of a module to its archive, with the further requests that clients make for some addresses. */

import { posix } from 'node:path'
import type { PromisedHashes } from '../../protocol/contract/records/files.js'
import type { FileLocator } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checkedFolder } from './archive.js'
import { lastSegment } from './name.js'
import { archiveSource, type ModuleArchiveSource, promisedBy, unmirrorable } from './source.js'
import { urlIn } from './upstream-answer.js'

/** This is the clients' own limit. */
const MOST_REFERRALS = 10

export interface FoundModuleArchive extends ModuleArchiveSource {
  /** The folder of the archive that clients keep, as the top of the module's files. Default: they keep all. */
  top?: string
}

/** `base`: the URL of the document with the address. Throws `upstream` and `invalid`. */
export async function findArchive(address: string, base: string, get: FileLocator['get']): Promise<FoundModuleArchive> {
  let source = archiveSource(address, base)
  const folders = [source.folder]
  while ('referrer' in source) {
    const reply = folders.length <= MOST_REFERRALS ? await get(source.referrer) : undefined
    if (!reply) throw unmirrorable()
    source = archiveSource(reply.headers.get('x-terraform-get') || sourceInPage(reply.body.toString()), reply.url)
    folders.push(source.folder)
  }
  const { checksumFile, ...found } = source
  const checked = checksumFile ? { ...found, promised: await checksumIn(checksumFile, found.url, get) } : found
  // Clients keep only the folder that a referral names, but all files around the folder that the registry itself names.
  const [folder = '', ...referred] = folders
  const top = referred.reduceRight(joined, '')
  const whole = joined(top, folder)
  checkedFolder(whole.replace(/^\*(?:\/|$)/, ''))
  return top === '' || found.compression ? { ...checked, folder: whole } : { ...checked, folder, top }
}

function joined(folder: string, below: string): string {
  return below === '' ? folder : posix.join(folder, below)
}

/** The content of <meta name="terraform-get">; '': the page has none. */
function sourceInPage(page: string): string {
  const tag = page.match(/<meta\s[^<>]{1,4096}>/gi)?.find((one) => /\sname=["']?terraform-get["'\s/>]/i.test(one))
  const [, double, single] = /\scontent=(?:"([^"]{0,4096})"|'([^']{0,4096})')/i.exec(tag ?? '') ?? []
  return (double ?? single ?? '').replaceAll('&amp;', '&')
}

/** A line has the form of GNU, `DIGITS  NAME`, or that of BSD, `TYPE (NAME) = DIGITS`. A line without a name counts for any file. */
async function checksumIn(list: string, archive: string, get: FileLocator['get']): Promise<PromisedHashes> {
  const wanted = lastSegment(new URL(archive).pathname)
  const reply = await get(urlIn(list, archive))
  for (const line of reply?.body.toString().split('\n') ?? []) {
    const words = line.trim().split(/\s+/)
    const [digits, name] = words.length === 4 ? [words[3], words[1]?.slice(1, -1)] : words
    if (digits && (name === undefined || lastSegment(name.replace(/^\*/, '')) === wanted)) return promisedBy(digits)
  }
  throw new RegistryError('upstream', "The list of checksums that the upstream names lacks the module's archive")
}
