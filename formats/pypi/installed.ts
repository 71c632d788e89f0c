/** Installed distributions, by the metadata that pip and setuptools leave beside them. */
import type { InstalledFile } from '../../protocol/format/installed.js'

export const installed: readonly InstalledFile[] = [
  {
    path: /\.dist-info\/METADATA$|\.egg-info(?:\/PKG-INFO)?$|\.egg\/EGG-INFO\/PKG-INFO$/,
    bytes: 128 * 1024,
    read: (content) => {
      const [head = ''] = content.toString().split(/\r?\n\r?\n/, 1)
      // The value of several lines is the text of a licence, not its name.
      const field = (name: string) =>
        new RegExp(`^${name}:[ \\t]*(?!UNKNOWN$)(\\S.*)$(?!\\r?\\n[ \\t])`, 'im').exec(head)?.[1]?.trim()
      const [name, version] = [field('Name'), field('Version')]
      if (name === undefined || version === undefined) return []
      const licence = field('License-Expression') ?? field('License')
      const classified = [...head.matchAll(/^Classifier: License ::(?: OSI Approved ::)? (.+)/gm)]
      const licences = licence === undefined ? classified.map(([, one = '']) => one) : [licence]
      return [{ package: name, version, licences, supplier: field('Author') ?? field('Author-email') }]
    },
  },
]
