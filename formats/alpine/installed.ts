/** The database of apk: a paragraph for each package, with a letter before each field. */
import type { InstalledFile, InstalledPackage } from '../../protocol/format/installed.js'
import { packagesInParagraphs } from '../text/installed.js'

const FIELDS = [...'PVALmo'].map((letter) => new RegExp(`^${letter}:(.+)`, 'm'))

export const installed: readonly InstalledFile[] = [
  {
    path: /^(?:usr\/)?lib\/apk\/db\/installed$/,
    bytes: 64 * 1024 * 1024,
    isWhole: true,
    read: (content, _, report) => packagesInParagraphs(content, report, packageIn),
  },
]

/** `meta` is the name of the source package. */
function packageIn(paragraph: string): InstalledPackage | undefined {
  const [name, version, architecture, licence = '', supplier, meta = ''] = FIELDS.map(
    (field) => field.exec(paragraph)?.[1],
  )
  if (name === undefined || version === undefined) return undefined
  return { package: name, version, architecture, licences: [licence], supplier, meta }
}
