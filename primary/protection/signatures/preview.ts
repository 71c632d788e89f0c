/** Tries a policy on the stored versions. No verdict is stored, and no review changes. */

import type { SignaturePolicy } from '../../../protocol/contract/records/signature-policy.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { AdmissionContext } from '../../packages/admission/context.js'
import { storedManifests } from '../../packages/admission/stored.js'
import { shownAs } from '../../packages/admission/versions.js'
import type { SignatureVerdict } from './verdict.js'
import { type SignatureVerdicts, type StoredPackage, storedPackage } from './verdicts.js'

export interface PreviewPage {
  /** Versions that earlier pages have covered. */
  skip: number
  limit: number
  signal: AbortSignal
}

/** Versions that need no signature are left out, so a page may be shorter than its limit. */
export async function previewPolicy(
  verdicts: SignatureVerdicts,
  context: AdmissionContext,
  policy: SignaturePolicy,
  { skip, limit, signal }: PreviewPage,
): Promise<{ items: (SignatureVerdict & { package: string; shown: string })[]; isLast: boolean }> {
  const packages = new Map<string, StoredPackage>()
  const items = []
  let seen = 0
  for await (const manifest of storedManifests(context)) {
    signal.throwIfAborted()
    if (++seen <= skip) continue
    if (seen > skip + limit) return { items, isLast: false }
    const { package: name } = manifest
    const stored = packages.get(name) ?? storedPackage(context, name)
    packages.set(name, stored)
    const verdict = await verdicts
      .checkStored(context, manifest, { policy, asks: 'if-needed' }, stored)
      .catch(unreadable)
    if (verdict.state !== 'unchecked')
      items.push({ ...verdict, package: name, shown: shownAs(context.format, manifest).version })
  }
  return { items, isLast: true }
}

function unreadable(error: unknown): SignatureVerdict {
  if (error instanceof RegistryError)
    return { state: 'failed', sentence: `It cannot be verified now: ${error.message}`, files: [] }
  throw error
}
