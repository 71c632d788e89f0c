/**
 * Derives the setting `redeploy`. In Artifactory, the right to delete allows overwriting, while here the repository allows it for all its
 * publishers. It is therefore switched on only if every publisher could overwrite before.
 */
import { RegistryError } from '../../../../protocol/runtime/errors.js'
import type { SourceRepository } from '../../source.js'
import type { SourceHttp } from '../../source-http.js'
import { targetRights } from './people.js'
import type { ArtifactoryRepository } from './repositories.js'

const ADVICE =
  'Artifactory lets accounts that may delete overwrite files. If your builds do that, set redeploy: true, which allows it for every publisher'

export async function withRedeploy(
  http: SourceHttp,
  root: string,
  repositories: readonly ArtifactoryRepository[],
): Promise<SourceRepository[]> {
  // Without the rights, the setting stays off. The plan's notes on people say why they could not be read.
  const rights = await targetRights(http, root, repositories).catch((error) => {
    if (error instanceof RegistryError) return []
    throw error
  })
  const overwrites = new Map<string, boolean>()
  for (const { repository, actions } of rights)
    if (actions.includes('write'))
      overwrites.set(repository, actions.includes('delete') && overwrites.get(repository) !== false)
  return repositories.map(({ project, grantPaths: _, hasCommonIndex: __, ...one }) => {
    // Tags of images move without the setting.
    if (one.type !== 'local' || one.format === 'oci') return one
    // A project has further publishers.
    const redeploy = !project && overwrites.get(one.name) === true
    return {
      ...one,
      settings: { ...one.settings, redeploy },
      losses: [...(one.losses ?? []), ...(redeploy ? [] : [ADVICE])],
    }
  })
}
