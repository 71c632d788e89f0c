/** Harbor 2. A project becomes a repository of the same name, so that images keep their addresses. A proxy cache becomes a remote one. */
import { z } from 'zod'
import { fieldsOf, pagesFrom } from '../../../formats/text/inventory.js'
import { stringsIn } from '../../../formats/text/json.js'
import type { SourceAddress, SourceItem, SourceKind } from '../source.js'
import { harborPeople } from './harbor/people.js'
import { API, harborList, readProjects } from './harbor/projects.js'
import { otherRegistry } from './own-protocol.js'
import { allOf, listOf, markOf, probe, text } from './product/api.js'
import { imageItems, type ListedImage, readItem } from './product/images.js'

const artifact = z.object({
  digest: z.string(),
  push_time: text,
  tags: listOf(z.object({ name: z.string(), push_time: text })),
  labels: listOf(z.object({ name: z.string() })),
  accessories: listOf(z.object({ digest: z.string(), creation_time: text })),
})

export const harbor: SourceKind = {
  name: 'harbor',
  title: 'Harbor',
  async detect(place) {
    if (place.type !== 'address') return undefined
    const found = await probe(place, `${API}systeminfo`, z.object({ auth_mode: z.string(), harbor_version: text }))
    if (!found) return undefined
    const { auth_mode: mode, harbor_version: version } = found.value
    const items = (project: string, since?: string): AsyncIterable<SourceItem> =>
      imageItems(place, '', imagesOf(place, project, since))
    return {
      product: version && `Harbor ${version}`,
      repositories: () => readProjects(place.http),
      items: ({ name }) => items(name),
      changes: { mark: () => markOf(place.http, `${API}ping`), since: ({ name }, mark) => items(name, mark) },
      read: ({ format }, item) => readItem(place, format, item),
      people: () => harborPeople(place.http, mode),
    }
  },
}

async function* imagesOf(place: SourceAddress, project: string, since = ''): AsyncIterable<ListedImage> {
  const repositories = `projects/${encodeURIComponent(project)}/repositories`
  for (const { name } of await allOf(
    harborList(place.http, `${repositories}?sort=name`, z.object({ name: z.string() })),
  )) {
    const as = name.slice(project.length + 1)
    const pushes: ListedImage['pushes'] = new Map()
    // Harbor wants slashes encoded twice. With `base=*` it also lists the images inside indexes.
    const query = 'q=base%3D*&sort=id&with_label=true&with_accessory=true'
    const artifacts = harborList(
      place.http,
      `${repositories}/${encodeURIComponent(encodeURIComponent(as))}/artifacts?${query}`,
      artifact,
    )
    for await (const { digest, push_time, tags, labels, accessories } of artifacts) {
      const properties =
        labels.length > 0
          ? {
              labels: labels
                .map((label) => label.name)
                .sort()
                .join(','),
            }
          : undefined
      pushes.set(digest, { publishedAt: push_time, properties })
      for (const tag of tags) pushes.set(tag.name, { publishedAt: tag.push_time })
      for (const accessory of accessories) pushes.set(accessory.digest, { publishedAt: accessory.creation_time })
    }
    if ([...pushes.values()].every(({ publishedAt = '' }) => Date.parse(publishedAt) < Date.parse(since))) continue
    // Only the protocol tells the tags of signatures.
    for await (const page of pagesFrom(otherRegistry(place, place.url), `v2/${name}/tags/list`, { subject: name }))
      for (const tag of stringsIn((await fieldsOf(page)).tags)) if (!pushes.has(tag)) pushes.set(tag, {})
    yield { name, as, pushes }
  }
}
