/**
 * Joins the advisories and the module streams of a virtual repository's members. Clients read one file of each type, and would take the
 * packages of the other members for free of advisories.
 */
import type { Bytes } from '../../protocol/blobs/store.js'
import { unpackStream } from '../../protocol/catalogue/unpack-list.js'
import { RegistryError } from '../../protocol/errors.js'
import type { IndexSetParts } from '../../protocol/format/index-set.js'
import { ignoreMissing } from '../../protocol/kinds/checks.js'
import { Budget } from '../../protocol/reading/budget.js'
import { pace } from '../../protocol/reading/pace.js'
import type { StoredBlob } from '../../protocol/records/files.js'
import type { RepomdFile } from './repomd.js'

export interface MemberExtra extends RepomdFile {
  open(): Promise<Bytes>
}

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
  updateinfo: {
    name: 'updateinfo.xml',
    head: '<?xml version="1.0" encoding="UTF-8"?>\n<updates>',
    tail: '</updates>\n',
    isReversed: false,
    begin(text) {
      const at = text.search(/<updates[\s>/]/)
      const end = at < 0 ? -1 : text.indexOf('>', at)
      if (end < 0) return undefined
      return text[end - 1] === '/' ? '</updates>' : text.slice(end + 1)
    },
    end: (text) => (text.includes('</updates') ? text.slice(0, text.lastIndexOf('</updates')) : undefined),
  },
  modules: {
    name: 'modules.yaml',
    head: '',
    tail: '',
    isReversed: true,
    // A second marker would begin an empty document, which clients report as damaged.
    begin: (text) => (/^(?:---|%|$)/.test(/^[^#\s].*/m.exec(text)?.[0] ?? '') ? text : `---\n${text}`),
    end: (text) => `${text}\n`,
  },
}

/** `extras`: in the order of the members. Returns a file for each type that several members have. */
export async function joinedExtras(
  extras: readonly MemberExtra[],
  { set, derive }: IndexSetParts,
): Promise<(RepomdFile & { blob: StoredBlob })[]> {
  const joined = []
  for (const [type, joining] of Object.entries(JOININGS)) {
    const sources = extras.filter((one) => one.type === type)
    if (sources.length < 2) continue
    const inputs = sources.map(({ blob }) => blob.digest).join()
    const { blob, plain } = await derive(set + type, inputs, () => textOf(sources, joining))
    joined.push({ type, path: `${set}${blob.digest}-${joining.name}.gz`, blob, plain })
  }
  return joined
}

async function* textOf(sources: MemberExtra[], joining: Joining): AsyncGenerator<Uint8Array, void, undefined> {
  const budget = new Budget(`The ${joining.name} of the members`, { bytes: UNPACKED_BYTES })
  yield Buffer.from(joining.head)
  for (const source of joining.isReversed ? [...sources].reverse() : sources) {
    // A partial mirror names files that it does not have, and its own clients cannot read them either.
    const bytes = await source.open().catch(ignoreMissing)
    if (!bytes) continue
    const changed = (edge: Buffer, change: Joining['begin']): Buffer => {
      const text = change(edge.toString('latin1'))
      if (text === undefined)
        throw new RegistryError('upstream', `${source.path} is no ${joining.name}, or is cut short`)
      return Buffer.from(text, 'latin1')
    }
    let rest: Buffer = Buffer.alloc(0)
    let hasBegun = false
    for await (const chunk of unpackStream(source.path, bytes.read())) {
      if (pace.isDue) await pace.rest()
      budget.spend('bytes', chunk.length)
      rest = Buffer.concat([rest, chunk])
      if (rest.length < 2 * EDGE_BYTES) continue
      if (!hasBegun) rest = changed(rest, joining.begin)
      hasBegun = true
      yield rest.subarray(0, -EDGE_BYTES)
      rest = rest.subarray(-EDGE_BYTES)
    }
    yield changed(hasBegun ? rest : changed(rest, joining.begin), joining.end)
  }
  yield Buffer.from(joining.tail)
}
