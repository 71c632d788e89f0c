/**
 * Joins the advisories, groups and module streams of a virtual repository's members. Clients read one file of each type, and would take
 * the packages of the other members for free of advisories. A file that cannot be read is left out and reported.
 */

import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { IndexSetParts } from '../../protocol/format/index-set.js'
import { unpackStream } from '../../protocol/registry/kinds/unpack-list.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import type { RepomdFile } from './repomd.js'

export interface MemberExtra extends RepomdFile {
  open(): Promise<Bytes>
}

interface OpenedExtra extends RepomdFile {
  bytes: Bytes
}

/** Reports a file that cannot be read, and throws any other error again. */
type LeaveOut = (path: string, error: unknown) => undefined

interface Joining {
  name: string
  head: string
  tail: string
  /** Whether the last of two conflicting entries counts, as for the default stream of a module. */
  isReversed: boolean
  /** Change the first and the last bytes of a member's file. undefined: the file is not understood. */
  begin(text: string): string | undefined
  end(text: string): string | undefined
}

const EDGE_BYTES = 16 * 1024
const UNPACKED_BYTES = 2 * 1024 ** 3

const JOININGS: Readonly<Record<string, Joining>> = {
  updateinfo: xmlJoining('updateinfo.xml', 'updates'),
  group: xmlJoining('comps.xml', 'comps'),
  modules: {
    name: 'modules.yaml',
    head: '',
    tail: '',
    isReversed: true,
    begin(text) {
      if (text.trimStart().startsWith('<')) return undefined
      // A second marker would begin an empty document, which clients report as damaged.
      return /^(?:---|%|$)/.test(/^[^#\s].*/m.exec(text)?.[0] ?? '') ? text : `---\n${text}`
    },
    end: (text) => `${text}\n`,
  },
}

function xmlJoining(name: string, root: string): Joining {
  const closing = `</${root}`
  const opening = new RegExp(`<${root}[\\s>/]`)
  return {
    name,
    head: `<?xml version="1.0" encoding="UTF-8"?>\n<${root}>`,
    tail: `${closing}>\n`,
    isReversed: false,
    begin(text) {
      const at = text.search(opening)
      const end = at < 0 ? -1 : text.indexOf('>', at)
      if (end < 0) return undefined
      return text[end - 1] === '/' ? `${closing}>` : text.slice(end + 1)
    },
    end: (text) => (text.includes(closing) ? text.slice(0, text.lastIndexOf(closing)) : undefined),
  }
}

/** A member may have its groups twice, compressed and not. */
export function kindOf(type: string): string {
  return type.replace(/^group_\w+$/, 'group')
}

/** `extras`: in the order of the members. Returns a file for each type that several members have. */
export async function joinedExtras(
  extras: readonly MemberExtra[],
  { set, derive, onFault }: IndexSetParts,
): Promise<(RepomdFile & { blob: StoredBlob })[]> {
  const joined = []
  for (const [type, joining] of Object.entries(JOININGS)) {
    const sources = extras.filter((one) => kindOf(one.type) === type)
    if (sources.length < 2) continue
    const leaveOut: LeaveOut = (path, error) => {
      if (!isUnreadable(error)) throw error
      const sentence = `The ${joining.name} of this repository leaves out ${path} of a member`
      onFault(new RegistryError('upstream', `${sentence}: ${error.message}`, { cause: error }))
    }
    // A file that an upstream does not deliver is no input, so the next build asks for it again.
    const opened: OpenedExtra[] = []
    for (const source of sources) {
      const bytes = await source.open().catch((error: unknown) => leaveOut(source.path, error))
      if (bytes) opened.push({ ...source, bytes })
    }
    const inputs = opened.map(({ blob }) => blob.digest).join()
    const { blob, plain } = await derive(set + type, inputs, () => textOf(opened, joining, leaveOut))
    // dnf 4 takes a compressed file for groups only under this type.
    joined.push({
      type: type === 'group' ? 'group_gz' : type,
      path: `${set}${blob.digest}-${joining.name}.gz`,
      blob,
      plain,
    })
  }
  return joined
}

async function* textOf(
  sources: OpenedExtra[],
  joining: Joining,
  leaveOut: LeaveOut,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield Buffer.from(joining.head)
  for (const { path, bytes } of joining.isReversed ? [...sources].reverse() : sources) {
    try {
      // Half of a file would spoil the entries of the other members, so each file is read to its end before it is used.
      for await (const _ of entriesOf(path, bytes, joining));
    } catch (error) {
      leaveOut(path, error)
      continue
    }
    yield* entriesOf(path, bytes, joining)
  }
  yield Buffer.from(joining.tail)
}

/** The text of one member's file, without the frame around its entries. */
async function* entriesOf(path: string, bytes: Bytes, joining: Joining): AsyncGenerator<Uint8Array, void, undefined> {
  if (bytes.size === 0) return
  const budget = new Budget('The file', { bytes: UNPACKED_BYTES })
  const changed = (edge: Buffer, change: Joining['begin']): Buffer => {
    const text = change(edge.toString('latin1'))
    if (text === undefined) throw new RegistryError('invalid', `The file is no ${joining.name}, or is cut short`)
    return Buffer.from(text, 'latin1')
  }
  let rest: Buffer = Buffer.alloc(0)
  let hasBegun = false
  for await (const chunk of unpackStream(path, bytes.read())) {
    if (pace.isDue) await pace.rest()
    budget.spend('bytes', chunk.length)
    rest = Buffer.concat([rest, chunk])
    if (rest.length < 2 * EDGE_BYTES) continue
    if (!hasBegun) rest = changed(rest, joining.begin)
    hasBegun = true
    yield rest.subarray(0, -EDGE_BYTES)
    rest = rest.subarray(-EDGE_BYTES)
  }
  if (!hasBegun && String(rest).trim() === '') return
  yield changed(hasBegun ? rest : changed(rest, joining.begin), joining.end)
}

/** Whether the file is at fault. An outage fails the build instead, which is tried again while the previous generation stays. */
function isUnreadable(error: unknown): error is Error {
  if (error instanceof RegistryError) return ['missing', 'invalid', 'too_large', 'upstream'].includes(error.kind)
  return error instanceof Error && 'code' in error && String(error.code).startsWith('Z_')
}
