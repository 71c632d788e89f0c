/** Finds version 3 of an upstream's API. As for ansible-galaxy, the address may be that of the API or that of the folder above api/. */
import type { DocumentSource } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { fieldsIn } from '../text/facts.js'
import { isObject, type JsonObject } from '../text/json.js'

const ROOT_SECONDS = 600
const MAX_ROOT = 64 * 1024

/** The result ends with a slash. Throws `upstream`. */
export async function locateApi({ base, read }: Pick<DocumentSource, 'base' | 'read'>): Promise<URL> {
  // The top of a site is usually a web page, so the likelier place is asked first.
  for (const folder of new URL(base).pathname.includes('/api/') ? ['', 'api/'] : ['api/', '']) {
    const versions = versionsIn(await read(folder, ROOT_SECONDS))
    if (!versions) continue
    const path = typeof versions.v3 === 'string' ? /^\/?([\w-][\w/-]{0,200})$/.exec(versions.v3)?.[1] : undefined
    if (path !== undefined) return new URL(`${folder}${path}${path.endsWith('/') ? '' : '/'}`, base)
    throw new RegistryError('upstream', "The upstream does not offer version 3 of Galaxy's API")
  }
  throw new RegistryError(
    'upstream',
    'The upstream has no Galaxy API at its address or below api/, or wants credentials for it',
  )
}

function versionsIn(root: Uint8Array | undefined): JsonObject | undefined {
  if (!root || root.length > MAX_ROOT) return undefined
  const { available_versions: versions } = fieldsIn(Buffer.from(root).toString())
  return isObject(versions) ? versions : undefined
}
