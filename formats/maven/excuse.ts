/**
 * Tells a server's excuse with the status 200 from a file that has no checksum. Upstreams may have any bytes under any name, so a file is
 * refused only if it is labelled as a text, and also begins otherwise than its kind does.
 */
import { checkBeginning, isLabelledAsText } from '../text/checked-beginning.js'

/** An executable archive begins with a script, which has no `#!` if it also runs on Windows. */
const HEAD_BYTES = 64 * 1024
/** A comment or a document type may be longer than what is read, and UTF-16 has zero bytes. */
const XML = /<(?:\w{1,40}:)?(?:project|model|metadata|ivy-module)\b|<!|\0/
const BEGINNINGS: readonly [path: RegExp, beginning: RegExp][] = [
  [/\.(?:jar|war|ear|aar|zip|klib|hpi|nbm)$/, /^PK|^#!|\0/],
  [/\.(?:gz|tgz|bz2|xz|exe|dll|so|dylib)$/, /^#!|[\0\x8b]|^BZh/],
  [/\.pom$|\/(?:maven-metadata|ivy)\.xml$/, XML],
  [/\.module$/, /"formatVersion"/],
  // A signature follows the ending of its file. Other files with this ending are AsciiDoc.
  [/\.[a-z][a-z\d]{1,11}\.asc$/, /-----BEGIN PGP|^[\x80-\xff]/],
]

/** Throws `invalid`. */
export async function refuseExcuse(
  path: string,
  body: AsyncIterable<Uint8Array>,
  unconfirmedType?: string,
): Promise<void> {
  const [, beginning] = (isLabelledAsText(unconfirmedType) && BEGINNINGS.find(([kind]) => kind.test(path))) || []
  if (beginning) await checkBeginning(path, body, beginning, HEAD_BYTES)
}
