/** The page of the manual that the help of each command links to. */
import type { Command } from 'commander'

/** A command without an entry has the page of the command above it. */
export const COMMAND_PAGES: Readonly<Record<string, readonly string[]>> = {
  'operating/workers': ['worker'],
  'first-steps/install': ['up', 'primary', 'version'],
  'first-steps/client': ['update'],
  'first-steps/commands': ['whoami', 'completion'],
  'people/machines': ['login', 'logout', 'machine'],
  'operating/load-test': ['bench'],
  'clients/oci': ['repo mirror'],
  'clients/generic': ['put', 'get', 'list', 'remove'],
  'repositories/repositories': ['repo'],
  'repositories/virtual-repositories': ['repo members'],
  'repositories/upstream-failures': ['upstream'],
  'repositories/snapshots': ['repo snapshot', 'repo snapshots'],
  'repositories/signing-keys': ['repo rotate-key'],
  'repositories/search': ['search'],
  'repositories/uploads': ['upload'],
  'repositories/retention': ['retention'],
  'repositories/quotas': ['usage'],
  'repositories/promotion': ['release'],
  'repositories/stages': ['stage'],
  'repositories/builds': ['build'],
  'build-caches/administration': ['cache'],
  'build-caches/go': ['cache go'],
  'protection/overview': ['explain', 'repo withheld'],
  'protection/rules': ['rule'],
  'protection/trying-rules': ['rule report', 'rule enforce', 'rule stopped'],
  'protection/start': ['protection'],
  'protection/severities': ['protection counts', 'protection versions'],
  'protection/minimum-age': ['safeguards'],
  'protection/quarantine': ['quarantine'],
  'protection/advisories': ['advisory'],
  'protection/signatures': ['signatures', 'trust-root'],
  'protection/findings': ['assess'],
  'protection/sbom': ['sbom'],
  'protection/who-uses': ['who-uses', 'lock-file'],
  'protection/plugins': ['plugin'],
  'protection/writing-a-plugin': ['plugin new', 'plugin test'],
  'people/users-and-groups': ['user', 'group'],
  'people/projects': ['project'],
  'people/service-accounts': ['project accounts', 'project token', 'project tokens'],
  'people/rights': ['role', 'grant', 'access'],
  'people/tokens': ['token'],
  'people/identity-providers': ['provider'],
  'people/scim': ['provider token', 'provider tokens'],
  'people/ci-without-secrets': ['trust'],
  'people/audit': ['audit'],
  'nodes/add-a-node': ['node'],
  'nodes/connect': ['connect'],
  'nodes/sync-policies': ['node sync'],
  'nodes/prefetch': ['prefetch', 'ready'],
  'nodes/leases': ['lease'],
  'nodes/build-nodes': ['run'],
  'operating/bucket': ['storage'],
  'operating/monitoring': ['status'],
  'operating/doctor': ['doctor'],
  'operating/jobs': ['job'],
  'operating/apply': ['apply'],
  'operating/webhooks': ['webhook'],
  'operating/messages': ['notify'],
  'operating/upgrade': ['downgrade'],
  'operating/backup': ['backup', 'recovery'],
  'operating/restore': ['backup restore'],
  'operating/rescue': ['rescue'],
  'operating/clock': ['log confirm-clock'],
  'operating/signed-log': ['log', 'verify', 'node witness'],
  'moving-in/verify': ['import verify'],
  'moving-in/moving-in': ['import'],
  'moving-in/people': ['import secrets'],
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
