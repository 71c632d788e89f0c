/** DELETE /artifactory/KEY/PATH. `jf` sends it for each file that a search has found, so it must not remove a file that the search left out. */

import type { Step } from '../../../contract/records/changes.js'
import type { FileRecord } from '../../../contract/records/packages.js'
import type { FormatRoute, RouteCall } from '../../../format/route.js'
import type { Reply } from '../../../http/reply.js'
import type { RepositoryCall } from '../../../registry/serving/calling.js'
import type { RequestTarget } from '../../../registry/serving/resolver.js'
import { RegistryError } from '../../../runtime/errors.js'
import { notOffered } from '../call.js'
import { unlessRefused } from './checksum-deploy.js'

export async function removeFile(call: RepositoryCall, route: FormatRoute, target: RequestTarget): Promise<Reply> {
  const path = target.path.slice(1)
  call.onCommit = async (steps) => {
    for (const step of steps) {
      const paths = await pathsRemovedBy(call, step)
      // Some formats remove the parts of a package together with it, such as the sources of a .dsc file.
      if (isJf(call) && paths.includes(path)) refuseOtherFiles(path, paths)
      if (!target.through) continue
      for (const removed of paths) {
        const file = await call.repository.file(removed).catch(unlessRefused)
        if (file) await refuseShadowed(call, file)
      }
    }
  }
  return route.handle(call)
}

export function isJf({ request }: RouteCall<unknown>): boolean {
  return /jfrog/i.test(request.headers.get('user-agent') ?? '')
}

/** Throws `conflict` if the virtual repository that the client has addressed serves another member's file in place of this one. */
export async function refuseShadowed(call: RouteCall<unknown>, { path, number }: FileRecord): Promise<void> {
  const virtual = call.addressed(path)
  const served = await virtual?.held().file(path).catch(unlessRefused)
  if (!virtual || !served || served.number === number) return
  throw new RegistryError(
    'conflict',
    `${virtual.key} serves ${path} from another member than ${call.repository.key}, which has such a file too. Delete it in the member that you mean`,
  )
}

async function pathsRemovedBy({ repository }: RepositoryCall, step: Step): Promise<string[]> {
  if (step.kind === 'withdraw') return [step.path]
  if (step.kind !== 'remove') return []
  const version = await repository.version(step.package, step.version).catch(unlessRefused)
  return version?.files.map(({ path }) => path) ?? []
}

/** A file's own signature or metadata, such as PATH.asc, may be removed with it. */
function refuseOtherFiles(named: string, removed: readonly string[]): void {
  if (removed.some((path) => path !== named && !path.startsWith(`${named}.`)))
    throw notOffered(
      'deleting one file of a version that has others',
      'Remove the whole version with "cairn remove KEY/PATH"',
    )
}
