/**
 * Refuses a source whose address leads to this registry, as it does after the switch. A round would take Cairn's own lists for the source's,
 * copy other repositories and delete imported files, and a verification would compare Cairn with itself.
 */
import { z } from 'zod'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import type { ImportParts } from './parts.js'
import type { PlannedRepository } from './plan.js'
import type { SourceHttp } from './source-http.js'

const health = z.object({ fleet: z.string() })

/** `http` must have had a reply. An address that names a repository which the plan does not write to is a deliberate copy, and passes. */
export async function refuseOwnAddress(
  { fleet, metadata }: Pick<ImportParts, 'fleet' | 'metadata'>,
  http: SourceHttp,
  url: URL,
  planned: readonly PlannedRepository[],
): Promise<void> {
  const isOther = (name: string) => metadata.repository(name) && !planned.some(({ key }) => key === name)
  if (!http.mayBeCairn || url.pathname.split('/').some(isOther)) return
  const reply = await http.get('/health', { isAnonymous: true, limit: 64 * 1024 }).catch((error: unknown) => {
    // Another product may answer this path in any way.
    if (error instanceof RegistryError) return undefined
    throw error
  })
  if (!reply || health.safeParse(jsonIn(reply.body.toString())).data?.fleet !== fleet) return
  throw new RegistryError('invalid', `${url.host} leads to this registry, and no longer to the old one`, {
    code: 'invalid_source',
  })
}
