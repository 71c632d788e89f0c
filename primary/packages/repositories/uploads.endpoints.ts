/**
 * Uploads of bare files: in one request, or in parts that can be continued after a broken connection. The upload belongs to its user and
 * repository. Its id contains the size of the file, so that nothing has to be kept beside the bytes.
 */
import { createHash, randomBytes } from 'node:crypto'
import { z } from 'zod'
import type { HashName, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { BareFileSupport } from '../../../protocol/format/bare-file.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { FORMER_PUBLISH_NAMES, withFormerFields } from '../../../protocol/rest/shapes/former-names.js'
import { publishedShape, uploadShape } from '../../../protocol/rest/shapes/records.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { lru } from '../../../protocol/runtime/lru.js'
import type { Upload } from '../../../protocol/stores/blobs/store.js'
import type { PublishTarget } from '../../../protocol/stores/publish-target.js'
import { type BareFilesOptions, checkName, notPublishable, publishBareFile } from './bare-files.js'
import { readComponentForm } from './component-form.js'

/** In bytes. An operator can set a lower limit (`CAIRN_MAX_UPLOAD_BYTES`). */
const FILE_LIMIT = 1024 ** 4
/** Number of complete uploads that are remembered, so that they can be published again after a refusal or a lost reply. */
const COMPLETE_UPLOADS = 1000
/** Bytes that no record names are deleted after a day. */
const COMPLETE_UPLOAD_MS = 12 * 3_600_000

const fileName = z
  .string()
  .min(1)
  .max(255)
  .regex(/^[^/\\\p{Cc}]+$/u)
const fields = z.record(z.string().max(64), z.string().max(4096)).meta({
  description: 'What the file itself does not tell, such as `path` (generic) or `coordinates` (Maven)',
})

export function uploadEndpoints(options: BareFilesOptions) {
  const complete = lru<StoredBlob>(COMPLETE_UPLOADS, COMPLETE_UPLOAD_MS)
  const supportOf = (repository: RepositoryRecord): BareFileSupport => {
    const support = options.formats.find((format) => format.name === repository.format)?.bareFiles
    if (!support) throw notPublishable(repository)
    return support
  }
  /** `name`: of the file, if it is known. A file of another kind is refused before its bytes are sent. */
  const targetOf = (repository: RepositoryRecord, principal: Principal, name?: string): PublishTarget => {
    const { target } = options.open(repository, principal)
    if (!target)
      throw new RegistryError(
        'unsupported',
        `${repository.key} is a ${repository.type} repository: publish to a local one`,
        {
          code: 'not_writable',
        },
      )
    const { endings } = supportOf(repository)
    if (name !== undefined) checkName(name, endings)
    return target
  }
  /** Computed on arrival, so that the file need not be read or written again for them. */
  const hashesOf = ({ format }: RepositoryRecord) => options.formats.find(({ name }) => name === format)?.hashes ?? []
  // Only the file tells which package it belongs to, so access to the package is checked when the file is published.
  const own = { access: { repository: 'publish', isHandedOn: true } } as const
  return [
    endpoint({
      name: 'uploads.put',
      method: 'PUT',
      path: `${API}/repositories/{key}/upload/{name}`,
      summary: 'Publishes a bare file as the client of its ecosystem would. Fields are given in the query',
      ...own,
      query: z.object({}).catchall(z.string().max(4096)),
      body: 'stream',
      reply: publishedShape,
      status: 201,
      handle: async ({ repository, principal, params, query, request }) => {
        const name = fileNameOf(params.name)
        const target = targetOf(repository, principal, name).noting(request.receipt)
        const { body, length, signal } = request
        const size = length === undefined ? {} : { length }
        const stored = await target.receive(body, { limit: FILE_LIMIT, hashes: hashesOf(repository), signal, ...size })
        const received = { name, stored, fields: query as Record<string, string> }
        return publishedJson(
          await publishBareFile(options, { repository, principal, request, addressed: params.key }, received),
        )
      },
    }),
    endpoint({
      name: 'uploads.component',
      method: 'POST',
      path: `${API}/repositories/{key}/components`,
      summary:
        "Publishes the files of a form of Nexus's components API. Also at /service/rest/v1/components?repository=",
      ...own,
      body: 'stream',
      reply: 'empty',
      handle: async ({ repository, principal, params, request }) => {
        const target = targetOf(repository, principal).noting(request.receipt)
        const writing = { limit: FILE_LIMIT, hashes: hashesOf(repository), signal: request.signal }
        const files = await readComponentForm(request, supportOf(repository), (bytes) => target.receive(bytes, writing))
        let told: Record<string, string> | undefined
        for (const file of files) {
          const received = { ...file, fields: { ...told, ...file.fields } }
          const { companions } = await publishBareFile(
            options,
            { repository, principal, request, addressed: params.key },
            received,
          )
          told ??= companions?.fields
        }
      },
    }),
    endpoint({
      name: 'uploads.begin',
      method: 'POST',
      path: `${API}/repositories/{key}/uploads`,
      summary: 'Begins the upload of a bare file in several requests',
      ...own,
      body: z.strictObject({ size: z.number().int().min(0).max(FILE_LIMIT), name: fileName.optional() }),
      reply: uploadShape,
      status: 201,
      handle: async ({ repository, principal, body: { size, name } }) => {
        const target = targetOf(repository, principal, name)
        await target.checkRoom(size)
        const id = `${size}-${randomBytes(16).toString('hex')}`
        await target.begin(keyOf(repository, principal, id))
        return { id, offset: 0, size }
      },
    }),
    endpoint({
      name: 'uploads.get',
      method: 'GET',
      path: `${API}/repositories/{key}/uploads/{id}`,
      summary: 'Returns how many bytes of an upload have arrived',
      ...own,
      reply: uploadShape,
      handle: async ({ repository, principal, params: { id } }) => {
        const target = targetOf(repository, principal)
        const size = sizeIn(id)
        if (complete.has(keyOf(repository, principal, id))) return { id, offset: size, size }
        return { id, offset: (await resume(target, repository, principal, id)).offset, size }
      },
    }),
    endpoint({
      name: 'uploads.append',
      method: 'PATCH',
      path: `${API}/repositories/{key}/uploads/{id}`,
      summary: 'Adds bytes to an upload. They must begin where the previous ones ended',
      ...own,
      query: z.strictObject({ offset: z.coerce.number().int().min(0).max(FILE_LIMIT) }),
      body: 'stream',
      reply: uploadShape,
      handle: async ({ repository, principal, params: { id }, query, request: { body, signal, receipt } }) => {
        const upload = await resume(targetOf(repository, principal).noting(receipt), repository, principal, id)
        if (upload.offset !== query.offset)
          throw new RegistryError('conflict', `The upload has ${upload.offset} bytes; continue there`, {
            code: 'wrong_offset',
          })
        const size = sizeIn(id)
        return { id, offset: await upload.append(body, { limit: size, hashes: hashesOf(repository), signal }), size }
      },
    }),
    endpoint({
      name: 'uploads.publish',
      method: 'POST',
      path: `${API}/repositories/{key}/uploads/{id}/publish`,
      summary: 'Publishes an upload that is complete. Can be repeated, with other fields after a refusal',
      ...own,
      body: z.strictObject({ name: fileName, fields: fields.default({}) }),
      reply: publishedShape,
      status: 201,
      handle: async ({ repository, principal, params: { id, key: addressed }, body, request }) => {
        const target = targetOf(repository, principal, body.name).noting(request.receipt)
        const key = keyOf(repository, principal, id)
        const stored =
          complete.get(key) ??
          (await finish(await resume(target, repository, principal, id), sizeIn(id), hashesOf(repository)))
        complete.set(key, stored)
        return publishedJson(
          await publishBareFile(options, { repository, principal, request, addressed }, { ...body, stored }),
        )
      },
    }),
    endpoint({
      name: 'uploads.cancel',
      method: 'DELETE',
      path: `${API}/repositories/{key}/uploads/{id}`,
      summary: 'Gives up an upload',
      ...own,
      reply: 'empty',
      handle: async ({ repository, principal, params: { id }, request }) => {
        await (await resume(targetOf(repository, principal).noting(request.receipt), repository, principal, id)).abort()
      },
    }),
  ]
}

async function resume(
  target: PublishTarget,
  repository: RepositoryRecord,
  principal: Principal,
  id: string,
): Promise<Upload> {
  const upload = await target.resume(keyOf(repository, principal, id))
  if (!upload) throw new RegistryError('missing', 'There is no such upload; begin again', { code: 'upload_missing' })
  return upload
}

async function finish(upload: Upload, size: number, hashes: readonly HashName[]): Promise<StoredBlob> {
  if (upload.offset !== size)
    throw new RegistryError('conflict', `Only ${upload.offset} of ${size} bytes have arrived`, { code: 'wrong_offset' })
  return upload.commit({ hashes })
}

function keyOf({ scope }: RepositoryRecord, { name }: Principal, id: string): string {
  return createHash('sha256').update(['bare', scope, name, id].join('\0')).digest('hex')
}

/** The size can be trusted: it is part of the upload's key, so an id with another size finds no upload. */
function sizeIn(id: string): number {
  return Number(/^(\d{1,13})-/.exec(id)?.[1] ?? 0)
}

function fileNameOf(text: string): string {
  const name = fileName.safeParse(text)
  if (!name.success) throw new RegistryError('invalid', 'The address ends with the name of the file')
  return name.data
}

function publishedJson({
  published,
  quarantineReason,
  companions,
}: Awaited<ReturnType<typeof publishBareFile>>): z.input<typeof publishedShape> {
  return {
    published,
    ...(quarantineReason !== undefined &&
      withFormerFields(FORMER_PUBLISH_NAMES, { quarantine_reason: quarantineReason })),
    companions: companions ?? null,
  }
}
