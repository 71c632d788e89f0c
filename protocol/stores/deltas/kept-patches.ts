/**
 * Patches in a folder, so that each is made or fetched once. Readers follow a patch while it is still being written. Nothing here is
 * precious: a patch goes when it has not been used for two days, when others need its room, or when the process starts again.
 */
import { randomUUID } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import { type FileHandle, mkdir, open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { PatchAsk } from '../../contract/wire/patch.js'
import { type TimerClock, wallClock } from '../../runtime/clock.js'
import { RegistryError } from '../../runtime/errors.js'
import { Pulse } from '../../runtime/pulse.js'
import { spareRoom } from '../cache/spare-room.js'

export type PatchProducer = (signal: AbortSignal) => AsyncIterable<Uint8Array>

interface KeptPatch {
  key: string
  path: string
  size: number
  state: 'growing' | 'complete' | { failure: unknown }
  changed: Pulse
  cancelExpiry: () => void
}

const UNUSED_MS = 2 * 86_400_000
/** A patch that failed is not begun again for this long. */
const FAILED_MS = 60_000
const MOST_PATCHES = 4096
const READ_BYTES = 65_536

export class KeptPatches {
  readonly #folder: string
  readonly #limit: number
  readonly #clock: TimerClock
  /** The least recently used patch comes first. */
  readonly #patches = new Map<string, KeptPatch>()
  readonly #writing = new Set<Promise<void>>()
  readonly #stop = new AbortController()
  readonly #emptied: Promise<void>
  #used = 0

  /** `limit`: the bytes of all patches together. */
  constructor(folder: string, limit: number, clock = wallClock) {
    setMaxListeners(0, this.#stop.signal)
    this.#folder = folder
    this.#limit = limit
    this.#clock = clock
    this.#emptied = remove(folder)
  }

  async close(): Promise<void> {
    this.#stop.abort(new RegistryError('unavailable', 'The process is stopping'))
    await Promise.all([this.#emptied, ...this.#writing])
    for (const { cancelExpiry } of this.#patches.values()) cancelExpiry()
    await remove(this.#folder)
  }

  /** Calls `produce` unless the patch is here or on its way. That goes on without readers, too. The chunks stay valid. */
  async *read(ask: PatchAsk, produce: PatchProducer, signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    this.#stop.signal.throwIfAborted()
    const key = `${ask.digest} ${ask.base} ${ask.gapBytes}`
    const patch = this.#patches.get(key) ?? this.#begin(key, produce)
    if (patch.state === 'complete') this.#keepFor(patch, UNUSED_MS)
    let file: FileHandle | undefined
    try {
      for (let at = 0; at < patch.size || patch.state !== 'complete';) {
        signal.throwIfAborted()
        if (at < patch.size) {
          file ??= await open(patch.path).catch(() => undefined)
          const chunk = Buffer.allocUnsafe(Math.min(READ_BYTES, patch.size - at))
          if ((await file?.read(chunk, 0, chunk.length, at))?.bytesRead !== chunk.length) throw this.#lost(patch)
          at += chunk.length
          yield chunk
        } else if (typeof patch.state === 'object') throw patch.state.failure
        else await patch.changed.next({ signal })
      }
    } finally {
      await file?.close()
    }
  }

  #begin(key: string, produce: PatchProducer): KeptPatch {
    const path = join(this.#folder, randomUUID())
    const patch: KeptPatch = { key, path, size: 0, state: 'growing', changed: new Pulse(), cancelExpiry() {} }
    const end = (state: KeptPatch['state']): void => {
      patch.state = state
      patch.changed.beat()
      this.#keepFor(patch, state === 'complete' ? UNUSED_MS : FAILED_MS)
      this.#writing.delete(writing)
    }
    const writing = this.#write(patch, produce).then(
      () => end('complete'),
      (failure: unknown) => end({ failure }),
    )
    this.#writing.add(writing)
    this.#patches.set(key, patch)
    return patch
  }

  async #write(patch: KeptPatch, produce: PatchProducer): Promise<void> {
    await this.#emptied
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    let file: FileHandle | undefined
    try {
      for await (const chunk of produce(this.#stop.signal)) {
        this.#makeRoom(chunk.length)
        file ??= await open(patch.path, 'a')
        await file.appendFile(chunk)
        this.#used += chunk.length
        patch.size += chunk.length
        patch.changed.beat()
      }
    } finally {
      await file?.close()
    }
  }

  #makeRoom(bytes: number): void {
    const most = Math.min(this.#limit, this.#used + spareRoom(this.#folder)) - bytes
    const isFull = (): boolean => this.#used > most || this.#patches.size > MOST_PATCHES
    for (const patch of this.#patches.values()) {
      if (!isFull()) return
      this.#drop(patch)
    }
    if (isFull()) throw new RegistryError('unavailable', 'There is no room for the patch')
  }

  #keepFor(patch: KeptPatch, ms: number): void {
    patch.cancelExpiry()
    patch.cancelExpiry = this.#clock.after(ms, () => this.#drop(patch))
    this.#patches.delete(patch.key)
    this.#patches.set(patch.key, patch)
  }

  #lost(patch: KeptPatch): RegistryError {
    this.#drop(patch)
    return new RegistryError('unavailable', 'The patch is no longer on the disk')
  }

  /** Readers that have opened the file can finish. */
  #drop(patch: KeptPatch): void {
    if (patch.state === 'growing' || this.#patches.get(patch.key) !== patch) return
    patch.cancelExpiry()
    this.#patches.delete(patch.key)
    this.#used -= patch.size
    void remove(patch.path)
  }
}

/** What cannot be removed now is tried again at the next start. */
function remove(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true }).catch(() => undefined)
}
