/** Checksums and signatures that web servers keep beside a file, under its name with a suffix. */

const SUFFIX = /\.(?:md5|sha1|sha256|sha512|asc|sig|minisig|sigstore(?:\.json)?)$/

/** The path of the file that a checksum or signature is about; undefined: the path has no such suffix. */
export function fileBeside(path: string): string | undefined {
  const suffix = SUFFIX.exec(path)
  return suffix ? path.slice(0, suffix.index) : undefined
}
