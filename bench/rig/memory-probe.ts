/**
 * Preloaded into a measured process (`--import`, see live-memory.ts). On SIGUSR2 it collects all garbage, and writes what remains into the
 * folder that MEMORY_PROBE_FOLDER names. With MEMORY_PROBE_SNAPSHOTS, it then writes a heap snapshot into that other folder.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { getHeapStatistics, setFlagsFromString, writeHeapSnapshot } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { isMainThread } from 'node:worker_threads'

/** All figures are in bytes. */
export interface ProbedMemory {
  /** The objects in V8's heap. */
  heap: number
  /** The contents of buffers, which are part of `native`. */
  buffers: number
  /** Resident memory that is neither V8's heap nor a mapped file. It includes the heaps of other threads. */
  native: number
  /** What the C library has handed out and not got back; undefined: it is not glibc, or Node.js cannot call it. */
  allocated: number | undefined
}

/** The part of `node:ffi` that is used here. Node.js 24 lacks the module. */
interface ForeignFunctions {
  dlopen<Name extends string>(
    library: string,
    signatures: Record<Name, { arguments: string[]; return: string }>,
  ): { functions: Record<Name, (...values: (string | number | bigint)[]) => bigint | number> }
}

const { MEMORY_PROBE_FOLDER: folder, MEMORY_PROBE_SNAPSHOTS: snapshots } = process.env
const COLLECTIONS = 3
/** Other threads free the buffers and pages that a collection has found unused. */
const SWEEPING_MS = 200

if (isMainThread && folder !== undefined) {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as (options: object) => void
  process.on('SIGUSR2', () => void report(join(folder, String(process.pid)), collect))
}

async function report(path: string, collect: (options: object) => void): Promise<void> {
  for (let round = 0; round < COLLECTIONS; round++) {
    collect({ type: 'major', execution: 'sync', flavor: 'last-resort' })
    await sleep(SWEEPING_MS)
  }
  const { used_heap_size: heap, total_physical_size: heapPages, external_memory: buffers } = getHeapStatistics()
  const resident = Number(/^RssAnon:\s+(\d+) kB/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]) * 1024
  const probed: ProbedMemory = { heap, buffers, native: resident - heapPages, allocated: allocatedBytes(`${path}.xml`) }
  if (snapshots) writeHeapSnapshot(join(snapshots, `${process.pid}-${Date.now()}.heapsnapshot`))
  writeFileSync(`${path}.new`, JSON.stringify(probed))
  renameSync(`${path}.new`, path)
}

/** Reads the totals at the end of malloc_info(3), which writes only into files. */
function allocatedBytes(scratch: string): number | undefined {
  try {
    const { functions: libc } = (process.getBuiltinModule('node:ffi') as ForeignFunctions).dlopen('libc.so.6', {
      fopen: { arguments: ['string', 'string'], return: 'pointer' },
      malloc_info: { arguments: ['i32', 'pointer'], return: 'i32' },
      fclose: { arguments: ['pointer'], return: 'i32' },
    })
    const stream = libc.fopen(scratch, 'w')
    if (!stream) return undefined
    libc.malloc_info(0, stream)
    libc.fclose(stream)
  } catch {
    return undefined
  }
  const totals = readFileSync(scratch, 'utf8').split('</heap>').at(-1) ?? ''
  const size = (type: string) => Number(new RegExp(`type="${type}"[^>]* size="(\\d+)"`).exec(totals)?.[1])
  return size('current') + size('mmap') - size('fast') - size('rest')
}
