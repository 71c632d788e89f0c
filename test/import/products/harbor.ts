import type { OciRegistry } from '../../support/oci-registry.js'
import { fromImages, type ProductAnswer, status } from './server.js'

const access = (...actions: string[]) => actions.map((action) => ({ resource: 'repository', action }))
const LISTS: Record<string, object[]> = {
  projects: [
    { project_id: 1, name: 'shop', registry_id: null, metadata: { public: 'false', prevent_vul: 'true' } },
    { project_id: 2, name: 'hub', registry_id: 7, metadata: { public: 'true' } },
    { project_id: 3, name: 'empty' },
  ],
  'projects/shop/repositories': [{ name: 'shop/team/app' }],
  'projects/1/members': [
    { entity_name: 'admin', entity_type: 'u', role_id: 1 },
    { entity_name: 'gus', entity_type: 'u', role_id: 3 },
    { entity_name: 'shop-devs', entity_type: 'g', role_id: 2 },
  ],
  'projects/1/immutabletagrules': [
    {
      tag_selectors: [{ decoration: 'matches', pattern: '{v**,final}' }],
      scope_selectors: { repository: [{ decoration: 'repoMatches', pattern: '**' }] },
    },
  ],
  users: [{ username: 'gus', email: 'gus@old.example', sysadmin_flag: false }],
  robots: [
    {
      name: 'robot$scanner',
      expires_at: 1,
      permissions: [{ kind: 'project', namespace: '*', access: access('pull') }],
    },
  ],
  'robots Level=project,ProjectID=1': [
    {
      name: 'robot$shop+ci',
      expires_at: -1,
      permissions: [{ kind: 'project', namespace: 'shop', access: access('pull', 'push') }],
    },
  ],
}
const DOCUMENTS: Record<string, object> = {
  'registries/7': {
    url: 'https://images.example',
    type: 'docker-registry',
    credential: { access_key: 'mirror', access_secret: '*****' },
  },
  'projects/1/summary': { quota: { hard: { storage: 2 ** 30 } } },
  'projects/2/summary': { quota: { hard: { storage: -1 } } },
}

/** Two entries on a page, whatever was asked for. An empty list is null. `artifacts`: those of shop/team/app. */
export function harborAnswers(artifacts: object[], images: OciRegistry): ProductAnswer {
  return ({ path, query, isAdministrator }) => {
    if (path.startsWith('v2/')) return fromImages(images, path)
    const [, rest] = path.split('api/v2.0/')
    if (rest === undefined) return undefined
    if (rest === 'systeminfo') return { auth_mode: 'db_auth', harbor_version: 'v2.11.0' }
    if (!isAdministrator) return status(401)
    if (/summary|registries/.test(rest)) return DOCUMENTS[rest]
    const name = rest === 'robots' && query.has('q') ? `robots ${query.get('q')}` : rest
    const all = rest === 'projects/shop/repositories/team%2Fapp/artifacts' ? artifacts : (LISTS[name] ?? [])
    const from = 2 * (Number(query.get('page') ?? 1) - 1)
    return Response.json(all.length > 0 ? all.slice(from, from + 2) : null, {
      headers: { 'x-total-count': String(all.length) },
    })
  }
}
