/** The users and organisations of Gitea, which own its packages. An account that is no administrator's sees its own and the visible organisations. */
import { z } from 'zod'
import type { SourceHttp } from '../../source-http.js'
import { allOf, askIfOffered, flag, maybe, numberedPages, text } from '../product/api.js'

export const API = 'api/v1/'

export interface GiteaOwner {
  name: string
  visibility: string | undefined
  isOrganisation: boolean
}

export const giteaUser = z.object({
  id: maybe(z.number()),
  login: z.string(),
  email: text,
  visibility: text,
  source_id: maybe(z.number()),
  is_admin: flag,
  active: flag,
  prohibit_login: flag,
  restricted: flag,
})
const organisation = z.object({ username: z.string(), visibility: text })

export function giteaList<T>(http: SourceHttp, path: string, shape: z.ZodType<T>): AsyncIterable<T> {
  return numberedPages(http, `${API}${path}${path.includes('?') ? '&' : '?'}limit=50`, shape)
}

export async function readOwners(http: SourceHttp): Promise<GiteaOwner[]> {
  const self = await askIfOffered(http, `${API}user`, giteaUser)
  const users = self?.is_admin ? await allOf(giteaList(http, 'admin/users', giteaUser)) : self ? [self] : []
  const organisations = await allOf(giteaList(http, self?.is_admin ? 'admin/orgs' : 'orgs', organisation))
  return [
    ...organisations.map(({ username: name, visibility }) => ({ name, visibility, isOrganisation: true })),
    ...users.map(({ login: name, visibility }) => ({ name, visibility, isOrganisation: false })),
  ]
}
