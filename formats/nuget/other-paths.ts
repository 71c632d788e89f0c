/** The resources of Gitea's service index. Clients keep that index for half an hour, and scripts download from its addresses. */
const RESOURCES = /^\/(?:registration\/[^/]+\/[^/]+\.json|package\/[^/]+\/(?:index\.json|\d[^/]*\/[^/]+))$/

export function ownPath(path: string): string {
  if (path === '/query') return '/v3/search'
  if (path === '/symbolpackage' || path === '/symbolpackage/') return '/v3/publish'
  return RESOURCES.test(path) ? `/v3${path}` : path
}
