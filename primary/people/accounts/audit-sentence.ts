/** A row of the audit trail as an English sentence: 'dora published left 1.0.0 to npm-local', 'ann tried to remove user bob'. */
import { auditPhrase } from '../../../protocol/rest/resources/audit.js'
import { isEventType } from '../../events/event.js'
import { sentenceOf } from '../../events/sentence.js'
import type { AuditRow } from './audit.js'

/**
 * What an action does, where no description of a resource has it and its name does not say it well. `$2` is the second segment of the path
 * below /api/v1, `$4+` is the path from the fourth on, and `{kind}` is a detail.
 */
const PHRASES: Readonly<Record<string, string>> = {
  'advisory_sources.declare': 'declare what the source of advisories $2 covers',
  'artifacts.delete': 'remove the file $4+ from $2',
  'artifacts.put': 'store the file $4+ in $2',
  'artifacts.restore': 'restore a file in $2',
  'artifacts.update': 'change the properties of $4+ in $2',
  'auth.exchange': 'log in from CI',
  'auth.password': 'log in with a package client',
  'auth.refresh': 'renew a log-in',
  'auth.token_exchange': 'log in from CI',
  'backups.prune': 'start the removal of old backups',
  'backups.restore_repository': 'start the restore of {repository}',
  'backups.verify': 'start the check of a backup',
  'storage.check': 'start the check of all stored files',
  'browser_logins.approve': 'approve the log-in of {machine}',
  'browser_logins.collect': 'log in from {machine}',
  'browser_logins.deny': 'deny the log-in of {machine}',
  'builds.delete': 'remove the record of the build $2',
  'builds.record': 'record a build',
  'builds.record_info': 'record a build',
  'console.confirm': 'confirm their identity in the console',
  'console.end_session': 'end a session of the console',
  'console.second_factor': 'log in with a second factor',
  'edge_nodes.create': 'create a token for a new node',
  'edge_nodes.revoke': 'remove the node $2',
  'edge_nodes.sync': 'synchronize the node $2',
  'edge_nodes.update': 'change the node $2',
  'grants.create': 'set rights for {subject}',
  'held.reject': 'reject quarantined versions in $2',
  'held.release': 'approve quarantined versions in $2',
  'imports.apply': 'apply the plan of the import $2',
  'imports.plan': 'plan the import {name}',
  'imports.round': 'start a round of the import $2',
  'imports.accept': 'change the accepted differences of the import $2',
  'imports.secrets': 'take over passwords and tokens for the import $2',
  'imports.stop': 'stop the import $2',
  'imports.verify': 'verify the import $2',
  'job_schedules.update': 'change the schedule of $2',
  'jobs.create': 'start the job {kind}',
  'log.confirm_clock': 'confirm the time of the clock',
  'log.rotate_key': 'replace the key that signs the log',
  'machines.create': 'add the machine {machine}',
  'machines.renew': 'renew the tokens of {machine}',
  'machines.revoke': 'revoke the machine {machine}',
  'machines.set_tokens': 'set the tokens of the package clients of {machine}',
  'snapshots.create': 'take the snapshot {created} of $2',
  'members.add': 'add {member} to $2',
  'members.remove': 'remove $4 from $2',
  'plugins.preview': 'preview a plugin',
  'plugins.try': 'start a trial of the plugin $2',
  'plugins.update': 'update the plugin $2 to {version}',
  'project_members.remove_group': 'remove the group $4 from the project $2',
  'project_members.remove_user': 'remove $4 from the project $2',
  'project_members.set_group': 'add the group $4 to the project $2',
  'project_members.set_user': 'add $4 to the project $2',
  'protection.start': 'start protection',
  'providers.delete': 'remove the identity provider $2',
  'providers.sync': 'synchronize the identity provider $2',
  'providers.update': 'change the identity provider $2',
  'lock_files.save': 'save a lock file for $2',
  'sbom.attach': 'attach an SBOM in $2',
  'sbom.detach': 'detach an SBOM in $2',
  'rules.block': 'add {what} to {holder}: {rule}',
  'rules.block_list': 'add {what} to {holder}, the first of them: {rule}',
  'rules.reserve': 'add {what} to {holder}: {rule}',
  'rules.set_minimum_age': 'add {what} to {holder}: {rule}',
  'rules.set_threshold': 'add {what} to {holder}: {rule}',
  'rules.delete': 'remove {what} of {holder}: {rule}',
  'rules.enforce': 'enforce a rule of {holder}: {rule}',
  'configuration.apply': 'submit the configuration {source}',
  'configuration.run': 'begin to apply the configuration {source}',
  'configuration.plan': 'check the configuration {source}',
  'safeguards.update': 'change the safeguards',
  'who_uses.block': 'block {q} everywhere',
  'who_uses.unblock': 'unblock {q} everywhere',
  'recovery.generate': 'create a draft of the recovery key',
  'recovery.confirm': 'set the recovery key',
  'recovery.set': 'set the recovery key',
  'releases.approve': 'approve the release $2 for {stage}',
  'releases.promote': 'promote the release {release} to {stage}',
  'releases.roll_back': 'roll back {release} in $2',
  'repositories.rotate_key': 'replace the signing key of $2',
  'retention.preview': 'preview retention rules for $2',
  'retention.restore': 'restore what retention had removed from $2',
  'password_links.create': 'create password links for {users}',
  'password_links.use': 'choose a password by a link',
  'retention.set': 'set the retention rules of $2',
  'signature_policy.remove': 'remove the signature policy of $2',
  'signature_policy.set': 'set the signature policy of $2',
  'signatures.preview': 'preview a signature policy for $2',
  'signatures.verify': 'start the verification of the signatures in $2',
  'transfers.create': '{verb} {files} from {from} to {to}',
  'subscriptions.create': 'subscribe to {repository}',
  'subscriptions.test': 'send a test message',
  'trust_root.remove': 'remove the trust root',
  'trust_root.set': 'pin a trust root',
  'trust.delete': 'remove the trusted CI $2',
  'trust.put': 'set the trusted CI $2',
  'uploads.begin': 'start an upload to $2',
  'uploads.publish': 'finish an upload to $2',
  'uploads.put': 'upload $4 to $2',
  'upstreams.check': 'check the upstream of $2',
  'users.end_sessions': 'end the sessions of $2',
  'users.lose_groups': 'remove the groups of {user}, who is in too many for them to be listed',
  'users.remove_passkey': 'remove a passkey of $2',
  'users.remove_second_factor': 'remove the second factor of $2',
  'users.set_password': 'set the password of $2',
  'workload.exchange': 'log in from CI',
}

/** Verbs in the names of actions that people say in another way. */
const VERBS: Readonly<Record<string, string>> = {
  delete: 'remove',
  login: 'log in',
  logout: 'log out',
  put: 'store',
  rotate: 'replace',
  update: 'change',
}
const IRREGULAR: Readonly<Record<string, string>> = {
  cancel: 'cancelled',
  log: 'logged',
  retry: 'retried',
  send: 'sent',
  set: 'set',
  stop: 'stopped',
  take: 'took',
  pin: 'pinned',
  plan: 'planned',
  choose: 'chose',
}

export function auditSentence(row: AuditRow): string {
  const { who, action, outcome, detail } = row
  if (isEventType(action)) {
    const tags = typeof detail.tags === 'string' ? detail.tags.split(', ') : []
    return sentenceOf(action, { ...detail, by: who, tags })
  }
  const phrase = `${detail.dry_run === true ? 'check whether to ' : ''}${phraseOf(row).trimEnd()}`
  if (outcome !== 'ok') return `${who} ${outcome === 'begun' ? 'began' : 'tried'} to ${phrase}`
  return `${who} ${phrase.replace(/^\w+/, (verb) => IRREGULAR[verb] ?? `${verb.replace(/e$/, '').replace(/(?<![aeou])y$/, 'i')}ed`)}`
}

/** For example 'remove user bob'. */
function phraseOf({ action, subject, detail }: AuditRow): string {
  const segments = subject.split('/').slice(2).map(decoded)
  if (action === 'repositories.update' && detail.fields !== undefined)
    return repositoryChange(segments[2] ?? '', detail)
  // A request that is refused early has no details.
  if (action.startsWith('rules.') && detail.holder === undefined) return 'change a rule'
  const described = auditPhrase(action, segments.slice(1), detail)
  if (described !== undefined) return described
  const known = PHRASES[action]?.replace(/\$(\d)(\+?)|\{(\w+)\}/g, (_, at: string, isRest: string, name?: string) =>
    name === undefined
      ? segments.slice(Number(at), isRest ? undefined : Number(at) + 1).join('/')
      : String(detail[name] ?? '…'),
  )
  if (known !== undefined) return known
  const [things = '', named = ''] = action.split('.')
  const verb = VERBS[named] ?? named.replaceAll('_', ' ')
  if (named.startsWith('log')) return verb
  const thing = things.replaceAll('_', ' ').replace(/ies$/, 'y').replace(/s$/, '')
  const at = segments.indexOf(things.replaceAll('_', '-'))
  return `${verb} ${thing} ${(at < 0 ? undefined : segments[at + 1]) ?? String(detail.created ?? '')}`
}

function repositoryChange(key: string, { fields, blocked, unblocked }: AuditRow['detail']): string {
  if (fields === 'blocked' && (blocked === undefined) !== (unblocked === undefined))
    return `${blocked === undefined ? 'unblock' : 'block'} ${blocked ?? unblocked} in ${key}`
  return `change repository ${key}: ${String(fields).replaceAll('_', ' ')}`
}

function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment)
  } catch {
    return segment
  }
}
