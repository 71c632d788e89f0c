/** The requests before a commit: the client has its card checked, asks how to send each file, and sends the large ones by Git LFS. */
import { z } from 'zod'
import type { RootCall } from '../../protocol/format/root-route.js'
import { readJson } from '../../protocol/http/body.js'
import { empty, json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { batchReply, type LfsAnswer, readBatch } from '../text/lfs-batch.js'
import { isStored, MOST_FILE_BYTES, receiveFile } from './blobs.js'
import { infoIn, MOST_CARD_BYTES, splitCard } from './card.js'
import { textOf } from './commit.js'
import { gitignore, MOST_GITIGNORE_BYTES } from './gitignore.js'
import { headOf } from './head.js'
import { lfsChoice } from './lfs-choice.js'
import { blobPath, checkFilePath, type ModelCall, nameIn } from './name.js'
import { blobId } from './tree-file.js'

const MOST_ATTRIBUTES_BYTES = 1024 * 1024
/** These clients make up the address of a commit that they find unnecessary, and then fail to parse it if the endpoint has a path. */
const FAILS_WITHOUT_CHANGES = /\bhf_hub\/(?:0\.|1\.[01]\.)/
const cardShape = z.object({ content: z.string().default('') })
const planShape = z.object({
  files: z.array(z.object({ path: z.string(), size: z.int().nonnegative(), sample: z.string().nullish() })).max(1000),
  gitIgnore: z.string().nullish(),
})

/** Clients never send their token with this. */
export async function validateCard({ request }: RootCall): Promise<Reply> {
  const { content } = await readJson(request, cardShape, MOST_CARD_BYTES)
  try {
    infoIn(splitCard(content).yaml)
    return json({ errors: [], warnings: [] })
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    return json({ error: error.message, errors: [{ message: error.message }] }, 400)
  }
}

/** A client leaves a file out of its commit if it has the `oid` of the reply. */
export async function planUpload(call: ModelCall<{ revision: string }>): Promise<Reply> {
  const { files: asked, gitIgnore } = await readJson(call.request, planShape)
  const { entry } = await headOf(call, call.params.revision)
  const isIgnored = gitignore(gitIgnore ?? (await textOf(call, entry.files.at('.gitignore'), MOST_GITIGNORE_BYTES)))
  const attributes = entry.files.at('.gitattributes')
  const isReadable = attributes && attributes.size <= MOST_ATTRIBUTES_BYTES
  const isForLfs = lfsChoice(isReadable ? await textOf(call, attributes, MOST_ATTRIBUTES_BYTES) : '')
  // One file that is sent again makes the client ask for the commit, and Cairn then answers with the existing one.
  const resent = FAILS_WITHOUT_CHANGES.test(call.request.headers.get('user-agent') ?? '')
    ? asked.find(({ path }) => entry.files.at(path))
    : undefined
  const files: object[] = []
  for (const file of asked) {
    const { path } = file
    call.request.signal.throwIfAborted()
    const before = entry.files.at(checkFilePath(path))
    files.push({
      path,
      uploadMode: before?.sha256 || (await isForLfs(file)) ? 'lfs' : 'regular',
      shouldIgnore: !before && (await isIgnored(path)),
      oid: before && file !== resent && (await isStored(call, blobId(before))) ? blobId(before) : undefined,
    })
  }
  return json({ files })
}

/** The client sends no credentials with a PUT, so its address is signed. */
export async function postBatch(call: ModelCall): Promise<Reply> {
  const target = call.target()
  const { operation, objects } = await readBatch(call.request)
  if (operation !== 'upload')
    throw new RegistryError('invalid', 'Models cannot be downloaded with Git; use hf download')
  const answers: LfsAnswer[] = []
  for (const { oid, size } of objects) {
    if (size > MOST_FILE_BYTES) throw pastLimit('A file', MOST_FILE_BYTES, 'bytes')
    const isNeeded = !(await isStored(call, oid))
    if (isNeeded) await target.checkRoom(size)
    const upload = isNeeded && { href: call.signedUrl(blobPath(nameIn(call.params), oid), 'PUT') }
    answers.push({ oid, size, ...(upload && { authenticated: true, actions: { upload } }) })
  }
  return batchReply(answers)
}

export async function putBlob(call: ModelCall<{ sha256: string }>): Promise<Reply> {
  await receiveFile(call, call.params.sha256)
  return empty(200)
}

export async function refuseXet(): Promise<Reply> {
  throw new RegistryError('missing', 'Cairn takes no uploads by Xet. Set HF_HUB_DISABLE_XET=1 and try again')
}
