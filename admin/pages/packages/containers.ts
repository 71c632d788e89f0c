/** The images and packages that have an affected version inside, for the page of who-uses and for that of an advisory. */
import type { z } from 'zod'
import { containerList, type containersShape } from '../../../protocol/rest/shapes/who-uses.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { row, table } from '../../table.js'
import { count } from '../../units.js'
import { address } from '../address.js'
import type { PageContext } from '../page.js'
import { shortened } from './version.js'

type Containers = z.output<typeof containersShape>
type ContainingImage = Containers['images'][number]
type UsedVersion = Pick<ContainingImage, 'repository' | 'package' | 'version' | 'is_certain'>

const SHOWN = '100'

export function versionLink({ repository, package: name, version, is_certain }: UsedVersion, text = version): Content {
  return html`<a href="${address.package(repository, name, version)}">${name}</a> ${text}${!is_certain && html` <small>perhaps</small>`}`
}

/** The platforms of an index have its tags, and are listed together. */
export function imagesByTag(images: readonly ContainingImage[]): (ContainingImage & { platforms: string[] })[] {
  const groups = new Map<string, ContainingImage & { platforms: string[] }>()
  for (const image of images) {
    const { repository, package: name, version, tags, contains, platform } = image
    const key = JSON.stringify([repository, name, tags.length > 0 ? tags : version, contains])
    const group = groups.get(key) ?? { ...image, platforms: [] }
    if (platform !== null && !group.platforms.includes(platform)) group.platforms.push(platform)
    groups.set(key, group)
  }
  return [...groups.values()]
}

export function tagsInWords({ tags, more_tags }: { tags: string[]; more_tags: number }): string {
  return tags.join(', ') + (more_tags > 0 ? ` and ${more_tags} more` : '')
}

export function containerSections({ images, containing_packages: packages }: Containers): Content {
  const found = ({ contains, path }: Containers['containing_packages'][number]) => [
    `${contains.package} ${contains.version}`,
    html`<code>${path}</code>`,
  ]
  const imageRows = imagesByTag(images).map((one) =>
    row(
      versionLink({ ...one, version: one.tags[0] ?? one.version }, tagsInWords(one) || shortened(one.version)),
      one.platforms.sort().join(', ') || '—',
      one.repository,
      ...found(one),
    ),
  )
  const packageRows = packages.map((one) => row(versionLink(one), one.repository, ...found(one)))
  const columns = ['Repository', 'Contains', 'Found in']
  return [
    images.length > 0 &&
      html`<section><h2>Images that contain it</h2>${table(['Image', 'Platforms', ...columns], imageRows, '')}</section>`,
    packages.length > 0 &&
      html`<section><h2>Packages that contain it</h2>${table(['Version', ...columns], packageRows, '')}</section>`,
  ]
}

export async function containersOfAdvisory({ rest }: PageContext, id: string): Promise<Content> {
  const found = await rest.get(api`/advisories/${id}/containers`, containerList, { limit: SHOWN })
  const notes = [
    found.has_more && 'The list is cut; the command cairn who-uses shows more.',
    found.unread > 0 && `It may also be inside ${count(found.unread, 'version')} whose contents are not fully known.`,
  ].filter(Boolean)
  return [containerSections(found), notes.length > 0 && html`<p class="notice">${notes.join(' ')}</p>`]
}
