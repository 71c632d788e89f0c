/**
 * Translates the path patterns of other registries into those of grants. A grant's path is a prefix, and its `*` also matches slashes. So an
 * included pattern is translated only where that covers no more, and an excluded one only where that covers no less.
 */
import type { GrantPaths } from '../../../protocol/format/imported-products.js'
import type { RightPath } from './people.js'

const EVERYTHING = /^\/?\*\*(\/\*{1,2})?$/

/** A prefix of paths in the source's tree, in which `*` matches anything. undefined: the format has other paths here. */
export function includedPrefix(prefix: string, layout: GrantPaths | undefined): RightPath | undefined {
  if (/^\**$/.test(prefix)) return { path: '' }
  if (/[\p{Cc}\\]/u.test(prefix)) return undefined
  if (layout === 'tree') return { path: prefix }
  // Rights to this format are checked by the package's name, which is also its folder.
  if (!layout || /\*.|\/-(\/|$)/.test(prefix.replace(/\*\/$/, ''))) return undefined
  if (prefix.endsWith('*/')) return { path: prefix.slice(0, -2) }
  return prefix.endsWith('/') ? { path: prefix.slice(0, -1), exact: true } : { path: prefix }
}

/** An Ant pattern that a right includes. Only whole folders can be expressed. */
export function includedAnt(pattern: string, layout: GrantPaths | undefined): RightPath | undefined {
  if (EVERYTHING.test(pattern)) return { path: '' }
  const [, anywhere, folder] = /^\/?(\*\*\/)?([^*?]+\*?\/)(?:\*\*(?:\/\*)?)?$/.exec(pattern) ?? []
  if (folder === undefined || (anywhere && layout !== 'tree')) return undefined
  return includedPrefix(anywhere ? `*/${folder}` : folder, layout)
}

/** An Ant pattern that a right excludes. */
export function excludedAnt(pattern: string, layout: GrantPaths | undefined): RightPath | undefined {
  const glob = pattern
    .replace(/^\//, '')
    .replace(/\*\*\/|[*?]/g, '*')
    .replace(/\*+/g, '*')
    .replace(/\*$/, '')
  if (layout === 'tree' || glob === '') return { path: glob }
  if (!layout) return undefined
  // The paths below a package's name are its files or tags, which grants cannot distinguish. The whole package, or folder of images, is
  // therefore excluded.
  const name = layout.name.exec(glob)?.[0] ?? ''
  return glob.startsWith(`${name}/`) ? { path: name, exact: true } : { path: name }
}
