/** A source package: its .dsc file (dsc(5)), and the archives that this file names. */

import type { RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { unsigned } from '../text/clear-signed.js'
import { type ListedFile, parseSums } from './changes.js'
import { canonicalName, checkName, checkVersion, filePath } from './name.js'
import { Paragraph } from './paragraph.js'
import type { Publication } from './publish.js'

export const DSC_LIMIT = 1024 * 1024
/** Written anew for the index, under other names or with the .dsc file itself. */
const REPLACED = new Set([
  'source',
  'package',
  'directory',
  'files',
  'checksums-sha1',
  'checksums-sha256',
  'checksums-sha512',
])

/** `stored`: the files that were uploaded, by name. Throws `invalid`. */
export async function readSource(
  call: RouteCall<unknown>,
  { name: dsc, places }: ListedFile,
  stored: ReadonlyMap<string, StoredBlob>,
): Promise<Publication> {
  const blob = stored.get(dsc)
  if (!blob) throw invalid(`There is no ${dsc}`)
  const bytes = await call.repository.open({ path: '', ...blob })
  const paragraph = Paragraph.parse(unsigned(await collect(bytes.read(), DSC_LIMIT)), dsc)
  const name = checkName(paragraph.get('Source'))
  const version = checkVersion(paragraph.get('Version'))
  const files: RecordedFile[] = [{ path: filePath(name, version, dsc), ...blob }]
  for (const wanted of parseSums(paragraph, dsc)) {
    const found = stored.get(wanted.name) ?? (await earlier(call, name, wanted))
    if (found?.digest !== wanted.sha256) throw invalid(`${dsc} needs ${wanted.name}, which was not uploaded with it`)
    files.push({ ...found, path: filePath(name, version, wanted.name) })
  }
  return { package: name, version, files, text: indexText(name, version, paragraph, files), places }
}

/** The original sources are uploaded once, with the first revision of a package. */
async function earlier(
  { repository }: RouteCall<unknown>,
  name: string,
  wanted: Omit<ListedFile, 'places'>,
): Promise<StoredBlob | undefined> {
  for await (const { files } of repository.versions(canonicalName(name)))
    for (const file of files)
      if ('digest' in file && file.digest === wanted.sha256 && file.path.endsWith(`/${wanted.name}`)) return file
  return undefined
}

function indexText(name: string, version: string, paragraph: Paragraph, files: readonly RecordedFile[]): string {
  const lines = (sum: (file: RecordedFile) => string | undefined) =>
    files.map((file) => `\n ${sum(file)} ${file.size} ${file.path.replace(/^.*\//s, '')}`).join('')
  const fields = new Paragraph([
    { name: 'Package', value: name },
    ...paragraph.without(REPLACED).fields,
    { name: 'Directory', value: filePath(name, version, '').slice(0, -1) },
    { name: 'Files', value: lines(({ hashes }) => hashes.md5) },
    { name: 'Checksums-Sha256', value: lines(({ digest }) => digest) },
  ])
  return fields.toString()
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_source' })
}
