/** Fetches objects from another LFS server. A folder is added to the upstream's address, so one repository can mirror a whole Git host. */
import { z } from 'zod'
import type { AskUpstream } from '../../protocol/format/consult.js'
import type { FileLocator, LocatedFile, UpstreamProtocol } from '../../protocol/format/upstream.js'
import { validate } from '../../protocol/http/body.js'
import { encodePath } from '../../protocol/http/path.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { parseJson } from '../text/json.js'
import { LFS_TYPE, type LfsObject } from '../text/lfs-batch.js'
import { quoted } from '../text/quoted.js'
import { objectAt, objectPath, type PlacedObject } from './paths.js'

/** 422 is the answer to a wrong size. */
const ABSENT = [404, 410, 422]
/** In characters: how much of an upstream's error message is passed on. */
const MOST_WORDS = 500
/** An upstream may add credentials to the download, but may not change how it is transferred. */
const OF_TRANSFER =
  /^(?:host|connection|keep-alive|upgrade|expect|te|range|(?:accept|transfer)-encoding|content-length)$/i

const action = z.object({
  href: z.url({ protocol: /^https?$/ }),
  header: z.record(z.string().regex(/^[\w-]{1,100}$/), z.string().regex(/^[ -~]{0,8000}$/)).nullish(),
})
const actions = z.object({ download: action.nullish() }).nullish()
const answer = z.object({
  actions,
  /** The name of `actions` in a draft of the protocol, which git-lfs still reads. */
  _links: actions.catch(undefined),
  error: z.object({ code: z.number(), message: z.string().catch('') }).nullish(),
})
const answers = z.object({ objects: z.tuple([answer]) })
const refusal = z.object({ message: z.string() })
/** An answer that cannot be read fails only its own object. */
const manyAnswers = z.object({ objects: z.array(answer.extend({ oid: z.string() }).nullable().catch(null)) })

export const upstream: UpstreamProtocol = {
  whereToFind: 'git lfs env prints it as Endpoint',
  probe: {
    entry: {
      paths: ['objects/batch'],
      pattern: /"objects"/,
      query: {
        headers: { accept: LFS_TYPE, 'content-type': LFS_TYPE },
        body: JSON.stringify({ operation: 'download', objects: [{ oid: '0'.repeat(64), size: 1 }] }),
      },
    },
  },
  isUndated: true,
  locateFile,
}

/** The code of the error with which an upstream refuses a whole batch in its own words, as when a quota is used up. */
export const BATCH_FORBIDDEN = 'batch_forbidden'

/** An upstream's error for one object. Clients print it, so they get its code and its words. */
export class ObjectRefusal extends RegistryError {
  readonly status: number

  constructor({ code, message }: { code: number; message: string }) {
    super(ABSENT.includes(code) ? 'missing' : 'upstream', printable(message))
    this.status = code
  }
}

/**
 * Asks in one batch which objects of one folder the upstream has. The keys of the result are their ids. An error of another kind than
 * `missing` stands for an answer that is neither yes nor no. Throws `unavailable` and `upstream`.
 */
export async function askForObjects(
  ask: AskUpstream,
  objects: readonly PlacedObject[],
): Promise<Map<string, boolean | RegistryError>> {
  const [first] = objects
  if (!first) return new Map()
  const path = `./${encodePath(first.folder)}objects/batch`
  const { status, body, announce } = await ask({ path, ...batchFor(objects), repeatsPost: true })
  if (status === 404 || status === 410) return new Map(objects.map(({ oid }) => [oid, false]))
  const said = manyAnswers.safeParse(jsonIn(body)).data
  if (status !== 200 || !said) {
    const reason = refusal.safeParse(jsonIn(body)).data
    if (status === 403 && reason)
      throw new RegistryError('upstream', printable(reason.message), { code: BATCH_FORBIDDEN })
    const sentence = `The upstream does not say which objects it has; its status was ${status}`
    throw new RegistryError('upstream', sentence + reasonIn(reason))
  }
  const byId = new Map(said.objects.map((one) => [one?.oid, one]))
  return new Map(
    objects.map((object) => {
      const { oid } = object
      const { actions, _links, error } = byId.get(oid) ?? {}
      if (error) return [oid, new ObjectRefusal(error)]
      const download = actions?.download ?? _links?.download
      if (download) announce?.(objectPath(object), locatedBy(download, object))
      return [oid, download ? true : notOffered(oid, error)]
    }),
  )
}

async function locateFile(path: string, source: FileLocator): Promise<LocatedFile | undefined> {
  const object = objectAt(path)
  if (!object) return undefined
  const { folder, oid } = object
  const reply = await source.get(`${source.base}${encodePath(folder)}objects/batch`, batchFor([object]))
  if (!reply) return undefined
  const [{ actions, _links, error }] = validate(parseJson(reply.body), answers, 'batch').objects
  if (error && ABSENT.includes(error.code)) return undefined
  const download = actions?.download ?? _links?.download
  if (!download) throw notOffered(oid, error)
  return locatedBy(download, object)
}

function locatedBy({ href, header }: z.output<typeof action>, { oid, size }: LfsObject): LocatedFile {
  const headers = Object.entries(header ?? {}).flatMap(([name, value]) =>
    OF_TRANSFER.test(name) ? [] : [[name.toLowerCase(), value]],
  )
  return { url: href, credentials: Object.fromEntries(headers), promised: { sha256: oid }, size }
}

function batchFor(wanted: readonly LfsObject[]): { headers: Record<string, string>; body: Buffer } {
  const objects = wanted.map(({ oid, size }) => ({ oid, size }))
  return {
    headers: { accept: LFS_TYPE, 'content-type': LFS_TYPE },
    body: Buffer.from(JSON.stringify({ operation: 'download', transfers: ['basic'], objects })),
  }
}

function notOffered(oid: string, error: { message: string } | null | undefined): RegistryError {
  return new RegistryError('upstream', `The upstream offers no download of ${oid}${reasonIn(error)}`)
}

function printable(message: string): string {
  return message.slice(0, MOST_WORDS).replace(/\p{Cc}/gu, ' ')
}

function reasonIn(error: { message: string } | null | undefined): string {
  return error ? `: ${quoted(error.message, MOST_WORDS)}` : ''
}
