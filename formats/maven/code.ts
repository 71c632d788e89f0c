/** Tells whether the stored files of a mirrored version include its artifact. Resolvers download many POMs, and only some of their jars. */
import type { StoredVersionFiles } from '../../protocol/format/installed.js'
import { artifactAt, checksumOf, roleOf } from './layout.js'
import { readPomModel } from './pom.reader.js'

/** These files come with the artifact, and say nothing about its contents. */
const BESIDE = /^-(?:sources|javadoc|cyclonedx)\.|\.(?:asc|sig|sigstore|json|xml)$/

export async function lacksCode({ files, open, reading }: StoredVersionFiles): Promise<boolean> {
  const isCode = (path: string) => !roleOf(path) && !checksumOf(path) && !BESIDE.test(artifactAt(path)?.rest ?? '')
  if (files.some(({ path }) => isCode(path))) return false
  const pom = files.findLast(({ path }) => path.endsWith('.pom'))
  return !pom || (await readPomModel((await open(pom)).read(), undefined, reading)).packaging !== 'pom'
}
