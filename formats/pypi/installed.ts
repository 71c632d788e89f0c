/** Installed distributions, by the metadata that pip and setuptools leave beside them; packed ones; and vendored ones. */
import type { InstalledFile } from '../../protocol/format/installed.js'
import { unnamed } from '../text/installed.js'

/** pip takes the name and the version from this folder, whatever the file in it says. */
const FOLDER = /(?:^|\/)(\w[\w.]{0,200})-(\d[\w.!+]{0,100})(?:-py[\d.]{1,8})?\.(?:dist|egg)-info(?:\/[\w-]+)?$/

export const installed: readonly InstalledFile[] = [
  {
    // The list from which pip, setuptools and others have copied libraries into their own source.
    path: /(?:^|\/)(?:_?vendor(?:ed)?|_?extern|patched)\/(?:vendor(?:ed)?|patched)\.txt$/,
    bytes: 64 * 1024,
    isWhole: true,
    *read(content) {
      for (const line of String(content).split('\n')) {
        const [, name, version] = /^(\w[\w.-]*)(?:\[[^\]]*\])? ?== ?([\w.!+-]+)/.exec(line.trim()) ?? []
        yield name && version ? { package: name, version } : undefined
      }
    },
  },
  {
    path: /\.dist-info\/METADATA$|\.egg-info(?:\/PKG-INFO)?$|(?:^|\.egg\/)EGG-INFO\/PKG-INFO$|^[^/]+\/PKG-INFO$/,
    bytes: 128 * 1024,
    read: (content, path, report) => {
      const [head = ''] = content.toString().split(/\r?\n\r?\n/, 1)
      // The value of several lines is the text of a licence, not its name.
      const field = (name: string) =>
        new RegExp(`^${name}:[ \\t]*(?!UNKNOWN$)(\\S.*)$(?!\\r?\\n[ \\t])`, 'im').exec(head)?.[1]?.trim()
      const inFolder = FOLDER.exec(path)
      const [name, version] = [field('Name') ?? inFolder?.[1], field('Version') ?? inFolder?.[2]]
      if (name === undefined || version === undefined) return unnamed(path, report)
      const licence = field('License-Expression') ?? field('License')
      const classified = [...head.matchAll(/^Classifier: License ::(?: OSI Approved ::)? (.+)/gm)]
      const licences = licence === undefined ? classified.map(([, one = '']) => one) : [licence]
      return [{ package: name, version, licences, supplier: field('Author') ?? field('Author-email') }]
    },
  },
  {
    path: /\.dist-info\/RECORD$/,
    bytes: 1,
    unlessListedBy: /\.dist-info\/METADATA$/,
    read: (_content, path) => {
      const [, name, version] = FOLDER.exec(path) ?? []
      return name && version ? [{ package: name, version }] : []
    },
  },
]
