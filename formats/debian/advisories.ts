/** Advisories of Debian and Ubuntu are about source packages. A binary package names its source if that has another name or version. */
import type { AdvisorySupport } from '../../protocol/format/advisories.js'
import { readEntry, writeEntry } from './entry.js'

const SOURCE = /^source:[ \t]*(\S+)(?:[ \t]*\(([^)\s]+)\))?/im

export const advisories: AdvisorySupport = {
  ecosystems: ['Debian', 'Ubuntu'],
  archives: ['Debian', 'Ubuntu'],
  distribution: {
    knownAs: ({ package: name, version, meta }) => {
      const sources = Object.values(readEntry(meta)).map(({ text }) => SOURCE.exec(text))
      const [, source = name, built] = sources.find(Boolean) ?? []
      return [{ package: source, version: built ?? version }]
    },
    // Ubuntu marks the versions that it has changed.
    presumed: ['Debian:*'],
    releasesOf: (version) => {
      const [, debian] = /[+~](?:deb|bpo)(\d+)(?:u|\+)\d/.exec(version) ?? []
      if (debian !== undefined) return [`Debian:${debian}`]
      const [, ubuntu] = /ubuntu.{0,100}?[.~]((?:1[468]|[2-9]\d)\.(?:04|10))\b/.exec(version) ?? []
      if (ubuntu !== undefined) return [`Ubuntu:*${ubuntu}*`]
      return version.includes('ubuntu') ? ['Ubuntu:*'] : undefined
    },
  },
}

/** The part of an entry that names the source package, from the fields of a control file. */
export function sourceEntry(control: string): string {
  const [text] = SOURCE.exec(control) ?? []
  return text === undefined ? '' : writeEntry({ '': { text: `${text}\n`, places: [] } })
}
