/**
 * Notices that a source has given the name of an imported account to somebody else. A source with ids proves it, and the account is made
 * anew. Other sources give only signs, so the account is disabled until an administrator enables or deletes it.
 */
import type { Directory } from '../../people/accounts/directory.js'
import type { Applied, AppliedUser } from './applied.js'
import type { WantedUser } from './translate.js'

export const ONLY_NAMES =
  'The source knows users only by name. If a name passes to another person, and no round sees it vanish or its e-mail address change, that person gets the account here. Delete the account at the source and run a round before you reuse a name.'

/** Whether the name belongs to another account by now: the ids differ, or an administrator has deleted the account that was in doubt. */
export function isSuccessor({ name, user: { id } }: WantedUser, before: Applied, directory: Directory): boolean {
  const last = before.user.get(name)
  if (last?.doubt !== undefined && !directory.user(name)) return true
  return id !== undefined && last?.id !== undefined && id !== last.id
}

/** The sign that the account may have another holder; undefined: there is none, or an administrator has enabled the account since. */
export function doubtAbout(name: string, now: AppliedUser, before: Applied, directory: Directory): string | undefined {
  const [last, here] = [before.user.get(name), directory.user(name)]
  if (!last || !here || (now.id !== undefined && last.id !== undefined)) return undefined
  if (last.isGone) return 'it had vanished at the source, and is back'
  if (last.email !== '' && last.email.toLowerCase() !== now.email.toLowerCase())
    return 'its e-mail address has changed at the source'
  return here.disabled ? last.doubt : undefined
}

/** A new password is the only sign at a source without addresses. It matters if the account has more than the source has given it. */
export function doubtAboutPassword(
  name: string,
  now: AppliedUser,
  before: Applied,
  directory: Directory,
): string | undefined {
  const here = directory.user(name)
  if (!here || now.id !== undefined || now.email !== '') return undefined
  const isHolder = (subject: { kind: string; name: string }) => subject.kind === 'user' && subject.name === name
  const hasMore =
    here.admin !== now.admin ||
    here.groups.some((group) => !now.groups.includes(group)) ||
    directory.tokensOf(name).some(({ use }) => use === 'api') ||
    directory.all('grant').some(({ id, subject }) => isHolder(subject) && !before.grant.has(id)) ||
    directory.all('project').some(({ members }) => members.some(isHolder))
  return hasMore ? 'its password has changed at the source' : undefined
}

export function doubtInWords(name: string, doubt: string): string {
  return `The account ${name} is disabled here, because ${doubt}, so the name may belong to somebody else. If it is the same person, run "cairn user enable ${name}". Otherwise delete the account, and the next round makes it anew.`
}
