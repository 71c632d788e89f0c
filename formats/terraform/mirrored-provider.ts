/**
 * Finds the archive of an upstream's provider, and makes the .json file beside it, which has the publisher's checksums, signature and keys
 * unchanged. That file follows the upstream. But a cached archive keeps its bytes when the release is built again, because lock files name
 * them, so its description then stays with it.
 */

import type { FileLocator, LocatedFile } from '../../protocol/format/upstream.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { fieldsIn, objectsIn } from '../text/facts.js'
import { isObject, stringIn } from '../text/json.js'
import { pathOf, type TerraformFile } from './name.js'
import { DESCRIPTION_BYTES, type ProviderRelease } from './release.js'
import { objectIn, urlIn } from './upstream-answer.js'

/** `folder`: the address of the provider in the upstream's service. */
export async function locateProvider(
  file: TerraformFile,
  folder: string,
  source: FileLocator,
): Promise<LocatedFile | undefined> {
  const { version, platform = '', ending } = file
  const reply = await source.get(`${folder}${version}/download/${platform.replace('_', '/')}`)
  if (!reply) return undefined
  const told = objectIn(reply.body)
  const [url, shasum] = [urlIn(told.download_url, reply.url), stringIn(told.shasum).toLowerCase()]
  if (!/^[0-9a-f]{64}$/.test(shasum))
    throw new RegistryError('upstream', 'The upstream names no SHA-256 for the provider')
  if (ending === 'zip') return { url, promised: { sha256: shasum } }
  const keys = objectsIn(isObject(told.signing_keys) && told.signing_keys.gpg_public_keys)
  const archive = await source.recorded?.(pathOf({ ...file, ending: 'zip' }))
  if (archive?.isFixed && archive.digest !== shasum)
    return { url, content: await supersededDescription(file, archive.digest, keys, source) }
  const [sums, signature] = await Promise.all(
    [told.shasums_url, told.shasums_signature_url].map(async (at) =>
      at ? source.get(urlIn(at, reply.url)) : undefined,
    ),
  )
  // OpenTofu's registry has providers without a signature, for which it names no keys.
  if (!sums || (!signature && keys.length > 0))
    throw new RegistryError('upstream', "The upstream lacks the provider's checksums or their signature")
  const release: ProviderRelease = {
    filename: stringIn(told.filename),
    shasum,
    sums: sums.body.toString(),
    signature: signature?.body.toString('base64') ?? '',
    keys,
    packages: told.packages,
  }
  // A release that is still being uploaded must not replace a description that works.
  if (!release.sums.toLowerCase().includes(shasum))
    throw new RegistryError('upstream', "The provider's checksums at the upstream do not name its archive")
  return { url, content: JSON.stringify(release) }
}

/** The recorded description of the cached archive, with the keys that the registry has gained since. */
async function supersededDescription(
  file: TerraformFile,
  digest: string,
  currentKeys: readonly object[],
  source: FileLocator,
): Promise<string> {
  const recorded = await source.recorded?.(pathOf(file))
  const release = fieldsIn(recorded ? String(await collect((await recorded.open()).read(), DESCRIPTION_BYTES)) : '')
  if (release.shasum !== digest) {
    const sentence =
      `The upstream has built ${file.package} ${file.version} again, and no signature of the cached archive is here. ` +
      'An administrator who trusts the new build can accept it: cairn repo update KEY --redeploy'
    throw new RegistryError('conflict', sentence, { code: 'upstream_replaced' })
  }
  const keys = new Map([...objectsIn(release.keys), ...currentKeys].map((key) => [JSON.stringify(key), key]))
  return JSON.stringify({ ...release, keys: [...keys.values()], isSuperseded: true })
}
