/** Writes the files by which installed packages are found: the databases of rpm, and programs that name what they were built from. */
import { deflateSync } from 'node:zlib'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { rpmHeader } from './rpm-package.js'

/** A header as rpm stores it. `padding`: the length of its description. */
export function storedHeader(name: string, padding: number): Buffer {
  const tags = [
    [1000, [name]],
    [1001, ['3.0']],
    [1002, ['1.el9']],
    [1003, [2]],
    [1005, ['x'.repeat(padding)]],
    [1014, ['GPLv2+ and BSD']],
    [1022, ['x86_64']],
    [1044, ['hole-3.0-1.el9.src.rpm']],
  ] as const
  return rpmHeader(tags).subarray(8)
}

/** The statements with which SQLite makes rpm's table. */
export function sqliteStatements(headers: readonly Buffer[]): string {
  const rows = headers.map((header) => `insert into Packages (blob) values (x'${header.toString('hex')}');`)
  const table = "create table 'Packages' (hnum integer primary key autoincrement, blob blob not null);"
  return ['pragma page_size = 1024; begin;', table, ...rows, 'delete from Packages where hnum = 1; commit;'].join('\n')
}

export function ndbOf(headers: readonly Buffer[]): Buffer {
  const slots = Buffer.alloc(4096, Buffer.concat([Buffer.from('Slot'), Buffer.alloc(12)]))
  slots.fill(0, 0, 32).write('RpmP')
  slots.writeUInt32LE(1, 12)
  let block = slots.length / 16
  const blobs = headers.map((header, i) => {
    const blob = Buffer.alloc(Math.ceil((16 + header.length + 12) / 16) * 16)
    blob.write('BlbS')
    little(i + 1, 0, header.length).copy(blob, 4)
    header.copy(blob, 16)
    little(i + 1, block, blob.length / 16).copy(slots, 32 + 16 * i + 4)
    block += blob.length / 16
    return blob
  })
  return Buffer.concat([slots, ...blobs])
}

/** One page of the hash table, and a chain of pages for each header. */
export function berkeleyOf(headers: readonly Buffer[]): Buffer {
  const [size, start] = [4096, 26]
  const [meta, table] = [Buffer.alloc(size), Buffer.alloc(size)]
  const pages = [meta, table]
  table.writeUInt16LE(2 * headers.length, 20)
  table[25] = 13
  for (const [i, header] of headers.entries()) {
    const item = size - 32 * (i + 1)
    table.writeUInt16LE(item + 12, start + 4 * i)
    table.writeUInt16LE(item, start + 4 * i + 2)
    little(3, pages.length, header.length, 1).copy(table, item)
    for (let at = 0; at < header.length; at += size - start) {
      const page = Buffer.alloc(size)
      const copied = header.copy(page, start, at)
      page.writeUInt32LE(at + copied < header.length ? pages.length + 1 : 0, 16)
      page.writeUInt16LE(copied, 22)
      page[25] = 7
      pages.push(page)
    }
  }
  little(0x061561, 9, size, 8 << 8, 0, pages.length - 1).copy(meta, 12)
  return Buffer.concat(pages)
}

/** An ELF program for x86-64 with one section. */
function elfOf(name: string, content: Buffer, padding = 0): Buffer {
  const names = Buffer.from(`\0${name}\0.shstrtab\0`)
  const start = 128
  const namesStart = start + content.length + padding
  const header = Buffer.alloc(start)
  header.write('\x7fELF\x02\x01\x01', 'latin1')
  little(0x3e0002, 1, 0, 0, 0, 0, namesStart + names.length, 0, 0, 0x380040, 0x400000, 0x20003).copy(header, 16)
  const section = (at: number, type: number, offset: number, size: number) =>
    little(at, type, 0, 0, 0, 0, offset, 0, size, 0, 0, 0, 1, 0, 0, 0)
  const sections = [section(1, 1, start, content.length), section(name.length + 2, 3, namesStart, names.length)]
  return Buffer.concat([header, content, Buffer.alloc(padding), names, Buffer.alloc(64), ...sections])
}

/** `padding`: bytes between the list of crates and the end of the program. */
export function auditableProgram(packages: object[], padding = 0): Buffer {
  return elfOf('.dep-v0', deflateSync(JSON.stringify({ packages })), padding)
}

/** `lines`: as `go version -m` prints them, fewer than 16 KiB. `flags` 0 is the header of a Go before 1.18. */
export function goProgram(lines: string[], flags = 2): Buffer {
  const header = Buffer.alloc(32)
  header.write(`\xff Go buildinf:\x08${String.fromCharCode(flags)}`, 'latin1')
  const modules = Buffer.from(`${'<'.repeat(16)}path\tmain\n${lines.join('\n')}\n${'>'.repeat(16)}`)
  const length = Buffer.from([0x80 | (modules.length & 0x7f), modules.length >> 7])
  return elfOf('.go.buildinfo', Buffer.concat([header, Buffer.from('\x08go1.22.3'), length, modules]))
}

/** The parts of a program for `GOARCH=wasm` that name its modules, which lie across the boundary of two chunks, and its compiler. */
export function goWasmProgram(lines: string[], compiler = '\x0eGo cmd/compile\x08go1.22.3'): Buffer {
  return Buffer.concat([
    Buffer.concat([Buffer.from('\0asm\x01')], 65_536 - 4),
    Buffer.from('3077af0c9274080241e1c107e6d618e6', 'hex'),
    Buffer.from(`path\tmain\n${lines.join('\n')}\n`),
    Buffer.from('f932433186182072008242104116d8f2', 'hex'),
    Buffer.from(`\x09producers\x01\x0cprocessed-by\x01${compiler}`),
  ])
}

/** A program that the official toolchain of Rust has built, without cargo-auditable. */
export function rustProgram(): Buffer {
  return elfOf('.rodata', Buffer.from(`/rustc/${'5a'.repeat(20)}/library/core/src/option.rs`))
}

/** A PE file with a header of the .NET runtime, and a product version among its resources. */
export function assembly(version: string): Buffer {
  const head = Buffer.alloc(512)
  head.write('MZ')
  head.writeUInt32LE(128, 60)
  head.write('PE', 128)
  head.writeUInt16LE(0x10b, 152)
  head.writeUInt32LE(0x2008, 360)
  return Buffer.concat([head, Buffer.from(`ProductVersion\0${version}\0`, 'utf16le')])
}

/** `step`: bytes of each chunk. */
export function bytesOf(blob: Buffer, step = 65_536): Bytes {
  return {
    size: blob.length,
    source: 'cache',
    async *read({ start, end } = { start: 0, end: blob.length }) {
      for (let at = start; at < end; at += step) yield blob.subarray(at, Math.min(end, at + step))
    },
  }
}

function little(...numbers: number[]): Buffer {
  const bytes = Buffer.alloc(4 * numbers.length)
  for (const [i, number] of numbers.entries()) bytes.writeUInt32LE(number, 4 * i)
  return bytes
}
