/** Fetches objects from another LFS server. A folder is added to the upstream's address, so one repository can mirror a whole Git host. */
import { z } from 'zod'
import { validate } from '../../protocol/api/body.js'
import { RegistryError } from '../../protocol/errors.js'
import type { FileLocator, LocatedFile, UpstreamProtocol } from '../../protocol/format/upstream.js'
import { encodePath } from '../../protocol/http/path.js'
import { parseJson } from '../text/json.js'
import { LFS_TYPE } from '../text/lfs-batch.js'
import { quoted } from '../text/quoted.js'
import { objectAt } from './paths.js'

/** 422 is the answer to a wrong size. */
const ABSENT = [404, 410, 422]
/** An upstream may add credentials to the download, but may not change how it is transferred. */
const OF_TRANSFER =
  /^(?:host|connection|keep-alive|upgrade|expect|te|range|(?:accept|transfer)-encoding|content-length)$/i

const action = z.object({
  href: z.url({ protocol: /^https?$/ }),
  header: z.record(z.string().regex(/^[\w-]{1,100}$/), z.string().regex(/^[ -~]{0,8000}$/)).nullish(),
})
const answer = z.object({
  actions: z.object({ download: action.nullish() }).nullish(),
  error: z.object({ code: z.number(), message: z.string().catch('') }).nullish(),
})
const answers = z.object({ objects: z.tuple([answer]) })

export const upstream: UpstreamProtocol = {
  whereToFind: 'git lfs env prints it as Endpoint',
  isUndated: true,
  locateFile,
}

async function locateFile(path: string, source: FileLocator): Promise<LocatedFile | undefined> {
  const object = objectAt(path)
  if (!object) return undefined
  const { folder, oid, size } = object
  const reply = await source.get(`${source.base}${encodePath(folder)}objects/batch`, {
    headers: { accept: LFS_TYPE, 'content-type': LFS_TYPE },
    body: Buffer.from(JSON.stringify({ operation: 'download', transfers: ['basic'], objects: [{ oid, size }] })),
  })
  if (!reply) return undefined
  const [{ actions, error }] = validate(parseJson(reply.body), answers, 'batch').objects
  if (error && ABSENT.includes(error.code)) return undefined
  if (!actions?.download)
    throw new RegistryError(
      'upstream',
      `The upstream offers no download of ${oid}${error ? `: ${quoted(error.message)}` : ''}`,
    )
  const { href, header } = actions.download
  const headers = Object.entries(header ?? {}).flatMap(([name, value]) =>
    OF_TRANSFER.test(name) ? [] : [[name.toLowerCase(), value]],
  )
  return { url: href, credentials: Object.fromEntries(headers), promised: { sha256: oid }, size }
}
