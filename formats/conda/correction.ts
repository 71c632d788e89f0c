/**
 * PATCH of one build: corrects its record in the indexes, as channels do when a dependency turns out to need a limit. The package and its
 * checksums stay, so lock files go on working.
 */
import { z } from 'zod'
import type { RouteCall } from '../../protocol/format/route.js'
import { parseBody, readAll } from '../../protocol/http/body.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { JsonObject } from '../text/json.js'
import { readEntry, removedPlace } from './entry.js'
import { channelPath } from './name.js'
import { indexShape } from './package.js'

const BODY_BYTES = 64 * 1024

const { shape } = indexShape
/** Blocks go by the licence, so it cannot be corrected. */
const correctionShape = z.strictObject({
  depends: shape.depends.unwrap().optional(),
  constrains: shape.constrains.nullable(),
  extra_depends: shape.extra_depends.nullable(),
  features: shape.features.nullable(),
  track_features: shape.track_features.nullable(),
  removed: z.boolean().optional(),
})

export async function correct(call: RouteCall<{ name: string; subdir: string; file: string }>): Promise<Reply> {
  const { params, repository, request } = call
  call.target()
  const { removed, ...fields } = parseBody(await readAll(request, BODY_BYTES), correctionShape)
  const path = `${params.name}/${params.subdir}/${params.file}`
  const [listed, unlisted] = [channelPath(path), removedPlace(path)]
  let record: JsonObject = {}
  await changePackage(call, params.name, async () => {
    const file = await repository.file(path)
    const known = file && (await repository.version(file.package, file.version))
    const entry = readEntry(known?.meta ?? '')
    const before = listed in entry ? listed : unlisted
    if (!known || !entry[before]) throw new RegistryError('missing', `There is no ${listed} in ${repository.key}`)
    record = Object.fromEntries(Object.entries({ ...entry[before], ...fields }).filter(([, value]) => value !== null))
    const after = removed === undefined ? before : removed ? unlisted : listed
    if (after !== before) delete entry[before]
    const meta = JSON.stringify({ ...entry, [after]: record })
    return meta === known.meta
      ? undefined
      : { steps: [{ kind: 'amend', package: known.package, version: known.version, meta }] }
  })
  return json(record, 200, { 'cache-control': 'no-store' })
}
