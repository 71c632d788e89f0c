/** The database of apk: a paragraph for each package, with a letter before each field. */
import type { InstalledFile, InstalledPackage } from '../../protocol/format/installed.js'

export const installed: readonly InstalledFile[] = [
  {
    path: /^(?:usr\/)?lib\/apk\/db\/installed$/,
    bytes: 64 * 1024 * 1024,
    isWhole: true,
    read: (content) =>
      content
        .toString()
        .split(/\n{2,}/)
        .flatMap(packageIn),
  },
]

/** `meta` is the name of the source package. */
function packageIn(paragraph: string): InstalledPackage[] {
  const field = (letter: string) => new RegExp(`^${letter}:(.+)`, 'm').exec(paragraph)?.[1]
  const [name, version, architecture, licence = '', supplier, meta = ''] = [...'PVALmo'].map(field)
  if (name === undefined || version === undefined) return []
  return [{ package: name, version, architecture, licences: [licence], supplier, meta }]
}
