/**
 * A new pack can get the number of a lost one that the inventory does not know. If an administrator then puts the lost one back, one of the two gets a new number.
 * Renaming is safe, since no checksum covers the number, and a blob may have records in several packs.
 */
import { readdir, rename } from 'node:fs/promises'
import type { PackInventory } from './inventory.js'
import { isPackName, numberOfPack, renumbered } from './pack.js'

/** Only the process that owns the packs may call this, before it loads them. Returns whether any was renamed. */
export async function renumberDuplicates(folder: string, inventory: PackInventory): Promise<boolean> {
  const names = (await readdir(folder).catch(() => [])).filter(isPackName).sort()
  const numbers = names.map(numberOfPack)
  const duplicates = names.filter((_, i) => numbers[i] === numbers[i - 1])
  let last = numbers.at(-1) ?? 0
  for (const name of inventory.expected.keys()) last = Math.max(last, numberOfPack(name))
  for (const name of duplicates) {
    await inventory.release(name)
    await rename(`${folder}/${name}`, `${folder}/${renumbered(name, ++last)}`)
  }
  return duplicates.length > 0
}
