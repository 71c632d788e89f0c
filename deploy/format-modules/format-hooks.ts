/**
 * Tells Node how to find what format modules import. `cairn/format` is always that of the running program, even where another copy of Cairn
 * is installed beside the module, since the program recognises errors by their class.
 */
import type { ResolveHookSync } from 'node:module'

/** Put before the URL of a file, it makes the file an ES module, whatever a package.json above it says. */
export const ES_MODULE = 'cairn-module:'

export const resolve: ResolveHookSync = (specifier, context, next) => {
  if (specifier === 'cairn/format') return { url: new URL('./format.js', import.meta.url).href, shortCircuit: true }
  if (specifier.startsWith(ES_MODULE))
    return { url: specifier.slice(ES_MODULE.length), format: 'module', shortCircuit: true }
  return next(specifier, context)
}
