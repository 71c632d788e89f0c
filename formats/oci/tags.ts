/** GET /{name}/tags/list: all tags in ASCII order, or one page of them. */
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { failure, VERSION_HEADER } from './failure.js'
import { checkName } from './name.js'
import { inOrder, nextPageLink, pageOf, parsePageQuery } from './page.js'
import { repositoryUrlOf } from './view.js'

/** Clients that do not request a page expect the whole list. */
const ALL = 100_000

export async function listTags(
  call: RouteCall<{ name: string }>,
  tagsOf = async (name: string) => Object.keys(await call.repository.tags(name)),
): Promise<Reply> {
  const { repository, request, params } = call
  const name = checkName(params.name)
  const asked = parsePageQuery(new URLSearchParams(request.query), ALL)
  const { prefix, before } = repositoryUrlOf(call)
  return call.index(name, `tags ${prefix} ${asked.n} ${asked.last}`, async () => {
    const known = await repository.package(name)
    if (!known) throw failure('missing', 'NAME_UNKNOWN', `There is no image ${name} in ${repository.key}`)
    const { entries, next } = pageOf((await tagsOf(name)).sort(inOrder), asked)
    const link = next ? { link: nextPageLink(`${prefix}/${name}/tags/list`, asked, entries.at(-1) ?? '') } : {}
    return {
      contentType: 'application/json',
      body: JSON.stringify({ name: before + name, tags: entries }),
      modified: known.modified,
      headers: { ...VERSION_HEADER, ...link },
    }
  })
}
