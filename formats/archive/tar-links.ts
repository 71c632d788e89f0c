/**
 * The paths of the links in a tar archive, to find entries that would be unpacked through one. Case is ignored, as on some file systems. A
 * lookup takes time in proportion to the length of the path, however many folders it has.
 */
import { randomInt } from 'node:crypto'
import { brokenArchive } from './tar-header.js'

/** The total length of the remembered paths, in characters. */
const LINKS_LENGTH = 16 * 1024 * 1024
const SLASH = 0x2f
/** The author of an archive does not know this number, and so cannot choose paths with equal hashes. */
const SEED = randomInt(2 ** 31)

export class LinkPaths {
  readonly #paths = new Set<string>()
  /** Only a folder whose hash is among these is looked up by its path. */
  readonly #hashes = new Set<number>()
  #length = 0

  /** Throws `invalid`. */
  add(path: string): void {
    this.#length += path.length
    if (this.#length > LINKS_LENGTH) throw brokenArchive(`has links with paths of more than ${LINKS_LENGTH} characters`)
    const plain = spelled(path)
    let hash = SEED
    for (let at = 0; at < plain.length; at++) hash = withCharacter(hash, plain.charCodeAt(at))
    this.#paths.add(plain)
    this.#hashes.add(hash)
  }

  /** Whether the path, or a folder on the way to it, is a link. */
  isOnWayTo(path: string): boolean {
    if (this.#paths.size === 0) return false
    const plain = spelled(path)
    let hash = SEED
    for (let at = 0; at < plain.length; at++) {
      const character = plain.charCodeAt(at)
      if (character === SLASH && this.#hashes.has(hash) && this.#paths.has(plain.slice(0, at))) return true
      hash = withCharacter(hash, character)
    }
    return plain !== '' && this.#paths.has(plain)
  }
}

function spelled(path: string): string {
  return path
    .toLowerCase()
    .split('/')
    .filter((step) => step !== '' && step !== '.')
    .join('/')
}

function withCharacter(hash: number, character: number): number {
  const product = Math.imul(hash ^ character, 0x85ebca6b)
  return product ^ (product >>> 15)
}
