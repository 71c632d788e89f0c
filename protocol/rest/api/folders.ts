/** Lists one folder of a repository, for people who browse. */
import { z } from 'zod'
import { refuseStale } from '../../registry/access/refusal.js'
import { readFolder } from '../../registry/serving/folder.js'
import { RegistryError } from '../../runtime/errors.js'
import { folderShape } from '../shapes/contents.js'
import { after, limit } from '../shapes/page.js'
import { endpoint } from './endpoint.js'
import type { ReadOptions } from './read-options.js'

export function foldersEndpoint({ gate, open }: ReadOptions) {
  return endpoint({
    name: 'folders.get',
    method: 'GET',
    path: '/api/v1/repositories/{key}/folders',
    summary: 'One folder of a repository: its files, and the folders in it',
    access: { repository: 'see' },
    query: z.strictObject({
      path: z
        .string()
        .max(4096)
        .regex(/^$|[^/]\/$/, 'must be empty, or end with a slash')
        .default(''),
      after,
      limit,
    }),
    reply: folderShape,
    handle: async ({ repository, principal, query }) => {
      refuseStale(gate, repository)
      const { path: folder, after: from, limit: most } = query
      const { entries, next } = await readFolder(
        open(repository, principal),
        { folder, after: from, limit: most, allowedPrefixes: gate.allowedPrefixes(principal, repository) },
        (path) => gate.maySeeMetadata(principal, repository, path),
      )
      if (folder !== '' && from === undefined && entries.length === 0 && next === null)
        throw new RegistryError('missing', `${repository.key} has no folder ${folder}`, { code: 'folder_missing' })
      const items = entries.map(({ name, file }) => ({
        name,
        path: folder + name,
        is_folder: file === undefined,
        size: file?.size ?? null,
        published_at: file?.publishedAt ?? null,
        package: file?.package ?? null,
        version: file?.version ?? null,
      }))
      return { items, next }
    },
  })
}
