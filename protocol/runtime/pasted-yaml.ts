/** Undoes what chats and wikis do to YAML: a Markdown fence around it, and no-break spaces in its layout. Lines keep their numbers. */

const FENCE = /^(?:```|~~~)/
/** The indentation, the dashes of lists, and a key with the spaces after it. */
const LAYOUT = /^[-\u00a0 ]*(?:\w+[\u00a0 ]*:[\u00a0 ]*)?/

export function plainYaml(text: string): string {
  const lines = text.split('\n')
  const isFilled = (line: string) => line.trim() !== ''
  for (const end of [lines.findIndex(isFilled), lines.findLastIndex(isFilled)])
    if (FENCE.test(lines[end] ?? '')) lines[end] = ''
  return lines.map((line) => line.replace(LAYOUT, (layout) => layout.replaceAll('\u00a0', ' '))).join('\n')
}
