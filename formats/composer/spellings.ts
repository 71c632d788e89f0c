/**
 * Composer compares numbers, so it could install 1.00.0 in place of 1.0.0. A release therefore keeps its first spelling, also after it was
 * removed or withheld. Such versions cannot be listed, so the likely spellings are looked up one by one.
 */

import type { RouteCall } from '../../protocol/format/route.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { plainPath } from './path.js'
import { canonicalVersion, compareVersions } from './version.js'

/** Each number doubles the spellings. */
const MOST_PADDED = 4

/** `version`: a release in its canonical spelling. */
export async function refuseOtherSpelling(call: RouteCall<unknown>, name: string, version: string): Promise<void> {
  const other = (await listedSpelling(call, name, version)) ?? (await hiddenSpelling(call, name, version))
  if (other === undefined) return
  const sentence = `${name} ${other} was published here, and Composer takes ${version} for the same version`
  throw new RegistryError('conflict', sentence, { code: 'version_taken' })
}

async function listedSpelling(call: RouteCall<unknown>, name: string, version: string): Promise<string | undefined> {
  try {
    for await (const { version: other } of call.repository.versions(name))
      if (other !== version && compareVersions(other, version) === 0) return other
  } catch (error) {
    // A package whose versions are all withheld can still get a new one.
    if (!isForbidden(error)) throw error
  }
  return undefined
}

async function hiddenSpelling(call: RouteCall<unknown>, name: string, version: string): Promise<string | undefined> {
  for (const other of likelySpellings(version)) {
    const isTaken = await call.repository.version(name, other).catch((error: unknown) => {
      if (!isForbidden(error)) throw error
      return true
    })
    if (isTaken || (await call.target().removed(plainPath(name, other)))) return other
  }
  return undefined
}

/** The other spellings in which a number has no leading zero, or two digits as in a date. */
function likelySpellings(version: string): string[] {
  let spellings = ['']
  for (const [at, part] of (version.match(/\d+\D*/g) ?? []).entries()) {
    const bare = part.replace(/^0+(?=\d)/, '')
    const forms = at < MOST_PADDED && /^\d(?!\d)/.test(bare) ? [bare, `0${bare}`] : [bare]
    spellings = spellings.flatMap((start) => forms.map((form) => start + form))
  }
  return spellings.flatMap((one) => canonicalVersion(one) ?? []).filter((one) => one !== version)
}

function isForbidden(error: unknown): boolean {
  return error instanceof RegistryError && error.kind === 'forbidden'
}
