/** apk asks for a package of every architecture in noarch/, where it is stored. apko asks for it beside the index that lists it. */
import { membersOf, type Repository } from '../../protocol/format/repository.js'
import { architectureOf, forArchitecture, NOARCH } from './name.js'

/** The path in noarch/ at which the requested package was published; undefined: it was not. No upstream is asked. */
export async function noarchPath(
  repository: Repository,
  asked: string,
  mayRead: (path: string) => boolean = () => true,
): Promise<string | undefined> {
  const path = forArchitecture(asked, NOARCH)
  if (!asked.endsWith('.apk') || architectureOf(asked) === '' || !mayRead(path)) return undefined
  for (const member of membersOf(repository))
    if (member.record.type === 'local' && (await member.file(path))) return path
  return undefined
}
