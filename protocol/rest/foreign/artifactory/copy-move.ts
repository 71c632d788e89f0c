/** POST /api/copy and /api/move, which `jf` sends for each file or folder that it has found. Each becomes one transfer of Cairn. */
import { posix } from 'node:path'
import type { FileRecord } from '../../../contract/records/packages.js'
import type { Reply } from '../../../http/reply.js'
import { RegistryError } from '../../../runtime/errors.js'
import { MOST_TRANSFERRED_FILES, type TransferRequest, transferShape } from '../../shapes/transfer.js'
import { type ForeignCall, notOffered, refuseOtherParameters } from '../call.js'
import { laidOutReply } from '../layout.js'
import type { ScannedRepository } from '../scan.js'
import { callOwnApi } from './own-api.js'

export const copyItem = (call: ForeignCall): Promise<Reply> => transferItem(call, false)
export const moveItem = (call: ForeignCall): Promise<Reply> => transferItem(call, true)

async function transferItem(call: ForeignCall, move: boolean): Promise<Reply> {
  const { query, rest } = call
  // Cairn never translates between layouts, and always transfers everything or nothing.
  refuseOtherParameters(query, ['to', 'dry', 'suppressLayouts', 'failFast'], 'Name only "to" and "dry"')
  const [to, dry] = [query.get('to'), query.get('dry') ?? '0']
  if (!to) throw new RegistryError('invalid', 'Name the target with ?to=KEY/PATH')
  if (dry !== '0' && dry !== '1') throw new RegistryError('invalid', 'The parameter "dry" must be 0 or 1')
  const [[source, path], [target, named]] = [placeOf(call, rest), placeOf(call, to)]
  const isInside = named === '' || to.endsWith('/') || (await isFolder(target, named))
  const destination = isInside ? joined(named, posix.basename(path)) : named
  const found = await filesAt(source, path)
  // The endpoint tells a file that is missing from one that an earlier request has moved with its version.
  const paths = found.length === 0 ? [path] : found.map((file) => file.path)
  if (path === '' && found.length === 0) throw new RegistryError('missing', `${source.name} has no files`)
  const files = paths.map((one) => ({ path: one, to_path: joined(destination, one.slice(path.length)) }))
  const holders = await Promise.all(found.map(async (file) => (await source.holderOf(file)).key))
  // A move must name the member that loses the files.
  const [from = source.record.key, ...others] = move ? [] : new Set(holders)
  if (others.length > 0)
    throw notOffered(
      'copying from several members of a virtual repository at once',
      `Copy from ${from}, and then from ${others.join(' and ')}`,
    )
  return transfer(call, { from, to: target.record.key, files, move, dry_run: dry === '1' })
}

export async function transfer(call: ForeignCall, body: TransferRequest): Promise<Reply> {
  const { versions, release } = transferShape.parse(await callOwnApi(call, 'POST', '/transfers', { body }))
  const verb = `Cairn ${body.dry_run ? 'would have' : 'has'} ${body.move ? 'moved' : 'copied'}`
  const message = `${verb} ${versions.length === 1 ? versions[0] : `${versions.length} versions`} from ${body.from} to ${body.to}${release === null ? '' : `, as the release ${release}`}`
  return laidOutReply({ messages: [{ level: 'INFO', message }] })
}

function placeOf({ scan }: ForeignCall, text: string): [repository: ScannedRepository, path: string] {
  const [name = '', ...segments] = text.split('/').filter(Boolean)
  return [scan.named(name), segments.join('/')]
}

function joined(folder: string, path: string): string {
  return [...folder.split('/'), ...path.split('/')].filter(Boolean).join('/')
}

async function isFolder(repository: ScannedRepository, path: string): Promise<boolean> {
  for await (const _ of repository.files([`${path}/`])) return true
  return false
}

/** The file with this path, or else the files below it that the caller sees. */
async function filesAt(repository: ScannedRepository, path: string): Promise<FileRecord[]> {
  const file = path === '' ? undefined : await repository.file(path)
  if (file) return [file]
  const files: FileRecord[] = []
  for await (const one of repository.files([path === '' ? '' : `${path}/`]))
    if (files.push(one) > MOST_TRANSFERRED_FILES)
      throw notOffered(`copying or moving more than ${MOST_TRANSFERRED_FILES} files at once`, 'Name smaller folders')
  return files
}
