/** The packages of Gitea and Forgejo. Each owner gets one repository for each format, which also answers to the owner's name. */

import { z } from 'zod'
import { eachOf } from '../../../formats/text/inventory.js'
import type { SourceKind, SourceRepository } from '../source.js'
import { refusalOf, type SourceHttp } from '../source-http.js'
import { giteaItems } from './gitea/files.js'
import { API, type GiteaOwner, readOwners } from './gitea/owners.js'
import { giteaPeople } from './gitea/people.js'
import { giteaTypes } from './gitea/types.js'
import { allOf, probe, sentences } from './product/api.js'
import { readItem } from './product/images.js'

export const gitea: SourceKind = {
  name: 'gitea',
  title: 'Gitea or Forgejo',
  async detect(place) {
    if (place.type !== 'address') return undefined
    const { http } = place
    const found = await probe(place, `${API}version`, z.strictObject({ version: z.string() }))
    if (!found) return undefined
    const { version } = found.value
    const owned = async () => {
      const isOpen = (await http.get(`${API}version`, { isAnonymous: true })).status === 200
      const owners = eachOf(http, await readOwners(http), async (owner) => [
        { owner, repositories: await repositoriesOf(http, owner, isOpen) },
      ])
      return allOf(owners)
    }
    return {
      product: `${version.includes('+gitea-') ? 'Forgejo' : 'Gitea'} ${version}`,
      repositories: async () => (await owned()).flatMap(({ repositories }) => repositories),
      items: ({ name }) =>
        giteaItems(place, name.slice(0, name.lastIndexOf('-')), name.slice(name.lastIndexOf('-') + 1)),
      read: ({ format }, item) => readItem(place, format, item),
      people: async () => giteaPeople(http, await owned()),
    }
  },
}

async function repositoriesOf(
  http: SourceHttp,
  { name: owner, visibility }: GiteaOwner,
  isOpen: boolean,
): Promise<SourceRepository[]> {
  const count = async (type = '') => {
    const reply = await http.get(`${API}packages/${encodeURIComponent(owner)}?limit=1&type=${type}`)
    if (reply.status !== 200) throw refusalOf(reply)
    return Number(reply.headers.get('x-total-count') ?? 0)
  }
  const repositories: SourceRepository[] = []
  let left = await count()
  for (const { type, format, layout, support } of await giteaTypes()) {
    const versions = left > 0 ? await count(type) : 0
    if (versions === 0) continue
    left -= versions
    repositories.push({
      name: `${owner}-${type}`,
      type: 'local',
      format,
      settings: {
        public: isOpen && visibility === 'public',
        redeploy: layout.allowsRedeploy,
        formerNames: /^[a-z0-9]/i.test(owner) ? [...new Set([owner, owner.toLowerCase()])] : [],
      },
      losses: layout.changes?.slice() ?? sentences(support.change),
    })
  }
  const refusal = `Versions in formats that Cairn does not have: ${left}`
  return left > 0
    ? [...repositories, { name: `${owner}-other`, type: 'local', format: 'other', refusal }]
    : repositories
}
