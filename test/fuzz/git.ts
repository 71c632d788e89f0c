/** What a forge answers about a commit. Objects are damaged before they are packed, too, since zlib would stop nearly every damaged copy. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { deflateSync } from 'node:zlib'
import { readPack } from '../../formats/archive/git-pack.js'
import { committedFiles } from '../../formats/archive/git-tree.js'
import { type FuzzTarget, ofBytes } from './target.js'

const PROJECT = 'https://forge.test/leaf.git'
const TREE = Buffer.from(`100644 main.tf\0${'a'.repeat(20)}160000 module\0${'b'.repeat(20)}`)
/** The delta copies the whole tree, and adds an entry. */
const DELTA = Buffer.from([
  TREE.length,
  TREE.length + 29,
  0x90,
  TREE.length,
  29,
  ...Buffer.from(`100644 z\0${'c'.repeat(20)}`),
])

function idOf(type: string, content: Buffer): string {
  return createHash('sha1').update(`${type} ${content.length}\0`).update(content).digest('hex')
}

function commitOf(tree: Buffer): Buffer {
  return Buffer.from(`tree ${idOf('tree', tree)}\n\nmessage\n`)
}

/** A pack with a commit, its tree, and a delta of that tree. */
function packOf(tree: Buffer, delta: Buffer): Buffer {
  const head = (type: number, { length }: Buffer) =>
    Buffer.from([0x80 | (type << 4) | (length & 15), (length >> 4) & 127])
  const commit = commitOf(tree)
  return Buffer.concat([
    Buffer.from('PACK\0\0\0\x02\0\0\0\x03'),
    ...[head(1, commit), deflateSync(commit)],
    ...[head(2, tree), deflateSync(tree)],
    ...[head(7, delta), Buffer.from(idOf('tree', tree), 'hex'), deflateSync(delta)],
  ])
}

function replyWith(pack: Buffer): Buffer {
  const length = (pack.length + 5).toString(16).padStart(4, '0')
  return Buffer.concat([Buffer.from(`000dpackfile\n${length}\x01`), pack, Buffer.from('0000')])
}

/** Lists the commit of `tree` at a forge that sends these bodies in turn, and then has nothing more. */
function filesAt(tree: Buffer, ...bodies: Buffer[]): ReturnType<typeof committedFiles> {
  const get = async (url: string) => {
    const body = bodies.shift()
    return body && { url, headers: new Map<string, string>(), body }
  }
  return committedFiles(get, PROJECT, idOf('commit', commitOf(tree)))
}

const GREETING = Buffer.from('000eversion 2\n0019fetch=shallow filter\n0000')
const REPLY = replyWith(packOf(TREE, DELTA))
const loose = (content: Buffer): Buffer => deflateSync(Buffer.concat([Buffer.from('object 0\0'), content]))

export const GIT: FuzzTarget[] = [
  ofBytes("Git's packs", (input) => readPack(input, 'sha1'), packOf(TREE, DELTA)),
  ofBytes("Git's deltas", (input) => readPack(packOf(TREE, input), 'sha1'), DELTA),
  ofBytes(
    "Git's packets",
    async (input) => {
      const files = await filesAt(TREE, GREETING, input)
      if (input.equals(REPLY)) assert.deepEqual([...(files?.keys() ?? [])], ['main.tf', 'module'])
    },
    REPLY,
  ),
  ofBytes("Git's trees", (input) => filesAt(input, Buffer.alloc(0), loose(commitOf(input)), loose(input)), TREE),
  ofBytes("Git's loose commits", (input) => filesAt(TREE, Buffer.alloc(0), loose(input), loose(TREE)), commitOf(TREE)),
]
