/** Writes the patch for one file of an export, and applies it once, because a second trip across an air gap takes days. */
import { createReadStream } from 'node:fs'
import { stat, writeFile } from 'node:fs/promises'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { makePatch, type PatchInput } from '../../protocol/stores/deltas/patches.js'
import type { ExportedFile } from '../../protocol/stores/export/manifest.js'
import { rebuiltFile } from '../../protocol/stores/export/rebuilt-file.js'

/** A patch above this share of its file is not worth depending on a base. */
const WORTHWHILE = 0.8

/** Returns false if the patch must not be used, because it is too large or does not give the file. */
export async function writePatch(
  file: ExportedFile,
  paths: Record<'base' | 'whole' | 'patch', string>,
): Promise<boolean> {
  const { signal } = new AbortController()
  const base = await inputAt(paths.base)
  try {
    await writeFile(paths.patch, makePatch(base, await inputAt(paths.whole), { signal }), { flush: true })
    const patch = await inputAt(paths.patch)
    if (patch.size > file.size * WORTHWHILE) return false
    for await (const _ of rebuiltFile(file, base, patch.read(), signal));
    return true
  } catch (error) {
    if (error instanceof RegistryError) return false
    throw error
  }
}

async function inputAt(path: string): Promise<PatchInput> {
  const { size } = await stat(path)
  return { size, read: (range) => createReadStream(path, range && { start: range.start, end: range.end - 1 }) }
}
