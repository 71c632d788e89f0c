/** What the media type of a layer says about its contents. Tools such as oras push any file as a layer, under any type. */

/** Texts, signatures, attestations and SBOMs. */
const DOCUMENT = /^text\/|[/+.](?:json|xml|ya?ml|cose|prov|pgp-signature)(?:;|$)/

export function isFileSystem({ mediaType }: { mediaType: string }): boolean {
  return /[./]tar\b/.test(mediaType)
}

/** A type that Cairn does not know may be that of a jar or a program, so only documents are left out. */
export function mayHoldPackages(layer: { mediaType: string }): boolean {
  return isFileSystem(layer) || !DOCUMENT.test(layer.mediaType)
}
