/** Finds the files that a project names by their addresses, among the download sites behind a repository. */
import type { LockedVersion, NeededFile } from '../../../protocol/format/lock-file.js'
import type { Repository } from '../../../protocol/format/repository.js'
import { pathBelow } from '../../../protocol/format/upstream-url.js'
import { mirrorsIn } from '../site/site.js'

export function findAddresses(repository: Repository, { files }: LockedVersion): NeededFile[] {
  return files.map(({ name = '', sums }) => {
    const path = URL.canParse(name) ? pathOf(repository, new URL(name)) : undefined
    return { name: path ?? name.replace(/\?.*/s, ''), path, sums }
  })
}

/** A project may name the upstream, the repository itself at any machine of the fleet, or another server with the upstream's layout. */
function pathOf(repository: Repository, url: URL): string | undefined {
  const mirrors = mirrorsIn(repository)
  const [own] = [repository, ...mirrors.map(({ member }) => member)].flatMap(({ key }) => {
    const [before, ...rest] = url.pathname.split(`/repository/${key}/`)
    return rest.length === 0 ? [] : (pathBelow(new URL(`${before}/repository/${key}/`, url), url) ?? [])
  })
  const found = [...mirrors.map(({ site }) => site.pathOf(url)), ...mirrors.map(({ site }) => site.pathByLayout(url))]
  return own ?? found.find(Boolean)
}
