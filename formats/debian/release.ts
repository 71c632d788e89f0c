/** The Release file, which describes the lists of a set and is signed. */
import type { IndexSetParts, NamedList } from '../../protocol/format/index-set.js'
import { signedText } from '../text/clear-signed.js'
import { sectionOf } from './lists.js'

interface NamedFile extends NamedList {
  path: string
}

/** A component may have a slash in its name. */
const IN_COMPONENT =
  /^(.+?)\/(?:binary-([^/]+)|source|i18n|dep11|cnf|debian-installer|installer-[^/]+|Contents-[^/]+)(?:\/|$)/
/** Without these, apt would upgrade everything to the versions of an upstream's backports. */
const PRIORITY = /^(?:NotAutomatic|ButAutomaticUpgrades): *yes *$/i

/** The fields that describe an upstream's own lists and signature, and are never taken over. */
const OF_GENERATION =
  /^(?:Date|Valid-Until|Signed-By|Architectures|Components|Acquire-By-Hash|No-Support-for-Architecture-all|MD5Sum|SHA\d+):/i

/** Says that the separate list of packages for every architecture is of no use, because all lists have them. apt does not read it then. */
export const REPEATS_ALL = /^No-Support-for-Architecture-all:.*\bPackages\b/im

/** The paths of the files are relative to the Release file. `isRepeated`: packages for every architecture are in all lists. */
export function releaseText(
  files: readonly NamedFile[],
  { record, set, at, upstreams = [] }: IndexSetParts,
  isRepeated: boolean,
): string {
  const suite = /^dists\/(.*)\/$/.exec(set)?.[1]
  const named = (group: 1 | 2) =>
    [...new Set(files.flatMap(({ path }) => IN_COMPONENT.exec(path)?.[group] ?? []))].sort().join(' ')
  const components = named(1)
  const [release] = upstreams[0]?.documents.values() ?? []
  const fields = release ? fieldsOf(release) : []
  const isAsUpstream = release !== undefined && record.settings?.release_fields === 'upstream'
  // Clients refuse a repository whose label changes.
  const own = [
    'Origin: Cairn',
    `Label: ${record.key}`,
    ...(suite === undefined ? [] : [`Suite: ${suite}`, `Codename: ${suite}`]),
  ]
  return [
    ...(isAsUpstream ? fields : own),
    `Date: ${new Date(at).toUTCString().replace('GMT', 'UTC')}`,
    ...(isAsUpstream ? [] : fields.filter((field) => PRIORITY.test(field))),
    ...(components === '' ? [] : [`Architectures: ${named(2)}`, `Components: ${components}`]),
    ...(isRepeated && components !== '' ? ['No-Support-for-Architecture-all: Packages'] : []),
    'Acquire-By-Hash: yes',
    ...['SHA256', ...new Set(files.map(({ digest }) => sectionOf(digest)).filter((name) => name !== 'SHA256'))].flatMap(
      (section) => [
        `${section}:`,
        ...files
          .filter(({ digest }) => sectionOf(digest) === section)
          .map(({ path, digest, size }) => ` ${digest} ${size} ${path}`),
      ],
    ),
    '',
  ].join('\n')
}

/** The first line of each field that describes the suite. Text around a signature does not count. */
function fieldsOf(release: Uint8Array): string[] {
  const lines = Buffer.from(signedText(release)?.content ?? release)
    .toString()
    .split(/\r?\n/)
  return lines.filter((line) => /^\w[\w-]*:/.test(line) && !OF_GENERATION.test(line))
}
