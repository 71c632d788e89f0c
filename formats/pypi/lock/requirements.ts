/**
 * Reads requirements.txt as pip does: 'name==version --hash=sha256:…', continued over several lines with backslashes. The file does not tell
 * which hash belongs to which file of a version. Options that only say where and how to look for packages are skipped.
 */
import {
  emptyContent,
  type IncludedFile,
  type LockContent,
  type LockedFile,
  type UncheckedEntry,
} from '../../../protocol/format/lock-file.js'
import { normalName } from '../name.js'
import { normalVersion } from '../version.js'

/** A comment ends the line that is continued, even if a backslash is at its end. */
const CONTINUED = /^((?![ \t]*#).*)\\\n/gm
const COMMENT = /(?:^|\s)#.*/s
const INCLUDE = /^(?:-([rc])\s*|--(requirement|constraint)(?:\s+|=))(\S.*)$/
const SEARCH_OPTION =
  /^(?:-[if]|--(?:index-url|pypi-url|extra-index-url|no-index|find-links|no-binary|only-binary|prefer-binary|require-hashes|pre|trusted-host|use-feature)\b)/
/** An editable project, 'name @ URL', a URL, or the path of a file or folder. */
const ELSEWHERE =
  /^(?:-e|--editable\b|[\w.-]+\s*(?:\[[^\]]*\]\s*)?@|[a-z][a-z0-9+.-]*:|\.|[^\s;=<>!~]*[\\/]|\S+\.(?:whl|zip|tgz|tar\.\w+)(?:\s|$))/i
const REQUIREMENT = /^([a-z0-9][a-z0-9._-]*)\s*(?:\[[^\]]*\]\s*)?(?:(?=[(=<>!~;])(.*))?$/is
const PIN = /^={2,3}\s*([^\s*]+)$/

export function readRequirements(source: string): LockContent {
  const content = emptyContent()
  for (const line of `${source}\n`.replace(CONTINUED, '$1 ').split('\n')) {
    const text = line.replace(COMMENT, '').replace(/\s+/g, ' ').trim()
    if (text !== '' && !SEARCH_OPTION.test(text)) readLine(text, content)
  }
  return content
}

function readLine(text: string, { locked, elsewhere, unchecked, includes }: Required<LockContent>): void {
  const [requirement = text, ...hashes] = text.split(/\s--hash[= ]\s*/)
  const include = includeIn(text)
  if (include) includes.push(include)
  else if (ELSEWHERE.test(text)) elsewhere.push(requirement.trim())
  else {
    const [, name, rest = ''] = REQUIREMENT.exec(requirement) ?? []
    // What follows a semicolon says for which machines the requirement is.
    const wanted = rest.split(/;|\s-/, 1)[0]?.replaceAll(/[()]/g, '').trim() ?? ''
    const version = wanted.split(',').flatMap((clause) => PIN.exec(clause.trim())?.[1] ?? [])[0]
    if (name === undefined) unchecked.push(entry(text, '', 'This line is no requirement'))
    else if (version === undefined) unchecked.push(entry(normalName(name), wanted, 'It is not pinned to a version'))
    else locked.push({ package: normalName(name), version: normalVersion(version) ?? version, files: filesOf(hashes) })
  }
}

function includeIn(text: string): IncludedFile | undefined {
  const [, short, long, path] = INCLUDE.exec(text) ?? []
  if (path === undefined) return undefined
  const isConstraint = short === 'c' || long === 'constraint'
  return { line: text, path: path.replace(/^(["'])(.*)\1$/, '$2'), isConstraint }
}

function entry(name: string, version: string, reason: string): UncheckedEntry {
  return { package: name.slice(0, 200), version: version.slice(0, 200), reason }
}

function filesOf(hashes: readonly string[]): LockedFile[] {
  return hashes.map((hash) => ({ sums: [hash.replace(/\s.*/s, '').toLowerCase()] }))
}
