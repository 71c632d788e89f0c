/** Imports crates. The line of the source's index counts before Cargo.toml, since it says which registry each dependency comes from. */

import { z } from 'zod'
import { type ImportSupport, sendText } from '../../protocol/format/imported-file.js'
import type { IndexedFiles } from '../../protocol/format/imported-products.js'
import { encodePath } from '../../protocol/http/path.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { urlPath } from '../text/inventory.js'
import { isObject, type JsonObject } from '../text/json.js'
import { publishCrate } from './bare-file.js'
import { indexPath } from './name.js'

const INDEX = /(?:^|\/)(?:config\.json|(?:[12]|3\/.|..\/..)\/[\w-]+)$/
const crateLine = z.object({ name: z.string(), vers: z.string(), yanked: z.boolean().catch(false) })

export const imports: ImportSupport = {
  place: ({ path }) => (INDEX.test(path) ? undefined : {}),
  requests: (file) => publishCrate(file, fieldsOfLine(jsonIn(file.item.entry ?? ''))),
  yank({ package: name, path: file }, reason) {
    // The record's version lacks the build metadata, which the route wants.
    const version = file.slice(`${name}/${name}-`.length, -'.crate'.length)
    const path = `/api/v1/crates/${encodePath(`${name}/${version}`)}`
    return reason === undefined ? sendText('PUT', `${path}/unyank`) : sendText('DELETE', `${path}/yank`)
  },
  products: {
    generated: /^(?:\.cargo|\.git|index)\/|\.json$|^(?:[12]|3\/.|[^/]{2}\/[^/]{2})\/[^/.]+$/,
    packages: /\.crate$/,
    index: { nameIn: /(?<![\w-])([\w-]+?)-\d+\.\d+\.\d[^/]{0,255}\.crate$/, at: indexPath, read: cargoFacts },
    artifactory: { roots: ({ api, tree }) => [`${api}index/`, api, tree], derivedProperties: ['crate'] },
    nexus: { item: (path) => ({ path: path.replace(/(?<![^/])([^/]+)\/([^/]+)\/download$/, '$1/$1-$2.crate') }) },
    gitea: {
      changes: ['Clients that use the Git index (_cargo-index.git) must change to the sparse one'],
      item: ({ name, version, file }) => ({
        path: file,
        location: urlPath(`api/v1/crates/${name}/${version}/download`),
      }),
    },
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

async function cargoFacts(body: Buffer): Promise<IndexedFiles> {
  const facts: IndexedFiles = new Map()
  for (const entry of body.toString('utf8').split('\n')) {
    if (pace.isDue) await pace.rest()
    const line = crateLine.safeParse(jsonIn(entry)).data
    if (line)
      facts.set(`${line.name}-${line.vers}.crate`.toLowerCase(), { entry, yanked: line.yanked ? '' : undefined })
  }
  return facts
}
