/** A release has no rights of its own: the gate decides about the paths of its files in the stages' repositories. */

import type { Action, UserRecord } from '../../../protocol/contract/records/people.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { type ReleasedVersion, recordsOf, type StageRecord } from '../../../protocol/contract/records/releases.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { isWorkload } from '../../../protocol/registry/access/ownership.js'
import { accessRefused, requireAccess } from '../../../protocol/registry/access/refusal.js'
import { isService } from '../../../protocol/registry/access/rule.js'
import { storedConditions } from '../../../protocol/rest/resources/stage.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { hasApproved, type Release } from './history.js'
import type { Stages } from './stages.js'

export class ReleaseRights {
  readonly #gate: Gate
  readonly #metadata: Pick<Metadata, 'scope' | 'access'>
  readonly #stages: Stages

  constructor(gate: Gate, metadata: Pick<Metadata, 'scope' | 'access'>, stages: Stages) {
    this.#gate = gate
    this.#metadata = metadata
    this.#stages = stages
  }

  /** The principal may look at all of the release in one of the stages that it has been in. */
  seesRelease(principal: Principal, { entries, versions }: Release): boolean {
    if (this.#gate.mayAudit(principal)) return true
    const stays = entries.filter(({ id }) => id === 'created' || id === 'promoted')
    return stays.some(({ scopes }) =>
      Object.entries(scopes).every(([format, scope]) => {
        const repository = this.#metadata.scope(scope)
        return (
          repository &&
          pathsOf(versions, format).every((path) => this.#gate.maySeeMetadata(principal, repository, path))
        )
      }),
    )
  }

  seesStage(principal: Principal, stage: StageRecord): boolean {
    return this.#gate.mayAudit(principal) || this.repositoriesSeen(principal, stage).length > 0
  }

  repositoriesSeen(principal: Principal, stage: StageRecord): RepositoryRecord[] {
    return this.#stages.repositoriesOf(stage).filter((record) => this.#gate.sees(principal, record))
  }

  /** Whether the action is allowed on all files of the versions in a stage. */
  may(principal: Principal, action: Action, stage: StageRecord, versions: readonly ReleasedVersion[]): boolean {
    const repositories = this.#stages.repositoriesOf(stage)
    return versions.every((version) => {
      const repository = repositories.find(({ format }) => format === version.format)
      return (
        repository &&
        pathsOf([version], version.format).every(
          (path) => this.#gate.decide(principal, action, repository, path).allowed,
        )
      )
    })
  }

  mayAcceptGaps(principal: Principal, stage: StageRecord, { versions }: Release): boolean {
    const targets = this.#stages
      .repositoriesOf(stage)
      .filter(({ format }) => versions.some((one) => one.format === format))
    return targets.every((repository) => this.#gate.decide(principal, 'admin', repository).allowed)
  }

  /** Throws like `requireAccess`. */
  require(principal: Principal, action: Action, repository: RepositoryRecord, paths: readonly string[]): void {
    for (const path of paths) requireAccess(this.#gate, principal, action, repository, path)
  }

  /** A release keeps its versions from retention, so reading them is not enough to create one. */
  requireCreator(principal: Principal, stage: StageRecord, versions: readonly ReleasedVersion[]): void {
    if ([stage, ...this.#stages.following(stage.id)].some((one) => this.may(principal, 'write', one, versions))) return
    throw accessRefused(
      this.#gate,
      principal,
      `Only somebody who may publish these versions in ${stage.id}, or in a stage after it, can create the release.`,
    )
  }

  /** The names of the people whose approvals count. An approval counts only as long as its author could give it again. */
  approversOf(stage: StageRecord, release: Release): string[] {
    return [...new Set(release.entries.map(({ by }) => by))].filter((name) => {
      const user = this.#metadata.access('user', name)
      return user && hasApproved({ name, user }, stage, release) && this.#couldApprove(user, stage, release)
    })
  }

  #couldApprove(user: UserRecord, stage: StageRecord, release: Release): boolean {
    const person = { name: user.name, user, token: undefined }
    const sees = this.seesRelease(person, release) && this.seesStage(person, stage)
    return !user.disabled && sees && this.whyNoApprover(person, stage, release) === undefined
  }

  /** undefined: the principal may approve the release for the stage. */
  whyNoApprover(principal: Principal, stage: StageRecord, { name, entries, versions }: Release): string | undefined {
    const { user, token } = principal
    const { approvers } = storedConditions(stage)
    if (!user || isService(user) || user.imported?.robot)
      return 'Only people can approve a release, not service accounts.'
    if (isWorkload(principal)) return 'Only people can approve a release, not CI jobs.'
    if (token?.machine?.role === 'client') return 'Only people can approve a release, not their package clients.'
    if (user.name === entries[0].by) return `You created ${name}, so somebody else must approve it.`
    if (approvers !== undefined && !user.groups.includes(approvers))
      return `Only members of the group ${approvers} can approve releases for ${stage.id}.`
    if (this.may(principal, 'write', stage, versions)) return undefined
    if (approvers === undefined) return `Only people who may publish in ${stage.id} can approve releases for it.`
    return token && !token.scopes.includes('*') ? 'A token with limited scopes cannot approve a release.' : undefined
  }
}

export function pathsOf(versions: readonly ReleasedVersion[], format: string): string[] {
  return versions
    .filter((version) => version.format === format)
    .flatMap(recordsOf)
    .flatMap(({ files }) => files.map(({ path }) => path))
}
