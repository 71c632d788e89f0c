/**
 * After the shard of a package, a solver asks for the shards of everything that any of its builds depends on, in the platform's subdir and in
 * noarch. The requirement of a shard is that platform.
 */
import type { NextRequest, NextRequestReader } from '../../protocol/format/next-requests.js'
import { textsIn } from '../text/facts.js'
import { buildsIn } from './entry.js'
import { listedName } from './shard-index.js'

export const readNextRequests: NextRequestReader = async ({ repository, path, requirement }) => {
  const [, subdir = '', digest] = /^([\w-]+)\/shards\/([0-9a-f]{64})\./.exec(path) ?? []
  const name = digest && listedName(digest)
  if (!name) return []
  const versions = (await (await repository.outline(`${subdir}/`)).package(name)?.versions()) ?? []
  const specs = [...buildsIn(versions, subdir)].flatMap(({ record }) => textsIn(record.depends))
  const needed = new Set(specs.map((spec) => spec.replace(/[^\w.-].*/, '')))
  const platform = requirement ?? subdir
  const requests: NextRequest[] = []
  for (const place of new Set([platform, 'noarch'])) {
    const outline = await repository.outline(`${place}/`)
    for (const one of needed) {
      const { offer } = outline.package(one) ?? {}
      if (offer) requests.push({ path: `${place}/shards/${offer.digest}.msgpack.zst`, requirement: platform })
    }
  }
  return requests
}
