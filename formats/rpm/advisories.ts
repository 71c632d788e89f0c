/** Some distributions name binary packages in their advisories, and others the source packages that these are built from. */

import type { AdvisorySupport } from '../../protocol/format/advisories.js'
import { stringIn } from '../text/json.js'
import { firstFields } from './entry.js'
import { parseFileName } from './name.js'

export const advisories: AdvisorySupport = {
  ecosystems: ['Red Hat', 'AlmaLinux', 'Rocky Linux', 'SUSE', 'openSUSE', 'Mageia', 'openEuler', 'Photon OS'],
  archives: ['AlmaLinux', 'Rocky Linux', 'Red Hat', 'SUSE', 'openSUSE'],
  distribution: {
    knownAs: ({ package: name, version, meta }) => {
      const source = parseFileName(stringIn(firstFields(meta).sourceRpm))
      const own = { package: name, version }
      if (!source || source.name === name) return [own]
      // The name of a file has no epoch. The source package usually has that of its binary packages.
      const [epoch = ''] = /^\d+:/.exec(version) ?? []
      return [own, { package: source.name, version: epoch + source.version }]
    },
    releasesOf: (version) => {
      const [, el] = /\.(?:module[+_])?el(\d+)/.exec(version) ?? []
      if (el !== undefined) return [`AlmaLinux:${el}`, `Rocky Linux:${el}`, `Red Hat:enterprise_linux:${el}*`]
      const [, fedora] = /\.fc(\d+)/.exec(version) ?? []
      if (fedora !== undefined) return [`Fedora:${fedora}`]
      const [, mageia] = /\.mga(\d+)/.exec(version) ?? []
      return mageia === undefined ? undefined : [`Mageia:${mageia}`]
    },
  },
}
