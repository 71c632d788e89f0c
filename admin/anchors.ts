/** The anchors that GitHub gives to headings, so that a link within a Markdown file works here as it does there. */

/** Returns a function for the headings of one document, in their order. A heading that is repeated gets a number. */
export function newAnchors(): (heading: string) => string {
  const counts = new Map<string, number>()
  return (heading) => {
    const anchor = heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-')
    const earlier = counts.get(anchor) ?? 0
    counts.set(anchor, earlier + 1)
    return earlier === 0 ? anchor : `${anchor}-${earlier}`
  }
}
