/** The database of dpkg, and packed packages. Images without dpkg keep a file for each package in `status.d`, which names no status. */
import type { InstalledFile, InstalledPackage } from '../../protocol/format/installed.js'
import { packagesInParagraphs } from '../text/installed.js'
import { sourceEntry } from './advisories.js'

const FIELDS = [
  /^Package:[ \t]*(\S+)/im,
  /^Version:[ \t]*(\S+)/im,
  /^Status:[ \t]*\S+ \S+ (\S+)/im,
  /^Architecture:[ \t]*(\S+)/im,
  /^Maintainer:[ \t]*(.+)/im,
]

export const installed: readonly InstalledFile[] = [
  {
    path: /^(?:var|usr)\/lib\/dpkg\/status(?:\.d\/[^/]+(?<!\.md5sums))?$/,
    bytes: 32 * 1024 * 1024,
    isWhole: true,
    read: (content, _, report) => packagesInParagraphs(content, report, packageIn),
  },
  {
    path: /^control$/,
    within: /\.u?deb!\/control\.tar(?:\.\w+)?$/,
    bytes: 64 * 1024,
    read: (content) => [packageIn(String(content))],
  },
  { path: /^usr\/share\/doc\/[^/]+\/copyright$/, bytes: 1024 * 1024, isNotice: true, read: noticeIn },
]

function packageIn(paragraph: string): InstalledPackage | undefined {
  const [name, version, state, architecture, supplier] = FIELDS.map((field) => field.exec(paragraph)?.[1])
  const isGone = state === 'not-installed' || state === 'config-files'
  if (name === undefined || version === undefined || isGone) return undefined
  return { package: name, version, meta: sourceEntry(paragraph), architecture, supplier }
}

/** Machine-readable files name a licence for each group of files. Others only refer to the texts that Debian ships. */
function noticeIn(content: Buffer, path: string): InstalledPackage[] {
  const text = content.toString()
  const groups = text.split(/\n{2,}/).filter((paragraph) => /^Files:/im.test(paragraph))
  const declared = groups.flatMap((paragraph) => /^License:[ \t]*(\S.*)/im.exec(paragraph)?.[1] ?? [])
  const mentioned = () => [...text.matchAll(/\/usr\/share\/common-licenses\/([\w.-]*\w)/g)].map(([, name = '']) => name)
  return [{ package: path.split('/')[3] ?? '', version: '', licences: declared.length > 0 ? declared : mentioned() }]
}
