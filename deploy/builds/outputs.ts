/** Names the outputs of a build for a release. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { type Client, printable } from '../client.js'

/** Throws `missing` if the build has no outputs, and `conflict` if one of its files has other bytes now. */
export async function outputsOfBuild(client: Client, id: string): Promise<string[]> {
  const listed = await client.all('GET /builds/{id}/outputs', { id, query: { limit: 1000 } })
  // A build may have published a path twice.
  const files = [...new Map(listed.map((file) => [`${file.repository}/${file.path}`, file])).values()]
  if (files.length === 0) throw new RegistryError('missing', `The build ${id} has no outputs that you may see`)
  for (const { repository, path, sha256 } of files) {
    // Only inputs can lack a path.
    const now = await client.call('GET /repositories/{key}/artifacts/{path*}', { key: repository, path: path ?? '' })
    if (now.checksums.sha256 !== sha256)
      throw new RegistryError('conflict', printable(`${repository}/${path} was replaced after the build ${id}`))
  }
  // One file names its version.
  const versions = new Map(files.map((file) => [JSON.stringify([file.repository, file.package, file.version]), file]))
  return [...versions.values()].map(({ repository, path }) => `${repository}/${path}`)
}
