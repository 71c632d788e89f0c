/**
 * Builds as Artifactory's clients name them, by name and number, and the places where their outputs are now. Everybody may report a build
 * under any name, so a name that several accounts use means the caller's own builds, or is refused.
 */
import type { z } from 'zod'
import type { FileRecord } from '../../../contract/records/packages.js'
import type { Reply } from '../../../http/reply.js'
import { RegistryError } from '../../../runtime/errors.js'
import { someOf } from '../../../runtime/some-of.js'
import { searchArtifacts } from '../../api/search.js'
import { buildList, buildOutputList } from '../../shapes/builds.js'
import type { ForeignCall } from '../call.js'
import { laidOutReply } from '../layout.js'
import { callOwnApi } from './own-api.js'

export interface BuildName {
  name: string
  number: string
}

export interface PlacedOutput {
  path: string
  /** The repository that the build has published in. */
  origin: string
  /** The repositories that have these bytes at this path now, as far as the caller sees them. */
  holders: { key: string; file: FileRecord }[]
}

type BuildRecord = z.output<typeof buildList>['items'][number]

const MOST_RECORDS = 100

/** `rest`: NAME/NUMBER, where the name may have slashes. */
export function buildNamed(rest: string): BuildName {
  const slash = rest.lastIndexOf('/')
  return { name: rest.slice(0, slash), number: rest.slice(slash + 1) }
}

/** The records of one account, the newest first. Without a number, only the newest ones with that name are looked at. */
export async function buildRecords(call: ForeignCall, name: string, number?: string): Promise<BuildRecord[]> {
  const query = { full_name: name, ...(number !== undefined && { number }), limit: String(MOST_RECORDS) }
  const { items, next } = buildList.parse(await callOwnApi(call, 'GET', '/builds', { query }))
  const label = number === undefined ? name : `${name}/${number}`
  if (number !== undefined && next !== null)
    throw new RegistryError('conflict', `The build ${label} has more than ${MOST_RECORDS} records`)
  const own = items.filter(({ owner }) => owner === call.principal.user?.name)
  const owners = [...new Set(items.map(({ owner }) => owner))]
  if (own.length > 0 || owners.length <= 1) return own.length > 0 ? own : items
  throw new RegistryError(
    'conflict',
    `Several accounts have reported a build ${label}: ${someOf(owners)}. Use the token of the account that you mean`,
  )
}

/** GET /api/build/NAME/NUMBER. `jf` asks it to learn whether the build exists. Cairn keeps no modules. */
export async function describeBuild(call: ForeignCall): Promise<Reply> {
  const { name, number } = buildNamed(call.rest)
  const [record] = await buildRecords(call, name, number)
  if (!record) throw noBuild({ name, number })
  const started = record.started_at.replace(/Z$/, '+0000')
  return laidOutReply({ buildInfo: { name, number, started, url: record.url ?? undefined } })
}

/** undefined: there is no such build. */
export async function placedOutputs(
  call: ForeignCall,
  { name, number }: BuildName,
): Promise<PlacedOutput[] | undefined> {
  const records = await buildRecords(call, name, number)
  const outputs = new Map<string, PlacedOutput>()
  for (const { id } of records)
    for await (const { repository: origin, path, sha256 } of outputsOf(call, id))
      if (path !== null && sha256 !== null)
        outputs.set(`${sha256} ${path}`, { path, origin, holders: await holdersOf(call, path, sha256) })
  return records.length === 0 ? undefined : [...outputs.values()]
}

export function noBuild({ name, number }: BuildName): RegistryError {
  return new RegistryError('missing', `There is no build ${name}/${number} that you may see`)
}

async function* outputsOf(
  call: ForeignCall,
  id: string,
): AsyncGenerator<z.output<typeof buildOutputList>['items'][number]> {
  let after: string | null = null
  do {
    const query: Record<string, string> = { limit: '1000', ...(after !== null && { after }) }
    const page = buildOutputList.parse(await callOwnApi(call, 'GET', `/builds/${id}/outputs`, { query }))
    yield* page.items
    after = page.next
  } while (after !== null)
}

async function holdersOf(
  { parts, principal, request, scan }: ForeignCall,
  path: string,
  checksum: string,
): Promise<PlacedOutput['holders']> {
  const { found } = await searchArtifacts(parts, principal, { checksum, path, limit: 1000 }, request.signal)
  await scan.budget.spend(Math.max(1, found.length))
  return found.filter(({ key, file }) => {
    const record = parts.metadata.repository(key)
    return file.path === path && record?.type === 'local' && !record.snapshot
  })
}
