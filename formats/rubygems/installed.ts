/**
 * Packed gems, and installed ones by the specifications that RubyGems writes. Their line `# stub:` exists so that they need not be
 * evaluated.
 */
import type { InstalledFile } from '../../protocol/format/installed.js'
import { unnamed } from '../text/installed.js'

export const installed: readonly InstalledFile[] = [
  {
    path: /^metadata$/,
    within: /\.gem!\/metadata\.gz$/,
    bytes: 4096,
    read: (content, path, report) => {
      const fields = [/^name: ["']?([^\s"']+)/m, /^version: .*\n {1,8}version: ["']?([^\s"']+)/m]
      const [name, version] = fields.map((field) => field.exec(String(content))?.[1])
      return name && version ? [{ package: name, version }] : unnamed(path, report)
    },
  },
  {
    path: /(?:^|\/)specifications\/(?:default\/)?[^/]+\.gemspec$/,
    bytes: 256 * 1024,
    read: (content, path, report) => {
      const text = content.toString()
      const strings = (attribute: string) => {
        const [, value = ''] = new RegExp(`^ +s\\.${attribute} = (.*)`, 'm').exec(text) ?? []
        return [...value.matchAll(/"([^"]*)"/g)].map(([, one = '']) => one)
      }
      const stub = /^# stub: (\S+) (\S+)/m.exec(text)
      const [name, version] = stub ? stub.slice(1) : [strings('name')[0], strings('version')[0]]
      if (name === undefined || version === undefined) return unnamed(path, report)
      return [{ package: name, version, licences: [strings('licenses').join(' OR ')], supplier: strings('authors')[0] }]
    },
  },
]
