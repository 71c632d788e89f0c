/** Imports crates. The line of the source's index counts before Cargo.toml, since it says which registry each dependency comes from. */
import { type ImportSupport, sendText } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { isObject, type JsonObject } from '../text/json.js'
import { publishCrate } from './bare-file.js'

const INDEX = /(?:^|\/)(?:config\.json|(?:[12]|3\/.|..\/..)\/[\w-]+)$/

export const imports: ImportSupport = {
  place: ({ path }) => (INDEX.test(path) ? undefined : {}),
  requests: (file) => publishCrate(file, fieldsOfLine(jsonIn(file.item.entry ?? ''))),
  yank({ package: name, path: file }, reason) {
    // The record's version lacks the build metadata, which the route wants.
    const version = file.slice(`${name}/${name}-`.length, -'.crate'.length)
    const path = `/api/v1/crates/${encodePath(`${name}/${version}`)}`
    return reason === undefined ? sendText('PUT', `${path}/unyank`) : sendText('DELETE', `${path}/yank`)
  },
}

/** The reverse of dependency.ts. */
function fieldsOfLine(line: unknown): JsonObject {
  if (!isObject(line) || !Array.isArray(line.deps)) return {}
  const deps = line.deps.filter(isObject).map(({ name, req, package: crate, ...same }) => {
    const names = typeof crate === 'string' ? { name: crate, explicit_name_in_toml: name } : { name }
    return { ...same, ...names, version_req: req }
  })
  const features = [line.features, line.features2].filter(isObject).flatMap((some) => Object.entries(some))
  return { deps, features: Object.fromEntries(features) }
}
