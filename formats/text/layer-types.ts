/** What the media type of a layer says about its contents. Tools such as oras push any file as a layer, under any type. */

const EVIDENCE = /in-toto|dsse|sigstore|cosign|spdx|cyclonedx|jose|cose|provenance|pgp-signature/

export function isFileSystem({ mediaType }: { mediaType: string }): boolean {
  return /[./]tar\b/.test(mediaType)
}

/**
 * Whether a layer is labelled as a signature, an attestation or an SBOM. Clients seldom fetch these through a cache, so a missing one is no
 * gap. One that is stored is read like any other layer, because the label may be wrong.
 */
export function isEvidence(layer: { mediaType: string }): boolean {
  return !isFileSystem(layer) && EVIDENCE.test(layer.mediaType)
}
