/**
 * Paths within the path of a module. To find the module of a package, the go command asks for every beginning of the package's path, so the
 * paths within a private module are private, too. A proxy cannot tell them from nested modules, such as example.com/a/v2 in example.com/a.
 */

import type { RouteCall } from '../../protocol/format/route.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { escapeCase, unescapeCase } from './escape.js'

/** Each beginning costs a look-up in every local member. Real module paths have far fewer elements. */
const MOST_ELEMENTS = 16

/** The beginnings of a path, shortest first. */
export function enclosingPaths(path: string): string[] {
  const elements = path.split('/', MOST_ELEMENTS + 1).slice(0, -1)
  return elements.map((_, i) => elements.slice(0, i + 1).join('/'))
}

/** Adds to a "not found" that the path lies within a local module, and how a public module of that path can be had. */
export function withNestingHint<P extends { module: string }, R>(
  handle: (call: RouteCall<P>) => Promise<R>,
): (call: RouteCall<P>) => Promise<R> {
  return (call) =>
    handle(call).catch(async (error: unknown) => {
      if (!(error instanceof RegistryError) || error.kind !== 'missing') throw error
      const outer = await localModuleAround(call, unescapeCase(call.params.module) ?? '')
      if (outer === undefined) throw error
      const hint = `Upstreams are not asked for paths within the local module ${outer}, except for the merged_names of ${call.repository.key}`
      throw new RegistryError('missing', `${error.message}. ${hint}`, { code: error.code })
    })
}

async function localModuleAround(call: RouteCall<unknown>, path: string): Promise<string | undefined> {
  const { members = [], hasRemoteMember } = call.repository.virtual ?? {}
  const locals = hasRemoteMember ? members.filter(({ record }) => record.type === 'local') : []
  for (const outer of enclosingPaths(path).filter((one) => call.may('read', `${escapeCase(one)}/@v/list`)))
    for (const member of locals) if (await member.package(outer)) return outer
  return undefined
}
