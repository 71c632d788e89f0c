/** The tags of a package that a list has room for. */
import type { CatalogueView } from './view.js'

const MOST = 10

/** `latest` comes first, then the highest numbers. Somebody who may see only some files of the package is told no tags. */
export async function firstTags(view: CatalogueView, name: string): Promise<string[]> {
  if (view.maySee(name) !== true) return []
  const rankOf = (tag: string) => (tag === 'latest' ? 2 : Number(/^v?\d/.test(tag)))
  const keyOf = (tag: string) => `${rankOf(tag)}${tag.replace(/\d+/g, (digits) => digits.padStart(20, '0'))}`
  const keyed = Object.keys(await view.repository.tags(name)).map((tag) => ({ tag, key: keyOf(tag) }))
  return keyed
    .sort((a, b) => (a.key < b.key ? 1 : -1))
    .slice(0, MOST)
    .map(({ tag }) => tag)
}
