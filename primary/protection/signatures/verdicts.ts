/** Computes and stores the verdict of a signature policy about a version. All other parts of the primary get their verdicts here. */

import type { Manifest, VersionKey } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { SignaturePolicy } from '../../../protocol/contract/records/signature-policy.js'
import { labelOf } from '../../../protocol/format/reason.js'
import type { SignatureSupport } from '../../../protocol/format/signatures.js'
import { matchesAny } from '../../../protocol/runtime/glob.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Admission } from '../../packages/admission/admission.js'
import type { AdmissionContext } from '../../packages/admission/context.js'
import { type PackageView, packageView } from '../../packages/admission/package-view.js'
import { storedVersion } from '../../packages/admission/stored.js'
import { shownAs, storedFiles } from '../../packages/admission/versions.js'
import { type SourceParts, type SourceRequest, signatureSource } from './source.js'
import type { StoredVerdict } from './tables.js'
import { type FileVerdict, hasExpired, type SignatureVerdict } from './verdict.js'
import type { PolicyVerifier } from './verifier.js'

export interface VerdictParts extends SourceParts {
  admission: Pick<Admission, 'contextOf'>
  metadata: Pick<Metadata, 'access'>
  /** ISO 8601. */
  now: () => string
}

export interface VersionCheck extends Pick<SourceRequest, 'asks'> {
  policy: SignaturePolicy
  manifest: Manifest
  view: PackageView
  tags: readonly string[]
}

/** A package whose stored versions are verified. */
export interface StoredPackage {
  view: PackageView
  tagsOf(version: string): Promise<string[]>
}

const MOST_VERIFIERS = 50
/** Raise it when verification changes, so that stored verdicts are made again. */
const VERIFICATION = 2

export class SignatureVerdicts {
  readonly #parts: VerdictParts
  /** Verifiers by their signers and trust root, so that stages with the same policy share what was verified. */
  readonly #verifiers = lru<PolicyVerifier>(MOST_VERIFIERS)

  constructor(parts: VerdictParts) {
    this.#parts = parts
  }

  /**
   * Verifies a stored version now, by the policy of `policyOf`, or by that of its own repository if that one has none. `unchecked`: there is
   * no policy, or it wants no signature of this version. `needsProvenance`: a plain signature does not count, whatever the policy accepts.
   */
  async verdictOf(
    repository: RepositoryRecord,
    version: VersionKey,
    policyOf: RepositoryRecord = repository,
    needsProvenance = false,
  ): Promise<SignatureVerdict> {
    const own = policyOf.signatures ?? repository.signatures
    if (!own) return unchecked(`${policyOf.key} has no signature policy`)
    const policy = needsProvenance ? { ...own, needsProvenance } : own
    const context = this.#parts.admission.contextOf(repository)
    const manifest = await this.stored(context, version)
    if (!manifest)
      return { state: 'missing', sentence: `No file of ${labelOf(version)} is in ${repository.key}`, files: [] }
    return this.checkStored(context, manifest, { policy, asks: 'never' })
  }

  /** The verdict by the repository's own policy: the stored one, unless something has changed since. */
  async current(repository: RepositoryRecord, version: VersionKey): Promise<SignatureVerdict & { checkedAt?: string }> {
    const { admission, tables } = this.#parts
    const { signatures: policy, scope } = repository
    if (!policy) return unchecked(`${repository.key} has no signature policy`)
    const context = admission.contextOf(repository)
    const manifest = await this.stored(context, version)
    if (!manifest) return unchecked('It is verified when its first file is requested')
    const known = await tables.verdict(scope, version)
    const isExpired = known?.files.some(({ signature }) => hasExpired(signature, Date.parse(this.#parts.now())))
    if (known && !isExpired && known.basis === (await this.#basisOf(context, manifest))) return known
    return this.keep(context, manifest, await this.checkStored(context, manifest, { policy, asks: 'never' }))
  }

  /** A version with the files that are stored of it. `paths`: files that its record may not name. */
  async stored(
    context: AdmissionContext,
    key: VersionKey,
    paths: readonly string[] = [],
  ): ReturnType<typeof storedVersion> {
    const { type, scope } = context.repository
    const known = type === 'remote' ? await this.#parts.tables.verdict(scope, key) : undefined
    return storedVersion(context, key, [...paths, ...(known?.files.map(({ path }) => path) ?? [])])
  }

  async checkStored(
    context: AdmissionContext,
    manifest: Manifest,
    how: Pick<VersionCheck, 'policy' | 'asks'>,
    { view, tagsOf }: StoredPackage = storedPackage(context, manifest.package),
  ): Promise<SignatureVerdict> {
    const tags = (await context.format.signatures?.())?.vouchesFor ? await tagsOf(manifest.version) : []
    return this.check(context, { ...how, manifest, view, tags })
  }

  /** Throws if bytes or an upstream are unavailable. */
  async check(context: AdmissionContext, check: VersionCheck): Promise<SignatureVerdict> {
    const { repository, format } = context
    const { policy, manifest, view, tags, asks } = check
    const { package: name, version } = manifest
    const support = await format.signatures?.()
    if (!support) return unchecked(`Versions of the format ${format.name} have no signatures`)
    if (matchesAny(policy.exempt, name)) return unchecked(`The policy exempts ${name}`)
    const source = signatureSource(this.#parts, { repository, format, name, view, asks })
    const signed = await support.find(manifest, source, tags)
    const verifier = await this.#verifierOf(policy)
    const files: FileVerdict[] = []
    for (const one of signed) {
      const label = one.file.path.slice(one.file.path.lastIndexOf('/') + 1)
      const verdict = await verifier.verify(one, name, label === version ? 'It' : label)
      files.push(repository.type === 'local' ? withAdvice(verdict, support) : verdict)
    }
    return summaryOf(files)
  }

  /** Stores a verdict by the repository's own policy. */
  async keep(context: AdmissionContext, manifest: Manifest, verdict: SignatureVerdict): Promise<StoredVerdict> {
    const { repository, format } = context
    const stored: StoredVerdict = {
      ...verdict,
      package: manifest.package,
      version: manifest.version,
      shown: shownAs(format, manifest).version,
      basis: await this.#basisOf(context, manifest),
      checkedAt: this.#parts.now(),
    }
    if (verdict.state !== 'unchecked') await this.#parts.tables.putVerdict(repository.scope, stored)
    return stored
  }

  async #basisOf({ repository, format, metadata }: AdmissionContext, manifest: Manifest): Promise<string> {
    const digests = storedFiles(manifest.files).map(({ digest }) => digest)
    // Where signatures are versions of their own, any change to the package may change a verdict.
    const stamp =
      (await format.signatures?.())?.vouchesFor && (await metadata.stamp(repository.scope, manifest.package))
    return sha256(
      JSON.stringify([
        VERIFICATION,
        repository.signatures,
        metadata.access('trustRoot', 'sigstore')?.at,
        digests.sort(),
        stamp,
      ]),
    )
  }

  async #verifierOf(policy: SignaturePolicy): Promise<PolicyVerifier> {
    const { metadata, now } = this.#parts
    const { PolicyVerifier } = await import('./verifier.js')
    const root = metadata.access('trustRoot', 'sigstore')?.document
    const key = sha256(JSON.stringify([policy.signers, policy.needsProvenance, root]))
    const verifier = this.#verifiers.get(key) ?? new PolicyVerifier(policy, root, () => Date.parse(now()))
    this.#verifiers.set(key, verifier)
    return verifier
  }
}

export function storedPackage(context: AdmissionContext, name: string): StoredPackage {
  let tags: Promise<Record<string, string>> | undefined
  return {
    view: packageView(context, name),
    tagsOf: async (version) => {
      tags ??= context.metadata.tags(context.repository.scope, name)
      return Object.entries(await tags).flatMap(([tag, named]) => (named === version ? [tag] : []))
    },
  }
}

/** A version's verdict is the worst verdict of its files. */
export function summaryOf(files: FileVerdict[]): SignatureVerdict {
  const worst =
    files.find(({ state }) => state === 'failed') ?? files.find(({ state }) => state === 'missing') ?? files[0]
  return worst ? { state: worst.state, sentence: worst.sentence, files } : unchecked('It needs no signature of its own')
}

function withAdvice(verdict: FileVerdict, { howToSign }: SignatureSupport): FileVerdict {
  return verdict.state === 'missing' ? { ...verdict, sentence: `${verdict.sentence}; ${howToSign}` } : verdict
}

function unchecked(sentence: string): SignatureVerdict {
  return { state: 'unchecked', sentence, files: [] }
}
