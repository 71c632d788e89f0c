/** Installed gems, by the specifications that RubyGems writes. Their line `# stub:` exists so that they need not be evaluated. */
import type { InstalledFile } from '../../protocol/format/installed.js'

export const installed: readonly InstalledFile[] = [
  {
    path: /(?:^|\/)specifications\/(?:default\/)?[^/]+\.gemspec$/,
    bytes: 4096,
    read: (content) => {
      const [, name, version] = /^# stub: (\S+) (\S+)/m.exec(content.toString()) ?? []
      return name === undefined || version === undefined ? [] : [{ package: name, version }]
    },
  },
]
