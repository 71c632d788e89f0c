/** Installed distributions, by the metadata that pip and setuptools leave beside them. */
import type { InstalledFile } from '../../protocol/format/installed.js'

export const installed: readonly InstalledFile[] = [
  {
    path: /\.dist-info\/METADATA$|\.egg-info(?:\/PKG-INFO)?$|\.egg\/EGG-INFO\/PKG-INFO$/,
    bytes: 16 * 1024,
    read: (content) => {
      const [head = ''] = content.toString().split(/\r?\n\r?\n/, 1)
      const [name, version] = [/^Name:[ \t]*(\S+)/im, /^Version:[ \t]*(\S+)/im].map((field) => field.exec(head)?.[1])
      return name === undefined || version === undefined ? [] : [{ package: name, version }]
    },
  },
]
