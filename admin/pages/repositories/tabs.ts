/** The tabs of a repository. Each visitor sees those that they can use. */
import type { RepositoryType } from '../../../protocol/contract/records/repositories.js'
import { address } from '../address.js'

export type RepositoryTab =
  | 'packages'
  | 'files'
  | 'connect'
  | 'upload'
  | 'quarantine'
  | 'removed'
  | 'upstream'
  | 'rules'
  | 'signatures'
  | 'retention'
  | 'snapshots'
  | 'space'
  | 'access'
  | 'settings'

/** What a repository is, and what a visitor may do in it. */
export interface RepositoryStanding {
  type: RepositoryType
  format: string
  isPublic: boolean
  /** Key of the repository that it is a snapshot of. */
  snapshotOf?: string | undefined
  /** Its files belong to no packages. */
  isPlain: boolean
  /** No retention rule removes its files. */
  isPermanent: boolean
  /** Cairn can verify the signatures of its format. */
  isSignable: boolean
  publishes: boolean
  removes: boolean
  /** May see or change how the repository works. */
  configures: boolean
  /** The repository quarantines every new version, or has quarantined versions. */
  hasQuarantine: boolean
}

interface Tab {
  name: RepositoryTab
  text: string
  isFor: (standing: RepositoryStanding) => boolean
}

const everybody = () => true
const configuring = ({ configures }: RepositoryStanding) => configures
const changing = ({ configures, snapshotOf }: RepositoryStanding) => configures && snapshotOf === undefined
/** Virtual repositories store nothing. */
const storing = (standing: RepositoryStanding) => changing(standing) && standing.type !== 'virtual'

const TABS: readonly Tab[] = [
  { name: 'packages', text: 'Packages', isFor: ({ isPlain }) => !isPlain },
  { name: 'files', text: 'Files', isFor: everybody },
  { name: 'connect', text: 'Connect', isFor: everybody },
  { name: 'upload', text: 'Upload', isFor: ({ publishes }) => publishes },
  { name: 'quarantine', text: 'Quarantine', isFor: ({ configures, hasQuarantine }) => configures && hasQuarantine },
  { name: 'removed', text: 'Removed', isFor: ({ removes }) => removes },
  { name: 'upstream', text: 'Upstream', isFor: (standing) => changing(standing) && standing.type === 'remote' },
  { name: 'rules', text: 'Rules', isFor: configuring },
  { name: 'signatures', text: 'Signatures', isFor: (standing) => storing(standing) && standing.isSignable },
  { name: 'retention', text: 'Retention', isFor: (standing) => storing(standing) && !standing.isPermanent },
  { name: 'snapshots', text: 'Snapshots', isFor: changing },
  { name: 'space', text: 'Storage', isFor: changing },
  { name: 'access', text: 'Access', isFor: configuring },
  { name: 'settings', text: 'Settings', isFor: configuring },
]

export function repositoryTabs(
  key: string,
  standing: RepositoryStanding,
): { name: RepositoryTab; text: string; path: string }[] {
  // The first tab is the repository's own page.
  return TABS.filter(({ isFor }) => isFor(standing)).map(({ name, text }, i) => ({
    name,
    text,
    path: i === 0 ? address.repository(key) : `${address.repository(key)}/${name}`,
  }))
}

/** Where the tabs do not fit, the current one is scrolled into view. */
export const TABS_SCRIPT = `
for (const tab of document.querySelectorAll('.tabs > [aria-current]')) {
  const [own, row] = [tab, tab.parentElement].map((one) => one.getBoundingClientRect())
  tab.parentElement.scrollLeft = own.left - row.left - (row.width - own.width) / 2
}
`
