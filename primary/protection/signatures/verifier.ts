/**
 * Applies one policy and one trust root to the signatures that a format has found. It knows no format and uses no network. This module
 * and Sigstore's libraries are loaded when the first version is verified.
 */

import type { SignaturePolicy } from '../../../protocol/contract/records/signature-policy.js'
import type { Signature, SignatureDocument, SignedFile } from '../../../protocol/format/signatures.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { matches } from '../../../protocol/runtime/glob.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { oneLine } from '../../packages/admission/panel.js'
import { goodSignatureOf } from '../../packages/openpgp/verify.js'
import { verifyNotation } from './notation.js'
import { ownerOf, type ParsedSigner, parseSigners } from './signers.js'
import { verifySigstore } from './sigstore.js'
import { parseTrustRoot, type TrustRoot } from './trust-root.js'
import { type FileVerdict, hasExpired, unverified, type VerifiedSignature } from './verdict.js'

/** Limits for one file: the number of documents that are read, and of signatures in each. */
const MOST_DOCUMENTS = 100
const MOST_SIGNATURES = 20
const MOST_REASONS = 3
/** A version that arrives file by file, or is promoted, is verified several times in a row. */
const REMEMBERED = 1000

export class PolicyVerifier {
  readonly #signers: ParsedSigner[]
  readonly #needsProvenance: boolean
  readonly #root: TrustRoot | undefined
  readonly #nowMs: () => number
  readonly #recent = lru<VerifiedSignature>(REMEMBERED)

  /** `trustRoot`: the text of trusted_root.json. */
  constructor(policy: SignaturePolicy, trustRoot: string | undefined, nowMs: () => number) {
    this.#signers = parseSigners(policy.signers)
    this.#needsProvenance = policy.needsProvenance
    this.#root = trustRoot === undefined ? undefined : parseTrustRoot(trustRoot)
    this.#nowMs = nowMs
  }

  /** `name`: the package's name. `label`: the file's name in messages. Throws if bytes or an upstream are unavailable. */
  async verify({ file, documents }: SignedFile, name: string, label: string): Promise<FileVerdict> {
    const about = { path: file.path, sha256: file.digest }
    const reasons = new Set<string>()
    const failedIn: string[] = []
    let count = 0
    try {
      for await (const document of documents()) {
        if (++count > MOST_DOCUMENTS) throw unverified(`It has more than ${MOST_DOCUMENTS} signatures`)
        const key = document.file && `${name}\0${file.path}\0${file.digest}\0${document.file.digest}`
        const known = key ? this.#recent.get(key) : undefined
        const found = known && !hasExpired(known, this.#nowMs()) ? known : await this.#firstGood(document, name)
        if (!Array.isArray(found)) {
          if (key) this.#recent.set(key, found)
          return {
            ...about,
            state: 'verified',
            sentence: oneLine(`${label} is signed by ${found.signer}`),
            signature: found,
          }
        }
        for (const reason of found) reasons.add(reason)
        if (found.length > 0 && document.file) failedIn.push(document.file.digest)
      }
    } catch (error) {
      reasons.add(reasonIn(error))
    }
    const wanted = this.#needsProvenance ? 'provenance' : 'signature'
    if (reasons.size === 0) return { ...about, state: 'missing', sentence: oneLine(`${label} has no ${wanted}`) }
    const sentence = oneLine(`${label} has no good ${wanted}. ${[...reasons].slice(0, MOST_REASONS).join('. ')}`)
    return { ...about, state: 'failed', sentence, failedIn }
  }

  /** Returns the reasons if no signature of the document counts. */
  async #firstGood(document: SignatureDocument, name: string): Promise<VerifiedSignature | string[]> {
    const signers = this.#signers.filter(({ packages = '*' }) => matches(packages, name))
    const reasons: string[] = []
    const note = (error: unknown) => void reasons.push(reasonIn(error))
    const signatures = (await document.read().catch(note)) ?? []
    for (const signature of signatures.slice(0, MOST_SIGNATURES)) {
      if (pace.isDue) await pace.rest()
      const found = await this.#verified(signature, signers, name).catch(note)
      if (found && (found.isProvenance || !this.#needsProvenance)) return found
    }
    return reasons
  }

  async #verified(signature: Signature, all: ParsedSigner[], name: string): Promise<VerifiedSignature | undefined> {
    if (!all.some(({ scheme }) => scheme === signature.scheme))
      throw unverified(`The policy has no signer for ${name} that signs with ${signature.scheme}`)
    if (signature.scheme === 'sigstore')
      return verifySigstore(
        signature,
        all.filter((one) => one.scheme === 'sigstore'),
        this.#root,
      )
    if (signature.scheme === 'notation')
      return verifyNotation(
        signature,
        all.filter((one) => one.scheme === 'notation'),
        this.#nowMs(),
      )
    const keys = all.flatMap((one) => (one.scheme === 'openpgp' ? one.keys : []))
    const { content, packets, type } = signature
    const { key, expiresMs } = await goodSignatureOf(keys, content, packets, type, this.#nowMs())
    return {
      scheme: 'openpgp',
      signer: ownerOf(key),
      isProvenance: false,
      ...(Number.isFinite(expiresMs) && { expiresMs }),
    }
  }
}

/** Returns why the signature is invalid. Any other kind of error is thrown again. */
function reasonIn(error: unknown): string {
  if (error instanceof RegistryError && (error.kind === 'invalid' || error.kind === 'too_large')) return error.message
  throw error
}
