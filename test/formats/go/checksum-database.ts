/** A checksum database that follows golang.org/x/mod/sumdb: a Merkle tree in tiles, with a signed head. The go command verifies it. */
import { createHash, generateKeyPairSync, sign } from 'node:crypto'

export const DATABASE = 'sum.example.test'
const FULL = 256

const sha256 = (...parts: (Buffer | string)[]) =>
  parts.reduce((hash, part) => hash.update(part), createHash('sha256')).digest()

export class ChecksumDatabase {
  /** The value of GOSUMDB. */
  readonly key: string
  readonly #keys = generateKeyPairSync('ed25519')
  readonly #keyHash: Buffer
  readonly #leaves: Buffer[] = []
  readonly #records = new Map<string, string>()

  constructor() {
    const key = Buffer.from([1, ...this.#keys.publicKey.export({ format: 'der', type: 'spki' }).subarray(-32)])
    this.#keyHash = sha256(`${DATABASE}\n`, key).subarray(0, 4)
    this.key = `${DATABASE}+${this.#keyHash.toString('hex')}+${key.toString('base64')}`
  }

  /** `lookup`: the escaped module and version. `files`: by their names in the zip. */
  add(lookup: string, module: string, version: string, files: Record<string, string>, goMod: string): void {
    const lines = `${module} ${version} ${h1(files)}\n${module} ${version}/go.mod ${h1({ 'go.mod': goMod })}\n`
    this.#records.set(lookup, `${this.#leaves.length}\n${lines}\n`)
    this.#leaves.push(sha256('\0', lines))
  }

  /** Adds records of other people's modules. */
  grow(count: number): void {
    for (let i = 0; i < count; i++) this.#leaves.push(sha256(String(this.#leaves.length)))
  }

  /** As the public database may, this one drops a partial tile once it is full. */
  read(path: string): Buffer | string | undefined {
    if (path === 'supported') return ''
    if (path === 'latest') return this.#head()
    const record = this.#records.get(path.replace(/^lookup\//, ''))
    if (record) return record + this.#head()
    const [, level, folders, width = FULL] = /^tile\/8\/(\d)\/([x\d/]+)(?:\.p\/(\d+))?$/.exec(path) ?? []
    if (folders === undefined) return undefined
    const [span, first] = [FULL ** Number(level), Number(folders.replace(/\D/g, '')) * FULL]
    const present = Math.floor(this.#leaves.length / span) - first
    if (present < Number(width) || (present >= FULL && width !== FULL)) return undefined
    return Buffer.concat(Array.from({ length: Number(width) }, (_, i) => this.#hash((first + i) * span, span)))
  }

  #head(): string {
    const text = `go.sum database tree\n${this.#leaves.length}\n${this.#hash(0, this.#leaves.length).toString('base64')}\n`
    const signature = Buffer.concat([this.#keyHash, sign(null, Buffer.from(text), this.#keys.privateKey)])
    return `${text}\n— ${DATABASE} ${signature.toString('base64')}\n`
  }

  /** RFC 6962, section 2.1. */
  #hash(start: number, count: number): Buffer {
    if (count === 1) return this.#leaves[start] ?? Buffer.alloc(0)
    const left = 2 ** Math.floor(Math.log2(count - 1))
    return sha256('\x01', this.#hash(start, left), this.#hash(start + left, count - left))
  }
}

function h1(files: Record<string, string>): string {
  const lines = Object.keys(files)
    .sort()
    .map((name) => `${sha256(files[name] ?? '').toString('hex')}  ${name}\n`)
  return `h1:${sha256(...lines).toString('base64')}`
}
