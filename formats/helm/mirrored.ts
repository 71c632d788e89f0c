/**
 * Some indexes of upstreams link to charts in OCI registries. Where a repository here mirrors that registry and the client may read the
 * chart there, the link leads to the mirror. Other links are passed on as they are.
 */
import type { ReadableRepository, RouteCall } from '../../protocol/format/route.js'
import type { ListedChart } from './entry.js'

/** A mirror has the registry's names that begin with `prefix`, without that prefix. */
interface RegistryMirror extends ReadableRepository {
  host: string
  prefix: string
}

const LINK = /^oci:\/\/([^/]+)\/([^:@]+)(.*)$/s

/** Returns a function that puts the client's own links into charts. */
export function mirroredLinks(call: RouteCall<unknown>): (charts: ListedChart[]) => ListedChart[] {
  let mirrors: RegistryMirror[] | undefined
  const mirrored = (link: string): string => {
    const [, host, name = '', reference = ''] = LINK.exec(link) ?? []
    if (host === undefined) return link
    mirrors ??= mirrorsIn(call.readable('oci'))
    for (const { record, mayRead, prefix, host: mirroredHost } of mirrors) {
      const own = name.slice(prefix.length)
      if (mirroredHost === host.toLowerCase().replace(/:443$/, '') && name.startsWith(prefix) && mayRead(own))
        return `oci://${new URL(call.base).host}/${record.key}/${own}${reference}`
    }
    return link
  }
  return (charts) => charts.map((chart) => ({ ...chart, urls: chart.urls.map(mirrored) }))
}

/** Repositories that an administrator has declared mirrors come first. Every machine finds the same order. */
function mirrorsIn(readable: readonly ReadableRepository[]): RegistryMirror[] {
  const live = readable.filter(({ record }) => !record.snapshot).sort((a, b) => (a.record.key < b.record.key ? -1 : 1))
  const keys = new Set(live.map(({ record }) => record.key))
  const declared = live
    .filter(({ record: { type, members } }) => type !== 'virtual' || members.every((member) => keys.has(member)))
    .flatMap((one) => (one.record.mirrorOf ?? []).map((host) => ({ ...one, host, prefix: '' })))
  const remote = live.flatMap((one) => {
    const { upstream } = one.record
    if (upstream === undefined) return []
    const { host, pathname } = new URL(upstream)
    const prefix = prefixOf(pathname.endsWith('/') ? pathname : `${pathname}/`)
    return prefix === undefined ? [] : [{ ...one, host, prefix }]
  })
  return [...declared, ...remote]
}

/** undefined: `oci://` links cannot reach a registry at this path. */
function prefixOf(path: string): string | undefined {
  if (path === '/') return ''
  // The second form is a repository of another Cairn.
  return /^\/v2\/(.*)$/.exec(path)?.[1] ?? /^\/repository\/([^/]+\/)(?:v2\/)?$/.exec(path)?.[1]
}
