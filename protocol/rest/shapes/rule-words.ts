/** Rules in words, for REST, the console and the command line. */
import type { RuleInForce, RuleOrigin } from './rules.js'

/** For example 'left-pad 1.4.1', or 'any package under the licence AGPL-*'. */
export function blockedInWords(block: Omit<NonNullable<RuleInForce['block']>, 'reason'>): string {
  const { name, versions, licence, digest } = block
  const named = versions === undefined ? `any version of ${name}` : `${name} ${withShortDigests(versions)}`
  const unnamed = versions === undefined ? 'any package' : `version ${versions} of any package`
  return [
    name === undefined ? unnamed : named,
    licence !== undefined && `under the licence ${licence}`,
    digest !== undefined && `with a file whose SHA-256 is ${digest.replace(/^sha256:/, '').slice(0, 12)}…`,
  ]
    .filter((words) => words !== false)
    .join(' ')
}

export function withShortDigests(versions: string): string {
  return versions.replace(/(sha\d+:\w{12})\w+/g, '$1…')
}

/** For example 'the registry', or 'the member npm-remote'. */
export function originInWords({ kind, key }: RuleOrigin): string {
  return kind === 'registry' ? 'the registry' : `the ${kind} ${key}`
}
