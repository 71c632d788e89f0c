/** The page of the manual that the help of each command links to. */
import type { Command } from 'commander'

/** A command without an entry has the page of the command above it. */
export const COMMAND_PAGES: Readonly<Record<string, readonly string[]>> = {
  'first-steps/install': ['up', 'primary', 'version'],
  'first-steps/commands': ['login', 'logout', 'whoami', 'completion', 'bench'],
  'clients/generic': ['put', 'get', 'ls', 'rm'],
  'repositories/repositories': ['repo'],
  'repositories/remote-repositories': ['upstream', 'repo mirror'],
  'repositories/snapshots': ['repo snapshot', 'repo snapshots'],
  'repositories/signing-keys': ['repo rotate-key'],
  'repositories/uploads': ['upload'],
  'repositories/retention': ['retention'],
  'repositories/quotas': ['usage'],
  'repositories/promotion': ['stage', 'release'],
  'repositories/builds': ['build'],
  'protection/rules': ['quarantine', 'safeguards', 'explain', 'repo withheld'],
  'protection/advisories': ['advisory'],
  'protection/signatures': ['signatures', 'trust-root'],
  'protection/sbom': ['sbom'],
  'protection/bad-day': ['who-uses', 'lock-file'],
  'protection/plugins': ['plugin'],
  'people/users-and-groups': ['user', 'group'],
  'people/projects': ['project'],
  'people/rights': ['role', 'grant', 'access'],
  'people/tokens': ['token'],
  'people/identity-providers': ['provider'],
  'people/ci-without-secrets': ['trust'],
  'people/audit': ['audit'],
  'nodes/add-a-node': ['node'],
  'nodes/prefetch': ['prefetch', 'ready'],
  'nodes/leases': ['lease'],
  'nodes/build-nodes': ['run'],
  'operating/bucket': ['storage'],
  'operating/monitoring': ['status', 'doctor'],
  'operating/jobs': ['job'],
  'operating/webhooks': ['webhook'],
  'operating/messages': ['notify'],
  'operating/upgrade': ['downgrade'],
  'operating/backup': ['backup'],
  'operating/restore': ['backup restore'],
  'operating/rescue': ['rescue', 'recovery'],
  'operating/signed-log': ['log', 'verify'],
  'moving-in/moving-in': ['import'],
  'moving-in/export': ['export'],
  'reference/settings': ['config'],
}

/** Returns undefined for `cairn` itself, whose help links to the contents. */
export function pageOfCommand(command: Command): string | undefined {
  if (!command.parent) return undefined
  const name = wordsOf(command).join(' ')
  return Object.entries(COMMAND_PAGES).find(([, names]) => names.includes(name))?.[0] ?? pageOfCommand(command.parent)
}

/** The words after `cairn` that select a command. */
export function wordsOf(command: Command): string[] {
  return command.parent ? [...wordsOf(command.parent), command.name()] : []
}
