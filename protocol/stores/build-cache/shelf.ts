/**
 * A folder of segments, the oldest first. Each cache has one shelf for its protected space, and one for all other spaces together, so that
 * pull requests cannot push out what everybody reads.
 */

import { readdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { Segment } from './segment.js'

const FILE = /^(\d{1,15})\.(rows|small|large)$/
/** When room is short, a protected shelf may be this many times as large as another one. */
const PROTECTED_SHARE = 3

export class CacheShelf {
  readonly cache: string
  readonly isProtected: boolean
  readonly folder: string
  readonly segments: Segment[] = []
  /** Bytes of large records that are still being written. */
  arriving = 0

  constructor(root: string, cache: string, isProtected: boolean) {
    this.cache = cache
    this.isProtected = isProtected
    this.folder = join(root, cache, isProtected ? 'protected' : 'branches')
  }

  get bytes(): number {
    return this.segments.reduce((sum, { bytes }) => sum + bytes, this.arriving)
  }

  get entries(): number {
    return this.segments.reduce((sum, { entries }) => sum + entries, 0)
  }

  /** What it counts for in the budget. */
  get charge(): number {
    return this.segments.reduce((sum, { charge }) => sum + charge, this.arriving)
  }

  /** The heaviest shelf is the first to lose entries. */
  get weight(): number {
    return this.charge / (this.isProtected ? PROTECTED_SHARE : 1)
  }

  largeFile(address: number): string {
    return join(this.folder, `${address}.large`)
  }

  /** Reads the rows, and removes the files that a crash has left without any. Returns the highest address of a large record. */
  async load(): Promise<number> {
    const names = await readdir(this.folder).catch(() => [])
    const files = names.flatMap((name) => {
      const [, number, kind] = FILE.exec(name) ?? []
      return kind ? [{ name, kind, number: Number(number) }] : []
    })
    const named = new Set<string>()
    for (const { name, number } of files.filter(({ kind }) => kind === 'rows').sort((a, b) => a.number - b.number)) {
      const rows = await readFile(join(this.folder, name)).catch(() => undefined)
      const segment = rows && number > 0 && number < 2 ** 32 ? new Segment(this.folder, number, rows) : undefined
      if (!segment?.entries) continue
      segment.bytes += (await stat(segment.paths.small).catch(() => undefined))?.size ?? 0
      this.segments.push(segment)
      named.add(name).add(`${number}.small`)
      for (const address of segment.largeFiles()) named.add(`${address}.large`)
    }
    for (const { name } of files) if (!named.has(name)) await rm(join(this.folder, name)).catch(() => undefined)
    return files.reduce((most, { kind, number }) => (kind === 'large' ? Math.max(most, number) : most), 0)
  }
}
