/** The database of dpkg. Images without dpkg keep a file for each package in `status.d`, which names no status. */
import type { InstalledFile } from '../../protocol/format/installed.js'
import { sourceEntry } from './advisories.js'

const FIELDS = [/^Package:[ \t]*(\S+)/im, /^Version:[ \t]*(\S+)/im, /^Status:[ \t]*\S+ \S+ (\S+)/im]

export const installed: readonly InstalledFile[] = [
  {
    path: /^var\/lib\/dpkg\/status(?:\.d\/[^/]+(?<!\.md5sums))?$/,
    bytes: 32 * 1024 * 1024,
    read: (content) =>
      content
        .toString()
        .split(/\n{2,}/)
        .flatMap((paragraph) => {
          const [name, version, state] = FIELDS.map((field) => field.exec(paragraph)?.[1])
          const isGone = state === 'not-installed' || state === 'config-files'
          if (name === undefined || version === undefined || isGone) return []
          return { package: name, version, meta: sourceEntry(paragraph) }
        }),
  },
]
