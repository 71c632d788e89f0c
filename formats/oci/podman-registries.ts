/** The file with which `cairn connect` makes the node Podman's mirror of the primary, and of the registries that repositories stand in for. */
import type { ClientRepository } from '../../protocol/format/package-client.js'

export function podmanRegistries({ site, host, otherSites, mirrors }: ClientRepository): string {
  const place = (location: string, url = ''): string =>
    `location = "${location}"\n${url.startsWith('http:') ? 'insecure = true\n' : ''}`
  const mirror = (location: string): string => `[[registry.mirror]]\n${place(location, site)}`
  const registries = new Map([
    ...mirrors.map(({ registry, key }): [string, string] => [registry, place(registry) + mirror(`${host}/${key}`)]),
    ...otherSites.map((url): [string, string] => [new URL(url).host, place(new URL(url).host, url) + mirror(host)]),
    [host, place(host, site)],
  ])
  return ['# Written by `cairn connect`, and removed by `cairn connect --undo`.\n', ...registries.values()]
    .join('[[registry]]\n')
    .trimEnd()
}
