/** The arrival of a manifest: checks that the revision is complete, and publishes it with all files that were sent before. */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { checkDigests, type Digests, digestsOf } from '../../protocol/http/digests.js'
import { changePackage, type PackageChange } from '../../protocol/registry/kinds/change-package.js'
import { recordedFiles } from '../../protocol/registry/retention/retention.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { encodeFacts } from '../text/facts.js'
import { kindOf } from './archive.js'
import { EMPTY_ENTRY, writeBinary } from './entry.js'
import { CONANFILE, CONANFILE_LIMIT, factsOfRecipe } from './facts.js'
import { haveSameFiles, MANIFEST, MANIFEST_LIMIT, parseManifest, type Sums } from './manifest.js'
import { filePath, labelOf, type Revision, recipeOf, textOf, uploadsOf, versionOf } from './reference.js'
import { isSameKind, type StagedFile, stagedFiles } from './staged.js'

const CONANINFO = 'conaninfo.txt'
const CONANINFO_LIMIT = 1024 * 1024

type Writer = Pick<RouteCall<unknown>, 'repository' | 'principal' | 'target'>

/** `bytes`: the manifest. */
export async function complete(call: Writer, revision: Revision, bytes: Buffer, expected: Digests): Promise<void> {
  const { repository } = call
  const { reference, recipe, binary } = revision
  const [name, version, uploads, of] = [
    textOf(reference),
    versionOf(revision),
    uploadsOf(reference),
    recipeOf(reference),
  ]
  const sums = await parseManifest(bytes)
  mainFile(revision, await sentFiles(repository, revision, sums), sums)
  const stored = await call.target().receive(singleChunk(bytes), { hashes: ['md5', 'sha1'], limit: bytes.length })
  checkDigests(expected, digestsOf(stored))
  const decide = async (): Promise<PackageChange | undefined> => {
    if (!call.target().record.redeploy && (await repository.version(name, version))) return undefined
    const staged = await sentFiles(repository, revision, sums)
    const main = mainFile(revision, staged, sums)
    // The first file keeps its bytes if the revision is removed and comes back. Archives may be packed anew.
    const sent = [main, ...staged.filter((one) => one !== main)]
    const files = sent.map(({ name: file, file: held }) => ({ ...held, path: filePath(revision, file) }))
    files.push({ ...stored, path: filePath(revision, MANIFEST) })
    const meta = binary
      ? writeBinary(await collect((await repository.open(main.file)).read(), CONANINFO_LIMIT))
      : await describe(repository, main)
    const publishedAt = call.target().now()
    const steps: Step[] = [{ kind: 'publish', manifest: { package: name, version, files, meta, publishedAt } }]
    if (await repository.version(uploads, version)) steps.push({ kind: 'remove', package: uploads, version })
    if (binary) return { steps, present: [{ package: name, version: recipe }] }
    const before = await repository.version(of.package, of.version)
    if (!before) steps.push({ kind: 'publish', manifest: { ...of, files: [], meta, publishedAt } })
    else if (before.meta !== meta) steps.push({ kind: 'amend', ...of, meta })
    return { steps }
  }
  await changePackage(call, name, decide, [uploads, of.package])
}

/**
 * The files that wait for the manifest. The jobs of a build matrix all upload the same recipe, and the first manifest takes the files of
 * the others along. So the files of a published revision with the same contents count as sent.
 */
async function sentFiles(repository: Repository, revision: Revision, sums: Sums): Promise<StagedFile[]> {
  const staged = await stagedFiles(repository, revision)
  const published = await repository.version(textOf(revision.reference), versionOf(revision))
  const start = filePath(revision, '').length
  const files = recordedFiles(published ?? { files: [] }).map((file) => ({ name: file.path.slice(start), file }))
  const manifest = files.find(({ name }) => name === MANIFEST)
  const bytes = manifest && (await collect((await repository.open(manifest.file)).read(), MANIFEST_LIMIT))
  if (!bytes || !haveSameFiles(sums, await parseManifest(bytes))) return staged
  const isMissing = ({ name }: StagedFile) => name !== MANIFEST && !staged.some((one) => isSameKind(one.name, name))
  return [...staged, ...files.filter(isMissing)]
}

/** The entry of a recipe's revision. */
async function describe(repository: Repository, { file }: StagedFile): Promise<string> {
  if (file.size > CONANFILE_LIMIT) return EMPTY_ENTRY
  const source = await collect((await repository.open(file)).read(), CONANFILE_LIMIT)
  return JSON.stringify(encodeFacts(factsOfRecipe(source.toString('utf8'))))
}

/** The file by which the client recognises a recipe or package. Throws `invalid` if the upload is not complete. */
function mainFile(revision: Revision, staged: StagedFile[], sums: Sums): StagedFile {
  const name = revision.binary ? CONANINFO : CONANFILE
  const main = staged.find((one) => one.name === name)
  if (!main) throw incomplete(revision, name)
  if (main.file.hashes.md5 !== sums.get(name))
    throw new RegistryError('invalid', `${MANIFEST} of ${labelOf(revision)} describes another ${name}`, {
      code: 'invalid_manifest',
    })
  if (revision.binary && !staged.some((one) => kindOf(one.name) === 'conan_package'))
    throw incomplete(revision, 'conan_package.tgz')
  return main
}

function incomplete(revision: Revision, file: string): RegistryError {
  const sentence = `${labelOf(revision)} is not complete: send ${file} before ${MANIFEST}`
  return new RegistryError('invalid', sentence, { code: 'incomplete_revision' })
}
