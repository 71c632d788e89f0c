/** Turns the fields of a request into the record of a build cache. It refuses settings that would never apply, or would trust anybody. */

import {
  type BuildCacheRecord,
  PRIMARY_MACHINE,
  type ProtectedAccount,
} from '../../../protocol/contract/records/build-cache.js'
import type { cacheResource } from '../../../protocol/rest/resources/cache.js'
import type { ChangesOf } from '../../../protocol/rest/resources/field.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export type CacheChanges = Omit<ChangesOf<typeof cacheResource.fields>, 'key'>
type FleetLookup = Pick<Metadata, 'access' | 'accessAll'>

/** Throws `invalid`. */
export function withSettings(before: BuildCacheRecord, changes: CacheChanges, metadata: FleetLookup): BuildCacheRecord {
  const { project: owner, ...rest } = before
  const project = changes.project === undefined ? owner : (changes.project ?? undefined)
  if (project !== undefined && !metadata.access('project', project))
    throw new RegistryError('invalid', `There is no project ${project}`, { code: 'project_missing' })
  const accounts = changes.accounts && [...new Set(changes.accounts)]
  return {
    ...rest,
    ...(project !== undefined && { project }),
    description: changes.description ?? before.description,
    public: changes.public ?? before.public,
    sources: [...new Set(changes.sources?.map(sourceGlob) ?? before.sources)],
    branches: [...new Set(changes.branches?.map(branchGlob) ?? before.branches)],
    accounts: accounts?.map((name) => accountNamed(name, before, metadata)) ?? before.accounts,
    fillers: [...new Set(changes.fillers?.map((node) => fillerId(node, before.fillers, metadata)) ?? before.fillers)],
  }
}

/** Spells the address as CI systems do. */
export function sourceGlob(given: string): string {
  // The first refusal does not repeat the address, which may hold a password.
  const address = /^https?:\/\/[^\s@?#\\]+$/i.test(given) ? URL.parse(given) : null
  if (!address)
    throw invalid(
      'A source is the web address of a repository, such as https://github.com/acme/app, without a password',
    )
  const path = address.pathname.replace(/\/$/, '').replace(/\.git$/, '')
  const [, owner = '', ...below] = path.split('/')
  if (address.host.includes('*') || owner.includes('*'))
    throw invalid(
      `${given} matches repositories that anybody can create. Name the owner, as in https://github.com/acme/*`,
    )
  const isPage = below.includes('-') || (address.host === 'github.com' && below.length > 1)
  if (below.length === 0 || isPage || [owner, ...below].includes(''))
    throw invalid(
      `${given} is not the address of a repository. Write it like https://github.com/acme/app, or end with /*`,
    )
  return `${address.origin}${path}`
}

function branchGlob(given: string): string {
  if (given.startsWith('refs/')) throw invalid(`Name a branch without refs/heads/, such as main instead of ${given}`)
  if (/[\s~^:?[\\]/.test(given)) throw invalid(`"${given}" is no name of a branch. The only wildcard is *`)
  if (/^[*/]+$/.test(given))
    throw invalid(`${given} also matches the branches of pull requests. Name protected ones, such as main or release/*`)
  return given
}

function accountNamed(name: string, before: BuildCacheRecord, metadata: FleetLookup): ProtectedAccount {
  const listed = before.accounts.find((account) => account.name === name)
  if (listed) return listed
  const user = metadata.access('user', name)
  if (!user) throw new RegistryError('invalid', `There is no account ${name}`, { code: 'user_missing' })
  if (user.admin)
    throw invalid(`${name} is an administrator. Name an account that only the builds of protected branches use`)
  return { name, createdAt: user.createdAt }
}

/** A node may choose its own name, so a name goes on meaning the node that is listed already. */
export function fillerId(given: string, fillers: readonly string[], metadata: FleetLookup): string {
  const members = metadata.accessAll('node').filter(({ revoked }) => !revoked)
  const byId = members.filter(({ id }) => id === given)
  const named = byId.length > 0 ? byId : members.filter(({ name }) => name === given)
  const listed = named.filter(({ id }) => fillers.includes(id))
  const [node, other] = listed.length > 0 ? listed : named
  if (!node && given === PRIMARY_MACHINE) throw invalid('The primary always fills a cache. Name only nodes')
  if (!node) throw new RegistryError('invalid', `No node ${given} has joined the fleet`, { code: 'node_missing' })
  if (other) throw invalid(`Several nodes are named ${given}. Give the id of one, such as ${node.id}`)
  if (node.ephemeral) throw invalid(`${given} is a join key for temporary nodes, which never fill a cache`)
  return node.id
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence)
}
