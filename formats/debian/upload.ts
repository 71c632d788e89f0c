/**
 * Uploads of one .deb file:
 *
 *     PUT /pool/{suite}/{component}/upload                                        as for Gitea
 *     PUT /{path}.deb;deb.distribution=stable;deb.component=main                  as for Artifactory
 *     POST /                                                                      as for Nexus, into the repository's default_suite
 *     PUT /{path}.deb                                                             into the flat index
 *
 * The control file names the package, so access is checked as soon as that has arrived. Uploading the same bytes again succeeds.
 */

import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { parsePath } from '../../protocol/http/path.js'
import { type Reply, text } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type DebControl, fileName } from './control.js'
import { DebReader } from './deb.js'
import { filePath } from './name.js'
import { FLAT, type Place, placeOf } from './place.js'
import { publish } from './publish.js'

const FILE_LIMIT = 64 * 1024 ** 3
const COMPONENT = 'main'

export function uploadToSuite(call: RouteCall<{ suite: string; component: string }>): Promise<Reply> {
  const { suite, component } = call.params
  return upload(call, [placeOf(suite, component)])
}

/** Properties are read from the path as it was sent, since an address of Artifactory's form leaves them out. */
export function uploadFile(call: RouteCall<unknown>): Promise<Reply> {
  return upload(call, placesIn(parsePath(call.request.path).path))
}

export function uploadToDefault(call: RouteCall<unknown>): Promise<Reply> {
  return upload(call)
}

function defaultPlace({ key, settings }: RepositoryRecord): Place {
  if (settings?.default_suite === undefined)
    throw new RegistryError(
      'invalid',
      `${key} has no setting default_suite; upload with PUT to pool/SUITE/COMPONENT/upload`,
    )
  return placeOf(String(settings.default_suite), COMPONENT)
}

async function upload(call: RouteCall<unknown>, named?: readonly Place[]): Promise<Reply> {
  const { body, length, signal } = call.request
  // A request without credentials is refused before its body is read, unless anybody may write to the whole repository.
  if (!call.principal.user) call.requireAccess('write', '')
  const reader = new DebReader(body)
  try {
    const control = await reader.begin()
    const { package: name, version } = control
    const path = filePath(name, version, fileName(control))
    call.requireAccess('write', path)
    const places = named ?? [defaultPlace(call.target().record)]
    const options = { limit: FILE_LIMIT, signal, ...(length === undefined ? {} : { length }) }
    const stored = await call.target().receive(reader.content(), options)
    const files = [{ path, ...stored }]
    const isNew = await publish(call, { package: name, version, files, text: control.text, places })
    return uploaded(control, places, isNew)
  } finally {
    await reader.close()
  }
}

function uploaded(
  { package: name, version, architecture }: DebControl,
  places: readonly Place[],
  isNew: boolean,
): Reply {
  const where = places.map((place) => (place === FLAT ? 'the flat index' : place)).join(', ')
  return text(
    `${name} ${version} (${architecture}) is ${isNew ? 'published' : 'already'} in ${where}\n`,
    isNew ? 201 : 200,
    {
      'cache-control': 'no-store',
    },
  )
}

/** Reads the properties behind a path. Each may have several values. Throws `invalid`. */
function placesIn(path: string): Place[] {
  const [, ...properties] = path.split(';')
  const values = (name: string) =>
    properties
      .filter((property) => property.startsWith(`${name}=`))
      .flatMap((property) => property.slice(name.length + 1).split(','))
  const suites = values('deb.distribution')
  const components = values('deb.component')
  if (suites.length === 0) return [FLAT]
  return suites.flatMap((suite) =>
    (components.length === 0 ? [COMPONENT] : components).map((one) => placeOf(suite, one)),
  )
}
