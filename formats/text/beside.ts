/** Checksums, signatures and notes that web servers keep beside a file, under its name with a suffix. */

const SUFFIX =
  /\.(?:(?:md5|sha1|sha256|sha384|sha512)(?:sum)?|asc|sig|minisig|pem|prov|provenance|metadata|sigstore(?:\.json)?)$/i
const MAX_SUFFIXES = 4

/** The paths of the files that a checksum or signature is about: `a.tgz.asc` and `a.tgz` for `a.tgz.asc.sha1`. */
export function filesBeside(path: string): string[] {
  const files: string[] = []
  for (let file = path; files.length < MAX_SUFFIXES && SUFFIX.test(file); files.push(file))
    file = file.replace(SUFFIX, '')
  return files
}
